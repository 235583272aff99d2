// Reads each clock through the vDSO, between two system calls for it.
#include <assert.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static long by_call(clockid_t id) {
    struct timespec now;
    assert(syscall(SYS_clock_gettime, id, &now) == 0);
    return now.tv_sec * 1000000000 + now.tv_nsec;
}

int main(void) {
    usleep(123456);
    clockid_t ids[] = {CLOCK_REALTIME, CLOCK_MONOTONIC, CLOCK_MONOTONIC_RAW, CLOCK_REALTIME_COARSE, CLOCK_MONOTONIC_COARSE, CLOCK_BOOTTIME};
    for (int i = 0; i < 6; i++) {
        struct timespec now;
        long before = by_call(ids[i]), result = clock_gettime(ids[i], &now), ns = now.tv_sec * 1000000000 + now.tv_nsec;
        assert(result == 0 && before < ns && ns < by_call(ids[i]));
    }
    struct timeval now;
    time_t seconds = 0;
    long before = by_call(CLOCK_REALTIME), result = gettimeofday(&now, NULL), us = now.tv_sec * 1000000 + now.tv_usec;
    assert(time(NULL) == now.tv_sec && time(&seconds) == now.tv_sec && seconds == now.tv_sec);
    assert(result == 0 && before / 1000 <= us && us <= by_call(CLOCK_REALTIME) / 1000);
    assert(write(1, "agree\n", 6) == 6);
    pause();
}
