//! Given seeds for other test tools, such as proptest and insta. Nothing here reads or writes a stored case.

use std::fmt;
use std::sync::atomic::AtomicBool;

use sim::{Case, End, Expansion, FileNames, Hex, Outcome, Record};

use crate::environment::{STEP_LIMIT, Settings, Watchdog};
use crate::inert::inert;
use crate::pipeline::{Unfit, catches_panics};
use crate::run::needs::Needs;
use crate::run::shrinking::ShrinkLimits;
use crate::run::{Failure, Runs};
use crate::scenario::Scenario;
use crate::story::{FailureReport, ReplayCommand};
use crate::text::plain;

/// The run of one seed, from [`Scenario::run_seed`].
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct SeedRun {
    /// What the seed has expanded to.
    pub case: Case,
    /// The verdict, the digest and the counts.
    pub outcome: Outcome,
    /// All events.
    pub records: Vec<Record>,
}

/// The error of [`Scenario::try_check`]. Both `Display` and `Debug` print its report.
#[derive(Clone)]
pub struct CheckError {
    report: String,
    failure: Option<Box<Failure>>,
}

impl Scenario {
    /// Runs one seed, and returns the run, whether it has passed or not. No variable changes it, and it stores nothing.
    ///
    /// # Panics
    /// If the run has no verdict, for example because a hosted program needs something that is not simulated.
    #[track_caller]
    pub fn run_seed(&self, seed: u64) -> SeedRun {
        if let Some(reason) = self.refusal {
            panic!("sim: {}: {reason}", self.name());
        }
        let case = self.spec().expand(Hex(seed), &Expansion::default());
        let watchdog = Watchdog::new(STEP_LIMIT);
        let runs = Runs::new(self, &watchdog);
        match runs.run_recorded(&case) {
            Ok((outcome, records)) => SeedRun { case, outcome, records },
            Err(error) => panic!("sim: {}  seed {}: {}", self.name(), case.seed, inert(&error.to_string())),
        }
    }

    /// Runs these seeds, and returns the first failure after shrinking it.
    ///
    /// Unlike [`check`](Self::check), it neither runs nor stores cases, and draws no seeds. So equal calls have equal verdicts, which
    /// proptest needs to shrink its input. It does not judge coverage goals, health checks or an expected failure.
    ///
    /// # Errors
    /// If a seed violates a property or has no verdict, or if there is no seed. Also if a test builds a linked program again, and its
    /// closures capture values: the nodes would not see the new ones.
    pub fn try_check(&self, seeds: impl IntoIterator<Item = u64>) -> Result<(), CheckError> {
        self.try_seeds(&mut seeds.into_iter())
    }

    fn try_seeds(&self, seeds: &mut dyn Iterator<Item = u64>) -> Result<(), CheckError> {
        if let Some(reason) = self.refusal {
            return Err(CheckError::without_failure(format_args!("{}: {reason}", self.name())));
        }
        catches_panics().and_then(|()| Unfit::if_oversize(self)).map_err(CheckError::without_failure)?;
        let watchdog = Watchdog::new(STEP_LIMIT);
        let runs = Runs::new(self, &watchdog);
        let mut seeds = seeds.peekable();
        if seeds.peek().is_none() {
            return Err(CheckError::without_failure(format_args!("{}: expected at least one seed", self.name())));
        }
        seeds.try_for_each(|seed| try_seed(&runs, seed))
    }
}

fn try_seed(runs: &Runs<'_>, seed: u64) -> Result<(), CheckError> {
    let (scenario, seed) = (runs.scenario, Hex(seed));
    let case = scenario.spec().expand(seed, &Expansion::default());
    let name = scenario.name();
    let outcome =
        runs.run(&case).map_err(|error| CheckError::without_failure(format_args!("{name}  seed {seed}: {error}")))?;
    if let End::Undecided(reason) = &outcome.end {
        return Err(CheckError::without_failure(format_args!("UNDECIDED {name}  seed {seed}: {reason}")));
    }
    let failure = Failure::of(scenario, &case.into(), &outcome).filter(|failure| failure.accepted.is_none());
    let Some(failure) = failure.map(|failure| failure.confirmed(runs)) else { return Ok(()) };
    let (failure, tried) = match ShrinkLimits::of_test(&Settings::from_env_or_default()) {
        Some(limits) => limits.shrink(runs, failure, &AtomicBool::new(false)),
        None => (failure, None),
    };
    let needs = Needs::of(runs, &failure, tried.as_ref());
    let replay = ReplayCommand::Other(format!("try_check([{seed}])"));
    let report = FailureReport::after_shrinking(runs, &failure, tried, None, &replay).with_needs(needs.as_ref());
    Err(CheckError { report: inert(&report.to_string()), failure: Some(Box::new(failure)) })
}

impl SeedRun {
    /// Returns the trace, as `SIM_TRACE=1` prints it. It has no real time, so the same code and seed give the same text.
    pub fn trace(&self) -> String {
        trace_of(&self.records)
    }
}

/// Returns one line for each record.
pub(super) fn trace_of(records: &[Record]) -> String {
    let mut names = FileNames::default();
    records.iter().map(|record| plain(&names.line(record)) + "\n").collect()
}

impl CheckError {
    /// Returns the shrunk failure, or `None` if the seed has no verdict.
    pub fn failure(&self) -> Option<&Failure> {
        self.failure.as_deref()
    }

    fn without_failure(reason: impl fmt::Display) -> CheckError {
        CheckError { report: inert(&format!("sim: {reason}")), failure: None }
    }
}

impl fmt::Display for CheckError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.report)
    }
}

/// `unwrap` and a test that returns a `Result` print this form, after text of their own.
impl fmt::Debug for CheckError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "\n{}", self.report)
    }
}

impl std::error::Error for CheckError {}
