//! Turns the bytes of a TCP connection into requests and responses. It only observes, and its result does not depend on how TCP splits the bytes.
//!
//! A further protocol takes a file, and a line in [`PROTOCOLS`].
//!
//! | module | holds |
//! |---|---|
//! | here | the conversation on one connection |
//! | `framer` | cuts a stream into the parts that a protocol asks for |
//! | `http`, `resp`, `postgres` | one protocol each |
//! | `stand_in` | the bytes by which a dependency fails a request |
//! | `sql` | the name of a statement |
//! | `text` | bytes for a reader, and names without their data |

mod framer;
mod http;
mod postgres;
mod resp;
mod sql;
mod stand_in;
#[cfg(test)]
mod tests;
mod text;

use std::collections::VecDeque;

use sim::internal::model::DependencyFaults;
use sim::internal::sweep::Purpose;

use self::framer::{Framer, Part};
pub use self::stand_in::Replacement;

/// Returns its decoder if the first bytes of a client on this port are those of a protocol. More bytes must not change a yes.
type Recognise = fn(&[u8], u16) -> Option<Box<dyn Protocol>>;

/// One that needs fewer bytes comes first. Otherwise the split of the first bytes could select the protocol.
const PROTOCOLS: [Recognise; 3] = [resp::recognise, http::recognise, postgres::recognise];

/// Each protocol shows within this many bytes.
const START_MAX: usize = 16;

/// The requests of a pipeline that can wait for their responses.
const PENDING_MAX: usize = 4_096;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Side {
    /// The side that has opened the connection.
    Client,
    Server,
}

/// Something that one side has completed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Message {
    pub role: Role,
    /// One line for a reader, such as `POST /accounts/17` or `201 Created`.
    pub text: String,
}

/// A name is a request in its context, without its data, such as `POST /accounts/#`. It has no quotes.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Role {
    /// A query is the work of an application on a database. A login, a ping and replication are none.
    Request { name: String, purpose: Purpose, is_query: bool },
    /// A response has the name and the purpose of its request.
    Response { name: String, purpose: Purpose, status: Status },
    /// A body, or a message that nobody has asked for.
    Data,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Status {
    Http(u16),
    /// A database has only these two.
    Done,
    Error,
}

/// The state of one connection in one protocol.
trait Protocol: Send + Sync {
    fn expects(&self, side: Side) -> Part;

    /// Takes the part that it expects. Returns none if it cannot follow the connection any further.
    fn take(&mut self, side: Side, part: &[u8], messages: &mut Vec<Message>) -> Option<()>;

    /// Whether a request waits for its response.
    fn owes_response(&self) -> bool;

    /// Whether the next bytes of the client begin a request that depends on no earlier one.
    fn is_idle(&self) -> bool;

    /// Returns what the real server or a usual proxy could do in place of delivering the segment that it has just taken.
    fn faults(&self, heard: &Heard<'_>) -> DependencyFaults;

    /// Whether a response has been counted, and its body has not ended.
    fn is_within_response(&self) -> bool {
        false
    }
}

/// One segment.
struct Heard<'a> {
    side: Side,
    bytes: &'a [u8],
    messages: &'a [Message],
    /// Whether it begins on an idle connection, and ends with a message.
    is_whole: bool,
}

/// The requests that wait for their responses, the oldest first.
struct Pending<T>(VecDeque<T>);

/// Follows both directions of a connection.
pub struct Conversation {
    port: u16,
    state: State,
    /// The faults that are possible at the last bytes.
    pub faults: DependencyFaults,
}

enum State {
    /// The first bytes of the client.
    Starting(Vec<u8>),
    Decoding(Box<dyn Protocol>, [Framer; 2]),
    /// An unknown protocol, TLS, an upgrade, or a message beyond the limits.
    Opaque,
}

impl Conversation {
    pub fn new(port: u16) -> Conversation {
        Conversation { port, state: State::Starting(Vec::new()), faults: DependencyFaults::NONE }
    }

    /// Takes the next bytes of one side, and returns the messages that they complete.
    pub fn hear(&mut self, side: Side, bytes: &[u8]) -> Vec<Message> {
        let (was_idle, mut rest, mut start) = (self.is_idle(), bytes, Vec::new());
        match &mut self.state {
            State::Starting(_) if side == Side::Server => self.state = State::Opaque,
            State::Starting(first) => {
                first.extend_from_slice(rest.split_off(..rest.len().min(START_MAX - first.len())).unwrap_or_default());
                match PROTOCOLS.iter().find_map(|recognise| recognise(first, self.port)) {
                    Some(protocol) => {
                        start = std::mem::take(first);
                        self.state = State::Decoding(protocol, Default::default());
                    }
                    None if first.len() == START_MAX => self.state = State::Opaque,
                    None => {}
                }
            }
            State::Decoding(..) | State::Opaque => {}
        }
        self.faults = DependencyFaults::NONE;
        let State::Decoding(protocol, framers) = &mut self.state else { return Vec::new() };
        let (framer, mut messages) = (&mut framers[side as usize], Vec::new());
        let is_followed =
            [&start, rest].iter().all(|it| framer.feed(it, side, &mut **protocol, &mut messages).is_some());
        let is_whole = was_idle && is_followed && framer.is_empty();
        if !messages.is_empty() {
            self.faults = protocol.faults(&Heard { side, bytes, messages: &messages, is_whole });
        }
        if !is_followed {
            self.state = State::Opaque;
        }
        messages
    }

    pub fn is_idle(&self) -> bool {
        match &self.state {
            State::Starting(first) => first.is_empty(),
            State::Decoding(protocol, framers) => protocol.is_idle() && framers.iter().all(Framer::is_empty),
            State::Opaque => false,
        }
    }

    pub fn is_decoded(&self) -> bool {
        matches!(self.state, State::Decoding(..))
    }

    /// Whether it will decode a write that begins with these bytes. Only the first write of a client is in doubt.
    pub fn will_decode(&self, side: Side, head: &[u8]) -> bool {
        let State::Starting(_) = self.state else { return self.is_decoded() };
        let mut trial = Conversation::new(self.port);
        trial.hear(side, head);
        trial.is_decoded()
    }

    pub fn is_within_response(&self) -> bool {
        matches!(&self.state, State::Decoding(protocol, _) if protocol.is_within_response())
    }

    pub fn owes_response(&self) -> bool {
        matches!(&self.state, State::Decoding(protocol, _) if protocol.owes_response())
    }
}

impl Message {
    fn request(name: &str, purpose: Purpose, is_query: bool, text: String) -> Message {
        Message { role: Role::Request { name: name.to_owned(), purpose, is_query }, text }
    }

    fn response(name: String, purpose: Purpose, status: Status, text: String) -> Message {
        Message { role: Role::Response { name, purpose, status }, text }
    }

    fn data(text: String) -> Message {
        Message { role: Role::Data, text }
    }
}

impl<T> Default for Pending<T> {
    fn default() -> Pending<T> {
        Pending(VecDeque::new())
    }
}

impl<T> Pending<T> {
    /// Returns none if too many wait.
    fn push(&mut self, request: T) -> Option<()> {
        (self.0.len() < PENDING_MAX).then(|| self.0.push_back(request))
    }
}
