//! The changes that `cargo mutants --list --json` prints, as mutants.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;

use serde::Deserialize;
use sim::content_hash;

use super::super::mutant::{Edit, Mutant};
use super::super::sources::Sources;

/// The scenarios that run the code of each package.
const SCENARIOS: [(&str, &[&str]); 3] = [
    (
        "squall-raft",
        &[
            "raft",
            "raft/members",
            "raft/bursts",
            "raft/partial",
            "raft/requests",
            "kv",
            "kv/leases",
            "kv/members",
            "store",
        ],
    ),
    ("squall-ring", &["ring", "ring/narrow", "store"]),
    ("squall-wal", &["wal", "wal/rot", "raft"]),
];

/// One change in the list.
#[derive(Deserialize)]
struct Change {
    /// For example `crates/raft/src/log.rs:7:9: replace < with <= in Log::get`.
    name: String,
    package: String,
    file: String,
    span: Span,
    replacement: String,
}

/// The replaced text: from `start` up to, but not including, `end`.
#[derive(Deserialize)]
struct Span {
    start: Position,
    end: Position,
}

/// Both numbers start at 1. The column counts characters.
#[derive(Clone, Copy, Deserialize)]
struct Position {
    line: usize,
    column: usize,
}

/// Draws a sample from a list, sorted by file. The sample has the changes with these `ranks` by a hash of the name, so most of them
/// stay in it after a commit.
///
/// # Errors
/// Returns one line if the text is not such a list, or does not match the sources.
pub(in super::super) fn draw(list: &str, ranks: Range<usize>, sources: &Sources) -> Result<Vec<Mutant>, String> {
    let changes: Vec<Change> = serde_json::from_str(list)
        .map_err(|error| format!("expected the output of `cargo mutants --list --json`: {error}"))?;
    let mut times: BTreeMap<String, usize> = BTreeMap::new();
    let mut mutants = Vec::new();
    for change in changes {
        // Lines move with every commit. A number distinguishes equal changes to one function.
        let text = change.name.splitn(4, ':').last().unwrap_or_default().trim();
        let mut name = format!("{}: {text}", change.file);
        let time = times.entry(name.clone()).and_modify(|time| *time += 1).or_insert(1);
        if *time > 1 {
            name += &format!(" ({time})");
        }
        mutants.push(change.mutant(name, sources)?);
    }
    mutants.sort_by_cached_key(|mutant| content_hash(&mutant.breaks));
    let mut mutants: Vec<Mutant> = mutants.into_iter().take(ranks.end).skip(ranks.start).collect();
    mutants.sort_by(|one, other| one.breaks.cmp(&other.breaks));
    Ok(mutants)
}

impl Change {
    fn mutant(self, name: String, sources: &Sources) -> Result<Mutant, String> {
        let Change { package, file, span, replacement, .. } = self;
        let scenarios = SCENARIOS.iter().find(|(known, _)| *known == package);
        let (_, scenarios) =
            scenarios.ok_or_else(|| format!("{name}: no scenario is known for the package {package}"))?;
        let source = sources.text(Path::new(&file)).ok_or_else(|| format!("{file}: no such source file"))?;
        let range = offset(source, span.start).zip(offset(source, span.end)).filter(|(start, end)| start <= end);
        let (start, end) = range.ok_or_else(|| format!("{name}: the list does not match the sources"))?;
        let replace = format!("{}{replacement}{}", &source[..start], &source[end..]);
        Ok(Mutant {
            id: format!("S{:016x}", content_hash(&name)),
            suite: scenarios[0].to_owned(),
            // The whole file occurs once in itself.
            edits: vec![Edit { file, find: source.to_owned(), replace }],
            text: name.clone(),
            breaks: name,
            properties: Vec::new(),
            faults: Vec::new(),
            scenarios: scenarios.iter().map(|name| (*name).to_owned()).collect(),
            source: "cargo-mutants".into(),
            impossible: None,
        })
    }
}

/// Returns the index of the byte at a position, which may be the end of a line.
fn offset(text: &str, at: Position) -> Option<usize> {
    let lines: usize = text.split_inclusive('\n').take(at.line.checked_sub(1)?).map(str::len).sum();
    let line = text[lines..].lines().next()?;
    let columns = line.char_indices().map(|(index, _)| index).chain([line.len()]);
    Some(lines + columns.into_iter().nth(at.column.checked_sub(1)?)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn span_counts_lines_and_characters() {
        let text = "ä = 1;\nb\n";
        let at = |line, column| offset(text, Position { line, column });
        assert_eq!([at(1, 1), at(1, 2), at(1, 7), at(2, 2)], [Some(0), Some(2), Some(7), Some(9)]);
        assert_eq!([at(0, 1), at(1, 8), at(3, 1)], [None; 3]);
    }
}
