//! The files that the kernel generates: `/proc`, `/sys`, `/dev`, and those of `/etc` that describe the host.
//!
//! The real ones differ between machines and between runs. A new file is a row in `table`, or in `task` if each process has it.

mod etc;
mod machine;
mod maps;
mod network;
pub mod page_map;
pub mod settings;
mod sockets;
mod status;
mod table;
mod task;

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use self::table::{Source, TABLE};
use super::mounts::{self, below};
use crate::linux::kernel::Kernel;
use crate::linux::kernel::credentials::READ;
use crate::linux::kernel::device::Device;
use crate::linux::kernel::files::Files;
use crate::linux::kernel::identity::UPTIME_NS;
use crate::linux::kernel::process::Process;

/// `/proc` counts time in hundredths of a second.
const TICK_NS: u64 = 10_000_000;

/// What one lookup sees.
#[derive(Clone, Copy)]
pub struct View<'a> {
    pub kernel: &'a Kernel,
    /// For `random/uuid`.
    pub random: u128,
}

impl View<'_> {
    fn own_host(&self) -> &(String, Ipv4Addr) {
        self.kernel.machine.hosts.first().expect("a host knows itself")
    }

    /// The processor time of all processes, as far as the living ones know it.
    fn busy_ns(&self) -> u64 {
        self.kernel.relatives().map(|process| process.busy_ns + process.children_ns).sum()
    }

    fn threads(&self) -> usize {
        self.kernel.processes().map(|process| process.threads.alive.len()).sum()
    }

    fn uptime_ns(&self) -> u64 {
        UPTIME_NS + self.kernel.machine.base.now()
    }
}

pub enum Entry {
    File(Vec<u8>),
    /// The names, sorted.
    Directory(Vec<String>),
    /// The target as `readlink` gives it. It may be relative, but has no `..`.
    Link(String),
    Device(Device),
}

impl Entry {
    fn file(content: impl Into<Vec<u8>>) -> Self {
        Self::File(content.into())
    }

    fn directory(names: impl IntoIterator<Item = impl ToString>) -> Self {
        let names: BTreeSet<String> = names.into_iter().map(|name| name.to_string()).collect();
        Self::Directory(names.into_iter().collect())
    }
}

/// Whether an absolute, normalised path is that of a generated file, even if it does not exist.
///
/// The folders `/etc` and `/dev` are on the disk, so that the node can have files there and in `/dev/shm`.
pub fn owns(path: &str, files: &Files) -> bool {
    (mounts::of(path).is_pseudo && path != "/dev")
        || below(path, "/etc").is_some_and(|name| etc::names(files).any(|own| own == name))
}

/// Returns the process whose folder in `/proc` has a path, and the rest of the path.
pub fn owner<'a, 'b>(kernel: &'a Kernel, path: &'b str) -> Option<(&'a Process, &'b str)> {
    let path = below(path, "/proc")?;
    kernel.relatives().find_map(|process| Some((process, below(path, &process.ties.id.to_string())?)))
}

/// Whether a path shows the memory or the descriptors of another user's process.
pub fn is_private(kernel: &Kernel, path: &str) -> bool {
    let Some((other, "auxv" | "environ" | "fd" | "fdinfo" | "maps" | "pagemap")) = owner(kernel, path) else {
        return false;
    };
    let own = &kernel.process;
    other.ties.id != own.ties.id && own.credentials.permit(0o400, other.credentials.effective(), READ).is_err()
}

/// The feature for the report, if Linux has this file and programs cannot do without it.
pub fn lacking(path: &str) -> Option<&'static str> {
    (path == "/dev/ptmx").then_some("ptmx")
}

/// Whether a folder can have generated names. The path of the root is empty.
pub fn has_names_in(folder: &str, files: &Files) -> bool {
    matches!(folder, "" | "/dev" | "/etc") || owns(folder, files)
}

/// The generated names in a folder.
pub fn names(folder: &str, view: View<'_>) -> Vec<String> {
    match find(folder, view) {
        Some(Entry::Directory(names)) => names,
        _ if folder == "/etc" => etc::names(&view.kernel.machine.files).map(String::from).collect(),
        _ => names_in_table(folder).map(String::from).collect(),
    }
}

fn names_in_table(folder: &str) -> impl Iterator<Item = &'static str> {
    TABLE.iter().filter_map(move |(inner, _)| below(inner, folder)?.split('/').next())
}

/// Looks up a path that passes through no link.
pub fn find(path: &str, view: View<'_>) -> Option<Entry> {
    if !owns(path, &view.kernel.machine.files) {
        return None;
    }
    if let Some((process, rest)) = owner(view.kernel, path) {
        return task::find(rest, process, view);
    }
    let Some((source, rest)) = TABLE.iter().find_map(|(start, source)| Some((source, below(path, start)?))) else {
        let processes = view.kernel.relatives().filter(|_| path == "/proc").map(|it| it.ties.id.to_string());
        let names: Vec<String> = names_in_table(path).map(String::from).chain(processes).collect();
        return (!names.is_empty()).then(|| Entry::directory(names));
    };
    match *source {
        Source::Tree(find) => find(rest, view),
        _ if !rest.is_empty() => None,
        Source::Line(line) => Some(Entry::file(format!("{line}\n"))),
        Source::Text(write) => Some(Entry::file(write(view))),
        Source::Link(target) => Some(Entry::Link(target.into())),
        Source::Special(device) => Some(Entry::Device(device)),
        Source::EmptyFolder => Some(Entry::Directory(Vec::new())),
    }
}
