// Resource limits.
#include "check.h"
#include <sys/sendfile.h>

static int set_limits(pid_t pid, int resource, rlim_t soft, rlim_t hard) {
    return prlimit(pid, resource, &(struct rlimit){soft, hard}, NULL);
}

static struct rlimit limits_of(pid_t pid, int resource) {
    struct rlimit limit = {0};
    WORKS(prlimit(pid, resource, NULL, &limit));
    return limit;
}

static void a_user_can_only_lower_a_hard_limit(void) {
    drop_root();
    for (int resource = 0; resource < RLIM_NLIMITS; resource++) limits_of(0, resource);
    WORKS(set_limits(0, RLIMIT_NOFILE, 50, 60));
    FAILS(set_limits(0, RLIMIT_NOFILE, 61, 60), EINVAL);
    FAILS(set_limits(0, RLIMIT_NOFILE, 50, 61), EPERM);
    FAILS(set_limits(0, 99, 0, 0), EINVAL);
    FAILS(set_limits(NO_PROCESS, RLIMIT_CORE, 0, 0), ESRCH);
    HOLDS(strstr(contents("/proc/self/limits"), format("%-26s%-21d%-21dfiles", "Max open files", 50, 60)));
    pid_t child = CHILD(idle());
    EQUALS(limits_of(child, RLIMIT_NOFILE).rlim_max, 60);
    WORKS(set_limits(child, RLIMIT_NOFILE, 30, 40));
    EQUALS(limits_of(child, RLIMIT_NOFILE).rlim_cur, 30);
    EQUALS(limits_of(0, RLIMIT_NOFILE).rlim_cur, 50);
    KILL(child);
}

static void a_file_ends_at_the_limit(void) {
    int file = creat("file", 0600), large = open(make_file("large", 0600, "text"), O_RDWR);
    WORKS(ftruncate(large, 3 * MIB));
    set_soft_limit(RLIMIT_FSIZE, MIB);
    signal(SIGXFSZ, SIG_DFL);
    lseek(file, MIB - 2, SEEK_SET);
    EQUALS(write(file, "text", 4), 2);
    EQUALS(write(file, "", 0), 0);
    DIES(CHILD(WRITES(file, "x")), SIGXFSZ);
    block(SIGXFSZ);
    FAILS(ftruncate(file, MIB + 1), EFBIG);
    HOLDS(is_pending(SIGXFSZ));
    FAILS(write(open("file", O_WRONLY | O_APPEND), "x", 1), EFBIG);
    FAILS(sendfile(file, large, NULL, 1), EFBIG);
    FAILS(copy_file_range(large, NULL, file, NULL, 1, 0), EFBIG);
    FAILS(fallocate(memfd_create("name", 0), 0, MIB, 1), EFBIG);
    FAILS(pwrite(large, "x", 1, MIB), EFBIG);
    WORKS(ftruncate(large, 2 * MIB));
    set_soft_limit(RLIMIT_FSIZE, 0);
    notify(new_pipe(0));
}

static void the_address_space_includes_reservations(void) {
    set_soft_limit(RLIMIT_AS, 256 * MIB);
    void *first = (void *)WORKS(anonymous(150 * MIB, PROT_NONE, MAP_PRIVATE));
    FAILS(anonymous(150 * MIB, PROT_NONE, MAP_PRIVATE), ENOMEM);
    FAILS(mremap(first, 150 * MIB, 300 * MIB, MREMAP_MAYMOVE), ENOMEM);
    FAILS(sbrk(150 * MIB), ENOMEM);
    EQUALS(mmap(first, 150 * MIB, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0), first);
    WORKS(munmap(first, 150 * MIB));
    WORKS(anonymous(150 * MIB, PROT_NONE, MAP_PRIVATE));
}

static void data_is_private_and_writable_memory(void) {
    set_soft_limit(RLIMIT_DATA, 32 * MIB);
    FAILS(sbrk(40 * MIB), ENOMEM);
    FAILS(anonymous(40 * MIB, READ_WRITE, MAP_PRIVATE), ENOMEM);
    WORKS(anonymous(40 * MIB, READ_WRITE, MAP_SHARED));
    void *reserved = (void *)WORKS(anonymous(40 * MIB, PROT_NONE, MAP_PRIVATE));
    FAILS(mprotect(reserved, 40 * MIB, READ_WRITE), ENOMEM);
    WORKS(mprotect(reserved, MIB, READ_WRITE));
}

static void *return_at_once(void *nothing) { return nothing; }

static void threads_count_as_processes(void) {
    drop_root();
    set_soft_limit(RLIMIT_NPROC, 1);
    EQUALS(pthread_create(&(pthread_t){0}, NULL, return_at_once, NULL), EAGAIN);
    FAILS(fork(), EAGAIN);
}

static void the_limit_of_descriptors_is_on_their_numbers(void) {
    int fds[2];
    EQUALS(dup2(1, 40), 40);
    set_soft_limit(RLIMIT_NOFILE, 20);
    FAILS(dup2(1, 20), EBADF);
    FAILS(fcntl(1, F_DUPFD, 20), EINVAL);
    while (dup(40) >= 0) {}
    FAILS(creat("file", 0600), EMFILE);
    FAILS(access("file", F_OK), ENOENT);
    FAILS(socket(AF_UNIX, SOCK_STREAM, 0), EMFILE);
    FAILS(memfd_create("name", 0), EMFILE);
    close(19);
    FAILS(pipe(fds), EMFILE);
    EQUALS(dup(40), 19);
}

// All processes of the user count, so only its upper bound is certain.
static void the_queue_of_signals_has_an_end(void) {
    block(SIGRTMIN);
    block(SIGUSR1);
    set_soft_limit(RLIMIT_SIGPENDING, 3);
    int count = 0;
    while (count < 9 && !sigqueue(getpid(), SIGRTMIN, (union sigval){0})) count++;
    HOLDS(count <= 3);
    set_soft_limit(RLIMIT_SIGPENDING, 0);
    FAILS(sigqueue(getpid(), SIGRTMIN, (union sigval){0}), EAGAIN);
    FAILS(timer_create(CLOCK_MONOTONIC, NULL, &(timer_t){0}), EAGAIN);
    WORKS(kill(getpid(), SIGRTMIN));
    WORKS(kill(getpid(), SIGUSR1));
    HOLDS(is_pending(SIGUSR1));
}

static int as_stack_user(char **arguments) {
    long size = atol(arguments[2]);
    volatile char bytes[size];
    for (long at = size - 1; at >= 0; at -= 16 * PAGE) bytes[at] = 0;
    return bytes[size - 1];
}

static pid_t use_stack(rlim_t limit, long size) {
    return CHILD(set_soft_limit(RLIMIT_STACK, limit);
                 WORKS(execl(ITSELF, "limits", "stack_user", format("%ld", size), NULL)));
}

static void the_stack_of_a_new_program_has_the_size_of_the_limit(void) {
    EXITS(use_stack(MIB, MIB / 2), 0);
    DIES(use_stack(MIB, 2 * MIB), SIGSEGV);
    if (limits_of(0, RLIMIT_STACK).rlim_max != RLIM_INFINITY) return;
    EXITS(use_stack(1024 * MIB, 20 * MIB), 0);
    EXITS(use_stack(RLIM_INFINITY, 20 * MIB), 0);
}

static void a_user_cannot_regain_priority(void) {
    drop_root();
    set_soft_limit(RLIMIT_NICE, 0);
    set_soft_limit(RLIMIT_RTPRIO, 0);
    WORKS(setpriority(PRIO_PROCESS, 0, 19));
    WORKS(setpriority(PRIO_PROCESS, 0, 19));
    FAILS(setpriority(PRIO_PROCESS, 0, 18), EACCES);
    FAILS(sched_setscheduler(0, SCHED_FIFO, &(struct sched_param){1}), EPERM);
}

static void a_lowered_limit_bounds_locked_memory(void) {
    drop_root();
    set_soft_limit(RLIMIT_MEMLOCK, PAGE);
    FAILS(mlock(anonymous(MIB, READ_WRITE, MAP_PRIVATE), MIB), ENOMEM);
}

int main(int count, char **arguments) {
    if (has_role(arguments, "stack_user")) return as_stack_user(arguments);
    begin();
    RUN(a_user_can_only_lower_a_hard_limit);
    RUN(a_file_ends_at_the_limit);
    RUN(the_address_space_includes_reservations);
    RUN(data_is_private_and_writable_memory);
    RUN(threads_count_as_processes);
    RUN(the_limit_of_descriptors_is_on_their_numbers);
    RUN(the_queue_of_signals_has_an_end);
    RUN(the_stack_of_a_new_program_has_the_size_of_the_limit);
    RUN(a_user_cannot_regain_priority);
    RUN(a_lowered_limit_bounds_locked_memory);
    return finish(count, arguments);
}
