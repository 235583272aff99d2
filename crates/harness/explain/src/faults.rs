//! The lines of each fault in a run: its strike, what it destroyed, and its end.
//!
//! The evidence often does not lead to them. A server acts on a fault by a timeout, and a check finds the damage much later.

use std::collections::BTreeMap;

use super::events::Events;
use super::gather::is_of_operator;
use super::phrase::{phrase, phrase_death, phrase_text};
use super::slice::{phrase_alone, strike_behind};
use super::{Draft, Part, Phrase, Rank};
use sim::{Death, DiskEvent, Event, Family, FaultKind, Item, NodeId, PlanEvent, ProcessEvent, Record, Target};

/// The number of lines about the files of a crash that are always shown. The others need room.
const LOSSES_SHOWN: usize = 2;

/// Counts the messages that each partition stops. Most of their records are not kept.
#[derive(Default)]
pub(super) struct Cuts {
    /// The partitions that have not ended, by plan item.
    open: BTreeMap<u32, (FaultKind, Vec<NodeId>)>,
    lost: BTreeMap<u32, u64>,
}

impl Cuts {
    pub(super) fn observe(&mut self, record: &Record) {
        match (&record.what, record.node) {
            (Event::Plan(event @ PlanEvent::Struck { item, .. }), _)
                if item.kind().is_some_and(FaultKind::cuts_links) =>
            {
                self.open.extend(event.strike().map(|(kind, nodes)| (item.id, (kind, nodes.to_vec()))));
            }
            (Event::Plan(PlanEvent::ItemEnded { id }), _) => _ = self.open.remove(id),
            (Event::Sent { to, latency_ns: None, struck, .. }, Some(from)) if struck.contains(FaultKind::Partition) => {
                for (id, (kind, nodes)) in &self.open {
                    // The strike of a partial partition names both sides.
                    let ends = if *kind == FaultKind::PartialPartition { 2 } else { 1 };
                    if nodes.iter().filter(|node| [from, *to].contains(node)).count() == ends {
                        *self.lost.entry(*id).or_default() += 1;
                    }
                }
            }
            _ => {}
        }
    }
}

/// Adds the faults to the candidate lines of a story.
pub(super) struct Faults<'a> {
    pub(super) events: &'a Events,
    pub(super) cuts: &'a Cuts,
    pub(super) drafts: &'a mut Vec<Draft>,
}

impl Faults<'_> {
    pub(super) fn add_all(&mut self) {
        let events = self.events;
        let mut effects: BTreeMap<u32, Vec<u64>> = BTreeMap::new();
        for (ordinal, _) in events.all() {
            if let Some(Event::Plan(PlanEvent::Struck { item, .. })) = strike_behind(events, ordinal).map(|it| &it.what)
            {
                effects.entry(item.id).or_default().push(ordinal);
            }
        }
        for (ordinal, record) in events.all() {
            match &record.what {
                _ if is_of_operator(record) => self.show(ordinal, phrase(events, ordinal)),
                Event::Sent { is_planned: true, .. } => self.show(ordinal, phrase(events, ordinal)),
                Event::Plan(event @ PlanEvent::Struck { item, .. }) => {
                    let Some((kind, nodes)) = event.strike() else { continue };
                    // The line of an effect names its item.
                    match effects.get(&item.id) {
                        Some(effects) => effects.iter().for_each(|effect| self.show_effect(*effect)),
                        None => self.show(ordinal, self.phrase_strike(ordinal, item, nodes)),
                    }
                    self.add_aftermath(ordinal, item, kind, nodes);
                }
                _ => {}
            }
        }
        // The times of the items count from here.
        let origin = self.next(0, |record| matches!(record.what, Event::WarmedUp));
        if let Some(origin) = origin.filter(|_| self.drafts.iter().any(|draft| draft.rank == Rank::Fault)) {
            self.offer(origin, phrase(events, origin));
        }
    }

    fn phrase_strike(&self, ordinal: u64, item: &Item, nodes: &[NodeId]) -> Phrase {
        let mut text = phrase(self.events, ordinal);
        // An item can leave the choice of its nodes to the run, as in `cut off the leader`.
        let (wording, is_chosen) = (&self.events.wording, matches!(item.target, Target::Subject | Target::Role(_)));
        if is_chosen && nodes.len() > 1 && wording.hosts().next().is_some() {
            text = text.and(&format!(" ({})", wording.nodes(nodes, " and ")));
        }
        match self.cuts.lost.get(&item.id) {
            None => text,
            Some(1) => text.and(": 1 message lost"),
            Some(count) => text.and(&format!(": {count} messages lost")),
        }
    }

    /// Adds what a fault destroys after its own step, and its end.
    fn add_aftermath(&mut self, strike: u64, item: &Item, kind: FaultKind, nodes: &[NodeId]) {
        let end = self.next(strike, |record| match record.what {
            Event::Plan(PlanEvent::ItemEnded { id }) => id == item.id,
            Event::Plan(PlanEvent::Healed { .. }) => !item.outlasts_heal,
            _ => false,
        });
        if matches!(kind, FaultKind::Crash | FaultKind::PowerLoss | FaultKind::Stop | FaultKind::Wipe) {
            return nodes.iter().for_each(|node| self.add_restart(strike, *node));
        }
        if kind.family() == Family::Disk {
            let is_damage = |record: &Record| match record.what {
                Event::Disk(DiskEvent::Failed { .. }) => matches!(kind, FaultKind::IoError | FaultKind::NoSpace),
                Event::Disk(DiskEvent::Misread { .. }) => kind.strikes_at_boot(),
                _ => false,
            };
            let damage = self.next(strike, |it| is_damage(it) && it.node.is_some_and(|node| nodes.contains(&node)));
            damage.into_iter().for_each(|damage| self.show_effect(damage));
        }
        let Some(end) = end.filter(|_| item.lasts_ns.is_some()) else { return };
        let record = self.events.record(end);
        // A line such as "resumes" tells it already.
        if self.drafts.iter().all(|draft| draft.line.event != record.event) {
            let is_heal = matches!(&record.what, Event::Plan(PlanEvent::Healed { core }) if nodes.iter().all(|node| node.is_client() || core.contains(node)));
            self.offer(
                end,
                if is_heal {
                    phrase_text(&self.events.wording, None, "the faults end")
                } else {
                    phrase(self.events, end)
                },
            );
        }
    }

    /// Adds the death of a struck process, which a signal delays, and its next boot.
    fn add_restart(&mut self, strike: u64, node: NodeId) {
        let next = |is_it: fn(&ProcessEvent) -> bool| {
            self.next(strike, |it| it.node == Some(node) && matches!(&it.what, Event::Process(event) if is_it(event)))
        };
        let death = next(|event| matches!(event, ProcessEvent::Died(_)));
        let boot = next(|event| matches!(event, ProcessEvent::Booted { .. }));
        death.into_iter().for_each(|death| self.show_effect(death));
        boot.into_iter().for_each(|boot| self.offer(boot, phrase_alone(self.events, boot, |_| true)));
    }

    fn next(&self, from: u64, is_it: impl Fn(&Record) -> bool) -> Option<u64> {
        self.events.within(from..=u64::MAX).find(|(_, record)| is_it(record)).map(|(ordinal, _)| ordinal)
    }

    fn show_effect(&mut self, ordinal: u64) {
        let record = self.events.record(ordinal);
        let text = match record.what {
            Event::Process(ProcessEvent::Died(Death::Process)) => {
                phrase_death(&self.events.wording, record, strike_behind(self.events, ordinal))
            }
            _ => phrase_alone(self.events, ordinal, |_| true),
        };
        self.show(ordinal, text);
    }

    /// Adds a line that the story must have, in place of another one for its record.
    fn show(&mut self, ordinal: u64, text: Phrase) {
        let mut draft = Draft::of(ordinal, self.events.record(ordinal), Rank::Fault, 0, text).with_losses(self.events);
        // The line of a panic only borrows its record.
        let usual = phrase_alone(self.events, ordinal, |_| true);
        let is_same = |other: &Draft| {
            other.line.record == ordinal
                && (other.rank == Rank::Fault || other.line.part == Part::Context || other.line.text == usual)
        };
        match self.drafts.iter().position(is_same) {
            Some(index) if self.drafts[index].rank == Rank::Fault => return,
            Some(index) => draft.line.part = self.drafts.remove(index).line.part,
            None => {}
        }
        let mut rest = draft.losses.split_off(draft.losses.len().min(LOSSES_SHOWN)).into_iter();
        let rest = rest.next().map(|line| Draft { rank: Rank::Disruption, distance: 0, line, losses: rest.collect() });
        self.drafts.push(draft);
        self.drafts.extend(rest);
    }

    /// Adds a line that is shown if there is room.
    fn offer(&mut self, ordinal: u64, text: Phrase) {
        if self.drafts.iter().all(|draft| draft.line.record != ordinal) {
            self.drafts.push(Draft::of(ordinal, self.events.record(ordinal), Rank::Disruption, 0, text));
        }
    }
}
