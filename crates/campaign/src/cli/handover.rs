//! Commands for the scenario of a test.
//!
//! `cargo squall` starts a test with a [`Handover`] in a variable. `check()` then carries it out, in place of its own campaign.
//! So a project needs no program of its own.

use std::fs::OpenOptions;
use std::io::{BufRead, Write};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, io, slice};

use serde::{Deserialize, Serialize};

use super::{Exit, Program, context, parse_arguments, refuse};
use crate::environment::threads::end_with_parent;
use crate::scenario::Scenario;

/// The variable with the [`Handover`], as JSON.
const VARIABLE: &str = "SQUALL_HANDOVER";

/// The line before the output of a command. Everything above comes from the test runner. The line is also part of each program
/// that can call `check()`.
pub const MARKER: &str = "-- output of cargo squall --";

/// An order for `check()`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Handover {
    /// Add a line to this file: the scenario, a tab, and the test. A `check()` in a thread of its own does not know its test.
    Find(PathBuf),
    /// End with [`Exit::Clean`] if the command concerns the scenario, or with
    /// [`Exit::Elsewhere`]. Print a line for each name in the
    /// command that matches nothing in this test.
    Ask(Request),
    /// Run the command, and end with its exit code.
    Run(Request),
}

/// A command for one scenario.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Request {
    /// The name of the scenario. Tests with several scenarios skip the others.
    pub scenario: String,
    /// The command that the user typed, such as `cargo squall`, for printed hints.
    pub program: String,
    /// The directory of the user. Relative paths in the arguments start there.
    pub directory: PathBuf,
    /// The command with its arguments.
    pub arguments: Vec<String>,
    /// The number of scenarios that share the time of a campaign.
    pub sharing: u32,
}

impl Handover {
    /// Gives this order to one test of a test program, or to all of them.
    pub fn give(&self, command: &mut Command, test: Option<&str>) {
        command.env(VARIABLE, serde_json::to_string(self).expect("an order is plain data"));
        // A simulation can be too slow for `cargo test`.
        command.arg("--include-ignored");
        if let Some(test) = test {
            command.args([test, "--exact", "--nocapture", "--test-threads=1"]);
        }
    }

    #[expect(clippy::disallowed_methods, reason = "the order is for the process, and not for its simulations")]
    fn received() -> Option<Handover> {
        env::var(VARIABLE).ok().and_then(|text| serde_json::from_slice(text.as_bytes()).ok())
    }
}

/// A test that carries out a command.
pub(super) struct Host {
    name: String,
    pub(super) request: Request,
}

/// Carries out the order for this process, if there is one. Returns whether `check()` has nothing else to do.
pub(crate) fn take_over(scenario: &Scenario, test: Option<&str>) -> bool {
    let Some(handover) = Handover::received() else { return false };
    let name = test.unwrap_or_default().to_owned();
    let (request, asks) = match handover {
        Handover::Find(list) => {
            let line = format!("{}\t{name}\n", scenario.name());
            let written =
                OpenOptions::new().append(true).open(list).and_then(|mut file| file.write_all(line.as_bytes()));
            return written.is_ok();
        }
        Handover::Ask(request) => (request, true),
        Handover::Run(request) => (request, false),
    };
    if request.scenario != scenario.name() {
        return true;
    }
    end_with_parent();
    println!("\n{MARKER}");
    let host = Host { name, request };
    let arguments = host.request.arguments.iter().map(Into::into);
    let program = Program { name: &host.request.program, operands: "", tests: "", host: Some(&host) };
    let scenarios = slice::from_ref(scenario);
    let exit = match (parse_arguments(program.name, scenarios, arguments), asks) {
        (Ok(command), false) => command.run_in(program, scenarios),
        (Err(error), false) => refuse(&error),
        // The run will report a mistake.
        (Ok(command), true) => context(program, scenarios).map_or(Exit::Clean, |context| context.answer(&command)),
        (Err(_), true) => Exit::Clean,
    };
    std::process::exit(exit as i32);
}

/// Skips the output of the test runner. Returns whether the [`MARKER`] came.
pub fn skip_to_marker(output: &mut impl BufRead) -> io::Result<bool> {
    let mut line = Vec::new();
    while output.read_until(b'\n', &mut line)? > 0 {
        if line.trim_ascii_end() == MARKER.as_bytes() {
            return Ok(true);
        }
        line.clear();
    }
    Ok(false)
}

impl Program<'_> {
    /// Returns a path of the command line. In a test it starts in the directory of the user, and not in that of the package.
    pub(super) fn path(self, typed: &Path) -> PathBuf {
        self.host.map_or_else(|| typed.to_owned(), |host| host.request.directory.join(typed))
    }

    /// Returns a command that starts this program again with other arguments.
    pub(super) fn again(self, arguments: &[&str]) -> io::Result<Command> {
        let mut command = Command::new(env::current_exe()?);
        match self.host {
            None => drop(command.args(arguments)),
            Some(Host { name, request }) => {
                let arguments = arguments.iter().map(|argument| (*argument).to_owned()).collect();
                Handover::Run(Request { arguments, ..request.clone() }).give(&mut command, Some(name));
            }
        }
        Ok(command)
    }
}
