//! The requests of all programs after the warm-up, with their responses and their writes. Only a run that watches its points has one.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Mutex, MutexGuard, PoisonError};

use decoders::{DecodedMessage, MessageKind, ResponseStatus, Write};
use sim::sweep::{Passage, PointKind, Purpose};
use sim::{NodeId, Time, content_hash};

/// A fault after this many requests is not judged.
const CALLS_MAX: usize = 100_000;

const RESPONSE_MAX: usize = 16 << 10;

/// A constant that receives the transcript of its run.
#[derive(Default)]
pub struct SharedTranscript(Mutex<Transcript>);

/// A constant with the requests that only prepare tests, as a migration does: the point of each, by its [ordinal](Call::ordinal).
pub struct SetupRequests(pub BTreeMap<usize, String>);

#[derive(Default)]
pub struct Transcript {
    /// In the order in which they were sent.
    pub calls: Vec<Call>,
    /// The last time at which the program of each client has printed something, or has exited.
    pub last_signs: BTreeMap<NodeId, Time>,
    /// The number of tests of a suite that have a result.
    pub tests: usize,
    /// What an experiment has counted.
    pub samples: Vec<Sample>,
    /// The positions of the requests that it has sent.
    pub resent: Vec<usize>,
    /// Whether it has taken all its steps, and no request is missing.
    pub is_complete: bool,
    connections: BTreeMap<u64, OpenConnection>,
    next_ordinal: usize,
    /// The position of the request with the last message at each point, by the hash of its name.
    last_at_point: BTreeMap<u64, usize>,
    /// The last numbers of sockets and threads of the node that it counts.
    pub(super) counts: (u32, u32),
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
    pub protocol: Protocol,
    pub purpose: Purpose,
    pub time: Time,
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
    /// Redis or PostgreSQL.
    Database,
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
    /// The first bytes of an HTTP response from the last segment of its head on, and the number of all.
    pub bytes: Vec<u8>,
    pub len: usize,
    pub writes: Vec<Write>,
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
    /// The positions of its requests without a response, and that of the last one with a response.
    waiting: VecDeque<usize>,
    answered: Option<usize>,
    /// The caller, while it has a transaction open.
    transaction: Option<NodeId>,
    /// The number of the server's last segment.
    last_segment: u32,
    /// A server that closes after its client has not given up by itself.
    has_client_left: bool,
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

    pub(super) fn on_message(&mut self, envelope: Envelope, message: &DecodedMessage) {
        let DecodedMessage { role, text, writes } = message;
        let end = |status| CallEnd { status: Some(status), text: text.clone(), ..CallEnd::default() };
        match role {
            MessageKind::Request { name, purpose, .. } => self.on_request(envelope, name, text, *purpose),
            MessageKind::Response { name, status, .. } => {
                // A flush of PostgreSQL is a request without a response of its own.
                while let Some(call) = self.end_oldest(envelope, end(*status)) {
                    if call.name == *name {
                        return call.end.iter_mut().for_each(|end| end.writes.clone_from(writes));
                    }
                }
            }
            MessageKind::Fatal => _ = self.end_oldest(envelope, end(ResponseStatus::Error)),
            MessageKind::Data => {}
        }
    }

    /// Takes a segment of a server, after its messages. No decoder follows a body without a length.
    pub(super) fn on_bytes(&mut self, envelope: Envelope, number: u32, bytes: &[u8], is_in_transaction: bool) {
        let Some(connection) = self.connections.get_mut(&envelope.connection).filter(|it| number > it.last_segment)
        else {
            return;
        };
        (connection.last_segment, connection.transaction) = (number, is_in_transaction.then_some(envelope.receiver));
        let answered = connection.answered.filter(|_| connection.waiting.is_empty()).map(|it| &mut self.calls[it]);
        if let Some(end) = answered.filter(|call| call.protocol == Protocol::Http).and_then(|call| call.end.as_mut()) {
            end.bytes.extend(bytes.iter().take(RESPONSE_MAX - end.bytes.len()));
            end.len += bytes.len();
        }
    }

    /// Whether later requests are missing.
    pub(super) fn is_full(&self) -> bool {
        self.calls.len() == CALLS_MAX
    }

    /// Takes the first bytes of a request or a response that no decoder knows.
    pub(super) fn on_undecoded(&mut self, envelope: Envelope, name: &str) {
        if envelope.is_of_client {
            return self.on_request(envelope, name, &format!("a request {name}"), Purpose::Other);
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

    fn on_request(&mut self, envelope: Envelope, name: &str, text: &str, purpose: Purpose) {
        let Envelope { sender: caller, receiver: callee, connection, port, protocol, time, .. } = envelope;
        if self.is_full() {
            self.connections.remove(&connection);
            return;
        }
        self.connections.entry(connection).or_default().waiting.push_back(self.calls.len());
        let (name, text, is_of_dependency, points) = (name.to_owned(), text.to_owned(), false, [None, None]);
        self.calls.push(Call {
            caller,
            callee,
            connection,
            port,
            name,
            text,
            protocol,
            purpose,
            time,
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
        self.calls[position].end = Some(CallEnd { time: envelope.time, calls: self.calls.len(), ..end });
        Some(&mut self.calls[position])
    }
}

impl CallEnd {
    /// Returns the beginning of the body of an HTTP response, and the number of its further bytes.
    pub fn body(&self) -> (&[u8], usize) {
        let start = self.bytes.windows(4).position(|it| it == b"\r\n\r\n").map_or(0, |at| at + 4);
        (&self.bytes[start..], self.len - self.bytes.len())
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

    pub fn writes(&self) -> &[Write] {
        self.end.as_ref().map_or(&[], |end| &end.writes)
    }
}
