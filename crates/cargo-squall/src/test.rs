//! Runs a test with a command for its `check()`.

use std::io::{self, BufReader, Write};
use std::process::{Command, Stdio};

use campaign::cli::{Exit, Handover, is_interrupted, skip_to_marker};

use crate::child::passing_on_signals;
use crate::error::Error;
use crate::project::Program;

/// A test that calls `check()`.
#[derive(Clone, Debug)]
pub struct Test {
    pub scenario: String,
    pub name: String,
    pub program: Program,
}

/// The destination of the command's output.
pub enum Output<'a> {
    /// The terminal.
    Shown,
    /// Nowhere, and that of its errors too.
    Hidden,
    /// This buffer.
    Kept(&'a mut Vec<u8>),
}

impl Program {
    /// Returns a command that starts it as cargo does.
    pub fn command(&self) -> Command {
        let mut command = Command::new(&self.path);
        command
            .current_dir(&self.directory)
            .env("CARGO_MANIFEST_DIR", &self.directory)
            .env("CARGO_PKG_NAME", &self.package)
            .envs(&self.variables);
        command
    }
}

/// Returns a command that gives an order to one test of a program, or to all of them.
pub fn command(program: &Program, test: Option<&str>, handover: &Handover) -> Command {
    let mut command = program.command();
    handover.give(&mut command, test);
    command
}

impl Test {
    /// Runs the test, and copies the output of the command.
    ///
    /// # Errors
    /// If the test has no result, for example because its stack overflowed.
    pub fn run(&self, handover: &Handover, output: Output<'_>) -> Result<Exit, Error> {
        if is_interrupted() {
            return Ok(Exit::Interrupted);
        }
        let describe = |error: io::Error| Error::about(&self.name, error);
        let mut command = command(&self.program, Some(&self.name), handover);
        if let Output::Hidden = output {
            command.stderr(Stdio::null());
        }
        let mut child = command.stdout(Stdio::piped()).spawn().map_err(describe)?;
        let mut printed = BufReader::new(child.stdout.take().expect("it was piped"));
        let has_begun = passing_on_signals(&child, || {
            let has_begun = skip_to_marker(&mut printed)?;
            // A closed output, such as that of `head`, is no error.
            let _ = match output {
                Output::Shown => io::copy(&mut printed, &mut io::stdout()).and_then(|_| io::stdout().flush()),
                Output::Hidden => io::copy(&mut printed, &mut io::sink()).map(drop),
                Output::Kept(buffer) => io::copy(&mut printed, buffer).map(drop),
            };
            Ok(has_begun)
        });
        let has_begun = has_begun.map_err(describe)?;
        // The command must not wait for a reader.
        drop(printed);
        let status = child.wait().map_err(describe)?;
        let exit = status.code().and_then(|code| u8::try_from(code).ok()).and_then(Exit::of_code);
        match exit {
            Some(exit) if has_begun => Ok(exit),
            _ if is_interrupted() => Ok(Exit::Interrupted),
            _ if has_begun => Err(Error::TestDied { test: self.name.clone(), status }),
            _ => Err(Error::NoCheck(self.name.clone())),
        }
    }
}
