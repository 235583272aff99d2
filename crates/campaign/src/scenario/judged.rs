//! A scenario whose verdict on a run needs further runs.

use std::sync::atomic::AtomicU64;

use sim::{Case, CaseError, Outcome, RunContext, RunOptions};

use super::{Run, Scenario};
use crate::memo::Memo;
use crate::request::RunRequest;

/// Makes runs that the caller of the judged run does not see. They have neither its trace nor its context.
pub struct Reruns<'a> {
    run: &'a Run,
    /// The context of the scenario, and that of the judged run.
    plain: &'a RunContext,
    judged: &'a RunContext,
    memo: Option<&'a Memo>,
    baseline_memo: Option<&'a Memo>,
    pulse: Option<&'a AtomicU64>,
    ends_at_heal: bool,
}

/// Makes the judged run itself, with a changed context.
pub type JudgedRun<'a> = dyn FnMut(&dyn Fn(&mut RunContext)) -> Result<Outcome, CaseError> + 'a;

/// Lets a function make each run of a scenario, and correct its outcome. The scenario must have its whole context, and the memo of its baseline.
pub fn judged_by(
    scenario: Scenario,
    judge: impl Fn(&Case, &Reruns<'_>, &mut JudgedRun<'_>) -> Result<Outcome, CaseError> + Send + Sync + 'static,
) -> Scenario {
    let (inner, plain, baseline_memo) = (scenario.run, scenario.context.clone(), scenario.baseline_memo.clone());
    let run: Box<Run> = Box::new(move |judged, case, options, mut show| {
        let reruns = Reruns {
            run: &*inner,
            plain: &plain,
            judged,
            memo: RunRequest::of(&judged.shared).memo.as_ref(),
            baseline_memo: baseline_memo.as_ref(),
            pulse: options.pulse,
            ends_at_heal: options.until_heal,
        };
        judge(case, &reruns, &mut |edit| {
            let mut context = judged.clone();
            edit(&mut context);
            inner(&context, case, options, show.take())
        })
    });
    Scenario { run, ..scenario }
}

impl Reruns<'_> {
    /// Runs a case with a changed context.
    ///
    /// # Errors
    /// Returns a [`CaseError`] if the case does not fit the scenario.
    pub fn run(&self, case: &Case, edit: &dyn Fn(&mut RunContext)) -> Result<Outcome, CaseError> {
        let mut context = self.plain.clone();
        edit(&mut context);
        // The watchdog would take a long run without its pulse and its probe for a hang.
        context.probe.clone_from(&self.judged.probe);
        let request = RunRequest::edit(&mut context.shared);
        // The verdict depends on the files that a control run reads, too.
        request.read_files.clone_from(&self.request().read_files);
        request.memo = self.memo.cloned();
        (self.run)(&context, case, &mut RunOptions { pulse: self.pulse, ..RunOptions::default() }, None)
    }

    /// Lets some runs resume from earlier ones, also in a replay. `records` says whether later ones resume from them.
    pub fn share<T>(&self, records: bool, runs: impl FnMut(&Reruns<'_>) -> T) -> T {
        self.with_memo(&Memo::for_control_runs(self.memo, self.baseline_memo, records), runs)
    }

    /// Makes some runs [with another memo](Memo::run).
    pub fn with_memo<T>(&self, memo: &Memo, mut runs: impl FnMut(&Reruns<'_>) -> T) -> T {
        memo.run(|memo| runs(&Reruns { memo: memo.or(self.memo), ..*self }))
    }

    /// Returns the memo of its runs.
    pub fn memo(&self) -> Option<&Memo> {
        self.memo
    }

    /// Whether its runs are [void](Memo::is_run_void).
    pub fn are_void(&self) -> bool {
        Memo::is_run_void(self.memo)
    }

    /// Returns what the campaign asks of the judged run.
    pub fn request(&self) -> &RunRequest {
        RunRequest::of(&self.judged.shared)
    }

    /// Whether the search has proposed the judged run, and so waits for its points and its verdicts.
    pub fn is_for_search(&self) -> bool {
        self.judged.point_log.is_some()
    }

    /// Whether the judged run leaves out the time after the heal.
    pub fn ends_at_heal(&self) -> bool {
        self.ends_at_heal
    }
}
