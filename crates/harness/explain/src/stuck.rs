//! Selects the lines of a story about missing progress or a limit: the heal, unanswered operations, nodes that are
//! still down or partitioned, and the last facts of each process.

use std::collections::BTreeMap;

use super::events::Events;
use super::gather::Gathered;
use super::phrase::{abridged_error, phrase, phrase_record, phrase_text};
use super::slice::{blocks_messages, phrase_alone};
use super::{Draft, Rank, sort};
use sim::{Class, Event, Finding, NodeId, PlanEvent, ProcessEvent, Record};

/// The number of final events shown for a run that exceeded a limit.
const LAST_EVENTS: usize = 12;

/// Returns the candidate lines for a run that is stuck or does not end, and the kept records.
pub(super) fn drafts(violation: &Finding, gathered: Gathered) -> (Vec<Draft>, Events) {
    let mut drafts = Vec::new();
    let unanswered = gathered.unanswered();
    let last_facts: Vec<(u64, u64, Record)> = last_facts(&gathered);
    let events = gathered.into_events();
    for ((ordinal, record), turn) in unanswered.iter().zip(0..) {
        let text = phrase_record(&events.wording, record).and("; not answered");
        drafts.push(Draft::of(*ordinal, record, Rank::Link, turn, text));
    }
    let state = State::at_the_end(&events);
    let core = state.core.clone().unwrap_or_default();
    for ordinal in state.relevant() {
        let rank = if Some(ordinal) == state.healed { Rank::Evidence } else { Rank::Disruption };
        let record = events.record(ordinal);
        let away = violation.event.saturating_sub(record.event);
        drafts.push(
            Draft::of(ordinal, record, rank, away, phrase_alone(&events, ordinal, |_| false)).with_losses(&events),
        );
    }
    for (turn, ordinal, record) in last_facts {
        let is_in = record.node.is_some_and(|node| core.contains(&node));
        let rank = if is_in && turn == 0 { Rank::Subject } else { Rank::Rest };
        drafts.push(Draft::of(ordinal, &record, rank, turn, phrase_record(&events.wording, &record)));
    }
    for (ordinal, turn) in last_sent(&events, &core).into_iter().zip(0..) {
        let record = events.record(ordinal);
        drafts.push(Draft::of(ordinal, record, Rank::Subject, turn, phrase(&events, ordinal)));
    }
    if violation.class == Class::Limit {
        let last = events.all().rev().filter(|(_, record)| record.is_first()).take(LAST_EVENTS);
        drafts.extend(
            last.map(|(ordinal, record)| Draft::of(ordinal, record, Rank::Evidence, 0, phrase(&events, ordinal))),
        );
    } else if let Some((ordinal, record)) = events.of(violation.event).next() {
        let explanation = events.wording.explanation(violation.message().lines().next().unwrap_or_default());
        let text = phrase_text(&events.wording, None, &abridged_error(&explanation));
        drafts.push(Draft::of(ordinal, record, Rank::Evidence, 0, text));
    }
    sort(&mut drafts, |one, other| (one.line.record, one.rank).cmp(&(other.line.record, other.rank)));
    drafts.dedup_by_key(|draft| draft.line.record);
    (drafts, events)
}

/// Returns the last facts of each process, with their position from the end.
fn last_facts(gathered: &Gathered) -> Vec<(u64, u64, Record)> {
    let mut last_facts = Vec::new();
    for node in gathered.nodes_with_facts() {
        let facts = gathered.last_facts(node).zip(0..);
        last_facts.extend(facts.map(|((ordinal, record), turn)| (turn, *ordinal, record.clone())));
    }
    last_facts
}

/// Returns the last message of each core node to another core node.
fn last_sent(events: &Events, core: &[NodeId]) -> Vec<u64> {
    let mut last = BTreeMap::new();
    for (ordinal, record) in events.all() {
        let Event::Sent { to, .. } = &record.what else { continue };
        if core.contains(to) && record.node.is_some_and(|node| core.contains(&node)) {
            last.insert(record.node, ordinal);
        }
    }
    last.into_values().collect()
}

/// The state of processes and links. Each entry refers to the record that caused it.
#[derive(Default)]
struct State {
    healed: Option<u64>,
    core: Option<Vec<NodeId>>,
    /// Processes that do not serve, and by which record.
    impaired: BTreeMap<NodeId, u64>,
    /// Partitions that have not ended, by plan item.
    partitions: BTreeMap<u32, u64>,
}

impl State {
    fn at_the_end(events: &Events) -> State {
        let mut state = State::default();
        events.all().for_each(|(ordinal, record)| state.take(ordinal, record));
        state
    }

    fn take(&mut self, ordinal: u64, record: &Record) {
        match (&record.what, record.node) {
            (Event::Process(event), Some(node)) => match event {
                ProcessEvent::Died(_) | ProcessEvent::Paused | ProcessEvent::Refused { .. } => {
                    self.impaired.insert(node, ordinal);
                }
                ProcessEvent::Booted { .. } | ProcessEvent::Resumed => _ = self.impaired.remove(&node),
                _ => {}
            },
            (Event::Plan(PlanEvent::Struck { item, withheld: None, .. }), _)
                if item.kind().is_some_and(blocks_messages) =>
            {
                self.partitions.insert(item.id, ordinal);
            }
            (Event::Plan(PlanEvent::ItemEnded { id }), _) if self.healed.is_none() => _ = self.partitions.remove(id),
            (Event::Plan(PlanEvent::Healed { core }), _) => {
                (self.healed, self.core) = (Some(ordinal), Some(core.clone()));
            }
            _ => {}
        }
    }

    fn relevant(&self) -> impl Iterator<Item = u64> {
        self.healed.into_iter().chain(self.impaired.values().copied()).chain(self.partitions.values().copied())
    }
}
