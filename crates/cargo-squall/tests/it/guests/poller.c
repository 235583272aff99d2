// Repeats one kind of call. It prints how many rounds take 0.3 s, or how long a finite loop takes.
#define _GNU_SOURCE
#include <fcntl.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

static int ends[2], file, rival;
static char byte;

static void missing(long round) { access("missing", F_OK); }
static void content(long round) { int fd = open("file", O_RDONLY); byte += read(fd, &byte, 1); close(fd); }
static void empty(long round) { byte += read(ends[0], &byte, 1); }
static void alive(long round) { kill(getpid(), 0); }
static void locked(long round) { flock(rival, LOCK_EX | LOCK_NB); }
static void brief(long round) { usleep(1); }
static void child(long round) { if (!round && !fork()) sleep(99), _exit(0); waitpid(-1, NULL, WNOHANG); }
static void refused(long round) {
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    connect(fd, (void *)&(struct sockaddr_in){AF_INET, htons(80), {htonl(INADDR_LOOPBACK)}}, sizeof(struct sockaddr_in));
    close(fd);
}
static void bytes(long round) { byte += read(file, &byte, 1); }
static void names(long round) { char name[32]; sprintf(name, "%ld", round), access(name, F_OK); }
static void dates(long round) { stat("/etc/localtime", &(struct stat){0}); }
static void same(long round) { byte += pread(file, &byte, 1, 0); }

static long milliseconds(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

int main(int count, char **arguments) {
#define KIND(function, is_finite) {#function, function, is_finite}
    struct { char *name; void (*call)(long); int is_finite; } kinds[] = {
        KIND(missing, 0), KIND(content, 0), KIND(empty, 0), KIND(alive, 0), KIND(locked, 0), KIND(brief, 0),
        KIND(child, 0), KIND(refused, 0), KIND(bytes, 1), KIND(names, 1), KIND(dates, 1), KIND(same, 1),
    };
    file = open("file", O_CREAT | O_RDWR, 0600), rival = open("file", O_RDONLY);
    if (ftruncate(file, 1 << 20) || flock(file, LOCK_EX) || pipe2(ends, O_NONBLOCK)) return 1;
    for (size_t at = 0; at < sizeof kinds / sizeof *kinds; at++) {
        long round = 0, start = milliseconds();
        if (strcmp(arguments[1], kinds[at].name)) continue;
        while (kinds[at].is_finite ? round < 100000 : milliseconds() < start + 300) kinds[at].call(round++);
        dprintf(1, "result: %ld\n", kinds[at].is_finite ? milliseconds() - start : round);
    }
    return pause();
}
