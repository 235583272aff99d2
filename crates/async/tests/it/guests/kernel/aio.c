// The asynchronous I/O of `io_setup`.
#include "check.h"
#include <linux/aio_abi.h>
#include <sys/eventfd.h>
#include <sys/uio.h>

struct ring {
    volatile unsigned id, slots, head, tail, magic, features, incompatible, header_size;
    struct io_event events[];
};

static aio_context_t context;
static struct io_event events[512];

static struct ring *set_up(int count) {
    WORKS(syscall(SYS_io_setup, count, &context));
    return (struct ring *)context;
}

static long submit(struct iocb *request) { return syscall(SYS_io_submit, context, 1L, &request); }
static long take(long least, long most, struct timespec *timeout) {
    return syscall(SYS_io_getevents, context, least, most, events, timeout);
}

#define REQUEST(operation, fd, ...) (&(struct iocb){.aio_lio_opcode = IOCB_CMD_##operation, .aio_fildes = fd, __VA_ARGS__})
#define BYTES(start, size) .aio_buf = (long)(start), .aio_nbytes = (size)
#define COUNTED_BY(fd) .aio_flags = IOCB_FLAG_RESFD, .aio_resfd = (fd)
#define RESULTS_IN(request, result) (EQUALS(submit(request), 1), EQUALS(take(1, 1, NULL), 1), EQUALS(events->res, result))
#define AT_ONCE (&(struct timespec){0})

static int new_file(int flags) { return open("file", O_RDWR | O_CREAT | flags, 0600); }

static void a_context_needs_a_size_and_belongs_to_its_process(void) {
    FAILS(syscall(SYS_io_setup, 0, &context), EINVAL);
    FAILS(syscall(SYS_io_setup, -1, &context), EINVAL);
    FAILS(syscall(SYS_io_setup, 1, NULL), EFAULT);
    long most = atol(contents("/proc/sys/fs/aio-max-nr"));
    if (most < 1 << 22) FAILS(syscall(SYS_io_setup, most + 1, &context), EAGAIN);
    set_up(5);
    AT_LEAST(atol(contents("/proc/sys/fs/aio-nr")), 5);
    FAILS(syscall(SYS_io_setup, 1, &context), EINVAL);
    IN_CHILD(FAILS(take(0, 1, NULL), EINVAL));
    WORKS(syscall(SYS_io_destroy, context));
    FAILS(syscall(SYS_io_destroy, context), EINVAL);
    FAILS(msync((void *)context, PAGE, MS_ASYNC), ENOMEM);
}

static void a_context_follows_its_ring_and_is_lost_without_it(void) {
    struct ring *ring = set_up(1);
    size_t size = ring->header_size + ring->slots * sizeof *events;
    struct iocb *request = REQUEST(PWRITE, new_file(0), BYTES("text", 4));
    void *moved = anonymous(size, PROT_NONE, MAP_PRIVATE);
    EQUALS(mremap(ring, size, size, MREMAP_MAYMOVE | MREMAP_FIXED, moved), moved);
    FAILS(submit(request), EINVAL);
    context = (aio_context_t)moved;
    RESULTS_IN(request, 4);
    WORKS(munmap(moved, size));
    FAILS(submit(request), EINVAL);
    FAILS(take(0, 1, AT_ONCE), EINVAL);
    FAILS(syscall(SYS_io_cancel, context, request, events), EINVAL);
    FAILS(syscall(SYS_io_destroy, context), EINVAL);
}

static void transfers_have_their_own_positions(void) {
    int fd = new_file(0);
    char text[9] = "";
    struct iovec parts[] = {{text, 2}, {text + 2, 6}};
    struct iocb *request = REQUEST(PWRITE, fd, BYTES("hello", 5), .aio_offset = 1, .aio_data = 77, .aio_key = 3);
    set_up(1);
    RESULTS_IN(request, 5);
    HOLDS(events->data == 77 && events->obj == (unsigned long)request && events->res2 == 0 && request->aio_key == 0);
    RESULTS_IN(REQUEST(PWRITE, fd, BYTES("!", 1), .aio_rw_flags = RWF_APPEND | RWF_DSYNC), 1);
    RESULTS_IN(REQUEST(PREADV, fd, BYTES(parts, 2), .aio_offset = 1), 6);
    SAME_TEXT(text, "hello!");
    RESULTS_IN(REQUEST(PWRITEV, fd, BYTES(parts, 1)), 2);
    RESULTS_IN(REQUEST(PREAD, fd, BYTES(text, 8)), 7);
    SAME_TEXT(text, "heello!");
    RESULTS_IN(REQUEST(PREAD, fd, BYTES(text, 8), .aio_offset = 99), 0);
    RESULTS_IN(REQUEST(PREAD, fd, BYTES(8, 8)), -EFAULT);
    EQUALS(lseek(fd, 0, SEEK_CUR), 0);
    signal(SIGXFSZ, SIG_IGN);
    IN_CHILD(context = 0; set_up(1); set_soft_limit(RLIMIT_FSIZE, MIB);
             RESULTS_IN(REQUEST(PWRITE, fd, BYTES(text, 1), .aio_offset = MIB), -EFBIG));
}

static void a_wrong_request_ends_its_submission(void) {
    int fd = new_file(0), reader = open("file", O_RDONLY);
    set_up(4);
    FAILS(submit(NULL), EFAULT);
    FAILS(submit(REQUEST(PREAD, -1)), EBADF);
    FAILS(submit(REQUEST(PWRITE, reader)), EBADF);
    FAILS(submit(REQUEST(PREAD, open(".", O_RDONLY))), EINVAL);
    FAILS(submit(REQUEST(PREAD, fd, .aio_offset = -1)), EINVAL);
    FAILS(submit(REQUEST(PREAD, fd, .aio_nbytes = -1)), EINVAL);
    FAILS(submit(REQUEST(PREAD, fd, .aio_reserved2 = 1)), EINVAL);
    FAILS(submit(REQUEST(PREAD, fd, BYTES(events, 1), .aio_rw_flags = 1 << 30)), EOPNOTSUPP);
    FAILS(submit(REQUEST(PREAD, fd, COUNTED_BY(fd))), EINVAL);
    FAILS(submit(REQUEST(PREAD, fd, COUNTED_BY(-1))), EBADF);
    FAILS(submit(REQUEST(PREADV, fd, BYTES(8, 1))), EFAULT);
    FAILS(submit(REQUEST(FSYNC, fd, .aio_nbytes = 1)), EINVAL);
    FAILS(submit(REQUEST(FSYNC, new_pipe(0).writer)), EINVAL);
    FAILS(submit(REQUEST(NOOP, fd)), EINVAL);
    struct iocb *requests[] = {REQUEST(PREAD, fd), REQUEST(PREAD, -1), REQUEST(PREAD, fd)};
    FAILS(syscall(SYS_io_submit, context, -1L, requests), EINVAL);
    EQUALS(syscall(SYS_io_submit, context, 0L, requests), 0);
    EQUALS(syscall(SYS_io_submit, context, 3L, requests), 1);
    FAILS(take(2, 1, NULL), EINVAL);
    FAILS(take(-1, 1, NULL), EINVAL);
    FAILS(syscall(SYS_io_getevents, context, 1L, 1L, NULL, NULL), EFAULT);
    EQUALS(take(2, 9, &(struct timespec){.tv_nsec = 1000000}), 1);
    EQUALS(take(0, 9, NULL), 0);
}

static void syncs_outlive_their_descriptors_and_count_in_an_eventfd(void) {
    int fd = new_file(0), counter = eventfd(0, EFD_SEMAPHORE);
    set_up(4);
    WRITES(fd, "text");
    EQUALS(submit(REQUEST(FSYNC, fd, COUNTED_BY(counter))), 1);
    EQUALS(submit(REQUEST(FDSYNC, fd, COUNTED_BY(counter))), 1);
    close(fd);
    for (int index = 0; index < 2; index++) WORKS(eventfd_read(counter, &(eventfd_t){0}));
    EQUALS(take(2, 9, AT_ONCE), 2);
    HOLDS(events[0].res == 0 && events[1].res == 0);
    EQUALS(submit(REQUEST(FSYNC, open(".", O_RDONLY), COUNTED_BY(counter))), 1);
    WORKS(syscall(SYS_io_destroy, context));
    EQUALS(polled(counter, 0), POLLIN | POLLOUT);
    IN_CHILD(context = 0; set_up(1); EQUALS(submit(REQUEST(FSYNC, new_file(O_TRUNC))), 1));
}

static void a_completion_can_overflow_an_eventfd(void) {
    int counter = eventfd(0, 0);
    set_up(1);
    WORKS(eventfd_write(counter, ULONG_MAX - 1));
    RESULTS_IN(REQUEST(PREAD, new_file(0), COUNTED_BY(counter)), 0);
    EQUALS(polled(counter, 0), POLLIN | POLLERR);
}

static void direct_writes_complete(void) {
    int fd = new_file(O_DIRECT);
    char *page = anonymous(PAGE, READ_WRITE, MAP_PRIVATE);
    // Some file systems of the host lack it.
    if (fd < 0) return;
    set_up(1);
    strcpy(page, "direct");
    RESULTS_IN(REQUEST(PWRITE, fd, BYTES(page, PAGE), .aio_rw_flags = RWF_DSYNC), PAGE);
    SAME_TEXT(contents("file"), "direct");
}

static void the_program_can_empty_the_ring_itself(void) {
    struct ring *ring = set_up(1);
    struct iocb *request = REQUEST(PREAD, new_file(0));
    HOLDS(ring->magic == 0xa10a10a1 && ring->incompatible == 0 && ring->header_size == sizeof *ring);
    for (unsigned round = 0; round < 2 * ring->slots; round++) {
        request->aio_data = round;
        EQUALS(submit(request), 1);
        EQUALS(ring->events[ring->head].data, round);
        EQUALS(ring->head = (ring->head + 1) % ring->slots, ring->tail);
    }
    EQUALS(take(1, 1, AT_ONCE), 0);
    RESULTS_IN(request, 0);
    RESULTS_IN(request, 0);
    unsigned count = 0;
    for (request->aio_data = 0; submit(request) == 1; request->aio_data++) count++;
    FAILS(submit(request), EAGAIN);
    HOLDS(count > 0 && count < ring->slots);
    for (unsigned taken = 0, more = 1; taken < count && more; taken += more) {
        more = AT_LEAST(take(1, 512, AT_ONCE), 1);
        EQUALS(events[more - 1].data, taken + more - 1);
    }
    EQUALS(submit(request), 1);
}

static void a_poll_waits_for_its_events_or_its_cancellation(void) {
    struct ends ends = new_pipe(0);
    struct iocb *request = REQUEST(POLL, ends.reader, .aio_buf = POLLIN);
    set_up(2);
    RESULTS_IN(REQUEST(POLL, ends.writer, .aio_buf = POLLOUT), POLLOUT);
    EQUALS(submit(request), 1);
    EQUALS(take(1, 1, AT_ONCE), 0);
    FAILS(syscall(SYS_io_cancel, context, request, events), EINPROGRESS);
    EQUALS(take(1, 1, NULL), 1);
    EQUALS(events->res, 0);
    FAILS(syscall(SYS_io_cancel, context, request, events), EINVAL);
    pid_t child = CHILD(settle(); notify(ends));
    EQUALS(submit(request), 1);
    EQUALS(take(1, 1, NULL), 1);
    HOLDS(events->res & POLLIN);
    EXITS(child, 0);
    RESULTS_IN(REQUEST(PREAD, ends.reader, BYTES(&child, 4)), 1);
    // The end of a process frees what its polls hold.
    IN_CHILD(context = 0; set_up(1); EQUALS(submit(REQUEST(POLL, ends.writer, .aio_buf = POLLPRI)), 1));
    close(ends.writer);
    READS(ends.reader, "");
}

static void *wait_in_vain(void *nothing) {
    FAILS(take(1, 1, NULL), EINVAL);
    return nothing;
}

static void a_signal_or_the_end_of_its_context_ends_a_wait(void) {
    set_up(1);
    keep_interrupting(SA_RESTART);
    FAILS(take(1, 1, NULL), EINTR);
    block(SIGALRM);
    struct { long *mask; size_t size; } none = {&(long){0}, sizeof(long)};
    FAILS(syscall(SYS_io_pgetevents, context, 1L, 1L, events, NULL, &none), EINTR);
    EQUALS(syscall(SYS_io_pgetevents, context, 1L, 1L, events, &(struct timespec){.tv_nsec = 3000000}, NULL), 0);
    pthread_t thread = start_thread(wait_in_vain, NULL);
    settle();
    WORKS(syscall(SYS_io_destroy, context));
    pthread_join(thread, NULL);
}

int main(int count, char **arguments) {
    begin();
    RUN(a_context_needs_a_size_and_belongs_to_its_process);
    RUN(a_context_follows_its_ring_and_is_lost_without_it);
    RUN(transfers_have_their_own_positions);
    RUN(a_wrong_request_ends_its_submission);
    RUN(syncs_outlive_their_descriptors_and_count_in_an_eventfd);
    RUN(a_completion_can_overflow_an_eventfd);
    RUN(direct_writes_complete);
    RUN(the_program_can_empty_the_ring_itself);
    RUN(a_poll_waits_for_its_events_or_its_cancellation);
    RUN(a_signal_or_the_end_of_its_context_ends_a_wait);
    return finish(count, arguments);
}
