// Fails if several of its naps are late, and stays busy for ever if exactly one is.
#include <stdio.h>
#include <time.h>
#include <unistd.h>

static long now_us(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000000 + time.tv_nsec / 1000;
}

int main(void) {
    puts("counting late naps");
    int late = 0;
    for (int nap = 0; nap < 300; nap++) {
        long start_us = now_us();
        usleep(1000);
        late += now_us() - start_us > 1500;
    }
    while (late == 1) {
        for (volatile int step = 0; step < 2000000; step++) {}
        usleep(1000);
    }
    return late > 0;
}
