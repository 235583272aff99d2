// Robust mutexes, and those with priority inheritance.
#include "check.h"
#include <linux/futex.h>

static pthread_mutex_t *mutex;
static struct ends locked;

static void make_mutex(int robustness, int protocol, int sharing) {
    pthread_mutexattr_t attributes;
    pthread_mutexattr_init(&attributes);
    pthread_mutexattr_setrobust(&attributes, robustness);
    pthread_mutexattr_setprotocol(&attributes, protocol);
    pthread_mutexattr_setpshared(&attributes, sharing);
    mutex = anonymous(PAGE, READ_WRITE, sharing == PTHREAD_PROCESS_SHARED ? MAP_SHARED : MAP_PRIVATE);
    EQUALS(pthread_mutex_init(mutex, &attributes), 0);
    locked = new_pipe(0);
}

// Returns with the lock, once another thread waits for it.
static void *hold(void *nothing) {
    EQUALS(pthread_mutex_lock(mutex), 0);
    notify(locked);
    while (!(__atomic_load_n(&mutex->__data.__lock, __ATOMIC_SEQ_CST) & FUTEX_WAITERS)) usleep(100);
    settle();
    return nothing;
}

#define INHERITS() ({ \
    await(locked); \
    EQUALS(pthread_mutex_lock(mutex), EOWNERDEAD); \
    EQUALS(pthread_mutex_consistent(mutex), 0); \
    EQUALS(pthread_mutex_unlock(mutex), 0); })

static void check_deaths(int protocol) {
    make_mutex(PTHREAD_MUTEX_ROBUST, protocol, PTHREAD_PROCESS_PRIVATE);
    pthread_t thread = start_thread(hold, NULL);
    INHERITS();
    pthread_join(thread, NULL);
    make_mutex(PTHREAD_MUTEX_ROBUST, protocol, PTHREAD_PROCESS_SHARED);
    pid_t child = CHILD(hold(NULL));
    INHERITS();
    EXITS(child, 0);
    child = CHILD(hold(NULL); raise(SIGKILL));
    INHERITS();
    DIES(child, SIGKILL);
    child = CHILD(hold(NULL); execl(ITSELF, "locks", "idler", NULL));
    INHERITS();
    KILL(child);
}

static void a_waiter_learns_of_the_death_of_the_owner(void) { check_deaths(PTHREAD_PRIO_NONE); }
static void a_waiter_that_lends_its_priority_learns_of_it_too(void) { check_deaths(PTHREAD_PRIO_INHERIT); }

static void *hold_both(void *other) {
    EQUALS(pthread_mutex_lock(other), 0);
    EQUALS(pthread_mutex_lock(mutex), 0);
    notify(locked);
    idle();
}

static void a_kill_frees_all_mutexes_of_all_threads(void) {
    make_mutex(PTHREAD_MUTEX_ROBUST, PTHREAD_PRIO_INHERIT, PTHREAD_PROCESS_SHARED);
    pthread_mutex_t *other = mutex;
    make_mutex(PTHREAD_MUTEX_ROBUST, PTHREAD_PRIO_NONE, PTHREAD_PROCESS_SHARED);
    pid_t child = CHILD(start_thread(hold_both, other); idle());
    await(locked);
    EQUALS(pthread_mutex_trylock(mutex), EBUSY);
    KILL(child);
    EQUALS(pthread_mutex_trylock(other), EOWNERDEAD);
    EQUALS(pthread_mutex_trylock(mutex), EOWNERDEAD);
    EQUALS(pthread_mutex_unlock(mutex), 0);
    EQUALS(pthread_mutex_lock(mutex), ENOTRECOVERABLE);
}

static void *count_slowly(void *counter) {
    for (int round = 0; round < 5; round++) {
        EQUALS(pthread_mutex_lock(mutex), 0);
        int old = *(int *)counter;
        usleep(50);
        *(int *)counter = old + 1;
        EQUALS(pthread_mutex_unlock(mutex), 0);
    }
    return NULL;
}

static void priority_inheritance_excludes_other_threads(void) {
    make_mutex(PTHREAD_MUTEX_STALLED, PTHREAD_PRIO_INHERIT, PTHREAD_PROCESS_PRIVATE);
    int counter = 0;
    pthread_t threads[3];
    for (int index = 0; index < 3; index++) threads[index] = start_thread(count_slowly, &counter);
    for (int index = 0; index < 3; index++) pthread_join(threads[index], NULL);
    EQUALS(counter, 15);
}

static int lock_briefly(clockid_t clock) {
    struct timespec time;
    clock_gettime(clock, &time);
    long ns = time.tv_nsec + 1000000;
    return pthread_mutex_clocklock(mutex, clock, &(struct timespec){time.tv_sec + ns / 1000000000, ns % 1000000000});
}

static void a_wait_with_priority_inheritance_times_out(void) {
    make_mutex(PTHREAD_MUTEX_STALLED, PTHREAD_PRIO_INHERIT, PTHREAD_PROCESS_SHARED);
    EQUALS(pthread_mutex_lock(mutex), 0);
    IN_CHILD(EQUALS(lock_briefly(CLOCK_REALTIME), ETIMEDOUT));
    IN_CHILD(EQUALS(lock_briefly(CLOCK_MONOTONIC), ETIMEDOUT));
    EQUALS(pthread_mutex_unlock(mutex), 0);
    EQUALS(pthread_mutex_trylock(mutex), 0);
}

static long futex(int *word, int operation) { return syscall(SYS_futex, word, operation, 0, NULL, NULL, 0); }

static void the_word_names_the_owner(void) {
    int *word = anonymous(PAGE, READ_WRITE, MAP_SHARED);
    FAILS(futex(word, FUTEX_UNLOCK_PI), EPERM);
    WORKS(futex(word, FUTEX_LOCK_PI));
    EQUALS(*word, gettid());
    FAILS(futex(word, FUTEX_LOCK_PI), EDEADLK);
    IN_CHILD(FAILS(futex(word, FUTEX_TRYLOCK_PI), EAGAIN));
    WORKS(futex(word, FUTEX_UNLOCK_PI));
    EQUALS(*word, 0);
    *word = FUTEX_TID_MASK;
    FAILS(futex(word, FUTEX_LOCK_PI), ESRCH);
}

static void a_thread_finds_its_robust_list(void) {
    struct robust_list_head *head = NULL;
    size_t size = 0;
    WORKS(syscall(SYS_get_robust_list, 0, &head, &size));
    EQUALS(size, sizeof *head);
    HOLDS(head && head->list.next == &head->list);
    FAILS(syscall(SYS_set_robust_list, head, 1), EINVAL);
}

int main(int count, char **arguments) {
    if (has_role(arguments, "idler")) idle();
    begin();
    RUN(a_waiter_learns_of_the_death_of_the_owner);
    RUN(a_waiter_that_lends_its_priority_learns_of_it_too);
    RUN(a_kill_frees_all_mutexes_of_all_threads);
    RUN(priority_inheritance_excludes_other_threads);
    RUN(a_wait_with_priority_inheritance_times_out);
    RUN(the_word_names_the_owner);
    RUN(a_thread_finds_its_robust_list);
    return finish(count, arguments);
}
