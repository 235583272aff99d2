//! The paragraph with the log lines that a passing run does not print.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use sim::{NodeId, Time, Wording};

use crate::logs::{Kind, Kinds};

const LINES_MIN: usize = 4;
const LINES_MAX: usize = 12;
const LINE_CHARACTERS_MAX: usize = 240;

/// The heading, the count of omitted lines, and the empty line behind them.
const FRAME_LINES: usize = 3;

/// The usual names of the levels above "info".
const ALARMS: [&str; 10] = ["wrn", "ftl", "warn", "warning", "err", "error", "crit", "critical", "fatal", "panic"];

/// Returns the paragraph, in about `room` lines. It does not repeat the lines that `block` shows.
pub(super) fn paragraph(
    unusual: &Kinds,
    suspect: Option<NodeId>,
    wording: &Wording,
    block: &str,
    room: usize,
) -> Option<String> {
    let mut kinds = unusual.in_order();
    kinds.retain(|kind| !is_shown(&kind.text, block));
    let shown = most_telling(&kinds, suspect, room.saturating_sub(FRAME_LINES).clamp(LINES_MIN, LINES_MAX));
    let width = shown.iter().map(|kind| wording.node(kind.node).len()).max()?;
    let mut text = "sim: log lines that the same case does not print without faults".to_owned();
    for Kind { time, node, text: line, count, .. } in &shown {
        let repeats = if *count > 1 { format!("  ({count} such lines)") } else { String::new() };
        text += &format!("\n  {:>9}  {:<width$}  {}{repeats}", time.to_string(), wording.node(*node), abridged(line));
    }
    if shown.len() < kinds.len() {
        text += &format!("\n  these are {} of {} kinds; the page of `view` marks all", shown.len(), kinds.len());
    }
    Some(text)
}

/// Whether the explanation quotes a line, or `output:` has it. A note of several lines is the report of a sanitizer.
fn is_shown(line: &str, block: &str) -> bool {
    line.contains('\n') || block.contains(&format!("{line:?}")) || block.contains(&format!(" {line}\n"))
}

/// Selects lines, in order of time. Servers come before clients, alarms before the rest, and the frames of a traceback last. Next come the lines of the
/// `suspect`, whose error is behind the failure. Then a line counts more, the longer its process had no news: a burst of lines has one cause,
/// and the first of them names it.
pub(super) fn most_telling<'a>(kinds: &[&'a Kind], suspect: Option<NodeId>, count: usize) -> Vec<&'a Kind> {
    let mut last = BTreeMap::new();
    let mut silence = |kind: &Kind| kind.time - last.insert(kind.node, kind.time).unwrap_or(Time::ZERO);
    let mut rank = |kind: &Kind| {
        let is_frame = kind.text.starts_with(char::is_whitespace);
        (kind.node.is_client(), is_frame, !is_alarm(&kind.text), Some(kind.node) != suspect, Reverse(silence(kind)))
    };
    let mut ranked: Vec<_> = kinds.iter().map(|kind| (rank(kind), *kind)).collect();
    ranked.sort_by_key(|(rank, _)| *rank);
    ranked.truncate(count);
    ranked.sort_by_key(|(_, kind)| kind.order);
    ranked.into_iter().map(|(_, kind)| kind).collect()
}

pub(super) fn is_alarm(line: &str) -> bool {
    let is_exception = |word: &str| word.ends_with("Error") || word.ends_with("Exception");
    let is_level = |word: &str| ALARMS.iter().any(|alarm| word.eq_ignore_ascii_case(alarm));
    line.split(|it: char| !it.is_alphabetic()).any(|word| is_exception(word) || is_level(word))
}

fn abridged(line: &str) -> String {
    match line.char_indices().nth(LINE_CHARACTERS_MAX) {
        Some((end, _)) => format!("{} ({} more characters)", &line[..end], line[end..].chars().count()),
        None => line.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn alarm_of_the_suspect_precedes_those_of_its_callers() {
        let kind = |order: usize, node, text: &str| {
            let time = Time::from_nanos(1_000 / (order as u64 + 1));
            Kind { order, time, node: NodeId::node(node), text: text.into(), remark: None, count: 1 }
        };
        let (caller, server) = (kind(0, 1, "Error: connect ETIMEDOUT"), kind(1, 2, "Warning: short read"));
        for (suspect, expected) in [(None, &caller), (Some(server.node), &server)] {
            assert_eq!(most_telling(&[&caller, &server], suspect, 1)[0].text, expected.text);
        }
    }
}
