// A static program without libc, at a fixed address. It prints its last argument, and waits.

static long call(long number, long a, long b, long c) {
    __asm__ volatile("syscall" : "+a"(number) : "D"(a), "S"(b), "d"(c) : "rcx", "r11", "memory");
    return number;
}

// The loader must clear these bytes, although they share a page with the data before them.
char ending[2] = "\n";
char zeros[10000];

void begin(long *stack) {
    char *last = (char *)stack[stack[0]];
    long len = 0;
    while (last[len]) len++;
    for (volatile char *byte = zeros; byte < zeros + sizeof zeros; byte++) len *= !*byte;
    call(1, 1, (long)last, len);
    call(1, 1, (long)ending, 1);
    for (;;) call(34, 0, 0, 0);
}

__asm__(".globl _start\n_start: mov %rsp, %rdi\ncall begin");
