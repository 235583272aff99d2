// The pages that the pipes of one user may have.
#include "check.h"

static int pages_of(struct ends pipe) { return fcntl(pipe.reader, F_GETPIPE_SZ) / PAGE; }

static void a_user_beyond_the_soft_limit_gets_small_pipes(void) {
    long most = atol(contents("/proc/sys/fs/pipe-user-pages-soft"));
    if (!most || most % 256 || most > 256 * 256) return;
    // The limit counts all processes of the machine, so no other one may have this user.
    become(3000000 + getpid(), 1000);
    struct ends first = new_pipe(0);
    FAILS(fcntl(first.reader, F_SETPIPE_SZ, 2 * MIB), EPERM);
    EQUALS(fcntl(first.reader, F_SETPIPE_SZ, MIB), MIB);
    for (long used = 256; used < most; used += 256) EQUALS(fcntl(new_pipe(0).reader, F_SETPIPE_SZ, MIB), MIB);
    struct ends small = new_pipe(O_NONBLOCK);
    EQUALS(pages_of(small), 2);
    EQUALS(write(small.writer, repeated('x', 3 * PAGE), 3 * PAGE), 2 * PAGE);
    FAILS(fcntl(small.reader, F_SETPIPE_SZ, 4 * PAGE), EPERM);
    EQUALS(fcntl(small.reader, F_SETPIPE_SZ, 2 * PAGE), 2 * PAGE);
    WORKS(mkfifo("named", 0600));
    EQUALS(fcntl(open("named", O_RDWR), F_GETPIPE_SZ), 2 * PAGE);
    close(first.reader), close(first.writer);
    EQUALS(pages_of(new_pipe(0)), 16);
    EQUALS(fcntl(small.reader, F_SETPIPE_SZ, 4 * PAGE), 4 * PAGE);
}

int main(int count, char **arguments) {
    if (EQUALS(geteuid(), 0)) return 1;
    begin();
    RUN(a_user_beyond_the_soft_limit_gets_small_pipes);
    return finish(count, arguments);
}
