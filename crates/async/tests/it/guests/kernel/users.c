// The users and groups of a process. It must start as root.
#include "check.h"
#include <sys/fsuid.h>
#include <sys/sem.h>
#include <sys/shm.h>

// The real, effective and saved user, and that for files.
static char *users(void) {
    uid_t real, effective, saved;
    WORKS(getresuid(&real, &effective, &saved));
    return format("%d %d %d %d", real, effective, saved, setfsuid(-1));
}

static char *groups(void) {
    gid_t real, effective, saved;
    WORKS(getresgid(&real, &effective, &saved));
    return format("%d %d %d %d", real, effective, saved, setfsgid(-1));
}

#define GIVES(call, ids, text) (WORKS(call), SAME_TEXT(ids(), text))

static void root_drops_its_rights_for_good(void) {
    FAILS(setuid(-1), EINVAL);
    GIVES(setgid(201), groups, "201 201 201 201");
    GIVES(setuid(101), users, "101 101 101 101");
    FAILS(setuid(0), EPERM);
    FAILS(seteuid(0), EPERM);
    FAILS(setgid(0), EPERM);
    FAILS(setgroups(0, NULL), EPERM);
    HOLDS(prctl(PR_GET_DUMPABLE) != 1);
    EQUALS(STAT("/proc/self/").st_uid, 101);
    IN_CHILD(SAME_TEXT(users(), "101 101 101 101"));
}

static void root_drops_its_rights_for_a_while(void) {
    GIVES(seteuid(101), users, "0 101 0 101");
    FAILS(seteuid(102), EPERM);
    GIVES(setuid(0), users, "0 0 0 0");
    GIVES(setreuid(-1, 101), users, "0 101 101 101");
    GIVES(setreuid(101, 0), users, "101 0 0 0");
}

static void a_user_chooses_among_its_three_ids(void) {
    GIVES(setresgid(201, 202, 203), groups, "201 202 203 202");
    GIVES(setresuid(101, 102, 103), users, "101 102 103 102");
    SAME_TEXT(field("/proc/self/status", "Uid"), "101\t102\t103\t102");
    FAILS(setuid(102), EPERM);
    FAILS(setreuid(103, -1), EPERM);
    FAILS(setresuid(102, 101, 104), EPERM);
    GIVES(setresuid(103, 101, 102), users, "103 101 102 101");
    GIVES(setuid(102), users, "103 102 102 102");
    GIVES(setreuid(-1, 103), users, "103 103 102 103");
    GIVES(setfsuid(0), users, "103 103 102 103");
    GIVES(setregid(202, 201), groups, "202 201 201 201");
    FAILS(setegid(203), EPERM);
}

static int as_successor(char **arguments) {
    SAME_TEXT(users(), arguments[2]);
    return 0;
}

static void an_exec_saves_the_effective_user(void) {
    WORKS(setresuid(101, 0, 103));
    WORKS(execl(ITSELF, "users", "successor", "101 0 0 0", NULL));
}

static void further_groups_are_sorted(void) {
    gid_t list[] = {203, 201, 202};
    WORKS(setgroups(3, list));
    EQUALS(getgroups(0, NULL), 3);
    FAILS(getgroups(2, list), EINVAL);
    EQUALS(getgroups(3, list), 3);
    HOLDS(list[0] == 201 && list[2] == 203);
    SAME_TEXT(field("/proc/self/status", "Groups"), "201 202 203 ");
    FAILS(syscall(SYS_setgroups, 65537, list), EINVAL);
}

static void files_have_a_user_of_their_own(void) {
    make_file("private", 0600, "");
    EQUALS(setfsuid(101), 0);
    setfsgid(201);
    SAME_TEXT(users(), "0 0 0 101");
    FAILS(open("private", O_RDONLY), EACCES);
    EQUALS(STAT(make_file("new", 0600, "")).st_uid, 101);
    EQUALS(STAT("new").st_gid, 201);
    EQUALS(setfsuid(0), 101);
    WORKS(open("new", O_RDONLY));
}

static void *change_alone(void *nothing) {
    GIVES(syscall(SYS_setuid, 101), users, "101 101 101 101");
    return nothing;
}

static void *change_all(void *nothing) {
    become(102, 202);
    return nothing;
}

static void the_call_changes_one_thread_and_the_library_all(void) {
    pthread_join(start_thread(change_alone, NULL), NULL);
    SAME_TEXT(users(), "0 0 0 0");
    pthread_join(start_thread(change_all, NULL), NULL);
    SAME_TEXT(users(), "102 102 102 102");
}

static void a_signal_needs_the_real_or_saved_user_of_its_target(void) {
    struct ends ready = new_pipe(0);
    pid_t child = CHILD(WORKS(setresuid(101, 102, 103)); notify(ready); idle());
    await(ready);
    IN_CHILD(become(101, 201); WORKS(kill(child, 0)));
    IN_CHILD(become(102, 201); FAILS(kill(child, SIGTERM), EPERM));
    IN_CHILD(WORKS(seteuid(103)); WORKS(kill(child, 0)));
    IN_CHILD(become(104, 201);
             FAILS(tgkill(child, child, 0), EPERM);
             FAILS(sigqueue(child, 0, (union sigval){0}), EPERM);
             FAILS(setpriority(PRIO_PROCESS, child, 19), EPERM);
             FAILS(prlimit(child, RLIMIT_CORE, &(struct rlimit){0}, NULL), EPERM);
             FAILS(open(format("/proc/%d/fd", child), O_RDONLY), EACCES));
    KILL(child);
}

static void a_socket_keeps_the_effective_user_of_its_maker(void) {
    struct ucred peer;
    WORKS(seteuid(101));
    int fd = new_sockets(SOCK_STREAM).reader;
    WORKS(seteuid(0));
    WORKS(getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){sizeof peer}));
    EQUALS(peer.uid, 101);
}

static void semaphores_and_segments_have_modes(void) {
    WORKS(setegid(201));
    int set = WORKS(semget(IPC_PRIVATE, 1, 0640)), segment = WORKS(shmget(IPC_PRIVATE, PAGE, 0640));
    IN_CHILD(become(101, 201);
             WORKS(semop(set, &(struct sembuf){0}, 1));
             FAILS(semop(set, &(struct sembuf){.sem_op = 1}, 1), EACCES);
             FAILS(semctl(set, 0, IPC_RMID), EPERM);
             WORKS(shmat(segment, NULL, SHM_RDONLY));
             FAILS(shmat(segment, NULL, 0), EACCES);
             FAILS(shmctl(segment, IPC_RMID, NULL), EPERM));
    IN_CHILD(become(101, 202);
             FAILS(semctl(set, 0, GETVAL), EACCES);
             FAILS(shmctl(segment, IPC_STAT, &(struct shmid_ds){0}), EACCES));
    struct semid_ds given = {.sem_perm = {.uid = 101, .mode = 0600}};
    WORKS(semctl(set, 0, IPC_SET, &given));
    IN_CHILD(become(101, 202); WORKS(semctl(set, 0, SETVAL, 1)));
    WORKS(semctl(set, 0, IPC_RMID));
    WORKS(shmctl(segment, IPC_RMID, NULL));
}

int main(int count, char **arguments) {
    if (has_role(arguments, "successor")) return as_successor(arguments);
    if (EQUALS(geteuid(), 0)) return 1;
    begin();
    RUN(root_drops_its_rights_for_good);
    RUN(root_drops_its_rights_for_a_while);
    RUN(a_user_chooses_among_its_three_ids);
    RUN(an_exec_saves_the_effective_user);
    RUN(further_groups_are_sorted);
    RUN(files_have_a_user_of_their_own);
    RUN(the_call_changes_one_thread_and_the_library_all);
    RUN(a_signal_needs_the_real_or_saved_user_of_its_target);
    RUN(a_socket_keeps_the_effective_user_of_its_maker);
    RUN(semaphores_and_segments_have_modes);
    return finish(count, arguments);
}
