// The rarer flags and requests of sockets.
#include "loopback.h"
#include <linux/sockios.h>
#include <net/if.h>

static char byte;

static void no_urgent_byte_has_arrived(void) {
    int listener = bound(AF_INET, SOCK_STREAM), mark = -1;
    WORKS(listen(listener, 1));
    int client = connected(SOCK_STREAM, listener);
    FAILS(recv(client, &byte, 1, MSG_OOB), EINVAL);
    FAILS(recv(listener, &byte, 1, MSG_OOB), ENOTCONN);
    FAILS(recv(new_sockets(SOCK_DGRAM).reader, &byte, 1, MSG_OOB), EOPNOTSUPP);
    FAILS(recv(bound(AF_INET, SOCK_DGRAM), &byte, 1, MSG_OOB | MSG_DONTWAIT), EAGAIN);
    WORKS(ioctl(client, SIOCATMARK, &mark));
    int unsent = -1;
    WORKS(ioctl(client, SIOCOUTQNSD, &unsent));
    EQUALS(unsent, 0);
    FAILS(ioctl(bound(AF_INET, SOCK_DGRAM), SIOCOUTQNSD, &(struct ifreq){0}), ENOTTY);
    EQUALS(mark, 0);
    FAILS(ioctl(bound(AF_INET, SOCK_DGRAM), SIOCATMARK, &(struct ifreq){0}), ENOTTY);
}

static void parts_form_one_datagram_for_the_first_address(void) {
    int server = bound(AF_INET, SOCK_DGRAM), client = bound(AF_INET, SOCK_DGRAM);
    union address to = address_of(server), other = address_of(client);
    EQUALS(sendto(client, "ab", 2, MSG_MORE, &to.any, sizeof to), 2);
    EQUALS(send(client, "c", 1, MSG_MORE), 1);
    FAILS(recv(server, &byte, 1, MSG_DONTWAIT), EAGAIN);
    EQUALS(sendto(client, "d", 1, 0, &other.any, sizeof other), 1);
    READS(server, "abcd");
    // An error discards the earlier parts.
    EQUALS(sendto(client, repeated('x', 60000), 60000, MSG_MORE, &to.any, sizeof to), 60000);
    FAILS(send(client, repeated('x', 6000), 6000, 0), EMSGSIZE);
    EQUALS(sendto(client, "e", 1, 0, &to.any, sizeof to), 1);
    READS(server, "e");
}

static void bad_arguments_come_before_missing_privileges(void) {
    drop_root();
    int fd = socket(AF_INET, SOCK_DGRAM, 0);
    FAILS(socket(AF_INET, SOCK_RAW, 0), EPROTONOSUPPORT);
    FAILS(socket(AF_INET, SOCK_RAW, IPPROTO_ICMP), EPERM);
    FAILS(ioctl(fd, SIOCSIFFLAGS, NULL), EFAULT);
    FAILS(setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &byte, 1), EINVAL);
    FAILS(setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &(int){MIB}, sizeof(int)), EPERM);
}

int main(int count, char **arguments) {
    begin();
    RUN(no_urgent_byte_has_arrived);
    RUN(parts_form_one_datagram_for_the_first_address);
    RUN(bad_arguments_come_before_missing_privileges);
    return finish(count, arguments);
}
