// Programs with several processes. The argument names one of the functions below. It prints `done` after it, and then waits if it has a
// second argument.
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/shm.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define SHOW(call) (errno = 0, show(#call, (long)(call)))
#define CHILD(...) ({ pid_t pid = fork(); if (!pid) { __VA_ARGS__; _exit(0); } pid; })

static char *own_path;
static int ends[2];

static void show(const char *call, long result) { printf("%s: %ld, error %d\n", call, result, result < 0 ? errno : 0); }

static int status_of(pid_t pid) {
    int status;
    return waitpid(pid, &status, 0) == pid ? status : -1;
}

static void open_pipe(void) {
    if (pipe(ends)) abort();
}

static long drain(void) {
    static char bytes[200000];
    long sum = 0;
    close(ends[1]);
    for (long len; (len = read(ends[0], bytes, sizeof bytes)) > 0;)
        while (len--) sum += bytes[len];
    close(ends[0]);
    return sum;
}

static void memory(void) {
    static volatile int own = 1;
    sem_t *shared = mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    sem_init(shared, 1, 0);
    pid_t child = CHILD(own = 2; usleep(1000); sem_post(shared); _exit(status_of(CHILD(_exit(own + (__builtin_ia32_rdtsc() > 0)))) >> 8));
    SHOW(sem_wait(shared));
    SHOW(status_of(child) + own);
    if (!(child = vfork())) own = 5, _exit(0);
    SHOW(status_of(child) + own);
    int file = open("/tmp", O_TMPFILE | O_RDWR, 0600);
    SHOW(ftruncate(file, 8192));
    char *map = mmap(NULL, 8192, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0), bytes[2];
    SHOW(status_of(CHILD(map[0] = 'a'; SHOW(pread(file, map + 4096, 1, 0)); SHOW(lseek(file, 7, SEEK_SET)))));
    SHOW(pread(file, bytes, 1, 4096) + bytes[0] + map[0] + lseek(file, 0, SEEK_CUR));
    struct flock lock = {.l_type = F_WRLCK};
    SHOW(fcntl(file, F_SETLK, &lock));
    SHOW(status_of(CHILD(SHOW(fcntl(file, F_SETLK, &lock)); fcntl(file, F_GETLK, &lock); SHOW(lock.l_pid == getppid()))));
}

static void *reads(void *nothing) { return (char *)nothing + write(ends[1], calloc(1, 1 << 20), 1 << 20); }

static void pipes(void) {
    open_pipe();
    pid_t child = CHILD(_exit(write(ends[1], memset(malloc(150000), 3, 150000), 150000) != 150000));
    SHOW(drain());
    SHOW(status_of(child));
    // The call of the second thread must not keep the pipe open.
    open_pipe();
    child = CHILD(pthread_create(&(pthread_t){0}, NULL, reads, NULL); usleep(20000); _exit(4));
    SHOW(status_of(child));
    SHOW(drain());
    open_pipe();
    close(ends[0]);
    SHOW(status_of(CHILD(SHOW(write(ends[1], "x", 1)))));
}

static void report(int signal, siginfo_t *info, void *context) {
    printf("signal %d, code %d, status %d\n", signal, info->si_code, info->si_status);
    (void)context;
}

static void signals(void) {
    siginfo_t info;
    pid_t child = CHILD(for (;;) pause());
    SHOW(waitpid(child, NULL, WNOHANG));
    SHOW(setpgid(child, 0) + (getpgid(child) == child));
    SHOW(kill(-child, SIGTERM));
    SHOW(waitid(P_PID, child, &info, WEXITED | WNOWAIT) + info.si_code + 10 * info.si_status);
    SHOW(kill(child, 0));
    SHOW(status_of(child));
    SHOW(kill(child, 0));
    SHOW(wait(NULL));
    SHOW(status_of(CHILD(SHOW(setsid() == getpid()); SHOW(setsid()); *(volatile int *)8 = 1)) & 0x7f);
    sigaction(SIGCHLD, &(struct sigaction){.sa_sigaction = report, .sa_flags = SA_SIGINFO}, NULL);
    SHOW(status_of(CHILD(usleep(20000); _exit(7))));
    signal(SIGCHLD, SIG_IGN);
    SHOW(status_of(CHILD()));
}

static void *replaces(void *nothing) {
    execle(own_path, "other", "successor", NULL, (char *[]){"KEPT=yes", NULL});
    return nothing;
}

static void successor(void) {
    printf("%s %d %d %d\n", getenv("KEPT"), getpid() == gettid(), fcntl(20, F_GETFD), fcntl(21, F_GETFD));
    SHOW(signal(SIGUSR1, SIG_DFL));
    SHOW(signal(SIGUSR2, SIG_DFL));
    exit(9);
}

static void programs(void) {
    pid_t child;
    dup2(1, 20), dup3(1, 21, O_CLOEXEC);
    signal(SIGUSR1, SIG_IGN), signal(SIGUSR2, exit);
    SHOW(status_of(CHILD(pthread_create(&(pthread_t){0}, NULL, replaces, NULL); pause())));
    SHOW(posix_spawn(&child, "/missing", NULL, NULL, (char *[]){"x", NULL}, environ));
    SHOW(execl("/etc/passwd", "x", NULL));
    SHOW(execl("/", "x", NULL));
    SHOW(execl(own_path, memset(calloc(1, 200001), 'x', 200000), NULL));
    SHOW(system("a=$(echo one two | tr a-z A-Z | cat /dev/stdin | cut -d ' ' -f 2); (echo $a; exit 3); echo $?; sleep 0.01 & wait; exec false"));
}

// The last two addresses are those of the simulated kernel.
static void point(void) {
    long addresses[] = {8, -4096, 0x54fc00000000, 0x54fffffff000};
    for (size_t at = 0; at < sizeof addresses / sizeof *addresses; at++) {
        SHOW(syscall(SYS_uname, addresses[at]));
        SHOW(syscall(SYS_execve, own_path, addresses[at], 0));
        SHOW(syscall(SYS_open, addresses[at], 0));
    }
}

static void pointers(void) {
    point();
    SHOW(status_of(CHILD(point())));
}

static void races(void) {
    // A child that is born after the kill of its group would keep the pipe open.
    for (int round = 0; round < 40; round++) {
        open_pipe();
        pid_t group = CHILD(setpgid(0, 0); for (int count = 0; count < 4; count++) CHILD(pause()); pause());
        setpgid(group, 0);
        for (int turn = 0; turn < round % 5; turn++) sched_yield();
        kill(-group, SIGKILL), drain(), status_of(group);
    }
    // Both sides set the group. A grandchild that is born outside of it would survive, and keep the test's output open.
    open_pipe();
    pid_t child = CHILD(setpgid(0, 0); if (!vfork() && write(ends[1], "!", 1) == 1) pause());
    setpgid(child, 0);
    SHOW(read(ends[0], &(char){0}, 1));
    SHOW(kill(child, SIGKILL));
    SHOW(status_of(child));
    SHOW(kill(-child, SIGKILL));
}

static void relatives(void) {
    int file = open("/tmp", O_TMPFILE | O_RDWR, 0600);
    SHOW(ftruncate(file, 4096));
    sem_t *shared = mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    sem_init(shared, 1, 0);
    pid_t child = CHILD(sem_wait(mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0)); _exit(sysconf(_SC_OPEN_MAX)));
    SHOW(prlimit(child, RLIMIT_NOFILE, &(struct rlimit){99, 99}, NULL));
    usleep(20000), sem_post(shared);
    SHOW(status_of(child) >> 8);
    SHOW(status_of(CHILD(SHOW(clock_getcpuclockid(getpid(), &(clockid_t){0})))));
    SHOW(status_of(CHILD(prctl(PR_SET_CHILD_SUBREAPER, 1); CHILD(CHILD(usleep(20000))); SHOW((wait(NULL) > 0) + (wait(NULL) > 0)))));
    SHOW(prctl(PR_GET_SECUREBITS) + prctl(PR_GET_KEEPCAPS));
    for (long capability = 0; capability < 200; capability += 100) SHOW(prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_IS_SET, capability, 0L, 0L));
}

static long attachments(int id) {
    struct shmid_ds status;
    return shmctl(id, IPC_STAT, &status) ? -1 : (long)status.shm_nattch;
}

static void segments(void) {
    key_t key = 0x51a11000 + getpid();
    struct shmid_ds status;
    SHOW(shmget(key, 100, 0));
    SHOW(shmget(key, 0, IPC_CREAT | 0600));
    int id = shmget(key, 5000, IPC_CREAT | IPC_EXCL | 0600);
    SHOW(shmget(key, 5000, IPC_CREAT | IPC_EXCL | 0600));
    SHOW(shmget(key, 5001, 0));
    SHOW(shmget(key, 0, 0) == id);
    char *first = shmat(id, NULL, 0), *second = shmat(id, NULL, SHM_RDONLY);
    SHOW(shmat(id, first, 0));
    SHOW(status_of(CHILD(first[8191] = attachments(id); ((char *)shmat(id, NULL, 0))[0] = 7)));
    SHOW(second[0] * 100 + second[8191] * 10 + attachments(id));
    SHOW(status_of(CHILD(second[0] = 1)) & 0x7f);
    SHOW(shmdt(second + 4096));
    SHOW(munmap(second, 8192) + attachments(id));
    SHOW(shmat(id, second + 1, 0));
    SHOW(shmat(id, second + 1, SHM_RND) == second);
    for (int is_removed = 0; is_removed < 2; is_removed++) {
        SHOW(shmctl(id, IPC_STAT, &status));
        printf("%zu bytes, mode %o\n", status.shm_segsz, status.shm_perm.mode);
        SHOW((status.shm_perm.__key == key) + 2 * (status.shm_cpid == getpid()) + 4 * (status.shm_perm.uid == geteuid()));
        SHOW(shmctl(id, IPC_RMID, NULL));
    }
    SHOW(shmget(key, 0, 0));
    SHOW(shmdt(second) + first[0] + attachments(id));
    SHOW(shmdt(first) + attachments(id));
    SHOW(shmat(id, NULL, 0));
}

static void bomb(void) {
    int count = 1;
    while (CHILD(pause()) > 0) count++;
    printf("%d processes, error %d\n", count, errno);
}

static void parent(void) {
    for (;;) printf("status %d\n", status_of(CHILD(pause())));
}

static void quitter(void) { exit(status_of(CHILD(pause()))); }

static void straggler(void) { status_of(CHILD(pause())), sleep(3), exit(1); }

static char *in_proc(pid_t pid, const char *name) {
    static char path[64];
    return snprintf(path, sizeof path, "/proc/%d/%s", pid, name), path;
}

static void procfs(void) {
    open_pipe();
    pid_t child = CHILD(if (dup2(open("/dev/zero", O_RDONLY), 50) < 0 || chdir("/etc")) abort(); close(ends[1]); pause());
    drain();
    int listed = 0, id = 0, parent_id = 0;
    DIR *all = opendir("/proc");
    for (struct dirent *entry; (entry = readdir(all));) listed += atoi(entry->d_name) == child;
    SHOW(listed);
    SHOW(fscanf(fopen(in_proc(child, "stat"), "r"), "%d (family) %*c %d", &id, &parent_id));
    SHOW(id == child && parent_id == getpid());
    char text[64] = "";
    SHOW(readlink(in_proc(child, "cwd"), text, sizeof text));
    puts(text);
    SHOW(access(in_proc(child, "cwd/passwd"), R_OK));
    SHOW(read(open(in_proc(child, "fd/50"), O_RDONLY), text, 7));
    SHOW(access("/proc/self/fd/50", F_OK));
    int kept = open(in_proc(child, "status"), O_RDONLY);
    kill(child, SIGKILL), status_of(child);
    SHOW(access(in_proc(child, ""), F_OK));
    struct stat status;
    SHOW(fstat(kept, &status));
    // The name is in memory that only the child has.
    status_of(CHILD(SHOW(prctl(PR_SET_NAME, strcpy(malloc(1 << 20), "worker")))));
}

int main(int count, char **arguments) {
#define NAMED(function) {#function, function}
    struct { char *name; void (*run)(void); } all[] = {
        NAMED(memory), NAMED(pipes), NAMED(signals), NAMED(programs), NAMED(successor), NAMED(pointers), NAMED(bomb), NAMED(parent),
        NAMED(races), NAMED(relatives), NAMED(quitter), NAMED(straggler), NAMED(segments), NAMED(procfs),
    };
    own_path = arguments[0];
    setvbuf(stdout, NULL, _IOLBF, 0);
    for (size_t at = 0; at < sizeof all / sizeof *all; at++)
        if (!strcmp(arguments[1], all[at].name)) all[at].run();
    puts("done");
    while (count > 2) pause();
}
