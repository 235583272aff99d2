// `teller db` speaks just enough of PostgreSQL's protocol for one table with one column. `teller api` is an HTTP service that logs in
// to it for each try of a call, and tries twice. Only the data show that this call adds a row.
#include <netdb.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static _Atomic int rows;
static int is_db, is_logged;

static void put(int peer, char kind, const char *body, int len) {
    char message[200] = {kind, 0, 0, 0, len + 4};
    memcpy(message + 5, body, len);
    send(peer, message + !kind, len + 5 - !kind, MSG_NOSIGNAL);
}

// Returns the kind of the next message, or -1. The first one of a client has none.
static int take(int peer, int has_kind, char *body) {
    unsigned char head[5] = {0};
    if (recv(peer, head + !has_kind, 4 + has_kind, MSG_WAITALL) < 4 + has_kind) return -1;
    int len = (head[3] << 8 | head[4]) - 4;
    return recv(peer, body, len, MSG_WAITALL) == len ? head[0] : -1;
}

static void put_row(int peer, char *fields) {
    char body[120] = {0}, *rest;
    int len = 2;
    for (char *it = strtok_r(fields, " ", &rest); it; it = strtok_r(0, " ", &rest), body[1]++) {
        body[len + 3] = strlen(it);
        len += 4 + sprintf(body + len + 4, "%s", it);
    }
    put(peer, 'D', body, len);
}

static void serve_db(int peer) {
    char sql[8000], text[60];
    if (take(peer, 0, sql) < 0) return;
    put(peer, 'R', "\0\0\0", 4);
    for (put(peer, 'Z', "I", 1); take(peer, 1, sql) == 'Q'; put(peer, 'Z', "I", 1)) {
        if (strstr(sql, "place()")) rows++;
        else if (strstr(sql, "reltuples")) put_row(peer, strcpy(text, "public orders t f 1 1"));
        else if (strstr(sql, "attname")) put_row(peer, strcpy(text, "public orders item text f f"));
        else if (strstr(sql, "count(*)") && rows) sprintf(text, "0 0 %d %d", rows, rows), put_row(peer, text);
        else if (strstr(sql, "\"item\"")) for (int row = 0; row < rows; row++) put_row(peer, strcpy(text, "0 book"));
        // A real server writes its log before it commits, unless the table is unlogged.
        FILE *log = is_logged && strstr(sql, "place()") ? fopen("log", "a") : 0;
        if (log) fputc('+', log), fclose(log);
        put(peer, 'C', "SELECT 1", 9);
    }
}

static int is_ready(int peer) {
    char body[200];
    int kind;
    while ((kind = take(peer, 1, body)) >= 0 && kind != 'Z' && kind != 'E') {}
    return kind == 'Z';
}

static int place(void) {
    struct addrinfo *db, hints = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM};
    if (getaddrinfo("db1", "8000", &hints, &db)) return 0;
    int peer = socket(AF_INET, SOCK_STREAM, 0);
    setsockopt(peer, SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){2}, sizeof(struct timeval));
    int is_done = !connect(peer, db->ai_addr, db->ai_addrlen) && (put(peer, 0, "\0\3\0\0user\0a\0", 12), is_ready(peer)) &&
                  (put(peer, 'Q', "SELECT place()", 15), is_ready(peer));
    freeaddrinfo(db);
    close(peer);
    return is_done;
}

static void *serve(void *argument) {
    int peer = (long)argument;
    char text[200];
    if (is_db) serve_db(peer);
    else if (read(peer, text, sizeof text) > 0)
        send(peer, text, sprintf(text, "HTTP/1.1 %d Done\r\nContent-Length: 0\r\n\r\n", place() || place() ? 200 : 503), MSG_NOSIGNAL);
    close(peer);
    return 0;
}

int main(int count, char **words) {
    struct sockaddr_in address = {AF_INET, htons(8000)};
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    if (count < 2 || bind(listener, (struct sockaddr *)&address, sizeof address) || listen(listener, 16)) return 1;
    is_logged = !strcmp(words[1], "db");
    is_db = is_logged || !strcmp(words[1], "unlogged");
    for (pthread_t thread;; pthread_detach(thread)) pthread_create(&thread, 0, serve, (void *)(long)accept(listener, 0, 0));
}
