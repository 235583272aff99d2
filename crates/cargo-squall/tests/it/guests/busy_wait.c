// Waits for 55 ms without a system call.
#include <stdio.h>
#include <unistd.h>

int main(void) {
    for (unsigned long long end = __builtin_ia32_rdtsc() + 55000000; __builtin_ia32_rdtsc() < end;) continue;
    dprintf(1, "waited\n");
    return pause();
}
