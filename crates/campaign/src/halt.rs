//! A run as far as one moment, and a command inside of a node then.

use std::io::{self, IsTerminal, Write};
use std::sync::{Arc, OnceLock};

use sim::file_system::ShowDisk;
use sim::{Case, HALTED, Halt, Outcome, RunContext, RunOptions};

use crate::logs::plain;
use crate::run::Runs;

/// A command for the node that a [`Halt`] visits. It is a constant of the same run.
#[doc(hidden)]
pub struct Visit {
    /// The program, and its arguments.
    pub words: Vec<String>,
    pub(crate) code: OnceLock<u8>,
}

impl Visit {
    /// Passes output on. A terminal gets no control characters, and a file or a pipe gets each byte.
    pub fn print(&self, is_error: bool, text: &[u8]) {
        /// The exit code of a shell's command that has lost its reader, such as `head`.
        const BROKEN_PIPE: u8 = 141;
        let written = if is_error { pass_on(text, io::stderr()) } else { pass_on(text, io::stdout()) };
        if written.is_err() {
            self.end(BROKEN_PIPE);
        }
    }

    /// Ends the run with the exit code of the command.
    pub fn end(&self, code: u8) -> ! {
        self.code.get_or_init(|| code);
        sim::halt()
    }
}

fn pass_on(text: &[u8], mut out: impl Write + IsTerminal) -> io::Result<()> {
    if out.is_terminal() {
        let lines: Vec<String> = String::from_utf8_lossy(text).split('\n').map(plain).collect();
        out.write_all(lines.join("\n").as_bytes())?;
    } else {
        out.write_all(text)?;
    }
    out.flush()
}

#[cfg_attr(not(feature = "cli"), expect(dead_code, reason = "only commands halt a run"))]
impl Runs<'_> {
    /// Runs a case as far as its halt. An error is one line.
    pub(crate) fn run_halted(
        &self,
        case: &Case,
        (halt, visit): (Halt, Option<Arc<Visit>>),
        mut options: RunOptions<'_>,
        show: Option<&mut ShowDisk<'_>>,
    ) -> Result<Outcome, String> {
        let add = |context: &mut RunContext| {
            context.insert(Arc::new(halt));
            visit.into_iter().for_each(|visit| context.insert(visit));
        };
        let outcome =
            self.scenario.run_with_constants(add, case, &mut options, show).map_err(|error| error.to_string())?;
        if outcome.time < halt.at {
            return Err(format!("--at {}: the run ends before, at {}", halt.at, outcome.time));
        }
        match outcome.violation().filter(|violation| violation.signature != HALTED) {
            Some(violation) => Err(format!(
                "the run has failed at {}: {}",
                outcome.time,
                plain(&violation.explanation.replace('\n', " "))
            )),
            None => Ok(outcome),
        }
    }
}
