//! The requests of all programs after the warm-up, with their responses and their writes. Only a run that watches its points has one.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::{Mutex, MutexGuard, PoisonError};

use decoders::{DecodedMessage, MessageKind, ResponseStatus, Session, Write};
use sim::sweep::{Passage, PointKind, Purpose};
use sim::{NodeId, Time, content_hash};

/// A fault after this many requests is not judged.
const CALLS_MAX: usize = 100_000;

/// The bytes that are kept of one HTTP request or response, and of all of them.
const MESSAGE_MAX: usize = 1 << 20;
const RESPONSE_MAX: usize = 64 << 10;
const BYTES_MAX: usize = 128 << 20;

/// Receives the transcript of one run.
#[derive(Default)]
pub struct SharedTranscript(Mutex<Transcript>);

/// The requests that only prepare tests, as a migration does: the point of each, by its [ordinal](Call::ordinal).
pub struct SetupRequests(pub BTreeMap<usize, String>);

#[derive(Default)]
pub struct Transcript {
    /// In the order in which they were sent.
    pub calls: Vec<Call>,
    /// The last time at which the program of each client has printed something, or has exited.
    pub last_signs: BTreeMap<NodeId, Time>,
    /// The number of tests of a suite that have a result.
    pub tests: usize,
    /// The stores to which a service may have written, which any statement of SQL can do. Each server has the session of such a request.
    pub stores: BTreeMap<Store, Option<Session>>,
    /// What an experiment has counted.
    pub samples: Vec<Sample>,
    /// The positions of the requests that it has sent before it read the data.
    pub sent: Vec<usize>,
    /// The time at which it has begun to read them, with the number of requests until then.
    pub read_at: Option<(Time, usize)>,
    pub readings: BTreeMap<Store, Reading>,
    /// Whether it has taken all its steps, and no request is missing.
    pub is_complete: bool,
    connections: BTreeMap<u64, OpenConnection>,
    next_ordinal: usize,
    bytes: usize,
    /// The time of each node's last write to a file, and the position of its transaction of SQLite that has made none yet.
    last_writes: BTreeMap<NodeId, Time>,
    transactions: BTreeMap<NodeId, usize>,
    /// The position of the request with the last message at each point, by the hash of its name.
    last_at_point: BTreeMap<u64, usize>,
    /// The last numbers of sockets and threads of the node that it counts.
    pub(super) counts: (u32, u32),
}

/// How far the reading of one store has come.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Reading {
    Due,
    /// No service has an idle connection to it, so only a further request can bring one.
    AwaitsLogin,
    UnderWay,
    Ended,
}

/// A place with the data of a service.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Store {
    /// What one [account](Session::account) sees of a server.
    Server { node: NodeId, port: u16, account: u64 },
    /// A database of SQLite.
    File { node: NodeId, path: String },
}

/// A request.
#[derive(Clone, Debug)]
pub struct Call {
    pub caller: NodeId,
    pub callee: NodeId,
    pub connection: u64,
    pub port: u16,
    /// Such as `POST /accounts/#`, and `POST /accounts/17`.
    pub name: String,
    pub text: String,
    /// The tables or the keys that it names. A transaction of SQLite has its file.
    pub objects: BTreeSet<String>,
    pub protocol: Protocol,
    pub purpose: Purpose,
    /// The time at which its caller has opened the connection, if it is the first request there.
    pub connected: Option<Time>,
    /// The times of its first byte and of its last one.
    pub began: Time,
    pub time: Time,
    /// All of an HTTP request, or nothing if it is too large.
    pub bytes: Vec<u8>,
    /// [`Transcript::tests`] at that time.
    pub tests: usize,
    /// Whether an application has sent it to a service that it depends on.
    pub is_of_dependency: bool,
    /// Its number among such requests and those of clients. The heartbeats within a cluster have none, so they shift no other.
    pub ordinal: Option<usize>,
    /// The names of the points of the request and of its response.
    pub points: [Option<String>; 2],
    /// Whether its caller has closed the connection without a further request, as after a timeout.
    pub is_last: bool,
    /// None while its server has neither responded nor given up.
    pub end: Option<CallEnd>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Protocol {
    Http,
    /// Redis, PostgreSQL or MySQL.
    Database,
    /// A transaction that writes. Its caller is its callee.
    Sqlite,
    Undecoded,
}

/// What a server has sent. A fault may have kept it from the caller.
#[derive(Clone, Default, Debug)]
pub struct CallEnd {
    pub time: Time,
    /// The number of requests of the run until then.
    pub calls: usize,
    /// None if the server has only closed the connection.
    pub status: Option<ResponseStatus>,
    pub text: String,
    /// The first bytes of an HTTP response.
    pub bytes: Vec<u8>,
    /// What the statements look like that it has committed.
    pub writes: Vec<Write>,
    /// Whether the server has written to a file since the request, and whether it has left a transaction open.
    pub has_written: bool,
    pub is_in_transaction: bool,
    /// That of its session, if it has left its connection to a database idle.
    pub account: Option<u64>,
    /// Whether the server is Redis, whose responses are the data themselves.
    pub is_of_redis: bool,
}

/// What one node holds at one time.
#[derive(Clone, Copy, Default, Debug)]
pub struct Sample {
    pub time: Time,
    pub sockets: u32,
    pub threads: u32,
    pub transactions: u32,
}

#[derive(Default)]
struct OpenConnection {
    /// Its first request takes this time.
    opened: Option<Time>,
    /// The positions of its requests without a response, and that of the last one with a response.
    waiting: VecDeque<usize>,
    answered: Option<usize>,
    /// The caller, while it has a transaction open.
    transaction: Option<NodeId>,
    /// What the client and the server have sent.
    sides: [Unfinished; 2],
    /// A server that closes after its client has not given up by itself.
    has_client_left: bool,
}

/// The bytes of one side that belong to no request or response yet.
#[derive(Default)]
struct Unfinished {
    bytes: Vec<u8>,
    began: Option<Time>,
    last_segment: u32,
}

/// Where and when a message is sent.
#[derive(Clone, Copy)]
pub(super) struct Envelope {
    pub(super) sender: NodeId,
    pub(super) receiver: NodeId,
    pub(super) connection: u64,
    pub(super) port: u16,
    pub(super) is_of_client: bool,
    pub(super) protocol: Protocol,
    pub(super) time: Time,
}

impl SharedTranscript {
    pub fn lock(&self) -> MutexGuard<'_, Transcript> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub fn take(&self) -> Transcript {
        std::mem::take(&mut *self.lock())
    }
}

impl SetupRequests {
    /// That is known only while a run has the same requests as the one without faults.
    pub fn contains(&self, call: &Call) -> bool {
        call.ordinal.and_then(|ordinal| self.0.get(&ordinal)).is_some_and(|point| point == call.point())
    }
}

impl Transcript {
    /// Returns the position of the request whose own message, or whose response, has passed a point last.
    pub fn last_at(&self, point: &str) -> Option<usize> {
        self.last_at_point.get(&content_hash(point)).copied().filter(|_| !self.is_full())
    }

    /// Returns the time at which the request at a position has ended.
    pub fn end_of(&self, position: usize) -> Option<Time> {
        Some(self.calls.get(position)?.end.as_ref()?.time)
    }

    /// Whether the program of a client has sent a request after this time, or has printed something or exited since.
    pub fn has_gone_on(&self, client: NodeId, since: Time) -> bool {
        let mut later = self.calls.iter().rev().take_while(|call| call.time > since);
        later.any(|call| call.caller == client) || self.last_signs.get(&client).is_some_and(|time| *time >= since)
    }

    pub(super) fn on_message(&mut self, envelope: Envelope, message: &DecodedMessage) {
        let DecodedMessage { role, text, writes, objects, .. } = message;
        let end = |status| CallEnd { status: Some(status), text: text.clone(), ..CallEnd::default() };
        match role {
            MessageKind::Request { name, purpose, .. } => {
                self.on_request(envelope, name, text, *purpose, objects.clone())
            }
            MessageKind::Response { name, status, .. } => {
                // A flush of PostgreSQL is a request without a response of its own.
                while let Some(call) = self.end_oldest(envelope, end(*status)) {
                    if call.name == *name {
                        return call.end.iter_mut().for_each(|end| end.writes.clone_from(writes));
                    }
                }
            }
            MessageKind::Fatal => _ = self.end_oldest(envelope, end(ResponseStatus::Error)),
            // What precedes the head of a response is one such as `100 Continue`.
            MessageKind::Data if let Some(connection) = self.connections.get_mut(&envelope.connection) => {
                connection.sides[1].bytes.clear();
            }
            MessageKind::Data => {}
        }
    }

    pub(super) fn on_open(&mut self, Envelope { connection, time, .. }: Envelope) {
        if !self.is_full() {
            self.connections.entry(connection).or_default().opened.get_or_insert(time);
        }
    }

    /// Takes a segment before its messages. No decoder follows a body without a length.
    pub(super) fn on_bytes(&mut self, envelope: Envelope, number: u32, bytes: &[u8], is_in_transaction: bool) {
        let Envelope { is_of_client, time, .. } = envelope;
        if self.is_full() {
            return;
        }
        let connection = self.connections.entry(envelope.connection).or_default();
        let side = &mut connection.sides[usize::from(!is_of_client)];
        if number <= side.last_segment {
            return;
        }
        side.last_segment = number;
        side.began.get_or_insert(time);
        if !is_of_client {
            connection.transaction = is_in_transaction.then_some(envelope.receiver);
        }
        let last = connection.waiting.back().copied().or(connection.answered).map(|it| &mut self.calls[it]);
        let (kept, len_max) = match last {
            Some(call) if call.protocol != Protocol::Http => return,
            _ if is_of_client => (&mut side.bytes, MESSAGE_MAX),
            Some(Call { end: Some(end), .. }) => (&mut end.bytes, RESPONSE_MAX),
            _ => (&mut side.bytes, RESPONSE_MAX),
        };
        let more = &bytes[..bytes.len().min(len_max - kept.len())];
        if self.bytes < BYTES_MAX {
            kept.extend_from_slice(more);
            self.bytes += more.len();
        }
    }

    /// Takes the session of a server that has just responded.
    pub(super) fn on_session(&mut self, envelope: Envelope, session: &Session) {
        let Some(position) = self.connections.get(&envelope.connection).and_then(|it| it.answered) else { return };
        let call = &mut self.calls[position];
        call.end
            .iter_mut()
            .for_each(|end| (end.account, end.is_of_redis) = (Some(session.account()), !session.is_of_sql()));
        let is_statement = call.purpose != Purpose::Handshake && session.is_of_sql();
        if call.is_of_dependency && (call.may_commit() || is_statement) {
            self.stores.insert(Store::of(envelope.sender, envelope.port, session), Some(session.clone()));
        }
    }

    /// Takes a transaction of SQLite on a file with this name. It counts as a request, which ends with its first write.
    pub(super) fn on_transaction(&mut self, store: Store, connection: u64, file: &str, point: &str, time: Time) {
        let (sender, receiver, position, protocol) = (store.node(), store.node(), self.calls.len(), Protocol::Sqlite);
        let envelope = Envelope { sender, receiver, connection, port: 0, is_of_client: true, protocol, time };
        self.on_request(envelope, file, &format!("a transaction on {file}"), Purpose::Write, [file.to_owned()].into());
        self.connections.remove(&connection);
        if let Some(call) = self.calls.get_mut(position) {
            (call.points[0], call.is_of_dependency) = (Some(point.to_owned()), true);
            self.transactions.insert(sender, position);
            self.stores.insert(store, None);
        }
    }

    pub(super) fn on_disk_write(&mut self, node: NodeId, time: Time) {
        self.last_writes.insert(node, time);
        if let Some(position) = self.transactions.remove(&node) {
            let (calls, status, text) = (self.calls.len(), Some(ResponseStatus::Done), "written".to_owned());
            let end = CallEnd { time, calls, status, text, has_written: true, ..CallEnd::default() };
            self.calls[position].end = Some(end);
        }
    }

    /// Whether later requests are missing.
    pub(super) fn is_full(&self) -> bool {
        self.calls.len() == CALLS_MAX
    }

    /// Takes the first bytes of a request or a response that no decoder knows.
    pub(super) fn on_undecoded(&mut self, envelope: Envelope, name: &str) {
        if envelope.is_of_client {
            return self.on_request(envelope, name, &format!("a request {name}"), Purpose::Other, BTreeSet::new());
        }
        let end = CallEnd { status: Some(ResponseStatus::Done), text: "a response".into(), ..CallEnd::default() };
        while self.end_oldest(envelope, end.clone()).is_some() {}
    }

    /// Takes the point of the last message, and returns its request.
    pub(super) fn on_point(&mut self, passage: &Passage) -> Option<&Call> {
        let (connection, point) = (self.connections.get(&passage.connection?)?, passage.key.text.as_str());
        let is_request = passage.kind == PointKind::Request;
        let position = if is_request { connection.waiting.back().copied() } else { connection.answered }?;
        self.last_at_point.insert(content_hash(point), position);
        let call = &mut self.calls[position];
        // A further message of the server has a point too.
        if let own @ None = &mut call.points[usize::from(!is_request)] {
            *own = Some(point.to_owned());
            call.is_of_dependency |= passage.is_of_dependency;
        }
        if is_request {
            // Without a decoder, only the point knows what the sender is doing.
            call.purpose = passage.purpose;
            call.ordinal = (call.is_of_dependency || call.caller.is_client()).then_some(self.next_ordinal);
            self.next_ordinal += usize::from(call.ordinal.is_some());
        }
        Some(call)
    }

    /// Takes a FIN or a reset.
    pub(super) fn on_close(&mut self, envelope: Envelope, is_reset: bool) {
        let Some(connection) = self.connections.get_mut(&envelope.connection) else { return };
        connection.transaction = None;
        connection.has_client_left |= envelope.is_of_client;
        if let Some(last) = connection.waiting.back().copied().or(connection.answered) {
            // A NAT that has forgotten the connection sends a reset in the name of the caller.
            self.calls[last].is_last |= envelope.is_of_client && !is_reset;
        }
        if !connection.has_client_left {
            while self.end_oldest(envelope, CallEnd::default()).is_some() {}
        }
    }

    /// Takes the reset of a fault.
    pub(super) fn on_reset(&mut self, connection: u64) {
        if let Some(connection) = self.connections.get_mut(&connection) {
            (connection.transaction, connection.has_client_left) = (None, true);
        }
    }

    pub(super) fn take_sample(&mut self, node: NodeId, time: Time) {
        let transactions = self.connections.values().filter(|it| it.transaction == Some(node)).count() as u32;
        self.samples.push(Sample { time, sockets: self.counts.0, threads: self.counts.1, transactions });
    }

    fn on_request(&mut self, envelope: Envelope, name: &str, text: &str, purpose: Purpose, objects: BTreeSet<String>) {
        let Envelope { sender: caller, receiver: callee, connection, port, protocol, time, .. } = envelope;
        if self.is_full() {
            self.connections.remove(&connection);
            return;
        }
        let open = self.connections.entry(connection).or_default();
        open.waiting.push_back(self.calls.len());
        let (began, mut bytes) = (open.sides[0].began.take().unwrap_or(time), std::mem::take(&mut open.sides[0].bytes));
        if protocol != Protocol::Http || bytes.len() == MESSAGE_MAX || self.bytes >= BYTES_MAX {
            bytes = Vec::new();
        }
        let (name, text, is_of_dependency, points) = (name.to_owned(), text.to_owned(), false, [None, None]);
        self.calls.push(Call {
            caller,
            callee,
            connection,
            port,
            name,
            text,
            objects,
            protocol,
            purpose,
            connected: open.opened.take(),
            began,
            time,
            bytes,
            tests: self.tests,
            is_of_dependency,
            ordinal: None,
            points,
            is_last: false,
            end: None,
        });
    }

    fn end_oldest(&mut self, envelope: Envelope, end: CallEnd) -> Option<&mut Call> {
        let connection = self.connections.get_mut(&envelope.connection)?;
        let position = connection.waiting.pop_front()?;
        connection.answered = Some(position);
        let (calls, call) = (self.calls.len(), &self.calls[position]);
        let has_written = self.last_writes.get(&call.callee).is_some_and(|time| *time > call.time);
        let bytes = Some(std::mem::take(&mut connection.sides[1].bytes)).filter(|_| call.protocol == Protocol::Http);
        let (time, bytes, is_in_transaction) =
            (envelope.time, bytes.unwrap_or_default(), connection.transaction.is_some());
        self.calls[position].end = Some(CallEnd { time, calls, bytes, has_written, is_in_transaction, ..end });
        Some(&mut self.calls[position])
    }
}

impl Store {
    pub(super) fn of(node: NodeId, port: u16, session: &Session) -> Store {
        Store::Server { node, port, account: session.account() }
    }

    pub fn node(&self) -> NodeId {
        let (Store::Server { node, .. } | Store::File { node, .. }) = self;
        *node
    }

    /// Whether a request may have gone to it.
    pub fn serves(&self, call: &Call) -> bool {
        self.node() == call.callee
            && match self {
                Store::Server { port, account, .. } => {
                    *port == call.port && call.end.as_ref().and_then(|end| end.account).is_none_or(|it| it == *account)
                }
                Store::File { .. } => call.protocol == Protocol::Sqlite,
            }
    }
}

impl Call {
    /// Returns the status of its HTTP response.
    pub fn status(&self) -> Option<u16> {
        if let Some(ResponseStatus::Http(status)) = self.end.as_ref()?.status { Some(status) } else { None }
    }

    /// Returns the name of its point, which is the same wherever its service sends such a request.
    pub fn point(&self) -> &str {
        self.points[0].as_deref().unwrap_or_default()
    }

    /// Whether its server has sent a response.
    pub fn is_answered(&self) -> bool {
        self.points[1].is_some()
    }

    pub fn has_succeeded(&self) -> bool {
        matches!(self.end.as_ref().and_then(|end| end.status), Some(ResponseStatus::Done | ResponseStatus::Http(..400)))
    }

    /// Whether it may have changed data for good. A `SELECT` can call a function that writes, but a commit shows in the server's files.
    pub fn may_commit(&self) -> bool {
        match (self.protocol, self.purpose, &self.end) {
            (Protocol::Undecoded, ..) => true,
            (_, Purpose::Handshake, _) => false,
            (Protocol::Database, purpose, Some(end)) => {
                end.has_written || (purpose == Purpose::Write && !end.is_in_transaction)
            }
            (_, purpose, _) => purpose == Purpose::Write,
        }
    }

    pub fn writes(&self) -> &[Write] {
        self.end.as_ref().map_or(&[], |end| &end.writes)
    }
}
