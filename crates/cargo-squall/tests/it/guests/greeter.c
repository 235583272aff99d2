// Usage: greeter PORT ANSWER…
//
// It gives one fixed answer to each request. With `--protected-mode no` among its further arguments, it says `+PONG` instead.
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int main(int count, char **words) {
    const char *answer = words[2];
    for (int at = 3; at < count; at++)
        if (strcmp(words[at], "--protected-mode") == 0) answer = "+PONG";
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(atoi(words[1]))};
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    if (bind(listener, (struct sockaddr *)&address, sizeof address) || listen(listener, 8)) return 1;
    for (;;) {
        char request[4096];
        int client = accept(listener, NULL, NULL);
        if (read(client, request, sizeof request) > 0) {
            send(client, answer, strlen(answer), MSG_NOSIGNAL | MSG_MORE);
            send(client, "\r\n\r\n", 4, MSG_NOSIGNAL);
        }
        close(client);
    }
}
