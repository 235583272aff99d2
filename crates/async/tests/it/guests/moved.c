// A child and its parent take turns at making so many calls that each moves to the node's process. Its arguments are those of `probe.c`.
#define _GNU_SOURCE
#include <fcntl.h>
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#define BOTH (PROT_READ | PROT_WRITE)
#define PAGE 4096
#define SPARSE_LEN (64L << 20)

static char *sparse, *hidden, *shared, *own_file, *of_file, *real_file;
static int file, same_file;
static const char *name;
static sigjmp_buf after_fault;

static void on_fault(int signal) { siglongjmp(after_fault, signal); }

static int faults(volatile char *byte) {
    if (sigsetjmp(after_fault, 1)) return 1;
    return *byte & 0;
}

static char *map(size_t len, int flags, int descriptor) { return mmap(NULL, len, BOTH, flags, descriptor, 0); }

static void *call(void *unused) {
    for (int time = 0; time < 20000; time++) getppid();
    return unused;
}

// Two neighbouring maps that show the first and the second page of the file.
static char *neighbours(int second_descriptor) {
    char *first = map(2 * PAGE, MAP_SHARED, file);
    mmap(first + PAGE, PAGE, BOTH, MAP_SHARED | MAP_FIXED, second_descriptor, PAGE);
    return first;
}

// Linux joins them only if they have one open file.
static char grown(char *first) {
    char *moved = mremap(first, 2 * PAGE, 3 * PAGE, MREMAP_MAYMOVE);
    return moved == MAP_FAILED ? '-' : moved[PAGE];
}

static void work(const char *who, char mark) {
    pthread_t thread;
    char *joined = neighbours(file), *apart = neighbours(same_file);
    printf("grown at once: %d %d\n", grown(neighbours(file)), grown(neighbours(same_file)));
    mprotect(hidden, PAGE, BOTH);
    sparse[0] = sparse[SPARSE_LEN - 1] = *hidden = *shared = *own_file = real_file[1] = of_file[PAGE] = mark;
    mprotect(hidden, PAGE, PROT_NONE);
    pthread_create(&thread, NULL, call, NULL);
    pthread_join(thread, NULL);

    // The test finds the real process by this name.
    prctl(PR_SET_NAME, name);
    char stored = 0;
    of_file[PAGE]++;
    if (pread(file, &stored, 1, PAGE) != 1) abort();
    int is_hidden = faults(hidden);
    mprotect(hidden, PAGE, PROT_READ);
    printf("%s: %c %c %c %c %c %.4s %c %c, hidden %d, huge pages off %d\n", who, sparse[0], sparse[SPARSE_LEN - 1], *hidden, *shared,
           *own_file, real_file + 1, stored, own_file[PAGE], is_hidden, prctl(PR_GET_THP_DISABLE, 0, 0, 0, 0));
    printf("grown later: %d %d\n", grown(joined), grown(apart));
    usleep(10000);
    prctl(PR_SET_NAME, "idle");

    madvise(real_file, PAGE, MADV_DONTNEED);
    printf("discarded: %.3s\n", real_file + 1);
}

int main(int count, char **arguments) {
    setvbuf(stdout, NULL, _IOLBF, 0);
    name = arguments[1];
    signal(SIGSEGV, on_fault);
    file = fileno(tmpfile());
    char path[32];
    sprintf(path, "/proc/self/fd/%d", file);
    same_file = open(path, O_RDWR);
    if (same_file < 0 || ftruncate(file, 2 * PAGE)) abort();
    sparse = map(SPARSE_LEN, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1);
    hidden = map(PAGE, MAP_PRIVATE | MAP_ANONYMOUS, -1);
    shared = map(PAGE, MAP_SHARED | MAP_ANONYMOUS, -1);
    own_file = map(2 * PAGE, MAP_PRIVATE, file);
    of_file = map(2 * PAGE, MAP_SHARED, file);
    real_file = map(PAGE, MAP_PRIVATE, open("/proc/self/exe", O_RDONLY));
    for (char mark = 'a'; mark < 'i'; mark += 4) {
        sparse[0] = '-';
        if (fork() == 0) {
            prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0);
            work("child", mark);
            _exit(0);
        }
        wait(NULL);
        printf("after the child: %c %c\n", sparse[0], *shared);
        work("parent", mark + 2);
    }
    puts("done");
    while (count > 2) pause();
}
