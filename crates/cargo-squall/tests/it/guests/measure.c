// Doubles the rounds of a loop until they take more nanoseconds than its argument.
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

static long now_ns(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000000000 + now.tv_nsec;
}

int main(int count, char **arguments) {
    for (long rounds = 8, time_ns = 0; time_ns <= atol(arguments[count - 1]); rounds *= 2) {
        long start_ns = now_ns();
        for (volatile long round = 0; round < rounds; round++) continue;
        time_ns = now_ns() - start_ns;
    }
    dprintf(1, "measured\n");
    return pause();
}
