// Files in memory, huge reservations, and the list of maps.
#include "check.h"
#include <sys/sysmacros.h>

#define TIB (1L << 40)
#define RESERVED (MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE)

struct region { char *start, *end, access[5], name[PATH_MAX]; unsigned long offset, inode; unsigned major, minor; };

static struct region region;

// Fills `region`, with zeros if nothing is mapped at the address.
static struct region *find(const void *address) {
    FILE *maps = fopen("/proc/self/maps", "r");
    if (!HOLDS(maps)) _exit(1);
    region = (struct region){0};
    for (char line[PATH_MAX], *last = NULL; fgets(line, sizeof line, maps);) {
        struct region next = {0};
        AT_LEAST(sscanf(line, "%p-%p %4s %lx %x:%x %lu %[^\n]", (void **)&next.start, (void **)&next.end,
                        next.access, &next.offset, &next.major, &next.minor, &next.inode, next.name), 7);
        HOLDS(last <= next.start && next.start < next.end);
        last = next.end;
        if (next.start <= (char *)address && (char *)address < next.end) region = next;
    }
    fclose(maps);
    return &region;
}

static int memory_file(int flags) {
    int fd = WORKS(memfd_create("name", flags));
    WORKS(ftruncate(fd, 2 * PAGE));
    return fd;
}

static char *map(int fd, int access, int flags) { return mmap(NULL, 2 * PAGE, access, flags, fd, 0); }

static void a_memory_file_is_a_regular_file_without_a_link(void) {
    int fd = WORKS(memfd_create("a/b", MFD_CLOEXEC));
    WRITES(fd, "text");
    HOLDS(S_ISREG(FSTAT(fd).st_mode));
    EQUALS(FSTAT(fd).st_nlink, 0);
    EQUALS(FSTAT(fd).st_size, 4);
    EQUALS(fcntl(fd, F_GETFD), FD_CLOEXEC);
    WORKS(fsync(fd));
    SAME_TEXT(target_of(path_of(fd)), "/memfd:a/b (deleted)");
    SAME_TEXT(contents(path_of(fd)), "text");
    WORKS(memfd_create(repeated('n', 249), 0));
    FAILS(memfd_create(repeated('n', 250), 0), EINVAL);
    FAILS(memfd_create("name", 0x100), EINVAL);
}

static void calls_maps_and_children_see_the_same_bytes(void) {
    int fd = memory_file(0);
    char *shared = map(fd, READ_WRITE, MAP_SHARED), *private = map(fd, READ_WRITE, MAP_PRIVATE);
    EQUALS(pwrite(fd, "abc", 3, 0), 3);
    SAME_TEXT(shared, "abc");
    private[0] = 'p';
    IN_CHILD(shared[1] = 'B'; map(fd, READ_WRITE, MAP_SHARED)[2] = 'C');
    READS(fd, "aBC");
    SAME_TEXT(private, "pbc");
    shared[PAGE] = 1;
    WORKS(fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, PAGE, PAGE));
    EQUALS(shared[PAGE], 0);
    WORKS(ftruncate(fd, 2));
    close(fd);
    SAME_TEXT(shared, "aB");
    DIES(CHILD(_exit(shared[PAGE])), SIGBUS);
}

static void a_ring_maps_one_page_twice_in_a_reservation(void) {
    int fd = memory_file(0);
    char *ring = anonymous(4 * PAGE, PROT_NONE, RESERVED) + PAGE;
    for (char *half = ring; half <= ring + PAGE; half += PAGE)
        EQUALS(mmap(half, PAGE, READ_WRITE, MAP_SHARED | MAP_FIXED, fd, PAGE), half);
    strcpy(ring + PAGE - 2, "around");
    SAME_TEXT(find(ring)->name, "/memfd:name (deleted)");
    SAME_TEXT(region.access, "rw-s");
    SAME_TEXT(ring, "ound");
    EQUALS(mmap(ring, PAGE, READ_WRITE, RESERVED | MAP_FIXED, -1, 0), ring);
    SAME_TEXT(ring, "");
    SAME_TEXT(ring + PAGE, "ound");
}

static void code_is_written_in_one_map_and_runs_in_another(void) {
    int fd = memory_file(0);
    char *bytes = map(fd, READ_WRITE, MAP_SHARED);
    int (*function)(void) = (int (*)(void))map(fd, PROT_READ | PROT_EXEC, MAP_SHARED);
    memcpy(bytes, "\xb8\x07\0\0\0\xc3", 6); // mov eax, 7; ret
    EQUALS(function(), 7);
    bytes[1] = 9;
    EQUALS(function(), 9);
}

static void seals_forbid_changes(void) {
    EQUALS(fcntl(memory_file(0), F_GET_SEALS), F_SEAL_SEAL);
    FAILS(fcntl(new_pipe(0).reader, F_GET_SEALS), EINVAL);
    int fd = memory_file(MFD_ALLOW_SEALING);
    FAILS(fcntl(fd, F_ADD_SEALS, 0x1000), EINVAL);
    FAILS(fcntl(open(path_of(fd), O_RDONLY), F_ADD_SEALS, F_SEAL_GROW), EPERM);
    WORKS(fcntl(fd, F_ADD_SEALS, F_SEAL_SHRINK));
    FAILS(ftruncate(fd, PAGE), EPERM);
    WORKS(ftruncate(fd, 3 * PAGE));
    WORKS(fcntl(fd, F_ADD_SEALS, F_SEAL_GROW));
    FAILS(ftruncate(fd, 4 * PAGE), EPERM);
    FAILS(fallocate(fd, 0, 0, 4 * PAGE), EPERM);
    FAILS(pwrite(fd, "x", 1, 3 * PAGE), EPERM);
    WRITES(fd, "text");
    char *shared = map(fd, READ_WRITE, MAP_SHARED);
    FAILS(fcntl(fd, F_ADD_SEALS, F_SEAL_WRITE), EBUSY);
    WORKS(munmap(shared, 2 * PAGE));
    WORKS(fcntl(fd, F_ADD_SEALS, F_SEAL_WRITE | F_SEAL_SEAL));
    FAILS(write(fd, "x", 1), EPERM);
    FAILS(map(fd, READ_WRITE, MAP_SHARED), EPERM);
    SAME_TEXT(map(fd, READ_WRITE, MAP_PRIVATE), "text");
    FAILS(fcntl(fd, F_ADD_SEALS, F_SEAL_GROW), EPERM);
    EQUALS(fcntl(fd, F_GET_SEALS), F_SEAL_SEAL | F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_WRITE);
}

static void a_seal_of_future_writes_spares_old_maps(void) {
    int fd = memory_file(MFD_ALLOW_SEALING);
    char *old = map(fd, READ_WRITE, MAP_SHARED);
    WORKS(fcntl(fd, F_ADD_SEALS, F_SEAL_FUTURE_WRITE));
    FAILS(write(fd, "x", 1), EPERM);
    FAILS(map(fd, READ_WRITE, MAP_SHARED), EPERM);
    strcpy(old, "text");
    SAME_TEXT(map(fd, PROT_READ, MAP_SHARED), "text");
}

static void huge_reservations_are_free(void) {
    char *start = (char *)WORKS(anonymous(8 * TIB, PROT_NONE, MAP_PRIVATE)), *inner = start + 5 * TIB;
    WORKS(mprotect(inner, PAGE, READ_WRITE));
    *inner = 7;
    IN_CHILD(EQUALS(*inner, 7));
    DIES(CHILD(_exit(inner[PAGE])), SIGSEGV);
    FAILS(mmap(start + TIB, PAGE, PROT_NONE, RESERVED | MAP_FIXED_NOREPLACE, -1, 0), EEXIST);
    WORKS(madvise(start, 8 * TIB, MADV_DONTNEED));
    EQUALS(*inner, 0);
    WORKS(munmap(start, 8 * TIB));
    FAILS(anonymous(1L << 60, PROT_NONE, RESERVED), ENOMEM);
}

static void unmapped_addresses_are_used_again(void) {
    for (int round = 0; round < 100; round++) {
        char *start = (char *)WORKS(anonymous(TIB, READ_WRITE, RESERVED));
        // A huge page takes long to clear.
        madvise(start, TIB, MADV_NOHUGEPAGE);
        EQUALS(start[TIB / 2]++, 0);
        WORKS(munmap(start, TIB));
    }
}

static void regions_split_and_merge(void) {
    char *start = anonymous(5 * PAGE, PROT_NONE, MAP_PRIVATE) + PAGE;
    WORKS(mprotect(start, 3 * PAGE, PROT_READ));
    WORKS(mprotect(start + PAGE, PAGE, PROT_NONE));
    SAME_TEXT(find(start + PAGE)->access, "---p");
    HOLDS(region.start == start + PAGE && region.end == start + 2 * PAGE && !region.inode && !*region.name);
    WORKS(mprotect(start + PAGE, PAGE, PROT_READ));
    EQUALS(find(start)->end - start, 3 * PAGE);
    WORKS(munmap(start + PAGE, PAGE));
    EQUALS(find(start + PAGE)->start, NULL);
}

static void regions_have_names(void) {
    char *start = map(open(make_file("a file", 0600, "text"), O_RDONLY), PROT_READ, MAP_PRIVATE);
    WORKS(mprotect(start, PAGE, PROT_NONE));
    SAME_TEXT(find(start + PAGE)->name, absolute("a file"));
    EQUALS(region.offset, PAGE);
    HOLDS(region.inode);
    SAME_TEXT(find(find)->name, target_of(ITSELF));
    SAME_TEXT(region.access, "r-xp");
    SAME_TEXT(find(&start)->name, "[stack]");
    SAME_TEXT(find(sbrk(2 * PAGE) + PAGE)->name, "[heap]");
}

static dev_t device_at(const void *address) {
    find(address);
    return makedev(region.major, region.minor);
}

// On an overlay or on Btrfs, a map can show another device than `stat`. So the files are in memory.
static void regions_show_the_devices_of_their_files(void) {
    int unnamed = memory_file(0), shared = open("/dev/shm", O_TMPFILE | O_RDWR, 0600);
    EQUALS(device_at(map(unnamed, PROT_READ, MAP_SHARED)), FSTAT(unnamed).st_dev);
    EQUALS(device_at(anonymous(PAGE, PROT_READ, MAP_SHARED)), FSTAT(unnamed).st_dev);
    EQUALS(device_at(anonymous(PAGE, PROT_READ, MAP_PRIVATE)), 0);
    if (shared >= 0) EQUALS(device_at(map(shared, PROT_READ, MAP_SHARED)), FSTAT(shared).st_dev);
}

static void touched_pages_are_resident(void) {
    unsigned char pages[4] = {0, 0, 1, 7};
    char *start = anonymous(4 * PAGE, READ_WRITE, MAP_PRIVATE);
    EQUALS(mmap(start + PAGE, PAGE, READ_WRITE, MAP_SHARED | MAP_FIXED, memory_file(0), 0), start + PAGE);
    WORKS(mprotect(start + 2 * PAGE, PAGE, PROT_NONE));
    WORKS(munmap(start + 3 * PAGE, PAGE));
    start[0] = start[PAGE] = 1;
    WORKS(mincore(start, 2 * PAGE + 1, pages));
    HOLDS(!memcmp(pages, "\1\1\0\7", 4));
    WORKS(mincore(start, 0, pages));
    FAILS(mincore(start + 1, PAGE, pages), EINVAL);
    FAILS(mincore(start, 4 * PAGE, pages), ENOMEM);
    FAILS(mincore(start, -1, pages), ENOMEM);
    FAILS(mincore(start, PAGE, NULL), EFAULT);
}

static void the_main_thread_finds_its_stack(void) {
    pthread_attr_t attributes;
    void *bottom;
    size_t size;
    set_soft_limit(RLIMIT_STACK, 8 * MIB);
    EQUALS(pthread_getattr_np(pthread_self(), &attributes), 0);
    EQUALS(pthread_attr_getstack(&attributes, &bottom, &size), 0);
    HOLDS(bottom < (void *)&size && (void *)&size < bottom + size);
    HOLDS(7 * MIB < size && size <= 8 * MIB);
}

static void a_hint_at_an_exact_hole_never_fails(void) {
    char *hole = (char *)anonymous(12 * MIB, PROT_NONE, MAP_PRIVATE | MAP_32BIT) + 4 * MIB;
    WORKS(munmap(hole, 4 * MIB));
    HOLDS(mmap(hole, 4 * MIB, PROT_READ, MAP_PRIVATE, open(ITSELF, O_RDONLY), 0) != MAP_FAILED);
}

int main(int count, char **arguments) {
    begin();
    RUN(a_memory_file_is_a_regular_file_without_a_link);
    RUN(calls_maps_and_children_see_the_same_bytes);
    RUN(a_ring_maps_one_page_twice_in_a_reservation);
    RUN(code_is_written_in_one_map_and_runs_in_another);
    RUN(seals_forbid_changes);
    RUN(a_seal_of_future_writes_spares_old_maps);
    RUN(huge_reservations_are_free);
    RUN(unmapped_addresses_are_used_again);
    RUN(regions_split_and_merge);
    RUN(regions_have_names);
    RUN(regions_show_the_devices_of_their_files);
    RUN(touched_pages_are_resident);
    RUN(the_main_thread_finds_its_stack);
    RUN(a_hint_at_an_exact_hole_never_fails);
    return finish(count, arguments);
}
