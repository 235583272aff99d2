//! What each process has just done to its files. A kill loses no data, but it can leave a job half done.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use sim::{DiskEvent, Event, FileNames, NameChange, NodeId, ProcessEvent, Record, Time};

/// A program that has removed a file longer ago does not mean to write it again.
const RECENT: Duration = Duration::from_secs(1);

/// The number of files that are kept for each process.
const FILES_MAX: usize = 64;

/// Follows the records of a run.
#[derive(Default)]
pub(super) struct Work {
    names: FileNames,
    /// The last change of each file since the boot of its process, the latest one last.
    changes: BTreeMap<NodeId, Vec<Change>>,
}

/// The last thing that a process has done to a file.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Change {
    time: Time,
    /// The name, in backquotes.
    file: String,
    step: Step,
    /// Whether the process has only just created the file, as it does with a temporary one.
    is_new: bool,
}

#[derive(Clone, PartialEq, Eq, Debug)]
enum Step {
    Created,
    Emptied,
    Removed,
    Renamed { to: String },
    Resized,
    Syncing,
    Wrote,
}

impl Work {
    pub(super) fn observe(&mut self, record: &Record) {
        self.names.follow(record);
        let Some(node) = record.node else { return };
        let quoted = |name: &str| format!("`{}`", name.trim_end_matches('/'));
        let (file, step) = match &record.what {
            Event::Process(ProcessEvent::Booted { .. }) => {
                self.changes.remove(&node);
                return;
            }
            Event::Disk(DiskEvent::Renamed { change, .. }) => match change {
                NameChange::Create { name, .. } => (quoted(name), Step::Created),
                NameChange::Remove { name } => (quoted(name), Step::Removed),
                NameChange::Rename { from, to } => (quoted(from), Step::Renamed { to: quoted(to) }),
                _ => return,
            },
            Event::Disk(DiskEvent::Truncated { request, len: 0, .. }) => (self.names.of(node, *request), Step::Emptied),
            Event::Disk(DiskEvent::Truncated { request, .. }) => (self.names.of(node, *request), Step::Resized),
            Event::Disk(DiskEvent::Wrote { request, .. }) => (self.names.of(node, *request), Step::Wrote),
            Event::Disk(DiskEvent::Syncing { request, .. }) => (self.names.of(node, *request), Step::Syncing),
            _ => return,
        };
        add(self.changes.entry(node).or_default(), record.time, file, step);
    }

    /// Returns the changes of a process since shortly before a fault, in order.
    pub(super) fn recent(&self, node: NodeId, fault: Time) -> Vec<Change> {
        self.changes.get(&node).into_iter().flatten().filter(|change| change.time + RECENT >= fault).cloned().collect()
    }
}

fn add(changes: &mut Vec<Change>, time: Time, file: String, step: Step) {
    if let Step::Renamed { to } = &step {
        changes.retain(|change| change.file != *to);
    }
    let earlier = changes.extract_if(.., |change| change.file == file).next().filter(|it| time - it.time <= RECENT);
    let is_new = earlier.as_ref().map_or(step == Step::Created, |earlier| earlier.is_new);
    // A sync brings no content back.
    let step = earlier.filter(|it| it.leaves_gap() && step == Step::Syncing).map_or(step, |earlier| earlier.step);
    changes.push(Change { time, file, step, is_new });
    changes.drain(..changes.len().saturating_sub(FILES_MAX));
}

impl Change {
    /// Whether an earlier file is now missing or empty.
    pub(super) fn leaves_gap(&self) -> bool {
        !self.is_new && matches!(self.step, Step::Created | Step::Emptied | Step::Removed | Step::Renamed { .. })
    }
}

/// Continues the words `db1 had just`.
impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let file = &self.file;
        match &self.step {
            Step::Created if self.is_new => write!(f, "created {file}"),
            Step::Created => write!(f, "replaced {file} with an empty file"),
            Step::Emptied => write!(f, "emptied {file}"),
            Step::Removed => write!(f, "removed {file}"),
            Step::Renamed { to } => write!(f, "renamed {file} to {to}"),
            Step::Resized => write!(f, "resized {file}"),
            Step::Syncing => write!(f, "begun to sync {file}"),
            Step::Wrote => write!(f, "written to {file}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Step::{Created, Emptied, Removed, Syncing, Wrote};
    use super::*;

    #[test]
    fn only_an_earlier_file_without_new_content_is_a_gap() {
        let rename = |to: &str| Step::Renamed { to: to.to_owned() };
        for (steps, expected) in [
            (vec![("key", Removed), ("tmp", Created), ("tmp", Wrote), ("tmp", Removed)], "removed key"),
            (vec![("key", Removed), ("key", Created)], "replaced key with an empty file"),
            (vec![("key", Removed), ("key", Created), ("key", Wrote)], ""),
            (vec![("key", Emptied), ("key", Syncing)], "emptied key"),
            (vec![("tmp", Created), ("key", rename("old"))], "renamed key to old"),
            (vec![("tmp", Created), ("key", Removed), ("tmp", rename("key"))], ""),
        ] {
            let mut changes = Vec::new();
            for (file, step) in steps {
                add(&mut changes, Time::ZERO, file.to_owned(), step);
            }
            let gaps = Vec::from_iter(changes.iter().filter(|it| it.leaves_gap()).map(Change::to_string));
            assert_eq!(gaps.join(", "), expected);
        }
    }
}
