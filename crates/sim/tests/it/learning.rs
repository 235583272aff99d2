//! Runs that learn a knob, and start again with it.

use sim::{
    Case, Idle, Io, Knob, NOT_SIMULATED, NodeId, Process, Record, Refusal, RunOptions, Shrinker, Spec, StaticMajority,
    System, Time,
};

use crate::rig::{Number, Numbers, Report, calm, run};

/// The second node learns two knobs. The third one panics, or asks for a known knob if there is a fourth.
struct Learns;

impl Process for Learns {
    type Protocol = Numbers;

    fn boot(io: &mut Io<'_, Numbers>) -> Result<Learns, Refusal> {
        let known = io.learned_knobs().count();
        io.fact(Report("knows", known as u64));
        match io.id().number() {
            2 if known < 2 => sim::repeat_with_knob(&format!("sim.learned.spin.a+{known:#x}"), 1234),
            3 if io.nodes().len() > 3 => sim::repeat_with_knob("sim.learned.spin.a+0x0", 1234),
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

fn system() -> System<(Learns, Idle<Numbers>, (), StaticMajority)> {
    let spec = Spec { knobs: vec![Knob::linear("sim.fingerprint.a", 1..=1)], ..Spec::new("rig") };
    System { spec, checks: (), survival: StaticMajority }
}

#[test]
fn run_that_learns_shows_the_same_as_the_case_with_its_knobs() {
    let traced = |case: &Case, break_at| {
        let mut lines = Vec::new();
        let mut add = |record: &Record| lines.push(record.to_string());
        let outcome = system().run(case, &mut RunOptions { trace: Some(&mut add), break_at, ..RunOptions::default() });
        let outcome = outcome.unwrap();
        (outcome.learned_knobs().count(), (outcome.digest, outcome.counts, lines))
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
fn shrinking_keeps_learned_knobs() {
    let (system, mut learned) = (system(), 0);
    let first = run(&system, &calm(3));
    let (violation, case) = (first.violation().unwrap(), calm(3).with_learned(&first));
    let mut shrinker = Shrinker::new(&system.spec, &case, &violation.signature, violation.identity().as_str(), 10_000);
    while let Some(candidate) = shrinker.next_candidate() {
        let outcome = system.run(&candidate.case, &mut candidate.options());
        learned += outcome.iter().flat_map(|outcome| outcome.learned_knobs()).count();
        shrinker.report(&candidate, outcome);
    }
    assert_eq!((learned, shrinker.best().unwrap().0.knobs["sim.learned.spin.a+0x1"]), (0, 1234));
}
