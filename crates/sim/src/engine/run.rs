//! One run, from the first event to the outcome.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};

use crate::case::fault::FaultKind;
use crate::case::{Case, CaseError};
use crate::engine::outcome::{End, Outcome};
use crate::engine::panics;
use crate::engine::system::{System, Types};
use crate::engine::world::{Phase, Stuck, World};
use crate::event::Record;
use crate::judge::property::{Checks, Evaluated};

/// Options for a run. They do not change its events.
#[derive(Default)]
pub struct RunOptions<'a> {
    /// Receives each record of the trace.
    pub trace: Option<&'a mut dyn FnMut(&Record)>,
    /// Receives the number of events during the run, for an observer in another thread.
    pub pulse: Option<&'a AtomicU64>,
    /// Whether the outcome contains the fates of messages and the starts of operations.
    pub fates: bool,
    /// Whether the outcome contains the features of the run. A run with a trace has none.
    pub features: bool,
    /// Whether the run ends at the heal, without a demand for progress.
    pub until_heal: bool,
    /// Receives the backtrace of a panic in hosted code.
    pub backtrace: Option<&'a mut Option<String>>,
    /// The event that a debugger waits for. A breakpoint on `sim::sim_break` stops before the first call to a process in
    /// this event or later, or at the end of the run.
    pub break_at: Option<u64>,
}

impl<T: Types> System<T> {
    /// The checked properties, without any evaluation.
    pub fn properties(&self) -> Vec<Evaluated> {
        let mut properties = Vec::new();
        self.checks.properties(&mut properties);
        properties
    }

    /// Runs a case.
    ///
    /// # Errors
    /// Returns a [`CaseError`] if the case does not fit the system. Nothing runs then.
    pub fn run(&self, case: &Case, options: &mut RunOptions<'_>) -> Result<Outcome, CaseError> {
        panics::watch(options.backtrace.is_some());
        let mut world = World::new(self, case)?;
        if options.trace.is_some() {
            world = world.traced();
        } else if options.features {
            world = world.with_features();
        }
        if options.fates {
            world = world.with_fates();
        }
        world = world.breaking_at(options.break_at);
        drive(&mut world, options);
        if world.breaks() {
            crate::sim_break(world.events());
        }
        if let Some(backtrace) = &mut options.backtrace {
            **backtrace = panics::take_backtrace();
        }
        Ok(outcome(&mut world))
    }
}

/// The timed driver: fires the earliest event until the run is over.
fn drive<T: Types>(world: &mut World<T>, options: &mut RunOptions<'_>) {
    let is_over = |phase| phase == Phase::Over || options.until_heal && phase != Phase::Safety;
    while world.violation().is_none() && !is_over(world.phase()) {
        match world.earliest() {
            Some(pending) => world.fire(pending),
            None => {
                world.demand_now();
                break;
            }
        }
        if let Some(pulse) = options.pulse {
            pulse.store(world.events(), Ordering::Relaxed);
        }
        if let Some(trace) = &mut options.trace {
            world.take_records().iter().for_each(&mut *trace);
        }
    }
}

fn outcome<T: Types>(world: &mut World<T>) -> Outcome {
    let (fates, features) = (world.take_fates(), world.take_features());
    let tally = world.tally();
    let end = match (world.violation(), world.stuck()) {
        (Some(violation), _) => End::Failed(Box::new(violation.clone())),
        (None, Some(Stuck::Unrecoverable(reason))) => End::Unrecoverable(reason),
        (None, Some(Stuck::Unknown(reason))) => End::Undecided(reason.clone()),
        (None, None) => End::Passed,
    };
    let mut counts: BTreeMap<&'static str, u64> = tally.facts.entries().iter().copied().collect();
    counts.extend([("invoked", tally.invoked), ("responded", tally.responded)]);
    let mut reached = tally.reached.entries().iter().copied().collect();
    world.checks().reached(&mut reached);
    let mut recoveries = Vec::new();
    if end == End::Passed && world.checks().met() {
        world.checks().recoveries(&mut recoveries);
    }
    Outcome {
        end,
        digest: world.digest(),
        events: world.events(),
        time: world.now(),
        items: world.item_outcomes().collect(),
        subjects: world.item_subjects().collect(),
        fates,
        features,
        starts: world.starts(),
        faults: FaultKind::ALL.map(|kind| (kind, tally.fault(kind))).into_iter().collect(),
        counts,
        activity: world.activity(),
        reached,
        properties: world.properties(),
        recoveries,
        core: world.core().map(<[_]>::to_vec),
    }
}
