// The calls that move bytes between descriptors.
#include "check.h"
#include <netinet/in.h>
#include <sys/sendfile.h>
#include <sys/uio.h>

static int digits(void) { return open(make_file("digits", 0600, "0123456789"), O_RDONLY); }
static int output(int flags) { return open("output", O_CREAT | flags, 0600); }
static long position(int fd) { return lseek(fd, 0, SEEK_CUR); }

static void sendfile_moves_the_position_or_the_offset(void) {
    int from = digits(), to = output(O_WRONLY);
    off_t offset = 7;
    EQUALS(sendfile(to, from, NULL, 3), 3);
    EQUALS(sendfile(to, from, &offset, 99), 3);
    EQUALS(sendfile(to, from, &offset, 99), 0);
    EQUALS(sendfile(to, from, NULL, 0), 0);
    EQUALS(offset, 10);
    EQUALS(position(from), 3);
    SAME_TEXT(contents("output"), "012789");
    struct ends pipe = new_pipe(0);
    EQUALS(sendfile(pipe.writer, from, NULL, 2), 2);
    FAILS(sendfile(to, pipe.reader, &offset, 1), ESPIPE);
    FAILS(sendfile(to, pipe.reader, NULL, 1), EINVAL);
    READS(pipe.reader, "34");
    FAILS(sendfile(from, from, NULL, 1), EBADF);
    FAILS(sendfile(to, to, NULL, 1), EBADF);
    FAILS(sendfile(to, from, &(off_t){-1}, 1), EINVAL);
    FAILS(sendfile(to, from, (off_t *)8, 1), EFAULT);
    FAILS(sendfile(output(O_WRONLY | O_APPEND), from, NULL, 1), EINVAL);
}

static struct ends new_connection(void) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    int listener = socket(AF_INET, SOCK_STREAM, 0), client = socket(AF_INET, SOCK_STREAM, 0);
    WORKS(bind(listener, &address, sizeof address));
    WORKS(getsockname(listener, &address, &(socklen_t){sizeof address}));
    WORKS(listen(listener, 1));
    WORKS(setsockopt(client, SOL_SOCKET, SO_SNDBUF, &(int){100000}, sizeof(int)));
    WORKS(connect(client, &address, sizeof address));
    return (struct ends){accept(listener, NULL, NULL), client};
}

static int numbers[MIB / sizeof(int)];

static int large_file(void) {
    for (size_t index = 0; index < MIB / sizeof(int); index++) numbers[index] = index;
    int file = output(O_RDWR);
    EQUALS(pwrite(file, numbers, MIB, 0), MIB);
    return file;
}

static void expect_numbers(int socket, long size) {
    char *bytes = malloc(MIB + 1);
    EQUALS(recv(socket, bytes, MIB + 1, MSG_WAITALL), size);
    EQUALS(memcmp(bytes, numbers, size), 0);
}

static void a_blocking_sendfile_sends_everything(void) {
    int file = large_file();
    struct ends ends = new_connection();
    pid_t child = CHILD(EQUALS(sendfile(ends.writer, file, NULL, 2 * MIB), MIB));
    close(ends.writer);
    settle();
    expect_numbers(ends.reader, MIB);
    EXITS(child, 0);
    EQUALS(position(file), MIB);
}

static void a_short_sendfile_consumes_only_what_it_sent(void) {
    int file = large_file();
    struct ends ends = new_sockets(SOCK_STREAM | SOCK_NONBLOCK), pipe = new_pipe(0);
    WORKS(setsockopt(ends.writer, SOL_SOCKET, SO_SNDBUF, &(int){20000}, sizeof(int)));
    long sent = AT_LEAST(sendfile(ends.writer, file, NULL, MIB), 1);
    FAILS(sendfile(ends.writer, file, NULL, MIB), EAGAIN);
    expect_numbers(ends.reader, sent);
    close(ends.reader);
    block(SIGPIPE);
    FAILS(sendfile(ends.writer, file, NULL, 1), EPIPE);
    HOLDS(is_pending(SIGPIPE));
    EQUALS(position(file), sent);
    // Even a blocking pipe is filled only once.
    EQUALS(sendfile(pipe.writer, file, &(off_t){0}, MIB), fcntl(pipe.writer, F_GETPIPE_SZ));
    FAILS(splice(file, NULL, pipe.writer, NULL, 1, SPLICE_F_NONBLOCK), EAGAIN);
}

static void splice_needs_a_pipe_on_one_side(void) {
    int from = digits(), to = output(O_WRONLY);
    struct ends pipe = new_pipe(0);
    off_t offset = 8;
    FAILS(splice(pipe.reader, NULL, to, NULL, 1, SPLICE_F_NONBLOCK), EAGAIN);
    EQUALS(splice(from, &offset, pipe.writer, NULL, 99, 0), 2);
    EQUALS(offset, 10);
    EQUALS(splice(from, NULL, pipe.writer, NULL, 3, SPLICE_F_MOVE), 3);
    EQUALS(position(from), 3);
    FAILS(splice(from, NULL, to, NULL, 1, 0), EINVAL);
    FAILS(splice(pipe.reader, &offset, to, NULL, 1, 0), ESPIPE);
    FAILS(splice(pipe.reader, NULL, pipe.writer, NULL, 1, 0), EINVAL);
    FAILS(splice(pipe.reader, NULL, from, NULL, 1, 0), EBADF);
    FAILS(splice(pipe.reader, NULL, to, NULL, 1, 0x100), EINVAL);
    FAILS(splice(pipe.reader, NULL, output(O_WRONLY | O_APPEND), NULL, 1, 0), EINVAL);
    EQUALS(splice(pipe.reader, NULL, to, NULL, 3, 0), 3);
    EQUALS(splice(pipe.reader, NULL, to, &(off_t){2}, 99, 0), 2);
    EQUALS(position(to), 3);
    SAME_TEXT(contents("output"), "8912");
    close(pipe.writer);
    EQUALS(splice(pipe.reader, NULL, to, NULL, 1, 0), 0);
}

static void forward(int from, int to) {
    struct ends pipe = new_pipe(0);
    for (long size; (size = WORKS(splice(from, NULL, pipe.writer, NULL, MIB, 0))) > 0;)
        EQUALS(splice(pipe.reader, NULL, to, NULL, size, 0), size);
    WORKS(shutdown(to, SHUT_WR));
}

static void a_proxy_splices_between_sockets(void) {
    int file = large_file();
    struct ends front = new_connection(), back = new_sockets(SOCK_STREAM);
    pid_t proxy = CHILD(forward(front.reader, back.writer)), source = CHILD(settle(); forward(file, front.writer));
    expect_numbers(back.reader, MIB);
    EXITS(proxy, 0);
    EXITS(source, 0);
}

static void tee_copies_and_vmsplice_uses_memory(void) {
    struct ends first = new_pipe(0), second = new_pipe(0);
    struct iovec parts[] = {{"ab", 2}, {"cd", 2}};
    FAILS(tee(first.reader, second.writer, 9, SPLICE_F_NONBLOCK), EAGAIN);
    pid_t child = CHILD(settle(); EQUALS(vmsplice(first.writer, parts, 2, 0), 4));
    EQUALS(tee(first.reader, second.writer, 3, 0), 3);
    EXITS(child, 0);
    FAILS(tee(first.reader, first.writer, 1, 0), EINVAL);
    FAILS(tee(first.reader, output(O_WRONLY), 1, 0), EINVAL);
    FAILS(vmsplice(output(O_WRONLY), parts, 2, 0), EBADF);
    EQUALS(splice(first.reader, NULL, second.writer, NULL, 9, 0), 4);
    char text[10] = "";
    EQUALS(vmsplice(second.reader, &((struct iovec){text, 9}), 1, 0), 7);
    SAME_TEXT(text, "abcabcd");
    close(first.writer);
    EQUALS(tee(first.reader, second.writer, 9, 0), 0);
}

static void copy_file_range_takes_only_regular_files(void) {
    int from = digits(), to = output(O_RDWR);
    off_t source = 7, target = 3;
    EQUALS(copy_file_range(from, NULL, to, NULL, 4, 0), 4);
    EQUALS(copy_file_range(from, &source, to, &target, SSIZE_MAX / 2, 0), 3);
    EQUALS(copy_file_range(from, &source, to, &target, 99, 0), 0);
    HOLDS(source == 10 && target == 6 && position(from) == 4 && position(to) == 4);
    EQUALS(copy_file_range(to, &(off_t){0}, to, &target, 2, 0), 2);
    SAME_TEXT(contents("output"), "01278901");
    FAILS(copy_file_range(to, &(off_t){0}, to, &(off_t){1}, 2, 0), EINVAL);
    FAILS(copy_file_range(from, NULL, to, NULL, 1, 1), EINVAL);
    FAILS(copy_file_range(from, NULL, new_pipe(0).writer, NULL, 1, 0), EINVAL);
    FAILS(copy_file_range(open(".", O_RDONLY), NULL, to, NULL, 1, 0), EISDIR);
    FAILS(copy_file_range(to, NULL, from, NULL, 1, 0), EBADF);
    FAILS(copy_file_range(from, NULL, output(O_WRONLY | O_APPEND), NULL, 1, 0), EBADF);
}

int main(int count, char **arguments) {
    begin();
    RUN(sendfile_moves_the_position_or_the_offset);
    RUN(a_blocking_sendfile_sends_everything);
    RUN(a_short_sendfile_consumes_only_what_it_sent);
    RUN(splice_needs_a_pipe_on_one_side);
    RUN(a_proxy_splices_between_sockets);
    RUN(tee_copies_and_vmsplice_uses_memory);
    RUN(copy_file_range_takes_only_regular_files);
    return finish(count, arguments);
}
