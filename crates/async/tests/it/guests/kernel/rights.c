// Descriptors and credentials in the messages of Unix sockets.
#include "check.h"
#include <sys/un.h>

enum { ROOM = 128 };

struct message {
    char text[16];
    int flags, fd_count, fds[8];
    struct ucred sender;
};

static long send_control(int socket, char *text, int type, const void *data, size_t size) {
    struct cmsghdr *control = calloc(1, CMSG_SPACE(size));
    *control = (struct cmsghdr){.cmsg_len = CMSG_LEN(size), .cmsg_level = SOL_SOCKET, .cmsg_type = type};
    memcpy(CMSG_DATA(control), data, size);
    struct iovec part = {text, strlen(text)};
    struct msghdr head = {.msg_iov = &part, .msg_iovlen = 1, .msg_control = control};
    head.msg_controllen = CMSG_SPACE(size);
    return sendmsg(socket, &head, MSG_NOSIGNAL);
}

static long send_fd(int socket, char *text, int fd) { return send_control(socket, text, SCM_RIGHTS, &fd, sizeof fd); }

static struct message receive(int socket, size_t size, size_t room, int flags) {
    struct message got = {.fds = {-1}};
    struct iovec part = {got.text, size};
    struct msghdr head = {.msg_iov = &part, .msg_iovlen = 1, .msg_control = calloc(1, ROOM), .msg_controllen = room};
    WORKS(recvmsg(socket, &head, flags));
    got.flags = head.msg_flags;
    for (struct cmsghdr *control = CMSG_FIRSTHDR(&head); control; control = CMSG_NXTHDR(&head, control)) {
        if (control->cmsg_type == SCM_CREDENTIALS) memcpy(&got.sender, CMSG_DATA(control), sizeof got.sender);
        if (control->cmsg_type != SCM_RIGHTS) continue;
        got.fd_count = (control->cmsg_len - CMSG_LEN(0)) / sizeof(int);
        memcpy(got.fds, CMSG_DATA(control), got.fd_count * sizeof(int));
    }
    return got;
}

#define RECEIVES(call, bytes, count) \
    ({ struct message next = call; SAME_TEXT(next.text, bytes); EQUALS(next.fd_count, count); next; })

// Sends the only writer of a pipe. The returned reader shows when it is closed.
static int send_writer(int socket) {
    struct ends pipe = new_pipe(0);
    EQUALS(send_fd(socket, "w", pipe.writer), 1);
    close(pipe.writer);
    EQUALS(polled(pipe.reader, 0), 0);
    return pipe.reader;
}

static void check_passing(int type) {
    struct ends ends = new_sockets(type);
    int file = open(make_file("file", 0600, "text"), O_RDONLY | O_CLOEXEC);
    EQUALS(send_fd(ends.writer, "a", file), 1);
    int peeked = RECEIVES(receive(ends.reader, 9, ROOM, MSG_PEEK), "a", 1).fds[0];
    int taken = RECEIVES(receive(ends.reader, 9, ROOM, MSG_CMSG_CLOEXEC), "a", 1).fds[0];
    EQUALS(fcntl(peeked, F_GETFD), 0);
    EQUALS(fcntl(taken, F_GETFD), FD_CLOEXEC);
    READS(taken, "text");
    EQUALS(lseek(file, 0, SEEK_CUR), 4);
    EQUALS(send_control(ends.writer, "b", SCM_RIGHTS, (int[]){file, file, file}, 12), 1);
    EQUALS(RECEIVES(receive(ends.reader, 9, CMSG_LEN(4), MSG_PEEK), "b", 1).flags, MSG_CTRUNC);
    // The padding has room for a second descriptor.
    EQUALS(RECEIVES(receive(ends.reader, 9, CMSG_SPACE(4), 0), "b", 2).flags, MSG_CTRUNC);
    EQUALS(send_fd(ends.writer, "", file), 0);
    if (type != SOCK_STREAM) RECEIVES(receive(ends.reader, 9, ROOM, MSG_DONTWAIT), "", 1);
    EQUALS(polled(ends.reader, 0), POLLOUT);

    int witness = send_writer(ends.writer);
    READS(ends.reader, "w");
    EQUALS(polled(witness, 0), POLLHUP);
    witness = send_writer(ends.writer);
    EQUALS(RECEIVES(receive(ends.reader, 9, 0, 0), "w", 0).flags, MSG_CTRUNC);
    EQUALS(polled(witness, 0), POLLHUP);
    witness = send_writer(ends.writer);
    close(ends.reader);
    EQUALS(polled(witness, 0), POLLHUP);
}

static void streams_pass_descriptors(void) { check_passing(SOCK_STREAM); }
static void datagrams_pass_descriptors(void) { check_passing(SOCK_DGRAM); }
static void packets_pass_descriptors(void) { check_passing(SOCK_SEQPACKET); }

static void a_read_of_a_stream_ends_after_descriptors(void) {
    struct ends ends = new_sockets(SOCK_STREAM | SOCK_NONBLOCK);
    WRITES(ends.writer, "ab");
    EQUALS(send_fd(ends.writer, "cd", 1), 2);
    EQUALS(send_fd(ends.writer, "ef", 1), 2);
    WRITES(ends.writer, "gh");
    close(ends.writer);
    RECEIVES(receive(ends.reader, 9, ROOM, 0), "abcd", 1);
    RECEIVES(receive(ends.reader, 1, ROOM, 0), "e", 1);
    RECEIVES(receive(ends.reader, 9, ROOM, 0), "fgh", 0);
}

static void a_bad_message_sends_nothing(void) {
    struct ends ends = new_sockets(SOCK_STREAM);
    FAILS(send_control(ends.writer, "a", SCM_RIGHTS, (int[]){1, 999}, 8), EBADF);
    FAILS(send_control(ends.writer, "a", SCM_RIGHTS, (int[254]){0}, 254 * 4), EINVAL);
    FAILS(send_control(ends.writer, "a", 999, "data", 4), EINVAL);
    FAILS(send_control(ends.writer, "a", SCM_CREDENTIALS, "data", 4), EINVAL);
    EQUALS(polled(ends.reader, 0), POLLOUT);
}

static void a_full_table_loses_the_descriptor(void) {
    struct ends ends = new_sockets(SOCK_STREAM);
    int witness = send_writer(ends.writer);
    set_soft_limit(RLIMIT_NOFILE, 3);
    EQUALS(RECEIVES(receive(ends.reader, 9, ROOM, 0), "w", 0).flags, MSG_CTRUNC);
    EQUALS(polled(witness, 0), POLLHUP);
}

static pid_t peer_of(int socket) {
    struct ucred peer = {0};
    WORKS(getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){sizeof peer}));
    EQUALS(peer.uid, peer.pid ? geteuid() : -1u);
    EQUALS(peer.gid, peer.pid ? getegid() : -1u);
    return peer.pid;
}

static void serve_from(int channel) {
    EQUALS(peer_of(channel), getppid());
    int connection = WORKS(accept(receive(channel, 9, ROOM, 0).fds[0], NULL, NULL));
    dprintf(connection, "%d", peer_of(connection));
}

static void a_child_accepts_on_a_passed_listener(void) {
    struct ends ends = new_sockets(SOCK_STREAM);
    pid_t worker = CHILD(serve_from(ends.reader));
    struct sockaddr_un address = {AF_UNIX, "socket"};
    int listener = socket(AF_UNIX, SOCK_STREAM, 0), client = socket(AF_UNIX, SOCK_STREAM, 0);
    WORKS(bind(listener, &address, sizeof address));
    WORKS(listen(listener, 1));
    EQUALS(send_fd(ends.writer, "l", listener), 1);
    close(listener);
    EQUALS(peer_of(client), 0);
    pid_t caller = CHILD(WORKS(connect(client, &address, sizeof address)));
    EXITS(caller, 0);
    // The peers are those that called `connect` and `listen`.
    READS(client, format("%d", caller));
    EQUALS(peer_of(client), getpid());
    EXITS(worker, 0);
}

static void check_credentials(int type) {
    drop_root();
    struct ends ends = new_sockets(type);
    struct ucred own = {getpid(), getuid(), getgid()}, root = {getpid(), 0, 0};
    FAILS(send_control(ends.writer, "a", SCM_CREDENTIALS, &root, sizeof root), EPERM);
    IN_CHILD(FAILS(send_control(ends.writer, "a", SCM_CREDENTIALS, &own, sizeof own), EPERM));
    EQUALS(send_control(ends.writer, "a", SCM_CREDENTIALS, &own, sizeof own), 1);
    EQUALS(receive(ends.reader, 9, ROOM, 0).sender.pid, 0);
    WORKS(setsockopt(ends.reader, SOL_SOCKET, SO_PASSCRED, &(int){1}, sizeof(int)));
    pid_t child = CHILD(WRITES(ends.writer, "b"));
    EXITS(child, 0);
    EQUALS(send_fd(ends.writer, "c", 1), 1);
    EQUALS(RECEIVES(receive(ends.reader, 9, ROOM, 0), "b", 0).sender.pid, child);
    struct ucred sender = RECEIVES(receive(ends.reader, 9, ROOM, MSG_DONTWAIT), "c", 1).sender;
    EQUALS(memcmp(&sender, &own, sizeof own), 0);
}

static void streams_name_each_sender(void) { check_credentials(SOCK_STREAM); }
static void datagrams_name_each_sender(void) { check_credentials(SOCK_DGRAM); }

int main(int count, char **arguments) {
    begin();
    RUN(streams_pass_descriptors);
    RUN(datagrams_pass_descriptors);
    RUN(packets_pass_descriptors);
    RUN(a_read_of_a_stream_ends_after_descriptors);
    RUN(a_bad_message_sends_nothing);
    RUN(a_full_table_loses_the_descriptor);
    RUN(a_child_accepts_on_a_passed_listener);
    RUN(streams_name_each_sender);
    RUN(datagrams_name_each_sender);
    return finish(count, arguments);
}
