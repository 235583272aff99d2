//! Roles, commands, and changes of members.
//!
//! ```text
//! Spare ──add──▶ Joining ──it has joined──▶ Member ──remove──▶ Leaving ──another member has removed it──▶ Spare
//! ```
//!
//! A replacement goes round once. A group has one change at a time, and it continues after the heal.

use std::sync::Arc;

use super::{Due, Input, Phase, Shell, Slot, State};
use crate::case::labels::{ADDED, REMOVED, REPLACED};
use crate::case::model::{Action, MemberStep};
use crate::case::operator::{Membership, Pool, Task};
use crate::case::parts::{FaultKind, FaultKinds, ItemOutcome};
use crate::engine::process::Signal;
use crate::judge::survival::{NodeDamage, Permission, Service};
use crate::vocabulary::NodeId;

/// The time between two tries to remove a node. Each one costs a process.
const RETRY_NS: u64 = 2_000_000_000;

impl State {
    pub(super) fn membership(&self, slot: Slot) -> Membership {
        self.cluster.membership(self.id(slot))
    }

    /// Returns the node that has got a role last. A deposed leader may not know it yet.
    pub(super) fn holder_of(&self, role: &str) -> Option<Slot> {
        let holders =
            self.hosts.iter().enumerate().filter_map(|(slot, host)| {
                host.state.role.filter(|(own, _)| *own == role).map(|(_, since)| (since, slot))
            });
        holders.max().map(|(_, slot)| slot)
    }

    /// Shows a budget only the members. Until the heal, a joining or leaving node counts as lost, so both configurations keep a quorum.
    pub(super) fn follow_members(&self, nodes: &mut Vec<NodeDamage>) {
        for (id, membership) in &self.cluster.outsiders {
            match membership {
                Membership::Spare => nodes.retain(|node| node.id != *id),
                _ => nodes
                    .iter_mut()
                    .filter(|node| node.id == *id)
                    .for_each(|node| node.is_damaged |= self.phase == Phase::Safety),
            }
        }
    }

    /// Adds all nodes of each group with a change under way. Nobody knows which configuration they have.
    pub(super) fn with_changing_groups(&self, mut core: Vec<NodeId>) -> Vec<NodeId> {
        for pool in self.faults.operator.pools.iter().filter(|pool| self.is_changing(pool)) {
            core.extend(self.in_service(pool).map(|slot| self.id(slot)));
        }
        core.sort_unstable();
        core.dedup();
        core
    }

    /// Whether the run must go on. Between the halves of a replacement, the checks would take it for a removal.
    pub(super) fn has_open_change(&self) -> bool {
        self.faults.operator.pools.iter().any(|pool| self.is_changing(pool))
    }

    fn in_service(&self, pool: &Pool) -> impl Iterator<Item = Slot> {
        pool.nodes.iter().filter_map(|id| self.slot(*id)).filter(|slot| self.membership(*slot) != Membership::Spare)
    }

    fn is_changing(&self, pool: &Pool) -> bool {
        self.in_service(pool).any(|slot| self.membership(slot) != Membership::Member)
    }

    fn can_take_task(&self, slot: Slot) -> bool {
        self.hosts[slot].service == Service::Up && self.membership(slot) == Membership::Member
    }

    fn set_membership(&mut self, slot: Slot, membership: Membership) {
        let (id, outsiders) = (self.id(slot), &mut Arc::make_mut(&mut self.cluster).outsiders);
        match membership {
            Membership::Member => outsiders.remove(&id),
            _ => outsiders.insert(id, membership),
        };
    }
}

impl dyn Shell {
    /// Carries out an item of the operator, unless it is withheld.
    pub(super) fn operate(&mut self, index: usize, subject: Option<Slot>) {
        let case = Arc::clone(&self.case);
        let item = &case.plan.items[index];
        let slots = self.targets(index, subject);
        let objection = match (slots.first(), &item.action) {
            (None, _) => Some("no node has this role"),
            (Some(slot), Action::ChangeMember(step)) => self.objection_to_change(*step, *slot),
            (Some(slot), _) => (!self.can_take_task(*slot)).then_some("its machine is out of service"),
        };
        let outcome = objection.map_or(ItemOutcome::Fired(self.now()), ItemOutcome::Withheld);
        self.items[index].outcome = outcome;
        self.emit_strike(item, &slots, outcome);
        match item.action {
            _ if objection.is_some() => {}
            Action::ChangeMember(step) => self.begin_change(step, slots[0]),
            _ => {
                let position = item.action.command().and_then(|command| self.faults.operator.position_of(command));
                self.give_task(slots[0], Task::Run(position.expect("the case fits its scenario")));
            }
        }
    }

    /// The plan alone cannot keep these rules: a change can take long, and the shrinker removes some.
    fn objection_to_change(&self, step: MemberStep, slot: Slot) -> Option<&'static str> {
        let Some(pool) = self.faults.operator.pool_of(self.id(slot)) else {
            return Some("its group has no spare nodes");
        };
        let fewest = if step == MemberStep::Remove { pool.split(&self.case.nodes).0.len() } else { 1 };
        match (step, self.membership(slot)) {
            _ if self.is_changing(pool) => Some("another change is under way"),
            (MemberStep::Add, membership) => (membership != Membership::Spare).then_some("the node is a member"),
            (_, Membership::Spare) => Some("the node is no member"),
            _ if self.in_service(pool).count() <= fewest => Some("too few members would be left"),
            _ => match self.permission(FaultKind::Wipe, &[slot]) {
                Permission::Fire => None,
                Permission::Withhold(reason) => Some(reason),
            },
        }
    }

    fn begin_change(&mut self, step: MemberStep, slot: Slot) {
        self.hosts[slot].is_replaced = step == MemberStep::Replace;
        if step == MemberStep::Add {
            return self.join(slot);
        }
        self.set_membership(slot, Membership::Leaving);
        self.hosts[slot].departures += 1;
        self.keep_removing(slot, self.hosts[slot].departures);
    }

    fn join(&mut self, slot: Slot) {
        self.install_version_of_members(slot);
        self.set_membership(slot, Membership::Joining);
        self.restart(slot);
    }

    pub(super) fn keep_removing(&mut self, slot: Slot, departure: u32) {
        if self.membership(slot) == Membership::Leaving && self.hosts[slot].departures == departure {
            self.schedule_after(RETRY_NS, Due::Remove(slot as u16, departure));
            self.try_removal(slot);
        }
    }

    /// Asks the next member to remove a node, if that is leaving.
    pub(super) fn try_removal(&mut self, slot: Slot) {
        let id = self.id(slot);
        let Some(pool) = self.faults.operator.pool_of(id).filter(|_| self.membership(slot) == Membership::Leaving)
        else {
            return;
        };
        let able: Vec<Slot> = self.in_service(pool).filter(|other| self.can_take_task(*other)).collect();
        if let Some(turn) = self.hosts[slot].removals.checked_rem(able.len()) {
            self.hosts[slot].removals += 1;
            self.give_task(able[turn], Task::Remove(id));
        }
    }

    pub(super) fn end_change(&mut self, slot: Slot) {
        let is_replaced = self.hosts[slot].is_replaced;
        match self.membership(slot) {
            Membership::Joining => {
                self.set_membership(slot, Membership::Member);
                [ADDED]
                    .into_iter()
                    .chain(is_replaced.then_some(REPLACED))
                    .for_each(|goal| self.emit_reached(slot, goal));
            }
            Membership::Leaving => {
                self.emit_reached(slot, REMOVED);
                self.wipe(slot);
                self.set_membership(slot, Membership::Spare);
                let host = &mut self.hosts[slot];
                (host.state.is_machine, host.suffered, host.quick_exits) = (false, FaultKinds::NONE, 0);
                if is_replaced {
                    self.join(slot);
                }
            }
            Membership::Member | Membership::Spare => {}
        }
        self.look_for_progress();
    }

    fn give_task(&mut self, slot: Slot, task: Task) {
        self.hosts[slot].state.task = Some(task);
        self.call(slot, Input::Signal(Signal::Task));
    }
}
