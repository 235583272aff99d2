// Capabilities, and programs that set their user. It must start as root.
#include "check.h"
#include <linux/capability.h>
#include <sys/auxv.h>
#include <sys/statvfs.h>

// The checks look only at these two, because hosts differ in the others.
enum { OWN = 1 << CAP_CHOWN, SIGNAL = 1 << CAP_KILL, BOTH = OWN | SIGNAL };

static struct __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, 0};

static int set_sets(unsigned effective, unsigned permitted, unsigned inheritable) {
    return syscall(SYS_capset, &header, (struct __user_cap_data_struct[2]){{effective, permitted, inheritable}});
}

static struct __user_cap_data_struct sets(void) {
    struct __user_cap_data_struct data[2] = {0};
    WORKS(syscall(SYS_capget, &header, data));
    return *data;
}

static int ambient(long operation, long capability) { return prctl(PR_CAP_AMBIENT, operation, capability, 0L, 0L); }
static void install(mode_t mode) { close(copy_program(creat("copy", mode))); }

#define HAS(now, allowed) (EQUALS(sets().effective & BOTH, now), EQUALS(sets().permitted & BOTH, allowed))
#define STATE "user %d, group %d, capabilities %#x, secure %d"
#define STARTS_WITH(user, group, capabilities, secure) IN_CHILD(WORKS(execl( \
    "copy", format("the start in line %d", __LINE__), "successor", format(STATE, user, group, capabilities, secure), \
    NULL)))

static int as_successor(char **arguments) {
    char *state = format(STATE, geteuid(), getegid(), sets().effective & BOTH, (int)getauxval(AT_SECURE));
    if (strcmp(state, arguments[2])) MISMATCH(arguments[0], "expected %s; received %s", arguments[2], state);
    EQUALS(getauxval(AT_EUID), geteuid());
    EQUALS(prctl(PR_GET_KEEPCAPS), 0);
    return 0;
}

static void capabilities_follow_the_user(void) {
    HAS(BOTH, BOTH);
    WORKS(seteuid(101));
    HAS(0, BOTH);
    WORKS(seteuid(0));
    HAS(BOTH, BOTH);
    WORKS(setuid(101));
    HAS(0, 0);
}

static void a_wrong_version_is_answered_with_the_right_one(void) {
    struct __user_cap_data_struct data[2];
    header.version = 0;
    WORKS(syscall(SYS_capget, &header, NULL));
    EQUALS(header.version, _LINUX_CAPABILITY_VERSION_3);
    header.version = 0;
    FAILS(syscall(SYS_capget, &header, data), EINVAL);
    header.pid = NO_PROCESS;
    FAILS(syscall(SYS_capget, &header, data), ESRCH);
    FAILS(set_sets(0, 0, 0), EPERM);
}

static void root_needs_capabilities_and_regains_them_only_by_an_exec(void) {
    install(0755);
    WORKS(set_sets(0, OWN, 0));
    FAILS(chown("copy", 101, -1), EPERM);
    FAILS(setuid(101), EPERM);
    FAILS(open(make_file("closed", 0, ""), O_RDONLY), EACCES);
    FAILS(set_sets(BOTH, OWN, 0), EPERM);
    FAILS(set_sets(0, BOTH, 0), EPERM);
    FAILS(set_sets(0, OWN, SIGNAL), EPERM);
    SAME_TEXT(field("/proc/self/status", "CapPrm"), "0000000000000001");
    STARTS_WITH(0, getegid(), BOTH, 0);
}

static void a_user_keeps_only_ambient_capabilities_over_an_exec(void) {
    install(0755);
    WORKS(prctl(PR_SET_KEEPCAPS, 1L));
    become(101, 201);
    HAS(0, BOTH);
    WORKS(set_sets(BOTH, BOTH, OWN));
    WORKS(chown("copy", 102, -1));
    STARTS_WITH(101, 201, 0, 0);
    FAILS(ambient(PR_CAP_AMBIENT_RAISE, CAP_KILL), EPERM);
    FAILS(ambient(PR_CAP_AMBIENT_RAISE, 63), EINVAL);
    WORKS(ambient(PR_CAP_AMBIENT_RAISE, CAP_CHOWN));
    EQUALS(ambient(PR_CAP_AMBIENT_IS_SET, CAP_CHOWN), 1);
    STARTS_WITH(101, 201, OWN, 0);
    IN_CHILD(WORKS(ambient(PR_CAP_AMBIENT_CLEAR_ALL, 0)); EQUALS(ambient(PR_CAP_AMBIENT_IS_SET, CAP_CHOWN), 0));
    WORKS(set_sets(BOTH, BOTH, 0));
    EQUALS(ambient(PR_CAP_AMBIENT_IS_SET, CAP_CHOWN), 0);
}

static void the_bounding_set_applies_at_the_next_exec(void) {
    install(0755);
    WORKS(set_sets(sets().effective, sets().permitted, 0));
    WORKS(prctl(PR_CAPBSET_DROP, CAP_KILL));
    EQUALS(prctl(PR_CAPBSET_READ, CAP_KILL), 0);
    EQUALS(prctl(PR_CAPBSET_READ, CAP_CHOWN), 1);
    FAILS(prctl(PR_CAPBSET_READ, 63L), EINVAL);
    HAS(BOTH, BOTH);
    FAILS(set_sets(BOTH, BOTH, SIGNAL), EPERM);
    STARTS_WITH(0, getegid(), OWN, 0);
    become(101, 201);
    FAILS(prctl(PR_CAPBSET_DROP, CAP_CHOWN), EPERM);
}

static void a_program_sets_its_user_unless_new_privileges_are_forbidden(void) {
    struct statvfs mount;
    WORKS(statvfs(".", &mount));
    if (mount.f_flag & ST_NOSUID || prctl(PR_GET_NO_NEW_PRIVS, 0L, 0L, 0L, 0L) == 1) return;
    install(04755);
    IN_CHILD(become(101, 201); STARTS_WITH(0, 201, BOTH, 1));
    WORKS(chown("copy", 102, 202));
    WORKS(chmod("copy", 06755));
    become(101, 201);
    STARTS_WITH(102, 202, 0, 1);
    WORKS(prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L));
    FAILS(prctl(PR_SET_NO_NEW_PRIVS, 0L, 0L, 0L, 0L), EINVAL);
    SAME_TEXT(field("/proc/self/status", "NoNewPrivs"), "1");
    STARTS_WITH(101, 201, 0, 0);
}

static int as_interpreter(char **arguments) { return geteuid() != (uid_t)atoi(arguments[3]); }

static void a_script_sets_no_user(void) {
    install(0755);
    make_file("script", 04755, "#!copy interpreter\n");
    become(101, 201);
    WORKS(execl("script", "script", "101", NULL));
}

int main(int count, char **arguments) {
    if (has_role(arguments, "successor")) return as_successor(arguments);
    if (has_role(arguments, "interpreter")) return as_interpreter(arguments);
    if (EQUALS(geteuid(), 0)) return 1;
    begin();
    RUN(capabilities_follow_the_user);
    RUN(a_wrong_version_is_answered_with_the_right_one);
    RUN(root_needs_capabilities_and_regains_them_only_by_an_exec);
    RUN(a_user_keeps_only_ambient_capabilities_over_an_exec);
    RUN(the_bounding_set_applies_at_the_next_exec);
    RUN(a_program_sets_its_user_unless_new_privileges_are_forbidden);
    RUN(a_script_sets_no_user);
    return finish(count, arguments);
}
