#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

static long long nanoseconds(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000000000LL + now.tv_nsec;
}

int main(int argc, char **argv) {
    if (argc < 2 || strcmp(argv[1], "hurries") != 0) return 0;
    struct stat status;
    long long start = nanoseconds();
    for (int i = 0; i < 2000; i++) stat(".", &status);
    if (nanoseconds() - start <= 50000000) return 0;
    fputs("too slow\n", stderr);
    return 1;
}
