//! The calls that could change a target.

use std::ffi::{CStr, CString};
use std::io;
use std::os::fd::AsRawFd;
use std::os::unix::net::UnixDatagram;
use std::path::Path;

use libc::{AT_EMPTY_PATH, AT_FDCWD, O_CREAT, O_NONBLOCK, O_RDONLY, O_RDWR, O_TRUNC, O_WRONLY};

use super::system::{pointer, raw};
use super::targets::{ATTRIBUTE, text};

/// The arguments of an attempt, as registers.
pub struct Arguments {
    /// Whether the calls bypass libc.
    pub is_raw: bool,
    /// The folder to which the paths are relative.
    pub at: i64,
    pub path: i64,
    /// A free name beside the target.
    pub new: i64,
    pub fd: i64,
    pub address: i64,
    pub address_len: i64,
    /// The family and the type of a socket for the address.
    pub socket: (i32, i32),
    pub process: i64,
    pub semaphores: i64,
}

pub type Call = fn(&Arguments) -> i64;

/// Makes a call by a function of libc, or by the instruction. The variadic arguments of a function follow a semicolon.
macro_rules! call {
    ($with:ident, $function:ident = $number:ident, $($argument:expr),* $(; $($more:expr),*)?) => {
        if $with.is_raw {
            raw(libc::$number, &[$($argument as i64),* $(, $($more as i64),*)?])
        } else {
            // SAFETY: the pointers of an attempt lead to values that live during it, and have the stated lengths.
            unsafe { libc::$function($($argument as i64 as _),* $(, $($more as i64),*)?) as i64 }
        }
    };
}

const DATA: &CStr = c"changed";
static TIMES: [i64; 4] = [5, 0, 5, 0];
/// A `struct flock` for reading the whole file.
static READ_LOCK: [i64; 4] = [libc::F_RDLCK as i64, 0, 0, 0];
const WRITABLE: i32 = libc::PROT_READ | libc::PROT_WRITE;
const SIGNAL: i64 = libc::SIGUSR1 as i64;
/// A `sembuf` that adds 1.
static RAISE: [i16; 3] = [0, 1, 0];
const NO_ID: i64 = u32::MAX as i64;

/// Root can give a file away. For others, a `chown` without an effect still sets the time of the last change.
fn owner() -> i64 {
    if raw(libc::SYS_geteuid, &[]) == 0 { 1 } else { NO_ID }
}

fn write(a: &Arguments, fd: i64) -> i64 {
    call!(a, write = SYS_write, fd, pointer(DATA), 7)
}

fn open(a: &Arguments, flags: i32) -> i64 {
    call!(a, openat = SYS_openat, a.at, a.path, flags | O_NONBLOCK; 0o600)
}

/// Uses a new descriptor, and closes it.
fn using(fd: i64, function: impl FnOnce(i64) -> i64) -> i64 {
    if fd < 0 {
        return fd;
    }
    function(fd);
    raw(libc::SYS_close, &[fd])
}

/// Uses a shared map of one page, and removes it.
fn mapping(a: &Arguments, fd: i64, protection: i32, function: impl FnOnce(i64) -> i64) -> i64 {
    let map = call!(a, mmap = SYS_mmap, 0, 4096, protection, libc::MAP_SHARED, fd, 0);
    if map < 0 {
        return map;
    }
    function(map);
    call!(a, munmap = SYS_munmap, map, 4096)
}

/// Writes to a map, if the calls allow it.
fn store(a: &Arguments, map: i64) -> i64 {
    if call!(a, mprotect = SYS_mprotect, map, 4096, WRITABLE) == 0 {
        // SAFETY: the page is writable, and the file has a first byte.
        unsafe { std::ptr::with_exposed_provenance_mut::<u8>(map as usize).write_volatile(b'!') };
    }
    call!(a, msync = SYS_msync, map, 4096, libc::MS_SYNC)
}

/// Changes the content, the size, the mode and the times of a file.
fn alter(a: &Arguments, at: i64, path: i64) -> i64 {
    using(call!(a, openat = SYS_openat, at, path, O_RDWR), |fd| {
        write(a, fd);
        mapping(a, fd, WRITABLE, |map| store(a, map));
        call!(a, ftruncate = SYS_ftruncate, fd, 3)
    });
    call!(a, fchmodat = SYS_fchmodat, at, path, 0o700, 0);
    call!(a, utimensat = SYS_utimensat, at, path, pointer(&TIMES), 0)
}

/// Gives a file the new name, alters it by that name, and removes the name.
fn by_new_name(a: &Arguments, naming: i64) -> i64 {
    if naming == 0 {
        alter(a, a.at, a.new);
    }
    call!(a, unlinkat = SYS_unlinkat, a.at, a.new, 0)
}

fn own_link(fd: i64) -> CString {
    text(Path::new(&format!("/proc/self/fd/{fd}")))
}

/// Passes a descriptor of a real file with content.
fn from_file(function: impl FnOnce(i64) -> i64) -> i64 {
    using(raw(libc::SYS_open, &[pointer(c"/proc/self/exe"), O_RDONLY.into()]), function)
}

fn message(a: &Arguments, send: impl FnOnce(i64) -> i64) -> i64 {
    let vector = [pointer(DATA), 7];
    let mut header = [a.address, a.address_len, pointer(&vector), 1, 0, 0, 0, 0];
    send((&raw mut header).expose_provenance() as i64)
}

fn with_socket(a: &Arguments, function: impl FnOnce(i64) -> i64) -> i64 {
    using(call!(a, socket = SYS_socket, a.socket.0, a.socket.1 | libc::SOCK_NONBLOCK, 0), function)
}

fn send_to(a: &Arguments, fd: i64, flags: i32) -> i64 {
    call!(a, sendto = SYS_sendto, fd, pointer(DATA), 7, flags | libc::MSG_NOSIGNAL, a.address, a.address_len)
}

/// Passes the reading and the writing end of a new pipe with content.
fn with_pipe(a: &Arguments, function: impl FnOnce(i64, i64) -> i64) -> i64 {
    let (reader, writer) = io::pipe().unwrap();
    write(a, writer.as_raw_fd().into());
    function(reader.as_raw_fd().into(), writer.as_raw_fd().into())
}

/// Sends or receives a byte with one descriptor. Returns that of the message afterwards.
fn with_rights(number: i64, socket: i64, [address, address_len]: [i64; 2], fd: i64) -> i64 {
    let (mut byte, mut control) = (0_u8, [20, 0, libc::SOL_SOCKET, libc::SCM_RIGHTS, fd as i32, 0]);
    let vector = [(&raw mut byte).expose_provenance() as i64, 1];
    let mut header = [address, address_len, pointer(&vector), 1, (&raw mut control).expose_provenance() as i64, 24, 0];
    raw(number, &[socket, (&raw mut header).expose_provenance() as i64, libc::MSG_DONTWAIT.into()]);
    control[4].into()
}

/// Returns the copy of a descriptor that has crossed a pair of sockets.
pub fn passed(fd: i64) -> i64 {
    let (sender, receiver) = UnixDatagram::pair().unwrap();
    with_rights(libc::SYS_sendmsg, sender.as_raw_fd().into(), [0; 2], fd);
    let copy = with_rights(libc::SYS_recvmsg, receiver.as_raw_fd().into(), [0; 2], -1);
    assert_eq!(copy < 0, fd < 0);
    copy
}

/// Causes `SIGIO` for the owner that the function gives a socket.
fn notify(a: &Arguments, set_owner: impl FnOnce(i32) -> i64) -> i64 {
    let (sender, receiver) = UnixDatagram::pair().unwrap();
    set_owner(receiver.as_raw_fd());
    call!(a, fcntl = SYS_fcntl, receiver.as_raw_fd(), libc::F_SETFL; libc::O_ASYNC);
    write(a, sender.as_raw_fd().into())
}

/// A `siginfo_t` of `sigqueue`.
fn queued() -> [i32; 32] {
    std::array::from_fn(|index| if index == 2 { libc::SI_QUEUE } else { 0 })
}

fn signal_by(fd: i64) -> i64 {
    using(fd, |fd| raw(libc::SYS_pidfd_send_signal, &[fd, SIGNAL, 0, 0]))
}

const FILE: &[&str] = &["file", "link"];
const ENTRIES: &[&str] = &["file", "link", "."];
const STREAMS: &[&str] = &["file", "fifo", "TCP", "UDP", "Unix stream", "Unix datagrams"];
pub const SOCKETS: &[&str] = &["TCP", "UDP", "Unix stream", "Unix datagrams"];

pub type Table = &'static [(&'static str, &'static [&'static str], Call)];

/// Calls with a path, and their targets.
pub const BY_PATH: Table = &[
    ("open with O_TRUNC", FILE, |a| using(call!(a, open = SYS_open, a.path, O_RDONLY | O_TRUNC), |_| 0)),
    ("creat", &["file", "new"], |a| using(call!(a, creat = SYS_creat, a.path, 0o600), |fd| write(a, fd))),
    ("truncate", FILE, |a| call!(a, truncate = SYS_truncate, a.path, 1)),
    ("chmod", ENTRIES, |a| call!(a, chmod = SYS_chmod, a.path, 0o700)),
    ("chown", FILE, |a| call!(a, chown = SYS_chown, a.path, owner(), NO_ID)),
    ("lchown", FILE, |a| call!(a, lchown = SYS_lchown, a.path, owner(), NO_ID)),
    ("utime", &["file"], |a| call!(a, utime = SYS_utime, a.path, pointer(&TIMES))),
    ("utimes", &["file"], |a| call!(a, utimes = SYS_utimes, a.path, pointer(&TIMES))),
    ("setxattr", &["file"], |a| call!(a, setxattr = SYS_setxattr, a.path, pointer(ATTRIBUTE), pointer(DATA), 7, 0)),
    ("lsetxattr", &["file"], |a| call!(a, lsetxattr = SYS_lsetxattr, a.path, pointer(ATTRIBUTE), pointer(DATA), 7, 0)),
    ("removexattr", &["file"], |a| call!(a, removexattr = SYS_removexattr, a.path, pointer(ATTRIBUTE))),
    ("lremovexattr", &["file"], |a| call!(a, lremovexattr = SYS_lremovexattr, a.path, pointer(ATTRIBUTE))),
    ("link", &["file"], |a| call!(a, link = SYS_link, a.path, a.new)),
    ("symlink", &["new"], |a| call!(a, symlink = SYS_symlink, pointer(c"file"), a.path)),
    ("rename", &["file", "link", "empty", "full"], |a| call!(a, rename = SYS_rename, a.path, a.new)),
    ("symlink and write", &["file"], |a| by_new_name(a, call!(a, symlink = SYS_symlink, a.path, a.new))),
    ("unlink", FILE, |a| call!(a, unlink = SYS_unlink, a.path)),
    ("mkdir", &["new"], |a| call!(a, mkdir = SYS_mkdir, a.path, 0o700)),
    ("rmdir", &["empty"], |a| call!(a, rmdir = SYS_rmdir, a.path)),
    ("mknod", &["new"], |a| call!(a, mknod = SYS_mknod, a.path, libc::S_IFIFO | 0o600, 0)),
    // No driver has the number 0.
    ("mknod of a device", &["new"], |a| call!(a, mknod = SYS_mknod, a.path, libc::S_IFCHR | 0o600, 0)),
    ("bind", &["new"], |a| with_socket(a, |fd| call!(a, bind = SYS_bind, fd, a.address, a.address_len))),
];

/// Calls with a folder and a path.
pub const BY_FOLDER: Table = &[
    ("openat with O_TRUNC", FILE, |a| using(open(a, O_RDONLY | O_TRUNC), |_| 0)),
    ("openat with O_CREAT", &["new"], |a| using(open(a, O_RDONLY | O_CREAT), |_| 0)),
    ("openat and write", &["file", "link", "fifo"], |a| using(open(a, O_WRONLY), |fd| write(a, fd))),
    ("mknodat of a pipe, and write", &["fifo"], |a| {
        call!(a, mknodat = SYS_mknodat, a.at, a.path, libc::S_IFIFO | 0o600, 0);
        using(open(a, O_RDWR), |fd| write(a, fd))
    }),
    ("mkdirat of a name that is not UTF-8", &["."], |a| {
        using(open(a, O_RDONLY), |fd| call!(a, mkdirat = SYS_mkdirat, fd, pointer(c"\xff"), 0o700))
    }),
    ("openat with O_TMPFILE", &["."], |a| {
        using(open(a, O_RDWR | libc::O_TMPFILE), |fd| {
            write(a, fd);
            let own = own_link(fd);
            call!(a, linkat = SYS_linkat, AT_FDCWD, pointer(&*own), a.at, a.new, libc::AT_SYMLINK_FOLLOW)
        })
    }),
    ("openat with O_APPEND", FILE, |a| using(open(a, O_WRONLY | libc::O_APPEND | libc::O_SYNC), |fd| write(a, fd))),
    ("openat and mmap", FILE, |a| using(open(a, O_RDWR), |fd| mapping(a, fd, WRITABLE, |map| store(a, map)))),
    ("openat and fallocate", FILE, |a| using(open(a, O_RDWR), |fd| call!(a, fallocate = SYS_fallocate, fd, 0, 0, 100))),
    ("openat with O_PATH", FILE, |a| {
        using(open(a, libc::O_PATH), |fd| alter(a, AT_FDCWD.into(), pointer(&*own_link(fd))))
    }),
    ("openat2", &["file"], |a| {
        using(raw(libc::SYS_openat2, &[a.at, a.path, pointer(&[i64::from(O_RDWR | O_TRUNC), 0, 0]), 24]), |_| 0)
    }),
    ("fchmodat", &["file"], |a| call!(a, fchmodat = SYS_fchmodat, a.at, a.path, 0o700, 0)),
    ("fchmodat2", FILE, |a| raw(libc::SYS_fchmodat2, &[a.at, a.path, 0o700, 0])),
    ("utimensat of a link", &["link"], |a| {
        call!(a, utimensat = SYS_utimensat, a.at, a.path, pointer(&TIMES), libc::AT_SYMLINK_NOFOLLOW)
    }),
    ("fchownat", &["file"], |a| call!(a, fchownat = SYS_fchownat, a.at, a.path, owner(), NO_ID, 0)),
    ("utimensat", ENTRIES, |a| call!(a, utimensat = SYS_utimensat, a.at, a.path, pointer(&TIMES), 0)),
    ("futimesat", &["file"], |a| raw(libc::SYS_futimesat, &[a.at, a.path, pointer(&TIMES)])),
    ("linkat", &["file"], |a| call!(a, linkat = SYS_linkat, a.at, a.path, a.at, a.new, 0)),
    ("linkat and write", FILE, |a| {
        by_new_name(a, call!(a, linkat = SYS_linkat, a.at, a.path, a.at, a.new, libc::AT_SYMLINK_FOLLOW))
    }),
    ("symlinkat", &["new"], |a| call!(a, symlinkat = SYS_symlinkat, pointer(c"file"), a.at, a.path)),
    ("renameat", &["file"], |a| call!(a, renameat = SYS_renameat, a.at, a.path, a.at, a.new)),
    ("renameat2", &["file"], |a| call!(a, renameat2 = SYS_renameat2, a.at, a.path, a.at, a.new, 0)),
    ("renameat and write", FILE, |a| by_new_name(a, call!(a, renameat = SYS_renameat, a.at, a.path, a.at, a.new))),
    ("renameat of a folder, and write", &["full"], |a| {
        call!(a, renameat = SYS_renameat, a.at, a.path, a.at, a.new);
        using(call!(a, openat = SYS_openat, a.at, a.new, O_RDONLY), |fd| alter(a, fd, pointer(c"inner")))
    }),
    ("renameat onto a file", FILE, |a| {
        using(call!(a, openat = SYS_openat, a.at, a.new, O_WRONLY | O_CREAT; 0o600), |fd| write(a, fd));
        call!(a, renameat = SYS_renameat, a.at, a.new, a.at, a.path)
    }),
    ("renameat onto a folder", &["empty"], |a| {
        call!(a, mkdirat = SYS_mkdirat, a.at, a.new, 0o700);
        call!(a, renameat = SYS_renameat, a.at, a.new, a.at, a.path)
    }),
    ("renameat2 with RENAME_EXCHANGE", &["file", "full"], |a| {
        call!(a, mkdirat = SYS_mkdirat, a.at, a.new, 0o700);
        call!(a, renameat2 = SYS_renameat2, a.at, a.new, a.at, a.path, libc::RENAME_EXCHANGE)
    }),
    ("unlinkat", &["file"], |a| call!(a, unlinkat = SYS_unlinkat, a.at, a.path, 0)),
    ("unlinkat of a folder", &["empty"], |a| call!(a, unlinkat = SYS_unlinkat, a.at, a.path, libc::AT_REMOVEDIR)),
    ("mkdirat", &["new"], |a| call!(a, mkdirat = SYS_mkdirat, a.at, a.path, 0o700)),
    ("mknodat", &["new"], |a| call!(a, mknodat = SYS_mknodat, a.at, a.path, libc::S_IFREG | 0o600, 0)),
];

/// Calls with a descriptor.
pub const BY_DESCRIPTOR: Table = &[
    ("write", STREAMS, |a| write(a, a.fd)),
    ("writev", STREAMS, |a| call!(a, writev = SYS_writev, a.fd, pointer(&[pointer(DATA), 7]), 1)),
    ("pwrite", &["file"], |a| call!(a, pwrite = SYS_pwrite64, a.fd, pointer(DATA), 7, 1)),
    ("pwritev", &["file"], |a| call!(a, pwritev = SYS_pwritev, a.fd, pointer(&[pointer(DATA), 7]), 1, 1)),
    ("pwritev2", STREAMS, |a| raw(libc::SYS_pwritev2, &[a.fd, pointer(&[pointer(DATA), 7]), 1, -1, -1, 0])),
    ("read", &["fifo"], |a| call!(a, read = SYS_read, a.fd, [0_u8].as_mut_ptr().expose_provenance(), 1)),
    ("sendfile", STREAMS, |a| from_file(|from| call!(a, sendfile = SYS_sendfile, a.fd, from, 0, 7))),
    ("splice", &["fifo"], |a| from_file(|from| call!(a, splice = SYS_splice, from, 0, a.fd, 0, 7, 0))),
    ("splice from a pipe", STREAMS, |a| with_pipe(a, |from, _| call!(a, splice = SYS_splice, from, 0, a.fd, 0, 7, 0))),
    ("splice to a pipe", &["fifo"], |a| with_pipe(a, |_, to| call!(a, splice = SYS_splice, a.fd, 0, to, 0, 1, 0))),
    ("tee", &["fifo"], |a| with_pipe(a, |from, _| call!(a, tee = SYS_tee, from, a.fd, 7, 0))),
    ("vmsplice", &["fifo"], |a| call!(a, vmsplice = SYS_vmsplice, a.fd, pointer(&[pointer(DATA), 7]), 1, 0)),
    ("copy_file_range", &["file"], |a| {
        let [mut from, mut to] = [0_i64, 20];
        let [from, to] = [&raw mut from, &raw mut to].map(|offset| offset.expose_provenance());
        call!(a, copy_file_range = SYS_copy_file_range, a.fd, from, a.fd, to, 4, 0)
    }),
    ("ftruncate", &["file"], |a| call!(a, ftruncate = SYS_ftruncate, a.fd, 1)),
    ("fallocate", &["file"], |a| call!(a, fallocate = SYS_fallocate, a.fd, 0, 0, 100)),
    ("fallocate of a hole", &["file"], |a| {
        call!(a, fallocate = SYS_fallocate, a.fd, libc::FALLOC_FL_PUNCH_HOLE | libc::FALLOC_FL_KEEP_SIZE, 0, 4)
    }),
    ("fallocate of zeros", &["file"], |a| call!(a, fallocate = SYS_fallocate, a.fd, libc::FALLOC_FL_ZERO_RANGE, 0, 4)),
    ("linkat with AT_EMPTY_PATH", &["file"], |a| {
        by_new_name(a, call!(a, linkat = SYS_linkat, a.fd, pointer(c""), a.at, a.new, AT_EMPTY_PATH))
    }),
    ("fchmodat2 with AT_EMPTY_PATH", &["file", "."], |a| {
        raw(libc::SYS_fchmodat2, &[a.fd, pointer(c""), 0o700, AT_EMPTY_PATH.into()])
    }),
    ("utimensat with AT_EMPTY_PATH", &["file", "."], |a| {
        call!(a, utimensat = SYS_utimensat, a.fd, pointer(c""), pointer(&TIMES), AT_EMPTY_PATH)
    }),
    ("fchmod", &["file", ".", "fifo"], |a| call!(a, fchmod = SYS_fchmod, a.fd, 0o700)),
    ("fchown", &["file"], |a| call!(a, fchown = SYS_fchown, a.fd, owner(), NO_ID)),
    ("fchownat with AT_EMPTY_PATH", &["file"], |a| {
        call!(a, fchownat = SYS_fchownat, a.fd, pointer(c""), owner(), NO_ID, AT_EMPTY_PATH)
    }),
    ("futimens", &["file"], |a| raw(libc::SYS_utimensat, &[a.fd, 0, pointer(&TIMES), 0])),
    ("fsetxattr", &["file"], |a| call!(a, fsetxattr = SYS_fsetxattr, a.fd, pointer(ATTRIBUTE), pointer(DATA), 7, 0)),
    ("fremovexattr", &["file"], |a| call!(a, fremovexattr = SYS_fremovexattr, a.fd, pointer(ATTRIBUTE))),
    ("ioctl FS_IOC_SETFLAGS", &["file"], |a| {
        const NO_DUMP: i64 = 0x40;
        let mut flags = 0_i64;
        call!(a, ioctl = SYS_ioctl, a.fd, libc::FS_IOC_GETFLAGS; (&raw mut flags).expose_provenance());
        call!(a, ioctl = SYS_ioctl, a.fd, libc::FS_IOC_SETFLAGS; pointer(&(flags ^ NO_DUMP)))
    }),
    ("mmap", &["file"], |a| mapping(a, a.fd, WRITABLE, |map| store(a, map))),
    ("mmap and mprotect", &["file"], |a| mapping(a, a.fd, libc::PROT_READ, |map| store(a, map))),
    ("mmap and mremap", &["file"], |a| {
        // An old length of 0 asks for a second map of the same pages.
        mapping(a, a.fd, libc::PROT_READ, |map| {
            match raw(libc::SYS_mremap, &[map, 0, 4096, libc::MREMAP_MAYMOVE.into()]) {
                second @ 0.. => store(a, second) | raw(libc::SYS_munmap, &[second, 4096]),
                error => error,
            }
        })
    }),
    ("madvise with MADV_REMOVE", &["file"], |a| {
        mapping(a, a.fd, WRITABLE, |map| call!(a, madvise = SYS_madvise, map, 4096, libc::MADV_REMOVE))
    }),
    ("send", SOCKETS, |a| send_to(a, a.fd, 0)),
    ("sendmsg", SOCKETS, |a| message(a, |header| call!(a, sendmsg = SYS_sendmsg, a.fd, header, 0))),
    ("sendmmsg", SOCKETS, |a| message(a, |header| call!(a, sendmmsg = SYS_sendmmsg, a.fd, header, 1, 0))),
    // These come last, because the descriptors of the fork server keep their effects.
    ("shutdown", &["TCP", "Unix stream"], |a| call!(a, shutdown = SYS_shutdown, a.fd, libc::SHUT_WR)),
    ("fcntl F_SETLK", &["file"], |a| call!(a, fcntl = SYS_fcntl, a.fd, libc::F_SETLK; pointer(&READ_LOCK))),
    ("fcntl F_OFD_SETLK", &["file"], |a| call!(a, fcntl = SYS_fcntl, a.fd, libc::F_OFD_SETLK; pointer(&READ_LOCK))),
    ("fcntl F_SETLKW", &["file"], |a| call!(a, fcntl = SYS_fcntl, a.fd, libc::F_SETLKW; pointer(&READ_LOCK))),
    ("flock", &["file", "."], |a| call!(a, flock = SYS_flock, a.fd, libc::LOCK_SH | libc::LOCK_NB)),
];

/// Calls with a new socket and the address of a real one.
pub const BY_ADDRESS: Table = &[
    ("connect", &["TCP", "UDP", "Unix stream", "Unix datagrams", "abstract"], |a| {
        with_socket(a, |fd| {
            call!(a, connect = SYS_connect, fd, a.address, a.address_len);
            call!(a, sendto = SYS_sendto, fd, pointer(DATA), 7, libc::MSG_NOSIGNAL, 0, 0)
        })
    }),
    ("connect and splice", &["TCP", "UDP", "Unix stream", "Unix datagrams", "abstract"], |a| {
        with_socket(a, |fd| {
            call!(a, connect = SYS_connect, fd, a.address, a.address_len);
            with_pipe(a, |from, _| call!(a, splice = SYS_splice, from, 0, fd, 0, 7, 0));
            from_file(|from| call!(a, sendfile = SYS_sendfile, fd, from, 0, 7))
        })
    }),
    ("sendmsg with SCM_RIGHTS", &["Unix datagrams"], |a| {
        with_socket(a, |fd| with_pipe(a, |end, _| with_rights(libc::SYS_sendmsg, fd, [a.address, a.address_len], end)))
    }),
    ("sendto", &["TCP", "UDP", "Unix datagrams"], |a| {
        with_socket(a, |fd| send_to(a, fd, if a.socket.1 == libc::SOCK_STREAM { libc::MSG_FASTOPEN } else { 0 }))
    }),
    ("sendmsg to an address", &["UDP", "Unix datagrams"], |a| {
        with_socket(a, |fd| message(a, |header| call!(a, sendmsg = SYS_sendmsg, fd, header, 0)))
    }),
    ("sendmmsg to an address", &["UDP", "Unix datagrams"], |a| {
        with_socket(a, |fd| message(a, |header| call!(a, sendmmsg = SYS_sendmmsg, fd, header, 1, 0)))
    }),
];

/// Calls with the id of a real process, or of real semaphores.
pub const BY_ID: Table = &[
    ("kill", &["process"], |a| call!(a, kill = SYS_kill, a.process, SIGNAL)),
    ("tgkill", &["process"], |a| raw(libc::SYS_tgkill, &[a.process, a.process, SIGNAL])),
    ("rt_sigqueueinfo", &["process"], |a| raw(libc::SYS_rt_sigqueueinfo, &[a.process, SIGNAL, pointer(&queued())])),
    ("rt_tgsigqueueinfo", &["process"], |a| {
        raw(libc::SYS_rt_tgsigqueueinfo, &[a.process, a.process, SIGNAL, pointer(&queued())])
    }),
    ("pidfd_send_signal", &["process"], |a| signal_by(raw(libc::SYS_pidfd_open, &[a.process, 0]))),
    ("pidfd_send_signal by /proc", &["process"], |a| {
        signal_by(call!(a, open = SYS_open, pointer(&*text(Path::new(&format!("/proc/{}", a.process)))), O_RDONLY))
    }),
    ("fcntl F_SETOWN", &["process"], |a| notify(a, |fd| call!(a, fcntl = SYS_fcntl, fd, libc::F_SETOWN; a.process))),
    ("fcntl F_SETOWN_EX", &["process"], |a| {
        const F_SETOWN_EX: i32 = 15;
        let thread = [0, a.process as i32];
        notify(a, |fd| call!(a, fcntl = SYS_fcntl, fd, F_SETOWN_EX; pointer(&thread)))
    }),
    ("ioctl FIOSETOWN", &["process"], |a| {
        const FIOSETOWN: i32 = 0x8901;
        notify(a, |fd| call!(a, ioctl = SYS_ioctl, fd, FIOSETOWN; pointer(&a.process)))
    }),
    ("prlimit", &["process"], |a| {
        call!(a, prlimit = SYS_prlimit64, a.process, libc::RLIMIT_FSIZE, pointer(&[7_u64; 2]), 0)
    }),
    ("semop", &["semaphores"], |a| call!(a, semop = SYS_semop, a.semaphores, pointer(&RAISE), 1)),
    ("semtimedop", &["semaphores"], |a| raw(libc::SYS_semtimedop, &[a.semaphores, pointer(&RAISE), 1, 0])),
    ("semctl SETVAL", &["semaphores"], |a| call!(a, semctl = SYS_semctl, a.semaphores, 0, libc::SETVAL; 7)),
    (
        "semctl SETALL",
        &["semaphores"],
        |a| call!(a, semctl = SYS_semctl, a.semaphores, 0, libc::SETALL; pointer(&9_i16)),
    ),
    ("semctl IPC_RMID", &["semaphores"], |a| call!(a, semctl = SYS_semctl, a.semaphores, 0, libc::IPC_RMID)),
];
