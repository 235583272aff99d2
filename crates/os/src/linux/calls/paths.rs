//! What a path names. A program sees three layers: the invented machine, its own files, and the ordinary files of the real one.

use std::ffi::c_int;
use std::path::{Component, Path, PathBuf};

use libc::ENOENT;

use super::time::UPTIME_NS;
use super::waiting::object;
use crate::linux::kernel::Kernel;
use crate::linux::kernel::base::{Errno, Id};
use crate::linux::kernel::files::{Content, Status, parent};
use crate::linux::kernel::invented::{self, Device, Entry, Facts};
use crate::linux::kernel::machine::Kind;
use crate::linux::process::with;
use crate::linux::{real_files, startup};

const LINKS_MAX: usize = 40;

pub enum Found {
    Invented(Entry),
    Own(Status),
    Real(libc::stat64),
    /// An object without a path, behind a link in `/proc/self/fd`.
    Open(Id),
    Nothing,
}

impl Found {
    pub fn is_directory(&self) -> bool {
        match self {
            Found::Invented(entry) => matches!(entry, Entry::Directory(_)),
            Found::Own(Status { mode, .. }) | Found::Real(libc::stat64 { st_mode: mode, .. }) => {
                mode & libc::S_IFMT == libc::S_IFDIR
            }
            Found::Open(_) | Found::Nothing => false,
        }
    }

    pub fn exists(&self) -> bool {
        !matches!(self, Found::Nothing)
    }
}

/// Returns the absolute path without `.` and `..`.
fn absolute(directory: c_int, path: &str) -> Result<String, Errno> {
    let start = with(|kernel| match directory {
        _ if path.is_empty() => Err(ENOENT),
        _ if path.starts_with('/') => Ok(String::new()),
        libc::AT_FDCWD => Ok(kernel.process.folder.clone()),
        _ => match object(kernel, directory).map(|id| &kernel.machine.object(id).kind)? {
            Kind::File(file) if matches!(file.content, Content::Directory(_)) => Ok(file.name.clone()),
            _ => Err(libc::ENOTDIR),
        },
    })?;
    Ok(normal(&start, path))
}

fn normal(start: &str, path: &str) -> String {
    let mut normal = PathBuf::from("/");
    for component in Path::new(start).join(path).components() {
        match component {
            Component::ParentDir => _ = normal.pop(),
            Component::Normal(name) => normal.push(name),
            Component::RootDir | Component::CurDir | Component::Prefix(_) => {}
        }
    }
    normal.to_string_lossy().into_owned()
}

/// Returns the absolute name of a path, and what it names. `follows` tells whether to follow a link at its end.
pub fn find(directory: c_int, path: &str, follows: bool) -> Result<(String, Found), Errno> {
    let mut name = absolute(directory, path)?;
    for _ in 0..LINKS_MAX {
        if !invented::owns(&name) {
            let own = with(|kernel| find_own(kernel, &name));
            if own.is_none()
                && let Some(target) = detour(&name, follows)
            {
                name = target;
                continue;
            }
            let found = own.or_else(|| real_files::status(&name, follows).map(Found::Real));
            return Ok((name, found.unwrap_or(Found::Nothing)));
        }
        let facts = with(facts);
        let link = ends(&name, follows).find_map(|end| match invented::find(&name[..end], &facts) {
            Some(Entry::Link(target)) => Some((end, target)),
            _ => None,
        });
        let Some((end, target)) = link else {
            let found = invented::find(&name, &facts).map_or(Found::Nothing, Found::Invented);
            return Ok((name, found));
        };
        if target.contains(":[") && end == name.len() {
            let descriptor = name.rsplit('/').next().and_then(|number| number.parse().ok()).ok_or(ENOENT)?;
            return Ok((name, Found::Open(with(|kernel| object(kernel, descriptor))?)));
        }
        name = through(&name, end, &target);
    }
    Err(libc::ELOOP)
}

/// None if a real file may show through.
fn find_own(kernel: &Kernel, name: &str) -> Option<Found> {
    let files = &kernel.machine.files;
    let is_hidden = || files.removed.contains(name) || name.starts_with("/dev/shm/");
    files.status(name).ok().map(Found::Own).or_else(|| is_hidden().then_some(Found::Nothing))
}

/// Returns the path to which real links lead, if it belongs to the invented machine. `/var/lib/dbus/machine-id` is such a link.
fn detour(name: &str, follows: bool) -> Option<String> {
    let mut name = name.to_owned();
    for _ in 0..LINKS_MAX {
        let read = |end| (end, real_files::read_link(&name[..end]));
        // A file that is no link has this error.
        let (end, target) = ends(&name, follows).map(read).find(|(_, target)| *target != Err(libc::EINVAL))?;
        name = through(&name, end, &String::from_utf8_lossy(&target.ok()?));
        if invented::owns(&name) || name.starts_with("/dev/") {
            return Some(name);
        }
    }
    None
}

/// The ends of the parts of a path that are followed if they are links.
fn ends(name: &str, follows: bool) -> impl Iterator<Item = usize> {
    name.match_indices('/').map(|(end, _)| end).skip(1).chain(follows.then_some(name.len()))
}

/// Replaces the link that ends here by its target.
fn through(name: &str, end: usize, target: &str) -> String {
    normal(parent(&name[..end]), &format!("{target}{}", &name[end..]))
}

/// Prepares for a new file of the program. Its directory may be a real one.
pub fn make_room(name: &str) -> Result<(), Errno> {
    if invented::owns(name) {
        return Err(libc::EACCES);
    }
    let directory = parent(name);
    if with(|kernel| !kernel.machine.files.is_directory(directory))
        && find(libc::AT_FDCWD, directory, true)?.1.is_directory()
    {
        with(|kernel| kernel.machine.files.adopt(directory));
    }
    Ok(())
}

/// Returns the inode of the file of a Unix socket.
pub fn find_socket(path: &str) -> Result<u64, Errno> {
    match find(libc::AT_FDCWD, path, true)?.1 {
        Found::Own(status) if status.mode & libc::S_IFMT == libc::S_IFSOCK => Ok(status.inode),
        Found::Nothing => Err(ENOENT),
        _ => Err(libc::ECONNREFUSED),
    }
}

/// Creates the file of a Unix socket, and returns its inode. Linux notices only afterwards that a socket has a name already.
pub fn create_socket(path: &str, is_bound: bool) -> Result<u64, Errno> {
    let (name, found) = find(libc::AT_FDCWD, path, false)?;
    if found.exists() {
        return Err(libc::EADDRINUSE);
    }
    make_room(&name)?;
    with(|kernel| match is_bound && kernel.machine.files.is_directory(parent(&name)) {
        true => Err(libc::EINVAL),
        false => kernel.machine.files.create_socket(&name, &mut kernel.machine.base),
    })
}

fn facts(kernel: &mut Kernel) -> Facts {
    let (machine, process) = (&mut kernel.machine, &kernel.process);
    let random = machine.base.entropy.bytes(16).try_into().expect("16 bytes");
    let target = |id: Id| match &machine.object(id).kind {
        Kind::File(file) => file.name.clone(),
        Kind::Inherited { name, .. } => name.clone(),
        Kind::Device(Device::Null) => "/dev/null".into(),
        Kind::Device(Device::Zero) => "/dev/zero".into(),
        Kind::Device(Device::Full) => "/dev/full".into(),
        Kind::Device(Device::Random) => "/dev/urandom".into(),
        Kind::Socket(_) => format!("socket:[{id}]"),
        Kind::Pipe(pipe) => format!("pipe:[{pipe}]"),
        Kind::Output => format!("pipe:[{id}]"),
        Kind::Event(_) => "anon_inode:[eventfd]".into(),
        Kind::Timer(..) => "anon_inode:[timerfd]".into(),
        Kind::Signals(_) => "anon_inode:[signalfd]".into(),
        Kind::Epoll(_) => "anon_inode:[eventpoll]".into(),
    };
    Facts {
        hosts: machine.hosts.clone(),
        uptime_ns: UPTIME_NS + machine.base.now(),
        wall_ns: machine.base.time.wall_ns,
        started_ns: UPTIME_NS + process.started_ns,
        busy_ns: process.busy_ns,
        boot_id: machine.boot_id,
        random: u128::from_le_bytes(random),
        threads: process.threads.alive.keys().copied().collect(),
        thread: process.threads.running(),
        descriptors: process.descriptors().map(|(number, descriptor)| (number, target(descriptor.object))).collect(),
        folder: process.folder.clone(),
        executable: real_files::heritage().executable.clone(),
        arguments: startup::arguments(),
        variables: startup::variables(),
        limits: process.limits,
        umask: process.umask,
    }
}
