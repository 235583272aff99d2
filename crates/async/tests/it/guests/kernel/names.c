// Paths and arguments that are not UTF-8.
#include "check.h"
#include <dirent.h>
#include <sys/inotify.h>
#include <sys/statfs.h>
#include <sys/un.h>

// A lossy conversion would make the two equal.
#define ONE "caf\xe9"
#define OTHER "caf\xff"

static void names_are_bytes(void) {
    make_file(ONE, 0600, "one");
    FAILS(access(OTHER, F_OK), ENOENT);
    FAILS(access("caf\xef\xbf\xbd", F_OK), ENOENT);
    FAILS(access("caf\xc3\xa9", F_OK), ENOENT);
    make_file(OTHER, 0600, "other");
    SAME_TEXT(contents(ONE), "one");
    struct dirent **entries;
    EQUALS(scandir(".", &entries, NULL, alphasort), 4);
    SAME_TEXT(entries[2]->d_name, ONE);
    SAME_TEXT(entries[3]->d_name, OTHER);
    WORKS(creat(repeated('\xff', 255), 0600));
    FAILS(creat(repeated('\xff', 256), 0600), ENAMETOOLONG);
}

static void each_call_takes_them(void) {
    make_file(ONE, 0600, "one");
    WORKS(chmod(ONE, 0640));
    WORKS(chown(ONE, geteuid(), -1));
    WORKS(truncate(ONE, 2));
    WORKS(utimes(ONE, NULL));
    WORKS(statfs(ONE, &(struct statfs){0}));
    WORKS(statx(AT_FDCWD, ONE, 0, STATX_SIZE, &(struct statx){0}));
    WORKS(rename(ONE, OTHER));
    WORKS(link(OTHER, ONE));
    EQUALS(STAT(ONE).st_nlink, 2);
    WORKS(unlink(ONE));
    WORKS(symlink(OTHER, ONE));
    SAME_TEXT(target_of(ONE), OTHER);
    SAME_TEXT(contents(ONE), "on");
}

static void folders_and_watches_return_them(void) {
    char *path = absolute(ONE);
    int queue = inotify_init1(IN_NONBLOCK);
    enter(ONE);
    SAME_TEXT(getcwd(NULL, 0), path);
    SAME_TEXT(target_of("/proc/self/cwd"), path);
    WORKS(inotify_add_watch(queue, path, IN_CREATE));
    WORKS(mkfifo(OTHER, 0600));
    SAME_TEXT(((struct inotify_event *)read_text(queue))->name, OTHER);
    SAME_TEXT(target_of(path_of(open(OTHER, O_RDWR))), absolute(OTHER));
}

static void sockets_have_them(void) {
    struct sockaddr_un address = {AF_UNIX, ONE}, peer = {0};
    int client = socket(AF_UNIX, SOCK_DGRAM, 0);
    WORKS(bind(socket(AF_UNIX, SOCK_DGRAM, 0), &address, sizeof address));
    WORKS(connect(client, &address, sizeof address));
    WORKS(getpeername(client, &peer, &(socklen_t){sizeof peer}));
    SAME_TEXT(peer.sun_path, ONE);
}

static int as_interpreter(char **arguments) {
    SAME_TEXT(arguments[0], ONE);
    SAME_TEXT(arguments[2], OTHER);
    SAME_TEXT(environ[0], ONE "=" OTHER);
    SAME_TEXT(target_of(ITSELF), absolute(ONE));
    SAME_TEXT(contents("/proc/self/comm"), OTHER "\n");
    return 0;
}

static void programs_have_them(void) {
    char *variables[] = {ONE "=" OTHER, NULL};
    close(copy_program(creat(ONE, 0700)));
    WORKS(execle(make_file(OTHER, 0700, "#!" ONE " interpreter\n"), "name", NULL, variables));
}

int main(int count, char **arguments) {
    if (has_role(arguments, "interpreter")) return as_interpreter(arguments);
    begin();
    RUN(names_are_bytes);
    RUN(each_call_takes_them);
    RUN(folders_and_watches_return_them);
    RUN(sockets_have_them);
    RUN(programs_have_them);
    return finish(count, arguments);
}
