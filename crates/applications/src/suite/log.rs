//! The record of a run with a suite. It outlasts the run, for the judge.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use programs::host::points::MessageListener;
use programs::vocabulary::Vocabulary;
use sim::knobs::BRIEF;
use sim::model::{Action, DependencyFault, Item};
use sim::sweep::{Passage, PointKind, is_calm};
use sim::{
    Case, Checks, Event, Family, Fault, FaultKind, Finding, Io, NodeId, Observed, PlanEvent, RunContext, RunState,
    StrikeListener, Time, content_hash,
};

use super::baseline::Baseline;
use super::call_kind::CallKind;
use super::pass::{SuitePass, Test};
use super::traffic::Call;
use super::trial::SharedTrial;
use super::verdict::Loss;
use crate::control::Shared;
use crate::runners::result::TestResult;

/// The variants of a pass with more calls do not end early after these.
const CALLS_MAX: usize = 1_000_000;

/// A constant in the context of a run.
pub(super) type SharedLog = Shared<SuiteLog>;

/// The constant with the baseline that a run goes by.
pub(super) struct BaselineOfRun(pub(super) SharedTrial);

#[derive(Default)]
pub(super) struct SuiteLog {
    /// The last one runs while it has no end.
    pub(super) passes: Vec<SuitePass>,
    pub(super) healed_at: Option<Time>,
    pub(super) strikes: Vec<Strike>,
    /// Those of the first pass, if the run watches its points.
    pub(super) calls: Vec<Call>,
    /// The position of the last call on each connection, and of the last one with each point.
    last_on_connection: BTreeMap<u64, usize>,
    last_at_point: BTreeMap<u64, usize>,
    /// Whether the property `recovery` waits because the last pass has failed.
    pub(super) is_suite_missing: bool,
    /// Why the run has ended without a heal.
    pub(super) early_end: Option<EarlyEnd>,
    /// Whether the case is a run of the sweep, whose only faults are the items of its plan.
    is_swept: bool,
    /// Whether that run leaves the check of the recovery to a later one.
    pub(super) is_brief: bool,
    /// Whether an item waits for a point. Otherwise only a run within a sweep has `calls`, and its replay has none.
    pub(super) has_point: bool,
    /// The items that have not been due.
    pending: BTreeSet<u32>,
    /// The end of the last fault so far, or none if one lasts until the heal.
    quiet_from: Option<Time>,
}

/// An item of the plan that has struck.
pub(super) struct Strike {
    pub(super) item: Item,
    pub(super) nodes: Vec<NodeId>,
    pub(super) time: Time,
    /// The position of the call at whose request or response it has struck.
    pub(super) call: Option<usize>,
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

/// Gives each attempt at a run an empty log, and writes the faults into it.
#[derive(Default)]
pub struct SuiteRecorder {
    log: RunState<Arc<SharedLog>>,
}

/// Each run has a clone, and parallel runs must not share a log.
impl Clone for SuiteRecorder {
    fn clone(&self) -> SuiteRecorder {
        SuiteRecorder::default()
    }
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

    /// Whether the tests since the last fault of a variant have shown that it has done no lasting harm.
    ///
    /// One test shows that for the suite's own process. A service may have kept a scar that only a certain test finds, so it needs them all.
    pub(super) fn has_verdict(&self, baseline: &Baseline, has_own_code: bool) -> bool {
        let tests = self.passes.iter().flat_map(|pass| pass.tests.iter().map(|it| (pass.began + it.time.start, it)));
        let since = tests.rev().take_while(|(start, test)| self.is_quiet_since(*start) && test.error().is_none());
        let mut since = since.map(|(_, test)| test);
        let is_proof = |test: &&Test| test.result == TestResult::Passed && !test.exchanges.is_empty();
        // Until a test has failed, a later one may still miss a write that the service has acknowledged.
        let has_shown_fault =
            || self.passes.iter().flat_map(SuitePass::failed_tests).any(|(_, test)| !baseline.is_flaky(test));
        if !self.is_past_faults() || self.strikes.is_empty() {
            return false;
        } else if !has_own_code || (self.is_brief && has_shown_fault()) {
            return since.any(|test| is_proof(&test));
        }
        // The set below would cost each test of a long suite as much as all tests before it.
        let last_needed = baseline.first.tests.iter().rfind(is_proof).map(|test| test.name.as_deref());
        if last_needed.is_some_and(|name| self.passes.iter().all(|pass| pass.test_named(name).is_none())) {
            return false;
        }
        let passed = BTreeSet::from_iter(since.filter(is_proof).map(|test| &test.name));
        !passed.is_empty() && baseline.first.tests.iter().filter(is_proof).all(|test| passed.contains(&test.name))
    }

    /// Returns the only fault of the run with its call, if it has disturbed nothing but a request of the suite itself.
    pub(super) fn strike_at_suite(&self) -> Option<(&Strike, &Call)> {
        let [strike] = &self.strikes[..] else { return None };
        let call = &self.calls[strike.call.filter(|_| self.is_swept && !is_restart(&strike.item))?];
        call.caller.is_client().then_some((strike, call))
    }

    pub(super) fn final_passes(&self) -> impl DoubleEndedIterator<Item = (usize, &SuitePass)> {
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
        let call = item.point().and_then(|point| self.last_at_point.get(&content_hash(point))).copied();
        let (calls, tests) = (self.calls.len(), self.passes.last().map_or(0, |pass| pass.tests.len()));
        let loss = if call.is_some_and(|call| self.calls[call].is_answered) { Loss::Response } else { Loss::Request };
        self.strikes.push(Strike { item: item.clone(), nodes: nodes.to_vec(), time: now, call, loss, calls, tests });
    }

    /// Takes a request or a response of the first pass, and returns the position of its call.
    fn on_message(&mut self, passage: &Passage, is_decoded: bool, io: &Io<'_, Vocabulary>) -> Option<usize> {
        let ([pass], connection) = (&self.passes[..], passage.connection?) else { return None };
        if passage.kind == PointKind::Request {
            let is_followed = passage.is_of_dependency || io.id().is_client();
            if !is_followed || pass.end.is_some() || self.calls.len() == CALLS_MAX {
                self.last_on_connection.remove(&connection);
                return None;
            }
            self.last_on_connection.insert(connection, self.calls.len());
            self.calls.push(Call {
                name: content_hash(&passage.key.object),
                kind: CallKind::of(&passage.key.object, passage.purpose, is_decoded),
                caller: io.id(),
                callee: passage.peer?,
                connection,
                time: io.run_time(),
                tests: pass.tests.len(),
                is_answered: false,
            });
        }
        let position = *self.last_on_connection.get(&connection)?;
        self.calls[position].is_answered = passage.kind == PointKind::Answer;
        self.last_at_point.insert(content_hash(passage.key.text.as_str()), position);
        Some(position)
    }
}

pub(super) fn is_restart(item: &Item) -> bool {
    matches!(item.fault(), Some(Fault::Stop | Fault::Crash | Fault::PowerLoss))
}

#[cfg(test)]
impl SuiteLog {
    /// Returns the log of a brief variant in which an item has struck the last one of these calls.
    pub(super) fn of_variant(pass: SuitePass, calls: &[Call], item: &Item, now: Time) -> SuiteLog {
        let (passes, quiet_from) = (vec![pass], Some(Time::ZERO));
        let mut log = SuiteLog {
            passes,
            calls: calls.to_vec(),
            is_swept: true,
            is_brief: true,
            quiet_from,
            ..SuiteLog::default()
        };
        log.on_due(item, Some(&[]), now);
        (log.strikes[0].call, log.strikes[0].tests) = (Some(calls.len() - 1), calls[calls.len() - 1].tests);
        log.strikes[0].loss = Loss::Response;
        log
    }
}

impl Checks<Vocabulary> for SuiteRecorder {
    fn share_state(&self, context: &mut RunContext) {
        let mut own = self.log.lock();
        // The engine may have begun this run before it shares the state.
        let begun = std::mem::take(&mut *own.lock());
        *own = context.get().unwrap_or_default();
        *own.lock() = begun;
        context.insert(Arc::clone(&*own));
        let shared = Arc::clone(&*own);
        let listener = StrikeListener(Box::new(move |item, nodes, now| shared.lock().on_due(item, nodes, now)));
        context.insert(Arc::new(listener));
        let (shared, baseline) = (Arc::clone(&*own), context.get::<BaselineOfRun>().and_then(|it| it.0.passed()));
        context.insert(Arc::new(MessageListener(Box::new(move |passage, is_decoded, io| {
            let mut log = shared.lock();
            let call = log.on_message(passage, is_decoded, io).zip(baseline.as_ref());
            call.is_some_and(|(position, baseline)| baseline.traffic.is_setup(position, &log.calls[position]))
        }))));
    }

    fn begin(&mut self, case: &Case) {
        *self.log.lock().lock() = SuiteLog {
            is_swept: is_calm(case),
            is_brief: case.knobs.get(BRIEF) == Some(&1),
            has_point: case.plan.items.iter().any(|item| Item::decode(item).point().is_some()),
            pending: case.plan.items.iter().map(|item| item.id).collect(),
            quiet_from: Some(Time::ZERO),
            ..SuiteLog::default()
        };
    }

    fn observe(&mut self, observed: &Observed<'_, Vocabulary>, _: &mut Vec<Finding>) {
        if let Event::Plan(PlanEvent::Healed { .. }) = observed.what {
            let shared = self.log.lock();
            let mut log = shared.lock();
            log.healed_at = Some(observed.time);
            log.pending.clear();
        }
    }
}
