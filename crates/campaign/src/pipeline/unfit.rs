//! The reasons why a campaign cannot begin.

use crate::environment::shell_quoted;
use crate::scenario::Scenario;

/// A build or a scenario that no campaign can use.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Unfit {
    /// A panic of hosted code would end the program.
    #[error("this profile has panic = \"abort\": use \"unwind\", because the harness must catch panics")]
    PanicsAbort,
    #[error("scenario `{scenario}`: {reason}")]
    Oversize { scenario: String, reason: String },
    /// No campaign can show the expected failure of this scenario. A test has no `program` to name.
    #[error("{}", match program {
        None => format!("{scenario} differs only between two processes: use the command `twin`"),
        Some(program) => format!(
            "`{scenario}` differs only between two processes: run `{program} twin {}`",
            shell_quoted(scenario.as_ref())
        ),
    })]
    NeedsTwin { scenario: String, program: Option<String> },
}

impl Unfit {
    /// Refuses a scenario whose seeds can expand to cases that are too large.
    pub(crate) fn if_oversize(scenario: &Scenario) -> Result<(), Unfit> {
        let refuse = |reason| Err(Unfit::Oversize { scenario: scenario.name().to_owned(), reason });
        scenario.spec().oversize().map_or(Ok(()), refuse)
    }
}

/// Checks that a panic of hosted code does not end the program.
pub(crate) fn catches_panics() -> Result<(), Unfit> {
    if cfg!(panic = "abort") { Err(Unfit::PanicsAbort) } else { Ok(()) }
}
