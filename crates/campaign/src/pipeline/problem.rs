//! The findings that fail a campaign although no property was violated.

use std::path::PathBuf;
use std::{fmt, io};

use sim::Seed;

use super::shards::ShardFault;
use super::{HandledFailure, Pipeline, Rules, ScenarioResult};
use crate::corpus::Unreadable;
use crate::environment::Base;
use crate::health_check::{Basis, HealthCheck};
use crate::report::{GoalState, GoalTotal, Undecided, Warning};
use crate::run::RunError;
use crate::scenario::Scenario;

/// Another reason than a failure why a scenario has not passed, such as a stale case.
pub(crate) struct Problem {
    pub(crate) scenario: String,
    pub(crate) cause: Cause,
}

/// The kind of a problem. Each `case` is a path for messages.
pub(crate) enum Cause {
    /// The folder of the stored cases cannot be read.
    Unlisted { folder: PathBuf, error: io::Error },
    /// A stored file is not a case.
    Unreadable(Unreadable),
    /// A case cannot run.
    Stale { case: PathBuf, reason: String },
    /// It is unknown whether progress was possible in a case.
    UndecidedCase { case: PathBuf, reason: String },
    /// The run of a case has no outcome.
    BugInCase { case: PathBuf, error: RunError },
    /// The run of a seed has no outcome. A shard passes on only the words of its error.
    Bug { seed: Seed, reason: String, is_mistake: bool },
    /// It is unknown whether progress was possible in some of the seeds.
    Undecided { undecided: Undecided, seeds: u64 },
    /// No seed showed the expected failure.
    Unfailed { expected: &'static str, seeds: u64, base: Base },
    /// The rules do not accept this warning.
    Untested { warning: Warning, seeds: u64, base: Base },
    /// The shards do not add up to the campaign.
    Shards(ShardFault),
    /// A run of a shard was different in the merge, and so were `more`.
    Divergence { first: String, more: usize },
}

impl Problem {
    pub(crate) fn of(scenario: &Scenario, cause: Cause) -> Problem {
        Problem { scenario: scenario.name().to_owned(), cause }
    }

    /// Whether the harness failed. Later runs prove nothing then.
    pub(super) fn is_bug(&self) -> bool {
        matches!(self.cause, Cause::Bug { .. } | Cause::BugInCase { .. })
    }

    /// Whether it fails the campaign. Engines run a shard twice if they lose sight of it, and that does no harm. The results of
    /// shards with different dates hold too.
    pub(super) fn counts(&self) -> bool {
        !matches!(self.cause, Cause::Shards(ShardFault::Repeated { .. } | ShardFault::Days(_)))
    }
}

impl Pipeline<'_> {
    /// Returns a problem for each warning that the rules do not accept.
    pub(super) fn denied(
        &self,
        ScenarioResult { scenario, report, warnings, failures, .. }: &ScenarioResult<'_>,
    ) -> Vec<Problem> {
        let has_failed = failures.iter().any(HandledFailure::counts);
        // A failure ends runs early, and explains missing answers better. A broken test is broken in any case.
        let is_gap = |it: &&Warning| it.is_gap && (!has_failed || it.check == HealthCheck::AlwaysFails);
        // Whoever turns all faults off knows that the runs test little. A test in which nothing happens is still broken.
        let is_idle = |it: &Warning| it.check.allowed_by() == Some(HealthCheck::NothingHappened) && !self.is_test();
        let is_expected =
            |it: &Warning| (it.check.basis() == Basis::Runs || is_idle(it)) && !report.health_data.has_faults;
        let mut denied = Vec::from_iter(warnings.iter().filter(|it| is_gap(it) && !is_expected(it)));
        match self.rules {
            // The expected failure ends the seeds early.
            Rules::Test { .. } if self.awaited(scenario).is_some() => denied.clear(),
            // A campaign that tested nothing misses goals too, so its gap is the better explanation.
            Rules::Test { .. } => {
                // The further seeds for a label do not make other goals due.
                let is_due = |goal: &GoalTotal| {
                    goal.is_open_label()
                        || goal.state == GoalState::ExemptHit
                        || self.campaign.seeds.is_none_or(|planned| planned >= goal.needs_seeds)
                };
                denied.retain(|it| it.goal.is_none());
                denied.extend(warnings.iter().find(|it| it.goal.as_ref().is_some_and(is_due)));
            }
            Rules::Command { deny_miss: true } => {
                let is_miss = |it: &&Warning| it.goal.is_some() || it.check.basis() == Basis::Totals || is_gap(it);
                denied = warnings.iter().filter(is_miss).collect();
            }
            Rules::Command { deny_miss: false } => {}
        }
        let (seeds, base) = (report.seeds, self.campaign.base);
        let problem =
            |warning: &Warning| Problem::of(scenario, Cause::Untested { warning: warning.clone(), seeds, base });
        denied.into_iter().map(problem).collect()
    }
}

/// One line.
impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Problem { scenario, cause } = self;
        match cause {
            Cause::Unlisted { folder, error } => write!(f, "{}: {error}", folder.display()),
            Cause::Unreadable(unreadable) => unreadable.fmt(f),
            Cause::Stale { case, reason } => write!(f, "STALE {}: {reason}", case.display()),
            Cause::UndecidedCase { case, reason } => write!(f, "UNDECIDED {}: {reason}", case.display()),
            Cause::BugInCase { case, error } => write!(f, "{}: {error}", case.display()),
            Cause::Bug { seed, reason, .. } => write!(f, "{scenario}  seed {seed}: {reason}"),
            Cause::Undecided { undecided: Undecided { runs, seed, reason, .. }, seeds } => {
                write!(f, "UNDECIDED {scenario}  seed {seed}: {reason} ({runs} of {seeds} seeds)")
            }
            Cause::Unfailed { expected, seeds, base } => {
                write!(f, "{scenario}: expected {expected}; received {seeds} seeds of base {base} without it")
            }
            Cause::Untested { warning, seeds, base } => {
                write!(f, "UNTESTED {scenario}, {seeds} seeds of base {base}: {warning}")
            }
            Cause::Shards(fault) => fault.fmt(f),
            Cause::Divergence { first, more } => {
                let more = if *more == 0 { String::new() } else { format!(", like {more} more") };
                let advice = "merge with the program of the shards, or look for a breach of determinism with `twin`";
                write!(f, "{scenario}: {first}{more}: {advice}")
            }
        }
    }
}
