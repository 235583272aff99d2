//! What a node may know of the real machine: its ordinary files, for reading, and what the test has opened.
//!
//! No function here can change a file.

use std::collections::BTreeSet;
use std::ffi::{CString, c_int};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::{env, fs};

use libc::{S_IFDIR, S_IFLNK, S_IFMT, S_IFREG, stat64};

use super::real;
use crate::disk::{Attributes, File, Mount};
use crate::inputs::{RealSettings, from_scenario};
use crate::linux::kernel::accounts;
use crate::linux::kernel::error::{ENOENT, Error};
use crate::linux::kernel::files::encoding::{path_bytes, path_text};
use crate::linux::kernel::files::host::{RealFile, RealFiles};
use crate::linux::kernel::files::real_view::RealView;
use crate::linux::kernel::files::{Files, SYSTEM_IDS};

/// The file systems whose files describe the real machine. A link can lead there from anywhere.
const OF_KERNEL: [libc::c_long; 8] = [
    libc::PROC_SUPER_MAGIC,
    libc::SYSFS_MAGIC,
    libc::CGROUP_SUPER_MAGIC,
    libc::CGROUP2_SUPER_MAGIC,
    libc::DEBUGFS_MAGIC,
    libc::TRACEFS_MAGIC,
    libc::SECURITYFS_MAGIC,
    libc::DEVPTS_SUPER_MAGIC,
];

/// The last device whose file system is not one of [`OF_KERNEL`]. It spares most lookups their `statfs`.
static ORDINARY_DEVICE: AtomicU64 = AtomicU64::new(u64::MAX);

/// What each node takes over from the copy of the test.
pub struct Heritage {
    pub folder: String,
    pub executable: String,
    /// Each open descriptor with its path, position and flags.
    pub descriptors: Vec<(c_int, String, u64, c_int)>,
}

static HERITAGE: OnceLock<Heritage> = OnceLock::new();

/// Notes the heritage, before the first node starts. `own` is a descriptor of this crate.
pub fn note_heritage(own: c_int) {
    let text =
        |path: std::io::Result<std::path::PathBuf>| path.unwrap_or_else(|_| "/".into()).to_string_lossy().into_owned();
    let mut numbers: Vec<c_int> = Host.list("/proc/self/fd").iter().filter_map(|name| name.parse().ok()).collect();
    numbers.sort_unstable();
    let name_of = |number: c_int| Some(text(Ok(fs::read_link(format!("/proc/self/fd/{number}")).ok()?)));
    // A logger may have duplicated stderr, which is a terminal on one machine and a pipe on the next.
    let stderr = name_of(2).filter(|name| name != "/dev/null");
    let describe = |number: c_int| {
        let name = name_of(number)?;
        if Some(&name) == stderr.as_ref() {
            return Some((number, "/dev/stderr".into(), 0, libc::O_WRONLY));
        }
        // SAFETY: the arguments are numbers.
        let (position, flags) = unsafe { (libc::lseek(number, 0, libc::SEEK_CUR), libc::fcntl(number, libc::F_GETFL)) };
        // The number of a real socket differs from run to run.
        Some((number, if name.starts_with('/') { name } else { "socket:[0]".into() }, position.max(0) as u64, flags))
    };
    let descriptors = numbers.into_iter().filter(|number| *number > 2 && *number != own).filter_map(describe).collect();
    HERITAGE.get_or_init(|| Heritage {
        folder: text(env::current_dir()),
        executable: text(env::current_exe()),
        descriptors,
    });
}

pub fn heritage() -> &'static Heritage {
    HERITAGE.get().expect("the nursery notes it before it forks")
}

/// The length and the time stand for the rest of a file.
const DESCRIBED_LEN_MAX: usize = 1 << 20;

/// Returns what a node would find at the path of an [`Access::Read`](crate::inputs::Access::Read), or none for a missing file.
/// A listing is its sorted names, with slashes between them. A checkout changes the modification time of each file, so that is optional.
pub fn describe_real(path: &str, folders: &[String], local_data: &[String], has_time: bool) -> Option<Vec<u8>> {
    // A run by hand leaves caches in the project, which no node sees.
    let is_in_project = from_scenario(path).is_some();
    let (folders, local_data) = (folders.to_vec(), local_data.to_vec());
    let real = RealView::new(&Host, RealSettings { folders, local_data, is_in_project, ..RealSettings::default() });
    let root = File { attributes: Attributes::root(), entries: Vec::new(), len: 0, pages: Vec::new() };
    let empty_disk = |real| Files::mount(Mount { files: vec![root], ..Mount::default() }, real);
    Some(match path {
        "/etc/passwd" => accounts::users(&empty_disk(real)).into(),
        "/etc/group" => accounts::groups(&empty_disk(real)).into(),
        _ if path.ends_with('/') => Vec::from_iter(BTreeSet::from_iter(real.list(path))).join("/").into(),
        _ => describe_file(path, &real.status(path)?, &real, has_time),
    })
}

fn describe_file(path: &str, status: &stat64, real: &RealView, has_time: bool) -> Vec<u8> {
    match status.st_mode & S_IFMT {
        S_IFDIR => b"folder".into(),
        S_IFLNK => format!("link {}", real.read_link(path).unwrap_or_default()).into(),
        _ => {
            let mut start = vec![0; DESCRIBED_LEN_MAX.min(status.st_size as usize)];
            let len = real.open(path).and_then(|file| file.read_at(0, &mut start)).unwrap_or(0);
            let [user, group] = [status.st_uid, status.st_gid].map(|id| if SYSTEM_IDS.contains(&id) { id } else { 0 });
            // Archives and images keep only whole seconds.
            let time = if has_time { status.st_mtime } else { 0 };
            let head = format!("{} {user} {group} {} {time} ", status.st_mode, status.st_size);
            [head.as_bytes(), &start[..len]].concat()
        }
    }
}

/// Makes a call whose first argument is a path.
///
/// # Safety
/// The other arguments must be valid for this call.
unsafe fn call_at(number: libc::c_long, path: &str, second: usize, third: usize) -> Result<usize, Error> {
    let path = CString::new(path_bytes(path)).or(Err(ENOENT))?;
    // SAFETY: the path lives during the call, and the caller vouches for the rest.
    real::result(unsafe { real::call(number, [path.as_ptr() as usize, second, third, 0, 0, 0]) })
}

/// The real machine.
pub struct Host;

impl RealFiles for Host {
    /// Devices, pipes and sockets do not exist for a node, and its `/dev/shm` begins empty.
    fn status(&self, path: &str) -> Option<stat64> {
        // SAFETY: all zeros is a valid value of both structures, and they live during the calls.
        unsafe {
            let (mut status, mut system): (stat64, libc::statfs64) = (std::mem::zeroed(), std::mem::zeroed());
            if path == "/dev" || path.starts_with("/dev/") {
                status.st_mode = S_IFDIR | if path == "/dev" { 0o755 } else { 0o1777 };
                return matches!(path, "/dev" | "/dev/shm").then_some(status);
            }
            call_at(libc::SYS_lstat, path, &raw mut status as usize, 0).ok()?;
            let kind = status.st_mode & S_IFMT;
            let inside = if kind == S_IFLNK { path.rsplit_once('/').map_or("", |(parent, _)| parent) } else { path };
            // A linked program shares the heap, so the allocations must not depend on the devices of the host.
            let inside = CString::new(path_bytes(&format!("/{inside}"))).ok()?;
            if ORDINARY_DEVICE.load(Ordering::Relaxed) != status.st_dev {
                let answer =
                    real::call(libc::SYS_statfs, [inside.as_ptr() as usize, &raw mut system as usize, 0, 0, 0, 0]);
                if answer != 0 || OF_KERNEL.contains(&system.f_type) {
                    return None;
                }
                ORDINARY_DEVICE.store(status.st_dev, Ordering::Relaxed);
            }
            [S_IFREG, S_IFDIR, S_IFLNK].contains(&kind).then_some(status)
        }
    }

    fn read_link(&self, path: &str) -> Result<String, Error> {
        let mut target = vec![0; libc::PATH_MAX as usize];
        // SAFETY: the buffer has this length.
        let len = unsafe { call_at(libc::SYS_readlink, path, target.as_mut_ptr() as usize, target.len()) }?;
        Ok(path_text(&target[..len]))
    }

    fn open(&self, path: &str) -> Result<Box<dyn RealFile>, Error> {
        Ok(Box::new(Opened::new(path, 0)?))
    }

    fn list(&self, path: &str) -> Vec<String> {
        let (mut names, Ok(directory)) = (Vec::new(), Opened::new(path, libc::O_DIRECTORY)) else { return Vec::new() };
        let mut buffer = vec![0; 8 << 10];
        while let Ok(len @ 1..) = directory.fill(libc::SYS_getdents64, &mut buffer, 0) {
            let mut rest = &buffer[..len];
            // An entry has its length at 16, and its name at 19.
            while let Some((entry, later)) =
                rest.get(16..18).map(|len| rest.split_at(u16::from_ne_bytes([len[0], len[1]]).into()))
            {
                let name = entry[19..].split(|byte| *byte == 0).next().unwrap_or_default();
                names.extend((name != b"." && name != b"..").then(|| path_text(name)));
                rest = later;
            }
        }
        names
    }
}

/// A real descriptor, open for reading.
struct Opened(c_int);

impl Opened {
    fn new(path: &str, flags: c_int) -> Result<Opened, Error> {
        let path = CString::new(path_bytes(path)).or(Err(ENOENT))?;
        // SAFETY: the path lives during the call.
        let open = |more: c_int| unsafe {
            real::open(
                libc::SYS_open,
                [path.as_ptr() as usize, (libc::O_RDONLY | libc::O_NONBLOCK | flags | more) as usize, 0, 0, 0, 0],
            )
        };
        // Only the owner may keep the time of the last access.
        open(libc::O_NOATIME).or_else(|_| open(0)).map(Opened)
    }

    /// Makes a call that fills a buffer.
    fn fill(&self, number: libc::c_long, into: &mut [u8], at: u64) -> Result<usize, Error> {
        // SAFETY: the buffer has this length.
        real::result(unsafe {
            real::call(number, [self.0 as usize, into.as_mut_ptr() as usize, into.len(), at as usize, 0, 0])
        })
    }
}

impl Drop for Opened {
    fn drop(&mut self) {
        // SAFETY: this value owns the descriptor.
        unsafe { real::call(libc::SYS_close, [self.0 as usize, 0, 0, 0, 0, 0]) };
    }
}

impl RealFile for Opened {
    fn descriptor(&self) -> c_int {
        self.0
    }

    fn read_at(&self, at: u64, into: &mut [u8]) -> Result<usize, Error> {
        self.fill(libc::SYS_pread64, into, at)
    }
}
