//! The less usual ways to build a scenario from a program.

use std::{panic, thread};

use campaign::{Behaviours, scenario};
use programs::host::Hosted;
use sim::{CHOICE_PREFIX, NOT_SIMULATED, SIGTERM_PPM};
use squall_async::{Program, Scenario, blocking_program};

use crate::run;

/// Returns a program that prints its name.
fn named(name: &'static str) -> Program {
    let main = move |_| {
        println!("{name}");
        std::iter::repeat_with(thread::park).for_each(drop);
    };
    blocking_program(name, main).nodes(1..=1)
}

fn calmly(scenario: &Scenario) -> run::Run {
    run::case(scenario, &run::calm_case(scenario))
}

/// Returns the choices that fresh seeds can have.
fn choices(scenario: &Scenario) -> Vec<&str> {
    let on = scenario.spec().knobs.iter().filter(|knob| knob.name.starts_with(CHOICE_PREFIX) && *knob.values.end() > 0);
    on.map(|knob| knob.name.as_str()).collect()
}

#[test]
fn replaced_builder_gets_the_choices() {
    let builder = scenario::<Hosted>("replaced").nodes(1..=1).clients::<Hosted>(0..=0);
    let replaced = named("replaced").scenario(|_| builder).build();
    assert_eq!(calmly(&replaced).lines, ["n1 replaced"]);
    assert_eq!(choices(&replaced).len(), 13);
}

#[test]
fn plain_scenario_runs_the_program_of_its_name() {
    drop(named("plain").scenario(|builder| builder.knob("cache", 1..=2)).build());
    let other = named("before_plain").build();
    assert_eq!(calmly(&other).lines, ["n1 before_plain"]);
    let plain = |name| calmly(&scenario::<Hosted>(name).nodes(1..=1).build());
    assert_eq!(plain("plain").lines, ["n1 plain"]);
    let unbuilt = plain("unbuilt");
    assert_eq!(unbuilt.violation().signature, NOT_SIMULATED);
    let expected = "n1 has no program: expected a call of `Program::build` for the name `unbuilt`";
    assert_eq!(unbuilt.violation().message(), expected);
}

#[test]
fn worker_thread_can_build_a_program_again() {
    drop(named("rebuilt").build());
    let worker = thread::Builder::new().name("worker-1".into()).spawn(|| calmly(&named("rebuilt").build()).lines);
    assert_eq!(worker.unwrap().join().unwrap(), ["n1 rebuilt"]);
}

#[test]
fn misspelt_choice_is_refused() {
    let build = || drop(named("misspelt").scenario(|builder| builder.knob("sim.os.sigterm", 0..=0)).build());
    let line = *panic::catch_unwind(build).unwrap_err().downcast::<String>().unwrap();
    let start = "scenario `misspelt`: no choice is called `sim.os.sigterm`: expected one of sim.os.split_ppm, ";
    assert!(line.starts_with(start) && line.contains(SIGTERM_PPM), "{line}");
}

#[test]
fn without_choices_leaves_only_later_ones() {
    let program = named("no_choices").without_choices().scenario(|builder| builder.knob(SIGTERM_PPM, 0..=9));
    assert_eq!(choices(&program.build()), [SIGTERM_PPM]);
}

#[test]
fn choices_and_absent_calls_are_no_behaviours() {
    let mut outcome = calmly(&named("behaviours").build()).outcome;
    let mut seen = Behaviours::default();
    seen.add(0, &outcome);
    outcome.reached.extend([(SIGTERM_PPM, 9), ("sim.absent.io_uring_setup", 1)]);
    assert!(!seen.is_new(&outcome));
    outcome.reached.insert("own", 1);
    assert!(seen.is_new(&outcome));
}
