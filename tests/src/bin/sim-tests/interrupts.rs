//! The command line with a canary that interrupts its own process in a given run, like Ctrl-C: `interrupts RUN …`.
//! `SIGNALS` lists other signals to send. With `HANGS`, the call that sends them never returns.

use std::env;
use std::process::{self, Command, ExitCode};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;
use std::time::Duration;

use raft_ring_scenarios::canary::{self, Election};
use sim::{Case, Damage, NodeId, Permission, Recoverable, StaticMajority, Strike, Survival};

pub(super) fn main() -> ExitCode {
    let mut arguments = env::args_os().skip(1);
    let at = arguments.next().and_then(|run| run.to_str()?.parse().ok()).expect("the number of a run");
    let scenario = canary::scenario().survival(Interrupting { at, runs: Arc::default() }).build();
    campaign::cli::main("sim-tests", &[scenario], arguments)
}

/// Slows down the runs after the signal. Otherwise the command could end before it handles the signal.
#[expect(clippy::disallowed_methods, reason = "the delay does not change the result of a run")]
fn delay() {
    thread::sleep(Duration::from_millis(20));
}

/// The default budget. It also counts the runs, and interrupts the process in one of them.
#[derive(Clone)]
struct Interrupting {
    at: u64,
    runs: Arc<AtomicU64>,
}

impl Survival<Election> for Interrupting {
    fn begin(&mut self, _: &Case) {
        let run = self.runs.fetch_add(1, Ordering::Relaxed);
        if run == self.at {
            let script = format!("for signal in ${{SIGNALS:-INT}}; do kill -$signal {}; done", process::id());
            let killed = Command::new("sh").args(["-c", &script]).status();
            assert!(killed.is_ok_and(|status| status.success()), "`kill` failed");
            while env::vars().any(|(name, _)| name == "HANGS") {
                delay();
            }
        }
        if run > self.at {
            delay();
        }
    }

    fn allows(&self, damage: &Damage, strike: &Strike<'_>) -> Permission {
        Survival::<Election>::allows(&StaticMajority, damage, strike)
    }

    fn core(&self, damage: &Damage, draw: u64) -> Vec<NodeId> {
        Survival::<Election>::core(&StaticMajority, damage, draw)
    }

    fn recoverable(&self, damage: &Damage) -> Recoverable {
        Survival::<Election>::recoverable(&StaticMajority, damage)
    }
}
