// The owners and modes of files. It must start as root.
#include "check.h"
#include <sys/un.h>

enum { OWNER = 101, STRANGER = 102, TEAM = 201, OTHERS = 202 };

static void give(const char *path, mode_t mode) {
    WORKS(chown(path, OWNER, TEAM));
    WORKS(chmod(path, mode));
}

static void owned_file(const char *path, mode_t mode) { give(make_file(path, 0600, "text"), mode); }
static int mode_of(const char *path) { return STAT(path).st_mode & 07777; }

static void owned_folder(const char *path, mode_t mode) {
    WORKS(mkdir(path, 0700));
    give(path, mode);
    owned_file(format("%s/file", path), 0666);
}

static void become_member(uid_t user) {
    WORKS(setgroups(1, &(gid_t){TEAM}));
    WORKS(setgid(OTHERS));
    WORKS(setuid(user));
}

static int rights_to(const char *path) {
    return (open(path, O_RDONLY) < 0 ? 0 : R_OK) | (open(path, O_WRONLY) < 0 ? 0 : W_OK) | !access(path, X_OK);
}

static void only_the_first_matching_class_counts(void) {
    owned_file("file", 0124);
    IN_CHILD(become(OWNER, TEAM); EQUALS(rights_to("file"), X_OK));
    IN_CHILD(become(STRANGER, TEAM); EQUALS(rights_to("file"), W_OK));
    IN_CHILD(become_member(STRANGER); EQUALS(rights_to("file"), W_OK));
    EQUALS(rights_to("file"), R_OK | W_OK | X_OK);
    owned_file("closed", 0);
    EQUALS(rights_to("closed"), R_OK | W_OK);
    int early = open("file", O_WRONLY);
    become(STRANGER, OTHERS);
    EQUALS(rights_to("file"), R_OK);
    FAILS(truncate("file", 0), EACCES);
    FAILS(open("file", O_RDONLY | O_TRUNC), EACCES);
    FAILS(open("file", O_RDONLY | O_NOATIME), EPERM);
    WORKS(ftruncate(early, 0));
}

static void a_folder_guards_search_listing_and_change(void) {
    owned_folder("search", 0711);
    owned_folder("list", 0744);
    become(STRANGER, OTHERS);
    WORKS(open("search/file", O_RDWR | O_CREAT, 0600));
    FAILS(open("search", O_RDONLY), EACCES);
    FAILS(creat("search/new", 0600), EACCES);
    FAILS(mkdir("search/file", 0700), EEXIST);
    FAILS(symlink("file", "search/new"), EACCES);
    FAILS(unlink("search/file"), EACCES);
    FAILS(unlink("search/absent"), ENOENT);
    FAILS(rename("search/file", "new"), EACCES);
    WORKS(open("list", O_RDONLY));
    FAILS(access("list/absent", F_OK), EACCES);
    FAILS(chdir("list"), EACCES);
}

static void pipes_and_sockets_have_modes(void) {
    struct sockaddr_un address = {AF_UNIX, "socket"};
    umask(022);
    WORKS(bind(socket(AF_UNIX, SOCK_DGRAM, 0), &address, sizeof address));
    WORKS(mkfifo("pipe", 0666));
    become(STRANGER, OTHERS);
    FAILS(connect(socket(AF_UNIX, SOCK_DGRAM, 0), &address, sizeof address), EACCES);
    FAILS(open("pipe", O_RDWR), EACCES);
}

static void only_the_owner_changes_attributes(void) {
    struct timeval times[2] = {{1, 0}, {2, 0}};
    owned_file("file", 0464);
    IN_CHILD(become(STRANGER, OTHERS); FAILS(utimes("file", NULL), EACCES));
    IN_CHILD(become(STRANGER, TEAM);
             WORKS(utimes("file", NULL));
             FAILS(utimes("file", times), EPERM);
             FAILS(chmod("file", 0464), EPERM);
             FAILS(chown("file", -1, TEAM), EPERM);
             WORKS(chown("file", -1, -1)));
    become_member(OWNER);
    WORKS(utimes("file", times));
    FAILS(chown("file", STRANGER, -1), EPERM);
    FAILS(chown("file", -1, 0), EPERM);
    WORKS(chown("file", OWNER, OTHERS));
    WORKS(chown("file", -1, TEAM));
}

static void a_link_has_its_own_owner(void) {
    owned_file("file", 0600);
    WORKS(symlink("file", "link"));
    WORKS(lchown("link", STRANGER, -1));
    EQUALS(STAT("link").st_uid, STRANGER);
    EQUALS(STAT("file").st_uid, OWNER);
}

static void changes_clear_the_bits_that_set_ids(void) {
    owned_file("file", 06755);
    WORKS(chown("file", OWNER, TEAM));
    EQUALS(mode_of("file"), 0755);
    become(OWNER, OTHERS);
    WORKS(chmod("file", 06755));
    EQUALS(mode_of("file"), 04755);
    WRITES(open("file", O_WRONLY), "x");
    EQUALS(mode_of("file"), 0755);
}

static void a_sticky_folder_protects_the_entries_of_others(void) {
    owned_folder("sticky", 01777);
    IN_CHILD(become(STRANGER, TEAM);
             FAILS(unlink("sticky/file"), EPERM);
             FAILS(rename("sticky/file", "sticky/new"), EPERM);
             FAILS(rename(make_file("sticky/own", 0600, ""), "sticky/file"), EPERM);
             WORKS(rename("sticky/own", "sticky/new")));
    become(OWNER, TEAM);
    WORKS(unlink("sticky/new"));
}

static void a_folder_can_pass_on_its_group(void) {
    owned_folder("shared", 02777);
    become(STRANGER, OTHERS);
    EQUALS(STAT(make_file("plain", 0600, "")).st_gid, OTHERS);
    EQUALS(STAT(make_file("shared/new", 0600, "")).st_gid, TEAM);
    WORKS(mkdir("shared/inner", 0700));
    EQUALS(STAT("shared/inner").st_gid, TEAM);
    EQUALS(mode_of("shared/inner"), 02700);
}

static void access_asks_for_the_real_user(void) {
    owned_file("file", 0600);
    WORKS(seteuid(STRANGER));
    WORKS(access("file", R_OK));
    FAILS(faccessat(AT_FDCWD, "file", R_OK, AT_EACCESS), EACCES);
    WORKS(setreuid(STRANGER, 0));
    FAILS(access("file", R_OK), EACCES);
    WORKS(faccessat(AT_FDCWD, "file", R_OK, AT_EACCESS));
}

static void paths_start_at_the_root_of_the_process(void) {
    owned_folder("root", 0755);
    WORKS(symlink("/file", "root/link"));
    IN_CHILD(become(OWNER, TEAM); FAILS(chroot("root"), EPERM));
    FAILS(chroot("root/file"), ENOTDIR);
    WORKS(chroot("root"));
    // The working folder has not moved.
    WORKS(chdir("root"));
    SAME_TEXT(getcwd(NULL, 0), "/");
    SAME_TEXT(contents("../../file"), "text");
    IN_CHILD(SAME_TEXT(contents("/link"), "text"));
    FAILS(access("/proc/self", F_OK), ENOENT);
    FAILS(access("/bin/sh", F_OK), ENOENT);
}

int main(int count, char **arguments) {
    if (EQUALS(geteuid(), 0)) return 1;
    begin();
    RUN(only_the_first_matching_class_counts);
    RUN(a_folder_guards_search_listing_and_change);
    RUN(pipes_and_sockets_have_modes);
    RUN(only_the_owner_changes_attributes);
    RUN(a_link_has_its_own_owner);
    RUN(changes_clear_the_bits_that_set_ids);
    RUN(a_sticky_folder_protects_the_entries_of_others);
    RUN(a_folder_can_pass_on_its_group);
    RUN(access_asks_for_the_real_user);
    RUN(paths_start_at_the_root_of_the_process);
    return finish(count, arguments);
}
