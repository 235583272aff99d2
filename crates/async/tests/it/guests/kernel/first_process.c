// The rules of process 1. It must be that process.
#include "check.h"

static void signals_without_a_handler_are_dropped(void) {
    int signals[] = {SIGTERM, SIGUSR1, SIGRTMIN, SIGSTOP, SIGKILL};
    for (size_t index = 0; index < sizeof signals / sizeof *signals; index++) {
        WORKS(kill(1, signals[index]));
        WORKS(raise(signals[index]));
        IN_CHILD(WORKS(kill(1, signals[index])); WORKS(sigqueue(1, signals[index], (union sigval){0})));
    }
    pid_t child = CHILD(settle(); kill(1, SIGTERM));
    EQUALS(poll(NULL, 0, 3), 0);
    EXITS(child, 0);
    DIES(CHILD(raise(SIGTERM)), SIGTERM);
}

static volatile sig_atomic_t handled;

static void count_signal(int signal) { handled += signal == SIGTERM; }

static void a_handler_gets_its_signal(void) {
    sigaction(SIGTERM, &(struct sigaction){.sa_handler = count_signal, .sa_flags = SA_RESETHAND}, NULL);
    for (int round = 0; round < 2; round++) {
        IN_CHILD(WORKS(kill(1, SIGTERM)));
        EQUALS(handled, 1);
    }
}

static void a_blocked_signal_stays_until_it_is_taken_or_unblocked(void) {
    sigset_t set = block(SIGTERM);
    pid_t child = CHILD(settle(); WORKS(kill(1, SIGTERM)));
    EQUALS(TAKE(SIGTERM).si_pid, child);
    EXITS(child, 0);
    WORKS(kill(1, SIGTERM));
    HOLDS(is_pending(SIGTERM));
    sigprocmask(SIG_UNBLOCK, &set, NULL);
    block(SIGTERM);
    HOLDS(!is_pending(SIGTERM));
}

static void orphans_become_its_children(void) {
    struct ends orphaned = new_pipe(0);
    int status = 0;
    block(SIGCHLD);
    IN_CHILD(CHILD(await(orphaned); EQUALS(getppid(), 1); _exit(7)));
    TAKE(SIGCHLD);
    EQUALS(waitpid(-1, NULL, WNOHANG), 0);
    notify(orphaned);
    pid_t orphan = TAKE(SIGCHLD).si_pid;
    EXITS(orphan, 7);
    // This one is a zombie already.
    IN_CHILD(waitid(P_PID, CHILD(_exit(8)), &(siginfo_t){0}, WEXITED | WNOWAIT));
    AT_LEAST(waitpid(-1, &status, WNOHANG), 2);
    EQUALS(status, 8 << 8);
    FAILS(wait(NULL), ECHILD);
}

int main(int count, char **arguments) {
    // Otherwise the signals would go to the first process of the host.
    if (EQUALS(getpid(), 1) != 1) return 1;
    begin();
    EQUALS(getppid(), 0);
    signals_without_a_handler_are_dropped();
    a_handler_gets_its_signal();
    a_blocked_signal_stays_until_it_is_taken_or_unblocked();
    orphans_become_its_children();
    return finish(count, arguments);
}
