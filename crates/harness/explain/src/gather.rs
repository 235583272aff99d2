//! Selects the records to keep while a run goes on. Keeps all records shortly before each piece of evidence. Further
//! away, keeps only records about the same subjects or about the state of a node. The memory is bounded for runs of any
//! length.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::disk::Unsynced;
use super::events::Events;
use super::files::Files;
use super::names::{NodeNames, wording};
use sim::labels::{OPERATOR_FACT, UNFINISHED_FACT};
use sim::{DiskEvent, Event, Finding, NodeId, OperationId, PlanEvent, ProcessEvent, Record, Time, TracedEvent};

/// The number of records to keep before each piece of evidence.
const WINDOW: usize = 1 << 14;

/// The maximum number of kept records further away. The oldest are dropped first.
const FAR_MAX: usize = 1 << 13;

/// The number of last facts to keep for each process.
const LAST_FACTS: usize = 2;

/// The number of records to keep before and after the last fact of a process. A run that is stuck has gone wrong there.
const AROUND_LAST_FACT: u64 = 256;

/// The kept records of a run.
#[derive(Debug)]
pub(super) struct Gathered {
    /// The events of the evidence.
    events: BTreeSet<u64>,
    /// The subjects of the evidence.
    subjects: BTreeSet<u64>,
    count: u64,
    /// The event of the last strike.
    struck_in: Option<u64>,
    window: VecDeque<(u64, Record)>,
    far: VecDeque<(u64, Record)>,
    near: BTreeMap<u64, Record>,
    /// Operations without a reply.
    unanswered: BTreeMap<OperationId, (u64, Record)>,
    /// The last facts of each process.
    last_facts: BTreeMap<NodeId, VecDeque<(u64, Record)>>,
    unsynced: Unsynced,
    files: Files,
    names: NodeNames,
    /// The end of the warm-up.
    origin: Time,
}

impl Gathered {
    pub(super) fn about(violation: &Finding) -> Gathered {
        let witnesses = violation.witnesses.iter();
        Gathered {
            events: witnesses.clone().map(|witness| witness.event).chain([violation.event]).collect(),
            subjects: witnesses.map(|witness| witness.subject).collect(),
            count: 0,
            struck_in: None,
            window: VecDeque::new(),
            far: VecDeque::new(),
            near: BTreeMap::new(),
            unanswered: BTreeMap::new(),
            last_facts: BTreeMap::new(),
            unsynced: Unsynced::default(),
            files: Files::default(),
            names: NodeNames::default(),
            origin: Time::ZERO,
        }
    }

    pub(super) fn add(&mut self, record: &Record) {
        let ordinal = self.count;
        self.count += 1;
        self.unsynced.observe(ordinal, record);
        self.files.observe(ordinal, record);
        self.names.follow(record);
        if matches!(record.what, Event::WarmedUp) {
            self.origin = record.time;
        }
        self.note_state(ordinal, record);
        if self.events.contains(&record.event) {
            // Later records about a subject must not evict the earlier ones.
            self.near.extend(self.window.drain(..).chain(self.far.drain(..)));
            self.near.insert(ordinal, record.clone());
            return;
        }
        if self.is_of_plan(record) {
            self.near.insert(ordinal, record.clone());
            return;
        }
        if self.is_kept_far(record) {
            self.far.push_back((ordinal, record.clone()));
        } else {
            self.window.push_back((ordinal, record.clone()));
        }
        if self.window.len() > WINDOW {
            let oldest = self.window.pop_front().filter(|(ordinal, _)| self.is_near_a_last_fact(*ordinal));
            self.far.extend(oldest);
        }
        if self.far.len() > FAR_MAX {
            self.far.pop_front();
        }
    }

    fn is_near_a_last_fact(&self, ordinal: u64) -> bool {
        self.last_facts.values().filter_map(VecDeque::back).any(|(fact, _)| fact.abs_diff(ordinal) <= AROUND_LAST_FACT)
    }

    fn note_state(&mut self, ordinal: u64, record: &Record) {
        match (&record.what, record.node) {
            (Event::Plan(event), _) if event.strike().is_some() => self.struck_in = Some(record.event),
            (Event::Invoked { id, .. }, _) => _ = self.unanswered.insert(*id, (ordinal, record.clone())),
            (Event::Responded { id, .. }, _) => {
                let invoked = self.unanswered.remove(id);
                // An answer explains nothing without its operation, which may have begun long before.
                self.near.extend(invoked.filter(|_| self.events.contains(&record.event)));
            }
            (Event::Fact(_), Some(node)) => {
                let facts = self.last_facts.entry(node).or_default();
                if facts.len() == LAST_FACTS {
                    facts.pop_front();
                }
                facts.push_back((ordinal, record.clone()));
            }
            _ => {}
        }
    }

    /// Whether a record shows a fault of the plan. The size of the plan bounds their number.
    fn is_of_plan(&self, record: &Record) -> bool {
        matches!(record.what, Event::Sent { is_planned: true, .. } | Event::WarmedUp)
            || is_of_operator(record)
            || (self.struck_in == Some(record.event) && self.is_kept_far(record))
    }

    fn is_kept_far(&self, record: &Record) -> bool {
        let is_about = |subject: u64| self.subjects.contains(&subject);
        record.fact().is_some_and(|stated| is_about(stated.subject.0) || stated.label == UNFINISHED_FACT)
            || is_state(&record.what)
            || matches!(record.what, Event::FileStruck(_) | Event::FileInstalled { .. })
    }

    /// Returns the subjects of the evidence.
    pub(super) fn subjects(&self) -> &BTreeSet<u64> {
        &self.subjects
    }

    /// Returns the operations without a reply, in the order of their invocation.
    pub(super) fn unanswered(&self) -> Vec<(u64, Record)> {
        let mut unanswered: Vec<(u64, Record)> = self.unanswered.values().cloned().collect();
        unanswered.sort_by_key(|(ordinal, _)| *ordinal);
        unanswered
    }

    /// Returns the last facts of a process, the latest first.
    pub(super) fn last_facts(&self, node: NodeId) -> impl Iterator<Item = &(u64, Record)> {
        self.last_facts.get(&node).into_iter().flatten().rev()
    }

    /// Returns the nodes that emitted facts.
    pub(super) fn nodes_with_facts(&self) -> impl Iterator<Item = NodeId> {
        self.last_facts.keys().copied()
    }

    /// Returns the writes that a crash struck before their sync, by ordinal, with the time of the crash.
    pub(super) fn struck_writes(&self) -> &BTreeMap<u64, Time> {
        self.unsynced.struck()
    }

    /// Returns a copy of the kept records up to an event.
    pub(super) fn through(&self, last: u64) -> Events {
        let kept = self.window.iter().chain(&self.far).map(|(ordinal, record)| (ordinal, record)).chain(&self.near);
        let mut records = BTreeMap::new();
        records.extend(
            kept.filter(|(_, record)| record.event <= last).map(|(ordinal, record)| (*ordinal, record.clone())),
        );
        Events::new(records, self.files.clone(), wording(&self.names, self.origin))
    }

    /// Returns all kept records.
    pub(super) fn into_events(self) -> Events {
        let mut records = self.near;
        records.extend(self.window);
        records.extend(self.far);
        Events::new(records, self.files, wording(&self.names, self.origin))
    }
}

/// Whether a record shows the start or the result of a command or a change of members.
pub(super) fn is_of_operator(record: &Record) -> bool {
    match &record.what {
        Event::Plan(PlanEvent::Struck { item, withheld: None, .. }) => item.action.is_of_operator(),
        Event::Fact(stated) => stated.label == OPERATOR_FACT,
        _ => false,
    }
}

/// Whether an event changed the state of processes or links. Such an event matters long after it happened.
fn is_state(event: &TracedEvent) -> bool {
    match event {
        Event::Plan(event) => {
            matches!(event, PlanEvent::ItemEnded { .. } | PlanEvent::Healed { .. }) || event.strike().is_some()
        }
        Event::Process(event) => !matches!(event, ProcessEvent::Supervised { .. }),
        Event::Disk(event) => {
            matches!(event, DiskEvent::Failed { .. } | DiskEvent::Rotted { .. } | DiskEvent::Misread { .. })
        }
        Event::Clock(_) | Event::Signal(_) | Event::Version { .. } => true,
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use sim::{Class, Digest, Hex, Stated, Time, Witness};

    /// Records about other subjects and far from the evidence are dropped.
    #[test]
    fn memory_is_bounded_for_a_long_run() {
        let (first, last) = (100_000, 300_000);
        let witness = |event| Witness { node: NodeId::node(1), event, time: Time::ZERO, subject: 7 };
        let found = Finding::new(Class::Safety, "", sim::Claim::Text(String::new()), Time::ZERO, last);
        let violation = with!(found, witnesses = vec![witness(first), witness(last)]);
        let mut gathered = Gathered::about(&violation);
        for event in 1..=last {
            let what = Event::Fact(Stated::new("has", Hex(event % 8), String::new()));
            let (time, node, digest) = (Time::ZERO, Some(NodeId::node(1)), Digest::START);
            gathered.add(&with!(Record::new(event, time, node, what), digest = digest));
        }
        let kept: BTreeSet<u64> = gathered.into_events().all().map(|(ordinal, _)| ordinal).collect();
        assert!(kept.len() <= 2 * (WINDOW + FAR_MAX + 1), "{} records", kept.len());
        assert!(kept.contains(&(first - 2)) && kept.contains(&(last - 2)), "records just before the evidence are kept");
        assert!(!kept.contains(&0) && !kept.contains(&(first + 1)), "distant records are dropped");
    }
}
