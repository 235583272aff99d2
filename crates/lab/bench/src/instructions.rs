//! The instruction counts of fixed work, and their record in the repository.

use std::fmt::Write;
use std::hint::black_box;
use std::path::PathBuf;
use std::process::Command;

use campaign::Scenario;
use sim::{Expansion, Hex, RunOptions};

use crate::{callgrind, cores, ping_pong, rings, shell};

/// The growth at which the check fails.
const TOLERANCE_PERCENT: u64 = 3;

/// The seeds of each scenario.
const SEEDS: u64 = 8;

type Work<'a> = Box<dyn FnOnce() + 'a>;

/// Returns the names of all work, each with a function that prepares it.
fn all<'a>(scenarios: &'a [Scenario]) -> Vec<(String, Box<dyn Fn() -> Work<'a> + 'a>)> {
    let mut all: Vec<(String, Box<dyn Fn() -> Work<'a>>)> = vec![
        ("engine/50".into(), Box::new(|| Box::new(ping_pong::work(50, 50_000)))),
        ("engine/1000".into(), Box::new(|| Box::new(ping_pong::work(1_000, 50_000)))),
        ("core/raft/1".into(), Box::new(|| Box::new(cores::work(1, 5_120)))),
        ("core/raft/256".into(), Box::new(|| Box::new(cores::work(256, 5_120)))),
        ("core/ring/search".into(), Box::new(|| Box::new(rings::search_work(100, 10_000)))),
        ("core/ring/join".into(), Box::new(|| Box::new(rings::join_work(1_000)))),
    ];
    for scenario in scenarios {
        all.push((format!("seeds/{}", scenario.name()), Box::new(move || Box::new(move || run_seeds(scenario)))));
    }
    all
}

fn run_seeds(scenario: &Scenario) {
    for seed in 0..SEEDS {
        let case = scenario.spec().expand(Hex(seed), &Expansion::default());
        let outcome = scenario.run(&case, &mut RunOptions::default()).expect("a seed expands to a valid case");
        // A failing run ends early, and would look fast.
        assert!(outcome.violation().is_none(), "seed {seed}: {:?}", outcome.violation());
    }
}

/// Does the work of this name. [`measure`] calls this in another process, under callgrind.
pub(crate) fn work(scenarios: &[Scenario], name: &str) -> Result<(), String> {
    let prepare = all(scenarios).into_iter().find(|(known, _)| known == name);
    let (_, prepare) = prepare.ok_or_else(|| format!("no work has the name `{name}`"))?;
    counted_work(prepare());
    Ok(())
}

/// Callgrind counts only within this function.
#[inline(never)]
fn counted_work(work: Work<'_>) {
    black_box(work)();
    // A tail call would leave the function.
    black_box(());
}

/// Returns the name and the instructions of all work.
fn measure(scenarios: &[Scenario]) -> Result<Vec<(String, u64)>, String> {
    let count = |name: String| {
        let mut command = Command::new(shell::program()?);
        let layers = callgrind::count(&["--toggle-collect=*counted_work*"], command.args(["--work", &name]))?;
        match layers.iter().sum() {
            0 => Err(format!("callgrind counted no instruction for {name}")),
            total => Ok((name, total)),
        }
    };
    all(scenarios).into_iter().map(|(name, _)| count(name)).collect()
}

fn record_path() -> PathBuf {
    shell::root().join("crates/lab/bench/instructions.txt")
}

/// Counts the instructions, and writes the record.
pub(crate) fn record(scenarios: &[Scenario]) -> Result<(), String> {
    let mut text = "# `cargo xtask bench --instructions record` writes this file, on x86-64.\n".to_owned();
    for (name, count) in measure(scenarios)? {
        _ = writeln!(text, "{name:<18}{count:>12}");
    }
    shell::write(&record_path(), &text)
}

/// Counts the instructions, and prints them beside the record. Returns the names of the work that has grown too much.
pub(crate) fn check(scenarios: &[Scenario]) -> Result<Vec<String>, String> {
    let (table, grown) = compare(&shell::read(&record_path())?, &measure(scenarios)?);
    print!("{table}");
    Ok(grown)
}

fn compare(record: &str, counts: &[(String, u64)]) -> (String, Vec<String>) {
    let (mut table, mut grown) = (format!("{:<18}{:>12}{:>12}\n", "work", "recorded", "now"), Vec::new());
    for (name, count) in counts {
        let line = record.lines().filter_map(|line| line.split_once(' ')).find(|(known, _)| known == name);
        let recorded: u64 = line.and_then(|(_, count)| count.trim().parse().ok()).unwrap_or(0);
        let percent = 100.0 * (*count as f64 / recorded as f64 - 1.0);
        _ = writeln!(table, "{name:<18}{recorded:>12}{count:>12}{percent:>+8.1} %");
        if 100 * count > (100 + TOLERANCE_PERCENT) * recorded {
            grown.push(name.clone());
        }
    }
    (table, grown)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn growth_above_three_percent_and_a_missing_record_fail() {
        let record = "# text\nat_limit  1000\nabove  1000\nfaster  1000\n";
        let counts = [("at_limit", 1_030), ("above", 1_031), ("faster", 10), ("new", 1)];
        let (_, grown) = compare(record, &counts.map(|(name, count)| (name.to_owned(), count)));
        assert_eq!(grown, ["above", "new"]);
    }
}
