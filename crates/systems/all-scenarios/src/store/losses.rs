//! The loss of nodes and zones for good, and the survival budget.

use std::collections::BTreeSet;

use sim::{
    Case, Cue, Damage, Fault, FaultKind, Item, NodeDamage, NodeId, Observed, Permission, Plan, Point, Recoverable,
    Service, Strike, Survival, Target, Time, Trigger, When, content_hash, mix, sample,
};
use store::Notice;

use super::node::zone;
use super::{Noticed, Sharded};

/// Adds a loss to three cases in four: of a node, of a disk, or of a zone. The case needs the knob `zones`.
pub fn plan_losses(case: &mut Case) {
    let below = |end: u64, label: &str| sample::below(mix(case.seed.0, content_hash(label)), end);
    let victim = case.nodes[below(case.nodes.len() as u64, "victim") as usize];
    let is_neighbour = |node: &NodeId| zone(*node, case.knobs["zones"]) == zone(victim, case.knobs["zones"]);
    let (fault, target) = match below(4, "loss") {
        0 => (Fault::Crash, Target::Node(victim)),
        1 => (Fault::IoError, Target::Node(victim)),
        2 => (Fault::PowerLoss, Target::Nodes(case.nodes.iter().copied().filter(is_neighbour).collect())),
        _ => return,
    };
    // Two losses in five have no trigger, and strike at a time.
    let when = match ["split", "reconfigured", "released"].get(below(5, "trigger") as usize) {
        Some(fact) => {
            let (nth, point) = (1 + below(6, "nth") as u32, Point::AfterNs(below(100_000_000, "delay")));
            When::on(Trigger { cue: Cue::labelled(fact), node: None, nth, point }, Time::ZERO)
        }
        None => When::at(Time::from_nanos(below(case.plan.heal.at_ns.as_nanos(), "time"))),
    };
    case.plan.items.push(Item::new(when, fault, target).with_id(Plan::ARRANGED_IDS));
}

/// The budget of the store: any nodes may be down for a while, and a minority of each group for good.
///
/// A leader can have begun a move that no fact shows yet. So the budget counts all targets that a group has ever had.
#[derive(Clone, Debug, Default)]
pub struct Losses {
    targets: BTreeSet<Vec<store::NodeId>>,
    epochs: BTreeSet<u64>,
}

impl Survival<Sharded> for Losses {
    fn observe(&mut self, observed: &Observed<'_, Sharded>) {
        if let Some(Noticed(Notice::Placed(placement))) = observed.fact()
            && self.epochs.insert(placement.epoch.number)
        {
            self.targets.extend(placement.groups.values().map(|assignment| assignment.target.clone()));
        }
    }

    fn allows(&self, damage: &Damage, strike: &Strike<'_>) -> Permission {
        let is_other = |node: &NodeDamage| node.is_damaged && !strike.nodes.contains(&node.id);
        match strike.kind {
            FaultKind::BitRot if damage.nodes.iter().any(is_other) => Permission::Withhold("another disk is damaged"),
            _ => Permission::Fire,
        }
    }

    /// Heals only those dead nodes that some group needs.
    fn core(&self, damage: &Damage, _: u64) -> Vec<NodeId> {
        let mut lost: Vec<NodeId> = damage.nodes.iter().filter(|node| node.is_damaged).map(|node| node.id).collect();
        for node in damage.nodes.iter().filter(|node| node.service == Service::Down || node.is_failing) {
            lost.push(node.id);
            if !self.survives(&lost) {
                lost.pop();
            }
        }
        damage.nodes.iter().map(|node| node.id).filter(|node| !lost.contains(node)).collect()
    }

    fn recoverable(&self, _: &Damage) -> Recoverable {
        Recoverable::Yes
    }
}

impl Losses {
    fn survives(&self, lost: &[NodeId]) -> bool {
        let is_lost = |node: &&store::NodeId| lost.contains(&NodeId::node(node.0));
        !self.targets.is_empty()
            && self.targets.iter().all(|target| target.iter().filter(is_lost).count() <= target.len() / 2)
    }
}
