//! The node: its state, its public methods, and the dispatch of inputs.

use std::collections::BTreeMap;

use crate::config::{Config, ConfigError, Eligibility};
use crate::effects::{Effect, Effects, Role};
use crate::id::{Ballot, NodeId, Slot, WriteId};
use crate::input::Input;
use crate::message::{Body, Message};
use crate::record::{Record, Recovered};
use crate::role::State;
use crate::value::{Proposal, Snapshot};
use crate::writes::{Mark, Writes};

/// One node of a Multi-Paxos cluster.
#[derive(Clone, Debug)]
pub struct Paxos {
    pub(crate) config: Config,
    pub(crate) promised: Ballot,
    pub(crate) snapshot: Option<Snapshot>,
    /// The last accepted proposal of each slot after the snapshot. There may be gaps.
    pub(crate) accepted: BTreeMap<Slot, Proposal>,
    /// Each slot through this one is chosen, or has a proposal of the promised ballot.
    pub(crate) complete: Slot,
    /// This node has the chosen values through this slot.
    pub(crate) chosen: Slot,
    pub(crate) applied: Slot,
    pub(crate) writes: Writes,
    pub(crate) state: State,
}

impl Paxos {
    /// Creates a follower from the state on its disk. The host must sync that state first.
    ///
    /// # Errors
    /// The settings cannot work.
    pub fn new(config: Config, recovered: Recovered) -> Result<Paxos, ConfigError> {
        let Recovered { promised, snapshot, accepted, chosen } = recovered;
        let applied = snapshot.as_ref().map_or(Slot(0), |snapshot| snapshot.last);
        let mut node = Paxos {
            config: config.checked()?,
            promised,
            snapshot,
            accepted,
            complete: chosen,
            chosen,
            applied,
            writes: Writes::new(Mark { promised, complete: chosen }),
            state: State::Follower { leader: None },
        };
        node.extend_complete();
        // All recovered proposals are durable, including those after the chosen ones.
        node.writes = Writes::new(Mark { promised, complete: node.complete });
        Ok(node)
    }

    /// Processes one input, and adds all resulting work to `effects`.
    ///
    /// # Panics
    /// If `effects` was not drained, if the host reports a write that nobody requested, or if it compacts unapplied slots.
    pub fn step(&mut self, input: Input, effects: &mut Effects) {
        assert!(effects.write.is_none() && effects.list.is_empty(), "expected empty effects, received earlier ones");
        effects.records.clear();
        match input {
            Input::Message { from, message } => self.on_message(from, message, effects),
            Input::Campaign => self.campaign(effects),
            Input::Heartbeat => self.send_heartbeats(effects),
            Input::Resign => self.become_role(State::Follower { leader: None }, effects),
            Input::Propose { command } => self.on_propose(command, effects),
            Input::Compact(snapshot) => self.on_compact(snapshot, effects),
            Input::Persisted { write } => self.on_persisted(write, effects),
        }
        if !effects.records.is_empty() {
            effects.records.push(Record::Chosen(self.chosen));
            effects.write = Some(self.writes.begin(Mark { promised: self.promised, complete: self.complete }));
        }
        self.apply_chosen(effects);
    }

    /// Returns this node's role.
    #[must_use]
    pub fn role(&self) -> Role {
        match self.state {
            State::Follower { .. } => Role::Follower,
            State::Candidate(_) => Role::Candidate,
            State::Leader(_) => Role::Leader,
        }
    }

    /// Returns the leader of the promised ballot, if known. It may be this node.
    #[must_use]
    pub fn leader(&self) -> Option<NodeId> {
        match self.state {
            State::Follower { leader } => leader,
            State::Candidate(_) => None,
            State::Leader(_) => Some(self.config.id),
        }
    }

    /// Returns the promised ballot. It may not be durable yet.
    #[must_use]
    pub fn promised(&self) -> Ballot {
        self.promised
    }

    /// Returns the last applied slot.
    #[must_use]
    pub fn applied(&self) -> Slot {
        self.applied
    }

    /// Returns the oldest pending write, if the disk holds back chosen values. A leader that waits long for one should resign: the
    /// others have chosen them without it.
    #[must_use]
    pub fn awaited_write(&self) -> Option<WriteId> {
        self.writes.oldest().filter(|_| self.chosen > self.applied)
    }

    /// Returns the highest slot with a value.
    #[must_use]
    pub fn last(&self) -> Slot {
        self.accepted.last_key_value().map_or(self.compacted(), |(slot, _)| *slot)
    }

    /// Returns the standing of this node in elections. It answers no candidate with a lower rank.
    #[must_use]
    pub fn rank(&self) -> Slot {
        match self.config.eligibility {
            Eligibility::AnyNode => Slot(0),
            Eligibility::LongestLog => self.last(),
        }
    }
}

impl Paxos {
    fn on_message(&mut self, from: NodeId, Message { ballot, body }: Message, effects: &mut Effects) {
        if !self.config.peers().any(|peer| peer == from) {
            return;
        }
        if ballot < self.promised {
            if matches!(body, Body::Prepare { .. } | Body::Accept { .. } | Body::Snapshot(_)) {
                self.send_when_durable(from, Body::Rejected, effects);
            }
            return;
        }
        // An accept request raises the promise too. Otherwise an acceptor that missed the prepare request of ballot 2 could accept
        // its value, and then replace it by a late one of ballot 1.
        if ballot > self.promised {
            self.promise(ballot, effects);
            self.become_role(State::Follower { leader: None }, effects);
        }
        match body {
            Body::Prepare { chosen, rank } => self.on_prepare(from, chosen, rank, effects),
            Body::Promise { snapshot, accepted } => self.on_promise(from, snapshot, &accepted, effects),
            Body::Accept { previous, values, chosen } => self.on_accept(from, previous, &values, chosen, effects),
            Body::Accepted { previous, last, complete } => self.on_accepted(from, previous, last, complete, effects),
            Body::Snapshot(snapshot) => self.on_snapshot(from, snapshot, effects),
            Body::Rejected => {}
        }
    }

    /// The node's own acceptor sends no messages. Its promise and its acceptances count once they are durable.
    fn on_persisted(&mut self, write: WriteId, effects: &mut Effects) {
        self.writes.complete(write);
        let Mark { promised, complete } = self.writes.durable;
        match self.state {
            _ if promised != self.promised => {}
            State::Follower { .. } => {}
            State::Candidate(_) => self.on_promise(self.config.id, None, &[], effects),
            State::Leader(_) => self.count(self.config.id, Slot(0), complete, effects),
        }
    }

    /// Returns the last slot of the snapshot.
    pub(crate) fn compacted(&self) -> Slot {
        self.snapshot.as_ref().map_or(Slot(0), |snapshot| snapshot.last)
    }

    /// Sends a message once all records so far are durable (§2.5).
    pub(crate) fn send_when_durable(&self, to: NodeId, body: Body, effects: &mut Effects) {
        let after = self.writes.latest(effects);
        effects.push(Effect::Send { to, message: Message { ballot: self.promised, body }, after });
    }

    /// Sends a message that promises nothing about pending writes.
    pub(crate) fn send_now(&self, to: NodeId, body: Body, effects: &mut Effects) {
        effects.push(Effect::Send { to, message: Message { ballot: self.promised, body }, after: None });
    }

    pub(crate) fn become_role(&mut self, state: State, effects: &mut Effects) {
        self.state = state;
        effects.push(Effect::RoleChanged { role: self.role(), ballot: self.promised });
    }
}
