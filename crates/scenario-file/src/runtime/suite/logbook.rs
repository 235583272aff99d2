//! The record of a run with a suite. It outlasts the run, for the judge.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use programs::internal::vocabulary::Vocabulary;
use sim::internal::StrikeListener;
use sim::internal::knobs::BRIEF;
use sim::internal::model::{Action, DependencyFault, Item};
use sim::internal::sweep::is_calm;
use sim::{
    Case, Checks, Event, Family, FaultKind, Finding, Io, NodeId, Observed, PlanEvent, RunContext, RunState, Time,
};

use super::released;
use crate::model::suite::norm::Norm;
use crate::model::suite::pass::{Pass, Test, TestResult};

/// A constant in the context of a run.
#[derive(Default)]
pub(super) struct Logbook(Mutex<Log>);

#[derive(Default)]
pub(super) struct Log {
    /// The last one runs while it has no end.
    pub(super) passes: Vec<Pass>,
    pub(super) healed_at: Option<Time>,
    /// Each item that has struck, with its processes.
    pub(super) strikes: Vec<(Item, Vec<NodeId>)>,
    /// Whether the property `recovery` waits because the last pass has failed.
    pub(super) is_suite_missing: bool,
    /// Whether the case is a run of the sweep, whose only faults are the items of its plan.
    is_swept: bool,
    /// Whether that run leaves the check of the recovery to a later one.
    is_brief: bool,
    /// The items that have not been due.
    pending: BTreeSet<u32>,
    /// The end of the last fault so far, or none if one lasts until the heal.
    quiet_from: Option<Time>,
}

/// Gives each attempt at a run an empty logbook, and writes the faults into it.
#[derive(Default)]
pub(crate) struct SharedPasses {
    logbook: RunState<Arc<Logbook>>,
    released: RunState<released::Passes>,
}

/// Each run has a clone, and parallel runs must not share a logbook.
impl Clone for SharedPasses {
    fn clone(&self) -> SharedPasses {
        SharedPasses::default()
    }
}

impl Logbook {
    pub(super) fn of(io: &Io<'_, Vocabulary>) -> Arc<Logbook> {
        io.context().get().expect("a scenario with a suite has a logbook")
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, Log> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Log {
    pub(super) fn running(&mut self) -> Option<&mut Pass> {
        self.passes.last_mut().filter(|pass| pass.end.is_none())
    }

    /// Whether no item of the plan has been in force since this time.
    pub(super) fn is_quiet_since(&self, time: Time) -> bool {
        self.quiet_from.into_iter().chain(self.healed_at).any(|quiet| quiet <= time)
    }

    /// Whether this is a run of the sweep that has no fault left.
    fn is_past_faults(&self) -> bool {
        self.is_swept && self.pending.is_empty()
    }

    /// Whether a service must show its recovery in a pass after the heal.
    pub(super) fn needs_final_pass(&self) -> bool {
        !(self.is_past_faults() && self.is_brief)
    }

    /// Whether the tests since the last fault of a variant have shown that it has done no lasting harm.
    ///
    /// One test shows that for the suite's own process. A service may have kept a scar that only a certain test finds, so it needs them all.
    pub(super) fn has_verdict(&self, norm: &Norm, has_own_code: bool) -> bool {
        let tests = self.passes.iter().flat_map(|pass| pass.tests.iter().map(|it| (pass.began + it.time.start, it)));
        let since = tests.rev().take_while(|(start, test)| self.is_quiet_since(*start) && test.error().is_none());
        let mut since = since.map(|(_, test)| test);
        let is_proof = |test: &&Test| test.result == TestResult::Passed && !test.exchanges.is_empty();
        // Until a test has failed, a later one may still miss a write that the service has acknowledged.
        let has_shown_fault = || self.passes.iter().flat_map(Pass::failed_tests).any(|(_, test)| !norm.is_flaky(test));
        if !self.is_past_faults() || self.strikes.is_empty() {
            return false;
        } else if !has_own_code || (self.is_brief && has_shown_fault()) {
            return since.any(|test| is_proof(&test));
        }
        let passed = BTreeSet::from_iter(since.filter(is_proof).map(|test| &test.name));
        !passed.is_empty() && norm.first.tests.iter().filter(is_proof).all(|test| passed.contains(&test.name))
    }

    pub(super) fn final_passes(&self) -> impl DoubleEndedIterator<Item = (usize, &Pass)> {
        self.passes.iter().enumerate().filter(|(_, pass)| pass.is_final && pass.end.is_some())
    }

    fn on_due(&mut self, item: &Item, nodes: Option<&[NodeId]>, now: Time) {
        self.pending.remove(&item.id);
        let Some(nodes) = nodes else { return };
        let end = match (item.kind(), item.lasts_ns) {
            (Some(kind), _) if kind.family() == Family::Clock => Some(Time::ZERO),
            (_, Some(ns)) => Some(Time::from_nanos(now.as_nanos().saturating_add(ns))),
            _ if item.action == Action::FailDependency(DependencyFault::Silence) => None,
            (Some(FaultKind::SessionReset), None) => Some(now),
            (_, None) => None,
        };
        self.quiet_from = self.quiet_from.zip(end).map(|(earlier, end)| earlier.max(end));
        self.strikes.push((item.clone(), nodes.to_vec()));
    }
}

impl Checks<Vocabulary> for SharedPasses {
    fn share_state(&self, context: &mut RunContext) {
        context.share(&self.released);
        let mut own = self.logbook.lock();
        // The engine may have begun this run before it shares the state.
        let begun = std::mem::take(&mut *own.lock());
        *own = context.get().unwrap_or_default();
        *own.lock() = begun;
        context.insert(Arc::clone(&*own));
        let logbook = Arc::clone(&*own);
        let listener = StrikeListener(Box::new(move |item, nodes, now| logbook.lock().on_due(item, nodes, now)));
        context.insert(Arc::new(listener));
    }

    fn begin(&mut self, case: &Case) {
        *self.logbook.lock().lock() = Log {
            is_swept: is_calm(case),
            is_brief: case.knobs.get(BRIEF) == Some(&1),
            pending: case.plan.items.iter().map(|item| item.id).collect(),
            quiet_from: Some(Time::ZERO),
            ..Log::default()
        };
    }

    fn observe(&mut self, observed: &Observed<'_, Vocabulary>, _: &mut Vec<Finding>) {
        if let Event::Plan(PlanEvent::Healed { .. }) = observed.what {
            let logbook = self.logbook.lock();
            let mut log = logbook.lock();
            log.healed_at = Some(observed.time);
            log.pending.clear();
        }
    }
}
