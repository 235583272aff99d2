//! What is cheap to know about the cause of a server's failure: its service, its error, and its faults.

use std::collections::BTreeSet;
use std::fmt;

use serde::{Deserialize, Serialize};
use sim::internal::knobs::CAUSE_KNOBS;
use sim::internal::labels::CAUSE_LABELS;
use sim::internal::model::{Action, Item};
use sim::internal::sweep::{is_swept, struck_points};
use sim::{Case, Family, FaultKind, Outcome};

/// The bits of the number for an error. JavaScript and `jq` round numbers of more than 53.
const ERROR_BITS: u64 = 32;
const BITS: u64 = 48;

/// The hashes of the failed service and of the error behind a failure. Each is 0 if it is unknown.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct Cause(u64);

impl Cause {
    pub(super) fn new(service: u64, error: Option<u64>) -> Cause {
        Cause(service >> (64 - BITS + ERROR_BITS) << ERROR_BITS | error.unwrap_or(0))
    }

    /// Returns none for a case without servers.
    pub(crate) fn of(case: &Case) -> Option<Cause> {
        case.knobs.get(CAUSE_KNOBS[0]).copied().map(Cause)
    }

    /// Puts the cause of this run into its case, because a `Failure` cannot get a field.
    pub(super) fn record(case: &mut Case, outcome: &Outcome) {
        for (knob, label) in CAUSE_KNOBS.into_iter().zip(CAUSE_LABELS) {
            case.knobs.remove(knob);
            case.knobs.extend(outcome.reached.get(label).map(|value| (knob.to_owned(), *value)));
        }
    }

    /// Whether a run can have the cause of a failing case: it has no error, or one that the case has too.
    pub(super) fn is_kept(case: &Case, outcome: &Outcome) -> bool {
        let found = outcome.reached.get(CAUSE_LABELS[0]).copied().map(Cause);
        let is_among = |(bits, found): (&u64, Cause)| found.bit() & !bits == 0;
        found == Cause::of(case) || case.knobs.get(CAUSE_KNOBS[1]).zip(found).is_none_or(is_among)
    }

    pub(super) fn as_number(self) -> u64 {
        self.0
    }

    /// Its bit in a set of errors.
    pub(super) fn bit(self) -> u64 {
        if self.has_error() { 1 << (self.0 % (1 << ERROR_BITS) % BITS) } else { 0 }
    }

    pub(crate) fn has_error(self) -> bool {
        !self.0.is_multiple_of(1 << ERROR_BITS)
    }
}

/// The faults that do the same to a program. Finer classes would give one lost write a group for each kind of crash.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Class {
    Restart,
    DiskError,
    Clock,
    Operator,
    Delay,
    Network,
}

/// The faults that can have caused a failure.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Suspects {
    pub(crate) classes: BTreeSet<Class>,
    /// The request or the file at which the sweep has injected its last fault.
    pub(crate) point: Option<String>,
}

impl Suspects {
    /// A variant differs from a run without the failure only by the faults of the sweep.
    pub(super) fn of(case: &Case, struck: &[sim::Item]) -> Suspects {
        let swept: Vec<&sim::Item> = struck.iter().filter(|item| is_swept(item)).collect();
        if let Some(last) = swept.last() {
            let point = struck_points(case).pop().map(|point| object_of(&point).to_owned());
            return Suspects { classes: Class::of(last).into_iter().collect(), point };
        }
        let is_lossy = case.network.rates().into_iter().any(|(_, ppm)| ppm > 0);
        let classes = struck.iter().filter_map(Class::of).chain(is_lossy.then_some(Class::Network)).collect();
        Suspects { classes, point: None }
    }
}

/// A request and its response are two points, and so are the write and the sync of a file. One bug often shows at both.
fn object_of(point: &str) -> &str {
    let quoted = |quote: char| point.split(quote).nth(1);
    quoted('"').or_else(|| quoted('`')).unwrap_or(point)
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

/// Reports pass these names on to the next campaign.
impl fmt::Display for Class {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Class::Restart => "restart",
            Class::DiskError => "disk error",
            Class::Clock => "clock",
            Class::Operator => "operator",
            Class::Delay => "delay",
            Class::Network => "network",
        })
    }
}
