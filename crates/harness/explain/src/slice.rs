//! Selects the records that explain a violation, and ranks them. Starts at the evidence and follows messages,
//! disruptions and subjects.

use std::collections::{BTreeMap, BTreeSet};

use super::disk::{actions_before, made_durable};
use super::events::Events;
use super::gather::Gathered;
use super::phrase::{
    abridged_error, describe_actions, phrase, phrase_disruption, phrase_restart, phrase_step, phrase_text,
};
use super::{Draft, Phrase, Rank, System};
use sim::labels::UNFINISHED_FACT;
use sim::{
    Class, ClockEvent, Death, DiskEvent, Event, Family, FaultKind, Finding, NodeId, ProcessEvent, Record, SignalEvent,
    Time, TracedEvent,
};

/// The number of messages to follow back from the violation.
const ORIGINS: usize = 3;

/// A label with more facts about one subject than this is common. Common facts rank lower.
const RARE_MAX: u64 = 2;

/// A disruption at most this many records before a node's first evidence may explain it.
const NEARBY: u64 = 200;

/// The number of last facts shown for a process that panicked.
const LAST_FACTS: usize = 8;

/// The number of facts shown as evidence for a step without a fact about its subject.
const FACTS_OF_A_STEP: usize = 3;

/// The number of actions on the disk shown before the last death of a process that has failed, and before its failure.
const LAST_ACTIONS: [usize; 2] = [8, 4];

/// The number of last crashes with a loss that come before all other disruptions.
const LOSSES_FIRST: usize = 2;

/// Returns the candidate lines for a safety violation or a panic, and the kept records.
pub(super) fn drafts(violation: &Finding, gathered: Gathered, system: System) -> (Vec<Draft>, Events) {
    let (mut subjects, struck_writes) = (gathered.subjects().clone(), gathered.struck_writes().clone());
    let explanation = (system == System::Executables).then(|| violation.message());
    if system == System::Executables {
        // The facts of a supervisor, such as "is ready", share this subject and nothing else.
        subjects.remove(&0);
    }
    let events = gathered.into_events();
    let mut slice =
        Slice { marks: marks(violation), explanation, subjects, struck_writes, events, chosen: BTreeMap::new() };
    slice.add_evidence(violation.event);
    slice.add_operations();
    slice.add_unfinished_read(violation.event);
    slice.add_subjects();
    slice.add_links();
    slice.add_origins(violation.event);
    if violation.class == Class::Panic {
        slice.add_last_facts(violation.node);
    }
    slice.add_disruptions();
    slice.add_partitions();
    // Without witnesses, a process has panicked, stopped or refused to serve.
    let failed = violation.node.filter(|_| violation.witnesses.is_empty());
    failed.into_iter().for_each(|node| slice.add_past(node));
    slice.prefer_losses();
    let mut drafts = slice.drafts();
    if let Some(node) = failed {
        let actions = slice.last_actions(node, &drafts);
        drafts.extend(actions);
    }
    drafts.extend(slice.panic(violation));
    (drafts, slice.events)
}

/// A piece of evidence.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
struct Mark {
    event: u64,
    node: Option<NodeId>,
    subject: Option<u64>,
}

/// Returns the witnesses of a violation, and the event of its detection.
fn marks(violation: &Finding) -> BTreeSet<Mark> {
    let witnesses = violation.witnesses.iter();
    let mut marks: BTreeSet<Mark> =
        witnesses.map(|it| Mark { event: it.event, node: Some(it.node), subject: Some(it.subject) }).collect();
    if !marks.iter().any(|mark| mark.event == violation.event) {
        marks.insert(Mark { event: violation.event, node: violation.node, subject: None });
    }
    marks
}

struct Slice {
    marks: BTreeSet<Mark>,
    /// The explanation of a failure of executables. It often quotes the one fact that is its evidence.
    explanation: Option<String>,
    subjects: BTreeSet<u64>,
    /// The writes that a crash struck before their sync, by ordinal, with the time of the crash.
    struck_writes: BTreeMap<u64, Time>,
    events: Events,
    /// The rank of each chosen line and its distance within that rank, by the ordinal of its record.
    chosen: BTreeMap<u64, (Rank, u64)>,
}

impl Slice {
    fn choose(&mut self, ordinal: u64, rank: Rank, distance: u64) {
        let chosen = self.chosen.entry(ordinal).or_insert((rank, distance));
        *chosen = (*chosen).min((rank, distance));
    }

    /// Adds the evidence. If there is too much of it, the event of the detection takes precedence.
    fn add_evidence(&mut self, showed: u64) {
        for mark in self.marks.clone() {
            for ordinal in self.evidence(mark) {
                self.choose(ordinal, Rank::Evidence, u64::from(mark.event != showed));
            }
        }
    }

    /// Returns the records that explain a mark: facts about its subject, or else operations or a refusal or stop, or else
    /// any facts, or else the event itself.
    fn evidence(&self, mark: Mark) -> Vec<u64> {
        let here = |record: &Record| mark.node.is_none() || record.node == mark.node;
        let of = |is_it: &dyn Fn(&Record) -> bool, most: usize| -> Vec<u64> {
            let found = self.events.of(mark.event).filter(|(_, record)| here(record) && is_it(record));
            found.map(|(ordinal, _)| ordinal).take(most).collect()
        };
        let about = of(&|record| is_about(record, |subject| Some(subject) == mark.subject), usize::MAX);
        let is_operation = |record: &Record| {
            let refused =
                matches!(record.what, Event::Process(ProcessEvent::Refused { .. } | ProcessEvent::Stopped { .. }));
            refused || matches!(record.what, Event::Invoked { .. } | Event::Responded { .. })
        };
        let operations = || of(&is_operation, usize::MAX);
        let facts = || of(&|record| matches!(record.what, Event::Fact(_)), FACTS_OF_A_STEP);
        // The step of a restart begins with the end of a plan item, which belongs to no process.
        let first = || of(&|record| record.is_first() || matches!(record.what, Event::Process(_)), 1);
        let any = || self.events.of(mark.event).map(|(ordinal, _)| ordinal).take(1).collect();
        let found = [of(&|record| self.quoted(record).is_some(), 1), about].into_iter().chain([
            operations(),
            facts(),
            first(),
            any(),
        ]);
        found.into_iter().find(|found| !found.is_empty()).unwrap_or_default()
    }

    /// Returns the text of a fact with which the explanation ends.
    fn quoted<'a>(&self, record: &'a Record) -> Option<&'a str> {
        let fact = record.fact()?.fact.as_str();
        self.explanation.as_ref()?.ends_with(fact).then_some(fact)
    }

    /// Adds the invocation of each answered operation of the evidence, and the messages between both.
    fn add_operations(&mut self) {
        let answer = |ordinal: &u64| match self.events.record(*ordinal) {
            Record { event, what: Event::Responded { id, .. }, .. } => Some((*event, *id)),
            _ => None,
        };
        for (answered, id) in self.chosen.keys().filter_map(answer).collect::<Vec<_>>() {
            let Some((ordinal, invoked)) = self.events.invocation(id) else { continue };
            let messages = self.events.links(answered, &[invoked.event]).concat();
            self.choose(ordinal, Rank::Link, 0);
            messages.iter().for_each(|sent| self.choose(*sent, Rank::Link, 1));
        }
    }

    /// Adds the last read of a shared file that another process had not finished, and makes that file a subject. No message links the two.
    fn add_unfinished_read(&mut self, last: u64) {
        let read = self.events.all().rfind(|(_, record)| record.event <= last && label(record) == UNFINISHED_FACT);
        if let Some((ordinal, subject)) = read.and_then(|(ordinal, record)| Some((ordinal, record.fact()?.subject.0))) {
            self.subjects.insert(subject);
            self.choose(ordinal, Rank::Link, 0);
        }
    }

    /// Adds other facts about the subjects of the evidence. Rare facts come first, then the facts nearest to the
    /// evidence. A fact that every node reports explains little.
    fn add_subjects(&mut self) {
        let marked: Vec<u64> = self.marks.iter().map(|mark| mark.event).collect();
        let away = |event: u64| marked.iter().map(|mark| mark.abs_diff(event)).min().unwrap_or_default();
        for subject in self.subjects.clone() {
            let facts = self.events.all().filter(|(_, record)| is_about(record, |it| it == subject));
            let facts: Vec<(u64, &Record)> = facts.collect();
            let mut label_counts: BTreeMap<&str, u64> = BTreeMap::new();
            facts.iter().for_each(|(_, record)| *label_counts.entry(label(record)).or_default() += 1);
            let key = |record: &Record| (label_counts[label(record)] > RARE_MAX, away(record.event));
            let mut in_turn: Vec<_> = facts.iter().map(|(ordinal, record)| (key(record), *ordinal)).collect();
            in_turn.sort_unstable();
            for ((_, ordinal), turn) in in_turn.into_iter().zip(0..) {
                self.choose(ordinal, Rank::Subject, turn);
            }
        }
    }

    /// Adds the messages that link two pieces of evidence, then those that link evidence to other facts about a
    /// subject.
    fn add_links(&mut self) {
        let evidence: Vec<u64> = self.marks.iter().map(|mark| mark.event).collect();
        let mut all = self.subject_events();
        all.extend(&evidence);
        all.sort_unstable();
        all.dedup();
        for (ends, rank) in [(&evidence, Rank::Link), (&all, Rank::Subject)] {
            for event in &evidence {
                let mut links = self.events.links(*event, ends);
                let is_direct = |link: &Vec<u64>| link.len() == 1;
                // An event with a direct cause needs no indirect link.
                if links.iter().any(is_direct) || self.events.origin(*event).is_some() {
                    links.retain(is_direct);
                }
                for link in links {
                    let rank = if is_direct(&link) { rank } else { Rank::Rest };
                    link.iter().for_each(|sent| self.choose(*sent, rank, link.len() as u64));
                }
            }
        }
    }

    /// Returns the events with facts about the subjects.
    fn subject_events(&self) -> Vec<u64> {
        let of_subject = self.chosen.iter().filter(|(_, (rank, _))| *rank <= Rank::Subject);
        of_subject.map(|(ordinal, _)| self.events.record(*ordinal).event).collect()
    }

    /// Adds the message behind each piece of evidence. For the last piece, follows several messages back.
    fn add_origins(&mut self, last: u64) {
        let mut at = last;
        for hops in 0..ORIGINS as u64 {
            let Some((before, sent)) = self.events.origin(at) else { break };
            self.choose(sent, if hops == 0 { Rank::Origin } else { Rank::Rest }, hops);
            at = before;
        }
        for event in self.marks.iter().map(|mark| mark.event).collect::<Vec<u64>>() {
            // An answer to a client rests on the server behind it, even if it took several messages back and forth.
            let is_answer = self.events.of(event).any(|(_, record)| matches!(record.what, Event::Responded { .. }));
            if let Some((_, sent)) = self.events.origin(event) {
                self.choose(sent, if is_answer { Rank::Origin } else { Rank::Rest }, 0);
            }
        }
    }

    /// Adds the last facts of a process that panicked, and the messages that caused them. They show the state that led
    /// to the panic.
    fn add_last_facts(&mut self, node: Option<NodeId>) {
        let own = self.events.all().rev().filter(|(_, record)| record.node.is_some() && record.node == node);
        let facts = own.filter(|(_, record)| matches!(record.what, Event::Fact(_)));
        let facts: Vec<(u64, u64)> = facts.take(LAST_FACTS).map(|(ordinal, record)| (ordinal, record.event)).collect();
        for ((ordinal, event), away) in facts.into_iter().zip(0..) {
            self.choose(ordinal, Rank::Subject, away);
            if let Some((_, sent)) = self.events.origin(event) {
                self.choose(sent, Rank::Rest, away);
            }
        }
    }

    /// Adds all deaths of a process that has failed, and the faults of its disk. It may stumble over their damage much later.
    fn add_past(&mut self, node: NodeId) {
        let Some(end) = self.end_of(node) else { return };
        let matters = |record: &Record| match &record.what {
            Event::Plan(event) => {
                event.strike().is_some_and(|(kind, _)| kind.family() == Family::Disk && kind != FaultKind::BitRot)
                    && strikes(record, Some(node))
            }
            event => record.node == Some(node) && severity(event) == Some(0),
        };
        let past = self.events.all().filter(|(ordinal, record)| *ordinal < end && matters(record));
        for ordinal in past.map(|(ordinal, _)| ordinal).collect::<Vec<u64>>() {
            self.choose(ordinal, Rank::Disruption, (end - ordinal) << 2);
        }
    }

    /// Puts the last crashes that lost something first. Otherwise a few harmless restarts after them would push them out.
    fn prefer_losses(&mut self) {
        let has_lost = |ordinal: u64| {
            matches!(
                self.events.record(ordinal).what,
                Event::Process(ProcessEvent::Died(Death::Machine { dropped: 1.., .. }))
            ) || self.events.losses(ordinal).any(|(_, loss)| loss.fate.of_name.is_some())
        };
        let crashes = self
            .chosen
            .iter_mut()
            .rev()
            .filter(|(ordinal, (rank, _))| *rank == Rank::Disruption && has_lost(**ordinal));
        crashes.zip(0..).take(LOSSES_FIRST).for_each(|((_, (_, distance)), turn)| *distance = turn);
    }

    /// Returns the record at which a process that has failed ends: its stop, or else the one after its last.
    fn end_of(&self, node: NodeId) -> Option<u64> {
        let last = self.marks.last()?.event;
        let own = || self.events.of(last).filter(|(_, record)| record.node == Some(node));
        let stop = own().find(|(_, record)| matches!(record.what, Event::Process(ProcessEvent::Stopped { .. })));
        stop.map(|(ordinal, _)| ordinal).or_else(|| own().next_back().map(|(ordinal, _)| ordinal + 1))
    }

    /// Returns the lines of what a process that has failed did to its disk: before its last death, and since then.
    fn last_actions(&self, node: NodeId, shown: &[Draft]) -> Vec<Draft> {
        let Some(end) = self.end_of(node) else { return Vec::new() };
        let is_death =
            |record: &Record| record.node == Some(node) && matches!(record.what, Event::Process(ProcessEvent::Died(_)));
        // At its first boot, a process can find nothing on its disk.
        let Some((death, _)) = self.events.all().rfind(|(ordinal, record)| *ordinal < end && is_death(record)) else {
            return Vec::new();
        };
        let mut drafts = Vec::new();
        for (end, count) in [death, end].into_iter().zip(LAST_ACTIONS) {
            for (action, away) in actions_before(&self.events, node, end, count).iter().zip(LAST_FACTS as u64..) {
                if shown.iter().all(|draft| draft.line.record != action[0]) {
                    let text = phrase_text(&self.events.wording, Some(node), &describe_actions(&self.events, action));
                    drafts.push(self.draft_of_rank(action[0], (Rank::Subject, away), text));
                }
            }
        }
        drafts
    }

    /// Returns the line of a panic. It has no record of its own.
    fn panic(&self, violation: &Finding) -> Option<Draft> {
        let node = violation.node.filter(|_| violation.class == Class::Panic)?;
        let (ordinal, _) = self.events.of(violation.event).next_back()?;
        let claim = violation.claim.to_string();
        let text = claim.lines().next()?;
        Some(self.draft_of_rank(
            ordinal,
            (Rank::Evidence, 0),
            phrase_text(&self.events.wording, Some(node), &abridged_error(text)),
        ))
    }

    /// Adds the disruptions of each evidence node between its first and its last evidence.
    fn add_disruptions(&mut self) {
        for (node, (first, last)) in self.spans() {
            let own = self.events.all().filter(|(ordinal, record)| record.node == Some(node) && *ordinal < last);
            let disruptions = own.filter_map(|(ordinal, record)| Some((ordinal, severity(&record.what)?)));
            let disruptions: Vec<(u64, u64)> = disruptions.collect();
            for (ordinal, severity) in &disruptions {
                let rank = if *severity < LIGHT { Rank::Disruption } else { Rank::Rest };
                if *ordinal > first {
                    self.choose(*ordinal, rank, (last - ordinal) << 2 | severity);
                }
            }
            // Adds the last disruption before the evidence too: the node may have just restarted, or may be paused.
            let before = disruptions.iter().rev().find(|(ordinal, severity)| *ordinal < first && *severity < LIGHT);
            if let Some((ordinal, severity)) = before.filter(|(ordinal, _)| first - ordinal < NEARBY) {
                let earlier = disruptions.iter().rev().filter(|(at, severity)| at <= ordinal && *severity < LIGHT);
                let sigstop = sigstop_of_pause(&self.events, earlier.map(|(at, _)| *at));
                for chosen in sigstop.into_iter().chain([*ordinal]) {
                    self.choose(chosen, Rank::Rest, (first - ordinal) << 2 | severity);
                }
            }
        }
    }

    /// Returns the first and the last record with evidence or facts, for each node of the evidence. Evidence of a client
    /// rests on the nodes that it talked to, so their messages with it count too.
    fn spans(&self) -> BTreeMap<NodeId, (u64, u64)> {
        let mut spans: BTreeMap<NodeId, (u64, u64)> = BTreeMap::new();
        let marked: BTreeSet<NodeId> = self.marks.iter().filter_map(|mark| mark.node).collect();
        for (ordinal, (rank, _)) in &self.chosen {
            let record = self.events.record(*ordinal);
            let is_relevant = *rank == Rank::Evidence || matches!(record.what, Event::Fact(_));
            let node = match &record.what {
                Event::Sent { to, .. } if *rank <= Rank::Origin => served(record.node, *to),
                _ => record.node.filter(|node| is_relevant && marked.contains(node)),
            };
            let Some(node) = node else { continue };
            let span = spans.entry(node).or_insert((*ordinal, *ordinal));
            *span = (span.0.min(*ordinal), span.1.max(*ordinal));
        }
        spans
    }

    /// Adds the partitions between evidence nodes that began between the first and the last piece of evidence.
    fn add_partitions(&mut self) {
        let events = self.marks.iter().map(|mark| mark.event);
        let (Some(first), Some(last)) = (events.clone().min(), events.max()) else { return };
        let nodes: BTreeSet<NodeId> = self.marks.iter().filter_map(|mark| mark.node).collect();
        let within = self.events.all().filter(|(_, record)| (first..=last).contains(&record.event));
        let partitions = within.filter(|(_, record)| separates(&record.what, &nodes));
        let partitions: Vec<(u64, u64)> = partitions.map(|(ordinal, record)| (ordinal, last - record.event)).collect();
        partitions.iter().for_each(|(ordinal, away)| self.choose(*ordinal, Rank::Rest, *away << 2));
    }

    fn drafts(&self) -> Vec<Draft> {
        let mut drafts = self.writes();
        let mut steps: BTreeMap<(u64, Option<NodeId>), Vec<u64>> = BTreeMap::new();
        for ordinal in self.chosen.keys() {
            let record = self.events.record(*ordinal);
            match record.what {
                Event::Fact(_) | Event::Invoked { .. } | Event::Responded { .. } => {
                    steps.entry((record.event, record.node)).or_default().push(*ordinal);
                }
                _ => {
                    let is_shown = |fact: u64| self.chosen.contains_key(&fact);
                    drafts.push(self.draft(*ordinal, phrase_alone(&self.events, *ordinal, is_shown)));
                }
            }
        }
        let lines = steps.values().flat_map(|ordinals| self.lines_of_step(ordinals));
        drafts.extend(lines.map(|(ordinal, text)| self.draft(ordinal, text)));
        drafts
    }

    /// Joins the facts and operations of one step into as few lines as possible. Returns each line with its most important record.
    fn lines_of_step(&self, ordinals: &[u64]) -> Vec<(u64, Phrase)> {
        let (mut lines, mut last) = (Vec::<(u64, Phrase)>::new(), None);
        for ordinal in ordinals {
            let next = self.phrase_action(*ordinal);
            let is_repeated = last.replace(next.clone()).as_ref() == Some(&next);
            if let Some((first, line)) = lines.last_mut()
                && let Some(longer) = if is_repeated { Some(line.clone()) } else { line.joined(&next) }
            {
                *first = if self.chosen[ordinal] < self.chosen[first] { *ordinal } else { *first };
                *line = longer;
            } else {
                lines.push((*ordinal, next));
            }
        }
        lines
    }

    /// Returns the line of a fact or an operation.
    fn phrase_action(&self, ordinal: u64) -> Phrase {
        let record = self.events.record(ordinal);
        match self.quoted(record) {
            Some(text) => phrase_text(&self.events.wording, record.node, &abridged_error(text)),
            None => phrase_step(&self.events, ordinal),
        }
    }

    /// Returns the lines of the disk writes that the evidence rests on: writes that a crash struck before their sync,
    /// and those behind facts about durable data.
    fn writes(&self) -> Vec<Draft> {
        let mut lines = BTreeMap::new();
        for (ordinal, (rank, _)) in &self.chosen {
            let record = self.events.record(*ordinal);
            let Some(node) = record.node.filter(|_| *rank <= Rank::Origin && *rank != Rank::Disruption) else {
                continue;
            };
            let own = self.events.of(record.event).filter(|(_, own)| own.node == Some(node));
            let struck: Vec<u64> = own.map(|(own, _)| own).filter(|own| self.struck_writes.contains_key(own)).collect();
            if let Some(first) = struck.first() {
                let fate = format!("not synced before the crash at {}", self.struck_writes[first]);
                lines.insert(*first, (Rank::Disruption, struck, fate));
            }
            let Some(fact) = record.fact().filter(|_| *rank == Rank::Evidence) else { continue };
            let durable =
                made_durable(&self.events, record.event, node, |other| is_about(other, |it| it == fact.subject.0));
            if let Some(first) = durable.first() {
                lines.insert(*first, (Rank::Link, durable, format!("durable at {}", record.time)));
            }
        }
        let draft = |(first, (rank, writes, fate)): (u64, (Rank, Vec<u64>, String))| {
            let text = format!("{}, {fate}", describe_actions(&self.events, &writes));
            let text = phrase_text(&self.events.wording, self.events.record(first).node, &text);
            self.draft_of_rank(first, (rank, 0), text)
        };
        lines.into_iter().map(draft).collect()
    }

    fn draft(&self, ordinal: u64, text: Phrase) -> Draft {
        self.draft_of_rank(ordinal, self.chosen[&ordinal], text)
    }

    fn draft_of_rank(&self, ordinal: u64, (rank, distance): (Rank, u64), text: Phrase) -> Draft {
        Draft::of(ordinal, self.events.record(ordinal), rank, distance, text).with_losses(&self.events)
    }
}

/// Returns the line of a single record. `is_shown` is true for facts in other lines.
pub(super) fn phrase_alone(events: &Events, ordinal: u64, is_shown: impl Fn(u64) -> bool) -> Phrase {
    let record = events.record(ordinal);
    let of_step = events.of(record.event);
    match record.what {
        Event::Process(ProcessEvent::Booted { .. }) => {
            let after: Vec<_> = of_step.filter(|(at, it)| *at > ordinal && it.node == record.node).collect();
            let version = after.first().and_then(|(_, it)| it.version());
            let fact = after.iter().rfind(|(_, it)| matches!(it.what, Event::Fact(_)));
            phrase_restart(
                &events.wording,
                record,
                version,
                fact.filter(|(at, _)| !is_shown(*at)).map(|(_, fact)| *fact),
            )
        }
        _ => match strike_behind(events, ordinal) {
            Some(strike) => phrase_disruption(events, ordinal, strike),
            None => phrase(events, ordinal),
        },
    }
}

/// Returns the strike of the plan item that has caused a disruption.
pub(super) fn strike_behind(events: &Events, ordinal: u64) -> Option<&Record> {
    let record = events.record(ordinal);
    match record.what {
        Event::Process(ProcessEvent::Booted { .. }) => None,
        // The signal has a step of its own, after that of the strike.
        Event::Signal(SignalEvent::Terminate | SignalEvent::KillChild) => {
            let mut cause = record.causes.into_iter().flat_map(|causes| events.of(causes.scheduled)).map(|(_, it)| it);
            cause.rfind(|it| stops(it) && strikes(it, record.node))
        }
        ref what if severity(what).is_some() => {
            let mut before = events.of(record.event).rev().filter(|(at, _)| *at < ordinal).map(|(_, it)| it);
            before.find(|it| strikes(it, record.node))
        }
        _ => None,
    }
}

/// Returns the SIGSTOP of a pause with which these disruptions end. The end alone does not tell the kind of the pause.
fn sigstop_of_pause(events: &Events, mut latest_first: impl Iterator<Item = u64>) -> Option<u64> {
    let is_end = |at| {
        matches!(events.record(at).what, Event::Process(ProcessEvent::Resumed) | Event::Signal(SignalEvent::Continue))
    };
    latest_first
        .find(|at| !is_end(*at))
        .filter(|at| matches!(events.record(*at).what, Event::Signal(SignalEvent::Suspend)))
}

/// The first severity of light disruptions. They are shown only if there is room.
const LIGHT: u64 = 2;

/// Returns how severely an event disrupts a process. 0 is the most severe.
fn severity(event: &TracedEvent) -> Option<u64> {
    match event {
        Event::Process(ProcessEvent::Paused | ProcessEvent::Resumed) => Some(1),
        Event::Process(ProcessEvent::Booted { incarnation: 1 } | ProcessEvent::Supervised { .. }) => None,
        Event::Signal(SignalEvent::Suspend | SignalEvent::Continue) => Some(1),
        Event::Process(_) | Event::Signal(_) => Some(0),
        Event::Disk(DiskEvent::Failed { .. } | DiskEvent::Rotted { .. } | DiskEvent::Misread { .. }) => Some(0),
        Event::Clock(ClockEvent::Rate { .. }) => Some(LIGHT),
        Event::Clock(ClockEvent::Jump { .. }) => Some(3),
        _ => None,
    }
}

/// Returns the node of a message between a node and a client.
fn served(from: Option<NodeId>, to: NodeId) -> Option<NodeId> {
    let from = from.filter(|from| from.is_client() != to.is_client())?;
    Some(if to.is_client() { from } else { to })
}

/// Whether a record is the strike of a plan item on this process.
fn strikes(record: &Record, node: Option<NodeId>) -> bool {
    let Event::Plan(event) = &record.what else { return false };
    event.strike().is_some_and(|(_, struck)| node.is_some_and(|node| struck.contains(&node)))
}

fn stops(record: &Record) -> bool {
    matches!(&record.what, Event::Plan(event) if matches!(event.strike(), Some((FaultKind::Stop, _))))
}

/// Whether a fault kind stops or delays all messages of a link.
pub(super) fn blocks_messages(kind: FaultKind) -> bool {
    kind.cuts_links() || kind == FaultKind::Clog
}

/// Whether a fault separates some of these nodes from the others. A single node counts as separated from any other.
fn separates(event: &TracedEvent, nodes: &BTreeSet<NodeId>) -> bool {
    let Event::Plan(event) = event else { return false };
    let Some((kind, struck)) = event.strike() else { return false };
    let within = nodes.iter().filter(|node| struck.contains(node)).count();
    match (kind, nodes.len()) {
        // The strike names the nodes of both sides.
        (FaultKind::PartialPartition, 2..) => within > 1,
        (FaultKind::PartialPartition, _) => within > 0,
        // The single node may be on either side. For example, a partitioned leader later follows another one.
        (_, 1) => blocks_messages(kind),
        (_, all) => blocks_messages(kind) && (1..all).contains(&within),
    }
}

fn label(record: &Record) -> &'static str {
    record.fact().map_or("", |stated| stated.label)
}

fn is_about(record: &Record, is_it: impl Fn(u64) -> bool) -> bool {
    record.fact().is_some_and(|stated| is_it(stated.subject.0))
}
