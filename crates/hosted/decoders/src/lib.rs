//! Turns the bytes of a TCP connection into requests and responses. It only observes, and its result does not depend on how TCP splits the bytes.
//!
//! **Use `squall-async`, not this crate.** It has no stable interface.
//!
//! A further protocol takes a file, and a line in `PROTOCOLS`.
//!
//! # Map
//!
//! | module | holds |
//! |---|---|
//! | here | the conversation on one connection |
//! | `framer` | cuts a stream into the parts that a protocol asks for |
//! | `http`, `resp`, `postgres`, `mysql` | one protocol each |
//! | `mysql_wire`, `mysql_response` | the packets of MySQL, and their order in a response |
//! | `resp_refusal` | the commands that Redis refuses in each of its states |
//! | `http_parts` | the headers and the body of a recorded message |
//! | `write`, `commits` | the name of a write, and the response of SQL that commits it |
//! | `session` | what a reader of a store must know about a connection |
//! | `stand_in` | the bytes by which a dependency fails a request |
//! | `sql`, `batch` | the name of a statement, and that of a request with several |
//! | `text` | bytes for a reader, and names without their data |
//! | `tests` | whole conversations, split in each way |

#![expect(missing_docs, reason = "only other crates of Squall use these names")]

mod batch;
mod commits;
mod framer;
mod http;
mod http_parts;
mod mysql;
mod mysql_response;
pub mod mysql_wire;
mod postgres;
mod resp;
mod resp_refusal;
mod session;
mod sql;
mod stand_in;
#[cfg(test)]
mod tests;
mod text;
mod write;

use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

use sim::DependencyFaults;
use sim::sweep::Purpose;

use self::framer::{ExpectedFrame, Framer};
pub use self::http_parts::{body, header};
pub use self::resp_refusal::Script;
pub use self::session::Session;
pub use self::stand_in::InjectedBytes;
pub use self::text::{masked, wording};
pub use self::write::Write;

/// Returns its decoder if the first bytes on this port are those of a protocol. More bytes must not change a yes.
type ProtocolDetector = fn(&[u8], u16) -> Option<Box<dyn ProtocolDecoder>>;

/// Each with the side that speaks first. One that needs fewer bytes comes first. Otherwise the split of the first bytes could select the protocol.
const PROTOCOLS: [(Side, ProtocolDetector); 4] = [
    (Side::Client, resp::recognise),
    (Side::Client, http::recognise),
    (Side::Client, postgres::recognise),
    (Side::Server, mysql::recognise),
];

/// Each protocol shows within this many bytes.
const START_MAX: usize = 16;

/// The requests of a pipeline that can wait for their responses.
const PENDING_MAX: usize = 4_096;

/// The tables or the keys of one request that are kept.
const OBJECTS_MAX: usize = 32;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Side {
    /// The side that has opened the connection.
    Client,
    Server,
}

/// Something that one side has completed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct DecodedMessage {
    pub role: MessageKind,
    /// One line for a reader, such as `POST /accounts/17` or `201 Created`.
    pub text: String,
    /// For a response: what its request has committed.
    pub writes: Vec<Write>,
    /// For a request to a database: the tables or the keys that it names. A view or a function can use others.
    pub objects: BTreeSet<String>,
    /// For a request to Redis: the script that it runs or loads.
    pub script: Option<Script>,
    /// For a request to Redis: the shortest time to live that it gives a key.
    pub expiry: Option<Duration>,
}

/// A name is a request in its context, without its data, such as `POST /accounts/#`. It has no quotes.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum MessageKind {
    /// A query is the work of an application on a database. A login, a ping and replication are none.
    Request { name: String, purpose: Purpose, is_query: bool },
    /// A response has the name and the purpose of its request.
    Response { name: String, purpose: Purpose, status: ResponseStatus },
    /// An error after which the server ends the connection. Its client need not wait for that.
    Fatal,
    /// A body, or a message that nobody has asked for.
    Data,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ResponseStatus {
    Http(u16),
    /// A database has only these two.
    Done,
    Error,
}

/// The state of one connection in one protocol.
trait ProtocolDecoder: Send + Sync {
    fn expects(&self, side: Side) -> ExpectedFrame;

    /// Takes the part that it expects. Returns none if it cannot follow the connection any further.
    fn take(&mut self, side: Side, part: &[u8], messages: &mut Vec<DecodedMessage>) -> Option<()>;

    /// Whether a request waits for its response.
    fn owes_response(&self) -> bool;

    /// Whether the next bytes of the client begin a request that depends on no earlier one.
    fn is_idle(&self) -> bool;

    /// Returns what the real server or a usual proxy could do in place of delivering the segment that it has just taken.
    fn faults(&self, heard: &DecodedSegment<'_>) -> DependencyFaults;

    /// Whether it can follow a write that begins with these bytes.
    fn will_decode(&self, _side: Side, _head: &[u8]) -> bool {
        true
    }

    fn session(&self) -> Option<Session> {
        None
    }

    /// Whether a response has been counted, and its body has not ended.
    fn is_within_response(&self) -> bool {
        false
    }

    fn is_http(&self) -> bool {
        false
    }

    /// Whether the last message has been HTTP's `HEAD`, or the response to it.
    fn is_at_head(&self) -> bool {
        false
    }

    /// Whether the server has last said that a transaction is open.
    fn is_in_transaction(&self) -> bool {
        false
    }
}

/// One segment.
struct DecodedSegment<'a> {
    side: Side,
    bytes: &'a [u8],
    messages: &'a [DecodedMessage],
    /// Whether it begins on an idle connection, and ends with a message.
    is_whole: bool,
}

/// The requests that wait for their responses, the oldest first.
struct PendingRequests<T>(VecDeque<T>);

/// Follows both directions of a connection.
pub struct ConnectionDecoder {
    port: u16,
    state: DecoderState,
    /// The faults that are possible at the last bytes.
    pub faults: DependencyFaults,
}

enum DecoderState {
    Unused,
    /// The side that has spoken first, and its bytes.
    Starting(Side, Vec<u8>),
    Decoding(Box<dyn ProtocolDecoder>, [Framer; 2]),
    /// An unknown protocol, TLS, an upgrade, or a message beyond the limits.
    Opaque,
}

impl ConnectionDecoder {
    pub fn new(port: u16) -> ConnectionDecoder {
        ConnectionDecoder { port, state: DecoderState::Unused, faults: DependencyFaults::NONE }
    }

    /// Takes the next bytes of one side, and returns the messages that they complete.
    pub fn hear(&mut self, side: Side, bytes: &[u8]) -> Vec<DecodedMessage> {
        let (was_idle, mut rest, mut start) = (self.is_idle(), bytes, Vec::new());
        if matches!(self.state, DecoderState::Unused) && !bytes.is_empty() {
            self.state = DecoderState::Starting(side, Vec::new());
        }
        match &mut self.state {
            DecoderState::Starting(speaker, _) if side != *speaker => self.state = DecoderState::Opaque,
            DecoderState::Starting(_, first) => {
                first.extend_from_slice(rest.split_off(..rest.len().min(START_MAX - first.len())).unwrap_or_default());
                match PROTOCOLS
                    .iter()
                    .filter(|(speaker, _)| *speaker == side)
                    .find_map(|(_, recognise)| recognise(first, self.port))
                {
                    Some(protocol) => {
                        start = std::mem::take(first);
                        self.state = DecoderState::Decoding(protocol, Default::default());
                    }
                    None if first.len() == START_MAX => self.state = DecoderState::Opaque,
                    None => {}
                }
            }
            DecoderState::Unused | DecoderState::Decoding(..) | DecoderState::Opaque => {}
        }
        self.faults = DependencyFaults::NONE;
        let DecoderState::Decoding(protocol, framers) = &mut self.state else { return Vec::new() };
        let (framer, mut messages) = (&mut framers[side as usize], Vec::new());
        let is_followed =
            [&start, rest].iter().all(|it| framer.feed(it, side, &mut **protocol, &mut messages).is_some());
        let is_whole = was_idle && is_followed && framer.is_empty();
        if !messages.is_empty() {
            self.faults = protocol.faults(&DecodedSegment { side, bytes, messages: &messages, is_whole });
        }
        if !is_followed {
            self.state = DecoderState::Opaque;
        }
        messages
    }

    pub fn is_idle(&self) -> bool {
        match &self.state {
            DecoderState::Unused => true,
            DecoderState::Decoding(protocol, framers) => protocol.is_idle() && framers.iter().all(Framer::is_empty),
            DecoderState::Starting(..) | DecoderState::Opaque => false,
        }
    }

    pub fn is_decoded(&self) -> bool {
        matches!(self.state, DecoderState::Decoding(..))
    }

    /// Whether it will decode a write that begins with these bytes. Only the first write of each side is in doubt.
    pub fn will_decode(&self, side: Side, head: &[u8]) -> bool {
        match &self.state {
            DecoderState::Starting(speaker, _) if side != *speaker => false,
            DecoderState::Unused | DecoderState::Starting(..) => {
                let mut trial = ConnectionDecoder::new(self.port);
                trial.hear(side, head);
                trial.is_decoded()
            }
            DecoderState::Decoding(protocol, _) => protocol.will_decode(side, head),
            DecoderState::Opaque => false,
        }
    }

    /// Returns how to read the data of its server. A connection of SQL must be ready for the reader's own queries.
    pub fn session(&self) -> Option<Session> {
        let DecoderState::Decoding(protocol, framers) = &self.state else { return None };
        let is_between_messages = framers.iter().all(Framer::is_empty);
        protocol.session().filter(|session| is_between_messages || matches!(session, Session::Redis { .. }))
    }

    pub fn is_within_response(&self) -> bool {
        matches!(&self.state, DecoderState::Decoding(protocol, _) if protocol.is_within_response())
    }

    pub fn is_http(&self) -> bool {
        matches!(&self.state, DecoderState::Decoding(protocol, _) if protocol.is_http())
    }

    pub fn is_at_head(&self) -> bool {
        matches!(&self.state, DecoderState::Decoding(protocol, _) if protocol.is_at_head())
    }

    pub fn is_in_transaction(&self) -> bool {
        matches!(&self.state, DecoderState::Decoding(protocol, _) if protocol.is_in_transaction())
    }

    pub fn owes_response(&self) -> bool {
        matches!(&self.state, DecoderState::Decoding(protocol, _) if protocol.owes_response())
    }
}

impl DecodedMessage {
    fn new(role: MessageKind, text: String) -> DecodedMessage {
        DecodedMessage { role, text, writes: Vec::new(), objects: BTreeSet::new(), script: None, expiry: None }
    }

    fn request(name: &str, purpose: Purpose, is_query: bool, text: String) -> DecodedMessage {
        DecodedMessage::new(MessageKind::Request { name: name.to_owned(), purpose, is_query }, text)
    }

    fn of_sql(name: &str, purpose: Purpose, text: String) -> DecodedMessage {
        let is_query = ["SELECT", "INSERT", "UPDATE", "DELETE", "WITH"].iter().any(|verb| name.contains(verb));
        DecodedMessage::request(name, purpose, is_query || name.starts_with("REPLACE "), text)
    }

    fn response(name: String, purpose: Purpose, status: ResponseStatus, text: String) -> DecodedMessage {
        DecodedMessage::new(MessageKind::Response { name, purpose, status }, text)
    }

    fn data(text: String) -> DecodedMessage {
        DecodedMessage::new(MessageKind::Data, text)
    }
}

impl<T> Default for PendingRequests<T> {
    fn default() -> PendingRequests<T> {
        PendingRequests(VecDeque::new())
    }
}

impl<T> PendingRequests<T> {
    /// Returns none if too many wait.
    fn push(&mut self, request: T) -> Option<()> {
        (self.0.len() < PENDING_MAX).then(|| self.0.push_back(request))
    }
}
