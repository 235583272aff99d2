//! The core of the service. It reads no clock and does no I/O.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;
use std::{fmt, mem};

use raft::{
    Config, Effect, Effects, Entry, Input, NodeId, Outcome, Payload, Raft, Recovered, RequestId, Role, WriteId,
};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use wal::{Records, Sequence};

use crate::Error;
use crate::message::{Answer, CallId, Message, Request, encode};
use crate::table::Table;

/// One node, in a network with addresses of type `A`.
///
/// Its host passes each input with the time since the start. After the start and after each input, it carries out the
/// [output](Self::take_output).
pub struct Node<A> {
    raft: Raft,
    table: Table,
    addresses: BTreeMap<NodeId, A>,
    /// The calls that Raft has not yet accepted or refused.
    calls: BTreeMap<RequestId, Call<A>>,
    call_count: u64,
    /// The positions in the write-ahead log of this start, the last record, and the last durable one.
    start: Sequence,
    written: Sequence,
    durable: Sequence,
    /// The writes that are not durable yet, each with its last record.
    writes: VecDeque<(WriteId, Sequence)>,
    /// The messages that wait for one of these writes.
    held: Vec<(WriteId, A, Message<A>)>,
    output: Output<A>,
}

/// The work for a host.
#[derive(Debug)]
pub struct Output<A> {
    /// The host sends these at once.
    pub messages: Vec<(A, Message<A>)>,
    /// The host appends these to the write-ahead log, syncs it, and then calls [`Node::on_durable`]. If that fails, it
    /// stops the node.
    pub records: Vec<Vec<u8>>,
}

/// A record of the write-ahead log.
#[derive(Serialize, Deserialize)]
enum Record {
    /// Raft needs a new number for each start, and the position of this record is one.
    Start,
    Raft(raft::Record),
}

/// A request with its sender. That of a put becomes a command in Raft's log.
#[derive(Serialize, Deserialize)]
struct Call<A> {
    from: A,
    id: CallId,
    request: Request,
}

impl<A: Copy + Eq + Serialize + DeserializeOwned> Node<A> {
    /// Starts a node from the records of its write-ahead log. Each start of each node needs the same list of `nodes`.
    ///
    /// # Errors
    /// If `address` is not in the list, or the records are not those of a node.
    pub fn start(address: A, nodes: &[A], records: &Records) -> Result<Self, Error> {
        let mut recovered = Recovered::default();
        for (_, bytes) in records.iter() {
            if let Record::Raft(record) = postcard::from_bytes(bytes)? {
                recovered.replay(record)?;
            }
        }
        let addresses: BTreeMap<NodeId, A> = (1..).map(NodeId).zip(nodes.iter().copied()).collect();
        let id = id_of(address, &addresses).ok_or("the list of nodes lacks this node's address")?;
        let start = Sequence(records.last().0 + 1);
        let config = Config {
            election_timeout_min: Duration::from_millis(500),
            election_timeout_max: Duration::from_secs(1),
            max_message_bytes: Request::SIZE_MAX,
            ..Config::new(id, start.0, addresses.keys().copied())
        };
        Ok(Node {
            raft: Raft::new(Duration::ZERO, config, recovered)?,
            // Raft applies the whole log again.
            table: Table::default(),
            addresses,
            calls: BTreeMap::new(),
            call_count: 0,
            start,
            written: start,
            durable: Sequence(0),
            writes: VecDeque::new(),
            held: Vec::new(),
            output: Output { messages: Vec::new(), records: vec![encode(&Record::Start)] },
        })
    }

    /// Handles a message.
    pub fn on_message(&mut self, now: Duration, from: A, message: Message<A>) {
        if !self.has_started() {
            return;
        }
        match (message, id_of(from, &self.addresses)) {
            (Message::Raft(message), Some(from)) => self.step(now, Input::Message { from, message }),
            (Message::Request(id, request), _) => self.submit(now, Call { from, id, request }),
            _ => {}
        }
    }

    /// Handles the [deadline](Self::next_deadline).
    pub fn on_deadline(&mut self, now: Duration) {
        self.step(now, Input::Deadline);
    }

    /// Handles a completed sync: all records up to `durable` survive a crash.
    pub fn on_durable(&mut self, now: Duration, durable: Sequence) {
        self.durable = durable;
        while let Some((write, _)) = self.writes.pop_front_if(|(_, last)| *last <= durable) {
            let released = self.held.extract_if(.., |(after, ..)| *after <= write);
            self.output.messages.extend(released.map(|(_, to, message)| (to, message)));
            self.step(now, Input::Persisted { write });
        }
    }

    /// Returns the time for [`on_deadline`](Self::on_deadline). Each input can change it.
    pub fn next_deadline(&self) -> Option<Duration> {
        self.raft.next_deadline().filter(|_| self.has_started())
    }

    /// Returns the work that has come up since the last call.
    pub fn take_output(&mut self) -> Output<A> {
        Output { messages: mem::take(&mut self.output.messages), records: mem::take(&mut self.output.records) }
    }

    /// Returns this node's address.
    pub fn address(&self) -> A {
        self.addresses[&self.raft.id()]
    }

    /// Whether this node takes itself for the leader.
    pub fn is_leader(&self) -> bool {
        self.raft.role() == Role::Leader
    }

    /// Returns the last entry that this node knows to be committed.
    pub fn commit_index(&self) -> u64 {
        self.raft.commit_index().0
    }

    /// Returns the number of puts that have taken effect on this node.
    pub fn put_count(&self) -> u64 {
        self.table.put_count
    }

    /// Until its first sync, a node must stay silent: the recovered records may exist only in the page cache.
    fn has_started(&self) -> bool {
        self.durable >= self.start
    }

    fn submit(&mut self, now: Duration, call: Call<A>) {
        self.call_count += 1;
        let request = RequestId(self.call_count);
        let input = match &call.request {
            Request::Get(_) => Input::Read { request },
            Request::Put(key, value) if key.len() + value.len() > Request::SIZE_MAX => {
                return self.send(call.from, Message::Answer(call.id, Answer::TooLarge));
            }
            Request::Put(..) => Input::Propose { request, command: encode(&call).into() },
        };
        self.calls.insert(request, call);
        self.step(now, input);
    }

    fn step(&mut self, now: Duration, input: Input) {
        let mut effects = Effects::new();
        self.raft.step(now, input, &mut effects);
        let (persist, effects) = effects.drain();
        if let Some(persist) = persist {
            self.output.records.extend(persist.records.iter().map(|record| encode(&Record::Raft(record.clone()))));
            self.written.0 += persist.records.len() as u64;
            self.writes.push_back((persist.write, self.written));
        }
        effects.for_each(|effect| self.carry_out(effect));
    }

    fn carry_out(&mut self, effect: Effect) {
        match effect {
            Effect::Send { to, message, after } => match after {
                Some(write) => self.held.push((write, self.addresses[&to], Message::Raft(message))),
                None => self.send(self.addresses[&to], Message::Raft(message)),
            },
            Effect::Apply(entry) => self.apply(entry),
            Effect::Read { request } => {
                let call = self.calls.remove(&request).expect("Raft answers a request once");
                self.serve(call);
            }
            Effect::Reply { request, outcome } => {
                let call = self.calls.remove(&request).expect("Raft answers a request once");
                match outcome {
                    // The entry can still be lost, so the answer waits until it is applied.
                    Outcome::Appended { .. } => {}
                    Outcome::NotLeader { leader: Some(leader) } => {
                        self.send(call.from, Message::Redirect(call.id, self.addresses[&leader]));
                    }
                    // The client asks another node after its timeout.
                    _ => {}
                }
            }
            Effect::Restore(_) => unreachable!("no node takes snapshots"),
            Effect::RoleChanged { .. } | Effect::Ignored { .. } => {}
        }
    }

    fn apply(&mut self, entry: Entry) {
        let Payload::Command(command) = entry.payload else { return };
        let call: Call<A> = postcard::from_bytes(&command).expect("a node has encoded the command");
        // Only the node that proposed the entry answers.
        if self.is_leader() && entry.term == self.raft.term() {
            self.serve(call);
        } else {
            self.table.execute(call.id, call.request);
        }
    }

    fn serve(&mut self, call: Call<A>) {
        let answer = self.table.execute(call.id, call.request);
        self.send(call.from, Message::Answer(call.id, answer));
    }

    fn send(&mut self, to: A, message: Message<A>) {
        self.output.messages.push((to, message));
    }
}

/// One line, without the log.
impl<A> fmt::Debug for Node<A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Node { raft, table, .. } = self;
        write!(
            f,
            "{:?} in term {}, commit {}, {} puts",
            raft.role(),
            raft.term().0,
            raft.commit_index().0,
            table.put_count
        )
    }
}

fn id_of<A: Eq>(address: A, addresses: &BTreeMap<NodeId, A>) -> Option<NodeId> {
    addresses.iter().find_map(|(id, other)| (*other == address).then_some(*id))
}
