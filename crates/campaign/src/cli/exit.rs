//! The exit code of each failure and problem.

use crate::exit::Exit;
use crate::pipeline::shards::ShardFault;
use crate::pipeline::{Cause, Problem};
use crate::run::{Failure, RunError};

impl Exit {
    /// An incident changes no exit code.
    pub(super) fn of_failure(failure: &Failure) -> Exit {
        if failure.is_incident() { Exit::Clean } else { failure.class.into() }
    }

    /// Returns the result of a run that has ended with this error in place of an outcome.
    pub(super) fn of_error(error: &RunError) -> Exit {
        if error.is_mistake() { Exit::Usage } else { Exit::Bug }
    }

    pub(super) fn of_problem(problem: &Problem) -> Exit {
        match problem.cause {
            Cause::Unlisted { .. } | Cause::Unreadable(_) | Cause::Stale { .. } => Exit::Corpus,
            Cause::UndecidedCase { .. } | Cause::Undecided { .. } => Exit::Undecided,
            Cause::BugInCase { ref error, .. } => Exit::of_error(error),
            Cause::Bug { is_mistake: true, .. } => Exit::Usage,
            Cause::Bug { .. } => Exit::Bug,
            Cause::Unfailed { .. } | Cause::Untested { .. } => Exit::Missed,
            Cause::Shards(ShardFault::Missing { .. } | ShardFault::Short { .. }) => Exit::Incomplete,
            Cause::Shards(ShardFault::Conflicting { .. }) | Cause::Divergence { .. } => Exit::Divergence,
            Cause::Shards(ShardFault::Repeated { .. } | ShardFault::Days(_)) => Exit::Clean,
        }
    }
}
