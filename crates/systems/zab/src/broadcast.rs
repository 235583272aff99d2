//! Phase 3: the leader proposes transactions, and commits them in order.

use std::sync::Arc;

use crate::effects::{Effect, Effects, Refusal, Role};
use crate::history::Transaction;
use crate::id::{Epoch, NodeId, Zxid};
use crate::message::Body;
use crate::role::{Phase, State};
use crate::zab::Zab;

impl Zab {
    /// Step l.3.1.
    pub(crate) fn propose(&mut self, command: Arc<[u8]>, effects: &mut Effects) {
        if self.role() != Role::Leader {
            return effects.push(Effect::Refused(Refusal::NotLeader));
        }
        if self.history.after(self.committed).len() >= self.config.max_pending {
            return effects.push(Effect::Refused(Refusal::Overloaded));
        }
        let zxid = self.history.last().next(self.epochs.current);
        self.append(Transaction { zxid, command }, effects);
        self.send_new(effects);
    }

    pub(crate) fn send_heartbeats(&mut self, effects: &mut Effects) {
        let State::Leading(leader) = &mut self.state else { return };
        leader.offered.clear();
        let sent = leader.sent;
        self.send_proposal(sent, &[], effects);
    }

    /// Step f.3.2, and the COMMIT of f.2.2 and f.3.3.
    pub(crate) fn on_proposal(
        &mut self,
        from: NodeId,
        epoch: Epoch,
        previous: Zxid,
        transactions: &[Transaction],
        committed: Zxid,
        effects: &mut Effects,
    ) {
        self.follow(from, epoch, effects);
        if !self.is_synchronized() || previous > self.history.last() {
            return self.send_when_durable(from, Body::Rejoin { last: self.history.last() }, effects);
        }
        self.extend(transactions, effects);
        self.committed = self.committed.max(committed);
        self.send_when_durable(from, Body::Ack { last: self.history.last() }, effects);
    }

    pub(crate) fn on_ack(&mut self, from: NodeId, last: Zxid, effects: &mut Effects) {
        effects.push(Effect::Heard { from, role: Role::Follower });
        self.commit(from, last, effects);
    }

    /// Steps l.2.2 and l.3.2. Each acknowledgement covers the whole initial history, so the first quorum commits it.
    pub(crate) fn commit(&mut self, from: NodeId, last: Zxid, effects: &mut Effects) {
        let State::Leading(leader) = &mut self.state else { return };
        let known = leader.acknowledged.entry(from).or_default();
        *known = last.max(*known);
        let ends = || leader.acknowledged.values().copied();
        let has_quorum = |zxid: &Zxid| ends().filter(|end| end >= zxid).count() >= self.config.quorum();
        let Some(committed) = ends().filter(has_quorum).max() else { return };
        self.committed = committed;
        if leader.phase == Phase::Synchronizing {
            leader.phase = Phase::Established;
            // This is COMMIT-LD. It also tells the nodes outside of the quorum about the new leader.
            self.send_proposal(committed, &[], effects);
        }
        self.send_new(effects);
    }

    /// Steps f.2.2, f.3.3 and f.3.1. A node delivers only transactions on its own disk. A leader becomes the primary after the initial
    /// history, so its first command can depend on all of it.
    pub(crate) fn deliver(&mut self, effects: &mut Effects) {
        let (epochs, durable) = self.writes.durable;
        let through = self.committed.min(durable);
        if epochs.current != self.epochs.current || through < self.history.compacted() {
            return;
        }
        if let Some(snapshot) = self.history.snapshot.as_ref().filter(|snapshot| snapshot.last > self.delivered) {
            self.delivered = snapshot.last;
            effects.push(Effect::Restore(snapshot.clone()));
        }
        for transaction in self.history.after(self.delivered).iter().take_while(|next| next.zxid <= through) {
            self.delivered = transaction.zxid;
            effects.push(Effect::Deliver(transaction.clone()));
        }
        if let State::Leading(leader) = &mut self.state
            && leader.phase == Phase::Established
        {
            leader.phase = Phase::Broadcasting;
            effects.push(Effect::RoleChanged { role: Role::Leader, epoch: self.epochs.accepted });
        }
    }

    /// Sends the unsent transactions within the window.
    fn send_new(&mut self, effects: &mut Effects) {
        let State::Leading(leader) = &mut self.state else { return };
        // NEWLEADER contains unsent transactions too, so they can be committed already.
        let mut previous = leader.sent.max(self.committed);
        let unsent = self.history.after(previous);
        let in_flight = self.history.after(self.committed).len() - unsent.len();
        let unsent = &unsent[..unsent.len().min(self.config.window.saturating_sub(in_flight))];
        leader.sent = unsent.last().map_or(previous, |transaction| transaction.zxid);
        for batch in unsent.chunks(self.config.max_batch) {
            self.send_proposal(previous, batch, effects);
            previous = batch[batch.len() - 1].zxid;
        }
    }

    fn send_proposal(&self, previous: Zxid, transactions: &[Transaction], effects: &mut Effects) {
        let body = Body::Proposal { previous, transactions: transactions.into(), committed: self.committed };
        self.config.peers().for_each(|peer| self.send_now(peer, body.clone(), effects));
    }
}
