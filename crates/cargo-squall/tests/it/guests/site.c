// `site PORT STATUS` answers `GET /` with this status, and other paths with 404. With 0 it speaks another protocol.
// In place of a status, a word of `ODD` selects that response. With `HOST=NAME:PORT`, it redirects requests for other hosts there.
//
// With `DB=ADDRESS`, it connects to port 5432 once, and answers 500 when that connection is dead. With `FIXED=1` it then connects again.
#include <arpa/inet.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const char *ODD[][2] = {
    {"cut", "200 OK\r\nContent-Length: 9\r\n\r\ntext"},
    {"loop", "302 Found\r\nLocation: /\r\n\r\n"},
    {"stray", "302 Found\r\nLocation: http://localhost:81/\r\n\r\n"},
    {"login", "302 Found\r\nLocation: https://login.example/\r\n\r\n"},
    {"later", "429 Too Many Requests\r\nRetry-After: 900\r\n\r\n"},
    {"events", "200 OK\r\nContent-Type: text/event-stream\r\nTransfer-Encoding: chunked\r\n\r\n"},
};

static int connect_to_db(void) {
    struct sockaddr_in address = {AF_INET, htons(5432), {inet_addr(getenv("DB"))}};
    int db = socket(AF_INET, SOCK_STREAM, 0);
    while (connect(db, (struct sockaddr *)&address, sizeof address)) sleep(1);
    return db;
}

int main(int count, char **words) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(atoi(words[1]))};
    int own = socket(AF_INET, SOCK_STREAM, 0), on = 1, db = getenv("DB") ? connect_to_db() : -1;
    setsockopt(own, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (count != 3 || bind(own, (struct sockaddr *)&address, sizeof address) || listen(own, 8)) return 2;
    signal(SIGPIPE, SIG_IGN);
    for (;;) {
        char request[1024] = {0};
        int peer = accept(own, NULL, NULL), status = atoi(words[2]), got = 0, more;
        while (!strstr(request, "\r\n\r\n") && (more = read(peer, request + got, 1023 - got)) > 0) got += more;
        if (db >= 0 && send(db, "?", 1, 0) < 0) {
            dprintf(2, "the query failed: %s\n", strerror(errno));
            status = 500;
            if (getenv("FIXED")) db = connect_to_db();
        }
        const char *odd = NULL, *host = getenv("HOST");
        for (size_t index = 0; index < sizeof ODD / sizeof *ODD; index++)
            if (!strcmp(words[2], ODD[index][0])) odd = ODD[index][1];
        if (host && !strstr(request, host)) {
            dprintf(peer, "HTTP/1.1 301 Moved\r\nLocation: http://%s/\r\n\r\n", host);
        } else if (odd) {
            dprintf(peer, "HTTP/1.1 %s", odd);
        } else if (status == 0) {
            dprintf(2, "a stranger came %s\n", strstr(request, "Host:") ? "with a host" : "without a host");
            dprintf(peer, "-ERR\r\n");
        } else {
            dprintf(peer, "HTTP/1.1 %d Status\r\n\r\ntext", strstr(request, "GET / ") ? status : 404);
        }
        close(peer);
    }
}
