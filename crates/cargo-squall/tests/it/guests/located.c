// Writes all that it can learn about its place. It needs a library, and the file `motto` beside it.
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

int answer(void);

int main(int count, char **arguments) {
    char path[4096] = "";
    struct stat motto;
    if (readlink("/proc/self/exe", path, 4000) < 0 || stat(strcat(dirname(path), "/motto"), &motto)) return 1;
    FILE *log = fopen("log", "w");
    fprintf(log, "%s %s %lu %ld %d\n", arguments[0], path, motto.st_ino, motto.st_mtime, answer());
    fclose(log);
    return pause();
}
