// Each argument is an action that meets a limit or a sanitizer. Then the program exits with 1.
#define _GNU_SOURCE
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static void fill(int mebibytes) {
    char *volatile block = malloc(mebibytes << 20);
    memset(block, 1, mebibytes << 20);
}

static void watch(void) {
    char name[16];
    int watcher = inotify_init(), count = 0;
    do sprintf(name, "%d", count++);
    while (!mkdir(name, 0700) && inotify_add_watch(watcher, name, IN_CREATE) >= 0);
}

static void copy_holes(void) {
    int from = open("sparse", O_RDWR | O_CREAT, 0600);
    if (!ftruncate(from, 1L << 40)) copy_file_range(from, NULL, creat("copy", 0600), NULL, 1L << 40, 0);
}

static int use_after_free(void) {
    char *volatile block = malloc(1);
    free(block);
    return *block;
}

int main(int count, char **actions) {
#define ON(action) if (!strcmp(*actions, action))
    while (*++actions) {
        ON("child") if (fork()) pause();
        ON("nap") usleep(500000);
        ON("wait") pause();
        ON("probe") syscall(SYS_io_uring_setup, 0, 0);
        ON("open") while (dup(0) >= 0) {}
        ON("watch") watch();
        // It has a bound, so that a broken limit does not harm the host.
        ON("leak") for (int step = 0; step < 1000; step++) fill(1), usleep(500);
        ON("reserve") if (mmap(NULL, 1L << 37, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0) == MAP_FAILED) abort();
        ON("swarm") for (int child; (child = fork()) >= 0;) if (!child) pause();
        ON("copy") copy_holes();
        ON("overflow") printf("%d\n", INT_MAX + count);
        ON("dangle") use_after_free();
    }
    return 1;
}
