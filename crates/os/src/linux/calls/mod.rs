//! The system calls of a program under test.
//!
//! | module | holds |
//! |---|---|
//! | here | the simulated calls by number |
//! | `functions` | the functions of libc that this crate replaces |
//! | others | the calls by subject |
//!
//! All pointers come from the program. It must keep the same promises as for a call of the real kernel.

mod descriptors;
mod files;
mod functions;
mod names;
mod network;
mod polls;
mod processes;
mod threads;
mod time;
mod unsupported;

use std::ffi::{CStr, c_char, c_int, c_long};
use std::time::Instant;

pub use self::names::name;
use crate::linux::kernel::{Errno, REAL};
use crate::linux::process::{interrupt, is_inside, refuse};
use crate::linux::real;

/// Simulates a system call, or passes it on if it concerns a real file. Real files cannot change.
///
/// # Safety
/// The arguments must be valid for this call.
pub unsafe fn simulate(number: c_long, arguments: [usize; 6]) -> Result<usize, Errno> {
    if !is_inside() {
        // SAFETY: the caller vouches for the arguments.
        return real::result(unsafe { real::call(number, arguments) });
    }
    if !MEMORY.contains(&number) {
        interrupt();
    }
    // SAFETY: the caller vouches for the arguments.
    unsafe {
        match simulated(number, arguments) {
            Err(REAL) if CHANGES.contains(&number) => Err(libc::EROFS),
            Err(REAL) => real::result(real::call(number, arguments)),
            result => result,
        }
    }
}

/// The calls of an allocator. A thread also makes them at its end, when another one may run already.
const MEMORY: [c_long; 3] = [libc::SYS_mmap, libc::SYS_mremap, libc::SYS_munmap];

/// The calls that change files.
const CHANGES: [c_long; 10] = [
    libc::SYS_ftruncate,
    libc::SYS_mkdir,
    libc::SYS_mkdirat,
    libc::SYS_pwrite64,
    libc::SYS_rename,
    libc::SYS_renameat,
    libc::SYS_renameat2,
    libc::SYS_rmdir,
    libc::SYS_unlink,
    libc::SYS_unlinkat,
];

/// Calls that concern only the memory and the threads of the process.
pub const HARMLESS: [c_long; 21] = [
    libc::SYS_arch_prctl,
    libc::SYS_brk,
    libc::SYS_exit,
    libc::SYS_getcwd,
    libc::SYS_getegid,
    libc::SYS_geteuid,
    libc::SYS_getgid,
    libc::SYS_getrlimit,
    libc::SYS_getuid,
    libc::SYS_madvise,
    libc::SYS_membarrier,
    libc::SYS_mprotect,
    libc::SYS_prctl,
    libc::SYS_prlimit64,
    libc::SYS_rseq,
    libc::SYS_rt_sigaction,
    libc::SYS_rt_sigprocmask,
    libc::SYS_rt_sigreturn,
    libc::SYS_sched_getaffinity,
    libc::SYS_set_robust_list,
    libc::SYS_sigaltstack,
];

/// # Safety
/// As for [`simulate`].
unsafe fn simulated(number: c_long, [a, b, c, d, e, f]: [usize; 6]) -> Result<usize, Errno> {
    let done = |result: Result<(), Errno>| result.map(|()| 0);
    let own = a as c_int;
    // SAFETY: the caller vouches for the arguments.
    unsafe {
        match number {
            libc::SYS_read => descriptors::read(own, buffer(b, c)),
            libc::SYS_write => descriptors::write(own, &[bytes(b, c)]),
            libc::SYS_readv => scatter(vectors(b, c), |into| descriptors::read(own, into)),
            libc::SYS_writev => descriptors::write(own, &parts(vectors(b, c))),
            libc::SYS_close => done(descriptors::close(own)),
            libc::SYS_dup => descriptors::fcntl(own, libc::F_DUPFD, 0),
            libc::SYS_fcntl => descriptors::fcntl(own, b as c_int, c),
            libc::SYS_ioctl => descriptors::ioctl(own, b, c as *mut c_int),
            libc::SYS_pipe => descriptors::open_pair(a as *mut c_int, 0),
            libc::SYS_pipe2 => descriptors::open_pair(a as *mut c_int, b as c_int),

            libc::SYS_open => files::open(libc::AT_FDCWD, &text(a), b as c_int),
            libc::SYS_openat => files::open(own, &text(b), c as c_int),
            libc::SYS_pread64 => files::read_at(own, buffer(b, c), d as u64),
            libc::SYS_pwrite64 => files::write(own, Some(d as u64), &[bytes(b, c)]),
            libc::SYS_fsync | libc::SYS_fdatasync => done(files::sync(own)),
            libc::SYS_lseek => files::seek(own, b as i64, c as c_int),
            libc::SYS_ftruncate => done(files::truncate(own, b as u64)),
            libc::SYS_fstat => done(files::stat(own, "", libc::AT_EMPTY_PATH, b as *mut libc::stat64)),
            libc::SYS_stat | libc::SYS_lstat => done(files::stat(libc::AT_FDCWD, &text(a), 0, b as *mut libc::stat64)),
            libc::SYS_newfstatat => done(files::stat(own, &text(b), d as c_int, c as *mut libc::stat64)),
            libc::SYS_statx => done(files::statx(own, &text(b), c as c_int, e as *mut libc::statx)),
            libc::SYS_access => done(files::access(libc::AT_FDCWD, &text(a))),
            libc::SYS_faccessat | libc::SYS_faccessat2 => done(files::access(own, &text(b))),
            libc::SYS_unlink => done(files::remove(libc::AT_FDCWD, &text(a), 0)),
            libc::SYS_rmdir => done(files::remove(libc::AT_FDCWD, &text(a), libc::AT_REMOVEDIR)),
            libc::SYS_unlinkat => done(files::remove(own, &text(b), c as c_int)),
            libc::SYS_mkdir => done(files::create_directory(libc::AT_FDCWD, &text(a))),
            libc::SYS_mkdirat => done(files::create_directory(own, &text(b))),
            libc::SYS_rename => done(files::rename((libc::AT_FDCWD, &text(a)), (libc::AT_FDCWD, &text(b)), 0)),
            libc::SYS_renameat => done(files::rename((own, &text(b)), (c as c_int, &text(d)), 0)),
            libc::SYS_renameat2 => done(files::rename((own, &text(b)), (c as c_int, &text(d)), e as u32)),
            libc::SYS_getdents64 => files::list(own, buffer(b, c)),
            libc::SYS_mmap => files::map(e as c_int, b, c as c_int, d as c_int, f as u64),
            libc::SYS_mremap => files::remap(a),
            libc::SYS_munmap => files::unmap(a, b),
            libc::SYS_flock => done(files::lock(own, b as c_int)),
            // Files have no owner and no rights.
            libc::SYS_fchmod | libc::SYS_fchown | libc::SYS_fadvise64 => descriptors::check(own),
            libc::SYS_chmod | libc::SYS_chown | libc::SYS_lchown => done(files::access(libc::AT_FDCWD, &text(a))),
            libc::SYS_fchmodat | libc::SYS_fchownat => done(files::access(own, &text(b))),
            // Only real files can be links.
            libc::SYS_readlink => files::access(libc::AT_FDCWD, &text(a)).and(Err(libc::EINVAL)),
            libc::SYS_readlinkat => files::access(own, &text(b)).and(Err(libc::EINVAL)),
            // Programs do without these calls on some file systems.
            libc::SYS_copy_file_range
            | libc::SYS_sendfile
            | libc::SYS_splice
            | libc::SYS_sync_file_range
            | libc::SYS_timerfd_create => Err(libc::ENOSYS),
            libc::SYS_fallocate => Err(libc::EOPNOTSUPP),
            libc::SYS_readahead => descriptors::check(own),
            libc::SYS_statfs | libc::SYS_fstatfs => Ok(files::describe_system(&mut *(b as *mut libc::statfs64))),

            libc::SYS_socket => network::socket(own, b as c_int),
            libc::SYS_socketpair => descriptors::open_pair(d as *mut c_int, b as c_int),
            libc::SYS_bind => done(network::bind(own, network::address(b, c))),
            libc::SYS_listen => done(network::listen(own)),
            libc::SYS_connect => done(network::connect(own, network::address(b, c))),
            libc::SYS_accept => network::accept(own, network::Space::at(b, c), 0),
            libc::SYS_accept4 => network::accept(own, network::Space::at(b, c), d as c_int),
            libc::SYS_getsockname => done(network::own_address(own, network::Space::at(b, c))),
            libc::SYS_getpeername => done(network::peer_address(own, network::Space::at(b, c))),
            libc::SYS_getsockopt => done(network::option(own, b as c_int, c as c_int, d, e as *mut u32)),
            libc::SYS_setsockopt => done(network::set_option(own, b as c_int, c as c_int, bytes(d, e))),
            libc::SYS_shutdown => done(network::shut_down(own, b as c_int)),
            libc::SYS_sendto => network::send(own, &[bytes(b, c)], d as c_int, network::receiver(e, f)),
            libc::SYS_sendmsg => network::send_message(own, &*(b as *const libc::msghdr), c as c_int),
            libc::SYS_recvfrom => network::receive(own, buffer(b, c), d as c_int, network::Space::at(e, f)),
            libc::SYS_recvmsg => network::receive_message(own, &mut *(b as *mut libc::msghdr), c as c_int),

            libc::SYS_epoll_create | libc::SYS_epoll_create1 => Ok(polls::create_epoll() as usize),
            libc::SYS_epoll_ctl => done(polls::change(own, b as c_int, c as c_int, d as *const libc::epoll_event)),
            libc::SYS_epoll_wait | libc::SYS_epoll_pwait => {
                polls::wait(own, b as *mut libc::epoll_event, c, d as c_int)
            }
            libc::SYS_epoll_pwait2 => {
                polls::wait(own, b as *mut libc::epoll_event, c, time::millis(d as *const libc::timespec))
            }
            libc::SYS_poll => polls::poll(items(a, b), c as c_int),
            libc::SYS_ppoll => polls::poll(items(a, b), time::millis(c as *const libc::timespec)),
            libc::SYS_eventfd | libc::SYS_eventfd2 => Ok(polls::create_event(a as u64, b as c_int)),

            libc::SYS_clock_gettime => Ok(time::read_clock(own, b as *mut libc::timespec)),
            libc::SYS_gettimeofday => Ok(time::read_time_of_day(a as *mut libc::timeval)),
            libc::SYS_time => Ok(time::read_seconds(a as *mut libc::time_t)),
            libc::SYS_nanosleep => Ok(time::sleep(0, &*(a as *const libc::timespec))),
            libc::SYS_clock_nanosleep => Ok(time::sleep(b as c_int, &*(c as *const libc::timespec))),
            libc::SYS_getrandom => Ok(time::randomise(buffer(a, b))),

            libc::SYS_futex => threads::futex(a, b as c_int, c as u32, d as *const libc::timespec),
            libc::SYS_sched_yield => Ok(threads::give_way()),
            libc::SYS_getpid => Ok(1),
            libc::SYS_getppid => Ok(0),
            libc::SYS_gettid => Ok(processes::thread_id()),
            libc::SYS_sysinfo => {
                processes::describe_machine(&mut *(a as *mut libc::sysinfo));
                Ok(0)
            }
            libc::SYS_tgkill => processes::signal(b, c),
            libc::SYS_uname => processes::name_system(&mut *(a as *mut libc::utsname)),
            libc::SYS_exit_group => processes::exit(own),
            _ if HARMLESS.contains(&number) => Err(REAL),
            _ => refuse(&unsupported::call(number, [a, b, c, d, e, f], |at| text(at)), unsupported::way_out(number)),
        }
    }
}

/// The bytes behind a pointer of the program.
///
/// # Safety
/// The bytes must be readable as long as the slice lives.
unsafe fn bytes<'a>(start: usize, len: usize) -> &'a [u8] {
    // SAFETY: the caller vouches for the pointer.
    unsafe { items(start, len) }
}

/// The buffer behind a pointer of the program.
///
/// # Safety
/// Nobody else may use the bytes as long as the slice lives.
unsafe fn buffer<'a>(start: usize, len: usize) -> &'a mut [u8] {
    // SAFETY: the caller vouches for the pointer.
    unsafe { items(start, len) }
}

/// The values behind a pointer of the program.
///
/// # Safety
/// Nobody else may use the values as long as the slice lives.
unsafe fn items<'a, T>(start: usize, len: usize) -> &'a mut [T] {
    // SAFETY: the caller vouches for the pointer, which may only be null if there are no values.
    if len == 0 { &mut [] } else { unsafe { std::slice::from_raw_parts_mut(start as *mut T, len) } }
}

/// The text behind a pointer of the program. Linux allows a null pointer in place of an empty path.
///
/// # Safety
/// The pointer must lead to a string that ends with a zero.
unsafe fn text(start: usize) -> String {
    if start == 0 {
        return String::new();
    }
    // SAFETY: the caller vouches for the pointer.
    unsafe { CStr::from_ptr(start as *const c_char) }.to_string_lossy().into_owned()
}

/// The buffers of a vectored call.
///
/// # Safety
/// The pointer must lead to valid buffers.
unsafe fn vectors<'a>(start: usize, count: usize) -> &'a [libc::iovec] {
    // SAFETY: the caller vouches for the pointer.
    unsafe { items(start, count) }
}

/// The bytes of a vectored call.
///
/// # Safety
/// The buffers must be valid.
unsafe fn parts<'a>(vectors: &[libc::iovec]) -> Vec<&'a [u8]> {
    // SAFETY: the caller vouches for the buffers.
    vectors.iter().map(|part| unsafe { bytes(part.iov_base as usize, part.iov_len) }).collect()
}

/// Receives bytes, and distributes them to the buffers of a vectored call.
///
/// # Safety
/// The buffers must be valid, and nobody else may use them.
unsafe fn scatter(
    vectors: &[libc::iovec],
    receive: impl FnOnce(&mut [u8]) -> Result<usize, Errno>,
) -> Result<usize, Errno> {
    let mut received = vec![0; vectors.iter().map(|part| part.iov_len).sum()];
    let len = receive(&mut received)?;
    let mut rest = &received[..len.min(received.len())];
    for into in vectors {
        // SAFETY: the caller vouches for the buffers.
        let into = unsafe { buffer(into.iov_base as usize, into.iov_len) };
        let (now, later) = rest.split_at(into.len().min(rest.len()));
        into[..now.len()].copy_from_slice(now);
        rest = later;
    }
    Ok(len)
}

/// Makes the linker include the replaced functions, and checks that it preferred them to those of libc.
///
/// # Panics
/// If the program would see the real clock.
pub fn check() {
    std::hint::black_box(functions::KEEP);
    assert!(is_inside(), "the check runs in the process of a node");
    assert!(shows_virtual_time(), "`Instant::now` shows real time: the linker has not replaced `clock_gettime`");
}

/// Whether `Instant` shows the time of the kernel. A real clock would advance between two calls.
#[expect(clippy::disallowed_methods, reason = "the clock is the subject of the check")]
fn shows_virtual_time() -> bool {
    let first = Instant::now();
    Instant::now() == first
}
