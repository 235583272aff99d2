//! The kept records by event, and the causes of each event.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use super::files::Files;
use sim::explaining::map_of;
use sim::{DiskEvent, Event, Hex, Loss, NodeId, OperationId, Record, Taken, Wording};

/// The maximum number of messages in a link. A reader could not follow more.
const HOPS_MAX: u32 = 2;

/// The maximum number of local steps in a link. Everything a node does depends on each earlier message, but most of it
/// has other reasons.
const STEPS_MAX: u32 = 24;

/// The number of visited events after which a search for links ends.
const SEARCH_MAX: usize = 1 << 16;

/// The kept records.
#[derive(Debug)]
pub(super) struct Events {
    records: BTreeMap<u64, Record>,
    /// The ordinals of the first and the last record of each event.
    events: BTreeMap<u64, (u64, u64)>,
    files: Files,
    pub(super) wording: Wording,
}

/// The cause of an event.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Source {
    /// An event at the same node.
    Step(u64),
    /// A message: the event that sent it, and the ordinal of the record of its sending.
    Message { event: u64, sent: u64 },
}

impl Source {
    pub(super) fn event(self) -> u64 {
        match self {
            Source::Step(event) | Source::Message { event, .. } => event,
        }
    }
}

impl Events {
    pub(super) fn new(records: BTreeMap<u64, Record>, files: Files, wording: Wording) -> Events {
        let mut events = BTreeMap::new();
        for (ordinal, record) in &records {
            events.entry(record.event).or_insert((*ordinal, *ordinal)).1 = *ordinal;
        }
        Events { records, events, files, wording }
    }

    /// Returns the record with this ordinal.
    pub(super) fn record(&self, ordinal: u64) -> &Record {
        &self.records[&ordinal]
    }

    /// Returns the record with this ordinal, if it is kept.
    pub(super) fn get(&self, ordinal: u64) -> Option<&Record> {
        self.records.get(&ordinal)
    }

    /// Names the file of the record with this ordinal, if it has a request.
    pub(super) fn file(&self, ordinal: u64) -> Option<&str> {
        self.files.of(ordinal, self.record(ordinal))
    }

    /// Returns the effects on files of the death with this ordinal.
    pub(super) fn losses(&self, death: u64) -> impl Iterator<Item = (u64, &Loss)> {
        (death + 1..)
            .map_while(|ordinal| Some((ordinal, self.records.get(&ordinal)?)))
            // A death first names the installed folders that its losses may concern.
            .skip_while(|(_, record)| matches!(record.what, Event::FileInstalled { .. }))
            .map_while(|(ordinal, record)| Some((ordinal, record.loss()?)))
    }

    /// Returns all records, in their original order.
    pub(super) fn all(&self) -> impl DoubleEndedIterator<Item = (u64, &Record)> {
        self.records.iter().map(|(ordinal, record)| (*ordinal, record))
    }

    /// Returns the invocation of an operation.
    pub(super) fn invocation(&self, operation: OperationId) -> Option<(u64, &Record)> {
        self.all().find(|(_, record)| matches!(record.what, Event::Invoked { id, .. } if id == operation))
    }

    /// Returns the kept records of an event.
    pub(super) fn of(&self, event: u64) -> impl DoubleEndedIterator<Item = (u64, &Record)> {
        let (first, last) = self.events.get(&event).copied().unwrap_or((1, 0));
        // `BTreeMap::range` panics if the start is above the end.
        let ordinals = if first <= last { Some(first..=last) } else { None };
        ordinals.into_iter().flat_map(|ordinals| self.within(ordinals))
    }

    /// Returns the kept records with these ordinals.
    pub(super) fn within(&self, ordinals: RangeInclusive<u64>) -> impl DoubleEndedIterator<Item = (u64, &Record)> {
        self.records.range(ordinals).map(|(ordinal, record)| (*ordinal, record))
    }

    /// Returns the causes of an event. A message comes first.
    pub(super) fn sources(&self, event: u64) -> impl Iterator<Item = Source> {
        let first = self.of(event).map(|(_, record)| record).find(|record| record.is_first());
        let causes = first.and_then(|record| record.causes);
        let message = first.and_then(|first| match &first.what {
            Event::Arrived { taken: Taken::Handled, .. } => self.sent(first),
            Event::Took(_) => self.sent(self.arrival(causes?.scheduled)?),
            _ => None,
        });
        let scheduled = causes.filter(|_| message.is_none()).map(|causes| Source::Step(causes.scheduled));
        let previous = causes.and_then(|causes| causes.previous).map(Source::Step);
        [message, scheduled, previous].into_iter().flatten().filter(move |it| it.event() < event)
    }

    fn arrival(&self, event: u64) -> Option<&Record> {
        self.of(event).map(|(_, record)| record).find(|record| matches!(record.what, Event::Arrived { .. }))
    }

    /// Returns the sending of a message that arrived.
    fn sent(&self, arrival: &Record) -> Option<Source> {
        let Event::Arrived { from, tag, occurrence, .. } = &arrival.what else { return None };
        let (event, receiver) = (arrival.causes?.scheduled, arrival.node?);
        let is_it = |record: &Record| record.node == Some(*from) && is_address(record, receiver, *tag, *occurrence);
        let (sent, _) = self.of(event).find(|(_, record)| is_it(record))?;
        Some(Source::Message { event, sent })
    }

    /// Returns the message that caused an event, directly or through a disk request: the event that sent it, and the
    /// record of its sending.
    pub(super) fn origin(&self, event: u64) -> Option<(u64, u64)> {
        let mut at = event;
        // A sync completes a request of an earlier step. A message may have caused that step.
        for _ in 0..4 {
            match self.sources(at).next()? {
                Source::Message { event, sent } => return Some((event, sent)),
                Source::Step(before) if self.is_of_disk(at) => at = before,
                Source::Step(_) => return None,
            }
        }
        None
    }

    fn is_of_disk(&self, event: u64) -> bool {
        self.of(event).any(|(_, record)| matches!(record.what, Event::Disk(DiskEvent::Synced { .. }) | Event::Took(_)))
    }

    /// Finds the nearest events in `ends` that caused `event` through messages. Returns the records of these messages,
    /// one list for each link. A link does not pass through another event in `ends`.
    ///
    /// Prefers fewer messages, then fewer steps. So an immediate reply wins over a later message.
    pub(super) fn links(&self, event: u64, ends: &[u64]) -> Vec<Vec<u64>> {
        let mut found = Vec::new();
        let mut links: BTreeMap<u64, Link> = map_of([(event, Link { cost: (0, 0), via: None })]);
        let mut open = BTreeSet::new();
        open.insert(((0, 0), Reverse(event)));
        while let Some((cost, Reverse(at))) = open.pop_first() {
            if links.len() > SEARCH_MAX || links[&at].cost < cost {
                continue;
            }
            if at != event && ends.contains(&at) {
                found.push(messages(&links, at));
                continue;
            }
            for source in self.sources(at) {
                let (hops, steps) = cost;
                let (next, sent) = match source {
                    Source::Step(_) => ((hops, steps + 1), None),
                    Source::Message { sent, .. } => ((hops + 1, steps), Some(sent)),
                };
                let known = links.get(&source.event()).is_some_and(|link| link.cost <= next);
                if !known && next.0 <= HOPS_MAX && next.1 <= STEPS_MAX {
                    links.insert(source.event(), Link { cost: next, via: Some((at, sent)) });
                    open.insert((next, Reverse(source.event())));
                }
            }
        }
        found.retain(|messages: &Vec<u64>| !messages.is_empty());
        found
    }
}

/// The link from an event to the end of the search.
#[derive(Clone, Copy)]
struct Link {
    /// The number of messages, then of steps.
    cost: (u32, u32),
    /// The next event, and the record of the message that caused it.
    via: Option<(u64, Option<u64>)>,
}

/// Returns the messages of the link from `start` to the end.
fn messages(links: &BTreeMap<u64, Link>, start: u64) -> Vec<u64> {
    let mut messages = Vec::new();
    let mut at = start;
    while let Some((next, sent)) = links[&at].via {
        messages.extend(sent);
        at = next;
    }
    messages
}

fn is_address(record: &Record, receiver: NodeId, is_tag: Hex, is_occurrence: u32) -> bool {
    matches!(&record.what, Event::Sent { to, tag, occurrence, .. }
        if *to == receiver && *tag == is_tag && *occurrence == is_occurrence)
}
