//! Plans with a few long faults. Their kinds and targets follow the nemeses of Jepsen.

use std::ops::{Range, RangeInclusive};

use super::Draw;
use super::aimed::{Series, Setting};
use super::targets::{bridge, link, majorities, members, rack, split};
use super::timeline::Timeline;
use crate::case::ids;
use crate::case::model::{Item, When};
use crate::case::parts::{Fault, FaultKind, Harm, Target};
use crate::case::spec::{Expansion, Spec};
use crate::case::stream::Stream;
use crate::vocabulary::{NodeId, PPM, Time};

/// The duration of a fault that is no outage. A minute with a stopped clock would break each correct lease.
const MINOR_NS: RangeInclusive<u64> = 10_000_000..=1_000_000_000;

/// The time for which an aimed crash waits for a commit.
const COMMIT_WAIT_NS: u64 = 2_000_000_000;

impl Draw<'_> {
    pub(super) fn long_faults(&self, nodes: &[NodeId], clients: &[NodeId], timeline: &Timeline) -> Vec<Item> {
        // A disabled kind is drawn and then removed, so that the other items stay as they are.
        let unrestricted = Expansion::default();
        let (swarm, all) =
            (Draw::new(self.spec, self.seed, &unrestricted, nodes.len()), planned_kinds(self.spec, nodes.len()));
        let swarm = Draw { style: self.style, ..swarm };
        let mut kinds: Vec<FaultKind> = all.clone().filter(|kind| swarm.stream_if_on(*kind).is_some()).collect();
        if kinds.iter().all(|kind| weight(*kind) == 0) {
            kinds = all.collect();
        }
        // Many failures need a fault of the one node with some role. So the nodes take turns, and none escapes by chance.
        let mut turns = members(&mut self.stream("long", "turns"), nodes, nodes.len());
        let mut items = Vec::new();
        for (first_id, period_ns) in ids::blocks(ids::SINGLE).zip(timeline.rounds_ns.iter().cloned()) {
            turns.rotate_left(1);
            let round = Round {
                turns: &turns,
                setting: self.setting(nodes, timeline.heal_ns),
                clients,
                pauses_clients: self.plans.pauses_clients,
                has_blackouts: self.spec.allows(FaultKind::PowerLoss, self.expansion),
                period_ns,
                stream: self.stream("long", &first_id.to_string()),
            };
            items.extend(
                (first_id..first_id + ids::BLOCK).zip(round.items(&kinds)).map(|(id, item)| Item { id, ..item }),
            );
        }
        items.retain(|item| item.kind().is_some_and(|kind| self.spec.allows(kind, self.expansion)));
        items
    }
}

/// Whether a scenario has any kind of fault that can be long.
pub(super) fn is_possible(spec: &Spec, node_count: usize) -> bool {
    planned_kinds(spec, node_count).any(|kind| weight(kind) > 0)
}

/// Returns the kinds that a scenario can plan for this number of nodes.
fn planned_kinds(spec: &Spec, node_count: usize) -> impl Iterator<Item = FaultKind> + Clone {
    FaultKind::PLANNED.into_iter().filter(move |kind| spec.can_strike(*kind, node_count, &Expansion::default()))
}

/// Returns how often a kind is the long fault of a round, or 0 if it only accompanies one.
///
/// Storms have crashes and stops by the dozen, but TCP hides their partitions. So partitions come first here. Among the failures that
/// they cause, 69 % need a complete one, 29 % a partial one, and 2 % one in a single direction (Alquraan et al., OSDI 2018).
fn weight(kind: FaultKind) -> u64 {
    match kind {
        FaultKind::Partition => 9,
        FaultKind::Pause => 4,
        FaultKind::Crash | FaultKind::PartialPartition => 3,
        _ => kind.is_outage().into(),
    }
}

/// One long fault, sometimes with a minor one beside it.
struct Round<'a> {
    setting: Setting<'a>,
    /// All nodes, from the one whose turn it is.
    turns: &'a [NodeId],
    clients: &'a [NodeId],
    pauses_clients: bool,
    /// Whether all machines may crash at once.
    has_blackouts: bool,
    period_ns: Range<u64>,
    stream: Stream,
}

impl Round<'_> {
    /// Draws the items, which have no ids yet.
    fn items(mut self, kinds: &[FaultKind]) -> Vec<Item> {
        let minor = self.stream.weighted(kinds, |kind| (weight(kind) == 0).into());
        let minor = minor.filter(|_| self.stream.chance(PPM / 3)).map(|kind| self.minor(kind));
        let long = self.stream.weighted(kinds, weight).map(|kind| self.long(kind));
        long.into_iter().flatten().chain(minor).collect()
    }

    fn long(mut self, kind: FaultKind) -> Vec<Item> {
        let (fault, targets) = (self.fault(kind), self.targets(kind));
        let (start, lasts_ns) = (Time::from_nanos(self.period_ns.start), self.period_ns.end - self.period_ns.start);
        // A crash at a random time seldom finds anything unsynced.
        let is_aimed = matches!(kind.harm(), Harm::Reboot | Harm::Restart) && self.stream.chance(PPM / 2);
        let item = |when, target, lasts_ns| Item::new(when, fault, target).lasting_ns(lasts_ns);
        match targets[..] {
            [Target::Node(node)] if is_aimed => {
                // A server that never syncs must not escape. The second item finds nothing to strike if the first one has struck.
                let wait_ns = COMMIT_WAIT_NS.min(lasts_ns / 2);
                vec![
                    item(Series::new(self.setting, self.stream).next_commit(node, start), Target::Node(node), lasts_ns),
                    item(When::at(start.plus_nanos(wait_ns)), Target::Node(node), lasts_ns - wait_ns),
                ]
            }
            _ => targets.into_iter().map(|target| item(When::at(start), target, lasts_ns)).collect(),
        }
    }

    fn minor(&mut self, kind: FaultKind) -> Item {
        let time = Time::from_nanos(self.stream.between(&(self.period_ns.start..=self.period_ns.end)));
        let (fault, target) = (self.fault(kind), self.targets(kind).remove(0));
        Item::at(time, fault, target).lasting_ns(fault.lasts().then(|| self.stream.octaves(&MINOR_NS)))
    }

    fn fault(&mut self, kind: FaultKind) -> Fault {
        Fault::drawn(kind, &mut self.stream).expect("a round has only planned kinds")
    }

    /// Draws the target of each item.
    fn targets(&mut self, kind: FaultKind) -> Vec<Target> {
        let (stream, nodes, clients) = (&mut self.stream, self.setting.nodes, self.clients);
        // With an item for each node, the survival budget and the shrinker can spare some of them.
        let each = |ids: Vec<NodeId>| ids.into_iter().map(Target::Node).collect();
        match kind {
            FaultKind::Partition | FaultKind::OneWayPartition => vec![split(stream, self.turns, clients)],
            FaultKind::PartialPartition if nodes.len() > 3 && stream.chance(PPM / 2) => majorities(stream, nodes),
            FaultKind::PartialPartition => vec![bridge(stream, nodes, clients)],
            FaultKind::PowerLoss => vec![rack(stream, nodes)],
            FaultKind::SessionReset => vec![link(stream, nodes, clients)],
            FaultKind::Pause if self.pauses_clients && !clients.is_empty() && stream.chance(PPM / 3) => {
                each(members(stream, clients, 1))
            }
            FaultKind::Crash | FaultKind::Stop | FaultKind::Pause => {
                let all = nodes.len();
                let count = [1, 1, 1, (all - 1) / 2, all / 2 + 1, all][stream.below(6) as usize].max(1);
                match kind == FaultKind::Crash && count == all && all > 1 {
                    // A budget recognises a blackout only as one item.
                    true if self.has_blackouts => vec![Target::Nodes(nodes.to_vec())],
                    true => each(self.turns[..all - 1].to_vec()),
                    false => each(self.turns[..count].to_vec()),
                }
            }
            _ if kind.is_outage() => each(vec![self.turns[0]]),
            _ => each(members(stream, nodes, 1)),
        }
    }
}
