//! The commands that users run, in this checkout and, on request, in another commit.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::thread;

use campaign::Scenario;
use serde::Deserialize;

use crate::row::{Profile, Results, Row};
use crate::turns::{Effort, timed, try_in_turns};
use crate::{callgrind, shell};

/// The seeds of a profile. Callgrind is about 20 times slower than a plain run.
const PROFILED_SEEDS: u64 = 30;

/// Measures the time for one seed of each scenario, and divides the time of an event among the layers.
pub(crate) fn fuzz(scenarios: &[Scenario], before: Option<&str>, effort: Effort) -> Result<Results, String> {
    let (ours, earlier) = (Program::current()?, before.map(Program::of_commit).transpose()?);
    let mut results = Results::default();
    for name in scenarios.iter().map(Scenario::name) {
        let campaign = Fuzz { scenario: name, seeds: seeds(effort), jobs: 1, folder: "one" };
        let first = ours.fuzz(campaign)?;
        // Earlier commits add up the digests of runs in another way.
        let work = |fuzzed: &Fuzzed| (fuzzed.events, fuzzed.virtual_ns);
        let other = earlier.as_ref().map(|earlier| earlier.fuzz(campaign)).transpose()?;
        let remark = if other.is_none_or(|other| work(&other) == work(&first)) { "" } else { ", with other runs" };
        let row = row(format!("a seed of `{name}`{remark}"), &ours, before.zip(earlier.as_ref()), effort, |program| {
            Ok(program.fuzz(campaign)?.seed_ns())
        })?;
        let event_ns = row.ours.median * first.seeds as f64 / first.events as f64;
        results.profiles.push(ours.profile(Fuzz { seeds: PROFILED_SEEDS, ..campaign }, event_ns)?);
        results.rows.push(row);
    }
    Ok(results)
}

/// Measures the time for shrinking a failure. A wiped disk causes it, so no program needs a planted bug.
pub(crate) fn shrink(before: Option<&str>, effort: Effort) -> Result<Results, String> {
    let (ours, earlier) = (Program::current()?, before.map(Program::of_commit).transpose()?);
    let measure = |(scenario, seeds): (&str, [u64; 4])| {
        let is_alike = match &earlier {
            Some(earlier) => ours.shrink(scenario, &seeds)? == earlier.shrink(scenario, &seeds)?,
            None => true,
        };
        let name = format!("a failure of `{scenario}`{}", if is_alike { "" } else { ", with other results" });
        row(name, &ours, before.zip(earlier.as_ref()), effort, |program| {
            let (cases, total_ns) = timed(|| program.shrink(scenario, &seeds));
            cases.map(|_| total_ns / seeds.len() as f64)
        })
    };
    [("raft", [1, 2, 3, 4]), ("ring", [1, 3, 4, 5])].into_iter().map(measure).collect()
}

/// Measures our program, alone or in turns with that of another commit.
fn row(
    name: String,
    ours: &Program,
    earlier: Option<(&str, &Program)>,
    Effort { rounds, .. }: Effort,
    cost_ns: impl Fn(&Program) -> Result<f64, String>,
) -> Result<Row, String> {
    match earlier {
        Some((commit, earlier)) => try_in_turns(name, &[commit], rounds, || Ok([cost_ns(ours)?, cost_ns(earlier)?])),
        None => try_in_turns(name, &[], rounds, || Ok([cost_ns(ours)?])),
    }
}

/// Measures two workers beside one. Two processes share nothing, so they show the limit of the machine.
pub(crate) fn workers_row(effort: Effort) -> Result<Row, String> {
    let ours = Program::current()?;
    let one = Fuzz { scenario: "raft", seeds: 2 * seeds(effort), jobs: 1, folder: "one" };
    let two_processes_ns = || {
        thread::scope(|scope| {
            let other = scope.spawn(|| ours.fuzz(Fuzz { folder: "other", ..one }));
            let first = ours.fuzz(one)?.seed_ns();
            Ok::<f64, String>((first + other.join().expect("a campaign does not panic")?.seed_ns()) / 4.0)
        })
    };
    let rivals = ["one worker", "two processes"];
    try_in_turns("a seed of `raft`, two workers".into(), &rivals, effort.rounds, || {
        Ok([ours.fuzz(Fuzz { jobs: 2, ..one })?.seed_ns(), ours.fuzz(one)?.seed_ns(), two_processes_ns()?])
    })
}

fn seeds(effort: Effort) -> u64 {
    (effort.events / 5_000).max(1)
}

/// The program behind `cargo xtask`.
struct Program(PathBuf);

/// The arguments of a campaign.
#[derive(Clone, Copy)]
struct Fuzz<'a> {
    scenario: &'a str,
    seeds: u64,
    jobs: u32,
    /// Campaigns at the same time need different folders.
    folder: &'a str,
}

/// The part of `fuzz --json` about one scenario.
#[derive(Deserialize)]
struct Fuzzed {
    seeds: u64,
    events: u64,
    wall_ns: u64,
    virtual_ns: u64,
}

impl Fuzzed {
    fn seed_ns(&self) -> f64 {
        self.wall_ns as f64 / self.seeds as f64
    }
}

impl Program {
    fn current() -> Result<Program, String> {
        let mut cargo = Command::new("cargo");
        cargo.args(["build", "--profile", "full", "--locked", "--package", "xtask", "--target-dir", "target"]);
        shell::run(cargo.current_dir(shell::root())).map(|()| Program::within(shell::root(), "full"))
    }

    /// Builds a commit, unless an earlier run has.
    fn of_commit(commit: &str) -> Result<Program, String> {
        let program = Program::within(&shell::folder("before")?.join(commit), "release");
        // A name such as `HEAD` can mean another commit by now.
        if commit.bytes().all(|digit| digit.is_ascii_hexdigit()) && program.0.is_file() {
            return Ok(program);
        }
        eprintln!("bench: building {commit}");
        let mut cargo = Command::new("cargo");
        cargo.args(["build", "--release", "--locked", "--package", "xtask", "--target-dir", "target"]);
        // These are the settings of the profile `full`, which older commits lack.
        let full = [("OPT_LEVEL", "3"), ("LTO", "thin"), ("CODEGEN_UNITS", "1"), ("DEBUG", "line-tables-only")];
        cargo.envs(full.map(|(name, value)| (format!("CARGO_PROFILE_RELEASE_{name}"), value)));
        shell::run(cargo.current_dir(shell::sources_of(commit)?)).map(|()| program)
    }

    fn within(sources: &Path, profile: &str) -> Program {
        Program(sources.join("target").join(profile).join("xtask").with_extension(std::env::consts::EXE_EXTENSION))
    }

    fn fuzz(&self, campaign: Fuzz<'_>) -> Result<Fuzzed, String> {
        #[derive(Deserialize)]
        struct Report {
            scenarios: [Fuzzed; 1],
        }
        let path = shell::folder(campaign.folder)?.join("report.json");
        shell::run(self.command(campaign)?.arg("--json").arg(&path))?;
        let report = serde_json::from_str(&shell::read(&path)?);
        let Report { scenarios: [fuzzed] } = report.map_err(|error| format!("{}: {error}", path.display()))?;
        Ok(fuzzed)
    }

    fn command(&self, Fuzz { scenario, seeds, jobs, folder }: Fuzz<'_>) -> Result<Command, String> {
        let mut command = Command::new(&self.0);
        command.args(["fuzz", scenario, "--base", "7", "--seeds", &seeds.to_string(), "--jobs", &jobs.to_string()]);
        command.arg("--out").arg(shell::empty_folder(&format!("{folder}/cases"))?);
        Ok(command)
    }

    fn profile(&self, campaign: Fuzz<'_>, event_ns: f64) -> Result<Profile, String> {
        let counts = callgrind::count(&[], &self.command(campaign)?)?;
        let instruction_ns = event_ns / counts.iter().sum::<u64>() as f64;
        let layers_ns = callgrind::LAYERS.into_iter().zip(counts.map(|count| count as f64 * instruction_ns)).collect();
        Ok(Profile { scenario: campaign.scenario.to_owned(), layers_ns })
    }

    /// Shrinks the failure of each seed on one thread. Returns the stored cases, with the number of runs for each.
    fn shrink(&self, scenario: &str, seeds: &[u64]) -> Result<Vec<String>, String> {
        let shrink = |seed: &u64| {
            let case = shell::empty_folder("one/shrunk")?.join("case.json");
            let mut command = Command::new(&self.0);
            command.args(["shrink", "--scenario", scenario, "--seed", &seed.to_string(), "--jobs", "1", "--unbounded"]);
            shell::run_to_exit(command.args(["--with", "at 1s wipe n2 for 100ms", "--save"]).arg(&case), 1)?;
            shell::read(&case)
        };
        seeds.iter().map(shrink).collect()
    }
}
