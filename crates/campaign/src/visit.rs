//! The command that runs inside of a node at a halt.

use std::io::{self, IsTerminal, Write};
use std::sync::{Mutex, OnceLock, PoisonError};

use crate::inert::{inert_bytes, is_line_end};
use crate::text::plain;

/// A command for the node that a [`Halt`](sim::Halt) visits.
pub struct Visit {
    /// The program, and its arguments.
    pub words: Vec<String>,
    pub(crate) code: OnceLock<u8>,
    /// For stdout and stderr, the line that has begun, if a runner may read the stream. A command can come in several writes.
    begun: [Option<Mutex<Vec<u8>>>; 2],
}

impl Visit {
    #[cfg(feature = "cli")]
    pub(crate) fn new(words: Vec<String>) -> Visit {
        Visit { words, code: OnceLock::new(), begun: may_reach_runner().map(|may| may.then(Mutex::default)) }
    }

    /// Passes on the lines that have no end.
    #[cfg(feature = "cli")]
    pub(crate) fn flush(&self) {
        for is_error in [false, true] {
            drop(self.write(is_error, &[], true));
        }
    }

    fn write(&self, is_error: bool, text: &[u8], is_last: bool) -> io::Result<()> {
        let lines = self.begun[usize::from(is_error)].as_ref().map(|begun| {
            let mut begun = begun.lock().unwrap_or_else(PoisonError::into_inner);
            let unfinished = text.iter().rev().take_while(|byte| !is_line_end(**byte)).count();
            begun.extend_from_slice(text);
            let end = match is_last {
                true => begun.len(),
                false if unfinished == text.len() => 0,
                false => begun.len() - unfinished,
            };
            inert_bytes(begun.drain(..end).as_slice())
        });
        let text = lines.as_deref().unwrap_or(text);
        if is_error { pass_on(text, io::stderr()) } else { pass_on(text, io::stdout()) }
    }

    /// Passes output on. A terminal gets no control characters, and the log of a job in GitHub Actions no commands. Anything else gets each byte.
    pub fn print(&self, is_error: bool, text: &[u8]) {
        /// The exit code of a shell's command that has lost its reader, such as `head`.
        const BROKEN_PIPE: u8 = 141;
        if self.write(is_error, text, false).is_err() {
            self.end(BROKEN_PIPE);
        }
    }

    /// Ends the run with the exit code of the command.
    pub fn end(&self, code: u8) -> ! {
        self.code.get_or_init(|| code);
        sim::halt()
    }
}

/// Returns for stdout and stderr whether the runner of GitHub Actions may read it. A file for only one of them has data, and is no log.
#[cfg(feature = "cli")]
#[expect(clippy::disallowed_methods, reason = "the runner sets this variable, and it changes no run")]
fn may_reach_runner() -> [bool; 2] {
    let is_job = std::env::var_os("GITHUB_ACTIONS").is_some_and(|value| value == "true");
    let targets =
        [1, 2].map(|descriptor| std::fs::read_link(format!("/proc/self/fd/{descriptor}")).unwrap_or_default());
    targets.each_ref().map(|target| is_job && (!target.is_file() || targets[0] == targets[1]))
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
