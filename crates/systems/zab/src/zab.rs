//! The node: its state, its public methods, and the dispatch of inputs.

use crate::config::{Config, ConfigError, Eligibility};
use crate::effects::{Effect, Effects, Role};
use crate::history::{History, Snapshot, Transaction};
use crate::id::{Epoch, NodeId, Position, WriteId, Zxid};
use crate::input::Input;
use crate::message::{Body, Message};
use crate::record::{Epochs, Record, Recovered};
use crate::role::{Phase, State};
use crate::writes::Writes;

/// One node of a Zab cluster.
#[derive(Clone, Debug)]
pub struct Zab {
    pub(crate) config: Config,
    pub(crate) epochs: Epochs,
    pub(crate) history: History,
    /// The history is committed through this transaction. After a restart, only the snapshot counts.
    pub(crate) committed: Zxid,
    pub(crate) delivered: Zxid,
    pub(crate) writes: Writes,
    pub(crate) state: State,
}

impl Zab {
    /// Creates a follower from the state on its disk. The host must sync that state first.
    ///
    /// # Errors
    /// The settings cannot work.
    pub fn new(config: Config, Recovered { epochs, history }: Recovered) -> Result<Zab, ConfigError> {
        Ok(Zab {
            config: config.checked()?,
            epochs,
            committed: history.compacted(),
            delivered: history.compacted(),
            writes: Writes::new((epochs, history.last())),
            history,
            state: State::Follower { leader: None },
        })
    }

    /// Processes one input, and adds all resulting work to `effects`.
    ///
    /// # Panics
    /// If `effects` was not drained, if the host reports a write that nobody requested, or if it compacts undelivered transactions.
    pub fn step(&mut self, input: Input, effects: &mut Effects) {
        assert!(effects.write.is_none() && effects.list.is_empty(), "expected empty effects, received earlier ones");
        effects.records.clear();
        match input {
            Input::Message { from, message } => self.on_message(from, message, effects),
            Input::Campaign => self.campaign(effects),
            Input::Heartbeat => self.send_heartbeats(effects),
            Input::Resign => self.become_role(State::Follower { leader: None }, effects),
            Input::Propose { command } => self.propose(command, effects),
            Input::Compact(snapshot) => self.on_compact(snapshot, effects),
            Input::Persisted { write } => self.on_persisted(write, effects),
        }
        if !effects.records.is_empty() {
            effects.write = Some(self.writes.begin((self.epochs, self.history.last())));
        }
        self.deliver(effects);
    }

    /// Returns this node's role.
    #[must_use]
    pub fn role(&self) -> Role {
        self.state.role()
    }

    /// Returns the leader of the accepted epoch, if known. This node names itself only once it takes commands.
    #[must_use]
    pub fn leader(&self) -> Option<NodeId> {
        match self.state {
            State::Follower { leader } => leader,
            _ => (self.role() == Role::Leader).then_some(self.config.id),
        }
    }

    /// Returns the epochs. They may not be durable yet.
    #[must_use]
    pub fn epochs(&self) -> Epochs {
        self.epochs
    }

    /// Returns the last transaction known to be committed.
    #[must_use]
    pub fn committed(&self) -> Zxid {
        self.committed
    }

    /// Returns the last delivered transaction.
    #[must_use]
    pub fn delivered(&self) -> Zxid {
        self.delivered
    }

    /// Returns the oldest pending write, if the disk holds back committed transactions or an established leader. A leader that waits
    /// long for one should resign: the others are a quorum without it.
    #[must_use]
    pub fn awaited_write(&self) -> Option<WriteId> {
        let is_established = matches!(&self.state, State::Leading(leader) if leader.phase == Phase::Established);
        self.writes.oldest().filter(|_| is_established || self.committed > self.delivered)
    }

    /// Returns the end of the history. It may not be durable yet.
    #[must_use]
    pub fn position(&self) -> Position {
        Position { current: self.epochs.current, last: self.history.last() }
    }

    /// Returns the standing of this node in elections. It answers no announcement with a lower rank.
    #[must_use]
    pub fn rank(&self) -> Position {
        match self.config.eligibility {
            Eligibility::AnyNode => Position::default(),
            Eligibility::NewestHistory => self.position(),
        }
    }
}

impl Zab {
    fn on_message(&mut self, from: NodeId, Message { epoch, body }: Message, effects: &mut Effects) {
        if !self.config.peers().any(|peer| peer == from) {
            return;
        }
        match body {
            Body::Announce { rank } => self.on_announce(from, rank, effects),
            Body::AcceptedEpoch => self.on_accepted_epoch(from, epoch, effects),
            Body::NewEpoch { position } => self.on_new_epoch(from, epoch, position, effects),
            Body::NewLeader(_) | Body::Proposal { .. } if epoch < self.epochs.accepted => {
                self.send_when_durable(from, Body::Rejected, effects);
            }
            Body::NewLeader(diff) => self.on_new_leader(from, epoch, &diff, effects),
            Body::Proposal { previous, transactions, committed } => {
                self.on_proposal(from, epoch, previous, &transactions, committed, effects);
            }
            Body::Rejected if epoch > self.epochs.accepted => self.enter(epoch, effects),
            Body::AckEpoch { .. } | Body::Ack { .. } | Body::Rejoin { .. } if epoch != self.epochs.accepted => {}
            Body::AckEpoch { position, diff } => self.on_ack_epoch(from, position, diff, effects),
            Body::Ack { last } => self.on_ack(from, last, effects),
            Body::Rejoin { last } => self.on_rejoin(from, last, effects),
            Body::Rejected => {}
        }
    }

    /// A leader is also its own follower. It sends itself no messages, and its answers count once they are durable.
    fn on_persisted(&mut self, write: WriteId, effects: &mut Effects) {
        self.writes.complete(write);
        let (epochs, last) = self.writes.durable;
        match self.state {
            _ if epochs != self.epochs => {}
            State::Follower { .. } | State::Announcing { .. } => {}
            State::Discovering(_) => self.on_ack_epoch(self.config.id, self.position(), None, effects),
            State::Leading(_) => self.commit(self.config.id, last, effects),
        }
    }

    fn on_compact(&mut self, snapshot: Snapshot, effects: &mut Effects) {
        let (last, delivered) = (snapshot.last, self.delivered);
        assert!(last <= delivered, "expected a snapshot through {delivered} at most, received {last}");
        if last > self.history.compacted() {
            self.store(snapshot, effects);
        }
    }

    /// Replaces the transactions through the end of a snapshot.
    pub(crate) fn store(&mut self, snapshot: Snapshot, effects: &mut Effects) {
        self.history = History { transactions: self.history.after(snapshot.last).to_vec(), snapshot: Some(snapshot) };
        effects.records.push(Record::Snapshot(Recovered { epochs: self.epochs, history: self.history.clone() }));
    }

    pub(crate) fn append(&mut self, transaction: Transaction, effects: &mut Effects) {
        effects.records.push(Record::Append(transaction.clone()));
        self.history.transactions.push(transaction);
    }

    pub(crate) fn set_epochs(&mut self, epochs: Epochs, effects: &mut Effects) {
        self.epochs = epochs;
        effects.records.push(Record::Epochs(epochs));
    }

    /// Accepts the later epoch of another node.
    pub(crate) fn enter(&mut self, accepted: Epoch, effects: &mut Effects) {
        self.set_epochs(Epochs { accepted, ..self.epochs }, effects);
        self.become_role(State::Follower { leader: None }, effects);
    }

    pub(crate) fn become_role(&mut self, state: State, effects: &mut Effects) {
        self.state = state;
        effects.push(Effect::RoleChanged { role: self.role(), epoch: self.epochs.accepted });
    }

    /// Sends a message once all records so far are durable.
    pub(crate) fn send_when_durable(&self, to: NodeId, body: Body, effects: &mut Effects) {
        let after = self.writes.latest(effects);
        effects.push(Effect::Send { to, message: Message { epoch: self.epochs.accepted, body }, after });
    }

    /// Sends a message that promises nothing about this node's disk.
    pub(crate) fn send_now(&self, to: NodeId, body: Body, effects: &mut Effects) {
        effects.push(Effect::Send { to, message: Message { epoch: self.epochs.accepted, body }, after: None });
    }
}
