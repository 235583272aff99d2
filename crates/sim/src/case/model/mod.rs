//! A case, its settings, and the items of its plan.

mod action;
mod dependency;
mod item;
mod learned;
mod mode;
mod plan;
mod settings;
mod when;
mod wording;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

pub use self::action::{Action, MemberStep, TransactionFault, VersionStep};
pub use self::dependency::{DependencyFault, DependencyFaults, READ_TIMEOUT_MAX};
pub(crate) use self::item::Aim;
pub use self::item::Item;
pub use self::learned::{Learned, SpinLoop};
pub use self::mode::{Attack, Mode, RequestId};
pub use self::plan::Plan;
pub use self::settings::Settings;
pub use self::when::{Cue, Moment, Trigger, When};
pub use self::wording::{RUN_TIME, Wording};
use crate::case::knobs::{SERVICE_NS, SYNC_NS, UNSYNCED_KEPT_PPM, is_choice};
use crate::case::parts::{Disks, FaultKind, FaultKinds, Harm, Network, Workload};
use crate::case::style::PlanStyle;
use crate::vocabulary::{NodeId, PPM, Salts, Seed, Time};

/// One concrete run, as data.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
#[non_exhaustive]
pub struct Case {
    /// The scenario's name.
    pub scenario: String,
    /// The seed of all random decisions.
    pub seed: Seed,
    /// The salts other than 0.
    pub salts: Salts,
    /// The rules under which it runs.
    pub settings: Settings,
    /// How Squall has derived it from the case of its seed.
    pub mode: Mode,
    /// What earlier runs have found out.
    pub learned: Learned,
    /// The numbers that its seed has drawn from ranges. The names of the harness's own knobs begin with `sim.`.
    pub knobs: BTreeMap<String, u64>,
    /// The nodes.
    pub nodes: Vec<NodeId>,
    /// The settings of the network.
    pub network: Network,
    /// The settings of the disks.
    pub disks: Disks,
    /// The operations of the clients.
    pub workload: Workload,
    /// The planned faults.
    pub plan: Plan,
    /// Whether the survival budget is disabled. Only safety is checked then.
    pub unbounded: bool,
    /// The signatures of ignored properties, in addition to those of the [scenario](crate::Spec::ignored_properties).
    pub ignored_properties: BTreeSet<String>,
}

/// The speed of the machines.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Speed {
    /// The time for which each call keeps a process busy.
    pub(crate) service_ns: u64,
    pub(crate) sync_ns: u64,
}

impl Case {
    /// Creates a case without processes, knobs, latency and faults. Most cases come from [`Spec::expand`](crate::Spec::expand).
    pub fn new(scenario: impl Into<String>, seed: Seed) -> Case {
        Case {
            scenario: scenario.into(),
            seed,
            salts: Salts::new(),
            settings: Settings::default(),
            mode: Mode::default(),
            learned: Learned::default(),
            knobs: BTreeMap::new(),
            nodes: Vec::new(),
            network: Network::calm(0..=0),
            disks: Disks::default(),
            workload: Workload { clients: Vec::new() },
            plan: Plan::new(Time::ZERO),
            unbounded: false,
            ignored_properties: BTreeSet::new(),
        }
    }

    /// Keeps the plan and all settings, and makes each random decision of the run anew.
    #[must_use]
    pub fn with_seed(self, seed: Seed) -> Case {
        Case { seed, ..self }
    }

    /// Returns the possible fault kinds of this case.
    pub fn fault_kinds(&self) -> Vec<FaultKind> {
        let planned = self.plan.items.iter().filter_map(Item::kind);
        let kinds = planned.chain(self.network.kinds()).fold(FaultKinds::NONE, FaultKinds::with);
        let loses_unsynced =
            self.unsynced_kept_ppm() < u64::from(PPM) && kinds.iter().any(|kind| kind.harm() == Harm::Reboot);
        let present = |kind: &FaultKind| match kind {
            FaultKind::UnsyncedLoss => loses_unsynced,
            FaultKind::TornWrite => loses_unsynced && self.disks.torn_ppm > 0,
            FaultKind::DiskDelay => self.disks.delay_ppm > 0,
            _ => kinds.contains(*kind),
        };
        FaultKind::ALL.into_iter().filter(present).collect()
    }

    /// Returns the time that each bound after the heal grows by. TCP doubles its timeout with each retransmission, so a connection
    /// can stay silent for as long again as the outage has lasted. And a server with one worker waits for each vanished client in turn.
    pub fn backoff_allowance(&self) -> Duration {
        let (Some(style), plan) = (self.settings.style, &self.plan) else { return Duration::ZERO };
        let vanishes = |item: &&Item| matches!(item.action, Action::FailDependency(it) if it.is_vanishing());
        let for_clients = READ_TIMEOUT_MAX * plan.items.iter().filter(vanishes).count() as u32;
        let longest = plan.longest_outage(&mut plan.items.iter().map(|item| Some(item.when.time)));
        for_clients + Duration::from_millis(if style == PlanStyle::Cold { 0 } else { longest.as_millis() as u64 })
    }

    /// Returns the time within which the cluster must get ready, if the faults wait for that. The times of the plan then count from
    /// [that moment](crate::Outcome::plan_origin).
    pub fn warm_up(&self) -> Option<Duration> {
        self.settings.warm_up_ns.map(Duration::from_nanos)
    }

    /// Returns the seed of the [warm-up](Self::warm_up), if that has one of its own.
    pub fn boot_seed(&self) -> Option<Seed> {
        self.warm_up().and(self.settings.boot_seed)
    }

    /// Returns the [choices](crate::CHOICE_PREFIX) that are on, with their values.
    pub fn choices(&self) -> impl Iterator<Item = (&str, u64)> {
        let knobs = self.knobs.iter().map(|(name, value)| (name.as_str(), *value));
        knobs.filter(|(name, value)| is_choice(name) && *value > 0)
    }

    /// Returns the value of a knob of the harness, unless it is missing or 0.
    pub(crate) fn knob_if_on(&self, name: &str) -> Option<u64> {
        self.knobs.get(name).copied().filter(|value| *value > 0)
    }

    pub(crate) fn speed(&self) -> Speed {
        let [service_ns, sync_ns] = [SERVICE_NS, SYNC_NS].map(|name| self.knob_if_on(name).unwrap_or(0));
        Speed { service_ns, sync_ns }
    }

    /// The chance of an unsynced write to survive a crash.
    pub fn unsynced_kept_ppm(&self) -> u64 {
        self.knobs.get(UNSYNCED_KEPT_PPM).copied().unwrap_or(PPM.into())
    }

    /// Returns the same case with another warm-up, if it has a boot seed.
    pub fn with_later_boot_seed(mut self, distance: u32) -> Case {
        self.settings.boot_seed.iter_mut().for_each(|seed| seed.0 = seed.0.saturating_add(distance.into()));
        self
    }
}

/// A stored case omits such a field.
fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}
