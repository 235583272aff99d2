//! The command `exec` of the program `squall` runs a command inside of a node, at one moment of a case.

use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use clap::Parser;
use explain::NodeNames;
use sim::{Case, Halt, NodeId, Record, RunOptions, Time};

use super::args::WhichCase;
use super::values::moment;
use super::{Error, Exit, Program, context};
use crate::expected::Expected;
use crate::run::Runs;
use crate::scenario::Scenario;
use crate::visit::Visit;

/// The virtual time for a command. `tail -f` would never end.
const TIME_MAX: Duration = Duration::from_secs(60);

/// Replay a case to a moment, and run a command inside a node
#[derive(Parser, Debug)]
pub struct Exec {
    /// The moment, as a report or a trace shows it, such as 3.404s
    #[arg(long, value_name = "TIME", value_parser = moment)]
    at: Time,
    /// A node or a client, such as db2, n2 or c1
    #[arg(long, value_name = "NAME")]
    node: String,
    #[command(flatten)]
    which: WhichCase,
    /// The program and its arguments
    #[arg(last = true, required = true, value_name = "COMMAND", help_heading = None)]
    words: Vec<String>,
}

impl Exec {
    /// Returns the file of the case, unless the line has a seed.
    pub fn case(&self) -> Option<&std::path::Path> {
        self.which.case.as_deref()
    }

    /// Returns the exit code of the command. The scenario must have executables.
    pub fn main(self, program: &str, scenario: Scenario) -> ExitCode {
        self.run(Program { name: program, operands: "", tests: "", host: None }, &[scenario]).unwrap_or_else(|error| {
            eprintln!("sim: {error}");
            Exit::Usage.into()
        })
    }

    fn run(self, program: Program<'_>, scenarios: &[Scenario]) -> Result<ExitCode, Error> {
        let context = context(program, scenarios)?;
        let (stored, scenario) = context.case_for_halt("exec", &self.which)?;
        let runs = Runs::new(scenario, &context.watchdog);
        // A spare node boots later, but the run up to there can take long.
        let find_at = |time| find(&self.node, &runs, &stored.case, time);
        let node = find_at(Time::ZERO).or_else(|unknown| find_at(self.at).or(Err(unknown)))?;

        let visit = Arc::new(Visit::new(self.words));
        let halt = Halt::new(self.at, Some((node, TIME_MAX)));
        let outcome = runs.run_halted(&stored.case, (halt, Some(Arc::clone(&visit))), RunOptions::default(), None);
        visit.flush();
        let outcome = outcome?;
        runs.warn_of_inputs(&stored, &outcome);
        match (visit.code.get(), outcome.violation().filter(|end| end.node.is_none())) {
            (Some(code), _) => Ok((*code).into()),
            (None, Some(end)) => Err(Error::NodeRefuses { node: self.node, reason: end.message() }),
            (None, None) => Err(Error::NodeStopped { node: self.node, time: outcome.time }),
        }
    }
}

/// Returns the process with a name or an id. Each node tells its name when it boots.
fn find(name: &str, runs: &Runs<'_>, case: &Case, until: Time) -> Result<NodeId, Error> {
    let mut names = NodeNames::default();
    let options = RunOptions { trace: Some(&mut |record: &Record| names.follow(record)), ..RunOptions::default() };
    runs.run_halted(case, (Halt::new(until, None), None), options, None)?;
    let all = case.nodes.iter().copied().chain(case.workload.clients.iter().map(|client| client.id));
    all.clone().find(|id| id.to_string() == name || names.of(*id) == Some(name)).ok_or_else(|| {
        let known = all.map(|id| names.of(id).map_or_else(|| id.to_string(), String::from));
        Error::about(format!("--node {name:?}"), Expected::one_of(known))
    })
}
