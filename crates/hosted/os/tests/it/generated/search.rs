//! Compares two sides on many sequences.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::Path;
use std::str::FromStr;
use std::{env, fs};

use super::difference::{Comparison, Side};
use super::grammar::Grammar;
use crate::node;

/// The sequences for one boot and one namespace. Each has ports of its own there, so `TIME_WAIT` does not reach the next one.
pub const BATCH: usize = 500;

/// Compares two sides on the sequences that the variables select.
pub fn search(grammar: &'static Grammar, real: Side<'_>, other: Side<'_>) {
    if let Some(file) = variable::<String>("CALLS_FILE") {
        let text = fs::read_to_string(&file).unwrap_or_else(|error| panic!("CALLS_FILE: {file}: {error}"));
        let calls = text.lines().map(|line| line.split('#').next().unwrap_or_default().trim());
        let calls = calls.filter(|call| !call.is_empty()).collect::<Vec<_>>().join("\n");
        let comparison = Comparison::all(&[calls], real, other).remove(0);
        println!("{comparison}");
        return assert_eq!(comparison.kind(), None);
    }
    let seed = variable("CALLS_SEED").unwrap_or(1);
    let (theme, shown) = (variable::<String>("CALLS_THEME"), variable::<usize>("CALLS_DIFFERENCES"));
    let mut sequences = grammar.sequences(seed, theme.as_deref()).take(variable("CALLS_SEQUENCES").unwrap_or(400));
    let mut kinds: BTreeMap<String, Vec<Comparison>> = BTreeMap::new();
    let (mut count, mut calls, mut late) = (0, 0, 0);
    while kinds.is_empty() || shown.is_some() {
        let batch: Vec<String> = sequences.by_ref().take(BATCH).collect();
        if batch.is_empty() {
            break;
        }
        let comparisons = Comparison::all(&batch, real, other);
        (count, late) = (count + comparisons.len(), late + batch.len() - comparisons.len());
        for comparison in comparisons {
            calls += comparison.len();
            if let Some(kind) = comparison.kind() {
                kinds.entry(kind).or_default().push(comparison);
            }
        }
    }
    let differing: usize = kinds.values().map(Vec::len).sum();
    let theme = theme.map(|theme| format!(" CALLS_THEME={theme}")).unwrap_or_default();
    let summary = format!(
        "CALLS_SEED={seed}{theme}: {differing} of {count} sequences differ, in {} ways; {calls} calls agree; {late} sequences were held up",
        kinds.len()
    );
    let mut kinds: Vec<(String, Vec<Comparison>)> = kinds.into_iter().collect();
    kinds.sort_by_key(|(_, examples)| std::cmp::Reverse(examples.len()));
    kinds.truncate(shown.unwrap_or(1));
    kinds.sort_by(|one, other| one.0.cmp(&other.0));
    let mut report = String::new();
    for (kind, examples) in kinds {
        let times = examples.len();
        let shortest = examples.into_iter().min_by_key(Comparison::len).expect("a kind has an example");
        writeln!(report, "# {kind} ({times} times)\n{}", shortest.shrunk(real, other)).unwrap();
    }
    assert!(differing == 0, "\n{report}{summary}");
    assert!(count > 0 && count >= 3 * late, "expected to compare three quarters of the sequences; {summary}");
    println!("{summary}");
}

/// Each goal has a word that selects sequences, a part of a call, and a part of its result or `+` for a positive number.
/// A tenth of the selected sequences must have such a call.
pub fn assert_reached(goals: &[(&str, &str, &str)], sequences: &[String], observed: &[Option<Vec<String>>]) {
    let mut missed: Vec<&(&str, &str, &str)> = Vec::new();
    for goal @ &(word, call, result) in goals {
        let is_goal = |(line, seen): (&str, &String)| {
            line.contains(call)
                && if result == "+" { seen.starts_with(|it| matches!(it, '1'..='9')) } else { seen.contains(result) }
        };
        let selected = sequences.iter().zip(observed).filter(|(calls, _)| calls.contains(word));
        let count = selected.clone().count();
        let reached = selected.filter(|(calls, seen)| calls.lines().zip(seen.iter().flatten()).any(is_goal)).count();
        println!("{reached:4} of {count:4} sequences with {word}: {call} # {result}");
        missed.extend((reached * 10 <= count).then_some(goal));
    }
    assert!(missed.is_empty(), "too few sequences reach {missed:?}");
}

pub fn variable<T: FromStr>(name: &str) -> Option<T> {
    let text = env::var(name).ok()?;
    Some(text.parse().unwrap_or_else(|_| panic!("{name}: expected a whole number; received `{text}`")))
}

/// The folder of a test without a node.
pub struct Folder(pub Box<Path>);

impl Folder {
    pub fn new(name: &str) -> Folder {
        let path = node::folder(name);
        fs::create_dir_all(&path).unwrap();
        Folder(path.into())
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}
