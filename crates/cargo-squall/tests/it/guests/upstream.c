// Prints the number of addresses of a name whenever it changes. With a second argument it needs the name once, and then listens.
#include <netdb.h>
#include <stdio.h>
#include <unistd.h>

static int addresses(const char *name) {
    struct addrinfo *list, hints = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM};
    int count = 0;
    if (getaddrinfo(name, NULL, &hints, &list)) return 0;
    for (struct addrinfo *entry = list; entry; entry = entry->ai_next) count++;
    freeaddrinfo(list);
    return count;
}

int main(int count, char **arguments) {
    if (count > 2) return addresses(arguments[1]) != 2 || listen(socket(AF_INET, SOCK_STREAM, 0), 1) || pause();
    for (int last = -1, now;; last = now, usleep(100000))
        if ((now = addresses(arguments[1])) != last) dprintf(1, "addresses: %d\n", now);
}
