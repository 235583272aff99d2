// POSIX timers, and timers of CPU time.
#include "check.h"
#include <sys/signalfd.h>

#define MS 1000000L
#define SECOND (1000 * MS)
#define HOUR (3600 * SECOND)

static struct timespec span(long ns) { return (struct timespec){ns / SECOND, ns % SECOND}; }
static long ns_of(struct timespec time) { return time.tv_sec * SECOND + time.tv_nsec; }

static long now(clockid_t clock) {
    struct timespec time;
    WORKS(clock_gettime(clock, &time));
    return ns_of(time);
}

static timer_t new_timer(clockid_t clock, int notify) {
    timer_t timer = NULL;
    struct sigevent event = {.sigev_notify = notify, .sigev_signo = SIGRTMIN, .sigev_value.sival_int = 42};
    event._sigev_un._tid = gettid();
    block(SIGRTMIN);
    WORKS(timer_create(clock, &event, &timer));
    return timer;
}

static int arm(timer_t timer, int flags, long first_ns, long interval_ns) {
    return timer_settime(timer, flags, &(struct itimerspec){span(interval_ns), span(first_ns)}, NULL);
}

static long left(timer_t timer) {
    struct itimerspec setting;
    return timer_gettime(timer, &setting) ? -1 : ns_of(setting.it_value);
}

static void a_timer_sends_its_value_once(void) {
    timer_t timer = new_timer(CLOCK_MONOTONIC, SIGEV_SIGNAL);
    long start = now(CLOCK_MONOTONIC);
    WORKS(arm(timer, 0, MS, 0));
    siginfo_t info = TAKE(SIGRTMIN);
    AT_LEAST(now(CLOCK_MONOTONIC) - start, MS);
    EQUALS(info.si_code, SI_TIMER);
    EQUALS(info.si_int, 42);
    EQUALS(info.si_overrun, 0);
    EQUALS(left(timer), 0);
    WORKS(timer_delete(timer));
    FAILS(timer_delete(timer), EINVAL);
}

static void the_default_is_an_alarm_with_the_number_of_the_timer(void) {
    int id = -1;
    sigset_t set = block(SIGALRM);
    new_timer(CLOCK_MONOTONIC, SIGEV_NONE);
    WORKS(syscall(SYS_timer_create, CLOCK_BOOTTIME, NULL, &id));
    WORKS(syscall(SYS_timer_settime, id, 0, &(struct itimerspec){.it_value = span(1)}, NULL));
    struct signalfd_siginfo info;
    EQUALS(read(signalfd(-1, &set, 0), &info, sizeof info), sizeof info);
    EQUALS(info.ssi_code, SI_TIMER);
    EQUALS(info.ssi_tid, id);
    EQUALS(info.ssi_int, id);
}

static void a_new_setting_returns_the_old_one(void) {
    timer_t timer = new_timer(CLOCK_REALTIME, SIGEV_SIGNAL);
    struct itimerspec old;
    WORKS(arm(timer, TIMER_ABSTIME, now(CLOCK_REALTIME) + HOUR, SECOND));
    WORKS(timer_settime(timer, 0, &(struct itimerspec){0}, &old));
    HOLDS(HOUR / 2 < ns_of(old.it_value) && ns_of(old.it_value) <= HOUR);
    EQUALS(ns_of(old.it_interval), SECOND);
    EQUALS(left(timer), 0);
}

static void missed_periods_are_overruns_of_one_signal(void) {
    timer_t timer = new_timer(CLOCK_REALTIME, SIGEV_SIGNAL);
    WORKS(arm(timer, TIMER_ABSTIME, now(CLOCK_REALTIME) - 5 * HOUR - SECOND, HOUR));
    EQUALS(TAKE(SIGRTMIN).si_overrun, 5);
    EQUALS(timer_getoverrun(timer), 5);
    HOLDS(!is_pending(SIGRTMIN));
    WORKS(arm(timer, 0, MS / 10, MS / 10));
    usleep(1000);
    AT_LEAST(TAKE(SIGRTMIN).si_overrun, 8);
    TAKE(SIGRTMIN);
}

static void a_silent_timer_only_counts_down(void) {
    timer_t timer = new_timer(CLOCK_MONOTONIC, SIGEV_NONE);
    WORKS(arm(timer, 0, 1000, 0));
    usleep(100);
    EQUALS(left(timer), 0);
    WORKS(arm(timer, 0, 1000, HOUR));
    usleep(100);
    HOLDS(HOUR / 2 < left(timer) && left(timer) < HOUR);
    HOLDS(!is_pending(SIGRTMIN));
}

static void ring(union sigval value) { WRITES(value.sival_int, gettid() == getpid() ? "main" : "thread"); }

static void a_timer_can_start_a_thread(void) {
    struct ends pipe = new_pipe(0);
    struct sigevent event = {.sigev_notify = SIGEV_THREAD, .sigev_notify_function = ring, .sigev_value = {pipe.writer}};
    timer_t timer;
    WORKS(timer_create(CLOCK_MONOTONIC, &event, &timer));
    WORKS(arm(timer, 0, MS, 0));
    READS(pipe.reader, "thread");
}

static void *expect_no_signal(void *nothing) {
    HOLDS(!is_pending(SIGRTMIN));
    return nothing;
}

static void *time_itself(void *nothing) {
    WORKS(arm(new_timer(CLOCK_MONOTONIC, SIGEV_THREAD_ID), 0, 1, 0));
    while (!is_pending(SIGRTMIN)) settle();
    pthread_join(start_thread(expect_no_signal, NULL), NULL);
    EQUALS(TAKE(SIGRTMIN).si_int, 42);
    return nothing;
}

static void a_timer_can_signal_one_thread(void) { pthread_join(start_thread(time_itself, NULL), NULL); }

static long interval_of(int which) {
    struct itimerval setting;
    return getitimer(which, &setting) ? -1 : setting.it_interval.tv_sec;
}

static int as_successor(char **arguments) {
    FAILS(syscall(SYS_timer_getoverrun, atoi(arguments[2])), EINVAL);
    EQUALS(interval_of(ITIMER_PROF), 100);
    return 0;
}

static void a_fork_keeps_no_timer_and_an_exec_only_interval_timers(void) {
    int id = -1;
    struct itimerval setting = {{100, 0}, {100, 0}};
    WORKS(syscall(SYS_timer_create, CLOCK_MONOTONIC, NULL, &id));
    WORKS(setitimer(ITIMER_PROF, &setting, NULL));
    IN_CHILD(FAILS(syscall(SYS_timer_getoverrun, id), EINVAL); EQUALS(interval_of(ITIMER_PROF), 0));
    WORKS(execl(ITSELF, "timers", "successor", format("%d", id), NULL));
}

// Makes calls, which alone take time in a simulation, and computes, which alone is user time on Linux.
static void work_until(int signal) {
    while (!is_pending(signal))
        for (volatile int step = 0; step < 2000; step++) {}
}

static void check_cpu_clock(clockid_t clock) {
    timer_t timer = new_timer(clock, SIGEV_SIGNAL);
    long start = now(clock);
    WORKS(arm(timer, 0, MS, 0));
    // Sleep must not count.
    usleep(1500);
    work_until(SIGRTMIN);
    AT_LEAST(now(clock) - start, MS);
    EQUALS(TAKE(SIGRTMIN).si_code, SI_TIMER);
}

static void a_timer_counts_the_cpu_time_of_a_process(void) { check_cpu_clock(CLOCK_PROCESS_CPUTIME_ID); }
static void a_timer_counts_the_cpu_time_of_a_thread(void) { check_cpu_clock(CLOCK_THREAD_CPUTIME_ID); }

static void profilers_get_their_signals(void) {
    struct itimerval setting = {{100, 0}, {0, 1000}};
    block(SIGPROF);
    block(SIGVTALRM);
    WORKS(setitimer(ITIMER_PROF, &setting, NULL));
    WORKS(setitimer(ITIMER_VIRTUAL, &setting, NULL));
    work_until(SIGPROF);
    work_until(SIGVTALRM);
    EQUALS(TAKE(SIGPROF).si_code, SI_KERNEL);
    WORKS(getitimer(ITIMER_VIRTUAL, &setting));
    AT_LEAST(setting.it_value.tv_sec, 90);
}

static void bad_requests_fail(void) {
    timer_t timer = new_timer(CLOCK_MONOTONIC, SIGEV_SIGNAL);
    struct sigevent foreign = {.sigev_notify = SIGEV_THREAD_ID, .sigev_signo = SIGUSR1, ._sigev_un._tid = getppid()};
    FAILS(arm(timer, 0, -1, 0), EINVAL);
    FAILS(timer_create(99, NULL, &timer), EINVAL);
    FAILS(timer_create(CLOCK_MONOTONIC_RAW, NULL, &timer), EOPNOTSUPP);
    FAILS(timer_create(CLOCK_MONOTONIC, &(struct sigevent){.sigev_signo = 65}, &timer), EINVAL);
    FAILS(timer_create(CLOCK_MONOTONIC, &foreign, &timer), EINVAL);
    FAILS(interval_of(3), EINVAL);
}

int main(int count, char **arguments) {
    if (has_role(arguments, "successor")) return as_successor(arguments);
    begin();
    RUN(a_timer_sends_its_value_once);
    RUN(the_default_is_an_alarm_with_the_number_of_the_timer);
    RUN(a_new_setting_returns_the_old_one);
    RUN(missed_periods_are_overruns_of_one_signal);
    RUN(a_silent_timer_only_counts_down);
    RUN(a_timer_can_start_a_thread);
    RUN(a_timer_can_signal_one_thread);
    RUN(a_fork_keeps_no_timer_and_an_exec_only_interval_timers);
    RUN(a_timer_counts_the_cpu_time_of_a_process);
    RUN(a_timer_counts_the_cpu_time_of_a_thread);
    RUN(profilers_get_their_signals);
    RUN(bad_requests_fail);
    return finish(count, arguments);
}
