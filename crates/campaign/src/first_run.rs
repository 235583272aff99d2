//! The run without faults or delays from which a scenario learns its tests, before its command begins.

use std::collections::VecDeque;
use std::process;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use sim::{Case, HALTED, Outcome, RunContext, RunOptions};

use crate::environment::progress::with_progress;
use crate::environment::{STEP_LIMIT, Watchdog, is_within_limit, within};
use crate::exit::Exit;
use crate::logs::plain;
use crate::memo::Memo;
use crate::scenario::Scenario;

/// The end of the output that a user sees.
const LINES_MAX: usize = 15;

/// The constant of a first run in which the test command leaves the end of its output.
#[derive(Default)]
pub struct LastLines(Mutex<VecDeque<String>>);

impl LastLines {
    /// Takes a line of the command, unless it is empty.
    pub fn push(&self, line: &str) {
        if line.is_empty() {
            return;
        }
        let mut lines = self.lines();
        if lines.len() == LINES_MAX {
            lines.pop_front();
        }
        lines.push_back(line.to_owned());
    }

    fn print(&self, scenario: &str, reason: &str) {
        eprintln!("sim: UNDECIDED {scenario}: the first run, without faults or delays, was {reason}");
        let lines = self.lines();
        match lines.is_empty() {
            true => eprintln!("  the tests have printed no line"),
            false => eprintln!("  the output of the tests ends with:"),
        }
        lines.iter().for_each(|line| eprintln!("  | {}", plain(line)));
        eprintln!("  if the run is only slow, give it more time with --seed-time");
    }

    fn lines(&self) -> MutexGuard<'_, VecDeque<String>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Runs a case of this scenario within the limits of the command, and prints its `progress` from time to time.
///
/// At a limit, it prints the last lines. No other run can be judged without this one, so the process ends as undecided, unless only a
/// stored case has asked for the scenario.
pub fn first_run(
    scenario: &Scenario,
    case: &Case,
    memo: Option<&Memo>,
    progress: impl Fn() -> String + Send,
) -> Outcome {
    let (watchdog, last) = (Watchdog::new(STEP_LIMIT), Arc::<LastLines>::default());
    let mut ended = None;
    let run = || {
        let watch = watchdog.watch(&case.scenario, case.seed);
        let add = |context: &mut RunContext| {
            context.insert(Arc::clone(&watch.signs.probe));
            context.insert(Arc::clone(&last));
            memo.iter().for_each(|memo| memo.add_to(context));
        };
        let mut options = RunOptions { pulse: Some(&watch.signs.pulse), ..RunOptions::default() };
        let outcome =
            scenario.run_with_constants(add, case, &mut options, None).expect("the case is the scenario's own");
        if outcome.violation().is_some_and(|violation| violation.signature == HALTED) {
            watch.halted();
        }
        ended = Some(outcome);
    };
    if let Some(abandoned) = with_progress(progress, || within(|_| false, run)).err().filter(|it| !it.is_interrupted) {
        last.print(&case.scenario, &abandoned.reason);
        if !is_within_limit() {
            process::exit(Exit::Undecided as i32);
        }
    }
    ended.expect("an abandoned run has an outcome too")
}
