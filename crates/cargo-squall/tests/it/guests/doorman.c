// An HTTP server with one thread on port 8000. Its first argument is its limit in seconds for the first byte of a request, and its
// second one that for the others; 0 is none.
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <unistd.h>

int main(int count, char **limits) {
    struct sockaddr_in address = {AF_INET, htons(8000)};
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    if (count != 3 || bind(listener, (struct sockaddr *)&address, sizeof address) || listen(listener, 128)) return 1;
    for (int client;; close(client)) {
        char head[512] = "", answer[] = "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 0\r\n\r\n";
        int len = 0, got = 1;
        client = accept(listener, 0, 0);
        while (got > 0 && !strstr(head, "\r\n\r\n")) {
            struct timeval limit = {atoi(limits[len ? 2 : 1])};
            setsockopt(client, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
            len += got = read(client, head + len, sizeof head - 1 - len);
        }
        if (got > 0) send(client, answer, strlen(answer), MSG_NOSIGNAL);
    }
}
