// Semaphores of System V, and the settings of its shared memory.
#include "check.h"
#include <sys/sem.h>
#include <sys/shm.h>

static int set;

static void make_set(void) { set = WORKS(semget(IPC_PRIVATE, 2, 0600)); }
static void remove_set(void) { WORKS(semctl(set, 0, IPC_RMID)); }
static int change(int index, int amount, int flags) { return semop(set, &(struct sembuf){index, amount, flags}, 1); }
static int value(int index) { return semctl(set, index, GETVAL); }

static void await_waiters(int index, int kind, int count) {
    while (WORKS(semctl(set, index, kind)) < count) usleep(100);
}

static void a_set_has_values_and_a_status(void) {
    make_set();
    struct semid_ds status;
    WORKS(semctl(set, 0, IPC_STAT, &status));
    HOLDS(status.sem_nsems == 2 && !status.sem_otime && status.sem_ctime);
    HOLDS(status.sem_perm.uid == geteuid() && status.sem_perm.cgid == getegid());
    unsigned short values[] = {3, 4};
    WORKS(semctl(set, 0, SETALL, values));
    WORKS(change(1, -3, 0));
    WORKS(semctl(set, 0, GETALL, values));
    HOLDS(values[0] == 3 && values[1] == 1);
    EQUALS(semctl(set, 1, GETPID), getpid());
    status.sem_perm.mode = 07640;
    WORKS(semctl(set, 0, IPC_SET, &status));
    WORKS(semctl(set, 0, IPC_STAT, &status));
    EQUALS(status.sem_perm.mode, 0640);
    HOLDS(status.sem_otime);
    remove_set();
    FAILS(value(0), EINVAL);
}

static void a_key_names_a_set(void) {
    key_t key = 0x51000000 + getpid();
    while ((set = semget(key, 2, IPC_CREAT | IPC_EXCL | 0600)) < 0 && errno == EEXIST) key += 1 << 22;
    IN_CHILD(EQUALS(semget(key, 0, 0), set));
    EQUALS(semget(key, 1, IPC_CREAT | 0600), set);
    FAILS(semget(key, 2, IPC_CREAT | IPC_EXCL | 0600), EEXIST);
    FAILS(semget(key, 3, 0), EINVAL);
    remove_set();
    FAILS(semget(key, 2, 0), ENOENT);
}

static void operations_apply_in_order_and_all_at_once(void) {
    make_set();
    struct sembuf lock[] = {{0, 0, IPC_NOWAIT}, {0, 1, 0}}, both[] = {{0, -1, 0}, {1, -1, 0}};
    WORKS(semop(set, lock, 2));
    FAILS(semop(set, lock, 2), EAGAIN);
    pid_t child = CHILD(WORKS(semop(set, both, 2)));
    await_waiters(1, GETNCNT, 1);
    EQUALS(value(0), 1);
    WORKS(change(1, 1, 0));
    // The call that makes them possible also applies the operations of the waiter.
    EQUALS(value(0) + value(1), 0);
    EXITS(child, 0);
    EQUALS(semctl(set, 1, GETPID), child);
    remove_set();
}

static void even_a_brief_zero_wakes_all_that_wait_for_it(void) {
    make_set();
    WORKS(change(0, 1, 0));
    pid_t first = CHILD(WORKS(change(0, 0, 0))), second = CHILD(WORKS(change(0, 0, 0)));
    await_waiters(0, GETZCNT, 2);
    WORKS(semctl(set, 0, SETVAL, 0));
    WORKS(change(0, 1, 0));
    remove_set();
    EXITS(first, 0);
    EXITS(second, 0);
}

static void a_wait_ends_by_time_signal_or_removal(void) {
    make_set();
    FAILS(semtimedop(set, &(struct sembuf){.sem_op = -1}, 1, &(struct timespec){.tv_nsec = 1000000}), EAGAIN);
    IN_CHILD(keep_interrupting(SA_RESTART); FAILS(change(0, -1, 0), EINTR));
    pid_t killed = CHILD(change(0, -1, 0)), child = CHILD(FAILS(change(0, -1, 0), EIDRM));
    await_waiters(0, GETNCNT, 2);
    KILL(killed);
    EQUALS(semctl(set, 0, GETNCNT), 1);
    remove_set();
    EXITS(child, 0);
}

static void *raise_for_now(void *nothing) {
    WORKS(change(0, 2, SEM_UNDO));
    return nothing;
}

static int as_successor(char **arguments) { return semctl(atoi(arguments[2]), 0, GETVAL); }

static void only_the_end_of_a_process_undoes_its_operations(void) {
    make_set();
    pthread_join(start_thread(raise_for_now, NULL), NULL);
    EXITS(CHILD(raise_for_now(NULL); execl(ITSELF, "semaphores", "successor", format("%d", set), NULL)), 4);
    EQUALS(value(0), 2);
    IN_CHILD(raise_for_now(NULL); WORKS(change(0, -3, IPC_NOWAIT)));
    EQUALS(value(0), 0);
    IN_CHILD(raise_for_now(NULL); WORKS(semctl(set, 0, SETVAL, 5)));
    EQUALS(value(0), 5);
    pid_t child = CHILD(change(0, -5, SEM_UNDO); await_waiters(0, GETNCNT, 1); raise(SIGKILL));
    WORKS(change(0, 0, 0));
    WORKS(change(0, -1, 0));
    DIES(child, SIGKILL);
    EQUALS(value(0), 4);
    remove_set();
}

static void bad_requests_fail(void) {
    make_set();
    FAILS(semget(IPC_PRIVATE, 0, 0600), EINVAL);
    FAILS(semget(IPC_PRIVATE, INT_MAX, 0600), EINVAL);
    FAILS(change(2, 1, 0), EFBIG);
    FAILS(value(2), EINVAL);
    FAILS(semop(set, &(struct sembuf){0}, 0), EINVAL);
    FAILS(semop(set, calloc(100000, sizeof(struct sembuf)), 100000), E2BIG);
    FAILS(semctl(set, 0, SETVAL, 32768), ERANGE);
    WORKS(semctl(set, 0, SETVAL, 32767));
    FAILS(change(0, 1, 0), ERANGE);
    remove_set();
}

static void the_owner_changes_the_mode_of_a_segment(void) {
    drop_root();
    int segment = WORKS(shmget(IPC_PRIVATE, 100, 0600));
    struct shmid_ds status = {.shm_perm = {.uid = geteuid(), .gid = 77, .mode = 0400}, .shm_segsz = 5};
    WORKS(shmctl(segment, IPC_SET, &status));
    WORKS(shmctl(segment, IPC_STAT, &status));
    HOLDS(status.shm_perm.gid == 77 && status.shm_perm.cgid == getegid());
    EQUALS(status.shm_perm.mode, 0400);
    EQUALS(status.shm_segsz, 100);
    FAILS(shmat(segment, NULL, 0), EACCES);
    WORKS(shmat(segment, NULL, SHM_RDONLY));
    WORKS(shmctl(segment, IPC_RMID, NULL));
}

int main(int count, char **arguments) {
    if (has_role(arguments, "successor")) return as_successor(arguments);
    begin();
    RUN(a_set_has_values_and_a_status);
    RUN(a_key_names_a_set);
    RUN(operations_apply_in_order_and_all_at_once);
    RUN(even_a_brief_zero_wakes_all_that_wait_for_it);
    RUN(a_wait_ends_by_time_signal_or_removal);
    RUN(only_the_end_of_a_process_undoes_its_operations);
    RUN(bad_requests_fail);
    RUN(the_owner_changes_the_mode_of_a_segment);
    return finish(count, arguments);
}
