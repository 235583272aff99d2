//! The message about a system call that is not simulated.

use std::ffi::{c_int, c_long};

use super::names::name;

/// The way out of a call that starts a process.
pub const NO_PROCESSES: &str = "a node is one process, so do this work in a thread, or in another node";

/// Returns a call with its arguments, such as `link("/a", "/b")`. `text` reads a string of the program.
pub fn call(number: c_long, arguments: [usize; 6], text: impl Fn(usize) -> String) -> String {
    let shown = parameters(number).bytes().zip(arguments).map(|(kind, argument)| match kind {
        b's' => format!("{:?}", text(argument)),
        b'd' if argument as c_int == libc::AT_FDCWD => "AT_FDCWD".to_owned(),
        b'd' | b'i' => (argument as c_int).to_string(),
        b'l' => argument.to_string(),
        _ => format!("{argument:#x}"),
    });
    format!("{}({})", name(number), shown.collect::<Vec<_>>().join(", "))
}

/// The parameters of a call: `s` is a string, `d` the descriptor of a directory, `i` an `int`, `l` a length, and `x` an address or flags.
fn parameters(number: c_long) -> &'static str {
    match number {
        libc::SYS_fork | libc::SYS_vfork | libc::SYS_sync | libc::SYS_inotify_init | libc::SYS_setsid => "",
        libc::SYS_chdir | libc::SYS_chroot => "s",
        libc::SYS_link | libc::SYS_symlink => "ss",
        libc::SYS_linkat => "dsdsx",
        libc::SYS_symlinkat => "sds",
        libc::SYS_truncate => "sl",
        libc::SYS_creat | libc::SYS_memfd_create => "sx",
        libc::SYS_execve | libc::SYS_mknod => "sxx",
        libc::SYS_utimensat | libc::SYS_mknodat => "dsxx",
        libc::SYS_getxattr | libc::SYS_lgetxattr => "ssxl",
        libc::SYS_fchdir | libc::SYS_syncfs => "i",
        libc::SYS_dup2 | libc::SYS_kill | libc::SYS_getpriority => "ii",
        libc::SYS_dup3 => "iix",
        libc::SYS_setpriority => "iii",
        libc::SYS_getrusage | libc::SYS_io_uring_setup | libc::SYS_io_setup | libc::SYS_clock_getres => "ix",
        libc::SYS_preadv | libc::SYS_pwritev => "ixil",
        libc::SYS_preadv2 | libc::SYS_pwritev2 => "ixillx",
        libc::SYS_sendmmsg => "ixix",
        libc::SYS_recvmmsg => "ixixx",
        libc::SYS_select => "ixxxx",
        libc::SYS_pselect6 => "ixxxxx",
        libc::SYS_inotify_init1 | libc::SYS_mlockall | libc::SYS_umask => "x",
        libc::SYS_mlock | libc::SYS_munlock => "xl",
        libc::SYS_msync | libc::SYS_mincore | libc::SYS_shmget => "xlx",
        libc::SYS_sched_setaffinity => "ilx",
        // All registers that can hold an argument.
        _ => "xxxxxx",
    }
}

/// Returns what a user can do about a call, as part of a sentence.
pub fn way_out(number: c_long) -> &'static str {
    match number {
        libc::SYS_clone | libc::SYS_execve | libc::SYS_fork | libc::SYS_vfork => NO_PROCESSES,
        libc::SYS_link | libc::SYS_linkat | libc::SYS_symlink | libc::SYS_symlinkat => {
            "copy or rename the file instead"
        }
        libc::SYS_io_setup | libc::SYS_io_uring_setup => "choose a mode of the library with ordinary reads and writes",
        libc::SYS_select | libc::SYS_pselect6 => "wait with `poll` or `epoll` instead",
        libc::SYS_sync | libc::SYS_syncfs => "sync each file and its directory instead",
        _ => "avoid the call in this test, for example by an option or a cargo feature of the code in the backtrace",
    }
}
