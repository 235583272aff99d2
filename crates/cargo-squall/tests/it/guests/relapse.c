// `relapse SYNCS MILLISECONDS abort|exit` syncs at this interval, and ends once this many syncs in a row have succeeded after an error.
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int main(int count, char **words) {
    int file = open("log", O_WRONLY | O_CREAT, 0600), left = -1;
    while (count == 4 && left != 0) {
        if (pwrite(file, "x", 1, 0) < 0 || fsync(file)) left = atoi(words[1]);
        else if (left > 0) left--;
        usleep(1000 * atoi(words[2]));
    }
    if (count == 4 && !strcmp(words[3], "abort")) abort();
    return 1;
}
