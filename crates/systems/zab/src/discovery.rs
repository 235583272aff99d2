//! Phase 1: a prospective leader gets an epoch of its own, and finds the newest history of a quorum.

use std::collections::BTreeSet;
use std::mem;

use crate::effects::{Effect, Effects, Role};
use crate::history::Diff;
use crate::id::{Epoch, NodeId, Position};
use crate::message::Body;
use crate::record::Epochs;
use crate::role::{Discovery, State};
use crate::zab::Zab;

impl Zab {
    pub(crate) fn campaign(&mut self, effects: &mut Effects) {
        self.become_role(State::Announcing { answered: BTreeSet::new(), highest: Epoch(0) }, effects);
        self.config.peers().for_each(|peer| self.send_now(peer, Body::Announce { rank: self.rank() }, effects));
        self.on_accepted_epoch(self.config.id, self.epochs.accepted, effects);
    }

    /// Step f.1.1. The answer promises nothing, so a candidate without a quorum disturbs nobody.
    pub(crate) fn on_announce(&mut self, from: NodeId, rank: Position, effects: &mut Effects) {
        if rank >= self.rank() {
            self.send_now(from, Body::AcceptedEpoch, effects);
        }
    }

    /// Step l.1.1.
    pub(crate) fn on_accepted_epoch(&mut self, from: NodeId, epoch: Epoch, effects: &mut Effects) {
        let State::Announcing { answered, highest } = &mut self.state else { return };
        answered.insert(from);
        *highest = epoch.max(*highest);
        if answered.len() < self.config.quorum() {
            return;
        }
        let accepted = Epoch(highest.0 + 1);
        self.set_epochs(Epochs { accepted, ..self.epochs }, effects);
        self.become_role(State::Discovering(Discovery::default()), effects);
        effects.push(Effect::Heard { from: self.config.id, role: Role::Candidate });
        self.config
            .peers()
            .for_each(|peer| self.send_when_durable(peer, Body::NewEpoch { position: self.position() }, effects));
    }

    /// Step f.1.2. Two candidates can choose the same epoch. Each node accepts it only once, so at most one of them wins.
    pub(crate) fn on_new_epoch(&mut self, from: NodeId, epoch: Epoch, theirs: Position, effects: &mut Effects) {
        if epoch <= self.epochs.accepted {
            return;
        }
        self.enter(epoch, effects);
        effects.push(Effect::Heard { from, role: Role::Candidate });
        let position = self.position();
        let diff = (position > theirs).then(|| self.history.diff(theirs.last));
        self.send_when_durable(from, Body::AckEpoch { position, diff }, effects);
    }

    /// Step l.1.2. The epoch of a history counts before its last transaction:
    ///
    /// 1. n1 leads epoch 1, and proposes 1.1 only to itself. n2 then leads epoch 2, and proposes 2.1 only to itself.
    /// 2. n1 leads epoch 3 with n3. It commits 1.1 as its initial history, and crashes.
    /// 3. n2 has the highest transaction, but only n3 has the committed one.
    pub(crate) fn on_ack_epoch(&mut self, from: NodeId, position: Position, diff: Option<Diff>, effects: &mut Effects) {
        let State::Discovering(discovery) = &mut self.state else { return };
        discovery.ends.insert(from, position.last);
        if let Some(diff) = diff
            && discovery.newest.as_ref().is_none_or(|(newest, _)| position > *newest)
        {
            discovery.newest = Some((position, diff));
        }
        if discovery.ends.len() >= self.config.quorum() {
            let discovery = mem::take(discovery);
            self.lead(discovery, effects);
        }
    }
}
