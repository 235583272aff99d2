//! The mount table.

use crate::linux::kernel::files::Files;

#[derive(Clone, Copy)]
pub struct Mount<'a> {
    source: &'static str,
    point: &'a str,
    pub kind: &'static str,
    device: &'static str,
    /// Whether the kernel generates its files. Otherwise they are on the node's disk.
    pub is_pseudo: bool,
}

/// The root is first, and each mount comes after its parent.
static MOUNTS: [Mount<'static>; 6] = [
    Mount { source: "/dev/vda", point: "/", kind: "ext4", device: "254:0", is_pseudo: false },
    Mount { source: "proc", point: "/proc", kind: "proc", device: "0:20", is_pseudo: true },
    Mount { source: "sysfs", point: "/sys", kind: "sysfs", device: "0:21", is_pseudo: true },
    Mount { source: "devtmpfs", point: "/dev", kind: "devtmpfs", device: "0:5", is_pseudo: true },
    Mount { source: "tmpfs", point: "/dev/shm", kind: "tmpfs", device: "0:22", is_pseudo: false },
    Mount { source: "cgroup2", point: "/sys/fs/cgroup", kind: "cgroup2", device: "0:23", is_pseudo: true },
];

/// The mount with an absolute, normalised path.
pub fn of(path: &str) -> &'static Mount<'static> {
    &MOUNTS[innermost(&MOUNTS, path)]
}

fn innermost(mounts: &[Mount<'_>], path: &str) -> usize {
    mounts.iter().rposition(|mount| below(path, mount.point).is_some()).unwrap_or(0)
}

/// All mounts of a node, each with its access. Java looks for the path at which the device of a file begins.
fn all(files: &Files) -> (Vec<Mount<'_>>, Vec<&'static str>) {
    let own = files.points.iter().filter(|(point, _)| of(point).point == "/").map(|(point, is_read_only)| {
        let mount = Mount { source: "/dev/vdb", point, kind: "ext4", device: "254:16", is_pseudo: false };
        (mount, if *is_read_only { "ro" } else { "rw" })
    });
    MOUNTS.into_iter().map(|mount| (mount, "rw")).chain(own).unzip()
}

fn escaped(point: &str) -> String {
    point.replace('\\', "\\134").replace(' ', "\\040").replace('\t', "\\011").replace('\n', "\\012")
}

/// The text of `/proc/PID/mounts`.
pub fn list(files: &Files) -> String {
    let (mounts, accesses) = all(files);
    let line = |(Mount { source, point, kind, .. }, access): (Mount<'_>, &str)| {
        format!("{source} {} {kind} {access},relatime 0 0\n", escaped(point))
    };
    mounts.into_iter().zip(accesses).map(line).collect()
}

/// The text of `/proc/PID/mountinfo`.
pub fn info(files: &Files) -> String {
    let (mounts, accesses) = all(files);
    let line = |(index, Mount { source, point, kind, device, .. }): (usize, &Mount<'_>)| {
        let (parent, point, access) = (innermost(&mounts[..index], point), escaped(point), accesses[index]);
        format!("{} {} {device} / {point} {access},relatime - {kind} {source} rw\n", index + 1, parent + 1)
    };
    mounts.iter().enumerate().map(line).collect()
}

/// The part of a path below a folder. It is empty for the folder itself.
pub fn below<'a>(path: &'a str, folder: &str) -> Option<&'a str> {
    let rest = path.strip_prefix(folder)?;
    if rest.is_empty() { Some(rest) } else { rest.strip_prefix('/') }
}
