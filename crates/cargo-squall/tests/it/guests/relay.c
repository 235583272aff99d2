// `relay store` takes binary requests on port 7000, and says so if it gets a write twice. `relay api` serves HTTP on port 8000: a POST is
// one write, which it repeats after an error, and a GET is five reads. Each request begins with eight random bytes.
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

struct request {
    unsigned char nonce[8];
    int is_write, number;
};

static int serve(int port) {
    struct sockaddr_in address = {AF_INET, htons(port)};
    int listener = socket(AF_INET, SOCK_STREAM, 0), on = 1;
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (bind(listener, (struct sockaddr *)&address, sizeof address) || listen(listener, 16)) _exit(1);
    return listener;
}

static int call(int is_write, int number) {
    struct request request = {.is_write = is_write, .number = number};
    struct addrinfo *found, hints = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM};
    if (getrandom(request.nonce, sizeof request.nonce, 0) < 0 || getaddrinfo("db1", "7000", &hints, &found)) return 0;
    int peer = socket(AF_INET, SOCK_STREAM, 0);
    int is_done = !connect(peer, found->ai_addr, found->ai_addrlen) && send(peer, &request, sizeof request, MSG_NOSIGNAL) > 0
        && recv(peer, &request, sizeof request, MSG_WAITALL) > 0;
    freeaddrinfo(found);
    close(peer);
    return is_done;
}

int main(int count, char **words) {
    int is_store = count > 1 && !strcmp(words[1], "store"), listener = serve(is_store ? 7000 : 8000), last = 0;
    for (int client;; close(client)) {
        client = accept(listener, 0, 0);
        if (is_store) {
            struct request request;
            if (recv(client, &request, sizeof request, MSG_WAITALL) < (int)sizeof request) continue;
            if (request.is_write && request.number == last) dprintf(1, "write %d twice\n", last);
            if (request.is_write) last = request.number;
            send(client, &request, sizeof request, MSG_NOSIGNAL);
            continue;
        }
        char head[256] = "";
        int len = 0, got = 1;
        while (got > 0 && !strstr(head, "\r\n\r\n")) len += got = read(client, head + len, sizeof head - 1 - len);
        if (got <= 0) continue;
        if (head[0] == 'P' && !call(1, ++last)) call(1, last);
        for (int reads = head[0] == 'G' ? 5 : 0; reads > 0; reads--) call(0, reads);
        const char *answer = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n";
        send(client, answer, strlen(answer), MSG_NOSIGNAL);
    }
}
