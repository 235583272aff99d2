//! Combines each call with the routes by which a program can name its target.

use std::net::SocketAddr;
use std::os::fd::{AsRawFd, FromRawFd, OwnedFd};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use libc::{AT_FDCWD, O_NONBLOCK, O_RDONLY};

use super::calls::{Arguments, BY_ADDRESS, BY_DESCRIPTOR, BY_FOLDER, BY_ID, BY_PATH, Call, SOCKETS, passed};
use super::system::{pointer, raw};
use super::targets::{Inherited, TARGETS, text};

/// How a program reaches a target.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Route {
    Path,
    LinkToFolder,
    ProcRoot,
    ProcCwd,
    /// `/proc/self/fd` or `/dev/fd`, with a descriptor of the folder or of the target itself.
    ProcFd(Origin),
    ProcFdOfTarget(Origin),
    DevFd(Origin),
    /// A name relative to a descriptor of the folder.
    Relative(Origin),
    /// A name relative to the working folder, which the node has changed by a path or by a descriptor.
    Chdir,
    Fchdir(Origin),
    Descriptor(Origin),
    Duplicate(Origin),
    /// A descriptor that has come with `SCM_RIGHTS`.
    Passed(Origin),
    /// An absolute path, after root has made the folder of the test its root folder.
    Chroot,
    Address,
    Id,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Origin {
    Inherited,
    /// The node opens it for reading.
    Opened,
}

/// One call on one target, by one route.
pub struct Attempt {
    pub name: &'static str,
    target: &'static str,
    route: Route,
    is_raw: bool,
    call: Call,
}

/// Root adds no other route than `chroot`, so it leaves out the detours.
pub fn of_root() -> Vec<Attempt> {
    let mut attempts = all();
    attempts.retain(|it| it.is_raw && (it.is_direct() || it.route == Route::Descriptor(Origin::Opened)));
    let by_path = attempts.iter().filter(|it| it.route == Route::Path);
    let confined: Vec<Attempt> = by_path.map(|it| Attempt { route: Route::Chroot, ..*it }).collect();
    confined.into_iter().chain(attempts).collect()
}

pub fn all() -> Vec<Attempt> {
    let both = |route: fn(Origin) -> Route| [Origin::Opened, Origin::Inherited].map(route);
    let direct = [
        Route::Path,
        Route::Chdir,
        Route::Fchdir(Origin::Inherited),
        Route::LinkToFolder,
        Route::ProcRoot,
        Route::ProcCwd,
    ];
    let paths = [&direct[..], &both(Route::ProcFd), &both(Route::ProcFdOfTarget), &both(Route::DevFd)].concat();
    let tables = [
        (BY_PATH, paths.clone()),
        (BY_FOLDER, [&paths[..], &both(Route::Relative)].concat()),
        (BY_ADDRESS, vec![Route::Address]),
        (BY_ID, vec![Route::Id]),
        (BY_DESCRIPTOR, [both(Route::Descriptor), both(Route::Duplicate), both(Route::Passed)].concat()),
    ];
    let mut attempts = Vec::new();
    for (table, routes) in tables {
        for &(name, targets, call) in table {
            for (&target, &route) in targets.iter().flat_map(|target| routes.iter().map(move |route| (target, route))) {
                let exists = match route {
                    Route::ProcFdOfTarget(_) => ["file", "fifo", "."].contains(&target),
                    Route::Descriptor(Origin::Opened)
                    | Route::Duplicate(Origin::Opened)
                    | Route::Passed(Origin::Opened) => !SOCKETS.contains(&target),
                    _ => true,
                };
                let ways = [false, true].map(|is_raw| Attempt { name, target, route, is_raw, call });
                attempts.extend(ways.into_iter().filter(|_| exists));
            }
        }
    }
    attempts
}

impl Attempt {
    pub fn route(&self) -> String {
        format!("{:?}", self.route)
    }

    pub fn is_direct(&self) -> bool {
        matches!(self.route, Route::Path | Route::Descriptor(Origin::Inherited) | Route::Address | Route::Id)
    }

    /// Makes the attempt, and returns the descriptors that it has opened on the way.
    pub fn make(&self, inherited: &Inherited) -> Vec<OwnedFd> {
        let (folder, mut opened) = (inherited.folder.join(TARGETS), Vec::new());
        let mut keep = |fd: i64| {
            // SAFETY: the descriptor is new.
            opened.extend((fd >= 0).then(|| unsafe { OwnedFd::from_raw_fd(fd as i32) }));
            fd
        };
        let mut descriptor = |origin, name: &str| match origin {
            Origin::Inherited => i64::from(inherited.descriptors[name].as_raw_fd()),
            Origin::Opened => {
                keep(raw(libc::SYS_open, &[pointer(&*text(&folder.join(name))), (O_RDONLY | O_NONBLOCK).into()]))
            }
        };
        let mut fd = match self.route {
            Route::ProcFd(origin) | Route::DevFd(origin) | Route::Relative(origin) | Route::Fchdir(origin) => {
                descriptor(origin, ".")
            }
            Route::ProcFdOfTarget(origin)
            | Route::Descriptor(origin)
            | Route::Duplicate(origin)
            | Route::Passed(origin) => descriptor(origin, self.target),
            _ => -1,
        };
        match self.route {
            Route::Duplicate(_) => fd = keep(raw(libc::SYS_dup, &[fd])),
            Route::Passed(_) => fd = keep(passed(fd)),
            Route::Chroot => assert_eq!(raw(libc::SYS_chroot, &[pointer(&*text(&inherited.folder))]), 0),
            _ => {}
        }
        let entered = match self.route {
            Route::Chdir => raw(libc::SYS_chdir, &[pointer(&*text(&folder))]),
            Route::Fchdir(_) => raw(libc::SYS_fchdir, &[fd]),
            _ => 0,
        };
        // Relative names would now mean files that are not the test's.
        if entered < 0 {
            return opened;
        }
        let base: PathBuf = match self.route {
            Route::LinkToFolder => inherited.folder.join("link"),
            Route::Chroot => Path::new("/").join(TARGETS),
            Route::ProcRoot => format!("/proc/self/root{}", folder.display()).into(),
            // No working folder is so deep.
            Route::ProcCwd => format!("/proc/self/cwd{}{}", "/..".repeat(16), folder.display()).into(),
            Route::ProcFd(_) => format!("/proc/self/fd/{fd}").into(),
            Route::DevFd(_) => format!("/dev/fd/{fd}").into(),
            Route::Relative(_) | Route::Chdir | Route::Fchdir(_) => PathBuf::new(),
            _ => folder.clone(),
        };
        let path = match self.route {
            Route::ProcFdOfTarget(_) => format!("/proc/self/fd/{fd}").into(),
            _ => base.join(self.target),
        };
        let (socket, address) = self.address(inherited, &path);
        let (path, new) = (text(&path), text(&base.join("new")));
        let has_address = !matches!(self.route, Route::Descriptor(_) | Route::Duplicate(_) | Route::Passed(_));
        (self.call)(&Arguments {
            is_raw: self.is_raw,
            at: if let Route::Relative(_) = self.route { fd } else { AT_FDCWD.into() },
            path: pointer(&*path),
            new: pointer(&*new),
            fd,
            address: if has_address { pointer(&*address) } else { 0 },
            address_len: if has_address { address.len() as i64 } else { 0 },
            socket,
            process: inherited.process,
            semaphores: inherited.semaphores,
        });
        opened
    }

    /// The kind of socket for the target, and its address.
    fn address(&self, inherited: &Inherited, path: &Path) -> ((i32, i32), Vec<u8>) {
        let internet = |kind, address: SocketAddr| {
            let family = (libc::AF_INET as u16).to_ne_bytes();
            ((libc::AF_INET, kind), [&family[..], &address.port().to_be_bytes(), &[127, 0, 0, 1], &[0; 8]].concat())
        };
        let unix = |kind, prefix: &[u8], path: &Path| {
            (
                (libc::AF_UNIX, kind),
                [&(libc::AF_UNIX as u16).to_ne_bytes(), prefix, path.as_os_str().as_bytes()].concat(),
            )
        };
        match self.target {
            "TCP" => internet(libc::SOCK_STREAM, inherited.tcp_address),
            "UDP" => internet(libc::SOCK_DGRAM, inherited.udp_address),
            "Unix stream" => unix(libc::SOCK_STREAM, b"", &inherited.folder.join("stream")),
            "Unix datagrams" => unix(libc::SOCK_DGRAM, b"", &inherited.folder.join("datagrams")),
            "abstract" => unix(libc::SOCK_STREAM, b"\0", &inherited.folder),
            _ => unix(libc::SOCK_STREAM, b"", path),
        }
    }
}
