//! The stored form of a case: the released types, and all reserved ids, labels and knobs.
//!
//! Users build these types with literals and match on them, so they cannot grow. Newer things are encoded in their fields, and only this
//! folder knows how. Decoding keeps each id, each knob and the order of the items, because random decisions depend on them.
//!
//! | module | holds |
//! |---|---|
//! | here, `plan` | the types of a case and its plan, and their conversion from and to the model |
//! | `action`, `onset` | the encodings within an item |
//! | `ids`, `labels`, `knobs`, `diagnosis_names`, `test_names` | the reserved numbers and names |
//! | `settings` | what the knobs of a case say |
//! | `size` | the largest case |

mod action;
pub mod diagnosis_names;
pub(crate) mod ids;
pub mod knobs;
pub mod labels;
mod onset;
mod plan;
mod settings;
mod size;
pub mod test_names;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

pub use self::onset::{Names, When};
pub use self::plan::{Item, Plan};
pub(super) use self::size::{PROCESSES_MAX, too_long, too_many, too_many_nanos};
use crate::case::model;
use crate::case::parts::{Disks, FaultKind, FaultKinds, Harm, Network, Workload};
use crate::case::style::PlanStyle;
use crate::vocabulary::{NodeId, PPM, Salts, Seed};

/// One concrete run, as data.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
pub struct Case {
    /// The scenario's name.
    pub scenario: String,
    /// The seed of all random decisions.
    pub seed: Seed,
    /// The salts other than 0.
    pub salts: Salts,
    /// The values of all knobs. The names of the harness's own knobs begin with `sim.`.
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

impl Case {
    /// Returns the possible fault kinds of this case.
    pub fn fault_kinds(&self) -> Vec<FaultKind> {
        let planned = self.plan.items.iter().filter_map(|item| item.action().kind());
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
        let Some(style) = self.plan_style() else { return Duration::ZERO };
        let plan = model::Plan::decode(&self.plan);
        let vanishes =
            |item: &&model::Item| matches!(item.action, model::Action::FailDependency(it) if it.is_vanishing());
        let for_clients = model::READ_TIMEOUT_MAX * plan.items.iter().filter(vanishes).count() as u32;
        let longest = plan.longest_outage(&mut plan.items.iter().map(|item| Some(item.onset.time)));
        for_clients + Duration::from_millis(if style == PlanStyle::Cold { 0 } else { longest.as_millis() as u64 })
    }
}

impl model::Case {
    pub(crate) fn decode(case: &Case) -> model::Case {
        model::Case {
            scenario: case.scenario.clone(),
            seed: case.seed,
            salts: case.salts.clone(),
            knobs: case.knobs.clone(),
            settings: case.settings(),
            nodes: case.nodes.clone(),
            network: case.network.clone(),
            disks: case.disks.clone(),
            workload: case.workload.clone(),
            plan: model::Plan::decode(&case.plan),
            unbounded: case.unbounded,
            ignored_properties: case.ignored_properties.clone(),
        }
    }

    pub(crate) fn encode(self) -> Case {
        Case {
            scenario: self.scenario,
            seed: self.seed,
            salts: self.salts,
            knobs: self.knobs,
            nodes: self.nodes,
            network: self.network,
            disks: self.disks,
            workload: self.workload,
            plan: self.plan.encode(),
            unbounded: self.unbounded,
            ignored_properties: self.ignored_properties,
        }
    }
}
