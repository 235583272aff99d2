//! Exit codes.

use std::process::ExitCode;

use crate::run::FailureClass;

/// The result of a command. Its number is the exit code.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(u8)]
pub enum Exit {
    /// No failure, or only known ones.
    Clean = 0,
    /// A safety violation, or a panic in hosted code.
    Safety = 1,
    /// Missing progress, or a run without end.
    Liveness = 2,
    /// Two runs of one seed differ.
    Divergence = 3,
    /// The campaign has a gap, such as clients that reached no node. With `--deny-miss` also a missed goal, an outdated exemption, or
    /// any failed health check.
    Missed = 4,
    /// It is unknown whether progress was possible.
    Undecided = 5,
    /// A stored case cannot run: it is unreadable, or its scenario, test or program is gone.
    Corpus = 6,
    /// A part of the campaign did not run: a shard, a test, or all seeds.
    Incomplete = 7,
    /// A wrong command line, or an unusable file on it.
    Usage = 64,
    /// The command names no scenario of this test.
    Elsewhere = 66,
    /// A bug of the harness, or a call to hosted code without end.
    Bug = 70,
    /// With `--bisect`: this commit cannot tell whether it has the bug.
    Untestable = 125,
    /// Ctrl-C or `SIGTERM` without a failure.
    Interrupted = 130,
}

/// If several results apply, the first one in this order counts.
const ORDER: [Exit; 13] = [
    Exit::Usage,
    Exit::Bug,
    Exit::Divergence,
    Exit::Safety,
    Exit::Liveness,
    Exit::Incomplete,
    Exit::Corpus,
    Exit::Undecided,
    Exit::Untestable,
    Exit::Missed,
    Exit::Interrupted,
    Exit::Clean,
    Exit::Elsewhere,
];

impl Exit {
    /// Returns the result with this exit code.
    pub fn of_code(code: u8) -> Option<Exit> {
        ORDER.into_iter().find(|exit| *exit as u8 == code)
    }

    /// Combines the results of two parts of a command.
    #[must_use]
    pub fn and(self, other: Exit) -> Exit {
        ORDER.into_iter().find(|exit| *exit == self || *exit == other).unwrap_or(self)
    }
}

impl From<FailureClass> for Exit {
    fn from(class: FailureClass) -> Exit {
        match class {
            FailureClass::Divergence => Exit::Divergence,
            FailureClass::Safety => Exit::Safety,
            FailureClass::Liveness => Exit::Liveness,
        }
    }
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> ExitCode {
        ExitCode::from(exit as u8)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn more_serious_results_win() {
        assert_eq!(Exit::Clean.and(Exit::Interrupted), Exit::Interrupted);
        assert_eq!(Exit::Liveness.and(Exit::Safety), Exit::Safety);
        assert_eq!(Exit::Safety.and(Exit::Divergence), Exit::Divergence);
        assert_eq!(Exit::Missed.and(Exit::Undecided), Exit::Undecided);
        assert_eq!(Exit::Corpus.and(Exit::Bug), Exit::Bug);
        assert_eq!(Exit::Interrupted.and(Exit::Safety), Exit::Safety);
    }
}
