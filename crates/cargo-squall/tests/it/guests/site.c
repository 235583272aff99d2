// `site PORT STATUS` answers `GET /` with this status, and other paths with 404. With 0 it speaks another protocol.
//
// With `DB=ADDRESS`, it connects to port 5432 once, and answers 500 when that connection is dead. With `FIXED=1` it then connects again.
#include <arpa/inet.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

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
        if (status == 0) {
            dprintf(2, "a stranger came %s\n", strstr(request, "Host:") ? "with a host" : "without a host");
            dprintf(peer, "-ERR\r\n");
        } else {
            dprintf(peer, "HTTP/1.1 %d Status\r\n\r\ntext", strstr(request, "GET / ") ? status : 404);
        }
        close(peer);
    }
}
