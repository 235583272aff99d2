//! The line about one fault in the opening of a report: the item, and the files or the request that it has hit.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use sim::{Action, Cue, DependencyFault, Fault, Item, Loss, Moment, NodeId, Target, Time, Wording};

use super::work::Change;
use crate::triage::TriggerClass;

const LOSSES_MAX: usize = 2;
const CHANGES_MAX: usize = 3;

/// A fault that has struck.
pub(super) struct Strike {
    pub(super) time: Time,
    pub(super) event: u64,
    pub(super) item: Item,
    /// The items that have followed it at once, with the same fault at the same point.
    pub(super) repetitions: Vec<Item>,
    pub(super) nodes: Vec<NodeId>,
    pub(super) kills: BTreeMap<NodeId, Kill>,
    losses: Vec<Damage>,
    /// The changes of files that the fault has interrupted, each with its process.
    changes: Vec<(NodeId, Change)>,
    /// For a fault at an answer: the last message to its node, and the sender.
    request: Option<(NodeId, String)>,
}

/// What a stop has killed on one node, if the words of its item do not tell.
#[derive(Clone, Copy)]
pub(super) enum Kill {
    /// A child, whose parent has gone on.
    Child,
    /// A child, and later its parent.
    Parent(Time),
    /// A server that has ignored its signal, or whose shutdown hangs.
    Overdue(Time),
    /// A server that was paused during its grace period.
    Paused(Time),
    /// A server whose grace period the heal has cut short.
    AtHeal(Time),
}

impl Kill {
    fn describe(self, host: &str) -> String {
        match self {
            Kill::Child => format!("it killed only a child process of {host}"),
            Kill::Parent(time) => format!("it killed a child process of {host}, and the other processes at {time}"),
            Kill::Overdue(time) => format!("{host} had not exited after its grace period, and was killed at {time}"),
            Kill::Paused(time) => format!("{host} was paused during its grace period, and was killed at {time}"),
            Kill::AtHeal(time) => format!("the faults ended during the shutdown of {host}, so it was killed at {time}"),
        }
    }
}

/// A file that a crash has damaged.
struct Damage {
    file: String,
    summary: String,
    /// The length after the crash, if the file had unsynced writes.
    len: Option<u64>,
}

impl Strike {
    /// `request` is the last message to its node.
    pub(super) fn new(
        time: Time,
        event: u64,
        item: &Item,
        nodes: &[NodeId],
        request: Option<&(NodeId, String)>,
    ) -> Strike {
        let request = request.filter(|_| matches!(moment(item), Some(Moment::Answer | Moment::SyncedAnswer))).cloned();
        let (item, nodes) = (item.clone(), nodes.to_vec());
        let (repetitions, kills, losses, changes) = Default::default();
        Strike { time, event, item, repetitions, nodes, kills, losses, changes, request }
    }

    /// Each restart has its own losses, so it keeps its own line.
    pub(super) fn is_repeated_by(&self, next: &Item) -> bool {
        !self.is_restart() && is_repeated_by(self.repetitions.last().unwrap_or(&self.item), next)
    }

    pub(super) fn add_loss(&mut self, Loss { name, fate, .. }: &Loss) {
        if fate.is_damage() {
            self.losses.push(Damage {
                file: name.clone(),
                summary: fate.summary(),
                len: fate.writes.as_ref().map(|it| it.len),
            });
        }
    }

    /// Takes the recent changes of a process that the fault has ended. Those that leave a gap matter, and so does the one that it has aimed at.
    pub(super) fn add_death(&mut self, node: NodeId, mut recent: Vec<Change>) {
        let is_at_disk = moment(&self.item).is_some_and(|it| !matches!(it, Moment::Answer | Moment::SyncedAnswer));
        let aim = recent.pop_if(|_| is_at_disk);
        recent.retain(Change::leaves_gap);
        self.changes.extend(recent.into_iter().chain(aim).map(|change| (node, change)));
    }

    pub(super) fn is_restart(&self) -> bool {
        TriggerClass::of(&self.item) == Some(TriggerClass::Restart)
    }

    /// Whether a file has lost data, or is left missing or empty.
    pub(super) fn has_damaged(&self) -> bool {
        !self.losses.is_empty() || self.changes.iter().any(|(_, change)| change.leaves_gap())
    }

    /// A storm has a hundred pauses and jumps of clocks, and one crash that loses data or one kill in the middle of a job.
    pub(super) fn mildness(&self) -> u8 {
        match TriggerClass::of(&self.item) {
            Some(TriggerClass::Restart)
                if !self.losses.is_empty() || (self.has_damaged() && self.item.time().is_none()) =>
            {
                0
            }
            Some(TriggerClass::Restart) if self.has_damaged() => 1,
            Some(TriggerClass::Restart | TriggerClass::DiskError | TriggerClass::Operator) => 2,
            Some(TriggerClass::Network) => 3,
            Some(TriggerClass::Delay) => 4,
            Some(TriggerClass::Clock) | None => 5,
        }
    }

    pub(super) fn describe(&self, wording: &Wording) -> String {
        let mut text = action(&self.item, &self.nodes, wording);
        if !self.repetitions.is_empty() {
            text += &format!(", {} times", self.repetitions.len() + 1);
        }
        text += gloss(&self.item);
        for (node, kill) in &self.kills {
            text += &format!("; {}", kill.describe(&wording.node(*node)));
        }
        // The largest files have the data, and a small one is a lock file. The offsets of the lost writes follow in the events.
        let mut losses = Vec::from_iter(&self.losses);
        losses.sort_by_key(|loss| Reverse(loss.len));
        for Damage { file, summary, .. } in losses.iter().take(LOSSES_MAX) {
            text += &format!("; `{file}`: {summary}");
        }
        if losses.len() > LOSSES_MAX {
            text += &format!("; {} files are damaged in all", losses.len());
        }
        let last = &self.changes[self.changes.len().saturating_sub(CHANGES_MAX)..];
        for own in last.chunk_by(|one, next| one.0 == next.0) {
            let changes = Vec::from_iter(own.iter().map(|(_, change)| change.to_string()));
            text += &format!("; {} had just {}", wording.node(own[0].0), changes.join(", then "));
        }
        if let Some((from, message)) = &self.request {
            text += &format!("; its last input from {} was {message}", wording.node(*from));
        }
        text
    }
}

/// Whether the next item is the same fault, at the next occurrence of the same point.
pub(super) fn is_repeated_by(item: &Item, next: &Item) -> bool {
    let mut expected = item.clone().with_id(next.id);
    expected.when.trigger.iter_mut().for_each(|trigger| trigger.nth += 1);
    expected.point().is_some() && expected == *next
}

/// Describes an item that has struck these nodes, without the time of the plan.
pub(crate) fn action(item: &Item, nodes: &[NodeId], wording: &Wording) -> String {
    let mut item = item.clone();
    item.when.time = Time::ZERO;
    if let (Target::Subject, [node]) = (&item.target, nodes) {
        item.target = Target::Node(*node);
    }
    match wording.described(&item, None, false) {
        text if matches!(item.target, Target::Subject | Target::Role(_)) && !nodes.is_empty() => {
            format!("{text} ({})", wording.nodes(nodes, " and "))
        }
        text => text,
    }
}

/// Explains the words of a plan that a reader cannot guess.
pub(super) fn gloss(item: &Item) -> &'static str {
    match item.action {
        Action::Inject(Fault::OneWayPartition) => "; a one-way partition drops all messages that leave it",
        Action::Inject(Fault::PartialPartition) => "; no message passes between these two groups",
        Action::FailCreation(_) => "; the disk has no space for new files",
        Action::FailDependency(DependencyFault::Vanishing) => "; the client disappears without closing the connection",
        Action::FailDependency(DependencyFault::LateVanishing) => {
            "; the client disappears midway without closing the connection"
        }
        _ => "",
    }
}

/// Returns the kind of disk request or message that an item waits for.
fn moment(item: &Item) -> Option<Moment> {
    if let Cue::Moment(moment) = item.when.trigger.as_ref()?.cue { Some(moment) } else { None }
}
