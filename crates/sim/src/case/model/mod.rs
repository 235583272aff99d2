//! A case in types. Nothing here knows how a case is stored, so these types can grow.

mod action;
mod dependency;
mod item;
mod onset;
mod outage;
mod wording;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

pub use self::action::{Action, MemberStep, VersionStep};
pub use self::dependency::{DependencyFault, DependencyFaults, READ_TIMEOUT_MAX};
pub(crate) use self::item::Aim;
pub use self::item::Item;
pub use self::onset::{Cue, Moment, Onset, Trigger};
pub(crate) use self::wording::RUN_TIME;
pub use self::wording::Wording;
use crate::case::parts::{CrashModel, Disks, Heal, Network, Workload};
use crate::vocabulary::{NodeId, Salts, Seed};

/// A decoded [`Case`](crate::Case), which documents the fields.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Case {
    pub(crate) scenario: String,
    pub(crate) seed: Seed,
    pub(crate) salts: Salts,
    /// They keep their names, because processes ask for them by name, and a name keys random decisions.
    pub(crate) knobs: BTreeMap<String, u64>,
    /// What the knobs said at the decoding. An edit changes the knobs, and not these.
    pub(crate) settings: Settings,
    pub(crate) nodes: Vec<NodeId>,
    pub(crate) network: Network,
    pub(crate) disks: Disks,
    pub(crate) workload: Workload,
    pub(crate) plan: Plan,
    pub(crate) unbounded: bool,
    pub(crate) ignored_properties: BTreeSet<String>,
}

/// A decoded [`Plan`](crate::Plan).
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Plan {
    /// The end of the safety phase.
    pub heal: Heal,
    /// The items, at the same positions as in the stored plan.
    pub items: Vec<Item>,
}

/// The values of the knobs that the engine acts on.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Settings {
    pub(crate) speed: Speed,
    /// The chance of an unsynced write to survive a crash.
    pub(crate) unsynced_kept_ppm: u64,
    pub(crate) crash_model: Option<CrashModel>,
    pub(crate) has_writeback: bool,
    /// Whether ext4 needs a writeback for each append.
    pub(crate) delays_appends: bool,
    /// The wall clock at the start, in seconds since 1970, unless it is the default one.
    pub(crate) date_s: Option<u64>,
    /// Whether the stalls of disks outside of the core outlast the heal.
    pub(crate) has_lasting_stalls: bool,
    /// Whether the faults at time 0 [precede the boots](Item::precedes_boot).
    pub(crate) has_faults_before_boot: bool,
    /// The highest id of the items that a user's `arrange` has added, or 0.
    pub(crate) last_arranged_id: u64,
    /// The time from SIGTERM to the kill.
    pub(crate) grace_ns: u64,
    /// The first version of the nodes, counted back from the newest one.
    pub(crate) versions_behind: u64,
    /// The time within which the cluster must get ready, if the faults wait for that.
    pub(crate) warm_up: Option<Duration>,
    pub(crate) boot_seed: Option<Seed>,
    /// The time after the heal in which clients may finish their work.
    pub(crate) finish_ns: Option<u64>,
}

/// The speed of the machines.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Speed {
    /// The time for which each call keeps a process busy.
    pub(crate) service_ns: u64,
    pub(crate) sync_ns: u64,
}
