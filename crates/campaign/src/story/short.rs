//! The report with which a campaign ends: the finding, its cause and its command, in the last lines.
//!
//! The counters, the choices of Linux and the events of servers stay in the whole report.

use std::fmt;
use std::path::Path;

use sim::{Part, Phrase, Shrunk, Story, StoryLine};

use super::block::{RunFacts, labelled};
use super::opening::Line;
use super::{Cause, FailureReport};
use crate::logs::plain;

/// The lines that a reader finds at the end of a log. The verdict of the campaign precedes them.
const BLOCK_LINES_MAX: usize = 15;

/// The lines about the cause, if the evidence has to fill them.
const STORY_LINES_MAX: usize = 6;

const EVIDENCE_CHARACTERS_MAX: usize = 200;

/// The last events that stand for the cause of a failure without a fault.
const LAST_EVENTS_MAX: usize = 3;

/// Messages, plans and traces keep the words of the releases. A reader who has not read the manual gets others.
const FINDING_WORDS: [(&str, &str); 2] =
    [("s of the heal", "s after the faults ended"), ("s after the heal", "s after the faults ended")];
const FAULT_WORDS: [(&str, &str); 4] = [
    ("`: has this name again", "`: its rename was undone"),
    (", let the sender vanish within it", ", the client disappears midway without closing the connection"),
    (", let the sender vanish", ", the client disappears without closing the connection"),
    ("s, silence ", "s, a one-way partition drops all messages that leave "),
];

/// A failure in the last lines of a campaign or a test.
pub(crate) struct ShortReport {
    /// What comes before these lines, such as the events of state machines. An empty line ends each paragraph.
    pub(crate) context: String,
    /// It begins with `sim: FAILED`, and ends with `replay:`.
    pub(crate) block: String,
}

impl fmt::Display for ShortReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.context, self.block)
    }
}

/// How much a part of the block matters. The last ones move above the block if that would be too long.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Urgency {
    Essential,
    Doubt,
    Sentence,
    Clue,
    Script,
    Others,
    Shrinking,
    States,
}

impl FailureReport {
    /// Returns the short form, with `further` lines above its commands. `file` has the whole report.
    pub(crate) fn short(&self, further: &[(&str, String)], file: Option<&Path>) -> ShortReport {
        let (block, no_facts) = (&self.block, RunFacts::default());
        let facts = block.facts.as_ref().unwrap_or(&no_facts);
        let mut sentence = block.sentence.lines().map(|line| format!("  {}", explained(line, &FINDING_WORDS)));
        let head = [block.head.clone()].into_iter().chain(sentence.next()).collect();
        let is_cut_short = facts.shrunk.as_ref().is_some_and(|(shrunk, _)| !shrunk.minimal);
        let cause = self
            .cause
            .iter()
            .map(|line| aligned(&explained(line, if line.starts_with("fault") { &FAULT_WORDS } else { &[] })));
        let commands = [
            labelled("shrink", block.replay.shrink().filter(|_| is_cut_short)),
            labelled("report", file.map(Path::display)),
            labelled("replay", [&block.replay]),
        ];
        let mut parts: Vec<(Urgency, Vec<String>)> = vec![
            (Urgency::Essential, head),
            (Urgency::Sentence, sentence.collect()),
            (Urgency::Essential, labelled("known", &block.known_as)),
            (Urgency::Essential, cause.filter(|line| block.needs.is_none() || line != "  faults: none").collect()),
            (Urgency::Script, facts.script_lines()),
            (Urgency::Clue, facts.output_lines()),
            (Urgency::States, facts.state_lines()),
            (Urgency::Doubt, facts.clue_lines()),
            (Urgency::Clue, [labelled("knobs", &facts.knobs), labelled("versions", &facts.versions)].concat()),
            (Urgency::Clue, facts.needed_choices()),
            (Urgency::Essential, labelled("needs", block.needs.as_deref().map(needs))),
            (Urgency::Shrinking, labelled("shrunk", facts.shrunk.as_ref().and_then(|(shrunk, _)| reduction(shrunk)))),
            (Urgency::Others, further.iter().flat_map(|(label, text)| labelled(label, [text])).collect()),
            (Urgency::Essential, commands.concat()),
        ];
        let mut above = Vec::new();
        while parts.iter().map(|(_, lines)| lines.len()).sum::<usize>() > BLOCK_LINES_MAX
            && let Some(least) =
                (0..parts.len()).filter(|at| parts[*at].0 > Urgency::Essential).max_by_key(|at| parts[*at].0)
        {
            above.splice(..0, parts.remove(least).1);
        }
        let above =
            (!above.is_empty()).then(|| plain(&format!("sim: more about the failure below\n{}", above.join("\n"))));
        // The events of servers are packets and writes, and their opening says more.
        let events = self.story.as_ref().filter(|_| self.opening.is_empty()).map(Cause::to_string);
        let paragraphs = [events, self.backtrace.clone(), self.waits.clone(), above].into_iter().flatten();
        ShortReport {
            context: paragraphs.map(|paragraph| paragraph + "\n\n").collect(),
            block: plain(&Vec::from_iter(parts.into_iter().flat_map(|(_, lines)| lines)).join("\n")),
        }
    }
}

/// Replaces whole words, so `status of the health check` stays.
fn explained(line: &str, words: &[(&str, &str)]) -> String {
    words.iter().fold(line.to_owned(), |line, (released, plain)| match line.split_once(released) {
        Some((before, after))
            if !(released.ends_with(char::is_alphabetic) && after.starts_with(char::is_alphabetic)) =>
        {
            format!("{before}{plain}{after}")
        }
        _ => line,
    })
}

fn needs(kinds: &str) -> String {
    let kinds = kinds.replace(" · ", " and ");
    kinds
        .strip_prefix("at most ")
        .map(|kinds| format!("{kinds}, or less: the case is not fully shrunk"))
        .unwrap_or(kinds)
}

/// An opening leaves room for the label `failure`, and the lines of a block do not.
fn aligned(line: &str) -> String {
    match line.split_once(": ").filter(|(label, _)| !label.contains(' ')) {
        Some((label, text)) => labelled(label, [text.trim_start()]).concat(),
        None => format!("  {line}"),
    }
}

/// Says how many faults the shrinker has removed.
fn reduction(Shrunk { from, to, minimal, .. }: &Shrunk) -> Option<String> {
    // The case of a flaky test counts no nodes.
    let all = format!("the {} {}", from.faults, if from.nodes == 0 { "delays" } else { "planned faults" });
    match to.faults {
        count if !minimal || count == 0 || count >= from.faults => None,
        1 => Some(format!("1 of {all} is enough")),
        count => Some(format!("{count} of {all} are enough")),
    }
}

/// Adds the events on which the violation rests to the lines about its cause, as far as there is room. The first and the last ones count most.
///
/// If there is neither a fault nor evidence, the order of the last events is the cause, as when a program reads a half-written file.
pub(super) fn add_evidence(lines: &mut Vec<Line>, story: &Story, sentence: &str) {
    let is_news = |line: &&StoryLine| {
        let Phrase { what, brief, item, .. } = &line.text;
        let is_fault =
            lines.iter().any(|(time, title, _)| (*time, *title) == (Some(line.time), "fault")) && item.is_some();
        // For example `stops: called exit(1)`.
        let detail = what.rsplit(": ").next().unwrap_or(what);
        let restates = sentence.contains(detail) || sentence.lines().any(|own| what.contains(own));
        !line.text.is_of_cluster() && !is_fault && !restates && !brief.is_empty()
    };
    let first_fault = lines.iter().filter(|line| line.1 == "fault").filter_map(|line| line.0).min();
    let (mut evidence, context): (Vec<_>, Vec<_>) =
        story.lines.iter().filter(is_news).partition(|it| it.part == Part::Evidence);
    if evidence.is_empty() && first_fault.is_none() {
        evidence = context[context.len().saturating_sub(LAST_EVENTS_MAX)..].to_vec();
    }
    let room = STORY_LINES_MAX.saturating_sub(lines.len());
    if evidence.len() > room {
        evidence.drain(room / 2..evidence.len() - room.div_ceil(2));
    }
    for StoryLine { time, text, .. } in evidence {
        let title = match first_fault {
            Some(fault) if *time < fault => "before",
            Some(_) => "then",
            None => "event",
        };
        lines.push((
            Some(*time),
            title,
            format!("{} {}", text.who, text.brief).chars().take(EVIDENCE_CHARACTERS_MAX).collect(),
        ));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_of_a_user_stay() {
        let explained = |line| explained(line, &FINDING_WORDS);
        assert_eq!(explained("no answer within 5s of the heal"), "no answer within 5s after the faults ended");
        assert_eq!(explained("status of the health check"), "status of the health check");
    }
}
