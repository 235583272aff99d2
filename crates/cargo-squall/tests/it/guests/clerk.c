// An HTTP service on port 8000. `clerk ledger` stores each `POST`. `clerk careless` and `clerk careful` are an API in front of it, whose
// routes each have one mistake in their handling of errors, or its correct twin.
#include <netdb.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static const char *role;
static _Atomic int last_id, has_avatar, has_message;

// Returns whether the ledger has acknowledged a write. A key lets it recognise a repetition.
static int post(const char *path, int has_key, int leaks) {
    struct addrinfo *ledger, hints = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM};
    if (getaddrinfo("ledger1", "8000", &hints, &ledger)) return 0;
    int peer = socket(AF_INET, SOCK_STREAM, 0);
    setsockopt(peer, SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){2}, sizeof(struct timeval));
    char text[200];
    int len = sprintf(text, "%s /%s HTTP/1.1\r\n%s\r\n", strcmp(path, "opaque") ? "POST" : "PUSH", path, has_key ? "Idempotency-Key: 1\r\n" : "");
    int is_done = !connect(peer, ledger->ai_addr, ledger->ai_addrlen) && send(peer, text, len, MSG_NOSIGNAL) > 0 &&
                  read(peer, text, sizeof text) > 10 && text[9] == '2';
    freeaddrinfo(ledger);
    if (is_done || !leaks) close(peer);
    return is_done;
}

// The pool has five places. It closes a broken connection, so no count of sockets shows a place that stays taken.
static int post_from_pool(int careful) {
    static _Atomic int taken;
    if (taken == 5) return 0;
    int is_done = post("visits", 0, 0);
    taken += !is_done && !careful;
    return is_done;
}

static int succeeds(const char *route) {
    int careful = !strcmp(role, "careful");
    if (!strncmp(route, "twice", 5)) return post("orders", careful, 0) || post("orders", careful, 0);
    if (!strcmp(route, "swallow")) return post("members", 0, 0) || !careful;
    if (!strcmp(route, "half")) return post("debits", careful, 0) && post("credits", careful, 0);
    if (!strcmp(route, "hang")) return (post("views", 1, 0) || sleep(20)) && (post("notes", 0, 0) || sleep(careful ? 100 : 9999));
    if (!strcmp(route, "join")) return (has_avatar = post("avatars", 1, 0)) || 1;
    if (!strcmp(route, "show")) return has_avatar || (has_avatar = post("avatars", 1, 0));
    if (!strcmp(route, "form")) return (has_message = !post("labels", 0, 0) && careful) || 1;
    if (!strcmp(route, "opaque")) return post("opaque", 0, 0);
    if (!strcmp(route, "pool")) return post_from_pool(careful);
    return post("views", 1, 0) && post("likes", 0, !careful);
}

static void *serve(void *argument) {
    int client = (long)argument, len = 0, got = 1;
    char text[256] = "", route[16] = "";
    while (got > 0 && !strstr(text, "\r\n\r\n")) len += got = read(client, text + len, sizeof text - 1 - len);
    if (!strncmp(text, "GET /poll", 9)) sleep(9999);
    if (got > 0 && sscanf(text, "%*s /%15s", route) == 1) {
        int is_refused = text[0] == 'G' && strcmp(route, "show");
        int status = !strcmp(role, "ledger") ? 201 : is_refused ? 405 : succeeds(route) ? 200 : 503;
        len = sprintf(text, "HTTP/1.1 %d Done\r\nContent-Length: 6\r\n\r\n%06d", status, ++last_id);
        if (status == 200 && !strcmp(route, "form")) len = sprintf(text, "HTTP/1.1 302 Found\r\nLocation: /home\r\nContent-Length: 0\r\n\r\n");
        if (!strcmp(route, "home")) len = sprintf(text, "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\n%s", has_message ? "sorry" : "hello"), has_message = 0;
        send(client, text, len, MSG_NOSIGNAL);
    }
    close(client);
    return 0;
}

int main(int count, char **words) {
    struct sockaddr_in address = {AF_INET, htons(8000)};
    int listener = socket(AF_INET, SOCK_STREAM, 0), on = 1;
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (count < 2 || bind(listener, (struct sockaddr *)&address, sizeof address) || listen(listener, 16)) return 1;
    role = words[1];
    for (pthread_t thread;; pthread_detach(thread)) pthread_create(&thread, 0, serve, (void *)(long)accept(listener, 0, 0));
}
