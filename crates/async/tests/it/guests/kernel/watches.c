// inotify.
#include "check.h"
#include <sys/inotify.h>

static int queue;
static unsigned cookie;

static int watch(const char *path, unsigned mask) {
    if (!queue) queue = WORKS(inotify_init1(IN_NONBLOCK));
    return inotify_add_watch(queue, path, mask);
}

// Takes all events, as `watch:kind:name` with spaces between them. A folder has a slash after the kind.
static char *events(void) {
    static const char *kinds[] = {"access", "modify", "attrib", "written", "closed", "open", "from", "to", "create",
                                  "delete", "deleted", "moved", "", "unmount", "overflow", "ignored"};
    char *bytes = malloc(PAGE), *text = "";
    for (long at = 0, size = read(queue, bytes, PAGE); at < size;) {
        struct inotify_event *event = (void *)(bytes + at);
        EQUALS(__builtin_popcount(event->mask & ~IN_ISDIR), 1);
        EQUALS(event->len % sizeof *event, 0);
        if (event->mask & IN_MOVED_FROM) {
            HOLDS(event->cookie && event->cookie != cookie);
            cookie = event->cookie;
        }
        EQUALS(event->cookie, event->mask & IN_MOVE ? cookie : 0);
        text = format("%s%s%d:%s%s%s", text, at ? " " : "", event->wd, kinds[__builtin_ctz(event->mask)],
                      event->mask & IN_ISDIR ? "/" : "", event->len ? format(":%s", event->name) : "");
        at += sizeof *event + event->len;
    }
    return text;
}

#define CAUSES(call, text) (WORKS(call), SAME_TEXT(events(), text))

static void a_folder_reports_the_life_of_its_entries(void) {
    EQUALS(watch(".", IN_ALL_EVENTS), 1);
    CAUSES(make_file("a", 0600, "text"), "1:create:a 1:open:a 1:modify:a 1:written:a");
    CAUSES(contents("a"), "1:open:a 1:access:a 1:closed:a");
    CAUSES(access("a", R_OK), "");
    CAUSES(chmod("a", 0644), "1:attrib:a");
    CAUSES(utimes("a", NULL), "1:attrib:a");
    CAUSES(truncate("a", 1), "1:modify:a");
    CAUSES(link("a", "b"), "1:create:b");
    CAUSES(symlink("a", "c"), "1:create:c");
    CAUSES(mkfifo("d", 0600), "1:create:d");
    CAUSES(unlink("a"), "1:delete:a");
    CAUSES(mkdir("e", 0700), "1:create/:e");
    CAUSES(unlink(make_file("e/deep", 0600, "text")), "");
    CAUSES(rmdir("e"), "1:delete/:e");
    CAUSES(close(open(".", O_RDONLY)), "1:open/ 1:closed/");
}

static void a_rename_is_a_pair_with_one_cookie(void) {
    int file = creat("a", 0600);
    WORKS(mkdir("folder", 0700));
    EQUALS(watch(".", IN_ALL_EVENTS), 1);
    EQUALS(watch("folder", IN_ALL_EVENTS), 2);
    EQUALS(watch("a", IN_ALL_EVENTS), 3);
    CAUSES(rename("a", "b"), "1:from:a 1:to:b 3:moved");
    CAUSES(rename("b", "folder/c"), "1:from:b 2:to:c 3:moved");
    CAUSES(write(file, "x", 1), "2:modify:c 3:modify");
    CAUSES(close(dup(file)), "");
    CAUSES(close(file), "2:written:c 3:written");
    CAUSES(rename("folder", "new"), "1:from/:folder 1:to/:new 2:moved");
}

static void only_equal_neighbours_are_merged(void) {
    int a = creat("a", 0600), b = creat("b", 0600);
    WORKS(watch(".", IN_MODIFY));
    for (const char *name = "aaabba"; *name; name++) WRITES(*name == 'a' ? a : b, "x");
    SAME_TEXT(events(), "1:modify:a 1:modify:b 1:modify:a");
    CAUSES(write(a, "x", 1), "1:modify:a");
    CAUSES(write(a, "", 0), "");
    CAUSES(open("b", O_WRONLY | O_TRUNC), "1:modify:b");
}

static void a_file_has_one_watch_whose_mask_can_change(void) {
    WORKS(symlink(make_file("a", 0600, "text"), "link"));
    EQUALS(watch("a", IN_OPEN), 1);
    EQUALS(watch("link", IN_ACCESS), 1);
    CAUSES(contents("a"), "1:access");
    EQUALS(watch("a", IN_CLOSE | IN_MASK_ADD), 1);
    CAUSES(contents("a"), "1:access 1:closed");
    FAILS(watch("a", IN_OPEN | IN_MASK_CREATE), EEXIST);
    EQUALS(watch("link", IN_OPEN | IN_DONT_FOLLOW), 2);
    CAUSES(inotify_rm_watch(queue, 1), "1:ignored");
    EQUALS(watch("a", IN_ALL_EVENTS | IN_ONESHOT), 3);
    CAUSES(contents("a"), "3:open 3:ignored");
    FAILS(inotify_rm_watch(queue, 3), EINVAL);
}

static void a_watch_ends_with_its_file(void) {
    int file = creat("a", 0600);
    WORKS(watch("a", IN_ATTRIB | IN_DELETE_SELF));
    CAUSES(link("a", "b"), "1:attrib");
    CAUSES(unlink("b"), "1:attrib");
    CAUSES(unlink("a"), "1:attrib");
    CAUSES(close(file), "1:deleted 1:ignored");
    WORKS(watch(make_file("old", 0600, ""), IN_ALL_EVENTS));
    CAUSES(rename(make_file("new", 0600, ""), "old"), "2:attrib 2:deleted 2:ignored");
    WORKS(mkdir("folder", 0700));
    WORKS(watch("folder", IN_DELETE_SELF));
    CAUSES(rmdir("folder"), "3:deleted 3:ignored");
}

static void another_process_wakes_each_queue(void) {
    int blocking = WORKS(inotify_init1(IN_CLOEXEC));
    EQUALS(fcntl(blocking, F_GETFD), FD_CLOEXEC);
    EQUALS(inotify_add_watch(blocking, ".", IN_CREATE), 1);
    EQUALS(watch(".", IN_CLOSE_WRITE), 1);
    EQUALS(polled(queue, 0), 0);
    pid_t child = CHILD(settle(); creat("a", 0600); settle());
    char bytes[99];
    EQUALS(read(blocking, bytes, sizeof bytes), 32);
    EQUALS(polled(queue, -1), POLLIN);
    SAME_TEXT(events(), "1:written:a");
    EXITS(child, 0);
    keep_interrupting(0);
    FAILS(read(blocking, bytes, sizeof bytes), EINTR);
}

static void a_named_pipe_is_open_only_when_it_has_a_partner(void) {
    WORKS(mkfifo("pipe", 0600));
    WORKS(watch("pipe", IN_OPEN | IN_CLOSE));
    IN_CHILD(keep_interrupting(0); FAILS(open("pipe", O_RDONLY | O_DIRECT), EINTR));
    pid_t child = CHILD(open("pipe", O_WRONLY));
    settle();
    KILL(child);
    SAME_TEXT(events(), "");

    WORKS(watch("pipe", IN_OPEN | IN_CLOSE_WRITE));
    for (int writer_waits = 0; writer_waits < 2; writer_waits++) {
        child = CHILD(if (writer_waits) settle(); FAILS(open("pipe", O_RDONLY | O_DIRECT), EINVAL));
        if (!writer_waits) settle();
        CAUSES(close(open("pipe", O_WRONLY)), "1:open 1:written");
        EXITS(child, 0);
    }
}

static void a_read_returns_whole_events(void) {
    char bytes[99];
    int size = 0;
    WORKS(watch(".", IN_CREATE));
    FAILS(read(queue, bytes, sizeof bytes), EAGAIN);
    make_file(repeated('a', 15), 0600, "");
    make_file(repeated('b', 16), 0600, "");
    WORKS(ioctl(queue, FIONREAD, &size));
    EQUALS(size, 32 + 48);
    FAILS(read(queue, bytes, 31), EINVAL);
    EQUALS(read(queue, bytes, 79), 32);
    EQUALS(read(queue, bytes, 79), 48);
    SAME_TEXT(target_of(path_of(queue)), "anon_inode:inotify");
}

static void bad_requests_fail(void) {
    drop_root();
    FAILS(inotify_init1(1), EINVAL);
    FAILS(watch("absent", IN_OPEN), ENOENT);
    FAILS(watch(".", 0), EINVAL);
    FAILS(watch(".", IN_OPEN | IN_MASK_ADD | IN_MASK_CREATE), EINVAL);
    FAILS(watch(make_file("a", 0600, ""), IN_OPEN | IN_ONLYDIR), ENOTDIR);
    FAILS(watch(make_file("b", 0200, ""), IN_OPEN), EACCES);
    FAILS(inotify_add_watch(1, ".", IN_OPEN), EINVAL);
    FAILS(inotify_add_watch(999, ".", IN_OPEN), EBADF);
    FAILS(write(queue, "x", 1), EBADF);
}

int main(int count, char **arguments) {
    begin();
    RUN(a_folder_reports_the_life_of_its_entries);
    RUN(a_rename_is_a_pair_with_one_cookie);
    RUN(only_equal_neighbours_are_merged);
    RUN(a_file_has_one_watch_whose_mask_can_change);
    RUN(a_watch_ends_with_its_file);
    RUN(another_process_wakes_each_queue);
    RUN(a_named_pipe_is_open_only_when_it_has_a_partner);
    RUN(a_read_returns_whole_events);
    RUN(bad_requests_fail);
    return finish(count, arguments);
}
