//! Rolling upgrades and rollbacks.

use std::ops::RangeInclusive;

use crate::case::ids;
use crate::case::labels::{ROLLED_BACK, UPGRADED, UPGRADED_ALL};
use crate::case::model::{Action, Item, VersionStep, When};
use crate::case::parts::Target;
use crate::case::stream::Stream;
use crate::vocabulary::{NodeId, PPM, Time};

/// The share of seeds that begin with the newest version, and so have no upgrade.
const NEWEST_PPM: u32 = PPM / 8;
/// The share of rolling upgrades that stop halfway.
const HALFWAY_PPM: u32 = PPM / 3;

const DOWN_NS: RangeInclusive<u64> = 10_000_000..=500_000_000;

/// When a node may return to the version before.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub enum Rollback {
    /// It never returns.
    #[default]
    Never,
    /// Until all nodes of its group have the new version. Many systems change their formats only then.
    WhileMixed,
    /// At any time.
    Always,
}

/// The versions of a group of nodes.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Versions {
    /// All nodes that the group can have.
    pub(crate) nodes: Vec<NodeId>,
    /// The name of each version, from the oldest on. There is at least one.
    pub(crate) names: Vec<&'static str>,
    /// The promise for rollbacks.
    rollback: Rollback,
}

impl Versions {
    /// Describes a group.
    pub fn new(nodes: Vec<NodeId>, names: Vec<&'static str>, rollback: Rollback) -> Versions {
        Versions { nodes, names, rollback }
    }

    /// The position of the newest version.
    pub fn newest(&self) -> u64 {
        self.names.len() as u64 - 1
    }

    /// Returns the version in which the nodes begin. Another group can have older ones.
    pub(crate) fn first(&self, knob: u64) -> usize {
        self.newest().saturating_sub(knob) as usize
    }

    /// Returns the reason why an operator would not take this step. `own` is the version of the node, and `all` those of its group.
    ///
    /// The plan alone cannot keep these rules: the survival budget withholds some steps, and the shrinker removes others.
    pub(crate) fn objection(&self, step: VersionStep, first: usize, own: usize, all: &[usize]) -> Option<&'static str> {
        let (is_ahead, is_behind) = (all.iter().any(|other| *other < own), all.iter().any(|other| *other > own));
        match (step, self.rollback) {
            (VersionStep::Upgrade, _) if own + 1 == self.names.len() => Some("there is no later version"),
            (VersionStep::Upgrade, _) => is_ahead.then_some("another node still has the version before"),
            (_, Rollback::Never) => Some("the group allows no rollback"),
            _ if own == first || is_behind => Some("the node was not upgraded"),
            (_, Rollback::WhileMixed) if !is_ahead => Some("the upgrade is complete"),
            _ => None,
        }
    }

    /// Returns how many of these nodes can have the new version when a rollback begins.
    fn most_rolled_back(&self, nodes: usize) -> usize {
        match self.rollback {
            Rollback::Never => 0,
            Rollback::WhileMixed => nodes.saturating_sub(1),
            Rollback::Always => nodes,
        }
    }

    /// Draws the order of the steps.
    fn steps(&self, stream: &mut Stream, nodes: &[NodeId], first: usize) -> Vec<(VersionStep, NodeId)> {
        let mut members: Vec<NodeId> = self.nodes.iter().copied().filter(|id| nodes.contains(id)).collect();
        let (count, mut steps) = (members.len(), Vec::new());
        for _ in first + 1..self.names.len() {
            stream.choose(&mut members, count);
            let mut add = |step, nodes: &[NodeId]| steps.extend(nodes.iter().map(|node| (step, *node)));
            let most = self.most_rolled_back(count);
            if most > 0 && stream.chance(PPM / 2) {
                let tried = &members[..=stream.below(most as u64) as usize];
                add(VersionStep::Upgrade, tried);
                add(VersionStep::Rollback, tried);
            }
            if stream.chance(HALFWAY_PPM) {
                add(VersionStep::Upgrade, &members[..count.min(1 + stream.below(count.max(2) as u64 - 1) as usize)]);
                break;
            }
            add(VersionStep::Upgrade, &members);
        }
        steps
    }
}

/// Draws the value of [`VERSIONS_BEHIND`](crate::VERSIONS_BEHIND).
pub(super) fn versions_behind(stream: &mut Stream, values: &RangeInclusive<u64>) -> u64 {
    let (fewest, most) = (*values.start(), *values.end());
    if fewest == most || stream.chance(NEWEST_PPM) { fewest } else { stream.between(&(fewest + 1..=most)) }
}

/// Draws the steps of all groups. Each node is back before the next one of its group stops.
pub(super) fn items(groups: &[Versions], mut stream: Stream, nodes: &[NodeId], knob: u64, safety_ns: u64) -> Vec<Item> {
    let (mut ids, mut items) = ([ids::UPGRADES, ids::ROLLBACKS], Vec::new());
    for group in groups {
        let steps = group.steps(&mut stream, nodes, group.first(knob));
        // The old version needs time to write some data.
        let start_ns = stream.between(&(safety_ns / 8..=safety_ns / 2));
        let widest_ns = (safety_ns - start_ns) / steps.len().max(1) as u64;
        let gap_ns = stream.between(&(widest_ns / 4..=widest_ns));
        for (position, (step, node)) in (0..).zip(steps) {
            let when = When::at(Time::from_nanos(start_ns + position * gap_ns));
            let lasts_ns = Some(stream.octaves(&DOWN_NS).min(gap_ns / 2).max(1));
            let item = Item::new(when, Action::ChangeVersion(step), Target::Node(node)).lasting_ns(lasts_ns);
            items.extend(ids[step as usize].next().map(|id| Item { id, ..item }));
        }
    }
    items.sort_by_key(|item| item.id);
    items
}

/// Returns the coverage goals for these groups.
pub(super) fn goals(groups: &[Versions]) -> Vec<&'static str> {
    let mut changing = groups.iter().filter(|group| group.names.len() > 1).peekable();
    let upgrades = changing.peek().map(|_| [UPGRADED, UPGRADED_ALL]).into_iter().flatten();
    upgrades.chain(changing.any(|group| group.most_rolled_back(group.nodes.len()) > 0).then_some(ROLLED_BACK)).collect()
}
