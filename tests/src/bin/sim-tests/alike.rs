//! The command line with the scenario `alike`, which prints `run SEED` to stdout for each run. Each seed fails with the same symptom and
//! another proof, unless `SOUND` is set.
//!
//! `ENDLESS=N` makes one seed of N take hours, `KILL=N` kills the process in run N, and `EXECUTABLES` gives it the reports of executables.
//! `SIGNAL=N` sends `SIGTERM` in run N, from which on each run takes hours. The seed `WAITS` passes, once two other runs have begun.
#![expect(clippy::disallowed_methods, reason = "variables stand for changes of the code, and runs must take real time")]

use std::env;
use std::process::{self, Command, ExitCode};
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;
use std::time::Duration;

use raft_ring_scenarios::canary::{Election, Message};
use sim::{Case, Checker, Event, Faults, Flaw, Io, Judgement, NodeId, Observed, PlanEvent, Process, Refusal, Time};

const LENGTH: Duration = Duration::from_secs(3_600);
const STEP: Duration = Duration::from_millis(5);

static RUNS: AtomicU64 = AtomicU64::new(0);

pub(super) fn main() -> ExitCode {
    let scenario = campaign::scenario::<Sleeper>("alike").nodes(2..=2).faults(Faults::none()).safety(LENGTH..=LENGTH);
    let scenario =
        scenario.with_executables(variable("EXECUTABLES").is_some()).checker("linearizability", Reader::default());
    campaign::cli::main("alike", &[scenario.build()], env::args_os().skip(1))
}

fn variable(name: &str) -> Option<u64> {
    env::var(name).ok().map(|value| value.parse().expect("a number"))
}

/// In an endless seed, each step of n2 takes real time.
struct Sleeper {
    wakes_at: Option<Time>,
}

impl Process for Sleeper {
    type Protocol = Election;

    fn boot(io: &mut Io<'_, Election>) -> Result<Sleeper, Refusal> {
        let is_endless = variable("ENDLESS").is_some_and(|seeds| io.draw("endless").is_multiple_of(seeds))
            || variable("SIGNAL").is_some_and(|run| RUNS.load(Ordering::Relaxed) >= run);
        io.note("booted");
        Ok(Sleeper { wakes_at: (is_endless && io.id() == NodeId::node(2)).then_some(Time::ZERO + STEP) })
    }

    fn on_message(&mut self, _: NodeId, _: Message, _: &mut Io<'_, Election>) {}

    fn on_deadline(&mut self, io: &mut Io<'_, Election>) {
        thread::sleep(STEP);
        self.wakes_at = Some(io.now() + STEP);
    }

    fn next_deadline(&self) -> Option<Time> {
        self.wakes_at
    }
}

/// Fails at the heal.
#[derive(Clone, Default)]
struct Reader {
    proof: String,
    waits: bool,
}

impl Checker<Election> for Reader {
    fn begin(&mut self, case: &Case) {
        let run = RUNS.fetch_add(1, Ordering::Relaxed) + 1;
        for (name, signal) in [("KILL", "KILL"), ("SIGNAL", "TERM")] {
            if variable(name) == Some(run) {
                Command::new("sh")
                    .args(["-c", &format!("kill -{signal} {}", process::id())])
                    .status()
                    .expect("a shell");
            }
        }
        self.waits = variable("WAITS") == Some(case.seed.0);
        while self.waits && RUNS.load(Ordering::Relaxed) < 3 {
            thread::sleep(STEP);
        }
        println!("run {}", case.seed);
        self.proof = case.seed.0.to_le_bytes().map(|byte| char::from(b'g' + byte % 20)).into_iter().collect();
    }

    fn observe(&mut self, observed: &Observed<'_, Election>) -> Judgement {
        let fails = matches!(observed.what, Event::Plan(PlanEvent::Healed { .. }))
            && variable("SOUND").is_none()
            && !self.waits;
        let explanation = || format!("a read saw nothing, but {} was written", self.proof);
        Judgement::holds_if(!fails, || Flaw { explanation: explanation(), witnesses: Vec::new() })
    }
}
