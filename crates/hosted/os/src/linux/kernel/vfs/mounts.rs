//! The mount table.

use libc::{major, makedev, minor};

use crate::linux::kernel::files::devices::{DISK, SHARED_MEMORY, VOLUMES};
use crate::linux::kernel::files::pages::PAGE_LEN;
use crate::linux::kernel::files::{Files, Point};

#[derive(Clone, Copy)]
pub struct Mount<'a> {
    source: &'static str,
    point: &'a str,
    pub kind: &'static str,
    device: u64,
    /// Whether the kernel generates its files. Otherwise they are on the node's disk.
    pub is_pseudo: bool,
}

/// The root is first, and each mount comes after its parent.
static MOUNTS: [Mount<'static>; 6] = [
    Mount { source: "/dev/vda", point: "/", kind: "ext4", device: DISK, is_pseudo: false },
    Mount { source: "proc", point: "/proc", kind: "proc", device: makedev(0, 20), is_pseudo: true },
    Mount { source: "sysfs", point: "/sys", kind: "sysfs", device: makedev(0, 21), is_pseudo: true },
    Mount { source: "devtmpfs", point: "/dev", kind: "devtmpfs", device: makedev(0, 5), is_pseudo: true },
    Mount { source: "tmpfs", point: "/dev/shm", kind: "tmpfs", device: SHARED_MEMORY, is_pseudo: false },
    Mount { source: "cgroup2", point: "/sys/fs/cgroup", kind: "cgroup2", device: makedev(0, 23), is_pseudo: true },
];

/// The mount with an absolute, normalised path.
pub fn of(path: &str) -> &'static Mount<'static> {
    &MOUNTS[innermost(&MOUNTS, path)]
}

fn innermost(mounts: &[Mount<'_>], path: &str) -> usize {
    mounts.iter().rposition(|mount| below(path, mount.point).is_some()).unwrap_or(0)
}

/// All mounts of a node. Java looks for the path at which the device of a file begins.
fn all(files: &Files) -> Vec<Mount<'_>> {
    let own = files.points.iter().filter(|it| of(&it.path).point == "/").map(|Point { path: point, tmpfs, .. }| {
        let (source, kind, device) = tmpfs.map_or(("/dev/vdb", "ext4", VOLUMES), |it| ("tmpfs", "tmpfs", it.device()));
        Mount { source, point, kind, device, is_pseudo: false }
    });
    MOUNTS.into_iter().chain(own).collect()
}

/// Returns the access of a mount, and the options of its file system.
fn options(files: &Files, path: &str) -> (&'static str, String) {
    let point = files.points.iter().find(|point| point.path == path);
    let size =
        point.and_then(|point| point.tmpfs?.pages_max).map(|pages| format!(",size={}k", pages * (PAGE_LEN >> 10)));
    (if point.is_some_and(|point| point.is_read_only) { "ro" } else { "rw" }, size.unwrap_or_default())
}

fn escaped(point: &str) -> String {
    point.replace('\\', "\\134").replace(' ', "\\040").replace('\t', "\\011").replace('\n', "\\012")
}

/// The text of `/proc/PID/mounts`.
pub fn list(files: &Files) -> String {
    let line = |Mount { source, point, kind, .. }: Mount<'_>| {
        let (access, size) = options(files, point);
        format!("{source} {} {kind} {access},relatime{size} 0 0\n", escaped(point))
    };
    all(files).into_iter().map(line).collect()
}

/// The text of `/proc/PID/mountinfo`.
pub fn info(files: &Files) -> String {
    let mounts = all(files);
    let line = |(index, Mount { source, point, kind, device, .. }): (usize, &Mount<'_>)| {
        let (parent, (access, size)) = (innermost(&mounts[..index], point), options(files, point));
        let (device, point) = (format!("{}:{}", major(*device), minor(*device)), escaped(point));
        format!("{} {} {device} / {point} {access},relatime - {kind} {source} rw{size}\n", index + 1, parent + 1)
    };
    mounts.iter().enumerate().map(line).collect()
}

/// The part of a path below a folder. It is empty for the folder itself.
pub fn below<'a>(path: &'a str, folder: &str) -> Option<&'a str> {
    let rest = path.strip_prefix(folder)?;
    if rest.is_empty() { Some(rest) } else { rest.strip_prefix('/') }
}
