// Futexes between processes.
#include "check.h"
#include <linux/futex.h>
#include <sys/shm.h>

static long futex(int *word, int operation, int value, long extra, int *other, unsigned last) {
    return syscall(SYS_futex, word, operation, value, extra, other, last);
}

static long wake(int *word, int count) { return futex(word, FUTEX_WAKE, count, 0, NULL, 0); }
static int *shared_page(void) { return anonymous(PAGE, READ_WRITE, MAP_SHARED); }

// A requeue to the same word moves nobody, and counts the waiters.
static long waiting(int *word) { return futex(word, FUTEX_CMP_REQUEUE, 0, INT_MAX, word, *word); }

// Returns a child that has joined the queue of a word. It sees that word at `own`.
static pid_t queued_as(int *word, int *own, unsigned bits) {
    long before = waiting(word);
    pid_t child = CHILD(EQUALS(futex(own, FUTEX_WAIT_BITSET, *own, 0, NULL, bits), 0));
    for (int tries = 0; tries < 10000 && waiting(word) == before; tries++) settle();
    EQUALS(waiting(word), before + 1);
    return child;
}

static pid_t queued(int *word) { return queued_as(word, word, FUTEX_BITSET_MATCH_ANY); }

static void a_wake_up_takes_the_oldest_waiters_and_counts_them(void) {
    int *word = shared_page();
    pid_t children[4];
    for (int index = 0; index < 4; index++) children[index] = queued(word);
    EQUALS(wake(word + 1, 9), 0);
    EQUALS(wake(word, 1), 1);
    EXITS(children[0], 0);
    EQUALS(wake(word, 2), 2);
    EXITS(children[1], 0);
    EXITS(children[2], 0);
    EQUALS(wake(word, 9), 1);
    EXITS(children[3], 0);
    EQUALS(wake(word, 9), 0);
}

static void a_killed_waiter_leaves_the_queue(void) {
    int *word = shared_page();
    pid_t first = queued(word), second = queued(word);
    KILL(first);
    EQUALS(wake(word, 1), 1);
    EXITS(second, 0);
}

static void bits_select_the_waiters(void) {
    int *word = shared_page();
    pid_t first = queued_as(word, word, 1), second = queued_as(word, word, 6);
    EQUALS(futex(word, FUTEX_WAKE_BITSET, 9, 0, NULL, 8), 0);
    EQUALS(futex(word, FUTEX_WAKE_BITSET, 1, 0, NULL, 2), 1);
    EXITS(second, 0);
    EQUALS(wake(word, 9), 1);
    EXITS(first, 0);
}

static void a_requeue_appends_to_the_other_queue(void) {
    int *from = shared_page(), *to = shared_page();
    pid_t woken = queued(from), moved = queued(from), left = queued(from), earlier = queued(to);
    FAILS(futex(from, FUTEX_CMP_REQUEUE, 1, 1, to, 7), EAGAIN);
    FAILS(futex(from, FUTEX_CMP_REQUEUE, 1, -1, to, 0), EINVAL);
    FAILS(futex(from, FUTEX_CMP_REQUEUE, 1, 1, (int *)((char *)to + 1), 0), EINVAL);
    FAILS(futex(from, FUTEX_CMP_REQUEUE, 1, 1, NULL, 0), EFAULT);
    EQUALS(futex(from, FUTEX_CMP_REQUEUE, 1, 1, to, 0), 2);
    EXITS(woken, 0);
    EQUALS(wake(to, 1), 1);
    EXITS(earlier, 0);
    EQUALS(wake(to, 9), 1);
    EXITS(moved, 0);
    EQUALS(wake(from, 9), 1);
    EXITS(left, 0);
}

static void is_one_futex(int *word, int *alias) {
    pid_t child = queued_as(word, alias, FUTEX_BITSET_MATCH_ANY);
    EQUALS(wake(word, 9), 1);
    EXITS(child, 0);
}

static void a_page_has_its_futexes_at_each_address(void) {
    int files[] = {open("file", O_RDWR | O_CREAT, 0600), memfd_create("memory", 0)};
    for (int index = 0; index < 2; index++) {
        WORKS(ftruncate(files[index], 2 * PAGE));
        int *both = mmap(NULL, 2 * PAGE, READ_WRITE, MAP_SHARED, files[index], 0);
        int *second = mmap(NULL, PAGE, PROT_READ, MAP_SHARED, files[index], PAGE);
        is_one_futex(both + PAGE / sizeof(int) + 3, second + 3);
        pid_t child = queued(second);
        EQUALS(wake(both, 9), 0);
        KILL(child);
    }
    int segment = WORKS(shmget(IPC_PRIVATE, PAGE, 0600));
    is_one_futex(shmat(segment, NULL, 0), shmat(segment, NULL, 0));
    WORKS(shmctl(segment, IPC_RMID, NULL));
}

static void an_equal_address_or_offset_is_not_enough(void) {
    int *word = shared_page(), *private = anonymous(PAGE, READ_WRITE, MAP_PRIVATE);
    pid_t child = queued(word);
    EQUALS(wake(shared_page(), 9), 0);
    EQUALS(futex(word, FUTEX_WAKE_PRIVATE, 9, 0, NULL, 0), 0);
    IN_CHILD(mmap(word, PAGE, READ_WRITE, MAP_SHARED | MAP_ANONYMOUS | MAP_FIXED, -1, 0); EQUALS(wake(word, 9), 0));
    KILL(child);
    child = CHILD(futex(private, FUTEX_WAIT, 0, 0, NULL, 0));
    settle();
    EQUALS(wake(private, 9), 0);
    KILL(child);
    FAILS(wake(NULL, 1), EFAULT);
    EQUALS(futex(NULL, FUTEX_WAKE_PRIVATE, 1, 0, NULL, 0), 0);
}

static void *wait_for_ever(void *word) { return (void *)futex(word, FUTEX_WAIT, 0, 0, NULL, 0); }

static void a_new_page_inherits_no_waiters(void) {
    int *word = shared_page();
    start_thread(wait_for_ever, word);
    while (!waiting(word)) settle();
    WORKS(munmap(word, PAGE));
    for (int round = 0; round < 50; round++) EQUALS(wake(shared_page(), 9), 0);
}

static void an_operation_changes_a_second_word_and_may_wake_it(void) {
    int *word = shared_page(), *other = word + 1;
    pid_t first = queued(word), second = queued(other);
    EQUALS(futex(word, FUTEX_WAKE_OP, 1, 1, other, FUTEX_OP(FUTEX_OP_ADD, -5, FUTEX_OP_CMP_GT, 0)), 1);
    EXITS(first, 0);
    EQUALS(*other, -5);
    EQUALS(futex(word, FUTEX_WAKE_OP, 1, 1, other, FUTEX_OP((FUTEX_OP_ANDN | 8u), 1, FUTEX_OP_CMP_LT, -4)), 1);
    EXITS(second, 0);
    EQUALS(*other, -7);
    FAILS(futex(word, FUTEX_WAKE_OP, 1, 1, other, FUTEX_OP(7, 0, FUTEX_OP_CMP_EQ, 0)), ENOSYS);
}

static void *end_with_a_wild_word(void *nothing) {
    syscall(SYS_set_tid_address, -4L);
    return nothing;
}

static void the_end_of_a_thread_ignores_a_wild_word(void) {
    int fd = open("file", O_RDWR | O_CREAT, 0600);
    HOLDS(mmap(NULL, PAGE, READ_WRITE, MAP_SHARED, fd, 0) != MAP_FAILED);
    start_thread(end_with_a_wild_word, NULL);
    settle();
}

int main(int count, char **arguments) {
    begin();
    RUN(a_wake_up_takes_the_oldest_waiters_and_counts_them);
    RUN(a_killed_waiter_leaves_the_queue);
    RUN(bits_select_the_waiters);
    RUN(a_requeue_appends_to_the_other_queue);
    RUN(a_page_has_its_futexes_at_each_address);
    RUN(an_equal_address_or_offset_is_not_enough);
    RUN(a_new_page_inherits_no_waiters);
    RUN(an_operation_changes_a_second_word_and_may_wake_it);
    RUN(the_end_of_a_thread_ignores_a_wild_word);
    return finish(count, arguments);
}
