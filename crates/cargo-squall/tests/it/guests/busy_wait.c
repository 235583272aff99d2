// Waits for 55 ms without a system call.
#include <stdio.h>
#include <unistd.h>
#include <x86intrin.h>

int main(void) {
    for (unsigned long long end = __rdtsc() + 55000000; __rdtsc() < end;) continue;
    dprintf(1, "waited\n");
    return pause();
}
