//! Runs without an end, and panics in hosted code.

use sim::{Class, Finding, Io, Limits, NodeId, Refusal, RunOptions, Time};

use crate::rig::{Actor, MS, Number, Numbers, calm, ms, n, rig, run};

fn violation<A: Actor>(limits: Limits) -> Finding {
    let mut system = rig::<A>();
    system.spec.limits = limits;
    let outcome = run(&system, &calm(2));
    outcome.violation().cloned().unwrap_or_else(|| panic!("{:?}", outcome.end))
}

/// Always has a deadline in the past.
struct Impatient;

impl Actor for Impatient {
    fn boot(_: &mut Io<'_, Numbers>) -> Result<Impatient, Refusal> {
        Ok(Impatient)
    }

    fn next_deadline(&self) -> Option<Time> {
        Some(ms(3))
    }
}

#[test]
fn process_that_stops_time_makes_no_progress() {
    let found = violation::<Impatient>(Limits { events_at_once: 50, ..Limits::default() });
    assert_eq!((found.class, found.signature.as_str()), (Class::Limit, "sim::no_progress"));
    assert_eq!((found.time, found.message().as_str()), (ms(3), "50 events at one moment of virtual time"));
}

/// Writes behind the first GiB of a file.
struct Hoarder;

impl Actor for Hoarder {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Hoarder, Refusal> {
        let file = io.open("log");
        io.write(file, 1 << 30, b"x");
        Ok(Hoarder)
    }
}

#[test]
fn huge_file_is_a_limit_of_the_harness_and_no_panic() {
    let found = violation::<Hoarder>(Limits::default());
    assert_eq!(found.signature, sim::NOT_SIMULATED);
    assert!(found.message().contains("1073741825 bytes: expected at most 1 GiB"), "{}", found.message());
}

/// Has a deadline every microsecond.
struct Restless(u64);

impl Actor for Restless {
    fn boot(_: &mut Io<'_, Numbers>) -> Result<Restless, Refusal> {
        Ok(Restless(0))
    }

    fn on_deadline(&mut self, _: &mut Io<'_, Numbers>) {
        self.0 += 1_000;
    }

    fn next_deadline(&self) -> Option<Time> {
        Some(Time::from_nanos(self.0 + 1_000))
    }
}

#[test]
fn endless_run_exceeds_the_event_limit() {
    let found = violation::<Restless>(Limits { events: 300, ..Limits::default() });
    assert_eq!((found.class, found.signature.as_str()), (Class::Limit, "sim::too_many_events"));
    assert_eq!((found.event, found.message().as_str()), (300, "the run has not ended after 300 events"));
}

/// Answers every message with two.
struct Chain;

impl Actor for Chain {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Chain, Refusal> {
        io.send(n(1), Number(0));
        Ok(Chain)
    }

    fn on_message(&mut self, from: NodeId, number: u64, io: &mut Io<'_, Numbers>) {
        io.send(from, Number(number + 1));
        io.send(n(2), Number(number + 1));
    }
}

#[test]
fn multiplying_messages_are_a_storm() {
    let found = violation::<Chain>(Limits { messages_in_flight: 1_000, ..Limits::default() });
    assert_eq!((found.class, found.signature.as_str()), (Class::Limit, "sim::message_storm"));
    assert!(found.message().contains("messages are in flight"), "{}", found.message());
}

/// Panics at its third deadline.
struct Brittle(u64);

impl Actor for Brittle {
    fn boot(_: &mut Io<'_, Numbers>) -> Result<Brittle, Refusal> {
        Ok(Brittle(0))
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Numbers>) {
        self.0 += 1;
        assert!(self.0 < 3, "{} broke in round {}", io.id(), self.0);
    }

    fn next_deadline(&self) -> Option<Time> {
        Some(ms(self.0 + 1))
    }
}

#[test]
fn panic_is_identified_by_its_file_and_message() {
    let found = violation::<Brittle>(Limits::default());
    assert_eq!((found.class, found.signature.as_str(), found.node), (Class::Panic, "sim::panic", Some(n(1))));
    assert_eq!(found.time.as_nanos(), 3 * MS);
    assert_eq!(found.identity().to_string(), format!("{}: n1 broke in round 3", file!()));
    assert!(found.message().starts_with(&format!("n1 panicked at {}:", file!())), "{}", found.message());
}

#[test]
fn backtrace_of_a_panic_has_only_the_calls_of_hosted_code() {
    let mut backtrace = None;
    let options = &mut RunOptions { backtrace: Some(&mut backtrace), ..RunOptions::default() };
    let outcome = rig::<Brittle>().run(&calm(3), options).expect("the case is valid");
    assert_eq!(outcome.digest, run(&rig::<Brittle>(), &calm(3)).digest);
    let backtrace = backtrace.expect("a panic has a backtrace");
    let mut lines = backtrace.lines();
    assert!(lines.next().is_some_and(|line| line.ends_with("on_deadline")), "{backtrace}");
    assert!(lines.next().is_some_and(|line| line.contains("at ") && line.contains("limits.rs:")), "{backtrace}");
    assert!(!backtrace.contains("src/engine"), "{backtrace}");
}

/// Panics when the engine asks for its next deadline.
struct Fickle(u64);

impl Actor for Fickle {
    fn boot(_: &mut Io<'_, Numbers>) -> Result<Fickle, Refusal> {
        Ok(Fickle(0))
    }

    fn on_deadline(&mut self, _: &mut Io<'_, Numbers>) {
        self.0 += 1;
    }

    fn next_deadline(&self) -> Option<Time> {
        assert!(self.0 < 2, "no deadline after round {}", self.0);
        Some(ms(self.0 + 1))
    }
}

#[test]
fn panic_in_next_deadline_is_reported_like_any_other() {
    let found = violation::<Fickle>(Limits::default());
    assert_eq!(
        (found.class, found.identity().to_string()),
        (Class::Panic, format!("{}: no deadline after round 2", file!()))
    );
}

/// Reads an undeclared knob.
struct Misspelt;

impl Actor for Misspelt {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Misspelt, Refusal> {
        io.knob("retyr_ms");
        Ok(Misspelt)
    }
}

#[test]
fn misuse_of_the_engine_is_reported_with_the_callers_file() {
    let found = violation::<Misspelt>(Limits::default());
    assert_eq!(found.identity().to_string(), format!("{}: the scenario declares no knob `retyr_ms`", file!()));
}
