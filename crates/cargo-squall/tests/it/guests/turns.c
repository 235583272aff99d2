// `turns SEED ACTOR FOLDER...`: actors make one random sequence of calls on a folder, and print the results.
//
// Each actor is a service that makes only its own calls, each at its time. With several paths of the folder, it changes between them.
// The actor -1 makes the calls of all, which is how Linux gives the right results. The actor 9 only lists the files.
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

enum { ACTORS = 3, SLOTS = 3, STEPS = 1500, STEP_NS = 2000000, AUDITOR = 9 };
static const char *NAMES[] = {"a", "b", "c", "old", "d", "d/a", "d/old", "d/e", "e", "e/a", "e/old"};
static unsigned long long state;
static int files[ACTORS][SLOTS], watchers[ACTORS];

static unsigned draw(unsigned end) {
    state = state * 6364136223846793005ULL + 1442695040888963407ULL;
    return (state >> 33) % end;
}

static long result(long value) { return value < 0 ? -errno : value; }

static void show_status(const struct stat *status) {
    printf(" mode %o", status->st_mode);
    if (!S_ISDIR(status->st_mode)) printf(" size %ld links %ld", (long)status->st_size, (long)status->st_nlink);
    if (status->st_mtime >= 1000 && status->st_mtime < 2000) printf(" time %ld", (long)status->st_mtime);
}

static void show_content(int file) {
    unsigned char bytes[1 << 16];
    unsigned hash = 0;
    long len = result(pread(file, bytes, sizeof bytes, 0));
    for (long at = 0; at < len; at++) hash = hash * 31 + bytes[at];
    printf(" read %ld %x", len, hash);
}

static void show_tree(const char *path) {
    struct dirent **entries;
    int count = scandir(path, &entries, NULL, alphasort);
    for (int index = 0; index < count; index++) {
        char inner[4096];
        struct stat status;
        if (entries[index]->d_name[0] == '.') continue;
        snprintf(inner, sizeof inner, "%s/%s", path, entries[index]->d_name);
        printf(" %s", inner);
        if (lstat(inner, &status) == 0) show_status(&status);
        if (S_ISDIR(status.st_mode)) show_tree(inner);
        if (S_ISREG(status.st_mode)) {
            int file = open(inner, O_RDONLY);
            show_content(file);
            close(file);
        }
    }
}

static void show_events(int watcher) {
    char bytes[1 << 16] __attribute__((aligned(8)));
    long len = read(watcher, bytes, sizeof bytes);
    for (long at = 0; at < len;) {
        struct inotify_event *event = (void *)(bytes + at);
        printf(" %x:%s", event->mask, event->len ? event->name : "");
        at += sizeof *event + event->len;
    }
}

static void call(int actor, unsigned kind, int *file, const char *one, const char *other, unsigned number) {
    static const int FLAGS[] = {O_CREAT, O_CREAT | O_EXCL, O_CREAT | O_APPEND, O_TRUNC, O_APPEND, 0};
    struct timespec times[2] = {{1000 + number % 1000, 0}, {1000 + number % 1000, 0}};
    struct stat status;
    char bytes[5000];
    memset(bytes, 'a' + number % 26, sizeof bytes);
    switch (kind) {
    case 0 ... 3:
        close(*file);
        *file = open(one, O_RDWR | FLAGS[number % 6], 0644);
        printf("open %s %ld", one, result(*file < 0 ? -1 : 0));
        break;
    case 4 ... 6: printf("write %ld", result(write(*file, bytes, number % 2 ? number % 9 : number))); break;
    case 7: printf("truncate %ld", result(ftruncate(*file, number))); break;
    case 8 ... 9:
        show_content(*file);
        if (fstat(*file, &status) == 0) show_status(&status);
        break;
    case 10 ... 11: printf("rename %s %s %ld", one, other, result(rename(one, other))); break;
    case 12: printf("swap %s %s %ld", one, other, result(renameat2(AT_FDCWD, one, AT_FDCWD, other, RENAME_EXCHANGE))); break;
    case 13 ... 14: printf("remove %s %ld", one, result(remove(one))); break;
    case 15: printf("mkdir %s %ld", one, result(mkdir(one, 0755))); break;
    case 16: printf("link %s %s %ld", one, other, result(link(one, other))); break;
    case 17: printf("chmod %s %ld", one, result(chmod(one, 0700 | number % 64))); break;
    case 18: printf("touch %s %ld", one, result(utimensat(AT_FDCWD, one, times, 0))); break;
    case 19: show_events(watchers[actor]); break;
    default: show_tree(".");
    }
}

int main(int count, char **arguments) {
    int own = atoi(arguments[2]);
    struct timespec time;
    clock_gettime(CLOCK_REALTIME, &time);
    time = (struct timespec){time.tv_sec + 1, 0};
    state = atoi(arguments[1]);
    umask(022);
    memset(files, -1, sizeof files);
    for (int actor = 0; actor < ACTORS; actor++) {
        watchers[actor] = inotify_init1(IN_NONBLOCK);
        inotify_add_watch(watchers[actor], arguments[3], IN_CREATE | IN_DELETE | IN_MOVE | IN_MODIFY | IN_CLOSE_WRITE);
    }
    for (int step = 0; step < STEPS && own != AUDITOR; step++) {
        unsigned actor = draw(ACTORS), kind = draw(21), slot = draw(SLOTS), one = draw(11), other = draw(11), number = draw(5000);
        time.tv_nsec += STEP_NS;
        time.tv_sec += time.tv_nsec / 1000000000;
        time.tv_nsec %= 1000000000;
        if (own >= 0 && own != (int)actor) continue;
        if (own >= 0) clock_nanosleep(CLOCK_REALTIME, TIMER_ABSTIME, &time, NULL);
        if (chdir(arguments[3 + step % (count - 3)]) != 0) return 1;
        printf("step %04d: ", step);
        call(actor, kind, &files[actor][slot], NAMES[one], NAMES[other], number);
        printf("\n");
    }
    if ((own < 0 || own == AUDITOR) && chdir(arguments[3]) == 0) {
        printf("step last:");
        show_tree(".");
        printf("\n");
    }
    fflush(stdout);
    if (own >= 0) pause();
}
