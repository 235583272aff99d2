//! Phase 2: the followers adopt the history of the new leader.

use std::collections::BTreeMap;

use crate::effects::{Effect, Effects, Role};
use crate::history::{Diff, Start, Transaction};
use crate::id::{Epoch, NodeId, Zxid};
use crate::message::Body;
use crate::record::{Epochs, Record};
use crate::role::{Discovery, Leader, Phase, State};
use crate::zab::Zab;

impl Zab {
    /// Step l.2.1. The other followers rejoin when they hear the leader.
    pub(crate) fn lead(&mut self, Discovery { ends, newest }: Discovery, effects: &mut Effects) {
        if let Some((_, diff)) = newest {
            self.adopt(&diff, effects);
        }
        self.finish_synchronization(effects);
        let (sent, acknowledged, offered) = (self.history.last(), BTreeMap::new(), BTreeMap::new());
        let leader = Leader { phase: Phase::Synchronizing, sent, acknowledged, offered };
        self.become_role(State::Leading(leader), effects);
        for (follower, last) in ends {
            if follower != self.config.id {
                self.on_rejoin(follower, last, effects);
            }
        }
    }

    /// Steps l.2.1 and l.3.3. A follower asks again for each proposal that it cannot take, and one answer is enough.
    pub(crate) fn on_rejoin(&mut self, from: NodeId, last: Zxid, effects: &mut Effects) {
        let State::Leading(leader) = &mut self.state else { return };
        effects.push(Effect::Heard { from, role: Role::Follower });
        let has_arrived = |end: &Zxid| last >= *end && leader.acknowledged.get(&from) >= Some(end);
        if leader.offered.get(&from).is_none_or(has_arrived) {
            leader.offered.insert(from, self.history.last());
            self.send_now(from, Body::NewLeader(self.history.diff(last)), effects);
        }
    }

    /// Step f.2.1. A late NEWLEADER may not fit, because a crash can interrupt the adoption of another one.
    pub(crate) fn on_new_leader(&mut self, from: NodeId, epoch: Epoch, diff: &Diff, effects: &mut Effects) {
        self.follow(from, epoch, effects);
        let last = self.history.last();
        if matches!(diff.start, Start::After(common) if common < self.history.compacted() || common > last) {
            return self.send_when_durable(from, Body::Rejoin { last }, effects);
        }
        self.adopt(diff, effects);
        self.finish_synchronization(effects);
        self.send_when_durable(from, Body::Ack { last: self.history.last() }, effects);
    }

    /// Follows the winner of an epoch, even if this node took no part in its discovery.
    pub(crate) fn follow(&mut self, leader: NodeId, epoch: Epoch, effects: &mut Effects) {
        if epoch > self.epochs.accepted {
            self.enter(epoch, effects);
        } else if self.role() != Role::Follower {
            self.become_role(State::Follower { leader: None }, effects);
        }
        self.state = State::Follower { leader: Some(leader) };
        effects.push(Effect::Heard { from: leader, role: Role::Leader });
    }

    /// Whether the history is a prefix of the history of the accepted epoch's leader.
    pub(crate) fn is_synchronized(&self) -> bool {
        self.epochs.current == self.epochs.accepted
    }

    /// Appends the transactions beyond the end of the history.
    pub(crate) fn extend(&mut self, transactions: &[Transaction], effects: &mut Effects) {
        let last = self.history.last();
        for transaction in transactions.iter().filter(|transaction| transaction.zxid > last) {
            self.append(transaction.clone(), effects);
        }
    }

    /// Takes another history. A repeated NEWLEADER removes nothing, because the follower may have acknowledged later proposals.
    fn adopt(&mut self, Diff { start, transactions }: &Diff, effects: &mut Effects) {
        match start {
            Start::Snapshot(snapshot) if snapshot.last > self.history.last() => {
                self.committed = snapshot.last;
                self.store(snapshot.clone(), effects);
            }
            Start::After(common) if *common < self.history.last() && !self.is_synchronized() => {
                self.history.truncate(*common);
                effects.records.push(Record::Truncate(*common));
            }
            Start::Snapshot(_) | Start::After(_) => {}
        }
        self.extend(transactions, effects);
    }

    /// The record of the epoch must follow those of the history. Otherwise a crash could leave an old history with the new epoch, and
    /// it would win the next discovery (ZOOKEEPER-4643).
    fn finish_synchronization(&mut self, effects: &mut Effects) {
        if !self.is_synchronized() {
            self.set_epochs(Epochs { current: self.epochs.accepted, ..self.epochs }, effects);
        }
    }
}
