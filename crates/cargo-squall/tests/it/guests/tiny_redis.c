// `tiny_redis MANNER` serves a counter in memory on port 6379, to one client at a time. Its password is `secret`.
// The manners `http`, `silent`, `garbage` and `endless` spoil some of its answers. With `used` the counter begins at 7, and
// `proxy` closes the connection at `ROLE`. That of a replica stays open and unserved after `PSYNC`.
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static char words[6][64], filling[1 << 16];
static long counter;

static int read_command(FILE *input) {
    int count;
    if (fscanf(input, " *%d", &count) != 1 || count > 6) return 0;
    for (int index = 0; index < count; index++)
        if (fscanf(input, " $%*d %63s", words[index]) != 1) return 0;
    return 1;
}

static void answer(int peer, const char *manner) {
    if (!strcmp(manner, "silent")) return;
    if (!strcmp(manner, "http")) dprintf(peer, "HTTP/1.1 400 Bad Request\r\n\r\n");
    else if (!strcmp(words[0], "AUTH")) dprintf(peer, strcmp(words[1], "secret") ? "-WRONGPASS no\r\n" : "+OK\r\n");
    else if (!strcmp(words[0], "ROLE")) dprintf(peer, "*1\r\n+master\r\n");
    else if (!strcmp(words[0], "DEL")) dprintf(peer, ":0\r\n");
    else if (!strcmp(words[0], "GET")) dprintf(peer, "+%ld\r\n", counter);
    else if (!strcmp(manner, "garbage")) dprintf(peer, "\xff\x1b[2J");
    else if (!strcmp(manner, "endless")) while (write(peer, filling, sizeof filling) > 0);
    else dprintf(peer, ":%ld\r\n", counter += atol(words[2]));
}

int main(int count, char **arguments) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(6379)};
    int own = socket(AF_INET, SOCK_STREAM, 0), on = 1;
    setsockopt(own, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (count != 2 || bind(own, (struct sockaddr *)&address, sizeof address) || listen(own, 8)) return 2;
    if (!strcmp(arguments[1], "used")) counter = 7;
    signal(SIGPIPE, SIG_IGN);
    memset(filling, '+', sizeof filling);
    for (;;) {
        int peer = accept(own, 0, 0);
        if (peer < 0) continue;
        FILE *input = fdopen(peer, "r");
        while (read_command(input) && strcmp(words[0], "PSYNC") && (strcmp(arguments[1], "proxy") || strcmp(words[0], "ROLE")))
            answer(peer, arguments[1]);
        if (strcmp(words[0], "PSYNC")) fclose(input);
    }
}
