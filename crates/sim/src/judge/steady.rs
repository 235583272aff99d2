//! After the heal, a system settles down.

use std::time::Duration;

use crate::case::model::Case;
use crate::event::{Event, PlanEvent};
use crate::judge::check::{Liveness, Observed};
use crate::judge::shared::Shared;
use crate::vocabulary::{Fact, Protocol, Time};

/// After the heal, there is an interval with few facts of one kind.
///
/// For example, a cluster may answer its clients although it elects one leader after the other. This property demands an interval
/// without an election:
///
/// ```
/// use std::time::Duration;
/// use sim::{LivenessProperty, Steady};
///
/// let elections = Steady::new("elected", 0, |case| Duration::from_millis(10 * case.knobs["election_timeout_ms"]));
/// let property = LivenessProperty::new("steady_elections", Duration::from_secs(60), elections);
/// ```
#[derive(Clone, Copy, Debug)]
pub struct Steady {
    label: &'static str,
    count_max: u64,
    interval_of: fn(&Case) -> Duration,
    interval: Duration,
    /// The start of the current interval. `None` before the heal.
    since: Option<Time>,
    count: u64,
    is_met: bool,
}

impl Steady {
    /// The intervals follow one another from the heal on. Demands one with at most `count_max` facts of this label. The length of the interval may depend on the case. Zero
    /// demands nothing.
    pub fn new(label: &'static str, count_max: u64, interval_of: fn(&Case) -> Duration) -> Steady {
        Steady { label, count_max, interval_of, interval: Duration::ZERO, since: None, count: 0, is_met: false }
    }

    /// Ends the current interval at this time, if it is long enough.
    fn end_interval(&mut self, now: Time) {
        if self.since.is_some_and(|since| now - since >= self.interval) {
            self.is_met = self.is_met || self.count <= self.count_max;
            (self.since, self.count) = (Some(now), 0);
        }
    }
}

impl<P: Protocol> Liveness<P> for Steady {
    fn begin(&mut self, case: &Case) {
        self.interval = (self.interval_of)(case);
    }

    #[inline]
    fn observe(&mut self, observed: &Observed<'_, P>) {
        match observed.what {
            Event::Plan(PlanEvent::Healed { .. }) => (self.since, self.count) = (Some(observed.time), 0),
            Event::Plan(PlanEvent::Demanded) => self.end_interval(observed.time),
            Event::Fact(fact) if self.since.is_some() && fact.label() == self.label => self.count += 1,
            _ => {}
        }
    }

    fn interval(&self) -> Option<Duration> {
        Some(self.interval)
    }

    fn met(&self) -> bool {
        self.is_met || self.interval.is_zero()
    }

    fn missing(&self) -> String {
        let Steady { label, count_max, interval, .. } = self;
        format!("every interval of {interval:?} had more than {count_max} facts `{label}`")
    }

    fn share_state(&self, shared: &mut Shared) {
        shared.counted_labels.insert(self.label);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        End, Expansion, Faults, Hex, Idle, Io, Knob, LivenessProperty, NodeId, Payload, Process, Refusal, RunOptions,
        Spec, StaticMajority, System,
    };

    struct Restless;

    impl Protocol for Restless {
        type Message = Nothing;
        type Fact = Elected;
        type Operation = ();
        type Reply = ();
    }

    #[derive(Clone, Debug, Hash)]
    enum Nothing {}

    impl Payload for Nothing {}

    #[derive(Clone, Debug, Hash)]
    struct Elected;

    impl Fact for Elected {
        fn label(&self) -> &'static str {
            "elected"
        }
    }

    /// A node with an election every 100 ms, until a time in its knob.
    struct Node {
        next: Option<Time>,
    }

    impl Process for Node {
        type Protocol = Restless;

        fn boot(io: &mut Io<'_, Restless>) -> Result<Node, Refusal> {
            Ok(Node { next: Some(io.now()) })
        }

        fn on_message(&mut self, _: NodeId, message: Nothing, _: &mut Io<'_, Restless>) {
            match message {}
        }

        fn on_deadline(&mut self, io: &mut Io<'_, Restless>) {
            io.fact(Elected);
            let next = io.now() + Duration::from_millis(100);
            self.next = (next.as_nanos() < io.knob("restless_ms") * 1_000_000).then_some(next);
        }

        fn next_deadline(&self) -> Option<Time> {
            self.next
        }
    }

    /// Runs for a second until the heal, and demands an interval of a second without an election within 10 s.
    fn run(restless_ms: u64) -> (Time, End) {
        let second = Duration::from_secs(1);
        let knobs = vec![Knob::linear("restless_ms", restless_ms..=restless_ms)];
        let (safety, faults) = (second..=second, Faults::none());
        let spec = Spec { nodes: 1..=1, clients: 0..=0, safety, faults, knobs, ..Spec::new("restless") };
        let steady = Steady::new("elected", 0, |_| Duration::from_secs(1));
        let checks = LivenessProperty::new("steady_elections", 10 * second, steady);
        let system = System::<(Node, Idle<Restless>, _, _)> { spec, checks, survival: StaticMajority };
        let case = system.spec.expand(Hex(1), &Expansion::default());
        let outcome = system.run(&case, &mut RunOptions::default()).expect("the case fits");
        (outcome.time, outcome.end)
    }

    #[test]
    fn quiet_interval_ends_the_run() {
        assert_eq!(run(0), (Time::from_nanos(2_000_000_000), End::Passed));
        assert_eq!(run(4_500), (Time::from_nanos(6_000_000_000), End::Passed));
    }

    #[test]
    fn elections_without_end_are_refused() {
        let (_, End::Failed(violation)) = run(u64::MAX / 1_000_000) else { panic!("expected a failure") };
        assert_eq!(violation.signature, "restless::steady_elections");
        let expected = "every interval of 1s had more than 0 facts `elected` within 10s of the heal";
        assert_eq!(violation.message(), expected);
    }
}
