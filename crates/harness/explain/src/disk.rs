//! Finds the disk writes behind an event: those that a sync made durable, and those that a crash struck before their
//! sync.

use std::collections::{BTreeMap, VecDeque};

use super::events::Events;
use sim::{Death, DiskEvent, Event, NameChange, NodeId, ProcessEvent, Record, Request, Time};

/// The number of last unsynced writes to remember for each node. Some systems never sync.
const UNSYNCED_MAX: usize = 64;

/// The unsynced writes of each node, and those that a crash struck.
#[derive(Debug, Default)]
pub(super) struct Unsynced {
    open: BTreeMap<NodeId, VecDeque<(u64, Request)>>,
    /// The time of the crash, by the ordinal of the write.
    struck: BTreeMap<u64, Time>,
    /// The writes of the last crash, if it has kept them all. It may still have lost a name.
    spared: VecDeque<(u64, Request)>,
    /// The last changes of paths on each node, each with the path that a crash would report. The crash model decides which sync
    /// covers them, so only such a report tells that one was not synced.
    paths: BTreeMap<NodeId, VecDeque<(u64, String)>>,
    /// The node of the last crash.
    crashed: Option<NodeId>,
}

impl Unsynced {
    pub(super) fn observe(&mut self, ordinal: u64, record: &Record) {
        if let Some(loss) = record.loss().filter(|loss| loss.fate.of_name.is_some()) {
            self.strike(record.time);
            let paths = self.crashed.and_then(|node| self.paths.get(&node)).into_iter().flatten();
            self.struck
                .extend(paths.rev().find(|(_, path)| *path == loss.name).map(|(ordinal, _)| (*ordinal, record.time)));
        }
        let Some(node) = record.node else { return };
        self.spared.clear();
        if let Some(crashed) = self.crashed.take() {
            self.paths.remove(&crashed);
        }
        if let Some(path) = changed_path(record) {
            return remember(self.paths.entry(node).or_default(), (ordinal, path.to_owned()));
        }
        if let Some(request) = written(record) {
            return remember(self.open.entry(node).or_default(), (ordinal, request));
        }
        match record.what {
            Event::Disk(DiskEvent::Synced { request: sync }) => {
                let open = self.open.entry(node).or_default();
                open.retain(|(_, request)| !covers(sync, *request));
            }
            Event::Process(ProcessEvent::Died(Death::Machine { dropped, .. })) => {
                self.crashed = Some(node);
                self.spared = self.open.remove(&node).unwrap_or_default();
                if dropped > 0 {
                    self.strike(record.time);
                }
            }
            _ => {}
        }
    }

    fn strike(&mut self, time: Time) {
        self.struck.extend(self.spared.drain(..).map(|(ordinal, _)| (ordinal, time)));
    }

    pub(super) fn struck(&self) -> &BTreeMap<u64, Time> {
        &self.struck
    }
}

fn remember<T>(last: &mut VecDeque<T>, new: T) {
    if last.len() == UNSYNCED_MAX {
        last.pop_front();
    }
    last.push_back(new);
}

/// Returns the absolute path that a record creates, renames or removes.
fn changed_path(record: &Record) -> Option<&str> {
    let Event::Disk(DiskEvent::Renamed { change, .. }) = &record.what else { return None };
    let (NameChange::Create { name, .. } | NameChange::Rename { from: name, .. } | NameChange::Remove { name }) =
        change
    else {
        return None;
    };
    name.starts_with('/').then_some(name)
}

/// Returns the writes of one step that a sync completed in this event: the last step with a fact that `is_about` accepts,
/// or else the last step. One sync often covers the writes of several steps.
pub(super) fn made_durable(events: &Events, event: u64, node: NodeId, is_about: impl Fn(&Record) -> bool) -> Vec<u64> {
    let synced = |record: &Record| match record.what {
        Event::Disk(DiskEvent::Synced { request }) if record.node == Some(node) => Some(request),
        _ => None,
    };
    let Some(sync) = events.of(event).find_map(|(_, record)| synced(record)) else { return Vec::new() };
    let before = || events.all().rev().skip_while(|(_, record)| record.event >= event);
    let last = before().filter_map(|(_, record)| synced(record)).find(|earlier| earlier.file == sync.file);
    let is_covered = |record: &Record| {
        let write = written(record).filter(|_| record.node == Some(node));
        write.is_some_and(|write| covers(sync, write) && last.is_none_or(|last| !covers(last, write)))
    };
    let steps = || before().filter(|(_, record)| is_covered(record)).map(|(_, record)| record.event);
    let states_it = |step: &u64| events.of(*step).any(|(_, record)| record.node == Some(node) && is_about(record));
    let Some(step) = steps().find(states_it).or_else(|| steps().next()) else { return Vec::new() };
    events.of(step).filter(|(_, record)| is_covered(record)).map(|(ordinal, _)| ordinal).collect()
}

/// Tells what has become of a write, as far as the kept records show it.
pub(super) fn fate(events: &Events, write: u64) -> Option<String> {
    let (node, request) = (events.record(write).node, written(events.record(write))?);
    for ordinal in write..=events.all().next_back()?.0 {
        let record = events.get(ordinal)?;
        match record.what {
            _ if record.node != node => {}
            Event::Disk(DiskEvent::Synced { request: sync }) if covers(sync, request) => {
                // A disk can lie, so the write need not be durable.
                return Some(format!("synced at {}", record.time));
            }
            Event::Disk(DiskEvent::Failed { request: failed, .. }) if failed == request || covers(failed, request) => {
                return Some(format!("failed at {}", record.time));
            }
            Event::Process(ProcessEvent::Died(Death::Machine { .. })) => {
                return Some(format!("not synced before the crash at {}", record.time));
            }
            _ => {}
        }
    }
    Some("not yet synced".to_owned())
}

/// Returns the last actions of a node on its disk before a record, within one boot: changes, completed syncs, and those under way.
/// Each list has one action, or the consecutive writes of one step to one file. The last one comes first.
pub(super) fn actions_before(events: &Events, node: NodeId, end: u64, count: usize) -> Vec<Vec<u64>> {
    let own = events.all().rev().filter(|(ordinal, record)| *ordinal < end && record.node == Some(node));
    let (mut actions, mut synced) = (Vec::<Vec<u64>>::new(), Vec::new());
    for (ordinal, record) in own.take_while(|(_, it)| !matches!(it.what, Event::Process(ProcessEvent::Booted { .. }))) {
        match record.what {
            Event::Disk(DiskEvent::Synced { request }) => synced.push(request),
            Event::Disk(DiskEvent::Syncing { request, .. }) if !synced.contains(&request) => {}
            _ if written(record).is_some() => {}
            _ => continue,
        }
        let is_full = actions.len() == count;
        match actions.last_mut() {
            Some(later) if continues(record, events.record(later[0])) => later.insert(0, ordinal),
            _ if is_full => break,
            _ => actions.push(vec![ordinal]),
        }
    }
    actions
}

/// Whether both records are writes of one step to one file.
pub(super) fn continues(record: &Record, next: &Record) -> bool {
    let file = |record: &Record| match record.what {
        Event::Disk(DiskEvent::Wrote { request, .. }) => Some((record.event, request.file)),
        _ => None,
    };
    file(record).is_some() && file(record) == file(next)
}

/// Returns the request of a write, a truncation, or a change of names.
fn written(record: &Record) -> Option<Request> {
    match record.what {
        Event::Disk(
            DiskEvent::Wrote { request, .. }
            | DiskEvent::Truncated { request, .. }
            | DiskEvent::Renamed { request, .. },
        ) => Some(request),
        _ => None,
    }
}

/// Whether a sync makes a write durable.
fn covers(sync: Request, write: Request) -> bool {
    sync.settles(write) && write != sync
}
