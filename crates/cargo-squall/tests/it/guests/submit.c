// Writes a page to the file `log` by asynchronous I/O, and prints each failed completion. Its arguments say how.
#define _GNU_SOURCE
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

static aio_context_t context;
static _Alignas(4096) char page[4096] = "tail\n";

static void carry_out(struct iocb *request) {
    static unsigned long count;
    struct io_event event;
    request->aio_data = ++count;
    assert(syscall(SYS_io_submit, context, 1L, &request) == 1);
    assert(TEMP_FAILURE_RETRY(syscall(SYS_io_getevents, context, 1L, 1L, &event, NULL)) == 1 && event.data == count);
    if (event.res < 0) dprintf(1, "operation %d: error %lld\n", request->aio_lio_opcode, -event.res);
}

int main(int count, char **arguments) {
    const char *way = arguments[count - 1];
    int fd = open("log", O_WRONLY | O_CREAT | (strstr(way, "direct") ? O_DIRECT : 0), 0600);
    assert(syscall(SYS_io_setup, 1, &context) == 0);
    long round = 0;
    do {
        carry_out(&(struct iocb){.aio_lio_opcode = IOCB_CMD_PWRITE, .aio_fildes = fd, .aio_buf = (long)page,
                                 .aio_nbytes = sizeof page, .aio_rw_flags = strstr(way, "flag") ? RWF_DSYNC : 0});
        if (strstr(way, "sync")) carry_out(&(struct iocb){.aio_lio_opcode = IOCB_CMD_FDSYNC, .aio_fildes = fd});
        if (!round++) dprintf(1, "written\n");
    } while (strstr(way, "again") && !usleep(20000));
}
