//! The command line with the scenario `dice`. The variable `BUGS` lists its bugs, such as `one two`. Each fails in one seed of 100, and `boot` in all.
//! So does `noise`, with markup and up to 5 MB of text. `DICE` renames the scenario, and `YEARS` sets its length.
//! `KEEP_GOING` makes it keep going. Without arguments, it runs `check()`.

use std::env;
use std::process::ExitCode;
use std::time::Duration;

use effort::effort;
use raft_ring_scenarios::canary::{Election, Message};
use sim::{Faults, Io, NodeId, Process, Refusal, Time};

#[expect(clippy::disallowed_methods, reason = "the variables stand for changes of the code")]
pub(super) fn main() -> ExitCode {
    let name = env::var("DICE").unwrap_or("dice".to_owned());
    let years = env::var("YEARS").map(|years| Duration::from_secs(365 * 86_400) * years.parse().expect("a number"));
    let length = years.unwrap_or(Duration::from_millis(10));
    let scenario = campaign::scenario::<Thrower>(&name).nodes(1..=1).faults(Faults::none()).safety(length..=length);
    let scenario = scenario.keep_going(env::var("KEEP_GOING").is_ok());
    if env::args_os().len() == 1 {
        scenario.check();
        return ExitCode::SUCCESS;
    }
    campaign::cli::main("dice", &[scenario.build()], env::args_os().skip(1))
}

struct Thrower;

impl Process for Thrower {
    type Protocol = Election;

    #[expect(clippy::disallowed_methods, reason = "the variable stands for a change of the code")]
    fn boot(io: &mut Io<'_, Election>) -> Result<Thrower, Refusal> {
        let bugs = env::var("BUGS").unwrap_or_default();
        assert!(!bugs.contains("boot"), "the die showed boot");
        assert!(
            !bugs.contains("noise"),
            "{}\n{}the cause",
            tests::MARKUP,
            "<&\"\x01> long\n".repeat(effort(100_000, 500_000))
        );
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
