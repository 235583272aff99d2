// The rules and errors of `execve`.
#include "check.h"
#include <sys/auxv.h>

// The exit code of a started program. It is not 0, so a start that should have failed is noticed.
enum { STARTED = 42 };

#define STARTS(call) EXITS(CHILD(WORKS(call)), STARTED)
#define REFUSES(call, error) IN_CHILD(FAILS(call, error))

static char *plain[] = {"name", "started", NULL};

static int start(const char *path) { return execv(path, plain); }
static int start_at(int fd, const char *path, int flags) { return execveat(fd, path, plain, environ, flags); }
static int start_script(const char *text) { return start(make_file("script", 0700, text)); }
static void install(mode_t mode) { close(copy_program(creat("copy", mode))); }
static void expect(const char *what, const char *value) { setenv(format("EXPECTED_%s", what), value, 1); }

static int check_start(char **arguments) {
    char *line = *arguments, *expected;
    while (*++arguments) line = format("%s|%s", line, *arguments);
    if ((expected = getenv("EXPECTED_LINE"))) SAME_TEXT(line, expected);
    if ((expected = getenv("EXPECTED_FILE"))) SAME_TEXT(target_of(ITSELF), expected);
    if ((expected = getenv("EXPECTED_PATH"))) SAME_TEXT((char *)getauxval(AT_EXECFN), expected);
    return STARTED;
}

static void only_an_executable_regular_file_starts(void) {
    WORKS(symlink("loop", "loop"));
    WORKS(mkfifo("pipe", 0700));
    install(0600);
    FAILS(start(""), ENOENT);
    FAILS(start("absent"), ENOENT);
    FAILS(start("."), EACCES);
    FAILS(start("pipe"), EACCES);
    FAILS(start("copy"), EACCES);
    FAILS(start("copy/below"), ENOTDIR);
    FAILS(start("loop"), ELOOP);
    FAILS(start(repeated('n', 256)), ENAMETOOLONG);
    FAILS(start_script(""), ENOEXEC);
    FAILS(start_script("true\n"), ENOEXEC);
    FAILS(start_script("\177ELF"), ENOEXEC);
    FAILS(start_script("#!copy\n"), EACCES);
    FAILS(syscall(SYS_execve, ITSELF, 8L, NULL), EFAULT);
}

static void a_program_need_not_be_readable(void) {
    install(0111);
    drop_root();
    FAILS(open("copy", O_RDONLY), EACCES);
    STARTS(start("copy"));
}

static int as_idler(char **arguments) {
    WRITES(atoi(arguments[2]), "!");
    idle();
}

static pid_t start_idler(const char *path) {
    struct ends ready = new_pipe(0);
    pid_t child = CHILD(WORKS(execl(path, "name", "idler", format("%d", ready.writer), NULL)));
    close(ready.writer);
    await(ready);
    return child;
}

static void a_file_is_either_written_or_run(void) {
    int file = copy_program(creat("copy", 0700));
    REFUSES(start("copy"), ETXTBSY);
    close(file);
    pid_t child = start_idler("copy");
    FAILS(open("copy", O_WRONLY), ETXTBSY);
    FAILS(truncate("copy", 0), ETXTBSY);
    KILL(child);
    WORKS(open("copy", O_WRONLY));
}

static void a_running_program_can_be_renamed_and_deleted(void) {
    install(0700);
    pid_t child = start_idler("copy");
    char *link = format("/proc/%d/exe", child);
    WORKS(rename("copy", "new"));
    SAME_TEXT(target_of(link), absolute("new"));
    WORKS(unlink("new"));
    expect("FILE", absolute("new (deleted)"));
    STARTS(start(link));
    KILL(child);
}

static void a_parent_cannot_change_the_group_after_the_start(void) {
    pid_t child = start_idler(ITSELF);
    FAILS(setpgid(child, child), EACCES);
    KILL(child);
}

static void the_first_line_of_a_script_has_one_argument(void) {
    install(0700);
    expect("FILE", absolute("copy"));
    expect("PATH", "script");
    expect("LINE", "copy|script|started");
    STARTS(start_script("#!copy \nmore"));
    STARTS(start_script("#!copy"));
    expect("LINE", "copy|a  b|script|started");
    STARTS(start_script("#! \tcopy\t a  b \t\n"));
    expect("LINE", "copy|a\r|script|started");
    STARTS(start_script("#!copy a\r\n"));
    expect("LINE", format("copy|%s|script|started", repeated('a', 255 - strlen("#!copy "))));
    STARTS(start_script(format("#!copy %s\n", repeated('a', 300))));
    REFUSES(start_script("#!copy\r\n"), ENOENT);
    REFUSES(start_script("#! \n"), ENOEXEC);
    REFUSES(start_script(format("#!.%scopy\n", repeated('/', 300))), ENOEXEC);
}

static void five_scripts_can_interpret_each_other(void) {
    WORKS(symlink(target_of(ITSELF), "0"));
    for (int depth = 1; depth <= 6; depth++) make_file(format("%d", depth), 0700, format("#!%d\n", depth - 1));
    expect("LINE", "0|1|2|3|4|5|started");
    STARTS(start("5"));
    REFUSES(start("6"), ELOOP);
}

static void a_descriptor_can_name_the_program(void) {
    install(0700);
    WORKS(symlink("copy", "link"));
    STARTS(start_at(open(".", O_PATH), "link", 0));
    STARTS(start_at(open("copy", O_PATH | O_CLOEXEC), "", AT_EMPTY_PATH));
    REFUSES(start_at(AT_FDCWD, "link", AT_SYMLINK_NOFOLLOW), ELOOP);
    REFUSES(start_at(AT_FDCWD, "copy", 1), EINVAL);
    REFUSES(start_at(999, "copy", 0), EBADF);
    int script = open(make_file("script", 0700, "#!copy\n"), O_RDONLY);
    expect("LINE", format("copy|/dev/fd/%d|started", script));
    STARTS(fexecve(script, plain, environ));
    REFUSES(start_at(open("script", O_RDONLY | O_CLOEXEC), "", AT_EMPTY_PATH), ENOENT);
}

static void a_memory_file_starts_although_it_is_writable(void) {
    int file = copy_program(memfd_create("program", MFD_CLOEXEC));
    expect("FILE", "/memfd:program (deleted)");
    STARTS(fexecve(file, plain, environ));
    STARTS(start(path_of(file)));
}

static void a_start_needs_no_free_descriptor(void) {
    set_soft_limit(RLIMIT_NOFILE, 32);
    while (fcntl(1, F_DUPFD_CLOEXEC, 0) >= 0) {}
    STARTS(start(ITSELF));
}

static void arguments_may_fill_a_quarter_of_the_stack(void) {
    char *longest = repeated('a', 32 * PAGE - 1);
    clearenv();
    set_soft_limit(RLIMIT_STACK, MIB);
    STARTS(execl(ITSELF, "name", longest, NULL));
    REFUSES(execl(ITSELF, "name", repeated('a', 32 * PAGE), NULL), E2BIG);
    REFUSES(execl(ITSELF, "name", longest, longest, NULL), E2BIG);
    set_soft_limit(RLIMIT_STACK, 2 * MIB);
    STARTS(execl(ITSELF, "name", longest, longest, NULL));
}

static void a_removed_second_name_is_not_that_of_the_program(void) {
    install(0700);
    WORKS(link("copy", "second"));
    WORKS(unlink("second"));
    pid_t child = start_idler("copy");
    SAME_TEXT(target_of(format("/proc/%d/exe", child)), absolute("copy"));
    KILL(child);
}

int main(int count, char **arguments) {
    if (has_role(arguments, "idler")) return as_idler(arguments);
    if (count > 1 && !has_role(arguments, "waits")) return check_start(arguments);
    begin();
    RUN(only_an_executable_regular_file_starts);
    RUN(a_program_need_not_be_readable);
    RUN(a_file_is_either_written_or_run);
    RUN(a_running_program_can_be_renamed_and_deleted);
    RUN(a_parent_cannot_change_the_group_after_the_start);
    RUN(the_first_line_of_a_script_has_one_argument);
    RUN(five_scripts_can_interpret_each_other);
    RUN(a_descriptor_can_name_the_program);
    RUN(a_memory_file_starts_although_it_is_writable);
    RUN(a_start_needs_no_free_descriptor);
    RUN(arguments_may_fill_a_quarter_of_the_stack);
    RUN(a_removed_second_name_is_not_that_of_the_program);
    return finish(count, arguments);
}
