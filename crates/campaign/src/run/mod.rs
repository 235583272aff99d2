//! One run of one case, under the watchdog, and its result.

pub mod boots;
pub(crate) mod branches;
pub(crate) mod ext4;
pub(crate) mod failure;
mod incidents;
mod inputs;
pub(crate) mod knobs;
pub(crate) mod needs;
mod part_shrinking;
pub(crate) mod shrinking;

use std::any::Any;
use std::io::{self, Write};
use std::num::NonZeroU64;
use std::panic::{self, AssertUnwindSafe};
use std::sync::Arc;

use sim::file_system::ShowDisk;
use sim::sweep::PointLog;
use sim::{
    Case, CaseError, Finding, HALTED, Mistake, NOT_SIMULATED, Outcome, Record, RunContext, RunOptions, StateLog, Time,
    is_hosted,
};

use self::failure::accepted;
pub use self::failure::{Failure, FailureClass};
pub use self::shrinking::{SHRINK_EVENTS_MAX, SHRINK_TIME, Shrinking};
use crate::environment::{Watchdog, debugger, unless_interrupted};
use crate::errors::{ErrorLog, RunErrors, doubt_spin, first_fault};
use crate::memo::Memo;
use crate::real_inputs::ReadFiles;
use crate::request::RunRequest;
use crate::scenario::Scenario;
use crate::stored::StoredCase;
use crate::triage::SweptFault;

/// Runs cases of one scenario.
#[derive(Clone, Copy)]
pub(crate) struct Runs<'a> {
    pub(crate) scenario: &'a Scenario,
    pub(crate) watchdog: &'a Watchdog,
    /// Each run, and each of its control runs, gets these two in its context.
    memo: Option<&'a Memo>,
    read_files: Option<&'a Arc<ReadFiles>>,
}

/// The reason why a run has no outcome.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum RunError {
    /// The case does not fit the scenario, so it did not run.
    #[error("{0}")]
    Case(CaseError),
    /// The run has shown a mistake in its test.
    #[error("{0}")]
    Mistake(Mistake),
    /// Hosted code made a call that is [not simulated](sim::not_simulated).
    #[error("a limit of the harness, and no bug of the program\n  {}", .0.replace('\n', "\n  "))]
    Limit(String),
    /// The engine or this crate panicked. Panics of hosted code are normal failures.
    #[error("a bug of the harness: {0}")]
    Bug(String),
}

impl RunError {
    /// Whether the user can fix it in the test or the scenario file.
    pub(crate) fn is_mistake(&self) -> bool {
        matches!(self, RunError::Mistake(_))
    }

    fn of_panic(payload: Box<dyn Any + Send>) -> RunError {
        payload.downcast().map_or_else(|other| RunError::Bug(message(other.as_ref())), |it| RunError::Mistake(*it))
    }
}

/// Ends the run at a mistake in its scenario file. The line names the key.
pub fn refuse_mistake(line: &str) -> ! {
    sim::refuse(Mistake::InScenarioFile(line.to_owned()))
}

impl<'a> Runs<'a> {
    pub(crate) fn new(scenario: &'a Scenario, watchdog: &'a Watchdog) -> Runs<'a> {
        Runs { scenario, watchdog, memo: None, read_files: None }
    }

    /// Makes some runs [with a memo](Memo::run).
    pub(crate) fn with_memo<T>(&self, memo: &Memo, mut run: impl FnMut(&Runs<'_>) -> T) -> T {
        memo.run(|memo| run(&Runs { memo: memo.or(self.memo), ..*self }))
    }

    pub(crate) fn run(&self, case: &Case) -> Result<Outcome, RunError> {
        self.run_with(case, RunOptions::default())
    }

    pub(crate) fn run_traced(&self, case: &Case, trace: &mut dyn FnMut(&Record)) -> Result<Outcome, RunError> {
        self.run_with(case, RunOptions { trace: Some(trace), ..RunOptions::default() })
    }

    /// Runs a case with a [live](RunContext::is_live) trace.
    #[cfg(feature = "cli")]
    pub(crate) fn run_live(
        &self,
        case: &Case,
        trace: &mut dyn FnMut(&Record),
    ) -> Result<(Outcome, RunErrors), RunError> {
        let options = RunOptions { trace: Some(trace), ..RunOptions::default() };
        self.run_judged(case, options, &|context| context.is_live = true)
    }

    /// Runs a case, whose points go to a log.
    pub(crate) fn run_logging_points(
        &self,
        case: &Case,
        log: &Arc<PointLog>,
    ) -> Result<(Outcome, RunErrors), RunError> {
        self.run_judged(case, RunOptions::default(), &|context| context.point_log = Some(Arc::clone(log)))
    }

    /// Runs a case with a trace, and the states of its nodes go to a log.
    pub(crate) fn run_logging_states(
        &self,
        case: &Case,
        options: RunOptions<'_>,
        log: &Arc<StateLog>,
    ) -> Result<(Outcome, RunErrors), RunError> {
        self.run_judged(case, options, &|context| {
            context.state_log = Some(Arc::clone(log));
            RunRequest::edit(&mut context.shared).is_for_report = true;
        })
    }

    /// Runs a case whose trace, if it has one, is [for a report](RunRequest::is_for_report).
    pub(crate) fn run_for_report(
        &self,
        case: &Case,
        options: RunOptions<'_>,
    ) -> Result<(Outcome, RunErrors), RunError> {
        self.run_judged(case, options, &|context| RunRequest::edit(&mut context.shared).is_for_report = true)
    }

    /// Runs a case, and also returns its trace.
    pub(crate) fn run_recorded(&self, case: &Case) -> Result<(Outcome, Vec<Record>), RunError> {
        let mut records = Vec::new();
        Ok((self.run_traced(case, &mut |record| records.push(record.clone()))?, records))
    }

    /// Makes the run of a case. If that begins as the baseline of the scenario does, it resumes from there: a boot can take a minute.
    pub(crate) fn resuming<T>(&self, case: &Case, mut run: impl FnMut(&Runs<'_>) -> T) -> T {
        match self.scenario.baseline_memo.as_ref().filter(|_| case.mode.is_calm) {
            Some(memo) => self.with_memo(&memo.lent(), run),
            None => run(self),
        }
    }

    /// Runs a stored case and returns its current failure.
    pub(crate) fn today(&self, stored: &StoredCase) -> Option<Failure> {
        let mut stored = stored.clone();
        knobs::adapt(self.scenario.spec(), &mut stored.case);
        let outcome = unless_interrupted(|| self.resuming(&stored.case, |runs| runs.run(&stored.case)))?.ok()?;
        Failure::of(self.scenario, &stored, &outcome)
    }

    /// Runs a case for a debugger, which can stop at this event. Without a debugger, prints a command that starts one.
    pub(crate) fn run_to_break(&self, case: &Case, event: NonZeroU64) -> Result<Outcome, RunError> {
        let event = event.get();
        if !debugger::is_attached() {
            let hint = format!(
                "sim: to stop at event {event}, start a debugger:\n  {}\n\n",
                debugger::command(self.scenario.spec())
            );
            // Test runners hide the output of `eprintln!` if the test passes.
            let _ = io::stderr().write_all(hint.as_bytes());
        }
        let outcome = self.run_with(case, RunOptions { break_at: Some(event), ..RunOptions::default() })?;
        if outcome.events < event {
            eprintln!("sim: the run has no event {event}: it ended with event {}", outcome.events);
        }
        Ok(outcome)
    }

    pub(crate) fn run_with(&self, case: &Case, options: RunOptions<'_>) -> Result<Outcome, RunError> {
        Ok(self.run_with_errors(case, options)?.0)
    }

    /// Runs a case, and also returns the errors of its servers.
    pub(crate) fn run_with_errors(
        &self,
        case: &Case,
        options: RunOptions<'_>,
    ) -> Result<(Outcome, RunErrors), RunError> {
        self.run_judged(case, options, &|_| {})
    }

    fn run_judged(
        &self,
        case: &Case,
        options: RunOptions<'_>,
        edit: &dyn Fn(&mut RunContext),
    ) -> Result<(Outcome, RunErrors), RunError> {
        let (outcome, errors) = self.run_watched(case, options, None, edit)?;
        let outcome = self.unless_at_limit(case, outcome)?;
        // A known failure must not hide a finding that precedes it.
        let is_known = || {
            case.learned.incident.is_none() && accepted(self.scenario, case, SweptFault::Untested, &outcome).is_some()
        };
        if outcome.violation().is_some() && !is_known() {
            return Ok((outcome, errors));
        }
        self.failing_on_incidents(case, (outcome, errors))
    }

    /// Turns the outcome of a call that is not simulated, or of a mistake in the scenario file, into an error.
    fn unless_at_limit(&self, case: &Case, outcome: Outcome) -> Result<Outcome, RunError> {
        if let Some(mistake) = mistake_in(&outcome).or_else(|| self.mistake_without_faults(case, &outcome)) {
            return Err(RunError::Mistake(mistake));
        }
        let limit_of =
            |outcome: &Outcome| outcome.violation().filter(|it| it.signature == NOT_SIMULATED).map(Finding::message);
        let Some(limit) = limit_of(&outcome) else { return Ok(outcome) };
        // Only a run that keeps a backtrace shows who has made the call.
        let case = &case.clone().with_learned(&outcome);
        let again = self.run_variant(case, RunOptions { backtrace: Some(&mut None), ..RunOptions::default() })?;
        Err(RunError::Limit(limit_of(&again).unwrap_or(limit)))
    }

    /// Repeats a suspicious cold start without faults, and returns the mistake that this shows.
    ///
    /// The first run cannot decide: a crash that loses a database user looks like a wrong password.
    fn mistake_without_faults(&self, case: &Case, outcome: &Outcome) -> Option<Mistake> {
        let is_suspected = outcome.caveats.suspects_mistake && !outcome.counts.contains_key("set_up");
        outcome.violation().filter(|violation| is_suspected && violation.signature != HALTED)?;
        let mut warm = with_warm_up(case);
        warm.plan.items.clear();
        warm.plan.heal.at_ns = Time::from_nanos(1);
        mistake_in(&self.run_variant(&warm, RunOptions { until_heal: true, ..RunOptions::default() }).ok()?)
    }

    /// Runs a variant of a failing case. A call that is not simulated is only another violation here, so a search goes on.
    pub(crate) fn run_variant(&self, case: &Case, options: RunOptions<'_>) -> Result<Outcome, RunError> {
        self.run_showing_disks(case, options, None)
    }

    /// Runs a [variant](Self::run_variant), and shows the files that each restart has found.
    pub(crate) fn run_showing_disks(
        &self,
        case: &Case,
        options: RunOptions<'_>,
        show: Option<&mut ShowDisk<'_>>,
    ) -> Result<Outcome, RunError> {
        Ok(self.run_watched(case, options, show, &|_| {})?.0)
    }

    /// Runs a case without any further run.
    pub(crate) fn run_watched(
        &self,
        case: &Case,
        options: RunOptions<'_>,
        show: Option<&mut ShowDisk<'_>>,
        edit: &dyn Fn(&mut RunContext),
    ) -> Result<(Outcome, RunErrors), RunError> {
        let RunOptions { fates, until_heal, backtrace, break_at, .. } = options;
        // Only Linux tells whether a debugger is attached, but here the user has announced one.
        let watch = break_at.is_none().then(|| self.watchdog.watch(&case.scenario, case.seed));
        let pulse = watch.as_ref().map(|watch| &watch.signs.pulse);
        let log = is_hosted(self.scenario.spec()).then(Arc::<ErrorLog>::default);
        let add = |context: &mut RunContext| {
            context.probe = watch.as_ref().map(|watch| Arc::clone(&watch.signs.probe));
            let request = RunRequest::edit(&mut context.shared);
            (request.errors, request.read_files) = (log.clone(), self.read_files.cloned());
            request.memo = self.memo.cloned();
            edit(context);
        };
        // A `&mut dyn` can be cast to a shorter lifetime, but an `Option` of one cannot.
        let trace = options.trace.map(|trace| trace as &mut dyn FnMut(&Record));
        let mut options = RunOptions { trace, pulse, fates, until_heal, backtrace, break_at };
        // The engine catches panics of hosted code, so a panic here is a bug of the harness.
        let run = AssertUnwindSafe(|| self.scenario.run_with_context(add, case, &mut options, show));
        let outcome = panic::catch_unwind(run).map_err(RunError::of_panic)?;
        let mut outcome = outcome.map_err(RunError::Case)?;
        if outcome.violation().is_some_and(|violation| violation.signature == HALTED) {
            watch.iter().for_each(|watch| watch.halted());
        }
        doubt_spin(case, &mut outcome);
        let mut errors = log.map(|log| log.take()).unwrap_or_default();
        if errors.are_watched() && errors.failed_parts.is_none() {
            let first_fault = first_fault(self.scenario.spec(), case, &outcome);
            errors.forget_routine(first_fault);
            errors.add_causes(&mut outcome, first_fault, case.learned.incident);
        }
        Ok((outcome, errors))
    }
}

fn mistake_in(outcome: &Outcome) -> Option<Mistake> {
    outcome.violation()?.mistake().cloned()
}

/// Lets the faults of a cold start wait for the nodes. The engine waits longer than this minute if the scenario allows that.
fn with_warm_up(case: &Case) -> Case {
    const MINUTE_NS: u64 = 60_000_000_000;
    let mut warm = case.clone();
    warm.settings.warm_up_ns = Some(MINUTE_NS);
    warm
}

fn message(payload: &(dyn Any + Send)) -> String {
    let text = payload.downcast_ref::<&str>().map(|text| (*text).to_owned());
    text.or_else(|| payload.downcast_ref::<String>().cloned()).unwrap_or_else(|| "a panic without a message".into())
}

#[cfg(test)]
mod tests {
    use std::num::NonZeroUsize;
    use std::sync::atomic::AtomicBool;
    use std::sync::{Arc, Mutex};

    use sim::{Checker, Checks, Event, Expansion, Flaw, Hex, Judgement, Observed, PlanEvent, Shared, Time};

    use crate::environment::{STEP_LIMIT, Watchdog};
    use crate::request::RunRequest;
    use crate::run::branches::{Branches, Search};
    use crate::run::shrinking::ShrinkLimits;
    use crate::run::{Failure, Runs, Shrinking};
    use crate::scenario::silence::Silence;

    /// Fails at the heal, and notes whether the run has a memo.
    #[derive(Clone, Default)]
    struct Spy(Arc<Mutex<Vec<bool>>>);

    impl Checker<Silence> for Spy {
        fn observe(&mut self, observed: &Observed<'_, Silence>) -> Judgement {
            let is_heal = matches!(observed.what, Event::Plan(PlanEvent::Healed { .. }));
            Judgement::holds_if(!is_heal, || Flaw { explanation: "the heal".into(), witnesses: Vec::new() })
        }
    }

    impl Checks<Silence> for Spy {
        fn share_state(&self, shared: &mut Shared) {
            self.0.lock().unwrap().push(RunRequest::of(shared).memo.is_some());
        }
    }

    #[test]
    fn case_with_the_field_of_another_search_does_not_run() {
        let scenario = crate::scenario::<sim::Idle<Silence>>("silence").build();
        let mut case = scenario.spec().expand(Hex(1), &Expansion::default());
        case.mode = serde_json::from_str(r#"{"tests": ["a"]}"#).unwrap();
        let refusal = "`mode`: unknown field `tests`";
        assert_eq!(scenario.run(&case, &mut sim::RunOptions::default()).unwrap_err().to_string(), refusal);
        assert_eq!(Runs::new(&scenario, &Watchdog::new(STEP_LIMIT)).run(&case).unwrap_err().to_string(), refusal);
    }

    #[test]
    fn only_candidates_and_branches_have_a_memo() {
        let (spy, watchdog, jobs) = (Spy::default(), Watchdog::new(STEP_LIMIT), NonZeroUsize::MIN);
        let scenario =
            crate::scenario::<sim::Idle<Silence>>("silence").checker("spy", spy.clone()).checks(spy.clone()).build();
        let (runs, case) = (Runs::new(&scenario, &watchdog), scenario.spec().expand(Hex(1), &Expansion::default()));
        let seen = || {
            let mut seen = std::mem::take(&mut *spy.0.lock().unwrap());
            seen.dedup();
            seen
        };
        let outcome = runs.run(&case).unwrap();
        assert_eq!(seen(), [false]);

        let (violation, search) = (outcome.violation().unwrap(), Search { branches: 2, jobs, time: None });
        Branches { runs, case: &case, violation, outcome: &outcome, search }.search(vec![Time::ZERO]).unwrap();
        assert_eq!(seen(), [true]);

        let failure = Failure::of(&scenario, &case.into(), &outcome).unwrap();
        ShrinkLimits::from(Shrinking::new(jobs)).shrink(&runs, failure, &AtomicBool::new(false));
        assert_eq!(seen(), [true, false], "the last run confirms the result");
    }
}
