//! The engine's side of the [volumes that running services share](os::shared). It has no model of their files, only the list of changes.
//!
//! | module | holds |
//! |---|---|
//! | here | the way of a report to the other nodes |
//! | `history` | the changes that a boot can do without |
//! | `uses` | the locks, maps, pipes and sockets that two services cannot have in common |
//! | `facts` | what a trace shows of the volumes |
//! | `export` | their files for `--export-disk` |

mod export;
mod facts;
mod history;
mod uses;

use std::collections::BTreeMap;
use std::sync::{Arc, MutexGuard};

use os::disk::DiskOutput;
use os::message::{Input, MountPoint};
use os::shared::{Act, Report, Source, VolumeId, events};
use sim::labels::UNTESTED_SYNCS;
use sim::sharing::{publish, wake};
use sim::{Io, Moment, NodeId};

use self::facts::UnclosedFiles;
use self::uses::KernelLocalFileUses;
use crate::diagnostics::ending::give_up;
use crate::run_state::{RunState, StateSlot};
use crate::vocabulary::Vocabulary;

/// A service that sleeps for the whole run gets all changes in one message.
const HISTORY_BYTES_MAX: usize = 1 << 30;

/// A watcher wakes after 1 µs to 1 ms. So it sometimes runs before the next call of the writer, and sometimes after many.
const WAKE_NS_MIN: u64 = 1_000;
const WAKE_DOUBLINGS: u64 = 10;

/// The shared volumes of one run.
#[derive(Clone, Default)]
pub struct SharedVolumes {
    history: Vec<Arc<Report>>,
    history_bytes: usize,
    members: BTreeMap<NodeId, MountingNode>,
    uses: KernelLocalFileUses,
    writers: UnclosedFiles,
}

/// A node with shared mounts, since the last boot of its service.
#[derive(Clone, Default)]
struct MountingNode {
    name: String,
    /// Each with its path in the node.
    mounts: Vec<(String, Source)>,
    /// The length of the history at the boot.
    found: usize,
    is_running: bool,
    /// The events for which it has ever asked.
    watched: BTreeMap<VolumeId, u32>,
    /// What it gets with its next step.
    inbox: Vec<Arc<Report>>,
    /// Whether the inbox may wake an inotify watch, so that the node needs a step.
    is_due: bool,
}

/// The handle by which one boot of a node uses the shared volumes, until its program ends.
pub(super) struct VolumeHandle {
    own: NodeId,
    volumes: RunState<SharedVolumes>,
}

impl SharedVolumes {
    fn change(&mut self, own: NodeId, report: &Arc<Report>, change: &DiskOutput, io: &mut Io<'_, Vocabulary>) {
        let (moment, len) = match change {
            DiskOutput::Write(.., bytes) => (Some(Moment::Write), bytes.len()),
            DiskOutput::Install(.., bytes) => (None, bytes.len()),
            DiskOutput::Resize(..) | DiskOutput::Punch(..) => (Some(Moment::Write), 0),
            DiskOutput::Rename(..) | DiskOutput::Exchange(..) | DiskOutput::Remove(_) => (Some(Moment::Rename), 0),
            _ => (None, 0),
        };
        self.history_bytes += size_of::<Report>() + report.path.len() + len;
        if self.history_bytes > HISTORY_BYTES_MAX {
            let limit = format!("has brought the writes to shared volumes above 1 GiB, with one to {:?}", report.path);
            give_up(&limit, "write less in this test, or give the service a volume of its own", "");
        }
        self.history.push(Arc::clone(report));
        publish(moment, io);
        // Each node finds out by itself that a file is gone. That ends its watches with an event, whatever they have asked for.
        let may_delete = moment == Some(Moment::Rename);
        for (id, member) in self.others(own, report.volume) {
            member.inbox.push(Arc::clone(report));
            if may_delete && member.watches(report.volume, events::ALL) {
                member.wake(*id, io);
            }
        }
    }

    fn notify(&mut self, own: NodeId, report: &Arc<Report>, mask: u32, io: &mut Io<'_, Vocabulary>) {
        // The first half of a rename gives the second one its cookie.
        let mask = if mask & events::MOVE == 0 { mask } else { events::MOVE };
        for (id, member) in self.others(own, report.volume).filter(|(_, it)| it.watches(report.volume, mask)) {
            member.inbox.push(Arc::clone(report));
            member.wake(*id, io);
        }
    }

    fn others(&mut self, own: NodeId, volume: VolumeId) -> impl Iterator<Item = (&NodeId, &mut MountingNode)> {
        self.members.iter_mut().filter(move |(id, member)| **id != own && member.is_running && member.has(volume))
    }
}

impl MountingNode {
    fn has(&self, volume: VolumeId) -> bool {
        self.mounts.iter().any(|(_, source)| source.volume == volume)
    }

    fn is_only_writer(&self, volume: VolumeId) -> bool {
        self.mounts.iter().any(|(_, source)| source.volume == volume && source.is_only_writer)
    }

    fn watches(&self, volume: VolumeId, mask: u32) -> bool {
        self.watched.get(&volume).is_some_and(|watched| watched & mask & events::ALL != 0)
    }

    fn wake(&mut self, id: NodeId, io: &mut Io<'_, Vocabulary>) {
        if !std::mem::replace(&mut self.is_due, true) {
            let after_ns = WAKE_NS_MIN << (io.draw("wake") % (WAKE_DOUBLINGS + 1));
            wake(id, after_ns, io);
        }
    }
}

impl VolumeHandle {
    /// Returns none for a node without shared mounts. Otherwise it also returns the changes that its boot must find.
    pub(super) fn join(
        volumes: &StateSlot<SharedVolumes>,
        points: &[MountPoint],
        name: &str,
        io: &Io<'_, Vocabulary>,
    ) -> Option<(VolumeHandle, Vec<Report>)> {
        let mounts = Vec::from_iter(points.iter().filter_map(|it| Some((it.path.clone(), it.source.clone()?))));
        if mounts.is_empty() {
            return None;
        }
        // A plain scenario can run the nodes of a file by its name, without its checks.
        let share = VolumeHandle { own: io.id(), volumes: volumes.state().unwrap_or_default() };
        let mut volumes = share.lock();
        history::compact(&mut volumes.history);
        let (name, found) = (name.to_owned(), volumes.history.len());
        let member = MountingNode { name, mounts, found, is_running: true, ..MountingNode::default() };
        let history = volumes.history.iter().filter(|it| member.has(it.volume)).map(|it| (**it).clone()).collect();
        volumes.members.insert(share.own, member);
        drop(volumes);
        Some((share, history))
    }

    /// Whether the node needs a step for its news.
    pub(super) fn is_due(&self) -> bool {
        self.lock().members[&self.own].is_due
    }

    /// Takes what the others have done since the last step.
    pub(super) fn news(&self) -> Option<Input> {
        let inbox = self.with_member(|member| {
            member.is_due = false;
            std::mem::take(&mut member.inbox)
        });
        (!inbox.is_empty()).then(|| Input::Shared(inbox.into_iter().map(Arc::unwrap_or_clone).collect()))
    }

    /// Passes an action of this node on. The others can see it at once, because the node has already acted on its result.
    pub(super) fn take(&self, report: Report, io: &mut Io<'_, Vocabulary>) {
        if let Act::Watch(mask) = report.act {
            return self.with_member(|member| *member.watched.entry(report.volume).or_default() |= mask);
        }
        let (report, volumes) = (Arc::new(report), &mut *self.lock());
        if volumes.members[&self.own].is_running {
            volumes.uses.take(self.own, &report, &volumes.members);
            volumes.writers.take(&report, &volumes.members, io);
        }
        match &report.act {
            Act::Change(change) => volumes.change(self.own, &report, change, io),
            Act::Event(mask, _) => volumes.notify(self.own, &report, *mask, io),
            Act::CannotMount => give_up(
                &format!("cannot mount {:?}, because a file or a link is in place of a folder on the way", report.path),
                "keep the folders that a service mounts",
                "",
            ),
            Act::Sync if volumes.members[&self.own].is_only_writer(report.volume) => io.count(UNTESTED_SYNCS, 1),
            Act::Sync | Act::Watch(_) | Act::Begin(_) | Act::End(_) => {}
        }
    }

    /// Notes the end of the program. Its machine still gets the news so far, and reports the files that it closes by their present names.
    pub(super) fn leave(&self) {
        self.with_member(|member| member.is_running = false);
        self.lock().uses.end_all(self.own);
    }

    fn with_member<T>(&self, action: impl FnOnce(&mut MountingNode) -> T) -> T {
        action(self.lock().members.get_mut(&self.own).expect("it has joined"))
    }

    /// A limit ends the run by a panic.
    fn lock(&self) -> MutexGuard<'_, SharedVolumes> {
        self.volumes.lock()
    }
}

/// A crash only drops the process.
impl Drop for VolumeHandle {
    fn drop(&mut self) {
        self.leave();
    }
}
