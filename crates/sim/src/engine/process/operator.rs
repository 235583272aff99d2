//! The interface of a process to the [operator](crate::Operator). Only the supervisors of scenario files use it.

use super::effects::{Effect, Rare};
use super::io::Io;
use crate::case::model::Moment;
use crate::case::operator::{Membership, Task};
use crate::vocabulary::{NodeId, Protocol};

impl<P: Protocol> Io<'_, P> {
    /// Returns the task of a [`Signal::Task`](crate::Signal::Task).
    pub fn take_task(&mut self) -> Option<Task> {
        self.host.task.take()
    }

    /// The relation of a node to its group.
    pub fn membership(&self, id: NodeId) -> Membership {
        self.cluster.membership(id)
    }

    /// Reports that a joining node has joined, or that a leaving one has left.
    pub fn end_change(&mut self, id: NodeId) {
        self.effects.list.push(Effect::Rare(Box::new(Rare::Changed(id))));
    }

    /// Ends the faults in force, and withholds those of the next milliseconds.
    pub fn stop_faults(&mut self, millis: u32) {
        self.effects.list.push(Effect::Rare(Box::new(Rare::Quiet(millis))));
    }

    /// Whether a process has [stopped the faults](Self::stop_faults).
    pub fn is_quiet(&self) -> bool {
        self.cluster.quiet_until.is_some()
    }

    /// Gives this process a role, in place of its last one.
    pub fn set_role(&mut self, role: &'static str) {
        self.host.role = Some((role, self.clock.1));
    }

    /// Reports that the next message is an answer, so that a plan item can strike before it. `is_synced` tells whether it is the first
    /// one after a sync.
    pub fn answers(&mut self, is_synced: bool) {
        if self.cluster.awaits_output {
            let moment = if is_synced { Moment::SyncedAnswer } else { Moment::Answer };
            self.effects.list.push(Effect::Rare(Box::new(Rare::Answer(moment))));
        }
    }

    /// Reports a line of output, so that a plan item can strike behind it. Most runs never ask for its template.
    pub fn printed(&mut self, template: impl FnOnce() -> String) {
        let template =
            (self.cluster.awaits_output && !self.healed).then(template).filter(|template| !template.is_empty());
        self.effects.list.extend(template.map(|template| Effect::Rare(Box::new(Rare::Line(template)))));
    }
}
