//! Cuts a random period out of a run.
//!
//! Processes with timers are busy all the time, so the length of their run decides how much a reader must follow. No such cut leaves
//! the rest as it was. So the shrinker tries many, and keeps each one after which the run still fails.

use std::ops::Range;

use sim::explaining::{PPM, Stream};
use sim::{Case, Domain, Hex, Item, NodeId, Outcome, Spec, Target, Time, mix};

/// A report can show all steps of a run with so many events.
const SHORT_EVENTS: u64 = 50;

/// One attempt. Its period depends on the best case at its turn.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Splice {
    number: u64,
    nodes_min: usize,
    /// Whether a seed could aim any fault at any node.
    may_rotate: bool,
}

/// The decisions of a splice.
pub(super) struct Cut {
    period_ns: Range<u64>,
    /// The time by which the run should have failed, before the cut.
    end: Time,
    /// The nodes to remove too.
    pub(super) nodes: Vec<NodeId>,
    /// Each fault moves on by so many nodes. Without the elections of the period, another node leads.
    rotation: usize,
    salt: Option<Hex>,
}

impl Splice {
    pub(super) fn new(number: u64, spec: &Spec) -> Splice {
        Splice { number, nodes_min: usize::from(*spec.nodes.start()).max(1), may_rotate: spec.arrange.is_none() }
    }

    /// Returns nothing if the run is short enough.
    pub(super) fn draw(self, case: &Case, outcome: &Outcome) -> Option<Cut> {
        let end_ns = outcome.time.as_nanos();
        if outcome.events <= SHORT_EVENTS || end_ns == 0 {
            return None;
        }
        let mut stream = Stream::new(Hex(mix(self.number, end_ns)), "shrink", "splice");
        let length_ns = stream.between(&(end_ns / 16..=end_ns - end_ns / 8));
        // The cause of a failure is mostly recent, so half of the periods begin with the run.
        let is_first = stream.chance(PPM / 2);
        let start_ns = if is_first { 0 } else { stream.between(&(0..=end_ns - length_ns)) };
        let mut nodes = case.nodes.clone();
        let spare = if stream.chance(PPM / 2) { nodes.len().saturating_sub(self.nodes_min) } else { 0 };
        stream.choose(&mut nodes, spare);
        nodes.truncate(spare);
        Some(Cut {
            period_ns: start_ns..start_ns + length_ns,
            end: outcome.time.plus_nanos(length_ns.min((end_ns - length_ns) / 4)),
            nodes,
            rotation: if is_first && self.may_rotate { stream.below(case.nodes.len() as u64) as usize } else { 0 },
            salt: stream.chance(PPM / 2).then(|| Hex(stream.word())),
        })
    }
}

impl Cut {
    pub(super) fn contains(&self, time: Time) -> bool {
        self.period_ns.contains(&time.as_nanos())
    }

    /// Removes the faults within the period, shortens those that reach into it, and moves all later times.
    pub(super) fn apply(&self, case: &mut Case) {
        case.plan.items.retain_mut(|item| {
            let start = item.when.time;
            let end = item.lasts_ns.map(|lasts_ns| start.plus_nanos(lasts_ns));
            item.when.time = self.moved(start);
            item.lasts_ns = end.map(|end| self.moved(end).as_nanos() - item.when.time.as_nanos());
            rotate(item, &case.nodes, self.rotation);
            !(item.when.trigger.is_none() && self.contains(start) && end.is_some_and(|end| self.contains(end)))
        });
        let starts = case.workload.clients.iter_mut().flat_map(|load| load.starts_ns.values_mut());
        starts.for_each(|start| *start = self.moved(*start));
        case.plan.heal.at_ns = self.moved(case.plan.heal.at_ns.min(self.end));
        case.salts.extend(self.salt.map(|salt| (Domain::Draw, salt)));
    }

    fn moved(&self, time: Time) -> Time {
        let (nanos, Range { start, end }) = (time.as_nanos(), &self.period_ns);
        Time::from_nanos(nanos - (nanos.clamp(*start, *end) - start))
    }
}

fn rotate(item: &mut Item, nodes: &[NodeId], by: usize) {
    rename(item, |id| nodes.iter().position(|node| *node == id).map_or(id, |index| nodes[(index + by) % nodes.len()]));
}

/// Replaces each process that an item names.
pub(super) fn rename(item: &mut Item, name: impl Fn(NodeId) -> NodeId) {
    let one = |id: &mut NodeId| *id = name(*id);
    let all = |ids: &mut Vec<NodeId>| {
        ids.iter_mut().for_each(one);
        ids.sort_unstable();
        ids.dedup();
    };
    item.when.trigger.iter_mut().flat_map(|trigger| &mut trigger.node).for_each(one);
    match &mut item.target {
        Target::Node(id) => one(id),
        Target::Nodes(ids) | Target::AllBut(ids) => all(ids),
        Target::Between { one, other } => [one, other].into_iter().for_each(all),
        Target::Link { from, to } | Target::Message { from, to, .. } => [from, to].into_iter().for_each(one),
        _ => {}
    }
}
