//! Phase 2 of the distinguished proposer (§2.2, §3), which is also the distinguished learner (§2.3).
//!
//! Other nodes learn of chosen slots from the next accept request. No message is sent for that alone.

use std::mem;
use std::sync::Arc;

use crate::effects::{Effect, Effects, Refusal, Role};
use crate::id::{NodeId, Slot};
use crate::message::Body;
use crate::paxos::Paxos;
use crate::role::{Progress, State};
use crate::value::Value;

impl Paxos {
    pub(crate) fn on_propose(&mut self, command: Arc<[u8]>, effects: &mut Effects) {
        let last = self.last();
        let State::Leader(leader) = &mut self.state else { return effects.push(Effect::Refused(Refusal::NotLeader)) };
        if last.plus(leader.waiting.len()) >= self.chosen.plus(self.config.max_pending) {
            return effects.push(Effect::Refused(Refusal::Overloaded));
        }
        leader.waiting.push_back(command);
        self.send_new(effects);
    }

    /// Phase 2a for the free slots of the window (§3).
    pub(crate) fn send_new(&mut self, effects: &mut Effects) {
        let limit = self.chosen.plus(self.config.window);
        while self.last() < limit
            && let State::Leader(leader) = &mut self.state
            && let Some(command) = leader.waiting.pop_front()
        {
            self.accept(self.last().next(), Value::Command(command), effects);
        }
        let end = self.last().min(limit);
        let State::Leader(leader) = &mut self.state else { return };
        let mut previous = mem::replace(&mut leader.sent, end).max(self.chosen);
        while previous < end {
            let last = end.min(previous.plus(self.config.max_batch));
            self.send_to_all(&self.accept_request(previous, last), effects);
            previous = last;
        }
    }

    pub(crate) fn send_heartbeats(&mut self, effects: &mut Effects) {
        let State::Leader(leader) = &mut self.state else { return };
        leader.acceptors.iter_mut().for_each(|progress| progress.repeated = Slot(0));
        let sent = leader.sent;
        self.send_to_all(&self.accept_request(sent, sent), effects);
    }

    pub(crate) fn on_accepted(
        &mut self,
        from: NodeId,
        previous: Slot,
        last: Slot,
        complete: Slot,
        effects: &mut Effects,
    ) {
        let State::Leader(leader) = &mut self.state else { return };
        effects.push(Effect::Heard { from, role: Role::Follower });
        let place = self.config.place(from);
        let progress = &mut leader.acceptors[place];
        // This makes up for lost answers.
        leader.tally.add(place, progress.complete.min(complete), complete);
        progress.complete = progress.complete.max(complete);
        progress.answered = progress.answered.max(last);
        self.count(from, previous, last, effects);
        self.catch_up(from, effects);
    }

    /// Counts the acceptances of the slots after `previous`, through `last`. A majority chooses a value.
    pub(crate) fn count(&mut self, acceptor: NodeId, previous: Slot, last: Slot, effects: &mut Effects) {
        let State::Leader(leader) = &mut self.state else { return };
        leader.tally.add(self.config.place(acceptor), previous, last);
        self.chosen = leader.tally.advance(self.config.quorum());
        self.send_new(effects);
    }

    /// Repeats the first values that an acceptor has missed, unless they are on their way. Chosen values travel as proposals of the
    /// current ballot, like all others.
    fn catch_up(&mut self, to: NodeId, effects: &mut Effects) {
        let State::Leader(leader) = &mut self.state else { return };
        let Progress { complete, answered, repeated } = &mut leader.acceptors[self.config.place(to)];
        if *complete >= *answered || *complete < *repeated {
            return;
        }
        let body = if let Some(snapshot) = self.snapshot.as_ref().filter(|snapshot| snapshot.last > *complete) {
            *repeated = snapshot.last;
            Body::Snapshot(snapshot.clone())
        } else {
            *repeated = complete.plus(self.config.max_batch).min(*answered);
            let (previous, last) = (*complete, *repeated);
            self.accept_request(previous, last)
        };
        self.send_now(to, body, effects);
    }

    fn accept_request(&self, previous: Slot, last: Slot) -> Body {
        let values = previous.through(last).map(|slot| self.accepted[&slot].value.clone()).collect();
        Body::Accept { previous, values, chosen: self.chosen }
    }

    fn send_to_all(&self, body: &Body, effects: &mut Effects) {
        self.config.peers().for_each(|peer| self.send_now(peer, body.clone(), effects));
    }
}
