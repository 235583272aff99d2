//! The scenario `choices`: the command line, or `check()` without arguments.
//!
//! With `BUG`, a node panics at SIGTERM if the choice `split` is on. `DEAF` makes it ignore the signal. `OFF` names a choice to turn off.

use std::env;
use std::process::ExitCode;
use std::time::Duration;

use raft_ring_scenarios::canary::{Election, Message};
use sim::knobs::SPLIT_PPM;
use sim::{FaultKind, Io, NodeId, Process, Refusal, SIGCONT_PPM, SIGTERM_PPM, Signal, Time};

#[expect(clippy::disallowed_methods, reason = "the variables stand for changes of the code")]
fn variable(name: &str) -> Option<String> {
    env::var(name).ok()
}

pub(super) fn main() -> ExitCode {
    let mut scenario = campaign::scenario::<Server>("choices").without(FaultKind::ClockRate);
    for choice in [SIGTERM_PPM, SIGCONT_PPM, SPLIT_PPM] {
        scenario = scenario.knob(choice, 0..=1_000_000);
    }
    if let Some(choice) = variable("OFF") {
        scenario = scenario.knob(&choice, 0..=0);
    }
    if env::args_os().len() == 1 {
        scenario.check();
        return ExitCode::SUCCESS;
    }
    campaign::cli::main("choices", &[scenario.build()], env::args_os().skip(1))
}

struct Server {
    greets_at: Time,
}

impl Process for Server {
    type Protocol = Election;

    fn boot(io: &mut Io<'_, Election>) -> Result<Server, Refusal> {
        io.count(SPLIT_PPM, u64::from(io.knob(SPLIT_PPM) > 0));
        for call in ["pidfd_open", "io_uring_setup"] {
            io.count(sim::interned(&format!("{}{call}", sim::ABSENT_PREFIX)), 1);
        }
        Ok(Server { greets_at: Time::ZERO })
    }

    fn on_signal(&mut self, signal: Signal, io: &mut Io<'_, Election>) {
        if signal == Signal::Terminate && variable("DEAF").is_none() {
            assert!(variable("BUG").is_none() || io.knob(SPLIT_PPM) == 0, "half a request");
            io.stop("done");
        }
    }

    fn on_message(&mut self, _: NodeId, _: Message, _: &mut Io<'_, Election>) {}

    fn on_deadline(&mut self, io: &mut Io<'_, Election>) {
        self.greets_at = io.now() + Duration::from_secs(1);
        io.send(io.nodes()[0], Message::Ask(0));
    }

    fn next_deadline(&self) -> Option<Time> {
        Some(self.greets_at)
    }
}
