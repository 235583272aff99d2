// `tiny_postgres` serves one client at a time on port 5432. Each statement succeeds, unless it is a `DO` block that raises an error.
// `tiny_postgres HOST MANNER` is its client, which runs its unnamed statement each second. A `careless` one ignores errors.
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define SEND(peer, text) send(peer, text, sizeof text - 1, MSG_NOSIGNAL)
#define READY "Z\0\0\0\5I"

static char body[512];

// Returns the type of the next message, or 0 at the end.
static char next(int peer) {
    unsigned char head[5];
    if (recv(peer, head, 5, MSG_WAITALL) != 5) return 0;
    int len = (head[3] << 8 | head[4]) - 4;
    memset(body, 0, sizeof body);
    return !len || recv(peer, body, len, MSG_WAITALL) == len ? head[0] : 0;
}

static void serve(int peer) {
    int has_unnamed = 0, is_named = 0;
    if (recv(peer, body, 9, MSG_WAITALL) == 9) SEND(peer, "S\0\0\0\27in_hot_standby\0off\0" READY);
    for (char kind; (kind = next(peer));) {
        if (kind == 'Q') has_unnamed = 0, SEND(peer, "E\0\0\0\24SERROR\0Mraised\0\0" READY);
        if (kind == 'P') has_unnamed |= !body[0], SEND(peer, "1\0\0\0\4");
        if (kind == 'B') is_named = body[1], SEND(peer, "2\0\0\0\4");
        if (kind == 'B' && !is_named && !has_unnamed) puts("BUG: the unnamed statement is gone");
        if (kind == 'C') SEND(peer, "3\0\0\0\4");
        if (kind == 'E' && is_named) SEND(peer, "E\0\0\0\24SERROR\0Mraised\0\0");
        if (kind == 'E' && !is_named) SEND(peer, "C\0\0\0\15INSERT 1\0");
        if (kind == 'S') SEND(peer, READY);
    }
}

// Returns the types of a response, which are empty after a lost connection.
static char *response(int peer) {
    static char kinds[16];
    int len = 0;
    while ((kinds[len] = next(peer)) && kinds[len] != 'Z') len++;
    kinds[kinds[len] ? len : 0] = 0;
    return kinds;
}

static void insert(int peer, int is_careless) {
    SEND(peer, "\0\0\0\11\0\3\0\0\0"), response(peer);
    SEND(peer, "P\0\0\0\25\0INSERT INTO t\0\0\0" "S\0\0\0\4"), response(peer);
    for (;; sleep(1)) {
        SEND(peer, "B\0\0\0\14\0\0\0\0\0\0\0\0" "E\0\0\0\11\0\0\0\0\0" "S\0\0\0\4");
        char *kinds = response(peer);
        if (!*kinds) return;
        if (strcmp(kinds, "2C") && (is_careless || strcmp(kinds, "E"))) printf("BUG: took %s for success\n", kinds);
    }
}

int main(int count, char **arguments) {
    struct addrinfo hints = {.ai_family = AF_INET, .ai_flags = AI_PASSIVE}, *at;
    if (getaddrinfo(arguments[1], "5432", &hints, &at)) return 2;
    setlinebuf(stdout);
    int own = socket(AF_INET, SOCK_STREAM, 0);
    if (count == 1 && (bind(own, at->ai_addr, at->ai_addrlen) || listen(own, 8))) return 2;
    puts("ready");
    for (int peer; count == 1; close(peer)) serve(peer = accept(own, 0, 0));
    for (;; close(own), sleep(1), own = socket(AF_INET, SOCK_STREAM, 0))
        if (!connect(own, at->ai_addr, at->ai_addrlen)) insert(own, !strcmp(arguments[2], "careless"));
}
