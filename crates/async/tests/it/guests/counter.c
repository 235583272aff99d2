// Counts in one kind of memory, on two threads of one or of several processes. The arguments are that kind, a real file to print, and
// "alone", "family" or "busy". A busy family makes so many calls that its processes move.
#define _GNU_SOURCE
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/shm.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#define BOTH (PROT_READ | PROT_WRITE)

static int file;
// Another view of a counter. It must change in a copy as it does in the original.
static long nothing, *view = &nothing;

// The JIT compiler of Erlang maps its code twice, and closes the descriptor.
static long *memfd(int seals) {
    int own = memfd_create("code", MFD_ALLOW_SEALING);
    if (ftruncate(own, 1L << 30)) abort();
    view = mmap(NULL, 4096, PROT_READ, MAP_SHARED, own, 1 << 20);
    long *counter = mmap(NULL, 4096, BOTH, MAP_SHARED, own, 1 << 20);
    if (fcntl(own, F_ADD_SEALS, seals) || close(own)) abort();
    return counter;
}

static long *memory(const char *kind) {
    file = open("/count", O_RDWR | O_CREAT, 0600);
    if (ftruncate(file, strcmp(kind, "beyond_end") ? 4096 : 8)) abort();
    if (!strcmp(kind, "beyond_end")) return (long *)mmap(NULL, 4096, BOTH, MAP_SHARED, file, 0) + 100;
    if (!strcmp(kind, "memfd")) return memfd(0);
    if (!strcmp(kind, "sealed")) return memfd(F_SEAL_FUTURE_WRITE);
    view = mmap(NULL, 4096, PROT_READ, MAP_PRIVATE, file, 0);
    if (!strcmp(kind, "shared_file")) return mmap(NULL, 4096, BOTH, MAP_SHARED, file, 0);
    if (!strcmp(kind, "private_file")) return mmap(NULL, 4096, BOTH, MAP_PRIVATE, file, 0);
    if (!strcmp(kind, "shared")) return mmap(NULL, 4096, BOTH, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (!strcmp(kind, "droppable")) return mmap(NULL, 4096, BOTH, 8 | MAP_ANONYMOUS, -1, 0);
    for (int i = 0; i < 300 && !strcmp(kind, "many"); i++) view = mmap(NULL, 4096, BOTH, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (!strcmp(kind, "many")) return view;
    if (!strcmp(kind, "segment")) return shmat(shmget(IPC_PRIVATE, 4096, 0600), NULL, 0);
    long *own = mmap(NULL, 4096, BOTH, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (!strcmp(kind, "wiped") && madvise(own, 4096, MADV_WIPEONFORK)) abort();
    if (!strcmp(kind, "unforked") && madvise(own, 4096, MADV_DONTFORK)) abort();
    return own;
}

static int forks, is_busy;

// Returns the status of a new child that maps a file, and exits with what it has inherited.
static int inherited(long *counter) {
    int status, child = fork();
    if (!child) _exit(*counter + *(long *)mmap(NULL, 4096, PROT_READ, MAP_SHARED, file, 0));
    waitpid(child, &status, 0);
    return status;
}

static void *count(void *counter) {
    for (;;) {
        struct timeval now;
        long stored;
        usleep(2000);
        long counted = __atomic_add_fetch((long *)counter, 1, __ATOMIC_SEQ_CST);
        if (gettimeofday(&now, NULL) || pread(file, &stored, sizeof stored, 0) < 0) abort();
        for (int call = 0; is_busy && counted % 301 == 3 && call < 12000; call++) getppid();
        if (forks && counted % 256 == 7) printf("child %#x\n", inherited(counter) & ~0x80);
        printf("%ld %ld %ld %ld %p\n", counted, stored, *view, now.tv_usec, malloc(100));
    }
}

int main(int argc, char **argv) {
    char text[16] = "";
    pthread_t other;
    setlinebuf(stdout);
    if (argc != 4 || read(open(argv[2], O_RDONLY), text, sizeof text - 1) < 0) abort();
    puts(text);
    is_busy = !strcmp(argv[3], "busy");
    forks = is_busy || !strcmp(argv[3], "family");
    if (forks && fork()) pause();
    long *counter = memory(argv[1]);
    if (forks && strcmp(argv[1], "unforked") && fork() >= 0) count(counter);
    pthread_create(&other, NULL, count, counter);
    count(counter);
}
