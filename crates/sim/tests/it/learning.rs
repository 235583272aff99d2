//! Runs that learn a spin loop, and start again with it.

use shrink::Shrinker;
use sim::{
    Case, Idle, Io, NOT_SIMULATED, NodeId, Process, Record, Refusal, RunOptions, Spec, SpinLoop, StaticMajority,
    System, Time,
};

use crate::rig::{Number, Numbers, Report, calm, run};

/// The second node learns two loops. The third one panics, or asks for a known loop if there is a fourth.
struct Learns;

impl Process for Learns {
    type Protocol = Numbers;

    fn boot(io: &mut Io<'_, Numbers>) -> Result<Learns, Refusal> {
        let known = io.case().learned.spin_loops.len();
        io.fact(Report("knows", known as u64));
        match io.id().number() {
            2 if known < 2 => sim::repeat_with_loop(spin(known as u32), &io.context().loop_request),
            3 if io.nodes().len() > 3 => sim::repeat_with_loop(spin(0), &io.context().loop_request),
            3 if known == 2 => panic!("knows too much"),
            _ => Ok(Learns),
        }
    }

    fn on_message(&mut self, _: NodeId, _: Number, _: &mut Io<'_, Numbers>) {}

    fn on_deadline(&mut self, _: &mut Io<'_, Numbers>) {}

    fn next_deadline(&self) -> Option<Time> {
        None
    }
}

fn spin(offset: u32) -> SpinLoop {
    SpinLoop { file_hash: 1234, address: format!("a+{offset:#x}"), offset }
}

fn system() -> System<(Learns, Idle<Numbers>, (), StaticMajority)> {
    let spec = Spec { has_executables: true, ..Spec::new("rig") };
    System { spec, checks: (), survival: StaticMajority }
}

#[test]
fn run_that_learns_shows_the_same_as_the_case_with_its_loops() {
    let traced = |case: &Case, break_at| {
        let mut lines = Vec::new();
        let mut add = |record: &Record| lines.push(record.to_string());
        let outcome = system().run(case, &mut RunOptions { trace: Some(&mut add), break_at, ..RunOptions::default() });
        let outcome = outcome.unwrap();
        (outcome.learned.spin_loops.len(), (outcome.digest, outcome.counts, lines))
    };
    let (learned, shown) = traced(&calm(2).with_learned(&run(&system(), &calm(2))), None);
    assert_eq!(learned, 0);
    assert_eq!(traced(&calm(2), None), (2, shown.clone()));
    assert_eq!(traced(&calm(2), Some(1)), (2, shown));
}

#[test]
fn asking_for_a_known_knob_ends_the_run() {
    assert_eq!(run(&system(), &calm(4)).violation().unwrap().signature, NOT_SIMULATED);
}

#[test]
fn shrinking_keeps_learned_loops() {
    let (system, mut learned) = (system(), 0);
    let first = run(&system, &calm(3));
    let (violation, case) = (first.violation().unwrap(), calm(3).with_learned(&first));
    let mut shrinker = Shrinker::new(&system.spec, &case, &violation.signature, violation.identity().as_str(), 10_000);
    while let Some(candidate) = shrinker.next_candidate() {
        let outcome = system.run(&candidate.case, &mut candidate.options());
        learned += outcome.iter().flat_map(|outcome| &outcome.learned.spin_loops).count();
        shrinker.report(&candidate, outcome);
    }
    assert_eq!((learned, &shrinker.best().unwrap().0.learned.spin_loops), (0, &[spin(0), spin(1)].into()));
}
