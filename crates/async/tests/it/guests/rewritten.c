// Makes the same calls so often that the loader rewrites them. Its arguments are those of `probe.c`.
#define _GNU_SOURCE
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#define TIMES 500

// Each of the first four calls `sched_yield`, and returns 24 if all is well. Only `plain` has `mov eax, 24` right before the call.
long plain(void), prefixed(void), stored(void), like_go(void), reads(int from, char *into, long len);
extern unsigned char in_plain[], in_prefixed[], in_stored[], in_like_go[];
__asm__(
    ".text; .balign 256\n"
    // The red zone, a vector, the carry, the direction and RCX are as Linux leaves them.
    "plain: movq $20, -8(%rsp); mov $3, %edx; movq %rdx, %xmm0; stc; std; mov $24, %eax\n"
    "in_plain: syscall\n"
    "1: adc -8(%rsp), %rax; movq %xmm0, %rdx; add %rdx, %rax; lea 1b(%rip), %rdx; sub %rdx, %rcx; add %rcx, %rax\n"
    "pushf; pop %rdx; cld; not %edx; and $0x400, %edx; add %rdx, %rax; ret\n"
    "prefixed: xor %r8d, %r8d; mov $24, %eax; mov $24, %r8d\n"
    "in_prefixed: syscall; mov %r8, %rax; ret\n"
    "stored: movq $0, -72(%rsp); mov $24, %eax; movl $24, -72(%rsp)\n"
    "in_stored: syscall; mov -72(%rsp), %rax; ret\n"
    "like_go: push %rbx; mov $24, %eax; mov $20, %ebx; mov $4, %ecx\n"
    "mov %rsi, %r10; mov %rdi, %rdx; mov %rcx, %rsi; mov %rbx, %rdi\n"
    "in_like_go: syscall; add %rdi, %rax; add %rsi, %rax; pop %rbx; ret\n"
    "reads: mov $0, %eax; syscall; ret\n");

static long of_libc(void) { return syscall(SYS_sched_yield) + 24; }

static int right(long (*call)(void)) {
    int count = 0;
    for (int time = 0; time < TIMES; time++) count += call() == 24;
    return count;
}

static int ends[2];

static void feed(int signal) {
    if (write(ends[1], &signal, 1) != 1) _exit(1);
}

static void calls(void) {
    // The first child rewrites its own code, and the second one inherits that of its parent.
    for (int child = 0; child < 2; child++) {
        if (fork() == 0) _exit(printf("child %d\n", right(plain)) < 0);
        wait(NULL);
        printf("parent %d %d %d %d %d\n", right(plain), right(prefixed), right(stored), right(like_go), right(of_libc));
    }
    char byte;
    if (pipe(ends)) return;
    for (int time = 0; time < TIMES; time++) reads(-1, &byte, 1);
    sigaction(SIGALRM, &(struct sigaction){.sa_handler = feed, .sa_flags = SA_RESTART}, NULL);
    setitimer(ITIMER_REAL, &(struct itimerval){.it_value.tv_usec = 10000}, NULL);
    printf("restarted %ld\n", reads(ends[0], &byte, 1));
}

static int changes(long (*call)(void), const void *code) {
    char before[32];
    memcpy(before, code, sizeof before);
    right(call);
    return memcmp(before, code, sizeof before) != 0;
}

int main(int count, char **arguments) {
    setvbuf(stdout, NULL, _IOLBF, 0);
    if (!strcmp(arguments[1], "calls")) calls();
    else printf("changed: plain %d, prefixed %d, stored %d, like Go %d, of libc %d\n", changes(plain, in_plain - 32), changes(prefixed, in_prefixed - 32),
                changes(stored, in_stored - 32), changes(like_go, in_like_go - 32), changes(of_libc, syscall));
    puts("done");
    while (count > 2) pause();
}
