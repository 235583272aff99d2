//! The folders of each process and of its threads in `/proc`.

use std::collections::BTreeSet;
use std::ffi::c_int;

use self::Source::{Living, Loaded, Text, Tree};
use super::status::{self, Task};
use super::{Entry, View, maps, network};
use crate::linux::kernel::base::events::CLOSED;
use crate::linux::kernel::files::encoding::path_bytes;
use crate::linux::kernel::files::{Content, OpenFile};
use crate::linux::kernel::machine::{Kind, Machine};
use crate::linux::kernel::process::{Descriptor, Process};
use crate::linux::kernel::vfs::mounts::{self, below};

enum Source {
    Text(fn(&Task<'_>) -> String),
    /// A zombie lacks it.
    Living(fn(&Task<'_>) -> Entry),
    /// A linked program lacks it too.
    Loaded(fn(&Task<'_>) -> Entry),
    /// Finds this entry and those below it, by their relative paths.
    Tree(fn(&str, &Task<'_>) -> Option<Entry>),
}

const FILES: &[(&str, Source)] = &[
    ("auxv", Loaded(|task| Entry::File(peek(task, task.process.space.usage().first_stack.facts)))),
    ("cgroup", Text(|_| "0::/\n".into())),
    ("children", Text(children)),
    ("cmdline", Tree(|rest, task| rest.is_empty().then(|| arguments(task)))),
    ("comm", Text(|task| task.name() + "\n")),
    ("cwd", Living(|task| Entry::Link(task.view.kernel.machine.files.folder_path(&task.process.folder)))),
    ("environ", Living(|task| terminated(&task.command().variables))),
    ("exe", Living(executable)),
    ("fd", Tree(|name, task| descriptors(name, task, target))),
    ("fdinfo", Tree(|name, task| descriptors(name, task, details))),
    ("gid_map", Text(|_| ALL_IDS.into())),
    ("io", Text(|_| NO_IO.into())),
    ("limits", Text(status::limits)),
    ("maps", Loaded(|task| maps::list(&task.process.space))),
    ("mountinfo", Text(|task| mounts::info(&task.view.kernel.machine.files))),
    ("mounts", Text(|task| mounts::list(&task.view.kernel.machine.files))),
    ("net", Tree(|path, task| network::find(path, task.view))),
    ("oom_score", Text(|_| "0\n".into())),
    ("oom_score_adj", Text(|task| format!("{}\n", task.process.oom_adjustment))),
    // `page_map` has its content.
    ("pagemap", Loaded(|_| Entry::File(Vec::new()))),
    ("root", Living(|task| Entry::Link(task.view.kernel.machine.files.path(task.process.root)))),
    ("smaps_rollup", Loaded(|task| maps::rollup(&task.process.space))),
    ("stat", Text(status::stat)),
    ("statm", Text(status::statm)),
    ("status", Text(status::status)),
    ("uid_map", Text(|_| ALL_IDS.into())),
    ("wchan", Text(|_| "0".into())),
];

const ALL_IDS: &str = "         0          0 4294967295\n";

const NO_IO: &str = "rchar: 0\nwchar: 0\nsyscr: 0\nsyscw: 0\nread_bytes: 0\nwrite_bytes: 0\ncancelled_write_bytes: 0\n";

/// Finds a path in the folder of a process.
pub fn find(path: &str, process: &Process, view: View<'_>) -> Option<Entry> {
    let (names, mut threads) =
        (FILES.iter().map(|(name, _)| *name), process.threads.alive.keys().chain([&process.ties.id]));
    let (thread, path) = match below(path, "task") {
        Some("") => return Some(Entry::directory(threads)),
        Some(path) => threads.find_map(|id| Some((*id, below(path, &id.to_string())?)))?,
        None if path.is_empty() => return Some(Entry::directory(names.chain(["task"]))),
        None => (process.ties.id, path),
    };
    if path.is_empty() {
        return Some(Entry::directory(names));
    }
    let task = Task { view, process, thread };
    match FILES.iter().find_map(|(name, source)| Some((source, below(path, name)?)))? {
        (Text(write), "") => Some(Entry::file(path_bytes(&write(&task)))),
        (Living(entry), "") if process.is_alive() => Some(entry(&task)),
        (Loaded(entry), "") if process.command.is_some() => Some(entry(&task)),
        (Tree(find), rest) => find(rest, &task),
        _ => None,
    }
}

pub fn own(path: &str, view: View<'_>) -> Option<Entry> {
    path.is_empty().then(|| Entry::Link(view.kernel.process.ties.id.to_string()))
}

pub fn thread_self(path: &str, view: View<'_>) -> Option<Entry> {
    let Process { ties, threads, .. } = &view.kernel.process;
    path.is_empty().then(|| Entry::Link(format!("{}/task/{}", ties.id, threads.running())))
}

fn peek(task: &Task<'_>, [start, end]: [usize; 2]) -> Vec<u8> {
    (task.view.kernel.hooks.peek)(&task.process.space, start..end)
}

/// A server overwrites its arguments with a title, which can reach into its variables.
fn arguments(task: &Task<'_>) -> Entry {
    if task.process.is_alive() && task.process.command.is_none() {
        return terminated(&task.command().arguments);
    }
    let [start, variables, end] = task.process.space.usage().first_stack.texts;
    let mut bytes = peek(task, [start, end]);
    let is_title = bytes.get(..variables - start).is_some_and(|own| !own.ends_with(&[0]));
    bytes.truncate(if is_title { bytes.iter().take_while(|byte| **byte != 0).count() + 1 } else { variables - start });
    Entry::File(bytes)
}

fn executable(task: &Task<'_>) -> Entry {
    let files = &task.view.kernel.machine.files;
    // The only name of a file follows its renames.
    let file = task.process.executable().filter(|file| files.has_no_other_name(*file));
    Entry::Link(file.map_or_else(|| task.command().executable.clone(), |file| files.path(file)))
}

/// All children count as those of the first thread.
fn children(task: &Task<'_>) -> String {
    let ties = task.view.kernel.relatives().map(|process| process.ties);
    let ids: BTreeSet<u32> = ties.filter(|ties| ties.parent == task.thread).map(|ties| ties.id).collect();
    ids.iter().map(|id| format!("{id} ")).collect()
}

fn descriptors(name: &str, task: &Task<'_>, entry: fn(&Machine, Descriptor) -> Entry) -> Option<Entry> {
    if name.is_empty() {
        return Some(Entry::directory(task.process.descriptors().map(|(number, _)| number)));
    }
    let number = name.parse().ok().filter(|number: &c_int| number.to_string() == name)?;
    Some(entry(&task.view.kernel.machine, task.process.find_descriptor(number)?))
}

fn details(machine: &Machine, Descriptor { object, closes_on_exec }: Descriptor) -> Entry {
    let object = machine.object(object);
    let (position, flags) = (
        object.open_file().map_or(0, |open| open.position),
        object.flags | if closes_on_exec { libc::O_CLOEXEC } else { 0 },
    );
    let process = match object.kind {
        Kind::Process(id, events) if events & CLOSED == 0 => format!("Pid:\t{id}\n"),
        Kind::Process(..) => "Pid:\t-1\n".into(),
        _ => String::new(),
    };
    Entry::file(format!("pos:\t{position}\nflags:\t0{flags:o}\nmnt_id:\t1\n{process}"))
}

fn target(machine: &Machine, Descriptor { object: id, .. }: Descriptor) -> Entry {
    Entry::Link(match &machine.object(id).kind {
        Kind::File(open @ OpenFile { content: Content::Own(file), .. })
        | Kind::Pipe(_, Some(open @ OpenFile { content: Content::Own(file), .. })) => {
            machine.files.path_of(*file, open)
        }
        Kind::File(OpenFile { content: Content::Pseudo(name, _), .. }) | Kind::Inherited { name, .. } => name.clone(),
        Kind::Device(device) => device.path().into(),
        Kind::Socket(_) => format!("socket:[{id}]"),
        Kind::Pipe(pipe, _) => format!("pipe:[{pipe}]"),
        Kind::Output(_) => format!("pipe:[{id}]"),
        Kind::Event(_) => "anon_inode:[eventfd]".into(),
        Kind::Timer(..) => "anon_inode:[timerfd]".into(),
        Kind::Signals(_) => "anon_inode:[signalfd]".into(),
        Kind::Epoll(_) => "anon_inode:[eventpoll]".into(),
        Kind::Watcher => "anon_inode:inotify".into(),
        Kind::Process(..) => "anon_inode:[pidfd]".into(),
    })
}

fn terminated(strings: &[Vec<u8>]) -> Entry {
    Entry::File(strings.iter().flat_map(|string| string.iter().copied().chain([0])).collect())
}
