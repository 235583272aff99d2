//! The record of a run with a suite. It outlasts the run, for the judge. The requests of its programs are in the transcript.

use std::collections::BTreeSet;

use sim::{Fault, Item, NodeId, Time};

use super::pass::SuitePass;
use super::verdict::Loss;
use crate::control::Record;

pub(super) type SharedLog = Record<SuiteLog>;

#[derive(Default)]
pub(super) struct SuiteLog {
    /// The last one runs while it has no end.
    pub(super) passes: Vec<SuitePass>,
    pub(super) healed_at: Option<Time>,
    pub(super) strikes: Vec<Strike>,
    /// Whether the property `recovery` waits because the last pass has failed.
    pub(super) is_suite_missing: bool,
    /// Why the run has ended without a heal.
    pub(super) early_end: Option<EarlyEnd>,
    /// Whether the case is a run of the sweep, whose only faults are the items of its plan.
    pub(super) is_swept: bool,
    /// Whether that run leaves the check of the recovery to a later one.
    pub(super) is_brief: bool,
    /// Whether an item waits for a point. Otherwise only a run within a sweep has a transcript, and its replay has none.
    pub(super) has_point: bool,
    /// The items that have not been due.
    pub(super) pending: BTreeSet<u32>,
    /// The end of the last fault so far, or none if one lasts until the heal.
    pub(super) quiet_from: Option<Time>,
}

/// An item of the plan that has struck.
pub(super) struct Strike {
    pub(super) item: Item,
    pub(super) nodes: Vec<NodeId>,
    pub(super) time: Time,
    /// The position in the transcript of the call at whose request or response it has struck.
    pub(super) call: Option<usize>,
    /// Whether a client has made that call.
    pub(super) is_at_client: bool,
    /// What it has destroyed of that call, if it is no delay.
    pub(super) loss: Loss,
    /// The number of calls before it, and that of the tests of its pass with a result.
    pub(super) calls: usize,
    pub(super) tests: usize,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum EarlyEnd {
    /// The traffic shows that the program has got over the fault, and the test has no result yet.
    Noticed,
    /// The tests that the fault has reached have their results.
    Judged,
    /// A service or the suite's own process has not worked again.
    Doubtful,
}

impl SuiteLog {
    pub(super) fn running(&mut self) -> Option<&mut SuitePass> {
        self.passes.last_mut().filter(|pass| pass.end.is_none())
    }

    /// Whether no item of the plan has been in force since this time.
    pub(super) fn is_quiet_since(&self, time: Time) -> bool {
        self.end_of_faults().is_some_and(|end| end <= time)
    }

    pub(super) fn end_of_faults(&self) -> Option<Time> {
        self.quiet_from.into_iter().chain(self.healed_at).min()
    }

    /// Whether this is a run of the sweep that has no fault left.
    pub(super) fn is_past_faults(&self) -> bool {
        self.is_swept && self.pending.is_empty()
    }

    /// Whether a service must show its recovery in a pass after the heal.
    pub(super) fn needs_final_pass(&self) -> bool {
        !(self.is_past_faults() && self.is_brief)
    }

    /// Returns the only fault of the run, if it has disturbed nothing but a request of the suite itself.
    pub(super) fn strike_at_suite(&self) -> Option<&Strike> {
        let [strike] = &self.strikes[..] else { return None };
        (self.is_swept && strike.is_at_client && !is_restart(&strike.item)).then_some(strike)
    }

    pub(super) fn final_passes(&self) -> impl DoubleEndedIterator<Item = (usize, &SuitePass)> {
        self.passes.iter().enumerate().filter(|(_, pass)| pass.is_final && pass.end.is_some())
    }
}

pub(super) fn is_restart(item: &Item) -> bool {
    matches!(item.fault(), Some(Fault::Stop | Fault::Crash | Fault::PowerLoss))
}
