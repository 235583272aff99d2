//! The command line with the scenario `dice`. The variable `BUGS` lists its bugs, such as `one two`. Each fails in one seed of 100, and `boot` in all.

use std::env;
use std::process::ExitCode;
use std::time::Duration;

use scenarios::canary::{Election, Message};
use sim::{Faults, Io, NodeId, Process, Refusal, Time};

fn main() -> ExitCode {
    let short = Duration::from_millis(10);
    let scenario = campaign::scenario::<Thrower>("dice").nodes(1..=1).faults(Faults::none()).safety(short..=short);
    campaign::cli::main("dice", &[scenario.build()], env::args_os().skip(1))
}

struct Thrower;

impl Process for Thrower {
    type Protocol = Election;

    #[expect(clippy::disallowed_methods, reason = "the variable stands for a change of the code")]
    fn boot(io: &mut Io<'_, Election>) -> Result<Thrower, Refusal> {
        let bugs = env::var("BUGS").unwrap_or_default();
        assert!(!bugs.contains("boot"), "the die showed boot");
        if let Some(face) = ["one", "two", "three"].get((io.draw("face") % 100) as usize) {
            assert!(!bugs.contains(face), "the die showed {face}");
        }
        Ok(Thrower)
    }

    fn on_message(&mut self, _: NodeId, _: Message, _: &mut Io<'_, Election>) {}

    fn on_deadline(&mut self, _: &mut Io<'_, Election>) {}

    fn next_deadline(&self) -> Option<Time> {
        None
    }
}
