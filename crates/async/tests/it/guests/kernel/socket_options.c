// The socket options whose value depends on a connection or is no number, and the effects of the rarer ones.
#include "loopback.h"
#include <netinet/tcp.h>

#define SET(fd, level, name, value) setsockopt(fd, level, name, &(int){value}, sizeof(int))
#define GET(fd, level, name) ({ int value_ = -9; WORKS(getsockopt(fd, level, name, &value_, &(socklen_t){4})); value_; })

static char bytes[4 * PAGE];

static int listening(void) {
    int fd = bound(AF_INET, SOCK_STREAM);
    WORKS(listen(fd, 4));
    return fd;
}

// py-amqp does so on each connection. Over loopback, Linux can report a larger segment than it accepts, so the test chooses one.
static void a_connection_takes_back_what_it_reports(void) {
    int names[] = {TCP_CORK, TCP_DEFER_ACCEPT, TCP_KEEPCNT, TCP_KEEPIDLE, TCP_KEEPINTVL, TCP_LINGER2, TCP_MAXSEG,
                   TCP_NODELAY, TCP_QUICKACK, TCP_SYNCNT, TCP_USER_TIMEOUT, TCP_WINDOW_CLAMP};
    union address to = address_of(listening());
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    WORKS(SET(fd, IPPROTO_TCP, TCP_MAXSEG, 1000));
    WORKS(connect(fd, &to.any, sizeof to));
    for (size_t index = 0; index < sizeof names / sizeof *names; index++) {
        int value = GET(fd, IPPROTO_TCP, names[index]);
        WORKS(SET(fd, IPPROTO_TCP, names[index], value));
        EQUALS(GET(fd, IPPROTO_TCP, names[index]), value);
    }
    // A sysctl decides whether timestamps take 12 bytes.
    int len = GET(fd, IPPROTO_TCP, TCP_MAXSEG);
    HOLDS(len == 988 || len == 1000);
    FAILS(SET(fd, IPPROTO_TCP, TCP_WINDOW_CLAMP, 0), EINVAL);
}

static void a_clamp_does_not_bound_the_unread_bytes(void) {
    int listener = listening();
    WORKS(SET(listener, IPPROTO_TCP, TCP_WINDOW_CLAMP, 5000));
    int client = connected(SOCK_STREAM, listener), server = WORKS(accept(listener, NULL, NULL));
    EQUALS(GET(server, IPPROTO_TCP, TCP_WINDOW_CLAMP), 5000);
    EQUALS(send(client, bytes, 12000, 0), 12000);
    int waiting = 0;
    for (int round = 0; round < 5000 && waiting < 12000; round++, settle()) WORKS(ioctl(server, FIONREAD, &waiting));
    EQUALS(waiting, 12000);
}

static void a_closed_socket_waits_for_the_fin_unless_told_otherwise(void) {
    int listener = listening();
    for (int seconds = 5; seconds >= -1; seconds -= 6) {
        int client = connected(SOCK_STREAM, listener), server = WORKS(accept(listener, NULL, NULL));
        WORKS(SET(client, IPPROTO_TCP, TCP_LINGER2, seconds));
        close(client);
        EQUALS(awaited(server, seconds < 0 ? POLLHUP : POLLRDHUP) & POLLHUP, seconds < 0 ? POLLHUP : 0);
    }
}

static void a_connection_inherits_the_congestion_control(void) {
    int listener = listening();
    FAILS(setsockopt(listener, IPPROTO_TCP, TCP_CONGESTION, "", 0), EINVAL);
    FAILS(setsockopt(listener, IPPROTO_TCP, TCP_CONGESTION, "no", 2), ENOENT);
    WORKS(setsockopt(listener, IPPROTO_TCP, TCP_CONGESTION, "reno", 4));
    connected(SOCK_STREAM, listener);
    socklen_t len = 99;
    WORKS(getsockopt(accept(listener, NULL, NULL), IPPROTO_TCP, TCP_CONGESTION, bytes, &len));
    EQUALS(len, 16);
    SAME_TEXT(bytes, "reno");
}

// OpenSSH reads the options of each connection.
static void no_device_and_no_header_options_are_set(void) {
    int fd = socket(AF_INET, SOCK_STREAM, 0), names[][2] = {{SOL_SOCKET, SO_BINDTODEVICE}, {IPPROTO_IP, IP_OPTIONS}};
    for (int index = 0; index < 2; index++) {
        socklen_t len = 99;
        WORKS(setsockopt(fd, names[index][0], names[index][1], "", 0));
        WORKS(getsockopt(fd, names[index][0], names[index][1], bytes, &len));
        EQUALS(len, 0);
    }
}

static void a_lower_mtu_bounds_datagrams_that_must_stay_whole(void) {
    int server = bound(AF_INET6, SOCK_DGRAM);
    if (server < 0) return;
    int client = connected(SOCK_DGRAM, server);
    WORKS(SET(client, IPPROTO_IPV6, IPV6_MTU, 1280));
    EQUALS(send(client, bytes, 1233, 0), 1233);
    WORKS(SET(client, IPPROTO_IPV6, IPV6_DONTFRAG, 1));
    EQUALS(send(client, bytes, 1232, 0), 1232);
    FAILS(send(client, bytes, 1233, 0), EMSGSIZE);
}

int main(int count, char **arguments) {
    begin();
    RUN(a_connection_takes_back_what_it_reports);
    RUN(a_clamp_does_not_bound_the_unread_bytes);
    RUN(a_closed_socket_waits_for_the_fin_unless_told_otherwise);
    RUN(a_connection_inherits_the_congestion_control);
    RUN(no_device_and_no_header_options_are_set);
    RUN(a_lower_mtu_bounds_datagrams_that_must_stay_whole);
    return finish(count, arguments);
}
