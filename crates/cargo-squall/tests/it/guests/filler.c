// Fills the file system at each argument with up to 2 MB, and describes it.
#define _GNU_SOURCE
#include <fcntl.h>
#include <linux/magic.h>
#include <mntent.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>
#include <unistd.h>

static char bytes[100000];

static int has(const char *path, const char *text) {
    int fd = open(path, O_RDONLY);
    memset(bytes, 0, sizeof bytes);
    return read(fd, bytes, sizeof bytes - 1) > 0 && !close(fd) && strstr(bytes, text);
}

static void compare_devices(int fd, const char *point) {
    struct stat file;
    char text[200];
    void *map = mmap(NULL, 1, PROT_READ, MAP_SHARED, fd, 0);
    fstat(fd, &file);
    sprintf(text, " %02x:%02x %lu ", major(file.st_dev), minor(file.st_dev), file.st_ino);
    if (!has("/proc/self/maps", text)) printf("mismatch of the map\n");
    sprintf(text, " %u:%u / %s ", major(file.st_dev), minor(file.st_dev), point);
    if (!has("/proc/self/mountinfo", text)) printf("mismatch of the mount\n");
    munmap(map, 1);
}

static void fill(const char *point) {
    struct mntent *entry;
    struct statfs full, emptied;
    long taken = 0, len;
    for (FILE *table = setmntent("/proc/mounts", "r"); (entry = getmntent(table)) && strcmp(entry->mnt_dir, point);) continue;
    int fd = chdir(point) ? -1 : open("file", O_CREAT | O_RDWR, 0600);
    while (taken < 2000000 && (len = write(fd, bytes, sizeof bytes)) > 0) taken += len;
    statfs(".", &full);
    int error = posix_fallocate(fd, taken, 4096);
    if (pwrite(fd, "x", 1, 0) != 1) printf("mismatch of a write in place\n");
    if (full.f_type != (strcmp(entry->mnt_type, "tmpfs") ? EXT4_SUPER_MAGIC : TMPFS_MAGIC)) printf("mismatch of the type\n");
    compare_devices(fd, point);
    close(fd), unlink("file"), statfs(".", &emptied);
    printf("%s: %s %s, %lu blocks, took %ld bytes, %lu free, fallocate %d, then %lu free\n", point, entry->mnt_type, entry->mnt_opts,
           full.f_blocks, taken, full.f_bavail, error, emptied.f_bavail);
}

int main(int count, char **arguments) {
    for (int at = 1; at < count; at++) fill(arguments[at]);
    fflush(stdout);
    return pause();
}
