//! Events without values of the protocol: one type for each part of the cluster.

use serde::Serialize;

use crate::case::knobs::{KILL_CHILD_PPM, SIGCONT_PPM, SIGSTOP_PPM, SIGTERM_PPM};
use crate::case::model::Item;
use crate::case::parts::FaultKind;
use crate::vocabulary::{DiskError, NodeId, Request, content_hash};

/// The life of a process.
#[derive(Clone, PartialEq, Eq, Debug, Hash, Serialize)]
#[serde(rename_all = "snake_case", tag = "what")]
#[non_exhaustive]
pub enum ProcessEvent {
    /// It started.
    Booted {
        /// Its incarnation: 1 for the first start, 2 for the first restart.
        incarnation: u32,
    },
    /// It refused to serve, and counts as down.
    Refused {
        /// Its reason.
        reason: String,
    },
    /// It stopped itself.
    Stopped {
        /// Its reason.
        reason: String,
    },
    /// It ended.
    Died(Death),
    /// Its supervisor checked on it, some time after it had stopped itself, or at the late end of a graceful stop.
    Supervised {
        /// Whether the supervisor restarts it; otherwise somebody else did already.
        restarts: bool,
    },
    /// It was paused.
    Paused,
    /// It resumed after a pause.
    Resumed,
}

/// The end of a process.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash, Serialize)]
#[serde(rename_all = "snake_case", tag = "of")]
#[non_exhaustive]
pub enum Death {
    /// The process alone died. Its machine keeps running, with the page cache.
    Process,
    /// The machine died, with the page cache.
    Machine {
        /// The number of unsynced writes that survived.
        kept: u32,
        /// The number of unsynced writes lost in whole or in part.
        dropped: u32,
        /// The number of torn sectors.
        torn: u32,
    },
}

/// A signal that a fault sends to a process.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "snake_case", tag = "signal")]
#[non_exhaustive]
pub enum SignalEvent {
    /// SIGTERM begins a graceful stop.
    Terminate,
    /// SIGSTOP pauses the process, and its kernel goes on.
    Suspend,
    /// SIGCONT follows a pause.
    Continue,
    /// SIGKILL ends one child of the process.
    KillChild,
    /// SIGKILL ends a process that still runs after its grace period.
    KillOverdue,
    /// SIGKILL ends a process whose grace period the heal cuts short.
    KillAtHeal,
    /// SIGKILL ends a process that has lost a child, and has not exited by itself.
    KillParent,
}

impl SignalEvent {
    /// The name of its counter in reports. A signal that a choice decides has the name of that choice.
    pub const fn counter(self) -> &'static str {
        match self {
            SignalEvent::Terminate => SIGTERM_PPM,
            SignalEvent::Suspend => SIGSTOP_PPM,
            SignalEvent::Continue => SIGCONT_PPM,
            SignalEvent::KillChild => KILL_CHILD_PPM,
            SignalEvent::KillOverdue => "sim.killed",
            SignalEvent::KillAtHeal => "sim.killed_at_heal",
            SignalEvent::KillParent => "sim.killed_after_child",
        }
    }
}

/// A step of a script with a message. Its record has the sender as its process.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "snake_case", tag = "what")]
#[non_exhaustive]
pub enum ScriptEvent {
    /// The script sends the message of the next record.
    ScriptSends,
    /// The script decides the fate of a message in flight.
    ScriptHandles {
        /// Its decision.
        handling: Handling,
        /// The sender, the receiver and the message.
        message: String,
    },
}

/// What a script does with a message in flight.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Handling {
    /// The message waits for a further decision, or for the heal.
    Hold,
    /// The message is lost.
    Drop,
    /// The message arrives now.
    Deliver,
}

impl Handling {
    /// Returns the name of the script's method.
    pub fn verb(self) -> &'static str {
        match self {
            Handling::Hold => "hold",
            Handling::Drop => "drop",
            Handling::Deliver => "deliver",
        }
    }
}

/// A change of names in a disk's directory.
#[derive(Clone, PartialEq, Eq, Debug, Hash, Serialize)]
#[serde(rename_all = "snake_case", tag = "change")]
#[non_exhaustive]
pub enum NameChange {
    /// A new file has this name.
    Create {
        /// The name.
        name: String,
        /// The file's number.
        file: u16,
    },
    /// A file has a new name. An earlier file of this name is removed.
    Rename {
        /// The old name.
        from: String,
        /// The new name.
        to: String,
    },
    /// The name is gone.
    Remove {
        /// The name.
        name: String,
    },
}

impl NameChange {
    /// Whether it gives this name to a file, or takes it away.
    pub(crate) fn concerns(&self, name: &str) -> bool {
        match self {
            NameChange::Create { name: own, .. } | NameChange::Remove { name: own } => own == name,
            NameChange::Rename { from, to } => from == name || to == name,
        }
    }
}

/// A disk request, or damage to a disk.
#[derive(Clone, PartialEq, Eq, Debug, Hash, Serialize)]
#[serde(rename_all = "snake_case", tag = "what")]
#[non_exhaustive]
pub enum DiskEvent {
    /// A process wrote to a file.
    Wrote {
        /// The request.
        request: Request,
        /// The offset of the first byte.
        at: u64,
        /// The number of bytes.
        len: u64,
        /// The hash of the bytes.
        #[serde(skip)]
        content: u64,
    },
    /// A process cut a file short.
    Truncated {
        /// The request.
        request: Request,
        /// The new length.
        len: u64,
    },
    /// A process changed the directory.
    Renamed {
        /// The request.
        request: Request,
        /// The change.
        change: NameChange,
    },
    /// A process asked for a sync.
    Syncing {
        /// The request.
        request: Request,
        /// The time until it completes.
        takes_ns: u64,
        /// Whether it takes far longer than usual.
        is_delayed: bool,
    },
    /// A sync completed.
    Synced {
        /// The request.
        request: Request,
    },
    /// A request failed.
    Failed {
        /// The request.
        request: Request,
        /// The error.
        error: DiskError,
    },
    /// One durable bit flipped.
    Rotted {
        /// The file's name.
        file: String,
        /// The byte's offset.
        at: u64,
    },
    /// A booting process read a wrong sector. This event comes before all actions of the process in its boot.
    Misread {
        /// The file's name.
        file: String,
        /// The requested sector, counted from 0.
        sector: u64,
        /// The sector read in its place; none for an old version of the right one.
        from: Option<u64>,
    },
}

/// A change to a clock.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash, Serialize)]
#[serde(rename_all = "snake_case", tag = "what")]
#[non_exhaustive]
pub enum ClockEvent {
    /// The monotonic clock has a new rate.
    Rate {
        /// The error in millionths; negative for a slow clock.
        error_ppm: i32,
    },
    /// The wall clock jumped.
    Jump {
        /// The distance; negative for a jump back.
        by_ns: i64,
    },
}

/// The life of a session.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash, Serialize)]
#[serde(rename_all = "snake_case", tag = "what")]
#[non_exhaustive]
pub enum SessionEvent {
    /// A session was due to begin.
    SessionBegins {
        /// The other end.
        with: NodeId,
        /// Whether it did; a partition or a dead end prevents it.
        begins: bool,
    },
    /// A process learned of the end of its session.
    SessionEnded {
        /// The other end.
        with: NodeId,
    },
}

/// A step of the plan of faults.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "snake_case", tag = "what")]
#[non_exhaustive]
pub enum PlanEvent {
    /// A timed item was due.
    ItemDue {
        /// The item.
        item: Item,
    },
    /// An item struck, or was withheld. Its consequences follow.
    Struck {
        /// The item.
        item: Item,
        /// The struck processes.
        nodes: Vec<NodeId>,
        /// The reason for withholding it; none if it struck.
        withheld: Option<&'static str>,
    },
    /// The effect of an item ended.
    ItemEnded {
        /// The item's id.
        id: u32,
    },
    /// The safety phase ended.
    Healed {
        /// The healed nodes. All others stay as they are.
        core: Vec<NodeId>,
    },
    /// The bound of a liveness property has passed, or one of its [intervals](crate::Liveness::interval).
    Demanded,
}

impl PlanEvent {
    /// The event's contribution to the digest. It names an item by its id: new fault kinds and other reasons for a withheld fault
    /// must not change the digests of stored cases.
    pub(crate) fn fingerprint(&self) -> u64 {
        match self {
            PlanEvent::ItemDue { item } => content_hash(&(1, item.id)),
            PlanEvent::Struck { item, nodes, withheld } => content_hash(&(2, item.id, nodes, withheld.is_some())),
            PlanEvent::ItemEnded { id } => content_hash(&(3, id)),
            PlanEvent::Healed { core } => content_hash(&(4, core)),
            PlanEvent::Demanded => 5,
        }
    }

    /// Returns the fault kind and the processes, if an item struck.
    pub fn strike(&self) -> Option<(FaultKind, &[NodeId])> {
        match self {
            PlanEvent::Struck { item, nodes, withheld: None } => Some((item.kind()?, nodes)),
            _ => None,
        }
    }
}
