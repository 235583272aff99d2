//! The run without faults or delays from which a scenario learns its tests, before its command begins.

use std::process;
use std::sync::Arc;

use sim::{Case, HALTED, Outcome, RunContext, RunOptions};

use crate::environment::progress::with_progress;
use crate::environment::{STEP_LIMIT, Watchdog, is_within_limit, within};
use crate::exit::Exit;
use crate::last_lines::LastLines;
use crate::memo::Memo;
use crate::request::RunRequest;
use crate::scenario::Scenario;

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
            context.probe = Some(Arc::clone(&watch.signs.probe));
            let request = RunRequest::edit(&mut context.shared);
            (request.last_lines, request.memo) = (Some(Arc::clone(&last)), memo.cloned());
        };
        let mut options = RunOptions { pulse: Some(&watch.signs.pulse), ..RunOptions::default() };
        let outcome = scenario.run_own(add, case, &mut options);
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
