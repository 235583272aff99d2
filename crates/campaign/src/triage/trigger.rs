//! The faults that can have caused a failure.

use std::collections::BTreeSet;
use std::fmt;

use serde::{Deserialize, Serialize};
use sim::internal::knobs::TRIGGER;
use sim::internal::model::{Action, Item};
use sim::internal::sweep::is_swept;
use sim::{Case, Family, FaultKind, content_hash};

use super::{Sighting, shortened};

/// The faults that do the same to a program. Finer classes would give one lost write a finding for each kind of crash.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Class {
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
    pub(super) class: Class,
    /// The hash of the request or the file at which the sweep has injected the fault. A seed has its faults at random times.
    pub(super) point: Option<u64>,
}

/// The faults of one run that can be its trigger. With a point, there is at most one class.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Suspects {
    pub(crate) classes: BTreeSet<Class>,
    pub(super) point: Option<u64>,
}

/// Notes in a failing variant the object of its point, or none if the case also fails without the fault there.
pub(crate) fn record_trigger(case: &mut Case, object: Option<&str>) {
    case.knobs.insert(TRIGGER.to_owned(), object.map_or(0, |object| shortened(content_hash(object))));
}

/// Returns the fault of the sweep without which a case does not fail.
pub(crate) fn needed_fault<'a>(Sighting { case, struck, .. }: Sighting<'a>) -> Option<&'a sim::Item> {
    struck.iter().rfind(|item| is_swept(item)).filter(|_| case.knobs.get(TRIGGER) != Some(&0))
}

impl Suspects {
    pub(crate) fn of<'a>(failure: impl Into<Sighting<'a>>) -> Suspects {
        let failure @ Sighting { case, struck, .. } = failure.into();
        if let Some(fault) = needed_fault(failure) {
            return Suspects {
                classes: Class::of(fault).into_iter().collect(),
                point: case.knobs.get(TRIGGER).copied(),
            };
        }
        let is_lossy = case.network.rates().into_iter().any(|(_, ppm)| ppm > 0);
        let needless = struck.iter().rposition(is_swept).unwrap_or(struck.len());
        let others = struck.iter().enumerate().filter(|(position, _)| *position != needless);
        let classes = others.filter_map(|(_, item)| Class::of(item)).chain(is_lossy.then_some(Class::Network));
        Suspects { classes: classes.collect(), point: None }
    }

    /// Whether the trigger of this run can also be that of another. A failure without a fault can occur in any run.
    pub(super) fn may_explain(&self, other: &Suspects) -> bool {
        self.classes.is_empty() || !self.classes.is_disjoint(&other.classes)
    }

    /// Whether each of two runs can stand for the other. A case without a class may still need a knob, such as a starved thread.
    pub(crate) fn overlap(&self, other: &Suspects) -> bool {
        self.may_explain(other) && other.may_explain(self)
    }

    /// Returns the trigger, if the sweep has proven it.
    pub(super) fn proven(&self) -> Option<Trigger> {
        Some(Trigger { class: *self.classes.first()?, point: Some(self.point?) })
    }
}

impl Trigger {
    /// Whether two triggers can be one. One campaign may need the sweep for a bug that another finds at a random time.
    pub(crate) fn may_be(self, other: Trigger) -> bool {
        self.class == other.class && self.point.zip(other.point).is_none_or(|(own, other)| own == other)
    }
}

impl Class {
    pub(crate) fn of(item: &sim::Item) -> Option<Class> {
        use FaultKind as K;
        if matches!(item.action(), Action::Run | Action::ChangeMember(_)) {
            return Some(Class::Operator);
        }
        let kind = Item::decode(item).kind()?;
        Some(match (kind, kind.family()) {
            (K::Pause | K::Slow | K::DiskStall, _) => Class::Delay,
            (_, Family::Process) => Class::Restart,
            (_, Family::Link) => Class::Network,
            (_, Family::Clock) => Class::Clock,
            (_, Family::Disk) => Class::DiskError,
        })
    }
}

/// A noun in the plural.
impl fmt::Display for Class {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Class::Restart => "restarts",
            Class::DiskError => "disk errors",
            Class::Clock => "wrong clocks",
            Class::Operator => "actions of the operator",
            Class::Delay => "pauses",
            Class::Network => "network faults",
        })
    }
}
