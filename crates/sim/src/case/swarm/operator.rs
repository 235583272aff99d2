//! The commands of a fresh seed, and its changes of members.

use std::ops::RangeInclusive;

use super::{Draw, OFF_PPM};
use crate::case::model::{Action, Item, MemberStep, Plan, When};
use crate::case::operator::Pool;
use crate::case::parts::Target;
use crate::case::spec::Spec;
use crate::case::stream::Stream;
use crate::case::style::PlanStyle;
use crate::vocabulary::{NodeId, PPM, Seed, Time};

/// How often a seed runs a command, unless that is off.
const RUNS: RangeInclusive<u64> = 1..=7;
/// The changes of a group, in the half of the seeds that have any.
const CHANGES: RangeInclusive<u64> = 1..=3;

/// The changes of one group, in order.
pub(super) type Changes = Vec<(MemberStep, NodeId)>;

pub(super) fn changes(spec: &Spec, seed: Seed, style: Option<PlanStyle>, nodes: &[NodeId]) -> Vec<Changes> {
    // After a cold start, a first member could still boot as a new one, with a list of members that has changed.
    let pools = spec.faults.operator.pools.iter().filter(|_| style.is_some_and(|style| style != PlanStyle::Cold));
    pools.map(|pool| changes_of(pool, Stream::new(seed, "members", &pool.nodes[0].to_string()), nodes)).collect()
}

fn changes_of(pool: &Pool, mut stream: Stream, nodes: &[NodeId]) -> Changes {
    let (mut members, mut spares) = pool.split(nodes);
    let (fewest, count) = (members.len(), if stream.chance(PPM / 2) { stream.between(&CHANGES) } else { 0 });
    let next = |_| {
        let step = stream.weighted(&[MemberStep::Add, MemberStep::Remove, MemberStep::Replace], |step| match step {
            MemberStep::Add => u64::from(!spares.is_empty()),
            MemberStep::Remove => 2 * u64::from(members.len() > fewest),
            MemberStep::Replace => u64::from(members.len() > 1),
        })?;
        let (from, to) =
            if step == MemberStep::Add { (&mut spares, &mut members) } else { (&mut members, &mut spares) };
        let node = stream.one_of(from)?;
        if step != MemberStep::Replace {
            from.retain(|id| *id != node);
            to.push(node);
        }
        Some((step, node))
    };
    (0..count).map_while(next).collect()
}

/// Returns the nodes that are members at some time. A fault of any other one would be wasted.
pub(super) fn in_service(spec: &Spec, nodes: &[NodeId], changes: &[Changes]) -> Vec<NodeId> {
    let spares = spec.faults.operator.spares(nodes);
    nodes
        .iter()
        .copied()
        .filter(|id| !spares.contains(id) || changes.iter().flatten().any(|(_, node)| node == id))
        .collect()
}

impl Draw<'_> {
    pub(super) fn operator_items(
        &self,
        nodes: &[NodeId],
        clients: &[NodeId],
        changes: &[Changes],
        faults: &Plan,
    ) -> Vec<Item> {
        let (mut plan, heal_ns) = (Plan { heal: faults.heal.clone(), items: Vec::new() }, faults.heal.at_ns.as_nanos());
        self.test_commands(faults).into_iter().for_each(|item| plan.add_of_operator(item));
        for (command, site) in self.spec.faults.operator.commands.iter().filter(|(_, site)| site.test().is_none()) {
            let mut stream = self.stream("command", command);
            for _ in 0..if stream.chance(OFF_PPM) { 0 } else { stream.octaves(&RUNS) } {
                plan.add_of_operator(site.item(command, Time::from_nanos(stream.below(heal_ns)), |ids| {
                    stream
                        .weighted(ids, |id| (nodes.contains(&id) || clients.contains(&id)).into())
                        .expect("each case has the first process of a site")
                }));
            }
        }
        let mut stream = self.stream("members", "times");
        for group in changes {
            // Each change begins in the first half of its own period, so that it can end before the next one.
            let period_ns = heal_ns / group.len().max(1) as u64;
            for (position, (step, node)) in (0..).zip(group) {
                let when = When::at(Time::from_nanos(position * period_ns + stream.below(period_ns / 2)));
                plan.add_of_operator(Item::new(when, Action::ChangeMember(*step), Target::Node(*node)));
            }
        }
        plan.items.sort_by_key(|item| item.id);
        plan.items
    }
}
