//! The steps of each process, and the order in which they matter for a violation.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::System;
use super::events::{Events, Source};
use super::messages::Message;
use sim::labels::{ASSERTION_PREFIX, is_reserved};
use sim::{Class, DiskEvent, Event, Finding, Input, NodeId, ProcessEvent, Record, SegmentKind, content_hash};

/// A message counts as this many steps back. So the last inputs of a node come before those of their senders.
const MESSAGE_DISTANCE: u64 = 3;

/// The number of steps after which the search ends. No story has room for more.
const RECENT_MAX: usize = 64;

/// A step, by its process and its event.
type Key = (NodeId, u64);

/// The records of each step that tell a reader something.
pub(super) struct Steps<'a> {
    events: &'a Events,
    system: System,
    records: BTreeMap<Key, Vec<u64>>,
    /// The event in which each client of executables has begun its last program, such as its check.
    programs: BTreeMap<NodeId, u64>,
}

/// A step that has come shortly before the evidence.
pub(super) struct Recent<'a> {
    pub(super) records: &'a [u64],
    /// How often its process is known to have done the same before.
    pub(super) repeats: u64,
}

impl<'a> Steps<'a> {
    pub(super) fn new(events: &'a Events, violation: &Finding, system: System) -> Steps<'a> {
        let mut records: BTreeMap<Key, Vec<u64>> = BTreeMap::new();
        let mut programs = BTreeMap::new();
        // The report has the output of a process that has failed by itself.
        let failed = violation.node.filter(|_| violation.witnesses.is_empty());
        for (ordinal, record) in events.all() {
            let Some(node) = record.node else { continue };
            let is_boot = matches!(record.what, Event::Process(ProcessEvent::Booted { .. }));
            if is_boot && node.is_client() && system == System::Executables {
                programs.insert(node, record.event);
            }
            if is_telling(record, system) && !(Some(node) == failed && record.log_line().is_some()) {
                records.entry((node, record.event)).or_default().push(ordinal);
            }
        }
        for ((node, _), step) in &mut records {
            let has_facts = step.iter().any(|it| matches!(events.record(*it).what, Event::Fact(_)));
            let is_idle = step.len() == 1;
            step.retain(|ordinal| match events.record(*ordinal).what {
                Event::Status(_) => !has_facts,
                // The line of a write tells when it is durable.
                Event::Disk(DiskEvent::Synced { .. }) | Event::Took(Input::Disk { error: None, .. }) => has_facts,
                // Most deadlines of a program are those of its kernel.
                Event::Deadline | Event::Took(Input::Deadline) => {
                    system == System::StateMachines && !(is_idle && node.is_client())
                }
                Event::Process(ProcessEvent::Booted { incarnation: 1 }) => !is_idle,
                _ => true,
            });
        }
        Steps { events, system, records, programs }
    }

    /// Returns the records of all steps.
    pub(super) fn all(&self) -> impl Iterator<Item = u64> {
        self.records.values().flatten().copied()
    }

    /// Returns the first record of a step, which is its input.
    pub(super) fn input(&self, node: NodeId, event: u64) -> Option<&[u64]> {
        self.records.get(&(node, event))?.get(..1)
    }

    /// Returns the steps before the evidence, the nearest first. A step that repeats, such as a heartbeat, comes once.
    pub(super) fn recent(&self, violation: &Finding) -> Vec<Recent<'_>> {
        let mut open = BTreeSet::new();
        open.extend(
            self.starts(violation).into_iter().map(|(distance, (node, event))| (distance, Reverse(event), node)),
        );
        let (mut visited, mut alike, mut recent) = (BTreeSet::new(), BTreeMap::new(), Vec::<Recent<'_>>::new());
        while let Some((mut distance, Reverse(event), node)) = open.pop_first().filter(|_| recent.len() < RECENT_MAX) {
            if !visited.insert((node, event)) {
                continue;
            }
            if let Some(records) = self.records.get(&(node, event)).filter(|records| !records.is_empty()) {
                let index = *alike.entry((node, self.likeness(records))).or_insert(recent.len());
                if let Some(later) = recent.get_mut(index) {
                    later.repeats += 1;
                } else {
                    recent.push(Recent { records, repeats: 0 });
                    open.extend(
                        self.sender(event).map(|(from, sent)| (distance + MESSAGE_DISTANCE, Reverse(sent), from)),
                    );
                    distance += 1;
                }
            }
            // The last messages of a client's script say nothing about its check.
            let begun = self.programs.get(&node).copied().filter(|begun| *begun <= event).unwrap_or(0);
            let previous = self.records.range((node, begun)..(node, event)).next_back();
            open.extend(previous.map(|((_, previous), _)| (distance, Reverse(*previous), node)));
        }
        recent
    }

    /// Returns the steps at which the search begins, each with its distance.
    fn starts(&self, violation: &Finding) -> Vec<(u64, Key)> {
        let mut starts: Vec<(u64, Key)> = violation.witnesses.iter().map(|it| (1, (it.node, it.event))).collect();
        let has_evidence = |node| violation.node == Some(node) || violation.witnesses.iter().any(|it| it.node == node);
        starts.extend(violation.node.map(|node| (0, (node, violation.event))));
        let is_stuck = matches!(violation.class, Class::Liveness | Class::Limit);
        // A property of states may have no witness at the nodes that it compares.
        let is_coarse =
            violation.class == Class::Safety && violation.witnesses.len() <= 1 && self.system != System::Executables;
        let mut nodes: Vec<NodeId> = self.records.keys().map(|(node, _)| *node).collect();
        nodes.dedup();
        for node in nodes.into_iter().filter(|node| is_stuck || !has_evidence(*node)) {
            let is_named = violation.message().split(|it: char| !it.is_alphanumeric()).any(|it| it == node.to_string());
            let distance = if is_named { 1 } else { (1 + u64::from(node.is_client())) * MESSAGE_DISTANCE + 1 };
            starts.extend((is_named || is_stuck || is_coarse).then_some((distance, (node, violation.event))));
            // The progress has ended there.
            let last_fact = self.events.all().rfind(|(_, it)| is_stuck && it.node == Some(node) && it.fact().is_some());
            starts.extend(last_fact.map(|(_, fact)| (distance, (node, fact.event))));
        }
        starts
    }

    /// Returns the step that has sent the input of an event.
    fn sender(&self, event: u64) -> Option<Key> {
        let Source::Message { event, sent } = self.events.sources(event).next()? else { return None };
        Some((self.events.record(sent).node?, event))
    }

    /// Returns a hash of what a step has taken and done, without its times.
    fn likeness(&self, records: &[u64]) -> u64 {
        let hash = |record: &Record| match Message::of(record) {
            Some(Message { peer, is_sent, text, .. }) => content_hash(&(peer, is_sent, text)),
            // Each crash and each boot matters.
            None if matches!(record.what, Event::Process(_)) => record.event,
            None => content_hash(&record.what.to_string()),
        };
        records.iter().fold(0, |all, ordinal| content_hash(&(all, hash(self.events.record(*ordinal)))))
    }
}

/// Whether a record can help a reader. Executables write and print too much, and other parts of a report select from that.
fn is_telling(record: &Record, system: System) -> bool {
    let is_linked = system != System::Executables;
    if let Some(message) = Message::of(record) {
        return message.segment != Some(SegmentKind::Control);
    }
    match &record.what {
        Event::Arrived { .. }
        | Event::Signal(_)
        | Event::Version { .. }
        | Event::Plan(_)
        | Event::Disk(DiskEvent::Syncing { .. })
        | Event::Process(ProcessEvent::Supervised { .. }) => false,
        Event::Note { .. } | Event::Remark(_) => is_linked && record.log_line().is_some(),
        Event::Reached { label } => is_linked && !is_reserved(label) && !label.starts_with(ASSERTION_PREFIX),
        // The facts of a supervisor, such as "is ready", have the subject 0.
        Event::Fact(stated) => is_linked || stated.subject.0 != 0,
        Event::Disk(_) | Event::Process(_) | Event::Script(_) | Event::Took(Input::Disk { .. }) => is_linked,
        _ => true,
    }
}
