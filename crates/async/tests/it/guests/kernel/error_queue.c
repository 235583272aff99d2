// The error queue of UDP.
#include "loopback.h"
#include <linux/errqueue.h>

static struct entry {
    long len;
    int flags;
    union address to, reporter;
    struct sock_extended_err error;
    char bytes[2000];
} entry;

static void take(int fd) {
    char controls[256];
    entry = (struct entry){0};
    struct iovec into = {entry.bytes, sizeof entry.bytes};
    struct msghdr message = {&entry.to, sizeof entry.to, &into, 1, controls, sizeof controls, 0};
    EQUALS(awaited(fd, 0), POLLERR);
    if ((entry.len = WORKS(recvmsg(fd, &message, MSG_ERRQUEUE))) < 0) return;
    struct cmsghdr *control = CMSG_FIRSTHDR(&message);
    EQUALS(control->cmsg_type, entry.to.any.sa_family == AF_INET ? IP_RECVERR : IPV6_RECVERR);
    memcpy(&entry.error, CMSG_DATA(control), sizeof entry.error);
    memcpy(&entry.reporter, CMSG_DATA(control) + sizeof entry.error, control->cmsg_len - CMSG_LEN(sizeof entry.error));
    entry.flags = message.msg_flags;
}

static void ask(int fd, int family, int is_on) {
    int level = family == AF_INET ? IPPROTO_IP : IPPROTO_IPV6, name = family == AF_INET ? IP_RECVERR : IPV6_RECVERR;
    int found = -1;
    WORKS(setsockopt(fd, level, name, &is_on, sizeof is_on));
    WORKS(getsockopt(fd, level, name, &found, &(socklen_t){sizeof found}));
    EQUALS(found, is_on);
}

static void report_errors(int family) {
    int fd = bound(family, SOCK_DGRAM), closed = bound(family, SOCK_DGRAM), is_v4 = family == AF_INET;
    if (fd < 0) return;
    // It keeps its port, and refuses each other sender.
    union address to = address_of(closed);
    WORKS(connect(closed, &to.any, sizeof to));
    ask(fd, family, 1);
    FAILS(recv(fd, NULL, 0, MSG_ERRQUEUE), EAGAIN);

    WORKS(sendto(fd, repeated('x', 1500), 1500, 0, &to.any, sizeof to));
    take(fd);
    EQUALS(entry.len, is_v4 ? 520 : 1184);
    EQUALS(entry.bytes[entry.len - 1], 'x');
    EQUALS(entry.flags, MSG_ERRQUEUE);
    EQUALS(memcmp(&entry.to, &to, sizeof to), 0);
    EQUALS(entry.error.ee_errno, ECONNREFUSED);
    EQUALS(entry.error.ee_origin, is_v4 ? SO_EE_ORIGIN_ICMP : SO_EE_ORIGIN_ICMP6);
    EQUALS(entry.error.ee_code, is_v4 ? 3 : 4);
    EQUALS(entry.reporter.any.sa_family, family);
    EQUALS(polled(fd, 0), POLLOUT);

    FAILS(sendto(fd, repeated('x', 65530), 65530, 0, &to.any, sizeof to), EMSGSIZE);
    take(fd);
    EQUALS(entry.error.ee_errno, EMSGSIZE);
    EQUALS(entry.error.ee_origin, SO_EE_ORIGIN_LOCAL);
    EQUALS(entry.error.ee_info, is_v4 ? 65535 : 65536);
    EQUALS(entry.reporter.any.sa_family, AF_UNSPEC);

    // The next call fails too, although the socket has no peer. The entry stays until the option is turned off.
    WORKS(sendto(fd, "a", 1, 0, &to.any, sizeof to));
    EQUALS(awaited(fd, 0), POLLERR);
    FAILS(recv(fd, NULL, 0, MSG_DONTWAIT), ECONNREFUSED);
    EQUALS(polled(fd, 0), POLLOUT | POLLERR);
    ask(fd, family, 0);
    EQUALS(polled(fd, 0), POLLOUT);
}

static void ipv4_reports_closed_ports_and_long_datagrams(void) {
    WORKS(bound(AF_INET, SOCK_DGRAM));
    report_errors(AF_INET);
}

static void ipv6_does_so_too(void) { report_errors(AF_INET6); }

int main(int count, char **arguments) {
    begin();
    RUN(ipv4_reports_closed_ports_and_long_datagrams);
    RUN(ipv6_does_so_too);
    return finish(count, arguments);
}
