// Counts in one kind of memory, on two threads. The arguments are that kind, and a real file to print.
#define _GNU_SOURCE
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/shm.h>
#include <sys/time.h>
#include <unistd.h>

#define BOTH (PROT_READ | PROT_WRITE)

static int file;

static long *memory(const char *kind) {
    file = open("/count", O_RDWR | O_CREAT, 0600);
    if (ftruncate(file, strcmp(kind, "beyond_end") ? 4096 : 8)) abort();
    if (!strcmp(kind, "beyond_end")) return (long *)mmap(NULL, 4096, BOTH, MAP_SHARED, file, 0) + 100;
    if (!strcmp(kind, "shared_file")) return mmap(NULL, 4096, BOTH, MAP_SHARED, file, 0);
    if (!strcmp(kind, "private_file")) return mmap(NULL, 4096, BOTH, MAP_PRIVATE, file, 0);
    if (!strcmp(kind, "shared")) return mmap(NULL, 4096, BOTH, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (!strcmp(kind, "segment")) return shmat(shmget(IPC_PRIVATE, 4096, 0600), NULL, 0);
    long *own = mmap(NULL, 4096, BOTH, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (!strcmp(kind, "wiped") && madvise(own, 4096, MADV_WIPEONFORK)) abort();
    if (!strcmp(kind, "unforked") && madvise(own, 4096, MADV_DONTFORK)) abort();
    if (!strcmp(kind, "child") && fork()) pause();
    return own;
}

static void *count(void *counter) {
    for (;;) {
        struct timeval now;
        long stored;
        usleep(2000);
        long counted = __atomic_add_fetch((long *)counter, 1, __ATOMIC_SEQ_CST);
        if (gettimeofday(&now, NULL) || pread(file, &stored, sizeof stored, 0) < 0) abort();
        printf("%ld %ld %ld %p\n", counted, stored, now.tv_usec, malloc(100));
    }
}

int main(int argc, char **argv) {
    char text[16] = "";
    pthread_t other;
    setlinebuf(stdout);
    if (argc != 3 || read(open(argv[2], O_RDONLY), text, sizeof text - 1) < 0) abort();
    puts(text);
    long *counter = memory(argv[1]);
    pthread_create(&other, NULL, count, counter);
    count(counter);
}
