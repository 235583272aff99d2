//! Whole commands for which a user waits, each with a small input and a ten times larger one. `inputs/waits.toml` lists them.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde::Deserialize;

use crate::row::{Growth, Other, Results, Row, Sample, Unit};
use crate::turns::{EVENTS, Effort};
use crate::{release, shell};

const FACTOR: u64 = 10;

/// GNU `time` counts hundredths of a second. No ratio may divide by zero.
const TICK_NS: f64 = 1e7;

/// A row. All its commands are scripts for `sh`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Wait {
    /// `$SIZE` stands for the size of the input.
    work: String,
    /// That of the small input, with the usual number of events.
    size: u64,
    #[serde(default)]
    prepare: String,
    timed: Step,
    /// The name of a peer or a floor, and its command. It runs after ours, in the same folder.
    beside: Option<(String, Step)>,
}

/// A command with its verdict. The time of a command that has ended in another way would mean nothing.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Step {
    run: String,
    #[serde(default)]
    exit: i32,
    #[serde(default)]
    prints: String,
}

#[derive(Clone, Copy)]
struct Usage {
    cpu_ns: f64,
    /// The resident memory of the largest process.
    peak_bytes: f64,
}

/// A folder with all inputs at one size, and the build that `squall` means in it.
struct Folder<'a> {
    path: PathBuf,
    size: u64,
    squall: Option<&'a Path>,
}

/// Measures the commands of the program `squall`, alone or in turns with another commit.
pub(crate) fn of_squall(before: Option<&str>, only: &str, effort: Effort) -> Result<Results, String> {
    let (ours, earlier) = (release::current()?, before.map(release::of_commit).transpose()?);
    // Otherwise the first rows would also pay for the analysis of the executables.
    for squall in [&ours].into_iter().chain(&earlier) {
        Folder::new(1, Some(squall))?.run(&Step::plain("sh warm-up.sh"))?;
    }
    let earlier = before.zip(earlier.as_deref());
    selected("commands", only)?.iter().map(|wait| wait.measure(Some(&ours), earlier, effort)).collect()
}

/// Measures a table whose programs cargo builds.
pub(crate) fn of_cargo(table: &str, only: &str, effort: Effort) -> Result<Results, String> {
    selected(table, only)?.iter().map(|wait| wait.measure(None, None, effort)).collect()
}

fn inputs() -> PathBuf {
    shell::root().join("crates/lab/bench/inputs")
}

/// Returns the rows of a table whose names contain a text.
fn selected(table: &str, only: &str) -> Result<Vec<Wait>, String> {
    let path = inputs().join("waits.toml");
    let mut tables: BTreeMap<String, Vec<Wait>> =
        toml::from_str(&shell::read(&path)?).map_err(|error| format!("{}: {error}", path.display()))?;
    let waits = Vec::from_iter(tables.remove(table).into_iter().flatten().filter(|wait| wait.work.contains(only)));
    if waits.is_empty() { Err(format!("no row of `{table}` has `{only}` in its name")) } else { Ok(waits) }
}

impl Wait {
    fn measure(&self, squall: Option<&Path>, earlier: Option<(&str, &Path)>, effort: Effort) -> Result<Row, String> {
        let size = (self.size * effort.events / EVENTS).max(1);
        let name = self.work.replace("$SIZE", &(FACTOR * size).to_string());
        eprintln!("bench: {name}");
        let round = |_| {
            let (small, _) = self.run(size, squall)?;
            let (large, folder) = self.run(FACTOR * size, squall)?;
            let beside = self.beside.iter().map(|(_, step)| folder.run(step));
            let before = earlier.iter().map(|(_, squall)| Ok(self.run(FACTOR * size, Some(squall))?.0));
            Ok((small, large, beside.chain(before).collect::<Result<Vec<_>, String>>()?))
        };
        let rounds = (0..effort.rounds).map(round).collect::<Result<Vec<_>, String>>();
        let rounds = rounds.map_err(|error| format!("{name}: {error}"))?;
        let sample = |value: fn(Usage, Usage) -> f64| Sample::of(rounds.iter().map(|it| value(it.0, it.1)));
        let rivals = self.beside.iter().map(|(name, _)| name.as_str()).chain(earlier.map(|(commit, _)| commit));
        let other = |(side, name): (usize, &str)| Other {
            name: name.to_owned(),
            cost: Sample::of(rounds.iter().map(|(.., others)| others[side].cpu_ns)),
            ratio: Sample::of(rounds.iter().map(|(_, large, others)| large.cpu_ns / others[side].cpu_ns)),
        };
        Ok(Row {
            name,
            unit: Unit::Nanoseconds,
            ours: sample(|_, large| large.cpu_ns),
            others: rivals.enumerate().map(other).collect(),
            growth: Some(Growth {
                time: sample(|small, large| large.cpu_ns / small.cpu_ns),
                peak_bytes: sample(|_, large| large.peak_bytes),
                memory: sample(|small, large| large.peak_bytes / small.peak_bytes),
            }),
        })
    }

    /// Each run gets a new folder, because a campaign would replay the cases of the one before.
    fn run<'a>(&self, size: u64, squall: Option<&'a Path>) -> Result<(Usage, Folder<'a>), String> {
        let folder = Folder::new(size, squall)?;
        folder.run(&Step::plain(&self.prepare))?;
        Ok((folder.run(&self.timed)?, folder))
    }
}

impl Step {
    fn plain(script: &str) -> Step {
        Step { run: script.to_owned(), exit: 0, prints: String::new() }
    }
}

impl<'a> Folder<'a> {
    fn new(size: u64, squall: Option<&'a Path>) -> Result<Folder<'a>, String> {
        let path = shell::empty_folder("wait")?;
        for entry in fs::read_dir(inputs()).into_iter().flatten().flatten() {
            let text = shell::read(&entry.path())?.replace("$SIZE", &size.to_string());
            shell::write(&path.join(entry.file_name()), &text)?;
        }
        // Without it, Squall would store its cases in this repository.
        shell::write(&path.join("Cargo.lock"), "")?;
        Ok(Folder { path, size, squall })
    }

    /// Runs a step under GNU `time`. The peak of a direct child would include the memory of this program.
    fn run(&self, Step { run, exit, prints }: &Step) -> Result<Usage, String> {
        let [figures, log] = ["time", "log"].map(|extension| self.path.with_extension(extension));
        let mut time = Command::new("time");
        time.args(["--quiet", "--format=%U %S %M", "--output"]).arg(&figures).args(["sh", "-ec", run]);
        time.current_dir(&self.path).env("ROOT", shell::root()).env("SIZE", self.size.to_string());
        // `cargo run` sets it, and Squall would store its cases in this repository, where the next size finds them.
        time.env_remove("CARGO_MANIFEST_DIR");
        time.envs(self.squall.map(|squall| ("SQUALL", squall)));
        let output = time.output().map_err(|error| format!("cannot run GNU time: {error}"))?;
        let printed = String::from_utf8_lossy(&[output.stderr, output.stdout].concat()).into_owned();
        shell::write(&log, &printed)?;
        if output.status.code() != Some(*exit) || !printed.contains(prints) {
            return Err(format!(
                "expected exit {exit} and `{prints}`, received {}; see {}",
                output.status,
                log.display()
            ));
        }
        match Vec::from_iter(shell::read(&figures)?.split_whitespace().flat_map(str::parse::<f64>))[..] {
            [user, system, kib] => Ok(Usage { cpu_ns: TICK_NS.max(1e9 * (user + system)), peak_bytes: 1024.0 * kib }),
            _ => Err(format!("{}: expected two times and a size", figures.display())),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_row_names_its_size() {
        for table in ["commands", "rust", "builds"] {
            assert!(selected(table, "").expect("the file is valid").iter().all(|wait| wait.work.contains("$SIZE")));
        }
    }

    #[test]
    fn only_the_expected_verdict_gives_a_row() {
        let measure = |timed: &str| {
            let wait: Wait =
                toml::from_str(&format!("work = '$SIZE things'\nsize = 2\ntimed = {timed}")).expect("a row");
            wait.measure(None, None, Effort { events: EVENTS, rounds: 1 }).map(|row| row.name)
        };
        assert_eq!(measure("{ run = 'echo FAIL; exit 1', exit = 1, prints = 'FAIL' }"), Ok("20 things".into()));
        assert!(measure("{ run = 'echo FAIL', exit = 1, prints = 'FAIL' }").is_err());
        assert!(measure("{ run = 'exit 1', exit = 1, prints = 'FAIL' }").is_err());
    }
}
