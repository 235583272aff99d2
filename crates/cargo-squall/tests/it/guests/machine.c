// Code that needs breakpoints. Each argument names one of the functions below. The program runs them, prints `done`, and waits.
#include <cpuid.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#ifndef MULTIPLIER
#define MULTIPLIER 6364136223846793005
#endif

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static volatile int *flag;
static int balance;

static pthread_t start(void *(*function)(void *), void *argument) {
    pthread_t thread;
    pthread_create(&thread, NULL, function, argument);
    return thread;
}

static void processor(void) {
    unsigned brand[9] = {0};
    __cpuid(0x80000002, brand[0], brand[1], brand[2], brand[3]);
    __cpuid(0x80000003, brand[4], brand[5], brand[6], brand[7]);
    printf("%s: popcnt %d, avx2 %d\n", (char *)brand, !!__builtin_cpu_supports("popcnt"), !!__builtin_cpu_supports("avx2"));
}

static void draw(void) {
    unsigned long wide, narrow = -1;
    char has_drawn;
    madvise((void *)((long)draw & -4096), 4096, MADV_DONTNEED);
    __asm__ volatile("rdseed %w1; rdrand %%r9; setc %2; mov %%r9, %0" : "=r"(wide), "+r"(narrow), "=r"(has_drawn)::"r9");
    printf("drawn %d %lx %lx\n", has_drawn, narrow, wide);
}

static void *raise_flag(void *nothing) {
    usleep(50000);
    pthread_mutex_lock(&lock), *flag = 1, pthread_mutex_unlock(&lock);
    return nothing;
}

static void poll_under_mutex(void) {
    start(raise_flag, NULL);
    for (int seen = 0; !seen;) pthread_mutex_lock(&lock), seen = *flag, pthread_mutex_unlock(&lock);
}

// The thread holds the mutex at the head of this loop.
static void wait_with_mutex(void) {
    start(raise_flag, NULL);
    for (pthread_mutex_lock(&lock); !*flag; pthread_mutex_lock(&lock)) pthread_mutex_unlock(&lock);
    pthread_mutex_unlock(&lock);
}

// The loop has four bytes, which leaves no room for a jump.
static void spin_in_child(void) {
    if (!fork()) {
        __asm__ volatile("1: cmp %%eax, (%%rdx); je 1b; jmp 2f; 2:" ::"a"(0), "d"(flag));
        _exit(0);
    }
    raise_flag(NULL);
    wait(NULL);
}

static void read_counter_in_child(void) {
    if (!fork()) {
        while (!*flag) __builtin_ia32_rdtsc();
        _exit(0);
    }
    raise_flag(NULL);
    wait(NULL);
}

static __attribute__((noinline)) void await(int value) {
    while (*flag < value) {}
}

// After one real wait for a job, the same loop ends at once for millions of times.
static void pass_through(void) {
    for (int round = 0; round < 10000000; round++) await(1);
}

static void *take_jobs(void *nothing) {
    for (int job = 1;; job++) await(job), getppid();
    return nothing;
}

static void *give_jobs(void *nothing) {
    for (;; ++*flag) usleep(100000);
    return nothing;
}

static void poll_for_jobs(void) { start(take_jobs, NULL), start(give_jobs, NULL); }

static void *never_returns(void *nothing) {
    for (usleep(1000);;) {}
    return nothing;
}

static void hang(void) { start(never_returns, NULL); }

static void *deposit(void *has_gap) {
    pthread_mutex_lock(&lock);
    int seen = balance;
    if (has_gap) pthread_mutex_unlock(&lock), pthread_mutex_lock(&lock);
    balance = seen + 1;
    pthread_mutex_unlock(&lock);
    return NULL;
}

static void deposit_twice(void *has_gap) {
    balance = 0;
    pthread_t one = start(deposit, has_gap), other = start(deposit, has_gap);
    pthread_join(one, NULL), pthread_join(other, NULL);
    puts(balance == 2 ? "kept" : "lost");
}

static void race(void) { deposit_twice("gap"); }

static void exclude(void) { deposit_twice(NULL); }

// A JVM waits like this for its compiler: each round is long, and saves the flags.
static void retry_slowly(void) {
    start(raise_flag, NULL);
    while (!*flag)
        for (int part = 0; part < 8; part++) {
            for (volatile int step = 0; step < 200; step++) continue;
            if (__builtin_ia32_readeflags_u64() & 0x100) puts("lost the flags");
        }
}

static void get_ready(void) { puts("done"), usleep(300000); }

// It takes long enough for the watchdog, and another thread could run.
static void compute(void) {
    start(raise_flag, NULL);
    unsigned long hash = 1;
    for (long round = 0; round < 300000000; round++) hash = hash * MULTIPLIER + 1;
    printf("hash %lx, flag %d\n", hash, *flag);
}

int main(int count, char **arguments) {
#define NAMED(function) {#function, function}
    struct { char *name; void (*run)(void); } all[] = {
        NAMED(processor), NAMED(draw), NAMED(poll_under_mutex), NAMED(spin_in_child), NAMED(hang), NAMED(race), NAMED(exclude),
        NAMED(compute), NAMED(read_counter_in_child), NAMED(pass_through), NAMED(poll_for_jobs), NAMED(wait_with_mutex),
        NAMED(get_ready), NAMED(retry_slowly),
    };
    setvbuf(stdout, NULL, _IOLBF, 0);
    flag = mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    for (int next = 1; next < count; next++)
        for (size_t at = 0; at < sizeof all / sizeof *all; at++)
            if (!strcmp(arguments[next], all[at].name)) *flag = 0, all[at].run();
    puts("done");
    for (;;) sleep(100);
}
