// Sockets on the loopback interface.
#pragma once
#include "check.h"
#include <arpa/inet.h>

union address {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

static inline union address address_of(int fd) {
    union address address = {0};
    WORKS(getsockname(fd, &address.any, &(socklen_t){sizeof address}));
    return address;
}

static inline int port_of(int fd) { return ntohs(address_of(fd).v4.sin_port); }

// Returns a socket with a free port of 127.0.0.1 or ::1, or -1 if the machine lacks that address.
static inline int bound(int family, int type) {
    union address address = {.v4 = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {0}}};
    if (family == AF_INET6) address = (union address){.v6 = {AF_INET6, 0, 0, in6addr_loopback, 0}};
    int fd = socket(family, type, 0);
    return bind(fd, &address.any, sizeof address) ? -1 : fd;
}

static inline int connected(int type, int server) {
    union address address = address_of(server);
    int fd = socket(address.any.sa_family, type, 0);
    WORKS(connect(fd, &address.any, sizeof address));
    return fd;
}

static inline int awaited(int fd, int events) {
    struct pollfd entry = {.fd = fd, .events = events};
    return poll(&entry, 1, 30000) == 1 ? entry.revents : 0;
}
