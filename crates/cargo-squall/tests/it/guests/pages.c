// A child process uses its pages as the argument says.
#define _GNU_SOURCE
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

static char *filled(size_t len) {
    return memset(mmap(NULL, len, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0), 1, len);
}

int main(int argc, char **argv) {
    if (argc != 2 || fork()) pause();
    if (!strcmp(argv[1], "remap")) {
        int flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED;
        char *start = memset(mmap((void *)(1L << 32), 4096, PROT_READ | PROT_WRITE, flags, -1, 0), 1, 4096);
        usleep(500000);
        memset(mmap(start + 4096, 4096, PROT_READ | PROT_WRITE, flags, -1, 0), 1, 4096);
        start = mremap(start, 8192, 16384, MREMAP_MAYMOVE);
        assert(start != MAP_FAILED && start[0] == 1 && start[8191] == 1 && start[16383] == 0);
        pause();
    }
    if (!strcmp(argv[1], "grow") || (!strcmp(argv[1], "twins") && fork() >= 0)) {
        filled(120 << 20);
        usleep(500000);
        filled(40 << 20);
        for (;;) getppid(), usleep(100);
    }
    char *pages = filled(8192);
    assert(munmap(pages + 4096, 4096) == 0 && mprotect(pages, 8192, PROT_READ) < 0);
    assert(read(open("/dev/zero", O_RDONLY), pages, 8) < 0 && errno == EFAULT);
    return write(1, "refused\n", 8) != 8;
}
