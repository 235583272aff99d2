//! The survival budget of a cluster with groups.

use std::sync::Arc;

use sim::{BoxedSurvival, Case, Damage, Event, NodeId, Observed, Permission, Recoverable, Strike, Survival};

use crate::launch::layout::ClusterLayout;
use crate::vocabulary::Vocabulary;

/// The budget of one group.
pub(crate) type GroupSurvivalBudget = BoxedSurvival<Vocabulary>;

/// The survival budget of a [`cluster`](crate::builder::group::cluster): each group has [its own](crate::builder::group::Group::survival), which sees only the nodes
/// of this group. It also sees the events of the clients and of the plan.
///
/// A fault strikes if all groups allow it, and the heal repairs the core of each group.
#[derive(Clone)]
pub struct EachGroup {
    layout: Arc<ClusterLayout>,
    budgets: Vec<GroupSurvivalBudget>,
}

impl EachGroup {
    pub(crate) fn new(layout: ClusterLayout, budgets: Vec<GroupSurvivalBudget>) -> EachGroup {
        EachGroup { layout: Arc::new(layout), budgets }
    }

    fn members(&self, group: usize, nodes: &[NodeId]) -> Vec<NodeId> {
        nodes.iter().copied().filter(|id| self.layout.group_of(*id) == Some(group)).collect()
    }

    /// Returns the position and the budget of each group, with the damage to its nodes.
    fn parts(&self, damage: &Damage) -> impl Iterator<Item = (usize, &GroupSurvivalBudget, Damage)> {
        self.budgets.iter().enumerate().map(move |(group, budget)| {
            let mut part = damage.clone();
            part.nodes.retain(|node| self.layout.group_of(node.id) == Some(group));
            (group, budget, part)
        })
    }
}

impl Survival<Vocabulary> for EachGroup {
    fn begin(&mut self, case: &Case) {
        for group in 0..self.budgets.len() {
            let nodes = self.members(group, &case.nodes);
            // The first boot refuses a case with an empty group, and a budget need not expect one.
            if !nodes.is_empty() {
                let mut own = case.clone();
                own.nodes = nodes;
                self.budgets[group].begin(&own);
            }
        }
    }

    fn observe(&mut self, observed: &Observed<'_, Vocabulary>) {
        // An event of the plan belongs to no node, although it names one.
        let own = self.layout.group_of(observed.node).filter(|_| !matches!(observed.what, Event::Plan(_)));
        for (group, budget) in self.budgets.iter_mut().enumerate() {
            if own.is_none_or(|own| own == group) {
                budget.observe(observed);
            }
        }
    }

    fn allows(&self, damage: &Damage, strike: &Strike<'_>) -> Permission {
        let mut answers = self.parts(damage).map(|(group, budget, damage)| {
            budget.allows(&damage, &Strike { kind: strike.kind, nodes: &self.members(group, strike.nodes) })
        });
        answers.find(|answer| *answer != Permission::Fire).unwrap_or(Permission::Fire)
    }

    fn core(&self, damage: &Damage, draw: u64) -> Vec<NodeId> {
        let cores =
            self.parts(damage).flat_map(|(group, budget, part)| budget.core(&part, sim::mix(draw, group as u64)));
        let mut core: Vec<NodeId> = cores.collect();
        core.sort_unstable();
        core
    }

    fn recoverable(&self, damage: &Damage) -> Recoverable {
        let answers = self.parts(damage).map(|(_, budget, damage)| budget.recoverable(&damage));
        let worst = answers.min_by_key(|answer| match answer {
            Recoverable::No(_) => 0,
            Recoverable::Unknown => 1,
            Recoverable::Yes => 2,
        });
        worst.expect("a cluster has a group")
    }
}
