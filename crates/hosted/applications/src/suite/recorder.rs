//! Gives each attempt at a run its log and its transcript, and writes the faults into the log.

use std::sync::Arc;

use programs::host::context::HostContext;
use programs::host::transcript::{Call, Transcript};
use programs::run_state::RunState;
use programs::vocabulary::Vocabulary;
use sim::{
    Action, BrokenProperty, Case, Checks, DependencyFault, Event, Family, FaultKind, Item, NodeId, Observed, PlanEvent,
    Shared, Time,
};

use super::SuiteContext;
use super::log::{SharedLog, Strike, SuiteLog};
use super::verdict::Loss;

/// The check that a scenario with a suite needs. It has no property.
pub struct SuiteRecorder {
    has_suite: bool,
    log: RunState<Arc<SharedLog>>,
}

impl SuiteRecorder {
    /// Without a suite, it records nothing.
    pub fn new(has_suite: bool) -> SuiteRecorder {
        SuiteRecorder { has_suite, log: RunState::default() }
    }
}

/// Each run has a clone, and parallel runs must not share a log.
impl Clone for SuiteRecorder {
    fn clone(&self) -> SuiteRecorder {
        SuiteRecorder::new(self.has_suite)
    }
}

impl Checks<Vocabulary> for SuiteRecorder {
    fn share_state(&self, shared: &mut Shared) {
        if !self.has_suite {
            return;
        }
        let context = SuiteContext::edit(shared);
        let (log, baseline) = (Arc::clone(context.log.get_or_insert_default()), context.baseline.passed());
        // The engine may have begun this run before it shares the state.
        let begun = std::mem::replace(&mut *self.log.lock(), Arc::clone(&log)).take();
        *log.lock() = begun;
        let recording = &mut HostContext::edit(shared).recording;
        recording.transcript.get_or_insert_default();
        recording.setup = baseline.map(|baseline| Arc::clone(&baseline.traffic.setup));
        shared.on_strike = Some(on_strike);
    }

    fn begin(&mut self, case: &Case) {
        *self.log.lock().lock() = SuiteLog {
            is_swept: case.mode.is_calm,
            is_brief: case.mode.is_brief,
            has_point: case.plan.items.iter().any(|item| item.point().is_some()),
            pending: case.plan.items.iter().map(|item| item.id).collect(),
            quiet_from: Some(Time::ZERO),
            ..SuiteLog::default()
        };
    }

    fn observe(&mut self, observed: &Observed<'_, Vocabulary>, _: &mut Vec<BrokenProperty>) {
        if let Event::Plan(PlanEvent::Healed { .. }) = observed.what {
            let shared = self.log.lock();
            let mut log = shared.lock();
            log.healed_at = Some(observed.time);
            log.pending.clear();
        }
    }
}

fn on_strike(shared: &Shared, item: &Item, nodes: Option<&[NodeId]>, now: Time) {
    let (log, transcript) = (&SuiteContext::of(shared).log, &HostContext::of(shared).recording.transcript);
    let (log, transcript) = log.as_ref().zip(transcript.as_ref()).expect("the recorder has added both");
    log.lock().on_due(item, nodes, now, &transcript.lock());
}

impl SuiteLog {
    fn on_due(&mut self, item: &Item, nodes: Option<&[NodeId]>, now: Time, transcript: &Transcript) {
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
        let call = item.point().and_then(|point| transcript.last_at(point));
        let call = call.filter(|position| transcript.calls[*position].ordinal.is_some());
        let struck = call.map(|position| &transcript.calls[position]);
        self.strikes.push(Strike {
            item: item.clone(),
            nodes: nodes.to_vec(),
            time: now,
            call,
            is_at_client: struck.is_some_and(|call| call.caller.is_client()),
            loss: if struck.is_some_and(Call::is_answered) { Loss::Response } else { Loss::Request },
            calls: transcript.calls.len(),
            tests: self.passes.last().map_or(0, |pass| pass.tests.len()),
        });
    }
}
