//! A node for any core: it serves clients, and passes all other inputs to the core.

use std::sync::Arc;
use std::time::Duration;

use adapters::{Found, Tail};
use oracle::consensus::LogFact;
use sim::{DiskError, Io, Link, NodeId, Process, Refusal, Request, Status, Time};

use super::host::{Host, Proposer, Service, Shell};
use super::{Answer, Command, Journal, Message, Peer, Stored, payload};

/// A consensus protocol with its adapter. It acts only through its [`Host`].
pub trait Core: Sized + 'static {
    /// A message to another core.
    type Message: Peer;
    /// A record of the journal.
    type Record: Stored;
    /// The identifier of a write.
    type Write: Copy + Eq;

    /// Starts with the records on the disk.
    ///
    /// # Errors
    /// If the records or the knobs are unusable.
    fn boot(
        records: Vec<Self::Record>,
        host: &mut Host<'_, '_, impl Service<Peer = Self::Message>, Self::Write>,
    ) -> Result<Self, Refusal>;

    /// Handles one input.
    fn step(&mut self, input: Input<Self>, host: &mut Host<'_, '_, impl Service<Peer = Self::Message>, Self::Write>);

    /// Returns the time of the next [`Input::Deadline`].
    fn next_deadline(&self) -> Option<Duration>;

    /// Returns the node that takes commands, if it is known.
    fn leader(&self) -> Option<NodeId>;
}

/// An input of a core.
pub enum Input<C: Core> {
    /// A message of another core, with its sender.
    Message(NodeId, C::Message),
    /// The deadline has come.
    Deadline,
    /// A command for the log. Only a leader gets one.
    Propose(Command),
    /// The state after all applied entries. It may replace them.
    Compact(Arc<[u8]>),
    /// This write and all earlier ones are durable.
    Persisted(C::Write),
    /// A session with another process began or ended.
    Link(NodeId, Link),
}

/// A node of the service `P` on the core `C`. Reads go through the log like writes.
pub struct Server<P: Service, C: Core> {
    core: C,
    shell: Shell<P::Machine, C::Write>,
}

impl<P: Service, C: Core<Message = P::Peer>> Process for Server<P, C> {
    type Protocol = P;

    fn boot(io: &mut Io<'_, P>) -> Result<Server<P, C>, Refusal> {
        let (journal, Found { records, tail }) = Journal::open(io)?;
        if tail == Tail::Torn {
            io.reached("torn_tail");
        }
        let mut shell = Shell::new(journal, io);
        let core = C::boot(records, &mut shell.host(io))?;
        Ok(Server { core, shell })
    }

    fn on_message(&mut self, from: NodeId, packet: P::Message, io: &mut Io<'_, P>) {
        match packet.open() {
            Some(Message::Peer(message)) => self.step(Input::Message(from, message), io),
            Some(Message::Propose { ordinal, command }) => {
                self.propose(Proposer { client: from, ordinal }, command, io)
            }
            Some(Message::Answer { .. }) => {}
            None => io.reached("corrupted_dropped"),
        }
    }

    fn on_deadline(&mut self, io: &mut Io<'_, P>) {
        self.step(Input::Deadline, io);
    }

    fn next_deadline(&self) -> Option<Time> {
        self.core.next_deadline().map(Time::from_duration)
    }

    fn status(&self) -> Option<Status> {
        Some(self.shell.status())
    }

    fn on_disk(&mut self, request: Request, result: Result<(), DiskError>, io: &mut Io<'_, P>) {
        if let Err(error) = result {
            // Only a boot can find out what is on the disk.
            return io.stop(format_args!("the journal: {error}"));
        }
        if let Some(write) = self.shell.journal.synced(request, io) {
            self.step(Input::Persisted(write), io);
        }
    }

    fn on_link(&mut self, peer: NodeId, link: Link, io: &mut Io<'_, P>) {
        self.step(Input::Link(peer, link), io);
    }
}

impl<P: Service, C: Core<Message = P::Peer>> Server<P, C> {
    /// A leader proposes each command once. Otherwise impatient clients could fill the log faster than a slow cluster commits it.
    fn propose(&mut self, proposer: Proposer, command: Command, io: &mut Io<'_, P>) {
        let leader = self.core.leader();
        if leader != Some(io.id()) {
            let answer = Answer::NotLeader { leader };
            return io.send(proposer.client, Message::Answer { ordinal: proposer.ordinal, answer }.into());
        }
        let payload = payload(Some(&command));
        if self.shell.wait(payload, proposer) {
            io.fact(LogFact::Proposed { payload }.into());
            self.step(Input::Propose(command), io);
        }
    }

    fn step(&mut self, input: Input<C>, io: &mut Io<'_, P>) {
        self.core.step(input, &mut self.shell.host(io));
        if let Some(state) = self.shell.take_snapshot() {
            io.reached("compacted");
            self.core.step(Input::Compact(state), &mut self.shell.host(io));
        }
    }
}
