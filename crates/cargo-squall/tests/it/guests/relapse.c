// `relapse FILE SYNCS MILLISECONDS abort|exit` syncs the file `data` at this interval. After an error it goes on with FILE, and ends once this many
// syncs in a row have succeeded. It makes none of the file `log`.
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int main(int count, char **words) {
    if (count != 5) return 2;
    int data = open("data", O_WRONLY | O_CREAT, 0600), later = open(words[1], O_WRONLY | O_CREAT, 0600), left = -1;
    while (left != 0) {
        int file = left < 0 ? data : later, syncs = left < 0 || strcmp(words[1], "log");
        if (pwrite(file, "x", 1, 0) < 0 || (syncs && fsync(file))) left = atoi(words[2]);
        else if (left > 0) left--;
        usleep(1000 * atoi(words[3]));
    }
    if (!strcmp(words[4], "abort")) abort();
    return 1;
}
