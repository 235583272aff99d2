//! The scenario `figures`: the command line, or `check()` without arguments. Its state machine reports the labels of hosted programs.
//!
//! Each variable of [`FIGURES`] is a range such as `1-9`, from which a seed draws the value of a label. `OPERATIONS` is the number
//! of operations. With `BUG`, the node panics.

use std::env;
use std::process::ExitCode;
use std::time::Duration;

use campaign::HealthCheck;
use raft_ring_scenarios::canary::Message;
use sim::knobs::TIMER_SLACK_NS;
use sim::{Faults, Io, NoFact, NodeId, Process, Protocol, Refusal, Time};

/// Stands for the field of the outcome, which only the engine fills.
const OUTAGE_NS: &str = "outage_ns";

const FIGURES: [(&str, &str); 6] = [
    ("RESTARTS", sim::RESTARTS),
    ("OUTAGE", OUTAGE_NS),
    ("ATTEMPTS", sim::CLIENT_ATTEMPTS),
    ("CONTACTS", sim::CLIENT_CONTACTS),
    ("UNANSWERED", sim::UNANSWERED),
    ("SLACK", TIMER_SLACK_NS),
];

#[expect(clippy::disallowed_methods, reason = "the variables stand for different programs")]
fn variable(name: &str) -> Option<String> {
    env::var(name).ok()
}

pub(super) fn main() -> ExitCode {
    let operations = variable("OPERATIONS").map_or(0, |count| count.parse().expect("a number"));
    let mut scenario = campaign::scenario::<Reporter>("figures")
        .nodes(1..=1)
        .clients::<Reporter>(1..=1)
        .operations(operations..=operations)
        .faults(Faults::none())
        .allow(HealthCheck::NothingHappened);
    for (name, _) in FIGURES {
        let Some(range) = variable(name) else { continue };
        let (low, high) = range.split_once('-').unwrap_or((&range, &range));
        scenario = scenario.knob(name, low.parse().expect("a number")..=high.parse().expect("a number"));
    }
    let scenario = campaign::settled_by(scenario.build(), |outcome| {
        outcome.longest_outage = outcome.reached.remove(OUTAGE_NS).map(Duration::from_nanos);
    });
    if env::args_os().len() == 1 {
        scenario.check();
        return ExitCode::SUCCESS;
    }
    campaign::cli::main("figures", &[scenario], env::args_os().skip(1))
}

/// As the node it reports the figures. As the client it answers its own operations.
struct Reporter;

impl Protocol for Reporter {
    type Message = Message;
    type Fact = NoFact;
    type Operation = ();
    type Reply = ();
}

impl Process for Reporter {
    type Protocol = Reporter;

    fn boot(io: &mut Io<'_, Reporter>) -> Result<Reporter, Refusal> {
        if io.id() == NodeId::client(1) {
            while let Some(operation) = io.next_operation() {
                io.invoke(operation, ());
                io.respond(operation, ());
            }
            return Ok(Reporter);
        }
        for (name, label) in FIGURES {
            let Some(value) = io.find_knob(name) else { continue };
            // A count of 0 alone would leave the label out.
            io.declare_goal(label);
            io.count(label, value);
        }
        assert!(variable("BUG").is_none(), "the address is in use");
        Ok(Reporter)
    }

    fn on_message(&mut self, _: NodeId, _: Message, _: &mut Io<'_, Reporter>) {}

    fn on_deadline(&mut self, _: &mut Io<'_, Reporter>) {}

    fn next_deadline(&self) -> Option<Time> {
        None
    }
}
