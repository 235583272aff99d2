//! Tells the calls of a loop that only polls from those that achieve something.

use std::ffi::c_long;

use super::memory::Argument;
use super::table::find;
use crate::linux::kernel::Kernel;
use crate::linux::kernel::base::digest;
use crate::linux::kernel::error::Error;
use crate::linux::node::{rest, with};

enum Effect {
    /// It has asked a question, and changed nothing.
    Poll,
    /// It occurs in such loops, but also in computations.
    Neutral,
    Progress,
}

/// Lets the running thread sleep after a call, if it has long repeated the same questions.
#[cold]
pub fn examine(number: c_long, arguments: [Argument; 6], result: Result<usize, Error>) {
    let subject = with(|kernel| subject(kernel, number, arguments));
    match effect(number, arguments, result, subject.is_some()) {
        // Without `TZ`, glibc looks at this file for each date that it converts.
        Effect::Poll if paths(number, arguments).any(|path| path == b"/etc/localtime") => {}
        Effect::Poll => {
            let question = question(number, arguments, subject);
            let has_found =
                result.is_ok_and(|value| value > 0 || subject.is_some() || paths(number, arguments).count() > 0);
            with(|kernel| kernel.note_poll(question, has_found)).into_iter().for_each(rest);
        }
        Effect::Neutral => {}
        Effect::Progress => with(|kernel| kernel.process.threads.own().polling.end()),
    }
}

#[expect(non_upper_case_globals, reason = "libc names the calls")]
fn effect(number: c_long, arguments: [Argument; 6], result: Result<usize, Error>, is_of_file: bool) -> Effect {
    use super::row::numbers::*;
    match (number, result) {
        (_, Err(Error::Errno(_))) => Effect::Poll,
        (SYS_stat | SYS_lstat | SYS_fstat | SYS_newfstatat | SYS_statx | SYS_statfs | SYS_fstatfs, _)
        | (SYS_access | SYS_faccessat | SYS_faccessat2 | SYS_readlink | SYS_readlinkat | SYS_open | SYS_openat, _)
        | (SYS_getppid | SYS_lseek | SYS_getsockopt | SYS_ioctl | SYS_rt_sigpending, _)
        | (SYS_sched_yield | SYS_nanosleep | SYS_clock_nanosleep, _)
        | (SYS_read | SYS_readv | SYS_recvfrom | SYS_recvmsg | SYS_wait4 | SYS_waitid, Ok(0))
        | (SYS_poll | SYS_ppoll | SYS_select | SYS_pselect6 | SYS_io_getevents | SYS_io_pgetevents, Ok(0))
        | (SYS_epoll_wait | SYS_epoll_pwait | SYS_epoll_pwait2, Ok(0)) => Effect::Poll,
        (SYS_read | SYS_readv | SYS_pread64 | SYS_getdents64, _) if is_of_file => Effect::Poll,
        (SYS_kill, _) if arguments[1].int() == 0 => Effect::Poll,
        (SYS_fcntl, _) if matches!(arguments[1].int(), F_GETLK | F_OFD_GETLK) => Effect::Poll,
        (SYS_semctl, _) if arguments[2].int() == GETVAL => Effect::Poll,
        (SYS_close | SYS_dup | SYS_dup2 | SYS_dup3 | SYS_fcntl | SYS_flock, _)
        | (SYS_socket | SYS_setsockopt | SYS_rt_sigaction | SYS_getpid | SYS_gettid, _)
        | (SYS_getuid | SYS_geteuid | SYS_getgid | SYS_getegid, _)
        | (SYS_gettimeofday | SYS_time | SYS_times | SYS_getrusage, _)
        // A ready descriptor shows nothing yet. The call that uses it does.
        | (SYS_poll | SYS_ppoll | SYS_select | SYS_pselect6 | SYS_epoll_wait | SYS_epoll_pwait | SYS_epoll_pwait2, _)
        | (SYS_futex, Ok(0)) => Effect::Neutral,
        _ => Effect::Progress,
    }
}

/// Returns the inode and the position of the file whose descriptor is the first argument. A loop that reads on never repeats them.
fn subject(kernel: &Kernel, number: c_long, [first, .., offset, _, _]: [Argument; 6]) -> Option<[u64; 2]> {
    let descriptor = Some(first.int()).filter(|_| parameters(number).starts_with(['i', 'd']))?;
    let open = kernel.machine.object(kernel.process.object(descriptor)?).open_file()?;
    let inode = open.id().map(|file| kernel.machine.files.inode(file));
    // The bytes of a named pipe have no position.
    if inode.is_some_and(|inode| inode.kind() == libc::S_IFIFO) {
        return None;
    }
    let position = if number == libc::SYS_pread64 { offset.number() as u64 } else { open.position };
    Some([inode.map_or(0, |inode| inode.attributes.inode), position])
}

/// Returns a hash of a call, its file and its paths. Addresses stay out of it, because an interpreter has new buffers in each round.
fn question(number: c_long, arguments: [Argument; 6], subject: Option<[u64; 2]>) -> u64 {
    let key = digest(number as u64, subject.unwrap_or_default().map(u64::to_le_bytes).as_flattened());
    paths(number, arguments).fold(key, |key, path| digest(key, &path))
}

fn paths(number: c_long, arguments: [Argument; 6]) -> impl Iterator<Item = Vec<u8>> {
    let paths = parameters(number).chars().zip(arguments).filter(|(kind, _)| *kind == 's');
    paths.map(|(_, path)| path.raw_text().unwrap_or_default())
}

fn parameters(number: c_long) -> &'static str {
    find(number).map_or("", |(_, row)| row.parameters)
}
