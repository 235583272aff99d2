//! What a script does to a world. Each action is a step of its own, between two scheduled events.

use std::sync::Arc;

use super::strike::ItemState;
use super::{Due, MessageOf, Pending, Phase, Shell, Slot, State, World};
use crate::case::model::Item;
use crate::case::parts::{Fault, FaultKind};
use crate::case::stored::ids;
use crate::engine::system::Types;
use crate::event::Event;
use crate::vocabulary::{NodeId, Time};

impl State {
    pub(crate) fn node_ids(&self) -> &[NodeId] {
        &self.cluster.nodes
    }

    /// Returns a line if the run lacks one of these processes.
    pub(crate) fn refuse_unknown(&self, ids: impl IntoIterator<Item = NodeId>) -> Result<(), String> {
        let Some(unknown) = ids.into_iter().find(|id| self.slot(*id).is_none()) else { return Ok(()) };
        let known: Vec<String> = self.hosts.iter().map(|host| host.state.id.to_string()).collect();
        Err(format!("this seed has no {unknown}, only {}", known.join(", ")))
    }

    /// Returns the earliest event until `limit`. If there is none, the time advances to `limit`.
    pub(crate) fn next_until(&mut self, limit: Time) -> Option<Pending> {
        let next = self.earliest_until(limit);
        if next.is_none() && limit > self.now() {
            (self.observer.step.time, self.events_now) = (limit, 0);
        }
        next
    }

    /// Whether a script has added the item at this position.
    pub(super) fn is_of_script(&self, index: usize) -> bool {
        index >= self.planned_count
    }

    fn begin_step(&mut self) {
        self.observer.step.number += 1;
        self.observer.step.scheduled = 0;
    }
}

impl dyn Shell {
    /// Injects a fault, or schedules it.
    ///
    /// # Errors
    /// Returns one line if the words name no fault that this run can suffer.
    pub(crate) fn inject(&mut self, words: &str) -> Result<(), String> {
        let mut item = Item::parse_from(words, self.now())
            .ok_or("expected a fault such as `cut off n1`, `part n1 from n2+n3` or `crash n2 for 50ms`")?;
        self.refuse_impossible(&item)?;
        let (index, time) = (self.items.len(), item.onset.time);
        let is_due = time == self.now() && (self.have_booted() || item.precedes_boot());
        item.id = ids::FIRST_SCRIPTED + (index - self.planned_count) as u32;
        Arc::make_mut(&mut self.case).plan.items.push(item);
        self.items.push(ItemState::default());
        self.refuse_futile(index, is_due)?;
        if is_due {
            self.begin_step();
            self.item_due(index);
        } else {
            self.schedule(time, Due::Item(index as u32));
        }
        Ok(())
    }

    fn refuse_impossible(&self, item: &Item) -> Result<(), String> {
        self.refuse_unknown(item.clone().encode().processes())?;
        if !item.is_plain_fault() {
            return Err("expected a fault of state machines, and the ids of a target that fits it".into());
        }
        if item.fault() == Some(Fault::SessionReset) && !self.network.has_sessions() {
            return Err("only a protocol with streams has sessions".into());
        }
        if item.lasts_ns.is_some() && !item.lasts() {
            return Err("this fault has no duration".into());
        }
        if item.onset.time < self.now() {
            return Err(format!("that time has passed: the run is at {}", self.now()));
        }
        if self.phase != Phase::Safety {
            return Err("no fault can follow `heal`; call `repair` to end the faults for a while".into());
        }
        Ok(())
    }

    /// Refuses an item that would leave one of its targets as it is.
    fn refuse_futile(&self, index: usize, is_due: bool) -> Result<(), String> {
        let (items, targets) = (&self.case.plan.items, self.targets(index, None));
        let kind = items[index].kind().expect("a script injects only faults");
        let isolates = matches!(kind, FaultKind::Partition | FaultKind::OneWayPartition);
        if isolates && (0..self.hosts.len()).all(|slot| targets.contains(&slot)) {
            return Err("the targets stay connected to each other, and no process is on the other side".into());
        }
        let is_blocked = |slot: &Slot| is_due && targets.contains(slot) && !self.can_strike(kind, *slot);
        let blocks = |earlier: &usize| {
            self.is_in_force(*earlier)
                && items[*earlier].kind().map(FaultKind::family) == Some(kind.family())
                && self.items[*earlier].struck.iter().any(|(slot, _)| is_blocked(slot))
        };
        let earlier = (self.planned_count..index).find(blocks);
        earlier.map_or(Ok(()), |earlier| Err(format!("`{}` is still in force on its target", items[earlier])))
    }

    /// Ends each fault in force. Nodes restart last, so that no other fault strikes their boots.
    pub(crate) fn repair(&mut self) {
        let mut in_force: Vec<usize> = (0..self.items.len()).filter(|index| self.is_in_force(*index)).collect();
        in_force.sort_by_key(|index| self.case.plan.items[*index].strikes_process());
        for index in in_force {
            self.begin_step();
            self.item_ends(index);
        }
    }

    /// Heals the run, unless that has happened.
    pub(crate) fn heal_now(&mut self) {
        if self.phase == Phase::Safety {
            Arc::make_mut(&mut self.cluster).heal_at = self.now();
            self.begin_step();
            self.heal();
        }
    }
}

impl<S: Types> World<S> {
    /// Sends a message in the name of a process.
    pub(crate) fn send_as(&mut self, from: NodeId, to: NodeId, message: MessageOf<S>) -> Result<(), String> {
        self.state.refuse_unknown([from, to])?;
        let slot = self.state.slot(from).expect("the sender is known");
        self.state.begin_step();
        self.state.script_sent_at = Some(self.state.now());
        self.state.note(slot, &Event::Note { text: "the script sends a message".into() });
        let index = self.flights.store(slot as u16, message);
        self.send(slot, to, index);
        Ok(())
    }
}
