//! The properties of the store's composition. `crates/systems/store/DESIGN.md` lists them.
//!
//! Each property is a rule: a function that judges a notice by the [`Cluster`] before it.

mod cluster;
mod copies;
mod goals;
mod owners;
mod repaired;
mod targets;
#[cfg(test)]
mod tests;

use std::time::Duration;

use sim::{Checker, Checks, Event, Fact, Flaw, Judgement, LivenessProperty, Observed, Property};
use store::{NodeId, Notice};

use self::cluster::Cluster;
pub(super) use self::goals::GOALS;
use super::Sharded;
use super::node::store_id;

pub(super) fn all(repair_bound: Duration) -> impl Checks<Sharded> {
    let rule = |name, judge| Property::new(name, Rule { cluster: Cluster::default(), judge });
    (
        (rule("single_leader", owners::single_leader), rule("single_owner", owners::single_owner)),
        (rule("enough_copies", copies::enough_copies), rule("no_return", copies::no_return)),
        (rule("distinct_zones", targets::distinct_zones), rule("bounded_movement", targets::bounded_movement)),
        (rule("current_epoch", owners::current_epoch), rule("moves_to_target", targets::moves_to_target)),
        (
            rule("live_voters", targets::live_voters),
            LivenessProperty::new("repaired", repair_bound, repaired::Repaired::default()),
        ),
        goals::Goals::default(),
    )
}

/// `None` if the notice does not concern the rule. An error continues the sentence "n1 did this, but".
type Verdict = Option<Result<(), String>>;

fn demand(holds: bool, otherwise: impl FnOnce() -> String) -> Verdict {
    Some(if holds { Ok(()) } else { Err(otherwise()) })
}

#[derive(Clone)]
struct Rule {
    cluster: Cluster,
    judge: fn(&Cluster, NodeId, &Notice) -> Verdict,
}

impl Checker<Sharded> for Rule {
    fn observe(&mut self, observed: &Observed<'_, Sharded>) -> Judgement {
        let Some(fact) = observed.fact() else {
            if matches!(observed.what, Event::Process(_)) {
                self.cluster.observe(observed);
            }
            return Judgement::Irrelevant;
        };
        let verdict = (self.judge)(&self.cluster, store_id(observed.node), &fact.0);
        self.cluster.observe(observed);
        match verdict {
            None => Judgement::Irrelevant,
            Some(Ok(())) => Judgement::Holds,
            Some(Err(reason)) => {
                let explanation = format!("{} {}, but {reason}", observed.node, fact.0);
                Judgement::Violated(Box::new(Flaw { explanation, witnesses: vec![observed.witness(fact.subject())] }))
            }
        }
    }
}

/// Returns the nodes as words, such as `n1 n2`.
fn listed(nodes: impl IntoIterator<Item = NodeId>) -> String {
    nodes.into_iter().map(|node| node.to_string()).collect::<Vec<_>>().join(" ")
}
