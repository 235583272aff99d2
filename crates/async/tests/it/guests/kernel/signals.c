// Signals with values, and signal-driven I/O.
#include "check.h"
#include <sys/signalfd.h>

static int enqueue(pid_t pid, int signal, int value) { return sigqueue(pid, signal, (union sigval){value}); }

static void only_real_time_signals_queue_up(void) {
    block(SIGUSR1);
    block(SIGRTMIN);
    for (int value = 1; value <= 3; value++) {
        WORKS(enqueue(getpid(), SIGUSR1, value));
        WORKS(enqueue(getpid(), SIGRTMIN, value));
    }
    for (int value = 1; value <= 3; value++) EQUALS(TAKE(SIGRTMIN).si_int, value);
    EQUALS(TAKE(SIGUSR1).si_int, 1);
    HOLDS(!is_pending(SIGUSR1));
    WORKS(enqueue(getpid(), 0, 0));
    FAILS(enqueue(getpid(), 65, 0), EINVAL);
    FAILS(enqueue(NO_PROCESS, 0, 0), ESRCH);
    IN_CHILD(FAILS(syscall(SYS_rt_sigqueueinfo, getppid(), SIGUSR1, &(siginfo_t){.si_code = SI_USER}), EPERM));
}

static volatile siginfo_t handled;

static void keep(int signal, siginfo_t *info, void *context) {
    (void)signal, (void)context;
    handled = *info;
}

static void a_handler_gets_the_value(void) {
    sigaction(SIGUSR1, &(struct sigaction){.sa_sigaction = keep, .sa_flags = SA_SIGINFO}, NULL);
    EQUALS(pthread_sigqueue(pthread_self(), SIGUSR1, (union sigval){.sival_ptr = scratch}), 0);
    EQUALS(handled.si_code, SI_QUEUE);
    EQUALS(handled.si_ptr, scratch);
    EQUALS(handled.si_pid, getpid());
}

static void a_descriptor_shows_senders_in_the_order_of_the_signals(void) {
    sigset_t all;
    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, NULL);
    int fd = WORKS(signalfd(-1, &all, SFD_NONBLOCK));
    pid_t child = CHILD(enqueue(getppid(), SIGRTMIN, 7); kill(getppid(), SIGUSR1); _exit(3));
    EXITS(child, 3);
    struct signalfd_siginfo infos[4];
    FAILS(read(fd, infos, sizeof *infos - 1), EINVAL);
    EQUALS(read(fd, infos, sizeof infos), 3 * sizeof *infos);
    int signals[] = {SIGUSR1, SIGCHLD, SIGRTMIN}, codes[] = {SI_USER, CLD_EXITED, SI_QUEUE};
    for (int index = 0; index < 3; index++) {
        EQUALS(infos[index].ssi_signo, signals[index]);
        EQUALS(infos[index].ssi_code, codes[index]);
        EQUALS(infos[index].ssi_pid, child);
        EQUALS(infos[index].ssi_uid, getuid());
    }
    EQUALS(infos[1].ssi_status, 3);
    EQUALS(infos[2].ssi_int, 7);
    FAILS(read(fd, infos, sizeof infos), EAGAIN);
}

static void check_input(struct ends ends) {
    block(SIGIO);
    WORKS(ioctl(ends.reader, FIOASYNC, &(int){1}));
    HOLDS(fcntl(ends.reader, F_GETFL) & O_ASYNC);
    WRITES(ends.writer, "no owner");
    WORKS(fcntl(ends.reader, F_SETOWN, getpid()));
    HOLDS(!is_pending(SIGIO));
    IN_CHILD(WRITES(ends.writer, "more"));
    EQUALS(TAKE(SIGIO).si_code, SI_KERNEL);
    WORKS(fcntl(ends.reader, F_SETFL, 0));
    WRITES(ends.writer, "off");
    HOLDS(!is_pending(SIGIO));
    WORKS(fcntl(ends.reader, F_SETFL, O_ASYNC));
    block(SIGRTMIN);
    WORKS(fcntl(ends.reader, F_SETSIG, SIGRTMIN));
    EQUALS(fcntl(ends.reader, F_GETSIG), SIGRTMIN);
    WRITES(ends.writer, "on");
    siginfo_t info = TAKE(SIGRTMIN);
    EQUALS(info.si_code, POLL_IN);
    EQUALS(info.si_fd, ends.reader);
    EQUALS(info.si_band, POLLIN | POLLRDNORM);
    HOLDS(!is_pending(SIGRTMIN));
    close(ends.writer);
    HOLDS(is_pending(SIGRTMIN));
}

static void a_pipe_signals_input(void) { check_input(new_pipe(0)); }
static void a_socket_signals_input(void) { check_input(new_sockets(SOCK_STREAM)); }

static void an_owner_without_a_handler_dies(void) {
    pid_t child = CHILD(idle());
    struct ends ends = new_sockets(SOCK_DGRAM);
    WORKS(fcntl(ends.reader, F_SETOWN, child));
    WORKS(fcntl(ends.reader, F_SETFL, O_ASYNC));
    notify(ends);
    DIES(child, SIGIO);
}

static void the_owner_is_a_thread_a_process_or_a_group(void) {
    int fd = new_sockets(SOCK_STREAM).reader;
    struct f_owner_ex owner = {F_OWNER_TID, gettid()};
    EQUALS(fcntl(fd, F_GETOWN), 0);
    WORKS(fcntl(fd, F_SETOWN_EX, &owner));
    EQUALS(fcntl(dup(fd), F_GETOWN), gettid());
    WORKS(setpgid(0, 0));
    WORKS(fcntl(fd, F_SETOWN, -getpid()));
    WORKS(fcntl(fd, F_GETOWN_EX, &owner));
    EQUALS(owner.type, F_OWNER_PGRP);
    EQUALS(owner.pid, getpid());
    FAILS(fcntl(fd, F_SETOWN, NO_PROCESS), ESRCH);
    FAILS(fcntl(fd, F_SETOWN_EX, &(struct f_owner_ex){.type = 9}), EINVAL);
    FAILS(fcntl(fd, F_SETSIG, 65), EINVAL);
}

int main(int count, char **arguments) {
    begin();
    RUN(only_real_time_signals_queue_up);
    RUN(a_handler_gets_the_value);
    RUN(a_descriptor_shows_senders_in_the_order_of_the_signals);
    RUN(a_pipe_signals_input);
    RUN(a_socket_signals_input);
    RUN(an_owner_without_a_handler_dies);
    RUN(the_owner_is_a_thread_a_process_or_a_group);
    return finish(count, arguments);
}
