//! The report with which a campaign ends: the finding, its cause and its command, in the last lines.
//!
//! The counters, the choices of Linux and the events of servers stay in the whole report.

use std::path::Path;

use explain::{Part, Phrase, Story, StoryLine};
use shrink::Shrunk;
use sim::{NodeId, Time};

use super::block::{LABEL_WIDTH, RunFacts, labelled, replay_row};
use super::opening::{Account, FAULT, FAULTS, Line, NO_FAULT};
use super::{Cause, FailureReport};
use crate::rows::{Row, Rows};
use crate::run::needs::Needs;

/// The lines that a reader finds at the end of a log. The verdict of the campaign precedes them.
const BLOCK_LINES_MAX: usize = 15;

/// The lines about the cause, if the evidence has to fill them.
const STORY_LINES_MAX: usize = 6;

const EVIDENCE_CHARACTERS_MAX: usize = 200;

/// The last events that stand for the cause of a failure without a fault.
const LAST_EVENTS_MAX: usize = 3;

/// A failure in the last lines of a campaign or a test.
pub(crate) struct ShortReport {
    /// What comes before these lines, such as the events of state machines. An empty line ends each paragraph.
    pub(crate) context: Rows,
    /// It begins with `sim: FAILED`, and ends with `replay:`.
    pub(crate) block: Rows,
}

impl ShortReport {
    #[cfg(feature = "cli")]
    pub(crate) fn rows(self) -> Rows {
        self.context.followed_by(self.block)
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
    /// Explains "the heal", if the finding has these words.
    pub(crate) fn heal(&self) -> Option<&'static str> {
        let meaning = "the moment at which the faults end. From then on, the system must recover";
        self.block.sentence.contains(" the heal").then_some(meaning)
    }

    /// Returns the short form, with `further` lines above its commands. `file` has the whole report.
    pub(crate) fn short(&self, further: &[(&str, String)], file: Option<&Path>) -> ShortReport {
        let (block, no_facts) = (&self.block, RunFacts::default());
        let facts = block.facts.as_ref().unwrap_or(&no_facts);
        let mut sentence = block.sentence_rows();
        let head = [block.head.clone()].into_iter().chain(sentence.next()).collect();
        let is_cut_short = facts.shrunk.as_ref().is_some_and(|(shrunk, _)| !shrunk.minimal);
        // The line `needs` says so too.
        let is_news = |(_, title, text): &&Line| block.needs.is_none() || (*title, text.as_str()) != (FAULTS, NO_FAULT);
        let cause = Account {
            lines: self.cause.lines.iter().filter(is_news).cloned().collect(),
            details: self.cause.details.clone(),
        };
        let commands = [
            labelled("shrink", block.replay.shrink().filter(|_| is_cut_short)),
            labelled("report", file.map(Path::display)),
            vec![replay_row(&block.replay)],
        ];
        let mut parts: Vec<(Urgency, Vec<Row>)> = vec![
            (Urgency::Essential, head),
            (Urgency::Sentence, sentence.collect()),
            (Urgency::Sentence, labelled("heal", self.heal())),
            (Urgency::Essential, labelled("known", &block.known_as)),
            (Urgency::Essential, cause.rows(LABEL_WIDTH)),
            (Urgency::Script, facts.script_lines()),
            (Urgency::Clue, facts.output_lines()),
            (Urgency::States, facts.state_lines()),
            (Urgency::Doubt, facts.clue_lines()),
            (Urgency::Clue, [labelled("knobs", &facts.knobs), labelled("versions", &facts.versions)].concat()),
            (Urgency::Clue, facts.needed_choices()),
            (Urgency::Essential, labelled("needs", block.needs.as_ref().map(Needs::in_words))),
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
        // The events of servers are packets and writes, and their opening says more.
        let events = self.story.as_ref().filter(|_| self.opening.is_empty()).map(Cause::to_string);
        let mut context = Rows::default();
        for text in [events, self.backtrace.clone(), self.waits.clone()].into_iter().flatten() {
            context.add_paragraph([text.into()]);
        }
        if !above.is_empty() {
            context.add_paragraph([Row::from("sim: more about the failure below".to_owned())].into_iter().chain(above));
        }
        ShortReport { context, block: Rows(parts.into_iter().flat_map(|(_, rows)| rows).collect()) }
    }
}

/// Says how many faults the shrinker has removed.
fn reduction(Shrunk { from, to, minimal, .. }: &Shrunk) -> Option<String> {
    // The case of a failed part counts no nodes.
    let all = format!("the {} {}", from.faults, if from.nodes == 0 { "delays" } else { "planned faults" });
    match to.faults {
        count if !minimal || count == 0 || count >= from.faults => None,
        1 => Some(format!("1 of {all} is enough")),
        count => Some(format!("{count} of {all} are enough")),
    }
}

/// Adds the message that has caused the violation, before the other lines of its step.
pub(super) fn add_message(lines: &mut Vec<Line>, time: Time, (to, from, message): (NodeId, NodeId, &str)) {
    let link = format!("{to} <- {from} ");
    if lines.iter().any(|(at, _, text)| *at == Some(time) && text.starts_with(&link)) {
        return;
    }
    let title = if lines.iter().any(|line| line.1 == FAULT) { "then" } else { "event" };
    let text = (link + message).chars().take(EVIDENCE_CHARACTERS_MAX).collect();
    let is_of_step = |(at, title, text): &&Line| {
        *at == Some(time)
            && *title != FAULT
            && text.strip_prefix(&to.to_string()).is_some_and(|rest| rest.starts_with(' '))
    };
    let place = lines.len() - lines.iter().rev().take_while(is_of_step).count();
    lines.insert(place, (Some(time), title, text));
}

/// Adds the events on which the violation rests to the lines about its cause, as far as there is room. The first and the last ones count most.
///
/// If there is neither a fault nor evidence, the order of the last events is the cause, as when a program reads a half-written file.
pub(super) fn add_evidence(lines: &mut Vec<Line>, story: &Story, sentence: &str) {
    let is_news = |line: &&StoryLine| {
        let Phrase { what, brief, item, .. } = &line.text;
        let is_fault =
            lines.iter().any(|(time, title, _)| (*time, *title) == (Some(line.time), FAULT)) && item.is_some();
        // For example `stops: called exit(1)`.
        let detail = what.rsplit(": ").next().unwrap_or(what);
        let restates = sentence.contains(detail) || sentence.lines().any(|own| what.contains(own));
        !line.text.is_of_cluster() && !is_fault && !restates && !brief.is_empty()
    };
    let first_fault = lines.iter().filter(|line| line.1 == FAULT).filter_map(|line| line.0).min();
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
