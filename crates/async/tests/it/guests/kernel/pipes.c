// Named pipes, and the opening of descriptors through /proc.
#include "check.h"
#include <sys/epoll.h>

static void a_named_pipe_is_a_file_without_a_size(void) {
    umask(022);
    WORKS(mkfifo("pipe", 0666));
    FAILS(mkfifo("pipe", 0666), EEXIST);
    FAILS(mkfifo("absent/pipe", 0666), ENOENT);
    int both = WORKS(open("pipe", O_RDWR)), count = 0;
    WRITES(both, "abc");
    WORKS(open("pipe", O_WRONLY | O_CREAT | O_TRUNC, 0600));
    EQUALS(FSTAT(both).st_mode, S_IFIFO | 0644);
    EQUALS(FSTAT(both).st_size, 0);
    EQUALS(FSTAT(both).st_ino, STAT("pipe").st_ino);
    SAME_TEXT(target_of(path_of(both)), absolute("pipe"));
    WORKS(ioctl(both, FIONREAD, &count));
    EQUALS(count, 3);
    EQUALS(polled(both, 0), POLLIN | POLLOUT);
    FAILS(lseek(both, 0, SEEK_SET), ESPIPE);
    FAILS(fsync(both), EINVAL);
    FAILS(truncate("pipe", 0), EINVAL);
    FAILS(open("pipe", O_DIRECTORY), ENOTDIR);
    READS(both, "abc");
}

static void an_open_waits_for_the_other_side(void) {
    WORKS(mkfifo("pipe", 0600));
    pid_t child = CHILD(settle(); make_file("pipe", 0, "late writer"));
    SAME_TEXT(contents("pipe"), "late writer");
    EXITS(child, 0);
    child = CHILD(settle(); SAME_TEXT(contents("pipe"), "late reader"));
    make_file("pipe", 0, "late reader");
    EXITS(child, 0);
    child = CHILD(settle(); close(open("pipe", O_WRONLY)));
    SAME_TEXT(contents("pipe"), "");
    EXITS(child, 0);
}

static void a_reader_counts_while_it_waits_in_open(void) {
    WORKS(mkfifo("pipe", 0600));
    WORKS(open("pipe", O_PATH));
    pid_t child = CHILD(open("pipe", O_RDONLY));
    settle();
    KILL(child);
    FAILS(open("pipe", O_WRONLY | O_NONBLOCK), ENXIO);
    child = CHILD(WORKS(open("pipe", O_RDONLY)));
    while (open("pipe", O_WRONLY | O_NONBLOCK) < 0 && errno == ENXIO) settle();
    EXITS(child, 0);
}

static void a_signal_interrupts_or_restarts_an_open(void) {
    WORKS(mkfifo("pipe", 0600));
    keep_interrupting(0);
    FAILS(open("pipe", O_RDONLY), EINTR);
    FAILS(open("pipe", O_WRONLY), EINTR);
    keep_interrupting(SA_RESTART);
    pid_t child = CHILD(usleep(2500); make_file("pipe", 0, "text"));
    SAME_TEXT(contents("pipe"), "text");
    EXITS(child, 0);
}

static void only_a_reader_that_has_seen_a_writer_gets_a_hangup(void) {
    WORKS(mkfifo("pipe", 0600));
    int reader = WORKS(open("pipe", O_RDONLY | O_NONBLOCK)), epoll = epoll_create1(0);
    struct epoll_event event = {.events = EPOLLIN};
    WORKS(epoll_ctl(epoll, EPOLL_CTL_ADD, reader, &event));
    EQUALS(polled(reader, 0), 0);
    READS(reader, "");
    int first = open("pipe", O_WRONLY), second = open("pipe", O_WRONLY);
    FAILS(read(reader, &(char){0}, 1), EAGAIN);
    WRITES(first, "a");
    WRITES(second, "b");
    close(first);
    EQUALS(polled(reader, 0), POLLIN);
    close(second);
    EQUALS(epoll_wait(epoll, &event, 1, 0), 1);
    EQUALS(event.events, EPOLLIN | EPOLLHUP);
    READS(reader, "ab");
    EQUALS(polled(open("pipe", O_RDONLY | O_NONBLOCK), 0), 0);
    EQUALS(polled(reader, 0), POLLHUP);
    WORKS(open("pipe", O_WRONLY));
    EQUALS(polled(reader, 0), 0);
}

static void bytes_last_as_long_as_any_end(void) {
    WORKS(mkfifo("pipe", 0600));
    int reader = open("pipe", O_RDONLY | O_NONBLOCK), writer = open("pipe", O_WRONLY);
    WRITES(writer, "kept");
    close(reader);
    block(SIGPIPE);
    EQUALS(polled(writer, 0), POLLOUT | POLLERR);
    FAILS(write(writer, "x", 1), EPIPE);
    HOLDS(is_pending(SIGPIPE));
    reader = open("pipe", O_RDONLY);
    READS(reader, "kept");
    WRITES(writer, "lost");
    close(reader);
    close(writer);
    READS(open("pipe", O_RDONLY | O_NONBLOCK), "");
}

static void the_pipe_belongs_to_the_file_and_not_to_the_name(void) {
    WORKS(mkfifo("pipe", 0600));
    int both = open("pipe", O_RDWR);
    WORKS(link("pipe", "other"));
    WORKS(unlink("pipe"));
    WORKS(mkfifo("pipe", 0600));
    FAILS(open("pipe", O_WRONLY | O_NONBLOCK), ENXIO);
    make_file("other", 0, "text");
    WORKS(unlink("other"));
    EQUALS(FSTAT(both).st_nlink, 0);
    READS(both, "text");
}

static void write_records(char letter) {
    int writer = open("pipe", O_WRONLY);
    for (int index = 0; index < 20; index++) EQUALS(write(writer, repeated(letter, 3000), 3000), 3000);
}

static void small_writes_of_several_processes_do_not_mix(void) {
    WORKS(mkfifo("pipe", 0600));
    int both = open("pipe", O_RDWR);
    pid_t first = CHILD(write_records('a')), second = CHILD(write_records('b'));
    settle();
    for (int index = 0; index < 40; index++) {
        char record[3000];
        EQUALS(read(both, record, sizeof record), sizeof record);
        EQUALS(memcmp(record, record + 1, sizeof record - 1), 0);
    }
    EXITS(first, 0);
    EXITS(second, 0);
}

static void proc_opens_either_end_of_a_pipe_anew(void) {
    struct ends pipe = new_pipe(0);
    SAME_TEXT(target_of(path_of(pipe.reader)), format("pipe:[%lu]", FSTAT(pipe.writer).st_ino));
    int writer = WORKS(open(path_of(pipe.reader), O_WRONLY | O_NONBLOCK));
    EQUALS(fcntl(pipe.writer, F_GETFL) & O_NONBLOCK, 0);
    close(pipe.writer);
    EQUALS(polled(pipe.reader, 0), 0);
    WRITES(writer, "text");
    close(writer);
    // Without a name, the open waits for no writer. The `<(command)` of shells depends on it.
    SAME_TEXT(contents(format("/dev/fd/%d", pipe.reader)), "text");
}

static void proc_opens_a_deleted_file_but_no_socket(void) {
    int file = open(make_file("file", 0600, "text"), O_WRONLY);
    WORKS(unlink("file"));
    SAME_TEXT(target_of(path_of(file)), absolute("file (deleted)"));
    SAME_TEXT(contents(path_of(file)), "text");
    EQUALS(lseek(file, 0, SEEK_CUR), 0);
    FAILS(open(path_of(new_sockets(SOCK_STREAM).reader), O_RDWR), ENXIO);
    FAILS(open(path_of(999), O_RDONLY), ENOENT);
}

// Starts a process that ends at its first event. Returns when it sleeps in `epoll_wait`.
static pid_t watch(struct ends pipe, int flags) {
    struct ends ready = new_pipe(0);
    pid_t pid = CHILD({
        int epoll = epoll_create1(0);
        struct epoll_event event = {.events = EPOLLIN | flags};
        close(pipe.writer);
        WORKS(epoll_ctl(epoll, EPOLL_CTL_ADD, pipe.reader, &event));
        notify(ready);
        EQUALS(epoll_wait(epoll, &event, 1, -1), 1);
        _exit(event.events);
    });
    await(ready);
    while (*field(format("/proc/%d/status", pid), "State") != 'S') settle();
    return pid;
}

static void data_wakes_the_oldest_exclusive_watcher_and_a_hangup_wakes_all(void) {
    struct ends pipe = new_pipe(0);
    pid_t first = watch(pipe, EPOLLEXCLUSIVE), second = watch(pipe, EPOLLEXCLUSIVE);
    pid_t third = watch(pipe, EPOLLEXCLUSIVE), ordinary = watch(pipe, 0);
    notify(pipe);
    EXITS(ordinary, EPOLLIN);
    EXITS(first, EPOLLIN);
    settle();
    await(pipe);
    close(pipe.writer);
    EXITS(second, EPOLLHUP);
    EXITS(third, EPOLLHUP);
}

int main(int count, char **arguments) {
    begin();
    RUN(a_named_pipe_is_a_file_without_a_size);
    RUN(an_open_waits_for_the_other_side);
    RUN(a_reader_counts_while_it_waits_in_open);
    RUN(a_signal_interrupts_or_restarts_an_open);
    RUN(only_a_reader_that_has_seen_a_writer_gets_a_hangup);
    RUN(bytes_last_as_long_as_any_end);
    RUN(the_pipe_belongs_to_the_file_and_not_to_the_name);
    RUN(small_writes_of_several_processes_do_not_mix);
    RUN(proc_opens_either_end_of_a_pipe_anew);
    RUN(proc_opens_a_deleted_file_but_no_socket);
    RUN(data_wakes_the_oldest_exclusive_watcher_and_a_hangup_wakes_all);
    return finish(count, arguments);
}
