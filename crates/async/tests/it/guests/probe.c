// A dynamic program. Its argument names one of the functions below. It prints `done` after it, and then waits if it has a second argument.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/syscall.h>
#include <time.h>
#include <ucontext.h>
#include <unistd.h>

static void handle(int signal, void (*handler)(int, siginfo_t *, void *), int flags) {
    sigaction(signal, &(struct sigaction){.sa_sigaction = handler, .sa_flags = SA_SIGINFO | flags}, NULL);
}

static int is_blocked(int signal) {
    sigset_t set;
    sigprocmask(SIG_BLOCK, NULL, &set);
    return sigismember(&set, signal);
}

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static char order[64];
static __thread long own;

// Its sum stays in a vector register while other threads run.
static void *count(void *name) {
    double sum = 0;
    for (int step = 0; step < 8; step++) {
        pthread_mutex_lock(&lock);
        order[strlen(order)] = (char)(long)name;
        sched_yield();
        pthread_mutex_unlock(&lock);
        long number = SYS_sched_yield;
        sum += (long)name;
        __asm__ volatile("syscall" : "+a"(number), "+x"(sum) : : "rcx", "r11", "memory");
        own++;
    }
    return (void *)((long)sum + own);
}

static void threads(void) {
    pthread_t all[4];
    for (long at = 0; at < 4; at++) pthread_create(&all[at], NULL, count, (void *)('a' + at));
    for (int at = 0; at < 4; at++) {
        void *result;
        pthread_join(all[at], &result);
        printf("%ld\n", (long)result);
    }
    printf("%zu %ld\n", strlen(order), own);
}

static char other_stack[1 << 16];
static int ends[2];

static void report(int signal, siginfo_t *info, void *context) {
    char here;
    int is_other = &here > other_stack && &here < other_stack + sizeof other_stack;
    printf("signal %d, code %d, other stack %d, blocked %d\n", signal, info->si_code, is_other, is_blocked(signal));
    (void)context;
    if (signal == SIGALRM && write(ends[1], "x", 1) != 1) abort();
}

static void signals(void) {
    sigaltstack(&(stack_t){.ss_sp = other_stack, .ss_size = sizeof other_stack}, NULL);
    handle(SIGUSR1, report, SA_ONSTACK);
    handle(SIGUSR2, report, SA_NODEFER);
    handle(SIGSYS, report, 0);
    raise(SIGSYS);
    sigset_t all, none;
    sigfillset(&all);
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &all, NULL);
    kill(getpid(), SIGUSR2);
    kill(getpid(), SIGUSR1);
    int result = ppoll(NULL, 0, NULL, &none);
    printf("ppoll %d, interrupted %d, blocked %d\n", result, errno == EINTR, is_blocked(SIGUSR1));
    sigprocmask(SIG_SETMASK, &none, NULL);
    if (pipe(ends)) abort();
    for (int flags = SA_RESTART; flags >= 0; flags -= SA_RESTART) {
        char byte;
        handle(SIGALRM, report, flags);
        ualarm(50000, 0);
        printf("read %zd\n", read(ends[0], &byte, 1));
    }
}

static sigjmp_buf escape;

// It skips the load of two bytes, as Java does for a null check.
static void skip(int signal, siginfo_t *info, void *context) {
    greg_t *registers = ((ucontext_t *)context)->uc_mcontext.gregs;
    printf("signal %d at %p\n", signal, info->si_addr);
    registers[REG_RIP] += 2;
    registers[REG_RAX] = 7;
}

static void jump(int signal, siginfo_t *info, void *context) {
    (void)info, (void)context;
    siglongjmp(escape, signal);
}

static void faults(void) {
    long value = 16;
    handle(SIGSEGV, skip, 0);
    __asm__ volatile("mov (%%rax), %%eax" : "+a"(value));
    printf("loaded %ld\n", value);
    handle(SIGILL, jump, 0);
    for (volatile int round = 0; round < 2; round++) {
        int signal = sigsetjmp(escape, 1);
        if (!signal) __builtin_trap();
        printf("escaped from %d\n", signal);
    }
    printf("write %zd\n", write(1, (void *)value, 1));
}

static void memory(void) {
    char *map = mmap(NULL, 8192, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    char *hinted = mmap(map, 4096, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    strcpy(map, "moved");
    printf("hint ignored %d\n", hinted != map && hinted != MAP_FAILED);
    map = mremap(map, 8192, 1 << 24, MREMAP_MAYMOVE);
    printf("%s %d\n", map, map[(1 << 24) - 1]);
    char *heap = sbrk(1 << 20);
    heap[70000] = 1;
    sbrk(-(1 << 20));
    printf("heap %d\n", (sbrk(1 << 20), heap[70000]));
    int file = open("/tmp", O_TMPFILE | O_RDWR, 0600);
    char text[8] = "";
    if (ftruncate(file, 4096)) abort();
    strcpy(mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0), "stored");
    printf("%zd %s\n", read(file, text, 7), text);
}

// Each of these differs from run to run on a real machine.
static void chance(void) {
    struct timespec now;
    long random, local;
    clock_gettime(CLOCK_REALTIME, &now);
    if (getrandom(&random, sizeof random, 0) < 0) abort();
    threads();
    void *low = mmap(NULL, 1, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS | MAP_32BIT, -1, 0);
    if ((unsigned long)low >> 31) abort();
    printf("%p %p %p %p %p %p\n", low, (void *)&local, malloc(1), malloc(1 << 20), (void *)chance, (void *)printf);
    printf("%ld %lx %lx %llx %s\n", now.tv_nsec, random, *(long *)getauxval(AT_RANDOM), __builtin_ia32_rdtsc(), order);
}

// Reads with a trap and without one take turns, and a loop on the clock ends.
static void clocks(void) {
    for (int id = CLOCK_REALTIME; id <= CLOCK_MONOTONIC; id++) {
        long first = 0, last = 0, fell = 0;
        for (int reads = 0; last - first < 3000000; reads++) {
            struct timespec now;
            if (reads % 100 ? clock_gettime(id, &now) : syscall(SYS_clock_gettime, id, &now)) abort();
            long next = now.tv_sec * 1000000000 + now.tv_nsec;
            fell += next < last, last = next, first = first ? first : next;
        }
        printf("clock %d fell %ld times\n", id, fell);
    }
    printf("vDSO %d\n", getauxval(AT_SYSINFO_EHDR) != 0);
}

static void itself(void) {
    char path[4096] = "";
    if (readlink("/proc/self/exe", path, sizeof path - 1) < 0) abort();
    printf("%s\n", path);
    for (char **variable = environ; *variable; variable++) printf("%s\n", *variable);
}

// It counts its boots in a file, which it syncs only if a variable says so.
static void boots(void) {
    int file = open("/boots", O_CREAT | O_WRONLY | O_APPEND, 0600);
    if (write(file, "x", 1) != 1) exit(1);
    if (getenv("SYNC") && (fsync(file) || fsync(open("/", O_RDONLY)))) exit(1);
    printf("boot %ld\n", (long)lseek(file, 0, SEEK_END));
}

static void exits(void) { exit(3); }

static void crashes(void) { *(volatile int *)8 = 1; }

static void *idles(void *nothing) { return (char *)nothing + pause(); }

static void tick(int count) { printf("tick %d\n", count); }

// For the debugger.
static void ticks(void) {
    pthread_create(&(pthread_t){0}, NULL, idles, NULL);
    for (int count = 1; !sleep(1); count++) tick(count);
}

// It never waits, so all this is one step.
static void allocates(void) {
    char *volatile block = malloc(1 << 26);
    for (;;) memset(block, 1, 1 << 26);
}

static pthread_mutex_t held = PTHREAD_MUTEX_INITIALIZER;

static void *waits_for_ever(void *mutex) {
    if (mutex) pthread_mutex_lock(mutex);
    for (;;) pause();
    return NULL;
}

static void joins_with(pthread_mutex_t *mutex) {
    pthread_t thread;
    pthread_mutex_lock(&held);
    pthread_create(&thread, NULL, waits_for_ever, mutex);
    pthread_join(thread, NULL);
}

static void joins(void) { joins_with(NULL); }
static void deadlocks(void) { joins_with(&held); }

int main(int count, char **arguments) {
#define NAMED(function) {#function, function}
    struct { char *name; void (*run)(void); } all[] = {
        NAMED(threads), NAMED(signals), NAMED(faults), NAMED(memory), NAMED(chance), NAMED(clocks), NAMED(itself),
        NAMED(boots), NAMED(exits), NAMED(crashes), NAMED(ticks), NAMED(allocates), NAMED(joins), NAMED(deadlocks),
    };
    setvbuf(stdout, NULL, _IOLBF, 0);
    for (size_t at = 0; at < sizeof all / sizeof *all; at++)
        if (!strcmp(arguments[1], all[at].name)) all[at].run();
    puts("done");
    while (count > 2) pause();
}
