//! Campaigns with the built program: `fuzz SCENARIO`, and its JSON report.

use std::ffi::OsString;
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::{fs, io};

use campaign::cli::Exit;
use serde::{Deserialize, Serialize};
use shrink::Size;

use super::place::Place;

/// A built program, with or without a mutant.
pub(super) struct Fuzzer<'a> {
    program: PathBuf,
    place: &'a Place,
    /// The directory for its cases. It contains a directory for each base.
    cases: PathBuf,
    jobs: Option<NonZeroUsize>,
    /// More options of `fuzz`.
    options: &'static [&'static str],
}

/// The end of a campaign without a failure.
#[derive(Clone, Copy, Debug)]
pub(super) enum Limit {
    Events(u64),
    Seeds(u64),
}

/// The reason for a missing measurement.
#[derive(Debug)]
pub(super) enum Halt {
    /// Ctrl-C.
    Interrupted,
    /// The file of the mutant is invalid.
    Unusable(String),
    /// A campaign ended without a report.
    Crashed(String),
    /// Any other error.
    Trouble(String),
}

/// The result of a campaign. It does not depend on the number of threads.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(super) struct Found {
    pub(super) seeds: u64,
    pub(super) events: u64,
    pub(super) failure: Option<Failure>,
}

/// A failure in the report of `fuzz --json`.
#[derive(Clone, PartialEq, Eq, Debug, Deserialize)]
pub(super) struct Failure {
    pub(super) signature: String,
    #[serde(default)]
    known: bool,
    #[serde(default)]
    pub(super) shrunk: Option<Shrunk>,
}

/// The sizes of a case before and after shrinking.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) struct Shrunk {
    pub(super) from: Size,
    pub(super) to: Size,
    pub(super) runs: u64,
    pub(super) wall_ns: u64,
}

#[derive(Deserialize)]
struct Document {
    scenarios: Vec<ScenarioDocument>,
}

#[derive(Deserialize)]
struct ScenarioDocument {
    seeds: u64,
    events: u64,
    failures: Vec<Failure>,
}

impl<'a> Fuzzer<'a> {
    /// Creates a fuzzer for the mutant `name`, or for the control.
    pub(super) fn new(program: PathBuf, place: &'a Place, name: &str, jobs: Option<NonZeroUsize>) -> Fuzzer<'a> {
        Fuzzer { program, place, cases: place.cases.join(name), jobs, options: &[] }
    }

    /// Stores the failing cases as they are. This is faster, if only the failure counts.
    pub(super) fn without_shrinking(self) -> Fuzzer<'a> {
        Fuzzer { options: &["--no-shrink"], ..self }
    }

    /// Runs seeds of this base until a failure or the limit.
    pub(super) fn run(&self, scenario: &str, base: u64, limit: Limit) -> Result<Found, Halt> {
        let cases = self.cases.join(base.to_string());
        empty(&cases).map_err(|error| Halt::Trouble(format!("{}: {error}", cases.display())))?;
        let output = self.command(scenario, base, limit, &cases).output();
        let output = output.map_err(|error| Halt::Trouble(format!("{}: {error}", self.program.display())))?;
        match output.status.code() {
            // Clean, safety, liveness, divergence, a gap such as a goal that the mutant misses, undecided.
            Some(0..=5) => {}
            Some(130) => return Err(Halt::Interrupted),
            code => {
                let line = format!("`fuzz {scenario}` ended with {}: {}", output.status, last_line(&output));
                // The watchdog, a panic, or a signal.
                let is_crash = matches!(code, Some(70 | 101) | None);
                return Err(if is_crash { Halt::Crashed(line) } else { Halt::Trouble(line) });
            }
        }
        let text = fs::read_to_string(&self.place.report).map_err(|error| error.to_string());
        let found = text.and_then(|text| read(&text));
        found.map_err(|reason| Halt::Trouble(format!("{}: {reason}", self.place.report.display())))
    }

    /// Runs any command of the program. Its cases stay apart from those of the original sources.
    pub(super) fn run_any(&self, id: &str, arguments: &[OsString]) -> Result<Exit, Halt> {
        let mut command = Command::new(&self.program);
        command.args(arguments).env("SIM_DIR", self.cases.join("run"));
        command.env(crate::PROGRAM_NAME, format!("cargo xtask mutants --run {id} --"));
        let status = command.status().map_err(|error| Halt::Trouble(format!("{}: {error}", self.program.display())))?;
        Ok(status.code().and_then(|code| Exit::of_code(u8::try_from(code).ok()?)).unwrap_or(Exit::Bug))
    }

    fn command(&self, scenario: &str, base: u64, limit: Limit, cases: &Path) -> Command {
        let mut command = Command::new(&self.program);
        command.args(["fuzz", scenario, "--base", &base.to_string()]);
        match limit {
            Limit::Events(events) => command.args(["--events", &events.to_string()]),
            Limit::Seeds(seeds) => command.args(["--seeds", &seeds.to_string()]),
        };
        command.args(self.jobs.iter().flat_map(|jobs| ["--jobs".to_owned(), jobs.to_string()]));
        command.args(self.options).arg("--json").arg(&self.place.report).arg("--out").arg(cases);
        // The variable of this process names the original workspace, not the copy.
        command.current_dir(&self.place.copy).env_remove("CARGO_MANIFEST_DIR").env("SIM_DIR", &self.place.corpus);
        command
    }
}

/// Removes the cases of earlier runs. If a failure is similar to a stored case, `fuzz` reports the stored case instead
/// of the newly shrunk one.
fn empty(cases: &Path) -> io::Result<()> {
    match fs::remove_dir_all(cases) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

fn read(text: &str) -> Result<Found, String> {
    let document: Document = serde_json::from_str(text).map_err(|error| error.to_string())?;
    let [scenario] = <[ScenarioDocument; 1]>::try_from(document.scenarios)
        .map_err(|scenarios| format!("expected one scenario; received {}", scenarios.len()))?;
    let ScenarioDocument { seeds, events, failures } = scenario;
    // The mutant does not cause known failures.
    let failure = failures.into_iter().find(|failure| !failure.known);
    Ok(Found { seeds, events, failure })
}

fn last_line(output: &Output) -> String {
    String::from_utf8_lossy(&output.stderr).trim_end().lines().last().unwrap_or("no output").to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    const FAILURE: &str = r#"{"signature": "raft::vote_once", "seed": "0x1", "case": null, "hits": 1, "known": false"#;

    fn report(failures: &str) -> String {
        let scenario =
            format!(r#"{{"name": "raft", "seeds": 3, "events": 40, "wall_ns": 7, "failures": [{failures}]}}"#);
        format!(r#"{{"format": 1, "scenarios": [{scenario}]}}"#)
    }

    #[test]
    fn failure_is_read_with_and_without_shrinking() {
        let found = read(&report(&format!("{FAILURE}}}"))).expect("the report is valid");
        assert_eq!((found.seeds, found.events), (3, 40));
        assert_eq!(
            found.failure.map(|failure| (failure.signature, failure.shrunk)),
            Some(("raft::vote_once".into(), None))
        );

        let size = |faults| format!(r#"{{"faults": {faults}, "nodes": 5, "operations": 4, "virtual_ns": 9}}"#);
        let shrunk = format!(
            r#""shrunk": {{"from": {}, "to": {}, "runs": 8, "events": 1, "minimal": true, "wall_ns": 6}}"#,
            size(9),
            size(1)
        );
        let found = read(&report(&format!("{FAILURE}, {shrunk}}}"))).expect("the report is valid");
        let shrunk = found.failure.and_then(|failure| failure.shrunk).expect("the failure was shrunk");
        assert_eq!((shrunk.from.faults, shrunk.to.faults, shrunk.to.nodes, shrunk.runs), (9, 1, 5, 8));
    }

    #[test]
    fn known_failures_are_ignored() {
        let found = read(&report(&format!("{}}}", FAILURE.replace("false", "true")))).expect("the report is valid");
        assert_eq!(found.failure, None);
        assert!(read(r#"{"scenarios": []}"#).is_err());
    }
}
