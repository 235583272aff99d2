//! The command line with a node whose core logs with the crates `log`, `tracing` and `slog`. The core does not know the
//! simulator.

use std::env;
use std::process::ExitCode;
use std::time::Duration;

use adapters::logs;
use sim::{Faults, Io, NoFact, NodeId, Payload, Process, Protocol, Refusal, Time};

pub(super) fn main() -> ExitCode {
    logs::install_log();
    logs::install_tracing();
    let scenario = campaign::scenario::<Node>("loggers")
        .nodes(1..=1)
        .safety(Duration::from_millis(35)..=Duration::from_millis(35))
        .faults(Faults::none());
    campaign::cli::main("loggers", &[scenario.build()], env::args_os().skip(1))
}

mod core {
    pub struct Core {
        pub rounds: u64,
        pub logger: slog::Logger,
    }

    impl Core {
        pub fn advance(&mut self) {
            self.rounds += 1;
            let round = self.rounds;
            log::info!("log in round {round}");
            tracing::info!(round, "tracing");
            slog::info!(self.logger, "slog"; "round" => round);
        }
    }
}

struct Silent;

impl Protocol for Silent {
    type Message = Nothing;
    type Fact = NoFact;
    type Operation = ();
    type Reply = ();
}

#[derive(Clone, Debug, Hash)]
struct Nothing;

impl Payload for Nothing {}

/// Advances its core every 10 ms.
struct Node(core::Core);

impl Process for Node {
    type Protocol = Silent;

    fn boot(_: &mut Io<'_, Silent>) -> Result<Node, Refusal> {
        Ok(Node(core::Core { rounds: 0, logger: logs::slog_logger() }))
    }

    fn on_message(&mut self, _: NodeId, _: Nothing, _: &mut Io<'_, Silent>) {}

    fn on_deadline(&mut self, _: &mut Io<'_, Silent>) {
        self.0.advance();
    }

    fn next_deadline(&self) -> Option<Time> {
        Some(Time::from_duration(Duration::from_millis(10 * (self.0.rounds + 1))))
    }
}
