//! Adds the inputs of the processes to a story. The evidence proves a violation, but its cause is often an input without any fact,
//! such as a late message.

use std::collections::{BTreeMap, BTreeSet};

use super::calls::Calls;
use super::changes::Changes;
use super::disk::fate;
use super::events::{Events, Source};
use super::messages::Message;
use super::phrase::{describe_actions, phrase, phrase_message, phrase_step, phrase_text};
use super::steps::{Recent, Steps};
use super::{Part, Phrase, Story, StoryLine, System};
use sim::labels::is_reserved;
use sim::{Class, DiskEvent, Event, Finding, Input, NodeId, ProcessEvent, Record, SegmentKind, Taken};

/// A run is short if its story has at most so many lines.
const WHOLE_LINES_MAX: usize = 60;

/// The number of lines that the inputs add to the story of a longer run.
const ADDED_LINES_MAX: usize = 26;

/// The number of lines that the changes of states add to either kind of story.
const CHANGE_LINES_MAX: usize = 36;

/// The number of steps that are shown even if they are routine, or those of executables.
const NEAREST_STEPS: usize = 6;

/// A step that its process has repeated so often is routine.
const ROUTINE_REPEATS: u64 = 3;

/// The number of first actions or messages that are shown of a long step, and that of its last ones.
const TEXTS_MAX: usize = 4;

/// The deliveries of messages that get a line.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Deliveries {
    All,
    /// Those that lead to evidence, or that a reader cannot infer from their sending.
    Telling,
}

/// What the lines of a run are made from.
pub(super) struct Detail<'a> {
    events: &'a Events,
    violation: &'a Finding,
    system: System,
    steps: Steps<'a>,
    calls: Calls,
    changes: &'a Changes,
}

impl<'a> Detail<'a> {
    pub(super) fn new(events: &'a Events, violation: &'a Finding, system: System, changes: &'a Changes) -> Self {
        let (steps, calls) = (Steps::new(events, violation, system), Calls::of(events, violation));
        Detail { events, violation, system, steps, calls, changes }
    }

    /// Adds all steps to a story, if the run is short. If they do not fit, it tries again without the implied deliveries.
    pub(super) fn whole(&self, story: &Story) -> Option<Story> {
        // Few steps have more records than lines.
        if self.steps.all().count() > 8 * WHOLE_LINES_MAX {
            return None;
        }
        let with = |deliveries| self.add(story, &mut self.steps.all(), &self.calls.remarks, deliveries);
        let fits = |whole: &Story| whole.height() <= WHOLE_LINES_MAX + self.room_for_changes();
        [Deliveries::All, Deliveries::Telling].into_iter().map(with).find(fits)
    }

    /// Adds the attempts of calls, the steps before the evidence and the most telling changes, as far as they fit.
    pub(super) fn recent(&self, story: &Story) -> Story {
        let (recent, mut remarks) = (self.steps.recent(self.violation), self.calls.remarks.clone());
        for step in recent.iter().filter(|step| step.repeats > 0) {
            remarks.entry(step.records[0]).or_insert_with(|| format!("the last of {} or more", step.repeats + 1));
        }
        let (nearest, further) = recent.split_at(recent.len().min(NEAREST_STEPS));
        // Routine, such as a heartbeat, explains only why a run is stuck.
        let is_stuck = matches!(self.violation.class, Class::Liveness | Class::Limit);
        let is_wanted =
            |step: &Recent<'_>| self.system != System::Executables && (is_stuck || step.repeats < ROUTINE_REPEATS);
        let mut groups: Vec<&[u64]> = self.calls.starts.iter().map(Vec::as_slice).collect();
        groups.extend(self.calls.ends.iter().map(Vec::as_slice));
        groups.extend(nearest.iter().map(|step| step.records));
        let with = |groups: &[&[u64]]| {
            self.add(story, &mut groups.iter().copied().flatten().copied(), &remarks, Deliveries::Telling)
        };
        let fit = |groups: &mut Vec<&[u64]>, room: usize| {
            let counts: Vec<usize> = (1..=groups.len()).collect();
            groups.truncate(counts.partition_point(|count| with(&groups[..*count]).height() <= story.height() + room));
        };
        if !self.changes.is_empty() {
            fit(&mut groups, ADDED_LINES_MAX);
            let changes = self.changes.ranked(self.violation).into_iter();
            groups.extend(changes.filter_map(|(event, node)| self.steps.input(node, event)).take(CHANGE_LINES_MAX));
        }
        groups.extend(further.iter().filter(|step| is_wanted(step)).map(|step| step.records));
        fit(&mut groups, ADDED_LINES_MAX + self.room_for_changes());
        with(&groups)
    }

    fn room_for_changes(&self) -> usize {
        if self.changes.is_empty() { 0 } else { CHANGE_LINES_MAX }
    }

    /// Returns the line with the changes of a step, if this line is its input.
    fn change_after(&self, line: &StoryLine) -> Option<StoryLine> {
        let node = self.events.get(line.record)?.node?;
        self.steps.input(node, line.event).filter(|input| input[0] == line.record)?;
        let text = phrase_text(&self.events.wording, Some(node), &self.changes.describe(line.event, node)?);
        Some(StoryLine { part: Part::Context, text, ..*line })
    }

    fn add(
        &self,
        story: &Story,
        records: &mut dyn Iterator<Item = u64>,
        remarks: &BTreeMap<u64, String>,
        deliveries: Deliveries,
    ) -> Story {
        // What follows the last evidence has not led to the failure.
        let evidence =
            story.lines.iter().rfind(|line| line.part == Part::Evidence && line.event == self.violation.event);
        let mut chosen = BTreeSet::new();
        chosen.extend(records.filter(|ordinal| evidence.is_none_or(|last| *ordinal <= last.record)));
        let chosen: Vec<u64> = chosen.into_iter().collect();
        let step = |ordinal: &u64| (self.events.record(*ordinal).event, self.events.record(*ordinal).node);
        let mut lines = story.lines.clone();
        let steps = chosen.chunk_by(|one, next| step(one) == step(next));
        let mut left_out: usize = steps.map(|records| self.add_step(records, &mut lines)).sum();
        lines.sort_by_cached_key(|line| (self.place(line.record), line.record, line.part == Part::Evidence));
        lines.dedup_by(|next, line| self.join(line, next));
        let mut shown: Vec<StoryLine> = Vec::new();
        for (index, line) in lines.iter().enumerate() {
            let is_first = index == 0 || lines[index - 1].record != line.record;
            let remark = remarks.get(&line.record).filter(|_| is_first);
            let change = self.change_after(line).filter(|_| is_first);
            let mut rest_of_step = lines[index..].iter().take_while(|next| next.event == line.event);
            let leads_to_evidence = rest_of_step.any(|next| next.part == Part::Evidence);
            let is_needed = deliveries == Deliveries::All || leads_to_evidence || remark.is_some() || change.is_some();
            let has_effect = lines.get(index + 1).is_some_and(|next| next.event == line.event);
            if is_needed || !self.is_implied(line, has_effect, &shown) {
                let remark = remark.map(|remark| format!("  ({remark})")).unwrap_or_default();
                let mut text = line.text.clone().and(&remark);
                // A timer says nothing by itself, so a short report tells what it has changed.
                if let Some(change) = change.as_ref().filter(|_| text.brief.is_empty()) {
                    text = text.in_brief(&format!("{} at its timer", change.text.brief));
                }
                shown.push(StoryLine { text, ..line.clone() });
                shown.extend(change);
            } else {
                left_out += 1;
            }
        }
        Story { lines: shown, left_out }
    }

    /// Returns the position of a record in a story. If a process dies within a step, the rest of its facts follow its death in the run,
    /// but have been true before it.
    fn place(&self, ordinal: u64) -> (u64, bool) {
        let Some(fact) = self.events.get(ordinal).filter(|record| record.fact().is_some()) else {
            return (ordinal, true);
        };
        let earlier = self.events.of(fact.event).filter(|(at, record)| *at < ordinal && record.node == fact.node);
        let mut of_life = earlier.filter_map(|(at, record)| match record.what {
            Event::Process(ProcessEvent::Died(_)) => Some((at, false)),
            Event::Process(ProcessEvent::Booted { .. }) => Some((ordinal, true)),
            _ => None,
        });
        of_life.next_back().unwrap_or((ordinal, true))
    }

    /// Adds a line for each of some records of one step, unless the story has it. Returns the number of those that it only counts.
    fn add_step(&self, records: &[u64], lines: &mut Vec<StoryLine>) -> usize {
        let Record { event, time, .. } = *self.events.record(records[0]);
        let (messages, actions): (Vec<u64>, Vec<u64>) =
            records.iter().partition(|ordinal| Message::of(self.events.record(**ordinal)).is_some());
        let line = |record, text| StoryLine { time, event, record, part: Part::Context, text };
        let known = lines.len();
        let ((actions, other_actions), (messages, other_messages)) = (self.actions(&actions), self.messages(&messages));
        for (ordinal, text) in actions {
            let is_joined = matches!(
                self.events.record(ordinal).what,
                Event::Fact(_) | Event::Invoked { .. } | Event::Responded { .. }
            );
            let has_it = |it: &StoryLine| {
                it.record == ordinal || (is_joined && it.event == event && it.text.what.contains(&text.what))
            };
            if !lines[..known].iter().any(has_it) {
                lines.push(line(ordinal, text));
            }
        }
        for (ordinal, text) in messages {
            // The line of a panic only borrows its record.
            let plain = phrase(self.events, ordinal);
            let is_it = |it: &&mut StoryLine| it.record == ordinal && (it.text == plain || it.part == Part::Context);
            match lines.iter_mut().find(is_it) {
                Some(known) => known.text = text,
                None => lines.push(line(ordinal, text)),
            }
        }
        other_actions + other_messages
    }

    /// Describes the actions of a step. The writes to one file are one action. Also returns the number of omitted ones.
    fn actions(&self, records: &[u64]) -> (Vec<(u64, Phrase)>, usize) {
        let file = |ordinal: &u64| match self.events.record(*ordinal).what {
            Event::Disk(DiskEvent::Wrote { request, .. }) => Some(request.file),
            _ => None,
        };
        let (mut files, mut firsts) = (BTreeSet::new(), records.to_vec());
        firsts.retain(|ordinal| file(ordinal).is_none_or(|file| files.insert(file)));
        let omitted = omit_middle(&mut firsts);
        let of_node = |ordinal, text: &str| phrase_text(&self.events.wording, self.events.record(ordinal).node, text);
        let text = |ordinal: u64| {
            let writes: Vec<u64> =
                records.iter().copied().filter(|it| file(it).is_some() && file(it) == file(&ordinal)).collect();
            let Some(last) = writes.last() else { return phrase_step(self.events, ordinal) };
            let fate = fate(self.events, *last).map(|fate| format!(", {fate}")).unwrap_or_default();
            of_node(ordinal, &(describe_actions(self.events, &writes) + &fate))
        };
        let gap = omitted.map(|(ordinal, count)| (ordinal, of_node(ordinal, &format!("({count} more actions)"))));
        let lines = firsts.into_iter().map(|ordinal| (ordinal, text(ordinal))).chain(gap).collect();
        (lines, omitted.map_or(0, |(_, count)| count))
    }

    /// Returns the lines for the messages of a step. A broadcast has one. Also returns the number of omitted ones.
    fn messages(&self, records: &[u64]) -> (Vec<(u64, Phrase)>, usize) {
        let undisturbed = |ordinal: &u64| match &self.events.record(*ordinal).what {
            Event::Sent { to, message, struck, is_planned: false, .. } if struck.is_empty() => Some((to, message)),
            _ => None,
        };
        let is_copy = |one: &u64, next: &u64| {
            undisturbed(one).zip(undisturbed(next)).is_some_and(|(one, next)| one.0 != next.0 && one.1 == next.1)
        };
        let mut lines = Vec::new();
        for copies in records.chunk_by(is_copy) {
            if let [first, others @ ..] = copies
                && others.len() > 1
            {
                let others = Vec::from_iter(others.iter().filter_map(|it| Some(*undisturbed(it)?.0)));
                let others = self.events.wording.nodes(&others, ", ");
                lines.push((*first, phrase(self.events, *first).and(&format!("; also to {others}"))));
            } else {
                lines.extend(copies.iter().map(|it| (*it, phrase_message(self.events, *it, self.sending(*it)))));
            }
        }
        let mut ordinals: Vec<u64> = lines.iter().map(|(ordinal, _)| *ordinal).collect();
        let omitted = omit_middle(&mut ordinals);
        if let Some((first, count)) = omitted {
            lines.retain(|(ordinal, _)| ordinals.contains(ordinal));
            lines.push((
                first,
                phrase_text(&self.events.wording, self.events.record(first).node, &format!("({count} more messages)")),
            ));
        }
        (lines, omitted.map_or(0, |(_, count)| count))
    }

    /// Appends a line to the one before it, if both are short actions of one step. Evidence follows only its input in one line.
    fn join(&self, line: &mut StoryLine, next: &StoryLine) -> bool {
        let Some((record, later)) = self.events.get(line.record).zip(self.events.get(next.record)) else {
            return false;
        };
        let is_input = matches!(record.what, Event::Deadline | Event::Disk(DiskEvent::Synced { .. }) | Event::Took(_));
        let may_join = (record.event, record.node) == (later.event, later.node)
            && is_action(record)
            && is_action(later)
            && line.part == Part::Context
            && (next.part == Part::Context || (is_input && self.change_after(line).is_none()));
        let Some(text) = line.text.joined(&next.text).filter(|_| may_join) else { return false };
        let kept = if next.part == Part::Evidence { next } else { &*line };
        *line = StoryLine { text, ..kept.clone() };
        true
    }

    /// Whether a line is a delivery that a reader expects anyway: the story shows the sending, and since then the receiver has done
    /// nothing. If the delivery has an effect, the receiver must also await no other message.
    fn is_implied(&self, line: &StoryLine, has_effect: bool, before: &[StoryLine]) -> bool {
        let Some(record) = self.events.get(line.record) else { return false };
        if Message::of(record).is_none_or(|message| message.is_sent)
            || matches!(record.what, Event::Arrived { taken: Taken::Nobody | Taken::Reset, .. })
        {
            return false;
        }
        let Some(sent) = self.sending(line.record) else { return false };
        let Some(position) = before.iter().rposition(|line| line.record == sent) else { return false };
        // Nearly each connection ends, and its end seldom matters.
        let is_close =
            |record: &Record| Message::of(record).is_some_and(|message| message.segment == Some(SegmentKind::Close));
        let concerns = |other: &Record, receiver: Option<NodeId>| match other.what {
            Event::Sent { to, .. } if Some(to) == receiver => has_effect && !is_close(other),
            _ => other.node == receiver && (has_effect || !is_close(record)),
        };
        let mut since = before[position + 1..].iter().filter_map(|line| self.events.get(line.record));
        !since.any(|other| concerns(other, record.node))
    }

    /// Returns the sending of a delivered message.
    fn sending(&self, delivery: u64) -> Option<u64> {
        match self.events.sources(self.events.record(delivery).event).next()? {
            Source::Message { sent, .. } => Some(sent),
            Source::Step(_) => None,
        }
    }
}

/// Removes the middle of a long list of records. Returns the first one of these, and their number.
fn omit_middle(records: &mut Vec<u64>) -> Option<(u64, usize)> {
    let count = records.len().checked_sub(2 * TEXTS_MAX).filter(|count| *count > 1)?;
    Some((records.drain(TEXTS_MAX..TEXTS_MAX + count).next()?, count))
}

/// Whether a record may share its line. A message, a printed line and a fault stand alone.
fn is_action(record: &Record) -> bool {
    match &record.what {
        Event::Fact(_) | Event::Invoked { .. } | Event::Responded { .. } | Event::Status(_) | Event::Deadline => true,
        Event::Took(input) => !matches!(input, Input::Message { .. }),
        Event::Reached { label } => !is_reserved(label),
        Event::Process(event) => *event == ProcessEvent::Booted { incarnation: 1 },
        Event::Disk(event) => {
            !matches!(event, DiskEvent::Failed { .. } | DiskEvent::Rotted { .. } | DiskEvent::Misread { .. })
        }
        _ => false,
    }
}
