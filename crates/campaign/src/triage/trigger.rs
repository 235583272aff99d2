//! The faults that can have caused a failure.

use std::collections::BTreeSet;
use std::fmt;

use super::words::shortened;
use serde::{Deserialize, Serialize};
use sim::sweep::is_swept;
use sim::{Action, Case, Family, FaultKind, Item, content_hash};

/// The faults that do the same to a program. Finer classes would give one lost write a finding for each kind of crash.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum TriggerClass {
    Restart,
    DiskError,
    Clock,
    Operator,
    Delay,
    Network,
}

/// The fault that a finding needs.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(crate) struct Trigger {
    pub(crate) class: TriggerClass,
    /// The hash of the request or the file at which the sweep has injected the fault. A seed has its faults at random times.
    pub(crate) point: Option<u64>,
}

/// The faults of one run that can be its trigger. With a point, there is at most one class.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct SuspectedFaults {
    pub(crate) classes: BTreeSet<TriggerClass>,
    pub(crate) point: Option<u64>,
}

/// What a control run has shown about the fault that the sweep has added to a case.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum SweptFault {
    /// The case has had no control run, or has no such fault.
    #[default]
    Untested,
    /// The case also fails without the fault.
    Needless,
    /// The case needs the fault. The number is the hash of the fault's request or file.
    NeededAt(u64),
}

impl SweptFault {
    /// Describes a needed fault at this request or file.
    pub(crate) fn needed_at(object: &str) -> SweptFault {
        SweptFault::NeededAt(shortened(content_hash(object)))
    }

    /// Returns the fault among the injected items, unless it is needless.
    pub(crate) fn needed_among(self, struck: &[Item]) -> Option<&Item> {
        struck.iter().rfind(|item| is_swept(item)).filter(|_| !matches!(self, SweptFault::Needless))
    }
}

impl SuspectedFaults {
    /// `struck` are the injected items of the case, in order.
    pub(crate) fn of(case: &Case, struck: &[Item], sweep: SweptFault) -> SuspectedFaults {
        if let Some(fault) = sweep.needed_among(struck) {
            let point = if let SweptFault::NeededAt(point) = sweep { Some(point) } else { None };
            return SuspectedFaults { classes: TriggerClass::of(fault).into_iter().collect(), point };
        }
        let is_lossy = case.network.rates().into_iter().any(|(_, ppm)| ppm > 0);
        let needless = struck.iter().rposition(is_swept).unwrap_or(struck.len());
        let others = struck.iter().enumerate().filter(|(position, _)| *position != needless);
        let classes =
            others.filter_map(|(_, item)| TriggerClass::of(item)).chain(is_lossy.then_some(TriggerClass::Network));
        SuspectedFaults { classes: classes.collect(), point: None }
    }

    /// Whether the trigger of this run can also be that of another. A failure without a fault can occur in any run.
    pub(crate) fn may_explain(&self, other: &SuspectedFaults) -> bool {
        self.classes.is_empty() || !self.classes.is_disjoint(&other.classes)
    }

    /// Whether each of two runs can stand for the other. A case without a class may still need a knob, such as a starved thread.
    pub(crate) fn overlap(&self, other: &SuspectedFaults) -> bool {
        self.may_explain(other) && other.may_explain(self)
    }

    /// Returns the trigger, if the sweep has proven it.
    pub(crate) fn proven(&self) -> Option<Trigger> {
        Some(Trigger { class: *self.classes.first()?, point: Some(self.point?) })
    }
}

impl Trigger {
    /// Whether two triggers can be one. One campaign may need the sweep for a bug that another finds at a random time.
    pub(crate) fn may_be(self, other: Trigger) -> bool {
        self.class == other.class && self.point.zip(other.point).is_none_or(|(own, other)| own == other)
    }
}

impl TriggerClass {
    pub(crate) fn of(item: &Item) -> Option<TriggerClass> {
        use FaultKind as K;
        if matches!(item.action, Action::Run(_) | Action::ChangeMember(_)) {
            return Some(TriggerClass::Operator);
        }
        let kind = item.kind()?;
        Some(match (kind, kind.family()) {
            (K::Pause | K::Slow | K::DiskStall, _) => TriggerClass::Delay,
            (_, Family::Process) => TriggerClass::Restart,
            (_, Family::Link) => TriggerClass::Network,
            (_, Family::Clock) => TriggerClass::Clock,
            (_, Family::Disk) => TriggerClass::DiskError,
        })
    }
}

/// A noun in the plural.
impl fmt::Display for TriggerClass {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            TriggerClass::Restart => "restarts",
            TriggerClass::DiskError => "disk errors",
            TriggerClass::Clock => "wrong clocks",
            TriggerClass::Operator => "actions of the operator",
            TriggerClass::Delay => "pauses",
            TriggerClass::Network => "network faults",
        })
    }
}
