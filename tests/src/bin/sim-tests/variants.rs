//! The command line with variants of the canary:
//!
//! - `variants then …`: an earlier version
//! - `variants now …`: a later version with unrelated changes (a knob, a fault kind, and a random draw at each boot)
//! - `variants theirs …`: third-party code without an expected failure
//! - `variants check`: the same under `check()`
//! - `variants strict …`: third-party code with a second property, `canary::nobody_leads`, that no run keeps
//! - `variants ignore`: the same under `check()`, with both properties ignored

use std::env;
use std::process::ExitCode;

use raft_ring_scenarios::canary::{self, Election, Message, Voter};
use sim::{Checker, Fact, FaultKind, Flaw, Io, Judgement, NodeId, Observed, Process, Refusal, Time};

pub(super) fn main() -> ExitCode {
    let mut arguments = env::args_os().skip(1);
    let theirs = || canary::scenario().must_fail(None).build();
    let strict = || canary::scenario().must_fail(None).checker("nobody_leads", NobodyLeads);
    let scenario = match arguments.next().as_ref().and_then(|which| which.to_str()) {
        Some("then") => canary::scenario().without(FaultKind::Pause).build(),
        Some("now") => canary::scenario_on::<Colourful>().knob("colour", 1..=7).build(),
        Some("theirs") => theirs(),
        Some("check") => {
            theirs().check();
            return ExitCode::SUCCESS;
        }
        Some("strict") => strict().build(),
        Some("ignore") => {
            strict().ignore_property("nobody_leads").ignore_property("canary::election_safety").check();
            return ExitCode::SUCCESS;
        }
        _ => panic!("expected `then`, `now`, `theirs`, `check`, `strict` or `ignore`"),
    };
    campaign::cli::main("variants", &[scenario], arguments)
}

/// A voter with an additional random draw at each boot.
struct Colourful(Voter);

impl Process for Colourful {
    type Protocol = Election;

    fn boot(io: &mut Io<'_, Election>) -> Result<Colourful, Refusal> {
        io.draw("colour");
        Voter::boot(io).map(Colourful)
    }

    fn on_message(&mut self, from: NodeId, message: Message, io: &mut Io<'_, Election>) {
        self.0.on_message(from, message, io);
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Election>) {
        self.0.on_deadline(io);
    }

    fn next_deadline(&self) -> Option<Time> {
        self.0.next_deadline()
    }
}

/// Refuses every leader.
#[derive(Clone)]
struct NobodyLeads;

impl Checker<Election> for NobodyLeads {
    fn observe(&mut self, observed: &Observed<'_, Election>) -> Judgement {
        let elected = observed.fact().is_some_and(|fact| fact.label() == "elected");
        Judgement::holds_if(!elected, || Flaw {
            explanation: format!("{} leads", observed.node),
            witnesses: vec![observed.witness(0)],
        })
    }
}
