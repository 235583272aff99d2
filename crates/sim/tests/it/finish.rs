//! A run goes on after the heal until its clients have finished, or a bound has passed.

use std::time::Duration;

use sim::{
    ClientLoad, End, Io, Knob, Limits, Liveness, LivenessProperty, NodeId, Observed, Outcome, Refusal, Spec,
    StaticMajority, System, Time,
};

use crate::rig::{Actor, Boots, Hosted, Numbers, calm, ms, run};

/// Wakes up ten times a second, for ever. A client then carries out one operation.
struct Ticker(Time);

impl Actor for Ticker {
    fn boot(_: &mut Io<'_, Numbers>) -> Result<Ticker, Refusal> {
        Ok(Ticker(ms(100)))
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Numbers>) {
        if let Some(id) = io.next_operation() {
            io.invoke(id, 0);
            io.respond(id, 0);
        }
        self.0 = io.now() + Duration::from_millis(100);
    }

    fn next_deadline(&self) -> Option<Time> {
        Some(self.0)
    }
}

/// Holds at the heal, and never again.
#[derive(Clone, Default)]
struct AtHeal(Time);

impl Liveness<Numbers> for AtHeal {
    fn observe(&mut self, observed: &Observed<'_, Numbers>) {
        self.0 = observed.time;
    }

    fn met(&self) -> bool {
        self.0 == ms(1_000)
    }

    fn missing(&self) -> String {
        "time has passed".into()
    }
}

/// Runs a client with these operations. The heal comes after a second.
fn outcome(operations: u32, bound_ms: Option<u64>) -> Outcome {
    let limits = Limits { events: 1_000, ..Limits::default() };
    let spec = Spec { knobs: vec![Knob::finish_within(Duration::from_secs(1))], limits, ..Spec::new("rig") };
    let checks =
        (Boots::actor::<Ticker>(), LivenessProperty::new("at_heal", Duration::from_millis(500), AtHeal::default()));
    let system = System::<(Hosted, Hosted, _, _)> { spec, checks, survival: StaticMajority };
    let mut case = calm(1);
    case.workload.clients.push(ClientLoad::new(NodeId::client(1), operations));
    case.knobs.extend(bound_ms.map(|bound_ms| ("sim.finish_ns".into(), ms(bound_ms).as_nanos())));
    run(&system, &case)
}

#[test]
fn run_ends_with_the_last_reply_or_at_the_bound() {
    let ends = |operations, bound_ms| {
        let outcome = outcome(operations, bound_ms);
        (outcome.time, outcome.counts["responded"])
    };
    assert_eq!(ends(5, Some(5_000)), (ms(1_000), 5));
    assert_eq!(ends(25, Some(5_000)), (ms(2_500), 25));
    assert_eq!(ends(500, Some(5_000)), (ms(6_000), 60));
    assert_eq!(ends(500, Some(0)), (ms(1_000), 9));
    assert_eq!(ends(500, None), (ms(1_000), 9), "a stored case without the knob runs as before");
}

#[test]
fn progress_that_was_made_is_not_demanded_again() {
    let outcome = outcome(25, Some(5_000));
    assert_eq!((outcome.end, outcome.recoveries.len()), (End::Passed, 1));
}

#[test]
fn endless_workload_ends_at_the_limit_of_events_without_a_failure() {
    let outcome = outcome(u32::MAX, Some(3_600_000));
    assert_eq!((outcome.end, outcome.events), (End::Passed, 999));
}
