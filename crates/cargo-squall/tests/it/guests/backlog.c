// Prints how many connections wait at a socket that listens with a backlog of 100.
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>

int main(void) {
    struct sockaddr_un address = {AF_UNIX, "\0backlog"};
    int listener = socket(AF_UNIX, SOCK_STREAM, 0), count = 0;
    if (bind(listener, (void *)&address, sizeof address) || listen(listener, 100)) return 1;
    while (connect(socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0), (void *)&address, sizeof address) == 0) count++;
    printf("%d wait\n", count);
}
