//! One concrete run, as data. A seed expands to a case. The case is run, stored, shrunk and replayed.

pub(crate) mod action;
pub(crate) mod boot_seed;
pub(crate) mod crash_model;
pub(crate) mod fault;
mod ids;
pub(crate) mod knobs;
pub(crate) mod moment;
pub(crate) mod operator;
mod outage;
pub(crate) mod plan;
pub(crate) mod schedule;
mod size;
pub(crate) mod spec;
mod stream;
pub(crate) mod style;
pub(crate) mod swarm;
pub(crate) mod template;
pub(crate) mod upgrades;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::ops::RangeInclusive;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::case::crash_model::{CRASH_MODEL, CrashModel};
use crate::case::fault::{FaultKind, Harm};
use crate::case::knobs::{Knobs, UNSYNCED_KEPT_PPM, is_choice};
use crate::case::plan::{Item, Plan};
use crate::case::schedule::{THREAD_SCHEDULE, ThreadSchedule};
use crate::case::style::{PLAN_STYLE, PlanStyle, WARM_UP_NS};
use crate::vocabulary::{NodeId, PPM, Salts, Seed, Time};

/// One concrete run, as data.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
pub struct Case {
    /// The scenario's name.
    pub scenario: String,
    /// The seed of all random decisions.
    pub seed: Seed,
    /// The salts other than 0.
    pub salts: Salts,
    /// The values of all knobs. The names of the engine's own knobs begin with `sim.`.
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

/// The settings of the network. Each fault is decided independently for each message. Loss, duplication, reordering,
/// corruption and full queues affect only datagrams.
#[derive(Clone, PartialEq, Eq, Debug, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Network {
    /// The shortest latency.
    pub latency_min_ns: u64,
    /// The longest latency without a fault. Latencies are uniform between both.
    pub latency_max_ns: u64,
    /// The share of lost messages, in parts per million.
    pub loss_ppm: u32,
    /// The share of messages with a long delay.
    pub delay_ppm: u32,
    /// The mean additional time of a delay, exponentially distributed.
    pub delay_mean_ns: u64,
    /// The share of duplicated messages.
    pub duplication_ppm: u32,
    /// The longest time between both arrivals.
    pub duplication_gap_ns: u64,
    /// The share of reordered messages. They are held back, and later ones overtake them.
    pub reordering_ppm: u32,
    /// The longest time to hold a message back.
    pub reordering_hold_ns: u64,
    /// The share of damaged messages.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub corruption_ppm: u32,
    /// The bandwidth of a link. It carries one message after the other. 0 means no limit.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub bandwidth_bytes_per_s: u64,
    /// The size of a link's queue. A message is dropped if more bytes already wait there. 0 means no limit.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub queue_max_bytes: u64,
}

/// Whether a stored case omits this number.
fn is_zero<N: Default + PartialEq>(number: &N) -> bool {
    *number == N::default()
}

impl Network {
    /// Creates a network without faults.
    pub fn calm(latency_ns: RangeInclusive<u64>) -> Network {
        Network {
            latency_min_ns: *latency_ns.start(),
            latency_max_ns: *latency_ns.end(),
            loss_ppm: 0,
            delay_ppm: 0,
            delay_mean_ns: 0,
            duplication_ppm: 0,
            duplication_gap_ns: 0,
            reordering_ppm: 0,
            reordering_hold_ns: 0,
            corruption_ppm: 0,
            bandwidth_bytes_per_s: 0,
            queue_max_bytes: 0,
        }
    }

    /// Returns the rate of each kind that strikes messages by chance, in parts per million.
    pub fn rates(&self) -> [(FaultKind, u32); 5] {
        [
            (FaultKind::Loss, self.loss_ppm),
            (FaultKind::Delay, self.delay_ppm),
            (FaultKind::Duplication, self.duplication_ppm),
            (FaultKind::Reordering, self.reordering_ppm),
            (FaultKind::Corruption, self.corruption_ppm),
        ]
    }

    /// Returns the possible fault kinds of this network.
    pub(crate) fn kinds(&self) -> impl Iterator<Item = FaultKind> + use<> {
        let limits =
            [(FaultKind::Bandwidth, self.bandwidth_bytes_per_s), (FaultKind::QueueOverflow, self.queue_max_bytes)];
        let rates = self.rates().map(|(kind, ppm)| (kind, u64::from(ppm)));
        rates.into_iter().chain(limits).filter(|(_, size)| *size > 0).map(|(kind, _)| kind)
    }

    fn refusal(&self) -> Option<String> {
        if let Some((kind, ppm)) = self.rates().into_iter().find(|(_, ppm)| *ppm > PPM) {
            return Some(format!("network.{kind}_ppm is {ppm}: expected at most {PPM}"));
        }
        if self.latency_min_ns > self.latency_max_ns {
            return Some("network.latency_min_ns is above latency_max_ns".into());
        }
        if self.queue_max_bytes > 0 && self.bandwidth_bytes_per_s == 0 {
            let max = self.queue_max_bytes;
            return Some(format!("network.queue_max_bytes is {max}: expected 0 without bandwidth_bytes_per_s"));
        }
        None
    }
}

/// The settings of the disks. Two more are knobs: `sim.unsynced_kept_ppm`, the chance of an unsynced write to survive a
/// crash, and `sim.sync_ns`, the duration of a sync.
#[derive(Clone, PartialEq, Eq, Debug, Hash, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Disks {
    /// The share of torn sectors among those lost in a crash.
    pub torn_ppm: u32,
    /// The share of syncs with a long delay.
    pub delay_ppm: u32,
    /// The mean additional time of a delay, exponentially distributed.
    pub delay_mean_ns: u64,
}

impl Disks {
    fn refusal(&self) -> Option<String> {
        let chances = [("torn_ppm", self.torn_ppm), ("delay_ppm", self.delay_ppm)];
        let beyond = chances.into_iter().find(|(_, ppm)| *ppm > PPM);
        beyond.map(|(name, ppm)| format!("disks.{name} is {ppm}: expected at most {PPM}"))
    }
}

/// The operations of the clients.
#[derive(Clone, PartialEq, Eq, Debug, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Workload {
    /// The clients with their operations.
    pub clients: Vec<ClientLoad>,
}

/// The operations of one client. Their content depends on the seed, the client and the ordinal.
#[derive(Clone, PartialEq, Eq, Debug, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ClientLoad {
    /// The client.
    pub id: NodeId,
    /// The end of the ordinals: they start at 0 and stay below this number.
    pub operations: u32,
    /// The removed ordinals.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub omitted: Vec<u32>,
    /// The earliest start of some operations, by ordinal and by the client's clock. The client idles until then.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub starts_ns: BTreeMap<u32, Time>,
}

impl ClientLoad {
    /// Creates the load of a client with this number of operations.
    pub fn new(id: NodeId, operations: u32) -> ClientLoad {
        ClientLoad { id, operations, omitted: Vec::new(), starts_ns: BTreeMap::new() }
    }

    /// Returns the number of operations without the removed ones.
    pub fn count(&self) -> u32 {
        // An edited case can name an ordinal twice.
        let omitted: BTreeSet<u32> =
            self.omitted.iter().copied().filter(|ordinal| *ordinal < self.operations).collect();
        self.operations - omitted.len() as u32
    }
}

/// The reason for rejecting a case. The message names the field.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum CaseError {
    /// The case belongs to another scenario.
    OtherScenario {
        /// The scenario of the system.
        expected: String,
        /// The scenario of the case.
        received: String,
    },
    /// The case does not fit the scenario, for example after a change of its knobs.
    Misfit(String),
}

impl fmt::Display for CaseError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            CaseError::OtherScenario { expected, received } => {
                write!(f, "the case belongs to scenario `{received}`, not `{expected}`")
            }
            CaseError::Misfit(reason) => f.write_str(reason),
        }
    }
}

impl std::error::Error for CaseError {}

impl Case {
    /// Returns the possible fault kinds of this case.
    pub fn fault_kinds(&self) -> Vec<FaultKind> {
        let planned = |kind: FaultKind| self.plan.items.iter().any(|item| item.fault.kind() == Some(kind));
        let keeps_all = self.knobs.get(UNSYNCED_KEPT_PPM).is_none_or(|ppm| *ppm >= u64::from(PPM));
        let reboots = |item: &Item| item.fault.kind().is_some_and(|kind| kind.harm() == Harm::Reboot);
        let loses_unsynced = !keeps_all && self.plan.items.iter().any(reboots);
        let present = |kind: &FaultKind| match kind {
            FaultKind::UnsyncedLoss => loses_unsynced,
            FaultKind::TornWrite => loses_unsynced && self.disks.torn_ppm > 0,
            FaultKind::DiskDelay => self.disks.delay_ppm > 0,
            _ => planned(*kind) || self.network.kinds().any(|met| met == *kind),
        };
        FaultKind::ALL.into_iter().filter(present).collect()
    }

    /// Returns the model that the knob [`CRASH_MODEL`] selects, if it selects one.
    pub fn crash_model(&self) -> Option<CrashModel> {
        CrashModel::from_knob(*self.knobs.get(CRASH_MODEL)?)
    }

    /// Returns the policy that the knob [`THREAD_SCHEDULE`] selects, if it selects one.
    pub fn thread_schedule(&self) -> Option<ThreadSchedule> {
        ThreadSchedule::from_knob(*self.knobs.get(THREAD_SCHEDULE)?)
    }

    /// Returns the style of the plan. A state machine has none, nor has a [classic](crate::Plans::classic) seed.
    pub fn plan_style(&self) -> Option<PlanStyle> {
        PlanStyle::from_knob(*self.knobs.get(PLAN_STYLE)?)
    }

    /// Returns the time within which the cluster must get ready, if the faults wait for that. The times of the plan then count from
    /// [that moment](crate::Outcome::plan_origin).
    pub fn warm_up(&self) -> Option<Duration> {
        self.knobs.get(WARM_UP_NS).filter(|bound_ns| **bound_ns > 0).map(|bound_ns| Duration::from_nanos(*bound_ns))
    }

    /// Returns the time that each bound after the heal grows by. TCP doubles its timeout with each retransmission, so a connection
    /// can stay silent for as long again as the outage has lasted.
    #[doc(hidden)]
    pub fn backoff_allowance(&self) -> Duration {
        match self.plan_style() {
            None | Some(PlanStyle::Cold) => Duration::ZERO,
            Some(_) => {
                let longest = self.plan.longest_outage(&mut self.plan.items.iter().map(|item| Some(item.earliest())));
                Duration::from_millis(longest.as_millis() as u64)
            }
        }
    }

    /// Returns the [choices](crate::CHOICE_PREFIX) that are on, with their values.
    pub fn choices(&self) -> impl Iterator<Item = (&str, u64)> {
        self.knobs
            .iter()
            .map(|(name, value)| (name.as_str(), *value))
            .filter(|(name, value)| is_choice(name) && *value > 0)
    }

    /// Checks the case against the name and the knobs of a scenario.
    ///
    /// # Errors
    /// Returns a [`CaseError`] with the first mismatch.
    pub(crate) fn validate(&self, scenario: &str, knobs: &Knobs<'_>) -> Result<(), CaseError> {
        if self.scenario != scenario {
            let (expected, received) = (scenario.to_owned(), self.scenario.clone());
            return Err(CaseError::OtherScenario { expected, received });
        }
        if let Some(reason) = self.oversize_for_a_run() {
            return Err(CaseError::Misfit(reason));
        }
        let clients: Vec<NodeId> = self.workload.clients.iter().map(|client| client.id).collect();
        let misplaced = self.nodes.iter().find(|id| id.is_client()).or(clients.iter().find(|id| !id.is_client()));
        let misfit = misplaced
            .map(|id| format!("{id} is in the wrong list: nodes are n1, n2, …, clients are c1, c2, …"))
            .or_else(|| self.nodes.is_empty().then(|| "nodes: expected at least one".into()))
            .or_else(|| (!sorted(&self.nodes)).then(|| "nodes: expected increasing ids, each once".into()))
            .or_else(|| (!sorted(&clients)).then(|| "workload.clients: expected increasing ids, each once".into()))
            .or_else(|| knobs.refusal(&self.knobs))
            .or_else(|| self.network.refusal())
            .or_else(|| self.disks.refusal())
            .or_else(|| self.plan.refusal(&self.nodes, &clients));
        misfit.map_or(Ok(()), |reason| Err(CaseError::Misfit(reason)))
    }
}

fn sorted(ids: &[NodeId]) -> bool {
    ids.windows(2).all(|pair| pair[0] < pair[1])
}
