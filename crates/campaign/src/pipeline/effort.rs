//! The runs that a failure gets for its report. One run of a real cluster can take minutes.

use crate::environment::unless_slow;
use crate::run::ext4::NotOnExt4;
use crate::run::failure::Rerun;
use crate::run::needs::Needs;
use crate::run::shrinking::ShrinkLimits;
use crate::run::{Failure, Runs};
use crate::story::{FailureReport, ReplayCommand};

/// The work that a failure gets.
#[derive(Clone, Copy)]
pub(super) enum Effort {
    /// It is confirmed, shrunk within these limits, and explained by all runs that this needs.
    Full(Option<ShrinkLimits>),
    /// Two runs confirm and explain it.
    TwoRuns,
    /// The report of another failure, or a document, explains it.
    NoRun,
}

/// What the runs have found out about a failure.
pub(super) struct Explanation {
    pub(super) report: FailureReport,
    pub(super) needs: Option<Needs>,
    /// Another failure that its case has on ext4.
    pub(super) on_ext4: Option<Box<Failure>>,
    pub(super) is_brief: bool,
}

impl Effort {
    /// Returns the effort if an alike failure may have a report already. Only shrinking could tell the two apart.
    pub(super) fn after_alike(self, has_report: bool) -> Effort {
        if has_report && matches!(self, Effort::TwoRuns) { Effort::NoRun } else { self }
    }

    /// Returns the failure after its [confirmation](Failure::confirmed), with that run if the report depends on it.
    pub(super) fn confirm(self, runs: &Runs<'_>, failure: Failure) -> (Failure, Option<Rerun>) {
        match self {
            Effort::Full(_) => (failure.confirmed(runs), None),
            Effort::TwoRuns => failure.confirmed_for_report(runs),
            Effort::NoRun => (failure, None),
        }
    }

    /// Creates the report, with as many of its runs as the limits leave time for. `tried` is what the shrinking has tried on ext4.
    pub(super) fn explain(
        self,
        runs: &Runs<'_>,
        failure: &Failure,
        rerun: Option<Rerun>,
        tried: Option<NotOnExt4>,
        found: Option<String>,
        replay: &ReplayCommand,
    ) -> Explanation {
        let (report, needs) = match (self, &rerun) {
            (Effort::NoRun, _) => (FailureReport::brief(runs, failure, found, replay), None),
            (_, Some(rerun)) => (
                FailureReport::after_confirming(runs, failure, rerun, found, replay),
                Needs::at_most(failure, &rerun.outcome).filter(|_| !failure.is_proven_with_one_fault()),
            ),
            (_, None) => (
                FailureReport::after_shrinking(runs, failure, tried.clone(), found, replay),
                unless_slow(|| Needs::of(runs, failure, tried.as_ref())).flatten(),
            ),
        };
        let report = report.with_needs(needs.as_ref());
        let (on_ext4, is_brief) = (tried.and_then(|tried| tried.other), matches!(self, Effort::NoRun));
        Explanation { report, needs, on_ext4, is_brief }
    }
}
