// Shared maps of ordinary files, at addresses that the program has chosen.
#include "check.h"
#include <sys/file.h>

#define RESERVED (MAP_PRIVATE | MAP_NORESERVE)

static int new_file(const char *name, long pages) {
    int fd = WORKS(open(name, O_RDWR | O_CREAT, 0600));
    WORKS(ftruncate(fd, pages * PAGE));
    return fd;
}

static char *place(char *start, long pages, int fd) {
    EQUALS(mmap(start, pages * PAGE, READ_WRITE, MAP_SHARED | MAP_FIXED, fd, 0), start);
    return start;
}

static char *reserve(long pages) { return anonymous(pages * PAGE, PROT_NONE, RESERVED); }

static char *text_at(int fd, long at) {
    char *text = calloc(17, 1);
    WORKS(pread(fd, text, 16, at));
    return text;
}

static void a_ring_wraps_and_reaches_its_file(void) {
    int fd = new_file("ring", 1);
    char *ring = reserve(2);
    place(ring, 1, fd), place(ring + PAGE, 1, fd);
    strcpy(ring + PAGE - 2, "hello");
    SAME_TEXT(ring, "llo");
    SAME_TEXT(text_at(fd, 0), "llo");
    SAME_TEXT(text_at(fd, PAGE - 2), "he");
    EQUALS(pwrite(fd, "L", 1, 0), 1);
    SAME_TEXT(ring + PAGE, "Llo");
    WORKS(msync(ring, 2 * PAGE, MS_SYNC));
}

static void children_and_calls_store_into_it(void) {
    int fd = new_file("file", 1);
    char *below = anonymous(2 * PAGE, READ_WRITE, MAP_PRIVATE), *map = place(below + PAGE, 1, fd);
    IN_CHILD(strcpy(map, "child"));
    SAME_TEXT(text_at(fd, 0), "child");
    struct ends ends = new_pipe(0);
    WRITES(ends.writer, "from a pipe");
    EQUALS(read(ends.reader, map - 5, 11), 11);
    SAME_TEXT(text_at(fd, 0), "a pipe");
}

static void other_memory_replaces_it(void) {
    int fd = new_file("file", 4), other = new_file("other", 1);
    char *map = place(reserve(4), 4, fd), *moved = anonymous(PAGE, READ_WRITE, MAP_PRIVATE);
    for (int page = 0; page < 4; page++) strcpy(map + page * PAGE, "old");
    EQUALS(mmap(map, PAGE, PROT_READ, RESERVED | MAP_ANONYMOUS | MAP_FIXED, -1, 0), map);
    EQUALS(mmap(map + PAGE, PAGE, PROT_READ, MAP_PRIVATE | MAP_FIXED, other, 0), map + PAGE);
    WORKS(mprotect(moved, PAGE, PROT_READ));
    EQUALS(mremap(moved, PAGE, PAGE, MREMAP_MAYMOVE | MREMAP_FIXED, map + 2 * PAGE), map + 2 * PAGE);
    for (int page = 0; page < 3; page++) {
        DIES(CHILD(map[page * PAGE] = 1), SIGSEGV);
        SAME_TEXT(text_at(fd, page * PAGE), "old");
    }
    strcpy(map + 3 * PAGE, "new");
    SAME_TEXT(text_at(fd, 3 * PAGE), "new");
}

static void changes_of_the_whole_reservation_include_it(void) {
    int fd = new_file("file", 1);
    char *all = reserve(3), *map = place(all + PAGE, 1, fd);
    WORKS(mprotect(all, 3 * PAGE, PROT_READ));
    DIES(CHILD(*map = 1), SIGSEGV);
    WORKS(mprotect(all, 3 * PAGE, READ_WRITE));
    strcpy(map, "first");
    SAME_TEXT(text_at(fd, 0), "first");
    // A map keeps the lock of its open file.
    WORKS(flock(fd, LOCK_EX));
    close(fd);
    fd = open("file", O_RDONLY);
    FAILS(flock(fd, LOCK_EX | LOCK_NB), EWOULDBLOCK);
    strcpy(map, "last");
    WORKS(munmap(all, 3 * PAGE));
    WORKS(flock(fd, LOCK_EX | LOCK_NB));
    SAME_TEXT(text_at(fd, 0), "last");
}

static void a_map_moves_into_a_reservation_and_grows_out_of_it(void) {
    int fd = new_file("file", 2);
    char *map = mmap(NULL, PAGE, READ_WRITE, MAP_SHARED, fd, 0), *target = reserve(2);
    EQUALS(mremap(map, PAGE, PAGE, MREMAP_MAYMOVE | MREMAP_FIXED, target), target);
    strcpy(target, "moved");
    SAME_TEXT(text_at(fd, 0), "moved");
    map = mremap(target, PAGE, 2 * PAGE, MREMAP_MAYMOVE);
    strcpy(map + PAGE, "grown");
    SAME_TEXT(text_at(fd, PAGE), "grown");
}

static void a_copy_of_it_reaches_the_file(void) {
    int fd = new_file("file", 1);
    char *ring = place(reserve(2), 1, fd);
    EQUALS(mremap(ring, 0, PAGE, MREMAP_MAYMOVE | MREMAP_FIXED, ring + PAGE), ring + PAGE);
    strcpy(ring + PAGE, "copy");
    SAME_TEXT(text_at(fd, 0), "copy");
}

static void a_reservation_shrinks_around_it(void) {
    int fd = new_file("file", 1);
    char *all = reserve(3), *map = place(all + PAGE, 1, fd);
    EQUALS(mremap(all, 3 * PAGE, 2 * PAGE, 0), all);
    strcpy(map, "kept");
    SAME_TEXT(text_at(fd, 0), "kept");
    unsigned long entry = 0;
    EQUALS(pread(open("/proc/self/pagemap", O_RDONLY), &entry, 8, (long)map / PAGE * 8), 8);
    EQUALS(entry >> 61, 5);
}

static void one_of_a_file_that_is_open_for_reading_takes_no_store(void) {
    new_file("file", 1);
    char *map = reserve(1);
    EQUALS(mmap(map, PAGE, PROT_READ, MAP_SHARED | MAP_FIXED, open("file", O_RDONLY), 0), map);
    FAILS(mprotect(map, PAGE, READ_WRITE), EACCES);
}

static void the_page_map_shows_it_and_not_the_reservation(void) {
    char *all = reserve(3);
    *place(all + PAGE, 1, new_file("file", 1)) = 1;
    int fd = WORKS(open("/proc/self/pagemap", O_RDONLY));
    unsigned long entry = 0;
    WORKS(lseek(fd, (long)all / PAGE * 8, SEEK_SET));
    for (int page = 0; page < 3; page++) {
        EQUALS(read(fd, &entry, 8), 8);
        EQUALS(entry >> 61, page == 1 ? 5 : 0);
    }
    FAILS(read(fd, &entry, 7), EINVAL);
    EQUALS(pread(fd, &entry, 8, 1L << 60), 0);
}

int main(int count, char **arguments) {
    begin();
    RUN(a_ring_wraps_and_reaches_its_file);
    RUN(children_and_calls_store_into_it);
    RUN(other_memory_replaces_it);
    RUN(changes_of_the_whole_reservation_include_it);
    RUN(a_map_moves_into_a_reservation_and_grows_out_of_it);
    RUN(a_copy_of_it_reaches_the_file);
    RUN(a_reservation_shrinks_around_it);
    RUN(one_of_a_file_that_is_open_for_reading_takes_no_store);
    RUN(the_page_map_shows_it_and_not_the_reservation);
    // The first process has its memory elsewhere in the simulation.
    a_ring_wraps_and_reaches_its_file();
    children_and_calls_store_into_it();
    return finish(count, arguments);
}
