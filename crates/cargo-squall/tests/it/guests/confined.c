// Runs a command without the calls that Docker's default profile forbids on x86-64.
#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#define LOAD(field) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field))
#define FAIL(error) BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | (error))
#define WITH(call, error) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_##call, 0, 1), FAIL(error)
#define NO(call) WITH(call, EPERM)

int main(int count, char **words) {
    struct sock_filter rules[] = {
        LOAD(nr), WITH(clone3, ENOSYS),
        // Docker allows some personalities, but not the one without random addresses.
        NO(personality), NO(acct), NO(add_key), NO(bpf), NO(chroot), NO(clock_settime), NO(delete_module), NO(fanotify_init),
        NO(finit_module), NO(fsconfig), NO(fsmount), NO(fsopen), NO(fspick), NO(get_mempolicy), NO(init_module), NO(io_uring_enter),
        NO(io_uring_register), NO(io_uring_setup), NO(ioperm), NO(iopl), NO(kcmp), NO(kexec_file_load), NO(kexec_load), NO(keyctl),
        NO(lookup_dcookie), NO(mbind), NO(migrate_pages), NO(mount), NO(mount_setattr), NO(move_mount), NO(move_pages),
        NO(open_by_handle_at), NO(open_tree), NO(perf_event_open), NO(pidfd_getfd), NO(pivot_root), NO(process_madvise), NO(quotactl),
        NO(reboot), NO(request_key), NO(set_mempolicy), NO(setdomainname), NO(sethostname), NO(setns), NO(settimeofday), NO(swapoff),
        NO(swapon), NO(sysfs), NO(syslog), NO(umount2), NO(unshare), NO(uselib), NO(userfaultfd), NO(ustat), NO(vhangup),
        // Docker forbids these only on old kernels.
        NO(process_vm_readv), NO(process_vm_writev),
        // `clone` with a new namespace.
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_clone, 0, 3), LOAD(args), BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, 0x7e020000, 0, 1), FAIL(EPERM),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    struct sock_fprog filter = {sizeof rules / sizeof *rules, rules};
    if (count < 2 || prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) || prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter)) return 125;
    execv(words[1], words + 1);
    return 127;
}
