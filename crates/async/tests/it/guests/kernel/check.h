// What the programs of this folder share. Each asserts rules that hold since Linux 5.15, also in a container.
// It prints one line for each mismatch, and then `done`. With the argument `waits` it never ends.
#pragma once
#define _GNU_SOURCE
// The programs make wrong calls on purpose.
#undef _FORTIFY_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <grp.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#define PAGE 4096L
#define MIB (1L << 20)
#define READ_WRITE (PROT_READ | PROT_WRITE)
#define NO_PROCESS INT_MAX
#define ITSELF "/proc/self/exe"

#define MISMATCH(what, form, ...) dprintf(1, "%s:%d: %s: " form "\n", basename(__FILE__), __LINE__, what, __VA_ARGS__)
#define COMPARE(what, call, relation, value) ({ \
    errno = 0; \
    long got_ = (long)(call), error_ = errno, wanted_ = (long)(value); \
    if (!(got_ relation wanted_)) \
        MISMATCH(what, "expected " #relation " %ld; received %ld, error %ld", wanted_, got_, error_); \
    got_; })
#define EQUALS(call, value) COMPARE(#call, call, ==, value)
#define AT_LEAST(call, value) COMPARE(#call, call, >=, value)
#define HOLDS(condition) COMPARE(#condition, condition, !=, 0)
// Has the value of the call.
#define WORKS(call) COMPARE(#call, call, >=, 0)
#define FAILS(call, error) ({ \
    errno = 0; \
    long got_ = (long)(call); \
    if (got_ != -1 || errno != (error)) MISMATCH(#call, "expected " #error "; received %ld, error %d", got_, errno); })
#define SAME_TEXT(call, text) ({ \
    const char *got_ = (call), *wanted_ = (text); \
    if (strcmp(got_, wanted_)) MISMATCH(#call, "expected \"%s\"; received \"%s\"", wanted_, got_); })
#define WRITES(fd, text) EQUALS(write(fd, text, strlen(text)), strlen(text))
#define READS(fd, text) SAME_TEXT(read_text(fd), text)
#define STAT(path) ({ struct stat stat_ = {0}; WORKS(lstat(path, &stat_)); stat_; })
#define FSTAT(fd) ({ struct stat stat_ = {0}; WORKS(fstat(fd, &stat_)); stat_; })

#define CHILD(...) ({ pid_t pid_ = fork(); if (pid_ < 0) abort(); if (!pid_) { __VA_ARGS__; _exit(0); } pid_; })
#define EXITS(pid, code) COMPARE("the status of " #pid, status_of(pid), ==, (code) << 8)
#define DIES(pid, signal) COMPARE("the status of " #pid, status_of(pid) & ~WCOREFLAG, ==, signal)
#define IN_CHILD(...) COMPARE("the status of the child", status_of(CHILD(__VA_ARGS__)), ==, 0)
#define KILL(pid) (WORKS(kill(pid, SIGKILL)), DIES(pid, SIGKILL))
// Runs a function in its own process and folder, so it need not close or restore anything.
#define RUN(function) COMPARE(#function, status_of(CHILD(enter(#function); function())), ==, 0)

static inline int status_of(pid_t pid) {
    int status;
    return TEMP_FAILURE_RETRY(waitpid(pid, &status, 0)) == pid ? status : -1;
}

// The programs are short, so no text is ever freed.
__attribute__((format(printf, 1, 2))) static inline char *format(const char *form, ...) {
    char *text;
    va_list values;
    va_start(values, form);
    if (vasprintf(&text, form, values) < 0) abort();
    va_end(values);
    return text;
}

static inline char *repeated(char byte, size_t count) { return memset(calloc(count + 1, 1), byte, count); }
static inline char *absolute(const char *name) { return format("%s/%s", getcwd(NULL, 0), name); }

static inline char *read_text(int fd) {
    char *text = calloc(2 * PAGE + 1, 1);
    return read(fd, text, 2 * PAGE) < 0 ? format("(%m)") : text;
}

static inline char *contents(const char *path) {
    int fd = open(path, O_RDONLY);
    if (fd < 0) return format("(%m)");
    char *text = read_text(fd);
    close(fd);
    return text;
}

static inline char *target_of(const char *link) {
    char *text = calloc(PATH_MAX + 1, 1);
    return readlink(link, text, PATH_MAX) < 0 ? format("(%m)") : text;
}

static inline char *path_of(int fd) { return format("/proc/self/fd/%d", fd); }

// Returns the value in a line such as `Name:\tvalue`.
static inline char *field(const char *path, const char *name) {
    char *line = strstr(format("\n%s", contents(path)), format("\n%s:\t", name));
    return line ? strndup(line + strlen(name) + 3, strcspn(line + strlen(name) + 3, "\n")) : "(no such field)";
}

static inline const char *make_file(const char *path, mode_t mode, const char *text) {
    int fd = WORKS(creat(path, mode));
    WRITES(fd, text);
    close(fd);
    return path;
}

static inline int copy_program(int to) {
    char bytes[8 * PAGE];
    int from = WORKS(open(ITSELF, O_RDONLY));
    for (long size; (size = read(from, bytes, sizeof bytes)) > 0;) EQUALS(write(to, bytes, size), size);
    close(from);
    return to;
}

struct ends { int reader, writer; };

static inline struct ends new_pipe(int flags) {
    int fds[2];
    WORKS(pipe2(fds, flags));
    return (struct ends){fds[0], fds[1]};
}

static inline struct ends new_sockets(int type) {
    int fds[2];
    WORKS(socketpair(AF_UNIX, type, 0, fds));
    return (struct ends){fds[0], fds[1]};
}

static inline void notify(struct ends ends) { WRITES(ends.writer, "!"); }
static inline void await(struct ends ends) { EQUALS(read(ends.reader, &(char){0}, 1), 1); }
_Noreturn static inline void idle(void) { for (;;) pause(); }

// Gives the others time to block. No result may depend on whether they did.
static inline void settle(void) { usleep(1000); }

static inline int polled(int fd, int timeout_ms) {
    struct pollfd entry = {.fd = fd, .events = POLLIN | POLLOUT};
    return poll(&entry, 1, timeout_ms) < 0 ? -1 : entry.revents;
}

static inline void *anonymous(size_t size, int access, int flags) {
    return mmap(NULL, size, access, MAP_ANONYMOUS | flags, -1, 0);
}

static inline pthread_t start_thread(void *(*function)(void *), void *argument) {
    pthread_t thread;
    EQUALS(pthread_create(&thread, NULL, function, argument), 0);
    return thread;
}

static inline sigset_t block(int signal) {
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, signal);
    sigprocmask(SIG_BLOCK, &set, NULL);
    return set;
}

static inline int is_pending(int signal) {
    sigset_t set;
    return !sigpending(&set) && sigismember(&set, signal);
}

// Waits for a blocked signal.
#define TAKE(signal) ({ \
    siginfo_t info_ = {0}; \
    sigset_t set_ = block(signal); \
    EQUALS(sigtimedwait(&set_, &info_, &(struct timespec){.tv_sec = 30}), signal); \
    info_; })

static inline void do_nothing(int signal) { (void)signal; }

// The signal repeats, because the first one may come before the call that it is to interrupt.
static inline void keep_interrupting(int flags) {
    sigaction(SIGALRM, &(struct sigaction){.sa_handler = do_nothing, .sa_flags = flags}, NULL);
    ualarm(1000, 1000);
}

static inline void become(uid_t user, gid_t group) {
    WORKS(setgroups(0, NULL));
    WORKS(setgid(group));
    WORKS(setuid(user));
}

static inline void drop_root(void) {
    if (!geteuid()) become(1000, 1000);
}

static inline void set_soft_limit(int resource, rlim_t value) {
    struct rlimit limit;
    WORKS(getrlimit(resource, &limit));
    limit.rlim_cur = value;
    WORKS(setrlimit(resource, &limit));
}

static char scratch[] = "/tmp/kernel-XXXXXX";

// The scratch folder stays private. So a process that changes its user must use relative paths.
static inline void enter(const char *folder) {
    if (mkdir(folder, 0777) || chdir(folder)) abort();
}

static inline void begin(void) {
    umask(0);
    set_soft_limit(RLIMIT_CORE, 0);
    if (!mkdtemp(scratch) || chdir(scratch)) abort();
}

static inline int remove_entry(const char *path, const struct stat *status, int kind, struct FTW *place) {
    (void)status, (void)kind, (void)place;
    return remove(path);
}

static inline int has_role(char **arguments, const char *role) { return arguments[1] && !strcmp(arguments[1], role); }

static inline int finish(int count, char **arguments) {
    WORKS(nftw(scratch, remove_entry, 8, FTW_DEPTH | FTW_PHYS));
    dprintf(1, "done\n");
    if (count > 1 && has_role(arguments, "waits")) idle();
    return 0;
}
