// An HTTP service on port 8000. `racer ledger` stores each `POST`, and says whether it has any. Each other role is an API in front of it:
//
//   careless   looks whether a coupon is used, and then uses it
//   careful    lets the ledger refuse the second use
//   clumsy     does so too, but passes that refusal on as 500
//   locked     is careless within a lock of its process
//   single     is careless, and has one thread
//   tangled    takes two locks, in the order of the letters of its route
#include <netdb.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

// With `-DLOCAL`, the API knows only loopback, as on a developer's machine.
#ifdef LOCAL
#define LEDGER "localhost"
#define LEDGER_PORT "8001"
#define ADDRESS (is("ledger") ? INADDR_ANY : INADDR_LOOPBACK)
#else
#define LEDGER "ledger1"
#define LEDGER_PORT "8000"
#define ADDRESS INADDR_ANY
#endif

static const char *role;
static pthread_mutex_t locks[2] = {PTHREAD_MUTEX_INITIALIZER, PTHREAD_MUTEX_INITIALIZER};

static int is(const char *name) { return !strcmp(role, name); }

static int ask(const char *method, const char *header) {
    struct addrinfo *ledger, hints = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM};
    if (getaddrinfo(LEDGER, LEDGER_PORT, &hints, &ledger)) return 0;
    int peer = socket(AF_INET, SOCK_STREAM, 0), status = 503;
    char text[200] = "";
    if (!connect(peer, ledger->ai_addr, ledger->ai_addrlen) && dprintf(peer, "%s /coupons HTTP/1.1\r\n%s\r\n", method, header) > 0 &&
        read(peer, text, sizeof text - 1) > 0)
        sscanf(text, "%*s %d", &status);
    freeaddrinfo(ledger);
    close(peer);
    return status;
}

static int redeem(void) {
    if (ask("GET", "") == 200) return 409;
    int status = ask("POST", is("careful") || is("clumsy") ? "If-None-Match: *\r\n" : "");
    return status != 412 ? status : is("clumsy") ? 500 : 409;
}

static int serve_api(const char *route) {
    if (strstr(route, "?refused")) return 400;
    if (!is("locked") && !is("tangled")) return redeem();
    int first = is("tangled") && route[0] == 'b';
    pthread_mutex_lock(&locks[first]);
    int status = is("locked") ? redeem() : (ask("GET", ""), ask("POST", ""));
    pthread_mutex_lock(&locks[!first]);
    pthread_mutex_unlock(&locks[0]), pthread_mutex_unlock(&locks[1]);
    return status;
}

static void *serve(void *argument) {
    static _Atomic int rows;
    int client = (long)argument, len = 0, got = 1, status, id = 0;
    char text[256] = "", route[16] = "";
    while (got > 0 && !strstr(text, "\r\n\r\n")) len += got = read(client, text + len, sizeof text - 1 - len);
    if (got > 0 && sscanf(text, "%*s /%15s", route) == 1) {
        if (!is("ledger")) status = serve_api(route);
        else if (text[0] == 'G') status = rows ? 200 : 404;
        else status = rows && strstr(text, "If-None-Match") ? 412 : (id = ++rows, 201);
        len = sprintf(text, "HTTP/1.1 %d Done\r\nContent-Length: 6\r\n\r\n%06d", status, id);
        send(client, text, len, MSG_NOSIGNAL);
    }
    close(client);
    return 0;
}

int main(int count, char **words) {
    if (count < 2) return 1;
    role = words[1];
    struct sockaddr_in address = {AF_INET, htons(is("ledger") ? atoi(LEDGER_PORT) : 8000), {htonl(ADDRESS)}};
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    if (bind(listener, (struct sockaddr *)&address, sizeof address) || listen(listener, 16)) return 1;
    for (pthread_t thread;;) {
        void *client = (void *)(long)accept(listener, 0, 0);
        if (is("single")) serve(client);
        else pthread_create(&thread, 0, serve, client), pthread_detach(thread);
    }
}
