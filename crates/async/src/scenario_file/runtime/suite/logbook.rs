//! The record of a run with a suite. It outlasts the run, for the judge.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use sim::internal::model::Item;
use sim::internal::sweep::is_calm;
use sim::{
    Case, Checks, Event, Family, FaultKind, Finding, Io, NodeId, Observed, PlanEvent, ProcessEvent, RunContext,
    RunState, Time,
};

use super::released;
use crate::scenario_file::model::suite::pass::Pass;
use crate::vocabulary::Vocabulary;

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
    /// Whether a server has ended since the first pass began.
    pub(super) has_restart: bool,
    /// Whether the property `recovery` waits because the last pass has failed.
    pub(super) is_suite_missing: bool,
    /// Whether the case is a run of the sweep, whose only faults are the items of its plan.
    is_swept: bool,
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
    pub(super) fn is_past_faults(&self) -> bool {
        self.is_swept && self.pending.is_empty()
    }

    pub(super) fn final_passes(&self) -> impl DoubleEndedIterator<Item = (usize, &Pass)> {
        self.passes.iter().enumerate().filter(|(_, pass)| pass.is_final && pass.end.is_some())
    }

    fn on_strike(&mut self, item: Item, nodes: &[NodeId], now: Time) {
        let end = match (item.kind(), item.lasts_ns) {
            (Some(kind), _) if kind.family() == Family::Clock => Some(Time::ZERO),
            (_, Some(ns)) => Some(Time::from_nanos(now.as_nanos().saturating_add(ns))),
            (Some(FaultKind::SessionReset), None) => Some(now),
            (_, None) => None,
        };
        self.quiet_from = self.quiet_from.zip(end).map(|(earlier, end)| earlier.max(end));
        self.strikes.push((item, nodes.to_vec()));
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
    }

    fn begin(&mut self, case: &Case) {
        *self.logbook.lock().lock() = Log {
            is_swept: is_calm(case),
            pending: case.plan.items.iter().map(|item| item.id).collect(),
            quiet_from: Some(Time::ZERO),
            ..Log::default()
        };
    }

    fn observe(&mut self, observed: &Observed<'_, Vocabulary>, _: &mut Vec<Finding>) {
        let write = |action: &dyn Fn(&mut Log)| action(&mut self.logbook.lock().lock());
        match observed.what {
            Event::Plan(PlanEvent::Struck { item, nodes, withheld }) => write(&|log| {
                log.pending.remove(&item.id);
                if withheld.is_none() {
                    log.on_strike(Item::decode(item), nodes, observed.time);
                }
            }),
            Event::Plan(PlanEvent::Healed { .. }) => write(&|log| {
                log.healed_at = Some(observed.time);
                log.pending.clear();
            }),
            Event::Process(ProcessEvent::Died(_)) if !observed.node.is_client() => {
                write(&|log| log.has_restart |= !log.passes.is_empty());
            }
            _ => {}
        }
    }
}
