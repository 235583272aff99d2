//! The acceptor (§2.2). Its handlers get only requests of the promised ballot.

use crate::effects::{Effect, Effects, Role};
use crate::id::{Ballot, NodeId, Slot};
use crate::message::Body;
use crate::paxos::Paxos;
use crate::record::Record;
use crate::role::State;
use crate::value::{Proposal, Snapshot, Value};
use crate::writes::Mark;

impl Paxos {
    /// Phase 1b. The snapshot stands for the compacted slots. Without it, the proposer would consider them empty.
    pub(crate) fn on_prepare(&mut self, from: NodeId, chosen: Slot, rank: Slot, effects: &mut Effects) {
        if rank < self.rank() {
            return;
        }
        effects.push(Effect::Heard { from, role: Role::Candidate });
        let snapshot = self.snapshot.clone().filter(|snapshot| snapshot.last > chosen);
        let accepted = self.accepted.range(chosen.next()..).map(|(_, proposal)| proposal.clone()).collect();
        self.send_when_durable(from, Body::Promise { snapshot, accepted }, effects);
    }

    /// Phase 2b. Slots are independent, so a gap before them does not matter.
    pub(crate) fn on_accept(
        &mut self,
        from: NodeId,
        previous: Slot,
        values: &[Value],
        chosen: Slot,
        effects: &mut Effects,
    ) {
        self.follow(from, effects);
        let last = previous.plus(values.len());
        for (slot, value) in previous.through(last).zip(values) {
            self.accept(slot, value.clone(), effects);
        }
        self.learn(chosen);
        // The answer to a heartbeat must not wait for earlier values. Each new leader makes the acceptors write all open slots again. If
        // that takes longer than a timeout, each leader would resign before it hears an answer.
        let Mark { promised, complete } = self.writes.durable;
        if values.is_empty() && promised == self.promised && complete < self.complete {
            return self.send_now(from, Body::Accepted { previous: complete, last: complete, complete }, effects);
        }
        self.send_when_durable(from, Body::Accepted { previous, last, complete: self.complete }, effects);
    }

    pub(crate) fn on_snapshot(&mut self, from: NodeId, snapshot: Snapshot, effects: &mut Effects) {
        self.follow(from, effects);
        let last = snapshot.last;
        self.install(snapshot, effects);
        self.send_when_durable(from, Body::Accepted { previous: last, last, complete: self.complete }, effects);
    }

    pub(crate) fn promise(&mut self, ballot: Ballot, effects: &mut Effects) {
        self.promised = ballot;
        self.complete = self.chosen;
        effects.records.push(Record::Promised(ballot));
    }

    /// Accepts a value in the promised ballot. A chosen slot stays as it is, because later ballots propose the same value (P2b).
    pub(crate) fn accept(&mut self, slot: Slot, value: Value, effects: &mut Effects) {
        if slot > self.chosen && !self.is_current(slot) {
            let proposal = Proposal { slot, ballot: self.promised, value };
            effects.records.push(Record::Accepted(proposal.clone()));
            self.accepted.insert(slot, proposal);
        }
        self.extend_complete();
    }

    pub(crate) fn extend_complete(&mut self) {
        while self.is_current(self.complete.next()) {
            self.complete = self.complete.next();
        }
    }

    fn is_current(&self, slot: Slot) -> bool {
        self.accepted.get(&slot).is_some_and(|proposal| proposal.ballot == self.promised)
    }

    fn follow(&mut self, leader: NodeId, effects: &mut Effects) {
        self.state = State::Follower { leader: Some(leader) };
        effects.push(Effect::Heard { from: leader, role: Role::Leader });
    }
}
