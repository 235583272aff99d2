//! Runs a project's own test suite, and judges its tests. Each *pass* runs the whole suite, in a boot of its own.
//!
//! A run only records what the tests did. After its end, control runs decide why a test has failed.
//!
//! | module | holds |
//! |---|---|
//! | `runner` | the supervisor: the order of the passes |
//! | `early_end` | ends a variant as soon as its fault can show nothing more |
//! | `log` | the record of the passes, calls and faults of a run |
//! | `requests` | the requests of a pass, and their results |
//! | `results` | the results of the tests, from the output of a runner |
//! | `trial` | the passes without faults |
//! | `plan` | the times of the passes in a fresh seed |
//! | `judge` | makes each run, and applies the verdict to its outcome |
//! | `examination` | the verdict on the tests of a run |
//! | `recovery` | the verdict on a suite that keeps failing after the heal |
//! | `controls` | the one change that each control run makes |
//! | `interceptor` | breaks and delays the suite's requests in a control run |
//! | `incident` | the key and the sentence of a finding |

mod controls;
mod early_end;
mod examination;
mod incident;
mod interceptor;
mod judge;
mod log;
mod plan;
mod recovery;
mod requests;
mod results;
mod runner;
mod trial;

use std::sync::Arc;
use std::time::Duration;

use campaign::refuse_mistake;
use programs::context::{ProgramContext, call_ordinals};
use programs::host::supervisor::{Supervisor, SupervisorAction};
use programs::launch::setup::Setup;
use programs::supervision::reported::state;
use programs::vocabulary::Vocabulary;
use sim::Io;

pub(crate) use self::judge::with_judge;
pub(crate) use self::log::SharedPasses;
pub(crate) use self::plan::plan;
pub(super) use self::results::{FIRST_TRY, STARTS, TestCount, ctest_result, install_plugins, test_point};
pub(crate) use self::trial::Baselines;
use super::progress::{self, ClientStage, PollingStage, of_client};
use super::view;
use crate::model::ScenarioDescription;
use crate::model::suite::baseline::Baseline;
use crate::model::suite::{Exchange, SharedTrial, Status, Suite, Trial};

/// The label of the facts about passes.
pub(crate) const SUITE_FACT: &str = "suite";

/// Counts the passes that begin before the heal.
const STARTED: &str = "suite_started";

/// The pause after the first failed pass since the heal. It grows, because each pass costs much CPU time.
const RETRY: Duration = Duration::from_secs(1);

pub(super) fn boot(
    description: &Arc<ScenarioDescription>,
    suite: &Suite,
    place: &ProgramContext,
    io: &Io<'_, Vocabulary>,
) -> (Setup, Option<Box<dyn Supervisor>>) {
    // Only the first boot has calls.
    of_client(io, |machine| {
        machine.agenda.ordinals.extend(call_ordinals(place));
        machine.stage = machine.stage.max(ClientStage::Working);
    });
    progress::with(io, |progress| progress.has_answer = true);
    let waits = || PollingStage::Missing(format!("the suite on {} did not end", io.id()));
    of_client(io, |machine| _ = machine.polling.get_or_insert_with(waits));
    let (supervisor, is_pass) = runner::boot(description, io);
    let place = view::of_operator(place, io);
    let command = &suite.command;
    let mut setup = command.install(Setup::new(), &place);
    if is_pass {
        setup = command.launch(setup, &place);
    }
    // Only the first boot installs files, and it is no pass.
    (results::with_plugins(setup, command, &place), Some(supervisor))
}

/// Restarts the machine for a pass.
fn start(io: &mut Io<'_, Vocabulary>) -> Option<SupervisorAction> {
    io.count(STARTED, (!io.is_healed()).into());
    // The usual delay of a restart is longer than most suites, so the pass would miss its fault.
    sim::delay_restart(io, Duration::ZERO);
    Some(SupervisorAction::Restart("the suite starts".into()))
}

/// Lets the run end without a further pass.
fn finish(reason: &str, io: &mut Io<'_, Vocabulary>) {
    state(SUITE_FACT, 0, format_args!("ran the suite, which {reason}"), io);
    of_client(io, |machine| machine.stage = ClientStage::Done);
}

/// Describes a result, as the beginning of a sentence.
fn describe(Exchange { text, status, .. }: &Exchange) -> String {
    match status {
        Status::Http(code) => format!("`{text}` got {code}, and "),
        Status::Done | Status::Error => format!("`{text}` got an unusual response, and "),
        Status::Missing | Status::Closed => format!("`{text}` got no response, and "),
    }
}

/// Returns what the suite does without faults, or ends the run if it fails then.
fn result_of(suite: &Suite, trial: &SharedTrial) -> Arc<Baseline> {
    match trial.get() {
        Trial::Passed(result) => result,
        Trial::Failed(failure, output) => refuse(suite, trial, &failure, output),
        Trial::Open => unreachable!("the trial of a suite comes before its first run"),
    }
}

/// Ends a run whose suite does not pass without faults.
fn refuse(suite: &Suite, trial: &SharedTrial, failure: &str, output: Vec<String>) -> ! {
    let is_local = output.iter().any(|line| line.contains("localhost") || line.contains("127.0.0.1"));
    let hint = if is_local {
        "; on localhost, the suite finds only the ports that a service publishes, or on which a node listens for other machines"
    } else {
        ""
    };
    trial.set(Trial::Failed(failure.to_owned(), output));
    refuse_mistake(&format!("{}: expected a suite that passes without faults, but it {failure}{hint}", suite.key))
}
