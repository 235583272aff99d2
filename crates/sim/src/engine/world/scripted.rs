//! What a script does to a world. Each action is a step of its own, between two scheduled events.

use std::sync::Arc;

use super::strike::ItemState;
use super::{Due, MessageOf, Pending, Phase, Shell, Slot, State, World};
use crate::case::ids;
use crate::case::model::{Action, Aim, Item};
use crate::case::parts::{Fault, FaultKind, ItemOutcome};
use crate::case::swarm::arranged::{EFFECT_NS, effect_ends};
use crate::engine::disk::Condition;
use crate::engine::process::script::ScriptStep;
use crate::engine::system::Types;
use crate::event::{Event, ScriptEvent};
use crate::judge::survival::Service;
use crate::vocabulary::{NodeId, Time};

impl State {
    pub(crate) fn node_ids(&self) -> &[NodeId] {
        &self.cluster.nodes
    }

    pub(crate) fn is_warming_up(&self) -> bool {
        self.cluster.origin.is_none()
    }

    pub(crate) fn has_clients(&self) -> bool {
        !self.cluster.clients.is_empty()
    }

    /// Returns the first client that has not finished its work.
    pub(crate) fn working_client(&self) -> Option<NodeId> {
        let mut clients = self.hosts[self.cluster.nodes.len()..].iter().map(|host| &host.state);
        clients.find(|client| !client.load.is_finished()).map(|client| client.id)
    }

    /// Whether a process has reached this label since the last step began. A node that restarts can reach it within that step.
    pub(crate) fn has_reached(&self, label: &str) -> bool {
        count_of(label, self.observer.tally.reached.entries()) > count_of(label, &self.reached_before_step)
    }

    /// Answers the poll of a client. A step of another client or task between two polls must not hide the label.
    pub(super) fn poll_label(&mut self, slot: Slot, label: String) -> bool {
        let (now, before) = (self.observer.tally.reached.entries(), &self.reached_before_step);
        let (now, before) = (count_of(&label, now), count_of(&label, before));
        let awaited = &mut self.hosts[slot].awaited_labels;
        let before = awaited.remove(&label).unwrap_or(before);
        awaited.extend((now <= before).then_some((label, before)));
        now > before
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

    /// Returns the time at which the script's latest faults and messages have had their effect, if some have had no time for it yet.
    pub(crate) fn effects_end(&self) -> Option<Time> {
        let items = self.case.plan.items.iter().zip(&self.items).enumerate().skip(self.planned_count);
        let pending = items.filter(|(index, (item, state))| match state.outcome {
            ItemOutcome::Never => true,
            // A crash does its harm in no time.
            ItemOutcome::Fired(time) => {
                time == self.now() && self.is_in_force(*index) && !item.kind().is_some_and(FaultKind::ends_process)
            }
            ItemOutcome::Withheld(_) => false,
        });
        let faults = pending.filter(|_| self.phase == Phase::Safety).map(|(_, (item, _))| effect_ends(item));
        let message = self.script_sent_at.filter(|time| *time == self.now());
        faults.chain(message.map(|time| time.plus_nanos(EFFECT_NS))).max()
    }

    /// Whether a process gets to its next input without the end of a fault.
    pub(super) fn is_working(&self, slot: Slot) -> bool {
        let host = &self.hosts[slot];
        host.service == Service::Up
            && !(host.state.actor.is_blocked && host.state.disk.condition() == Condition::Stalled)
    }

    pub(super) fn begin_step(&mut self) {
        self.observer.step.number += 1;
        self.observer.step.scheduled = 0;
    }

    fn parse_fault(&self, words: &str) -> Option<Item> {
        Item::parse_from(words, self.now(), &self.cluster.context.wording)
    }
}

fn count_of(label: &str, counts: &[(&str, u64)]) -> u64 {
    counts.iter().find(|(own, _)| *own == label).map_or(0, |(_, count)| *count)
}

impl dyn Shell {
    /// Takes a step, for a script or for a client.
    ///
    /// # Errors
    /// Returns one line if the step is a mistake in the test.
    pub(crate) fn take_script_step(&mut self, step: &ScriptStep) -> Result<(), String> {
        self.reached_before_step = self.observer.tally.reached.entries().to_vec();
        let result = match step {
            ScriptStep::Inject(words) => self.inject(words),
            ScriptStep::EndFault(words) => self.end_one(words),
            ScriptStep::Restart(node) => self.restart_one(*node),
            ScriptStep::Repair => {
                self.repair();
                Ok(())
            }
        };
        result.map_err(|reason| format!("cannot {step}: {reason}"))
    }

    /// Injects a fault, or schedules it.
    fn inject(&mut self, words: &str) -> Result<(), String> {
        let mut item = self
            .parse_fault(words)
            .ok_or("expected a fault such as `cut off n1`, `part n1 from n2+n3` or `crash n2 for 50ms`")?;
        self.refuse_impossible(&item)?;
        let (index, time) = (self.items.len(), item.when.time);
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
        self.refuse_unknown(item.processes())?;
        let is_known = match item.action {
            Action::StopGracefully => self.has_connections(),
            ref action => matches!(action, Action::Inject(_)),
        };
        if !is_known || item.role().is_some() || item.refusal().is_some() {
            return Err(
                "expected a fault of a process, link, clock or disk, and the ids of a target that fits it".into()
            );
        }
        if item.fault() == Some(Fault::SessionReset) && !self.network.has_sessions() && !self.has_connections() {
            return Err("only a protocol with streams has sessions".into());
        }
        if item.lasts_ns.is_some() && !item.lasts() {
            return Err("this fault has no duration".into());
        }
        if item.when.time < self.now() {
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
        let isolates = matches!(kind, FaultKind::Partition | FaultKind::OneWayPartition)
            && !matches!(items[index].aim(), Aim::Link(..));
        if isolates && (0..self.hosts.len()).all(|slot| targets.contains(&slot)) {
            return Err("the targets stay connected to each other, and no process is on the other side".into());
        }
        let is_immune =
            |slot: Slot| !self.can_strike(kind, slot) || self.would_skip_sigterm(&items[index].action, slot);
        let is_blocked = |slot: &Slot| is_due && targets.contains(slot) && is_immune(*slot);
        let blocks = |earlier: &usize| {
            self.is_in_force(*earlier)
                && items[*earlier].kind().map(FaultKind::family) == Some(kind.family())
                && self.items[*earlier].struck.iter().any(|(slot, _)| is_blocked(slot))
        };
        let earlier = (self.planned_count..index).find(blocks);
        earlier.map_or(Ok(()), |earlier| Err(format!("`{}` is still in force on its target", items[earlier])))
    }

    /// Ends the earliest fault in force with the action and the target of these words.
    fn end_one(&mut self, words: &str) -> Result<(), String> {
        let (sought, items) = (self.parse_fault(words), &self.case.plan.items);
        let is_it =
            |item: &Item| sought.as_ref().is_some_and(|it| (&it.action, &it.target) == (&item.action, &item.target));
        let in_force =
            (self.planned_count..items.len()).filter(|index| self.phase == Phase::Safety && self.is_in_force(*index));
        let Some(index) = in_force.clone().find(|index| is_it(&items[*index])) else {
            let known = Vec::from_iter(in_force.map(|index| format!("`{}`", items[index])));
            let known = if known.is_empty() { "none".to_owned() } else { known.join(", ") };
            return Err(format!("expected one of the script's faults in force: {known}"));
        };
        self.begin_step();
        self.item_ends(index);
        Ok(())
    }

    /// Boots one node, after a crash if it is not down. The other targets of its fault stay down.
    fn restart_one(&mut self, id: NodeId) -> Result<(), String> {
        self.refuse_unknown([id])?;
        let slot = self.slot(id).filter(|_| !id.is_client()).ok_or("expected a node, received a client")?;
        if self.hosts[slot].service != Service::Down {
            self.inject(&format!("crash {id}"))?;
        }
        if self.hosts[slot].service != Service::Down {
            return Err("the node has asked for a time without faults".into());
        }
        let State { case, items, .. } = self.state_mut();
        for (item, state) in case.plan.items.iter().zip(items) {
            if item.kind().is_some_and(|kind| kind.ends_process() || kind == FaultKind::Pause) {
                state.struck.retain(|(struck, _)| *struck != slot);
            }
        }
        self.begin_step();
        self.restart(slot);
        Ok(())
    }

    /// Ends each fault in force. Nodes restart last, so that no other fault strikes their boots.
    fn repair(&mut self) {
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
            self.release_held();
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
        self.state.note(slot, &Event::Script(ScriptEvent::ScriptSends));
        let index = self.flights.store(slot as u16, message);
        self.send(slot, to, index);
        Ok(())
    }
}
