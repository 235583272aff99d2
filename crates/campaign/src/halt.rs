//! A run as far as one moment.

use std::sync::Arc;

use sim::file_system::ShowDisk;
use sim::{Case, HALTED, Halt, Outcome, RunContext, RunOptions, Time};

use crate::request::RunRequest;
use crate::run::{RunError, Runs};
use crate::text::plain;
use crate::visit::Visit;

/// The reason why a run does not reach its halt.
#[derive(Debug, thiserror::Error)]
pub(crate) enum HaltError {
    #[error(transparent)]
    Run(#[from] RunError),
    #[error("--at {halt}: the run ends before, at {end}")]
    Ended { halt: Time, end: Time },
    #[error("the run has failed at {end}: {}", plain(&message.replace('\n', " ")))]
    Failed { end: Time, message: String },
}

#[cfg_attr(not(feature = "cli"), expect(dead_code, reason = "only commands halt a run"))]
impl Runs<'_> {
    /// Runs a case as far as its halt.
    pub(crate) fn run_halted(
        &self,
        case: &Case,
        (halt, visit): (Halt, Option<Arc<Visit>>),
        mut options: RunOptions<'_>,
        show: Option<&mut ShowDisk<'_>>,
    ) -> Result<Outcome, HaltError> {
        let add = |context: &mut RunContext| {
            context.halt = Some(halt);
            RunRequest::edit(&mut context.shared).visit = visit;
        };
        let outcome = self.scenario.run_with_context(add, case, &mut options, show).map_err(RunError::Case)?;
        if outcome.time < halt.at {
            return Err(HaltError::Ended { halt: halt.at, end: outcome.time });
        }
        match outcome.violation().filter(|violation| violation.signature != HALTED) {
            Some(violation) => Err(HaltError::Failed { end: outcome.time, message: violation.message() }),
            None => Ok(outcome),
        }
    }
}
