//! The values that processes get from their scenario and its checks.

use std::collections::BTreeMap;
use std::panic::UnwindSafe;

use sim::{
    Annex, BrokenProperty, Checks, Idle, Io, NodeId, Observed, Process, Refusal, RunContext, RunOptions, RunState,
    Shared, Spec, StaticMajority, System, Time, World,
};

use crate::rig::{Number, Numbers, Report, calm, run};

/// Adds the annex to the sum at its boot, or else 1, and states the result.
#[derive(Clone)]
struct Adds;

impl Process for Adds {
    type Protocol = Numbers;

    fn boot(io: &mut Io<'_, Numbers>) -> Result<Adds, Refusal> {
        let sum = {
            let mut sum = io.shared().lock::<u64>().expect("the check shares its sum");
            *sum += io.shared().annex.get::<u64>().unwrap_or(&1);
            *sum
        };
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
struct Shifts(RunState<u64>);

impl Checks<Numbers> for Shifts {
    fn observe(&mut self, observed: &Observed<'_, Numbers>, _: &mut Vec<BrokenProperty>) {
        if observed.fact().is_some() {
            *self.0.lock() *= 10;
        }
    }

    fn reached(&self, goals: &mut BTreeMap<&'static str, u64>) {
        goals.insert("sum", *self.0.lock());
    }

    fn share_state(&self, shared: &mut Shared) {
        shared.add(&self.0);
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
    context.shared.annex = Annex::new(7_u64);
    let outcome = system().run_in(&context, None, &calm(3), &mut RunOptions::default(), None).unwrap();
    assert_eq!(outcome.reached["sum"], 7770);
}

#[test]
fn cloned_world_goes_on_with_its_own_copy_of_the_state() {
    let boot_next = |world: &mut World<Sums>| {
        let boot = world.earliest().unwrap();
        world.fire(boot);
        world.digest()
    };
    let mut original = World::new(&system(), &calm(3)).unwrap();
    boot_next(&mut original);
    let mut branch = original.clone();
    for _ in 0..2 {
        assert_eq!(boot_next(&mut original), boot_next(&mut branch));
    }
}

#[test]
fn world_with_a_context_is_send_and_unwind_safe() {
    fn accept(_: impl Send + UnwindSafe) {}
    accept(World::new(&system(), &calm(1)).unwrap());
}
