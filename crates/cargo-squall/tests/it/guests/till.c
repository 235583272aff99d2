// An HTTP server on port 8000 that takes `POST /orders/N`, and says so if it gets one twice. It answers each other request with 200,
// and `GET /menu` also with a body.
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

int main(void) {
    struct sockaddr_in address = {AF_INET, htons(8000)};
    int listener = socket(AF_INET, SOCK_STREAM, 0), on = 1, last = 0;
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (bind(listener, (struct sockaddr *)&address, sizeof address) || listen(listener, 16)) return 1;
    for (int client;; close(client)) {
        char head[256] = "";
        int order = 0, len = 0, got = 1;
        client = accept(listener, 0, 0);
        while (got > 0 && !strstr(head, "\r\n\r\n")) len += got = read(client, head + len, sizeof head - 1 - len);
        if (got <= 0) continue;
        if (sscanf(head, "POST /orders/%d", &order) && order == last) dprintf(1, "order %d twice\n", order);
        if (order) last = order;
        char answer[80];
        const char *status = order ? "201 Created" : "200 OK", *body = strstr(head, "GET /menu") ? "tea,coffee" : "";
        len = sprintf(answer, "HTTP/1.1 %s\r\nContent-Length: %zu\r\n\r\n%s", status, strlen(body), body);
        send(client, answer, len, MSG_NOSIGNAL);
    }
}
