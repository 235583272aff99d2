//! The services of a node to its core: journal, network, state machine and facts.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use adapters::LogState;
use oracle::consensus::{Entry, LogFact, prefix};
use sim::{Epoch, Io, NodeId, Protocol, Request, Status};

use super::{Answer, Command, Journal, Machine, Message, Packet, Peer, Stored, payload, snapshot};

/// A protocol of clients with a replicated state machine.
pub trait Service:
    Protocol<
        Message = Packet<<<Self as Service>::Machine as Machine>::Output, <Self as Service>::Peer>,
        Fact: From<LogFact>,
    >
{
    /// The message type of the cores.
    type Peer: Peer;
    /// The state machine.
    type Machine: Machine;
}

/// The node, during one step of its core. `W` identifies a write of the core.
pub struct Host<'a, 'io, P: Service, W> {
    /// The engine.
    pub io: &'a mut Io<'io, P>,
    shell: &'a mut Shell<P::Machine, W>,
}

/// The state of a node besides its core.
pub(super) struct Shell<M, W> {
    pub(super) journal: Journal<W>,
    stated: LogState,
    epoch: Epoch,
    machine: M,
    applied: Vec<Entry>,
    /// The number of entries in the last snapshot.
    compacted: usize,
    compact_every: usize,
    /// The clients that wait for each payload of this leadership. Several operations can have the same one, such as "open a session".
    waiting: BTreeMap<u64, Vec<Proposer>>,
    /// The payload of the last proposal.
    proposed: u64,
}

/// The client behind a command.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Proposer {
    pub(super) client: NodeId,
    pub(super) ordinal: u32,
}

impl<P: Service, W: Copy + Eq> Host<'_, '_, P, W> {
    /// Returns the time of this node.
    pub fn now(&self) -> Duration {
        self.io.now().as_duration()
    }

    /// Reports the term and the log on the disk, at a boot.
    pub fn restart(&mut self, term: u64, log: impl IntoIterator<Item = Entry>) {
        self.shell.stated = LogState::restart(term, None, log, self.io);
    }

    /// Reports the term, and whether this node leads it. A deposed leader forgets its clients, and they ask again.
    pub fn enter(&mut self, epoch: Epoch) {
        if std::mem::replace(&mut self.shell.epoch, epoch) == epoch {
            return;
        }
        let (Epoch::Leads(term) | Epoch::Follows(term)) = epoch;
        self.shell.stated.enter(term, None, self.io);
        self.shell.stated.lead((epoch == Epoch::Leads(term)).then_some(term), self.io);
        self.shell.waiting.clear();
    }

    /// Writes and syncs the records of one step. `report` gets each record with its request.
    pub fn persist<R: Stored>(&mut self, write: W, records: &[R], mut report: impl FnMut(&mut Self, &R, Request)) {
        let mut last = None;
        for record in records {
            let request = self.shell.journal.write(record, self.io);
            report(self, record, request);
            self.shell.stated.written(request, self.io);
            last = Some(request);
        }
        self.shell.journal.seal(write, last.expect("a write has records"), self.io);
    }

    /// Sends a message, once a write is durable.
    pub fn send(&mut self, to: NodeId, message: P::Peer, after: Option<W>) {
        let wait = after.and_then(|write| self.shell.journal.request(write));
        self.io.send_after(wait, to, Message::Peer(message).into());
    }

    /// Reports that a message reveals a term, once a write is durable.
    pub fn show(&mut self, term: u64, after: Option<W>) {
        self.shell.stated.show(term, after.and_then(|write| self.shell.journal.request(write)), self.io);
    }

    /// Applies the next entry, and answers its clients. A no-op has no command.
    pub fn apply(&mut self, term: u64, command: Option<&Command>) {
        let entry = Entry { index: self.shell.applied.len() as u64 + 1, term, payload: payload(command) };
        self.shell.applied.push(entry);
        self.io.fact(LogFact::Applied(entry).into());
        let Some(command) = command else { return };
        let output = self.shell.machine.apply(entry.index, command);
        if let Some(operation) = P::Machine::effect(command, &output) {
            self.io.fact(LogFact::Executed { operation }.into());
        }
        for Proposer { client, ordinal } in self.shell.waiting.remove(&entry.payload).unwrap_or_default() {
            self.io.send(client, Message::Answer { ordinal, answer: Answer::Applied(output.clone()) }.into());
        }
    }

    /// Notes that the core refused the command of this step. Its client asks again after a timeout.
    pub fn refuse(&mut self) {
        self.io.reached("overloaded");
        self.shell.waiting.remove(&self.shell.proposed);
    }

    /// Replaces the state machine by the state of a snapshot.
    pub fn restore(&mut self, state: &[u8]) {
        let (entries, machine) = snapshot::decode(state);
        entries.iter().skip(self.shell.applied.len()).for_each(|entry| self.io.fact(LogFact::Applied(*entry).into()));
        self.shell.machine = P::Machine::restore(machine);
        self.shell.compacted = entries.len();
        self.shell.applied = entries;
    }

    /// Reports that the core takes this state for the result of the entries through `index`.
    pub fn report_snapshot(&mut self, index: u64, state: &[u8]) {
        let prefix = prefix(snapshot::decode(state).0.iter().map(|entry| entry.payload));
        self.io.fact(LogFact::Snapshotted { index, prefix }.into());
    }

    /// Returns the reported log.
    pub fn log(&self) -> &[Entry] {
        self.shell.stated.log()
    }

    /// Reports a change of the log.
    pub fn report(&mut self, change: impl FnOnce(&mut LogState, &mut Io<'_, P>)) {
        change(&mut self.shell.stated, self.io);
    }
}

impl<M: Machine, W> Shell<M, W> {
    pub(super) fn new(journal: Journal<W>, io: &Io<'_, impl Protocol>) -> Shell<M, W> {
        Shell {
            journal,
            stated: LogState::default(),
            epoch: Epoch::Follows(0),
            machine: M::default(),
            applied: Vec::new(),
            compacted: 0,
            compact_every: io.knob("compact_every") as usize,
            waiting: BTreeMap::new(),
            proposed: 0,
        }
    }

    pub(super) fn host<'a, 'io, P: Service<Machine = M>>(&'a mut self, io: &'a mut Io<'io, P>) -> Host<'a, 'io, P, W> {
        Host { io, shell: self }
    }

    /// Lets a client wait for a payload. Returns whether it is the first one.
    pub(super) fn wait(&mut self, payload: u64, proposer: Proposer) -> bool {
        let proposers = self.waiting.entry(payload).or_default();
        let is_first = proposers.is_empty();
        if !proposers.contains(&proposer) {
            proposers.push(proposer);
        }
        self.proposed = payload;
        is_first
    }

    /// Returns a snapshot after every `compact_every` applied entries.
    pub(super) fn take_snapshot(&mut self) -> Option<Arc<[u8]>> {
        (self.applied.len() - self.compacted >= self.compact_every).then(|| {
            self.compacted = self.applied.len();
            snapshot::encode(&self.applied, &self.machine)
        })
    }

    pub(super) fn status(&self) -> Status {
        Status { text: format!("{} applied", self.applied.len()), epoch: Some(self.epoch) }
    }
}
