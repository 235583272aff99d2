// Forces both buffers of a socket to 8 MiB, and prints the error and the size of each.
#include <errno.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

static void force(const char *name, int forced, int usual) {
    int fd = socket(AF_INET, SOCK_DGRAM, 0), size = 8 << 20;
    int error = setsockopt(fd, SOL_SOCKET, forced, &size, sizeof size) ? errno : 0;
    getsockopt(fd, SOL_SOCKET, usual, &size, &(socklen_t){sizeof size});
    dprintf(1, "%s: error %d, %d bytes\n", name, error, size);
}

int main(void) {
    force("receive", SO_RCVBUFFORCE, SO_RCVBUF);
    force("send", SO_SNDBUFFORCE, SO_SNDBUF);
    pause();
}
