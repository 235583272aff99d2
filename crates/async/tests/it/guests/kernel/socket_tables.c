// The tables of sockets, in `/proc/net` and by sock_diag. The real machine has other sockets too.
#include "loopback.h"
#include <linux/inet_diag.h>
#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <linux/unix_diag.h>
#include <netinet/tcp.h>
#include <stddef.h>
#include <sys/un.h>

// Returns the first line of a table that contains a text, from there on.
static char *line_with(const char *table, const char *text) {
    FILE *file = fopen(format("/proc/net/%s", table), "r");
    char *line = NULL, *found = NULL;
    while (!found && getline(&line, &(size_t){0}, file) > 0) found = strstr(line, text), line = NULL;
    fclose(file);
    return found ? found : "";
}

// Returns the state, the queue of input, the kind of timer, and the inode.
static char *row(const char *table, int local, int peer) {
    int is_v6 = strchr(table, '6') != NULL;
    const char *host = is_v6 ? "00000000000000000000000001000000" : "0100007F";
    char *ends = format(": %s:%04X %s:%04X ", host, local, peer ? host : repeated('0', is_v6 ? 32 : 8), peer);
    char *line = line_with(table, ends);
    unsigned state, input, timer, user;
    unsigned long inode;
    if (!*line || sscanf(line + strlen(ends), "%x %*x:%x %x:%*x %*x %u %*u %lu", &state, &input, &timer, &user, &inode) != 5)
        return "none";
    if (inode) EQUALS(user, geteuid());
    return format("%u %u %u %lu", state, *table == 'u' ? input > 0 : input, timer, inode);
}

#define ROW(state, input, timer, inode) format("%u %u %u %lu", state, input, timer, (unsigned long)(inode))
#define INODE(fd) FSTAT(fd).st_ino

static void follow_a_connection(int family, const char *table) {
    int listener = bound(family, SOCK_STREAM);
    if (listener < 0) return;
    int port = port_of(listener);
    SAME_TEXT(row(table, port, 0), "none");
    WORKS(listen(listener, 5));
    int client = connected(SOCK_STREAM, listener), own = port_of(client);
    EQUALS(awaited(listener, POLLIN), POLLIN);
    SAME_TEXT(row(table, port, 0), ROW(TCP_LISTEN, 1, 0, INODE(listener)));
    SAME_TEXT(row(table, port, own), ROW(TCP_ESTABLISHED, 0, 0, 0));
    int server = accept(listener, NULL, NULL);
    WORKS(setsockopt(client, SOL_SOCKET, SO_KEEPALIVE, &(int){1}, sizeof(int)));
    SAME_TEXT(row(table, own, port), ROW(TCP_ESTABLISHED, 0, 2, INODE(client)));
    WRITES(client, "abc");
    EQUALS(awaited(server, POLLIN), POLLIN);
    SAME_TEXT(row(table, port, own), ROW(TCP_ESTABLISHED, 3, 0, INODE(server)));
    READS(server, "abc");
    WORKS(shutdown(client, SHUT_WR));
    READS(server, "");
    SAME_TEXT(row(table, port, own), ROW(TCP_CLOSE_WAIT, 0, 0, INODE(server)));
    close(server);
    READS(client, "");
    close(client);
    SAME_TEXT(row(table, own, port), ROW(TCP_TIME_WAIT, 0, 3, 0));
}

static void follow_datagrams(int family, const char *table) {
    int server = bound(family, SOCK_DGRAM);
    if (server < 0) return;
    int client = connected(SOCK_DGRAM, server);
    WRITES(client, "abc");
    EQUALS(awaited(server, POLLIN), POLLIN);
    SAME_TEXT(row(table, port_of(server), 0), ROW(TCP_CLOSE, 1, 0, INODE(server)));
    SAME_TEXT(row(table, port_of(client), port_of(server)), ROW(TCP_ESTABLISHED, 0, 0, INODE(client)));
}

static void proc_lists_tcp_and_udp(void) {
    follow_a_connection(AF_INET, "tcp");
    follow_a_connection(AF_INET6, "tcp6");
    follow_datagrams(AF_INET, "udp");
    follow_datagrams(AF_INET6, "udp6");
    const char *heading = "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode";
    SAME_TEXT(line_with("tcp", heading), format("%-149s\n", heading));
    SAME_TEXT(line_with("raw", heading), format("%s ref pointer drops\n", heading));
}

static int unix_listener(const char *name, size_t len) {
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    memcpy(address.sun_path, name, len);
    int fd = socket(AF_UNIX, SOCK_STREAM, 0);
    WORKS(bind(fd, (struct sockaddr *)&address, offsetof(struct sockaddr_un, sun_path) + len));
    WORKS(listen(fd, 3));
    return fd;
}

static void proc_lists_unix_sockets(void) {
    char *name = format("%c%s", 0, scratch);
    char *lines[] = {
        format(" 00010000 0001 01 %5lu path\n", INODE(unix_listener("path", 5))),
        format(" 00010000 0001 01 %5lu @%s\n", INODE(unix_listener(name, 1 + strlen(scratch))), scratch),
        format(" 00000000 0002 03 %5lu\n", INODE(new_sockets(SOCK_DGRAM).reader)),
        format(" 00000000 0005 01 %5lu\n", INODE(socket(AF_UNIX, SOCK_SEQPACKET, 0))),
    };
    for (int index = 0; index < 4; index++) SAME_TEXT(line_with("unix", lines[index]), lines[index]);
}

static struct nlmsghdr *answers[256];

// Returns the number of answers, or the negative error. Each datagram must fit into a page.
static int ask(int flags, const void *body, size_t len) {
    struct nlmsghdr *request = calloc(1, NLMSG_SPACE(len));
    *request = (struct nlmsghdr){NLMSG_LENGTH(len), SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST | flags, 7, 0};
    memcpy(NLMSG_DATA(request), body, len);
    int fd = WORKS(socket(AF_NETLINK, SOCK_RAW, NETLINK_SOCK_DIAG)), count = 0;
    WORKS(send(fd, request, request->nlmsg_len, 0));
    for (;;) {
        struct nlmsghdr *next = malloc(PAGE);
        int left = WORKS(recv(fd, next, PAGE, MSG_TRUNC));
        if (!HOLDS(left > 0 && left <= PAGE)) return -1;
        for (; NLMSG_OK(next, (unsigned)left) && count < 256; next = NLMSG_NEXT(next, left)) {
            EQUALS(next->nlmsg_seq, 7);
            if (next->nlmsg_type != SOCK_DIAG_BY_FAMILY) return *(int *)NLMSG_DATA(next) ?: count;
            answers[count++] = next;
            if (!(next->nlmsg_flags & NLM_F_MULTI)) return count;
        }
    }
}

static int is_simulated;

// A real kernel may lack the modules.
static int has_diagnostics(int family) {
    struct inet_diag_req_v2 request = {.sdiag_family = family, .sdiag_protocol = family == AF_UNIX ? 0 : IPPROTO_TCP};
    return ask(NLM_F_DUMP, &request, sizeof request) != -ENOENT || is_simulated;
}

static void netlink_lists_tcp(void) {
    if (!has_diagnostics(AF_INET)) return;
    int listener = bound(AF_INET, SOCK_STREAM), port = port_of(listener), last = -1;
    WORKS(listen(listener, 90));
    for (int count = 0; count < 60; count++) last = connected(SOCK_STREAM, listener), accept(listener, NULL, NULL);
    struct {
        struct inet_diag_req_v2 request;
        struct rtattr attribute;
        struct inet_diag_bc_op operation;
        struct inet_diag_hostcond condition;
        in_addr_t network;
    } filtered = {
        {AF_INET, IPPROTO_TCP, 0, 0, 1 << TCP_LISTEN, {.idiag_sport = htons(port)}},
        {20, INET_DIAG_REQ_BYTECODE}, {INET_DIAG_BC_D_COND, 16, 20}, {AF_INET, 9, port}, inet_addr("127.1.0.0"),
    };
    struct inet_diag_req_v2 *request = &filtered.request;
    if (EQUALS(ask(NLM_F_DUMP, request, sizeof *request), 1) != 1) return;
    struct inet_diag_msg *found = NLMSG_DATA(answers[0]);
    EQUALS(found->idiag_inode, INODE(listener));
    EQUALS(found->idiag_uid, geteuid());
    EQUALS(found->idiag_wqueue, 90);
    EQUALS(found->id.idiag_src[0], htonl(INADDR_LOOPBACK));

    request->idiag_states = 1 << TCP_ESTABLISHED, request->id.idiag_sport = 0;
    EQUALS(ask(NLM_F_DUMP, &filtered, sizeof filtered), 60);
    // `ss -a` asks for MPTCP like this. A kernel that lacks it answers with an error.
    struct {
        __typeof__(filtered) start;
        struct rtattr attribute;
        int protocol;
    } multipath = {filtered, {8, INET_DIAG_REQ_PROTOCOL}, 262};
    EQUALS(ask(NLM_F_DUMP, &multipath, sizeof multipath) ?: -ENOENT, -ENOENT);
    filtered.condition.prefix_len = 16;
    EQUALS(ask(NLM_F_DUMP, &filtered, sizeof filtered), 0);

    in_addr_t host = htonl(INADDR_LOOPBACK);
    request->id = (struct inet_diag_sockid){htons(port_of(last)), htons(port), {host}, {host}, 0, {-1, -1}};
    EQUALS(ask(0, request, sizeof *request), 1);
    EQUALS(((struct inet_diag_msg *)NLMSG_DATA(answers[0]))->idiag_inode, INODE(last));
    request->id.idiag_dst[0] = inet_addr("127.0.0.2");
    EQUALS(ask(0, request, sizeof *request), -ENOENT);
    EQUALS(ask(NLM_F_DUMP, request, 8), -EINVAL);
}

static void *attribute_of(int fd, int shown, int kind) {
    struct unix_diag_req request = {.sdiag_family = AF_UNIX, .udiag_ino = INODE(fd), .udiag_show = shown, .udiag_cookie = {-1, -1}};
    if (EQUALS(ask(0, &request, sizeof request), 1) == 1) {
        struct rtattr *next = (struct rtattr *)((struct unix_diag_msg *)NLMSG_DATA(answers[0]) + 1);
        for (int left = NLMSG_PAYLOAD(answers[0], sizeof(struct unix_diag_msg)); RTA_OK(next, left); next = RTA_NEXT(next, left))
            if (next->rta_type == kind) return RTA_DATA(next);
    }
    return calloc(1, 16);
}

static void netlink_describes_unix_sockets(void) {
    if (!has_diagnostics(AF_UNIX)) return;
    int listener = unix_listener("path", 5);
    struct ends ends = new_sockets(SOCK_STREAM);
    WRITES(ends.writer, "abc");
    WORKS(shutdown(ends.reader, SHUT_WR));
    SAME_TEXT(attribute_of(listener, UDIAG_SHOW_NAME, UNIX_DIAG_NAME), "path");
    SAME_TEXT(attribute_of(listener, 0, UNIX_DIAG_NAME), "");
    EQUALS(((int *)attribute_of(listener, UDIAG_SHOW_RQLEN, UNIX_DIAG_RQLEN))[1], 3);
    EQUALS(*(int *)attribute_of(ends.reader, UDIAG_SHOW_RQLEN, UNIX_DIAG_RQLEN), 3);
    EQUALS(*(unsigned *)attribute_of(ends.reader, UDIAG_SHOW_PEER, UNIX_DIAG_PEER), INODE(ends.writer));
    EQUALS(*(char *)attribute_of(ends.reader, 0, UNIX_DIAG_SHUTDOWN), 2);
}

int main(int count, char **arguments) {
    begin();
    is_simulated = has_role(arguments, "waits");
    RUN(proc_lists_tcp_and_udp);
    RUN(proc_lists_unix_sockets);
    RUN(netlink_lists_tcp);
    RUN(netlink_describes_unix_sockets);
    return finish(count, arguments);
}
