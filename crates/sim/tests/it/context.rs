//! The values that processes get from their scenario and its checks.

use std::collections::BTreeMap;
use std::panic::UnwindSafe;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use sim::{
    Annex, BrokenProperty, Checks, Idle, Io, NodeId, Observed, Process, Refusal, RunContext, RunOptions, Shared, Spec,
    StaticMajority, System, Time, World,
};

use crate::rig::{Number, Numbers, Report, calm, run};

#[derive(Clone, Default)]
struct Context {
    /// What each boot adds, in place of 1.
    step: Option<u64>,
    sum: Arc<AtomicU64>,
}

/// Adds to the sum at its boot, and states the earlier one.
struct Adds;

impl Process for Adds {
    type Protocol = Numbers;

    fn boot(io: &mut Io<'_, Numbers>) -> Result<Adds, Refusal> {
        let Context { step, sum } = io.shared().annex.get().expect("the check shares its sum");
        let sum = sum.fetch_add(step.unwrap_or(1), Relaxed);
        io.fact(Report("added", sum));
        Ok(Adds)
    }

    fn on_message(&mut self, _: NodeId, _: Number, _: &mut Io<'_, Numbers>) {}

    fn on_deadline(&mut self, _: &mut Io<'_, Numbers>) {}

    fn next_deadline(&self) -> Option<Time> {
        None
    }
}

/// Appends a zero to the sum at each fact.
#[derive(Clone, Default)]
struct Shifts(Arc<AtomicU64>);

impl Checks<Numbers> for Shifts {
    fn begin(&mut self, _: &sim::Case) {
        self.0 = Arc::default();
    }

    fn observe(&mut self, observed: &Observed<'_, Numbers>, _: &mut Vec<BrokenProperty>) {
        if observed.fact().is_some() {
            self.0.store(self.0.load(Relaxed) * 10, Relaxed);
        }
    }

    fn reached(&self, goals: &mut BTreeMap<&'static str, u64>) {
        goals.insert("sum", self.0.load(Relaxed));
    }

    fn share_state(&self, shared: &mut Shared) {
        shared.annex.edit::<Context>().sum = Arc::clone(&self.0);
    }
}

type Sums = (Adds, Idle<Numbers>, ((), Shifts), StaticMajority);

fn system() -> System<Sums> {
    System { spec: Spec::new("rig"), checks: Default::default(), survival: StaticMajority }
}

#[test]
fn processes_and_a_check_share_a_state_that_each_run_begins_anew() {
    let system = system();
    assert_eq!(run(&system, &calm(3)).reached["sum"], 1110);
    assert_eq!(run(&system, &calm(2)).reached["sum"], 110);
}

#[test]
fn processes_get_the_annex_of_their_run() {
    let mut context = RunContext::default();
    context.shared.annex = Annex::new(Context { step: Some(7), ..Context::default() });
    let outcome = system().run_in(&context, None, &calm(3), &mut RunOptions::default(), None).unwrap();
    assert_eq!(outcome.reached["sum"], 7770);
}

#[test]
fn world_with_a_context_is_send_and_unwind_safe() {
    fn accept(_: impl Send + UnwindSafe) {}
    accept(World::new(&system(), &calm(1)).unwrap());
}
