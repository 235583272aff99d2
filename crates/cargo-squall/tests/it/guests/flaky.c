// Tests with threads and sockets, which print TAP. The arguments name the tests to run. With -DFIXED, the first two are correct.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#ifndef FIXED
#define FIXED 0
#endif

static int client, server;
static atomic_int served;
static char bytes[3000];

static void connect_both(void) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof address;
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    client = socket(AF_INET, SOCK_STREAM, 0);
    if (bind(listener, (void *)&address, size) || listen(listener, 1) || getsockname(listener, (void *)&address, &size) ||
        connect(client, (void *)&address, size))
        abort();
    server = accept(listener, NULL, NULL);
}

static void *serve(void *unused) {
    int has_sent = write(server, bytes, sizeof bytes) > 0; // The line of the race.
    served = has_sent;
    return unused;
}

static pthread_t start(void) {
    pthread_t thread;
    served = 0;
    connect_both();
    pthread_create(&thread, NULL, serve, NULL);
    return thread;
}

static int receive(int flags) { return recv(client, bytes, sizeof bytes, flags) == sizeof bytes; }

static int counts_too_late(void) {
    pthread_t thread = start();
    int has_received = receive(MSG_WAITALL);
    if (FIXED) pthread_join(thread, NULL);
    int is_counted = served;
    if (!FIXED) pthread_join(thread, NULL);
    return has_received && is_counted;
}

static int waits(int time_ms) {
    pthread_t thread = start();
    int is_ready = poll(&(struct pollfd){.fd = client, .events = POLLIN}, 1, time_ms);
    return !pthread_join(thread, NULL) && is_ready;
}

static int waits_briefly(void) { return waits(FIXED ? -1 : 50); }
static int waits_long(void) { return waits(700); }
static int waits_a_second(void) { return waits(1000); }

static int reads_once(void) {
    pthread_t thread = start();
    int is_whole = receive(0);
    return !pthread_join(thread, NULL) && is_whole;
}

static int expects_instant_delivery(void) {
    connect_both();
    serve(NULL);
    return receive(MSG_DONTWAIT);
}

static int hangs_sometimes(void) {
    if (!waits(50)) pause(); // The line of the hang.
    return 1;
}

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

static void *count(void *unused) {
    pthread_mutex_lock(&lock);
    int next = served + 1;
    pthread_mutex_unlock(&lock);
    pthread_mutex_lock(&lock);
    served = next;
    pthread_mutex_unlock(&lock);
    return unused;
}

static int loses_an_update(void) {
    pthread_t one, other;
    served = 0;
    pthread_create(&one, NULL, count, NULL);
    pthread_create(&other, NULL, count, NULL);
    return !pthread_join(one, NULL) && !pthread_join(other, NULL) && served == 2;
}

static void *serve_later(void *unused) {
    usleep(10000);
    served = 1;
    return unused;
}

static long now_ms(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static int polls_the_clock(void) {
    pthread_t thread;
    served = 0;
    pthread_create(&thread, NULL, serve_later, NULL);
    for (long deadline_ms = now_ms() + 100; !served && now_ms() < deadline_ms;) continue;
    return served;
}

static int sleeps_for_no_time(void) {
    long start_ms = now_ms();
    for (int round = 0; round < 200; round++) usleep(0);
    return now_ms() - start_ms >= 9;
}

static int hangs_always(void) { return pause(); }

static int crashes_sometimes(void) {
    if (!waits(50)) abort();
    return 1;
}

static int draws_a_number(void) {
    unsigned char number;
    return getrandom(&number, 1, 0) == 1 && number % 8;
}

static int needs_bpf(void) { return syscall(SYS_bpf, 0, 0, 0) >= 0; }

#define TEST(name) {#name, name}
static const struct {
    const char *name;
    int (*passes)(void);
} tests[] = {TEST(counts_too_late), TEST(waits_briefly),   TEST(waits_a_second),    TEST(reads_once),     TEST(expects_instant_delivery),
             TEST(hangs_sometimes), TEST(crashes_sometimes), TEST(draws_a_number), TEST(needs_bpf), TEST(hangs_always),
             TEST(polls_the_clock), TEST(loses_an_update), TEST(waits_long), TEST(sleeps_for_no_time)};

int main(int count, char **names) {
    int failed = 0;
    setlinebuf(stdout);
    printf("1..%d\n", count - 1);
    for (int number = 1; number < count; number++)
        for (size_t at = 0; at < sizeof tests / sizeof *tests; at++)
            if (!strcmp(tests[at].name, names[number])) {
                int has_passed = tests[at].passes();
                printf("%sok %d - %s\n%s", has_passed ? "" : "not ", number, names[number], has_passed ? "" : "# it got 0\n");
                failed |= !has_passed;
            }
    return failed;
}
