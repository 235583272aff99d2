//! Phase 1 of the proposer (§2.2), once for all slots (§3).

use std::collections::{BTreeMap, BTreeSet};
use std::mem;

use crate::effects::{Effect, Effects, Role};
use crate::id::{NodeId, Slot};
use crate::message::Body;
use crate::paxos::Paxos;
use crate::role::{Candidate, Leader, State};
use crate::value::{Proposal, Snapshot, Value};

impl Paxos {
    /// Phase 1a. The requests wait for the node's own promise, or it could use the ballot again after a crash.
    pub(crate) fn campaign(&mut self, effects: &mut Effects) {
        self.promise(self.config.next_ballot(self.promised), effects);
        let highest = self.accepted.range(self.chosen.next()..).map(|(slot, own)| (*slot, own.clone())).collect();
        self.become_role(State::Candidate(Candidate { highest, promisers: BTreeSet::new() }), effects);
        effects.push(Effect::Heard { from: self.config.id, role: Role::Candidate });
        for peer in self.config.peers() {
            self.send_when_durable(peer, Body::Prepare { chosen: self.chosen, rank: self.rank() }, effects);
        }
    }

    pub(crate) fn on_promise(
        &mut self,
        from: NodeId,
        snapshot: Option<Snapshot>,
        accepted: &[Proposal],
        effects: &mut Effects,
    ) {
        let State::Candidate(candidate) = &mut self.state else { return };
        candidate.promisers.insert(from);
        for proposal in accepted {
            if candidate.highest.get(&proposal.slot).is_none_or(|known| known.ballot < proposal.ballot) {
                candidate.highest.insert(proposal.slot, proposal.clone());
            }
        }
        let won = (candidate.promisers.len() >= self.config.quorum()).then(|| mem::take(&mut candidate.highest));
        if let Some(snapshot) = snapshot {
            self.install(snapshot, effects);
        }
        if let Some(highest) = won {
            self.lead(highest, effects);
        }
    }

    /// Phase 2a for the slots of earlier leaders. Each reported value may be chosen already, so the leader proposes it again (P2c).
    /// A gap gets a no-op, because later slots cannot be applied before it (§3).
    fn lead(&mut self, mut highest: BTreeMap<Slot, Proposal>, effects: &mut Effects) {
        let last = highest.last_key_value().map_or(Slot(0), |(slot, _)| *slot);
        for slot in self.chosen.through(last) {
            let value = highest.remove(&slot).map_or(Value::Noop, |proposal| proposal.value);
            self.accept(slot, value, effects);
        }
        self.become_role(State::Leader(Leader::new(&self.config, self.chosen)), effects);
        if last > self.chosen { self.send_new(effects) } else { self.send_heartbeats(effects) }
    }
}
