//! What is not simulated, and the message about it.

use std::ffi::c_long;

use super::memory::Argument;
use super::names::name;
use crate::linux::kernel::base::Errno;
use crate::linux::kernel::files::TOO_MUCH_DATA;

/// The way out of a call that starts a process.
pub const NO_PROCESSES: &str =
    "a linked program is one process, so use a thread or another node, or run it by `executable`";

/// Defines the uses of simulated calls that are refused, each with its name and its way out.
macro_rules! limits {
    ($($limit:ident: $name:literal, $way_out:literal;)*) => {
        /// A use of a simulated call that is refused. It travels as a negative error.
        #[derive(Clone, Copy)]
        pub enum Limit { $($limit),* }

        pub const LIMITS: &[(&str, &str)] = &[$(($name, $way_out)),*];
    };
}

limits! {
    CancelOnSet: "`TFD_TIMER_CANCEL_ON_SET`", "compare the wall clock with the monotonic one instead";
    DatagramInParts: "`MSG_MORE` for UDP", "send the parts with one `sendmsg`";
    FixedMap: "a shared map at a fixed address, of a file that is open for writing", "let the kernel choose the address";
    FutexOperation: "a futex with priority inheritance or `FUTEX_WAKE_OP`", "use a lock that only waits and wakes, such as those of `std`";
    HugeFile: "more than 1 GiB of data in one file", "configure smaller files";
    InheritedDescriptor: "a socket, pipe or removed file that the test has opened", "open it within the program";
    InterfaceRequest: "an `ioctl` for the settings of a network interface", "ask `getifaddrs` instead";
    NamedPipe: "a named pipe", "use a Unix socket";
    NetlinkRequest: "a netlink request other than for all interfaces, addresses or routes", "ask `getifaddrs` or `ProgramContext::host` instead";
    PacketPipe: "`O_DIRECT` for a pipe", "use a pair of `SOCK_SEQPACKET` sockets";
    PassedDescriptors: "a control message of `SOL_SOCKET`, such as `SCM_RIGHTS`", "share the descriptor between threads directly";
    PathEncoding: "a path that is not UTF-8", "choose another name in this test";
    ProcessControl: "a rare operation of `prctl`", "turn off the sandbox or the hardening of the program in this test";
    ProcessorTimer: "a timer for processor time", "turn off the profiler in this test";
    ReopenedPipe: "a pipe in `/proc/self/fd`, in another mode", "duplicate its descriptor";
    LowerResource: "a lower limit for memory, processor time, file size or threads", "leave this limit as it is in this test";
    SignalDrivenIo: "signal-driven I/O, a lease or `F_NOTIFY`", "wait with `poll` or `epoll` instead";
    SocketOption: "a rare socket option", "leave this option at its default in this test";
    StoppingItself: "a signal that stops a process", "use the fault `pause`";
    UrgentData: "`MSG_OOB`", "send the byte in the stream, or over a second connection";
}

impl From<Limit> for Errno {
    fn from(limit: Limit) -> Errno {
        -1 - limit as Errno
    }
}

/// Returns the name and the way out of the limit that an error stands for.
pub fn limit(error: Errno) -> Option<(&'static str, &'static str)> {
    let error = if error == TOO_MUCH_DATA { Limit::HugeFile.into() } else { error };
    LIMITS.get(usize::try_from(-1 - error).ok()?).copied()
}

/// The calls that programs only probe, each with the error of a kernel or a file system without it.
pub const ABSENT: [(c_long, Errno); 32] = [
    (libc::SYS_clone3, libc::ENOSYS),
    (libc::SYS_copy_file_range, libc::ENOSYS),
    (libc::SYS_futex_waitv, libc::ENOSYS),
    (libc::SYS_get_mempolicy, libc::ENOSYS),
    (libc::SYS_io_setup, libc::ENOSYS),
    (libc::SYS_io_uring_setup, libc::ENOSYS),
    (libc::SYS_landlock_create_ruleset, libc::ENOSYS),
    (libc::SYS_mbind, libc::ENOSYS),
    (libc::SYS_memfd_secret, libc::ENOSYS),
    (libc::SYS_mincore, libc::ENOSYS),
    (libc::SYS_openat2, libc::ENOSYS),
    (libc::SYS_perf_event_open, libc::ENOSYS),
    (libc::SYS_pidfd_open, libc::ENOSYS),
    (libc::SYS_pkey_alloc, libc::ENOSYS),
    // All threads would share one area. glibc does not ask in a node, because its call has already failed after the relaunch.
    (libc::SYS_rseq, libc::ENOSYS),
    (libc::SYS_sendfile, libc::ENOSYS),
    (libc::SYS_set_mempolicy, libc::ENOSYS),
    (libc::SYS_splice, libc::ENOSYS),
    (libc::SYS_timer_create, libc::ENOSYS),
    (libc::SYS_userfaultfd, libc::ENOSYS),
    (libc::SYS_getxattr, libc::EOPNOTSUPP),
    (libc::SYS_fgetxattr, libc::EOPNOTSUPP),
    (libc::SYS_lgetxattr, libc::EOPNOTSUPP),
    (libc::SYS_listxattr, libc::EOPNOTSUPP),
    (libc::SYS_flistxattr, libc::EOPNOTSUPP),
    (libc::SYS_llistxattr, libc::EOPNOTSUPP),
    (libc::SYS_removexattr, libc::EOPNOTSUPP),
    (libc::SYS_fremovexattr, libc::EOPNOTSUPP),
    (libc::SYS_lremovexattr, libc::EOPNOTSUPP),
    (libc::SYS_setxattr, libc::EOPNOTSUPP),
    (libc::SYS_fsetxattr, libc::EOPNOTSUPP),
    (libc::SYS_lsetxattr, libc::EOPNOTSUPP),
];

/// The flags and operations that programs only probe.
pub const ABSENT_FLAGS: [&str; 3] = ["FALLOC_FL_COLLAPSE_RANGE", "PR_GET_AUXV", "RWF_NOWAIT"];

/// Returns a call with its arguments, such as `memfd_create("cache", 0x1)`.
pub fn call(number: c_long, arguments: [Argument; 6]) -> String {
    let shown = parameters(number).bytes().zip(arguments).map(|(kind, argument)| match kind {
        b's' => format!("{:?}", argument.text().unwrap_or_default()),
        b'd' if argument.int() == libc::AT_FDCWD => "AT_FDCWD".to_owned(),
        b'd' | b'i' => argument.int().to_string(),
        b'l' => argument.number().to_string(),
        _ => format!("{:#x}", argument.number()),
    });
    format!("{}({})", name(number), shown.collect::<Vec<_>>().join(", "))
}

/// The parameters of a call: `s` is a string, `d` the descriptor of a directory, `i` an `int`, `l` a length, and `x` an address or flags.
fn parameters(number: c_long) -> &'static str {
    match number {
        libc::SYS_fork | libc::SYS_vfork | libc::SYS_inotify_init => "",
        libc::SYS_inotify_init1 => "x",
        libc::SYS_memfd_create | libc::SYS_mkdir => "sx",
        libc::SYS_chdir | libc::SYS_rmdir | libc::SYS_unlink => "s",
        libc::SYS_link | libc::SYS_symlink | libc::SYS_rename => "ss",
        libc::SYS_renameat | libc::SYS_renameat2 | libc::SYS_linkat => "dsds",
        libc::SYS_truncate => "sl",
        libc::SYS_execve | libc::SYS_mknod | libc::SYS_open => "sxx",
        libc::SYS_mknodat | libc::SYS_openat => "dsxx",
        libc::SYS_kill | libc::SYS_ftruncate => "il",
        libc::SYS_fcntl | libc::SYS_tgkill => "iii",
        libc::SYS_ioctl | libc::SYS_sendmsg | libc::SYS_recvmsg | libc::SYS_prctl => "ixx",
        libc::SYS_read | libc::SYS_write => "ixl",
        libc::SYS_getsockopt | libc::SYS_setsockopt => "iiixx",
        libc::SYS_sendto | libc::SYS_recvfrom => "ixlx",
        libc::SYS_preadv2 | libc::SYS_pwritev2 => "ixillx",
        libc::SYS_mmap => "xlxxil",
        libc::SYS_futex => "xii",
        libc::SYS_shmget => "xlx",
        // All registers that can hold an argument.
        _ => "xxxxxx",
    }
}

/// Returns what a user can do about a call, as part of a sentence.
pub fn way_out(number: c_long) -> &'static str {
    match number {
        libc::SYS_clone | libc::SYS_execve | libc::SYS_fork | libc::SYS_vfork => NO_PROCESSES,
        libc::SYS_inotify_init | libc::SYS_inotify_init1 => "let the program poll its files instead",
        _ => "avoid the call in this test, for example by an option or a cargo feature of the code in the backtrace",
    }
}
