//! The report with which a campaign ends: the finding, its cause and its command, in the last lines.
//!
//! The counters, the choices of Linux and the events of servers stay in the whole report.

use std::fmt;
use std::path::Path;

use sim::{Part, Shrunk, Story, StoryLine};

use super::block::{RunFacts, labelled};
use super::opening::Line;
use super::{Cause, FailureReport};
use crate::logs::plain;

/// The lines that a reader finds at the end of a log. The verdict of the campaign precedes them.
const BLOCK_LINES_MAX: usize = 15;

/// The lines about the cause, if the evidence has to fill them.
const STORY_LINES_MAX: usize = 6;

const EVIDENCE_CHARACTERS_MAX: usize = 200;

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
        let mut sentence = block.sentence.lines().map(|line| format!("  {}", without_heal(line)));
        let head = [block.head.clone()].into_iter().chain(sentence.next()).collect();
        let is_cut_short = facts.shrunk.as_ref().is_some_and(|(shrunk, _)| !shrunk.minimal);
        let cause = self.cause.iter().map(|line| aligned(&without_heal(line)));
        let commands = [
            labelled("shrink", block.replay.shrink().filter(|_| is_cut_short)),
            labelled("report", file.map(Path::display)),
            labelled("replay", [&block.replay]),
        ];
        let mut parts: Vec<(Urgency, Vec<String>)> = vec![
            (Urgency::Essential, head),
            (Urgency::Sentence, sentence.collect()),
            (Urgency::Essential, labelled("known", &self.diagnosis.known_as)),
            (Urgency::Essential, cause.filter(|line| block.needs.is_none() || line != "  faults: none").collect()),
            (Urgency::Script, facts.script_lines()),
            (Urgency::Clue, facts.output_lines()),
            (Urgency::States, facts.state_lines()),
            (Urgency::Doubt, facts.clue_lines()),
            (Urgency::Clue, [labelled("knobs", &facts.knobs), labelled("versions", &facts.versions)].concat()),
            (Urgency::Clue, facts.needed_choices()),
            (Urgency::Essential, labelled("needs", block.needs.as_ref().map(|needs| needs.replace(" · ", " and ")))),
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

/// A reader who has not read the manual does not know the heal.
fn without_heal(text: &str) -> String {
    text.replace(" of the heal", " after the faults ended").replace(" after the heal", " after the faults ended")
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
    let all =
        format!("the {} {} of the first failing run", from.faults, if from.nodes == 0 { "delays" } else { "faults" });
    match to.faults {
        count if !minimal || count == 0 || count >= from.faults => None,
        1 => Some(format!("1 of {all} is enough")),
        count => Some(format!("{count} of {all} are enough")),
    }
}

/// Adds the events on which the violation rests to the lines about its cause, as far as there is room. The first and the last ones count most.
pub(super) fn add_evidence(lines: &mut Vec<Line>, story: &Story, sentence: &str) {
    let is_news = |line: &&StoryLine| {
        let what = line.text.split_once("  ").map_or("", |(_, what)| what.trim());
        let is_of_harness = line.text.starts_with('*');
        let is_fault = lines.iter().any(|(time, title, _)| (*time, *title) == (Some(line.time), "fault"))
            && what.contains("(item ");
        // For example `stops: called exit(1)`. That a timer was due says nothing.
        let detail = what.rsplit(": ").next().unwrap_or(what);
        let restates =
            what == "deadline" || sentence.contains(detail) || sentence.lines().any(|own| what.contains(own));
        line.part == Part::Evidence && !is_of_harness && !is_fault && !restates
    };
    let mut evidence = Vec::from_iter(story.lines.iter().filter(is_news));
    let room = STORY_LINES_MAX.saturating_sub(lines.len());
    if evidence.len() > room {
        evidence.drain(room / 2..evidence.len() - room.div_ceil(2));
    }
    let first_fault = lines.iter().filter(|line| line.1 == "fault").filter_map(|line| line.0).min();
    for StoryLine { time, text, .. } in evidence {
        let words = Vec::from_iter(text.split_whitespace().filter(|word| !is_number_of_operation(word)));
        let text = String::from_iter(words.join(" ").chars().take(EVIDENCE_CHARACTERS_MAX));
        lines.push((Some(*time), if first_fault.is_some_and(|fault| *time < fault) { "before" } else { "then" }, text));
    }
}

fn is_number_of_operation(word: &str) -> bool {
    word.strip_prefix('#').is_some_and(|number| number.parse::<u32>().is_ok())
}
