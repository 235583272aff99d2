// `holder USE PATH SECONDS`: uses a file in one way for some time. `watch` sleeps until a file in a folder is closed after a write.
// `follow` shows the events of a file up to the end of its watch. It has a mask in place of the seconds.
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/inotify.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

int main(int count, char **arguments) {
    if (count != 4) return 1;
    const char *use = arguments[1], *path = arguments[2];
    struct sockaddr_un address = {AF_UNIX, ""};
    struct flock lock = {.l_type = F_WRLCK};
    char *map = NULL;
    strncpy(address.sun_path, path, sizeof address.sun_path - 1);
    if (!strcmp(use, "flock")) flock(open(path, O_RDONLY), LOCK_EX);
    if (!strcmp(use, "flock-shared")) flock(open(path, O_RDONLY), LOCK_SH);
    if (!strcmp(use, "fcntl")) fcntl(open(path, O_RDWR), F_SETLKW, &lock);
    if (!strcmp(use, "getlk")) fcntl(open(path, O_RDWR), F_GETLK, &lock);
    if (!strcmp(use, "map")) map = mmap(NULL, 1, PROT_READ, MAP_SHARED, open(path, O_RDONLY), 0);
    if (!strcmp(use, "map-write")) *(map = mmap(NULL, 1, PROT_READ | PROT_WRITE, MAP_SHARED, open(path, O_RDWR), 0)) = 'M';
    if (!strcmp(use, "fifo")) mkfifo(path, 0666), open(path, O_RDWR);
    if (!strcmp(use, "bind")) bind(socket(AF_UNIX, SOCK_DGRAM, 0), (void *)&address, sizeof address);
    if (!strcmp(use, "connect") && connect(socket(AF_UNIX, SOCK_DGRAM, 0), (void *)&address, sizeof address)) perror(use);
    if (!strcmp(use, "watch")) {
        union {
            struct inotify_event event;
            char bytes[256];
        } got;
        int watcher = inotify_init();
        inotify_add_watch(watcher, path, IN_CLOSE_WRITE);
        if (read(watcher, &got, sizeof got) > 0) printf("closed %s\n", got.event.name);
    }
    if (!strcmp(use, "follow")) {
        struct inotify_event event = {0};
        int watcher = inotify_init();
        inotify_add_watch(watcher, path, atoi(arguments[3]));
        while (event.mask != IN_IGNORED && read(watcher, &event, sizeof event) > 0) printf("%x ", event.mask);
        return puts(path) < 0;
    }
    fflush(stdout);
    if (atoi(arguments[3])) sleep(atoi(arguments[3]));
    if (map) printf("mapped %c\n", *map);
}
