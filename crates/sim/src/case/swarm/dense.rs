//! Dense variants of the seeds of state machines.
//!
//! A seed scatters faults of all kinds over its run, so the cluster mostly repairs one before the next one strikes. Many bugs of a
//! protocol need three or four within one timeout. A dense variant has few kinds of fault, and they follow each other without a rest.
//! No single fault is larger than in a seed, and no rate of the network is higher. The module `reordering` has a second kind of variant.

use std::ops::RangeInclusive;

use super::targets::{between, side};
use super::{Draw, MICROSECOND, MILLISECOND, SECOND};
use crate::case::ids;
use crate::case::model::{Attack, Case, Cue, Item, Moment, Trigger, When};
use crate::case::parts::{Fault, FaultKind, Point, Target};
use crate::case::spec::{Expansion, Spec, is_hosted};
use crate::case::stream::Stream;
use crate::vocabulary::{NodeId, PPM, Seed, Time};

/// The smallest cluster whose majorities differ. In a larger one, more faults must coincide to overcome a majority.
const SMALL_CLUSTER: u16 = 3;
const SMALL_CLUSTER_PPM: u32 = PPM / 4 * 3;

/// The names of the series of link faults. With a single one, a majority would always stay connected.
const CUT_SERIES: [&str; 2] = ["first cuts", "second cuts"];
/// The mean number of faults in a series. The range is wide, because the timeouts of the system are unknown.
const CUTS: RangeInclusive<u64> = 4..=31;
/// The longest fault of a seed. A longer clog could hold more messages than the limits of the scenario allow.
const CUT_MAX_NS: u64 = 5 * SECOND;

/// The other variants keep the state in memory, which some bugs need time to spoil.
const RESTARTS_PPM: u32 = PPM / 3 * 2;
const RESTARTS: RangeInclusive<u64> = 32..=64;
/// The node returns before its peers give up on it, and the survival budget is free for the next restart.
const DOWN_NS: RangeInclusive<u64> = 100 * MICROSECOND..=20 * MILLISECOND;

impl Attack {
    const ALL: [Attack; 2] = [Attack::Faults, Attack::Reordering];

    /// Returns the attacks that the faults of a scenario allow. Hosted programs have the sweep instead.
    pub fn allowed(spec: &Spec, expansion: &Expansion) -> Vec<Attack> {
        let kinds = spec.fault_kinds(expansion);
        let is_allowed = |attack: &Attack| match attack {
            _ if is_hosted(spec) || spec.faults.plans.is_some() => false,
            Attack::Faults => !kinds.is_empty(),
            Attack::Reordering => kinds.contains(&FaultKind::Reordering) || kinds.contains(&FaultKind::Delay),
        };
        Attack::ALL.into_iter().filter(is_allowed).collect()
    }
}

/// What the runs of a scenario do, so that the faults of a dense variant can wait for it.
#[derive(Clone, Debug, Default)]
pub struct Cues {
    /// The labels of their facts.
    pub facts: Vec<&'static str>,
    /// Whether they use disks.
    pub has_writes: bool,
    /// The kind of the variant.
    pub attack: Attack,
}

/// Expands a seed to its dense variant.
pub fn variant(spec: &Spec, seed: Seed, expansion: &Expansion, cues: &Cues) -> Case {
    let mut case = spec.expand_with(seed, expansion, Some(cues));
    case.mode.dense = Some(cues.attack);
    case
}

/// Whether a case is a dense variant, or was shrunk from one.
pub fn is_dense(case: &Case) -> bool {
    case.mode.dense.is_some()
}

pub(super) fn cluster_sizes(spec: &Spec, seed: Seed, attack: Attack) -> RangeInclusive<u16> {
    let small = SMALL_CLUSTER.min(*spec.nodes.end()).max(*spec.nodes.start());
    if attack == Attack::Reordering || Stream::new(seed, "dense", "nodes").chance(SMALL_CLUSTER_PPM) {
        small..=small
    } else {
        spec.nodes.clone()
    }
}

impl Draw<'_> {
    /// Narrows the range of a rate or a delay of the network to its upper half, in a dense variant.
    pub(super) fn severity(&self, range: RangeInclusive<u64>) -> RangeInclusive<u64> {
        if self.dense.is_some() { range.end() / 2..=*range.end() } else { range }
    }

    pub(super) fn dense_faults(&self, cues: &Cues, nodes: &[NodeId], clients: &[NodeId], safety_ns: u64) -> Vec<Item> {
        // The seed's own faults of one kind stay, so that each kind meets the dense ones in some variant.
        let kept = self.stream("dense", "kept").one_of(&FaultKind::PLANNED);
        let mut items = self.short_faults(nodes, clients, safety_ns);
        items.retain(|item| item.kind() == kept);
        // An `arrange` that spares a node or a period knows only the targets and times that seeds have.
        let cue = self.cue(cues).filter(|_| !self.spec.has_own_arrangement());
        for series in CUT_SERIES {
            items.extend(self.cuts(series, cue.as_ref(), nodes, clients, safety_ns));
        }
        items.extend(self.quick_restarts(nodes, safety_ns));
        ids::SINGLE.zip(items).map(|(id, item)| Item { id, ..item }).collect()
    }

    /// Draws what the link faults wait for. The process that has just stated a fact or written often knows more than its peers.
    fn cue(&self, cues: &Cues) -> Option<Cue> {
        let mut stream = self.stream("dense", "cue");
        match stream.below(4) {
            0 => None,
            1 if cues.has_writes => Some(Cue::Moment(Moment::Write)),
            _ => stream.one_of(&cues.facts).map(|label| Cue::Fact(label.to_owned())),
        }
    }

    /// Divides the safety phase into periods, and draws a link fault for each.
    fn cuts(&self, series: &str, cue: Option<&Cue>, nodes: &[NodeId], clients: &[NodeId], safety_ns: u64) -> Vec<Item> {
        let mut stream = self.stream("dense", series);
        let mean_ns = (safety_ns / stream.octaves(&CUTS)).max(MICROSECOND);
        let (mut at_ns, mut cuts) = (stream.below(mean_ns), Vec::new());
        let partial = (Fault::PartialPartition, u64::from(cue.is_none() && nodes.len() >= 3));
        let weights = [(Fault::Partition, 1), (Fault::OneWayPartition, 1), (Fault::Clog, 1), partial];
        while at_ns < safety_ns {
            let period_ns = stream.between(&(mean_ns / 2..=mean_ns + mean_ns / 2));
            let point = Point::AfterNs(stream.octaves(&(MICROSECOND..=10 * MILLISECOND)));
            let trigger = cue.map(|cue| Trigger { cue: cue.clone(), node: None, nth: 1, point });
            if let Some(fault) = self.one_fault(&mut stream, &weights) {
                let target = match fault {
                    _ if cue.is_some() => Target::Subject,
                    Fault::Clog => any_node(&mut stream, nodes),
                    Fault::PartialPartition => between(&mut stream, nodes),
                    _ => side(&mut stream, nodes, clients),
                };
                let when = When { time: Time::from_nanos(at_ns), trigger };
                cuts.push(Item::new(when, fault, target).lasting_ns(period_ns.min(CUT_MAX_NS)));
            }
            at_ns += period_ns;
        }
        cuts
    }

    fn quick_restarts(&self, nodes: &[NodeId], safety_ns: u64) -> Vec<Item> {
        let mut stream = self.stream("dense", "restarts");
        let count = if stream.chance(RESTARTS_PPM) { stream.between(&RESTARTS) } else { 0 };
        let restart = |_| {
            let when = When::at(Time::from_nanos(stream.below(safety_ns)));
            let (target, down_ns) = (any_node(&mut stream, nodes), stream.octaves(&DOWN_NS));
            let fault = self.one_fault(&mut stream, &[(Fault::Crash, 7), (Fault::Stop, 1)])?;
            Some(Item::new(when, fault, target).lasting_ns(down_ns))
        };
        (0..count).filter_map(restart).collect()
    }
}

fn any_node(stream: &mut Stream, nodes: &[NodeId]) -> Target {
    Target::Node(nodes[stream.below(nodes.len() as u64) as usize])
}
