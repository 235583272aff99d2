// Descriptors of processes, their folders in /proc, and their priorities.
#include "check.h"
#include <sys/auxv.h>

static int open_process(pid_t pid, int flags) { return syscall(SYS_pidfd_open, pid, flags); }
static int send_signal(int fd, int signal) { return syscall(SYS_pidfd_send_signal, fd, signal, NULL, 0); }
static char *proc(pid_t pid, const char *name) { return format("/proc/%d/%s", pid, name); }

// The columns have the numbers of proc(5), from 3 on.
static char *column(pid_t pid, int number) {
    char *rest = strrchr(contents(proc(pid, "stat")), ')'), *word = NULL;
    while (--number) word = strsep(&rest, " \n");
    return word ? word : "(no such column)";
}

static void a_descriptor_follows_a_process_to_its_end(void) {
    pid_t child = CHILD(idle());
    int fd = WORKS(open_process(child, 0));
    siginfo_t info;
    EQUALS(fcntl(fd, F_GETFD), FD_CLOEXEC);
    EQUALS(atoi(field(format("/proc/self/fdinfo/%d", fd), "Pid")), child);
    EQUALS(polled(fd, 0), 0);
    FAILS(waitid(P_PIDFD, open_process(child, O_NONBLOCK), &info, WEXITED), EAGAIN);
    IN_CHILD(FAILS(waitid(P_PIDFD, fd, &info, WEXITED), ECHILD));
    FAILS(send_signal(fd, 65), EINVAL);
    pid_t killer = CHILD(settle(); WORKS(send_signal(fd, SIGTERM)));
    EQUALS(polled(fd, -1), POLLIN);
    EQUALS(polled(open_process(child, 0), 0), POLLIN);
    WORKS(waitid(P_PIDFD, fd, &info, WEXITED));
    HOLDS(info.si_pid == child && info.si_code == CLD_KILLED && info.si_status == SIGTERM);
    HOLDS(polled(fd, 0) & POLLIN);
    FAILS(send_signal(fd, 0), ESRCH);
    FAILS(waitid(P_PIDFD, fd, &info, WEXITED), ECHILD);
    EXITS(killer, 0);
}

static struct ends to_main, to_thread;
static pid_t thread_id;

static void *take_a_signal_and_end(void *unused) {
    thread_id = gettid();
    notify(to_main);
    await(to_thread);
    EQUALS(TAKE(SIGUSR1).si_pid, getpid());
    return unused;
}

// `PIDFD_THREAD` is `O_EXCL`. Linux has it since 6.9, and a simulated node says 6.12.
static void a_descriptor_follows_a_thread_to_its_end(void) {
    int major, minor;
    EQUALS(sscanf(contents("/proc/sys/kernel/osrelease"), "%d.%d", &major, &minor), 2);
    if (major * 100 + minor < 609) return;
    to_main = new_pipe(0), to_thread = new_pipe(0);
    block(SIGUSR1), block(SIGUSR2);
    pthread_t thread = start_thread(take_a_signal_and_end, NULL);
    await(to_main);
    EQUALS(open_process(thread_id, 0), -1);
    int fd = WORKS(open_process(thread_id, O_EXCL));
    HOLDS(fcntl(fd, F_GETFL) & O_EXCL);
    EQUALS(polled(fd, 0), 0);
    WORKS(send_signal(fd, SIGUSR1));
    HOLDS(!is_pending(SIGUSR1));
    WORKS(syscall(SYS_pidfd_send_signal, fd, SIGUSR2, NULL, 2 /* the whole process */));
    HOLDS(is_pending(SIGUSR2));
    FAILS(syscall(SYS_pidfd_send_signal, fd, SIGUSR2, NULL, 3), EINVAL);
    FAILS(syscall(SYS_pidfd_send_signal, fd, SIGUSR2, NULL, 4 /* its group */), ESRCH);
    notify(to_thread);
    HOLDS(polled(fd, -1) & POLLIN);
    pthread_join(thread, NULL);
}

static int parent_death_signal(void) {
    int signal = -1;
    WORKS(prctl(PR_GET_PDEATHSIG, &signal));
    return signal;
}

static void *change_settings(void *unused) {
    EQUALS(prctl(PR_GET_TIMERSLACK), 7000);
    EQUALS(parent_death_signal(), 0);
    WORKS(prctl(PR_SET_TIMERSLACK, 9000L));
    WORKS(prctl(PR_SET_PDEATHSIG, (long)SIGUSR2));
    WORKS(prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L));
    SAME_TEXT(field("/proc/thread-self/status", "NoNewPrivs"), "1");
    IN_CHILD(EQUALS(prctl(PR_GET_NO_NEW_PRIVS, 0L, 0L, 0L, 0L), 1));
    return unused;
}

static void each_thread_has_its_own_settings(void) {
    int before = prctl(PR_GET_NO_NEW_PRIVS, 0L, 0L, 0L, 0L);
    WORKS(prctl(PR_SET_TIMERSLACK, 7000L));
    WORKS(prctl(PR_SET_PDEATHSIG, (long)SIGUSR1));
    FAILS(prctl(PR_SET_PDEATHSIG, 65L), EINVAL);
    pthread_join(start_thread(change_settings, NULL), NULL);
    EQUALS(prctl(PR_GET_NO_NEW_PRIVS, 0L, 0L, 0L, 0L), before);
    EQUALS(prctl(PR_GET_TIMERSLACK), 7000);
    EQUALS(parent_death_signal(), SIGUSR1);
}

static long gs(void) {
    long base;
    __asm__ volatile("rdgsbase %0" : "=r"(base));
    return base;
}

static void *change_gs(void *unused) {
    EQUALS(gs(), PAGE);
    WORKS(syscall(SYS_arch_prctl, 0x1001 /* ARCH_SET_GS */, 2 * PAGE));
    EQUALS(gs(), 2 * PAGE);
    return unused;
}

// A simulation needs these instructions from its host too.
static void the_auxiliary_vector_offers_the_instructions_for_gs(void) {
    HOLDS(!getauxval(AT_FLAGS) && !errno);
    if (!HOLDS(getauxval(AT_HWCAP2) & 2)) return;
    __asm__ volatile("wrgsbase %0" : : "r"(PAGE));
    pthread_join(start_thread(change_gs, NULL), NULL);
    EQUALS(gs(), PAGE);
    IN_CHILD(EQUALS(gs(), PAGE));
}

static void clone_returns_a_descriptor(void) {
    int fd = -1;
    siginfo_t info;
    if (!WORKS(syscall(SYS_clone, CLONE_PIDFD | SIGCHLD, NULL, &fd, NULL, 0))) _exit(7);
    EQUALS(fcntl(fd, F_GETFD), FD_CLOEXEC);
    WORKS(waitid(P_PIDFD, fd, &info, WEXITED));
    EQUALS(info.si_status, 7);
    FAILS(read(fd, &info, 8), EINVAL);
    FAILS(open_process(NO_PROCESS, 0), ESRCH);
    FAILS(open_process(0, 0), EINVAL);
    FAILS(open_process(getpid(), 1), EINVAL);
    FAILS(send_signal(1, 0), EBADF);
}

static void *rename_itself(void *nothing) {
    WORKS(prctl(PR_SET_NAME, "worker"));
    SAME_TEXT(contents(format("/proc/self/task/%d/comm", gettid())), "worker\n");
    SAME_TEXT(field("/proc/self/status", "Threads"), "2");
    return nothing;
}

static void each_thread_has_a_name(void) {
    WORKS(prctl(PR_SET_NAME, "a name of more than 15 bytes"));
    pthread_join(start_thread(rename_itself, NULL), NULL);
    SAME_TEXT(contents("/proc/self/comm"), "a name of more \n");
    WRITES(open("/proc/self/comm", O_WRONLY), "a) b");
    HOLDS(strstr(contents("/proc/self/stat"), format("%d (a) b) R ", getpid())));
    IN_CHILD(SAME_TEXT(field("/proc/self/status", "Name"), "a) b"));
}

static int as_named(char **arguments) {
    SAME_TEXT(contents("/proc/self/comm"), format("%s\n", basename(arguments[2])));
    return 0;
}

static void the_name_is_that_of_the_link_or_script(void) {
    WORKS(symlink(target_of(ITSELF), "link"));
    IN_CHILD(WORKS(execl("./link", "other", "named", "link", NULL)));
    IN_CHILD(WORKS(execl(make_file("./script", 0700, "#!./link named\n"), "other", NULL)));
}

// Returns a file with a bar for each zero.
static char *list(const char *path) {
    char *text = calloc(PAGE + 1, 1);
    for (long size = read(open(path, O_RDONLY), text, PAGE); size-- > 0;)
        if (!text[size]) text[size] = '|';
    return text;
}

static int as_titled(char **arguments) {
    SAME_TEXT(list("/proc/self/cmdline"), "abc|titled|");
    SAME_TEXT(list("/proc/self/environ"), "ROOM=for a long title|");
    strcpy(arguments[0], "x");
    IN_CHILD(SAME_TEXT(list(proc(getppid(), "cmdline")), "x|c|titled|"));
    strcpy(arguments[0], "server: main process");
    IN_CHILD(SAME_TEXT(list(proc(getppid(), "cmdline")), "server: main process|"));
    return 0;
}

static void a_process_can_overwrite_its_command_line(void) {
    char *variables[] = {"ROOM=for a long title", NULL};
    WORKS(execle(ITSELF, "abc", "titled", NULL, variables));
}

static void proc_shows_a_child_until_it_is_reaped(void) {
    struct ends ready = new_pipe(0);
    pid_t child = CHILD(setsid(); umask(027); block(SIGUSR1); signal(SIGUSR2, do_nothing); notify(ready); idle());
    char *status = proc(child, "status");
    await(ready);
    WORKS(kill(child, SIGUSR1));
    while (strchr("RD", *column(child, 3))) settle();
    SAME_TEXT(field(status, "State"), "S (sleeping)");
    SAME_TEXT(field(status, "Umask"), "0027");
    SAME_TEXT(field(status, "Uid"), format("%1$d\t%1$d\t%1$d\t%1$d", getuid()));
    SAME_TEXT(field(status, "ShdPnd"), "0000000000000200");
    SAME_TEXT(field(status, "SigCgt"), "0000000000000800");
    EQUALS(atoi(field(status, "Tgid")), child);
    EQUALS(atoi(field(status, "PPid")), getpid());
    EQUALS(atoi(column(child, 4)), getpid());
    EQUALS(atoi(column(child, 5)), child);
    EQUALS(atoi(column(child, 6)), child);
    SAME_TEXT(column(child, 20), "1");
    EQUALS(atol(column(child, 23)), 1024 * atol(field(status, "VmSize")));
    EQUALS(STAT(proc(child, "")).st_uid, geteuid());
    EQUALS(STAT(status).st_gid, getegid());
    WORKS(kill(child, SIGKILL));
    WORKS(waitid(P_PID, child, &(siginfo_t){0}, WEXITED | WNOWAIT));
    SAME_TEXT(field(status, "State"), "Z (zombie)");
    SAME_TEXT(column(child, 3), "Z");
    SAME_TEXT(list(proc(child, "cmdline")), "");
    SAME_TEXT(contents(proc(child, "comm")), contents("/proc/self/comm"));
    DIES(child, SIGKILL);
    FAILS(open(status, O_RDONLY), ENOENT);
}

static void proc_shows_the_auxiliary_vector(void) {
    int seen = 0;
    unsigned long pairs[128] = {0};
    WORKS(read(open("/proc/self/auxv", O_RDONLY), pairs, sizeof pairs));
    for (unsigned long *pair = pairs; *pair; pair += 2) {
        if (*pair != AT_PAGESZ && *pair != AT_ENTRY && *pair != AT_RANDOM && *pair != AT_UID) continue;
        EQUALS(pair[1], getauxval(*pair));
        seen++;
    }
    EQUALS(seen, 4);
}

static void proc_shows_positions_and_flags(void) {
    int file = open("file", O_CREAT | O_WRONLY | O_APPEND | O_CLOEXEC, 0600);
    char *info = format("/proc/%d/fdinfo/%d", getpid(), file);
    WRITES(file, "text");
    SAME_TEXT(field(info, "pos"), "4");
    SAME_TEXT(field(info, "flags"), "02102001");
    close(file);
    FAILS(access(info, F_OK), ENOENT);
}

static void each_process_has_its_priority_and_policy(void) {
    struct sched_param none = {0};
    int own = getpriority(PRIO_PROCESS, 0), policy = sched_getscheduler(0);
    pid_t child = CHILD(idle());
    WORKS(setpriority(PRIO_PROCESS, child, 99));
    WORKS(sched_setscheduler(child, SCHED_BATCH, &none));
    EQUALS(getpriority(PRIO_PROCESS, child), 19);
    EQUALS(sched_getscheduler(child), SCHED_BATCH);
    SAME_TEXT(format("%s %s %s", column(child, 18), column(child, 19), column(child, 41)), "39 19 3");
    HOLDS(getpriority(PRIO_PROCESS, 0) == own && sched_getscheduler(0) == policy);
    KILL(child);
    FAILS(getpriority(PRIO_PROCESS, NO_PROCESS), ESRCH);
    FAILS(sched_getscheduler(NO_PROCESS), ESRCH);
    FAILS(sched_setscheduler(0, SCHED_FIFO, &none), EINVAL);
    WORKS(setpriority(PRIO_PROCESS, 0, 19));
    WORKS(sched_setscheduler(0, SCHED_BATCH, &none));
    IN_CHILD(EQUALS(getpriority(PRIO_PROCESS, 0), 19); EQUALS(sched_getscheduler(0), SCHED_BATCH));
}

int main(int count, char **arguments) {
    if (has_role(arguments, "named")) return as_named(arguments);
    if (has_role(arguments, "titled")) return as_titled(arguments);
    begin();
    RUN(a_descriptor_follows_a_process_to_its_end);
    RUN(a_descriptor_follows_a_thread_to_its_end);
    RUN(each_thread_has_its_own_settings);
    RUN(the_auxiliary_vector_offers_the_instructions_for_gs);
    RUN(clone_returns_a_descriptor);
    RUN(each_thread_has_a_name);
    RUN(the_name_is_that_of_the_link_or_script);
    RUN(a_process_can_overwrite_its_command_line);
    RUN(proc_shows_a_child_until_it_is_reaped);
    RUN(proc_shows_the_auxiliary_vector);
    RUN(proc_shows_positions_and_flags);
    RUN(each_process_has_its_priority_and_policy);
    return finish(count, arguments);
}
