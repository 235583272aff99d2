//! Runs a project's own test suite, and judges its tests. Each *pass* runs the whole suite, in a boot of its own.
//!
//! A run only records what the tests did. After its end, control runs decide why a test has failed.
//!
//! | during a run | holds |
//! |---|---|
//! | `plan` | the times of the passes in a fresh seed |
//! | `supervisor` | starts and ends the passes, and records their tests |
//! | `recorder` | records the faults |
//! | `connections` | follows the suite's requests to their results |
//! | `interceptor` | breaks and delays these requests in a control run |
//! | `early_end` | ends a variant as soon as its fault can show nothing more |
//!
//! | the record | holds |
//! |---|---|
//! | `log` | the passes and the faults of a run |
//! | `pass` | one pass, with the result of each test |
//! | `exchange` | a request of the suite, with its result |
//! | `call_kind` | what a request does, by its name |
//! | `trial` | makes the passes without faults |
//! | `baseline` | what the suite does in these |
//! | `traffic` | the requests of all programs in them: which ones only prepare tests, and what a program does after a fault |
//!
//! | after a run | holds |
//! |---|---|
//! | `judge` | makes each run, and applies the verdict to its outcome |
//! | `examination` | the verdict on the tests of a run |
//! | `evidence` | what one run tells about a failed test |
//! | `verdict` | the verdict on that test, from this evidence and from control runs |
//! | `recovery` | the verdict on a suite that keeps failing after the heal |
//! | `controls` | the one change that each control run makes |
//! | `incident` | the key and the sentence of a finding |

mod baseline;
mod call_kind;
mod connections;
mod controls;
mod early_end;
mod evidence;
mod examination;
mod exchange;
mod incident;
mod interceptor;
mod judge;
mod log;
mod pass;
mod plan;
mod recorder;
mod recovery;
mod supervisor;
mod traffic;
mod trial;
mod verdict;

use std::sync::{Arc, LazyLock};
use std::time::Duration;

use programs::host::context::HostContext;
use programs::launch::setup::Setup;
use sim::{NodeId, Shared};

use self::controls::ControlSettings;
use self::incident::SuiteIncident;
pub use self::judge::with_judge;
use self::log::SharedLog;
pub use self::plan::plan;
pub use self::recorder::SuiteRecorder;
pub use self::supervisor::{Surroundings, boot};
pub use self::trial::Baselines;
use self::trial::{SharedTrial, TrialRun, Trials};
use crate::runners::python::{FIRST_TRY, install_plugins};

/// The label of the facts about passes.
pub const SUITE_FACT: &str = "suite";

/// A project's own tests as the load. Its clones share what the [trials](Baselines) find.
#[derive(Clone)]
pub struct Suite {
    key: String,
    machine: NodeId,
    timeout: Duration,
    /// The runs without faults write these results, and all other runs read them.
    trial: Trials,
}

/// A suite's part of the [context](sim::RunContext) of a run.
#[derive(Clone, Default)]
struct SuiteContext {
    /// Receives the passes and the faults. Each run has one, and a judge may bring its own, to read it after the run.
    log: Option<Arc<SharedLog>>,
    /// The baseline that the run goes by.
    baseline: SharedTrial,
    /// Makes the run a trial.
    trial: Option<Arc<TrialRun>>,
    /// Makes the run a control run.
    control: Option<Arc<ControlSettings>>,
    /// Ends the run at an incident.
    incident: Option<Arc<SuiteIncident>>,
}

impl SuiteContext {
    fn of(shared: &Shared) -> &SuiteContext {
        static EMPTY: LazyLock<SuiteContext> = LazyLock::new(SuiteContext::default);
        HostContext::of(shared).annex.get().unwrap_or(&EMPTY)
    }

    fn edit(shared: &mut Shared) -> &mut SuiteContext {
        HostContext::edit(shared).annex.edit()
    }
}

impl Suite {
    /// Describes a suite on the machine of the last client. A pass without faults may take `timeout`. Error messages begin with `key`.
    pub fn new(key: String, machine: NodeId, timeout: Duration) -> Suite {
        Suite { key, machine, timeout, trial: Trials::default() }
    }

    /// The client that runs it.
    pub fn machine(&self) -> NodeId {
        self.machine
    }

    /// The time of a pass without faults, once the trial has passed.
    pub fn duration(&self) -> Option<Duration> {
        Some(self.trial.calm.passed()?.pace.duration)
    }

    /// Whether that pass exchanges no data with a node.
    pub fn is_alone(&self) -> Option<bool> {
        Some(!self.trial.calm.passed()?.first.has_data)
    }

    /// Says what that pass shows that the suite cannot judge.
    pub fn limits(&self) -> Vec<String> {
        self.trial.calm.passed().map(|baseline| baseline.limits()).unwrap_or_default()
    }

    /// The time for the three passes of a trial, with their pauses.
    pub fn time_for_trial(&self) -> Duration {
        4 * self.timeout + Duration::from_secs(60)
    }

    /// The time that its passes may need after the heal.
    pub fn time_after_heal(&self) -> Duration {
        self.trial.calm.passed().map_or(Duration::ZERO, |baseline| baseline.pace.time_after_heal())
    }
}

/// Gives each Python on the suite's machine the plugins that let pytest print TAP. `python_path` is the suite's own `PYTHONPATH`.
pub fn with_plugins(setup: Setup, python_path: Option<String>) -> Setup {
    install_plugins(setup, &[FIRST_TRY], python_path)
}
