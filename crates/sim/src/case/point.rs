//! Fault points: the moments of a run at which a program does something that a fault can interrupt.
//!
//! Few of them differ. Each has a *key* in plain words, such as ``db's sync of `#.snap` ``, and moments with the same key count as one point.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::case::model::DependencyFaults;
use crate::case::parts::FaultKinds;
use crate::case::shape::Shape;
use crate::vocabulary::{NodeId, Time};

/// The key with which a plan item waits for any point on a connection.
pub(crate) const ANY_MESSAGE: &str = "any request or answer";

/// The key with which an item waits for a new connection of a client. The server has granted it no lock and no transaction yet.
pub(crate) const FIRST_REQUEST: &str = "a client's first request on a connection";

/// The name with which an item waits for any request of a client.
pub(crate) const REQUEST_OF_CLIENT: &str = "a client's request …";

/// Stands for the rest of a key.
pub const REST: &str = "…";

/// Begins the name of the background work of a child process.
pub const CHILD_WORK: &str = "a child process";

/// Begins the name of the background work of another thread than the main one.
pub const THREAD_WORK: &str = "a thread";

/// What a program does at a point. It decides which faults can strike there.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum PointKind {
    /// A sync, by its file and the operations before it.
    Sync,
    /// The same sync, by its file and the role of its node. A stall lasts for many operations, so their order does not matter to it.
    Wait,
    /// A write, a truncation, a rename or a removal.
    Change,
    /// The creation of a file or a folder. Its object is the name alone, without the folders in its key.
    Creation,
    /// A message from the side that has opened the connection.
    Request,
    /// A message from the other side.
    Answer,
    /// SQLite begins a transaction that writes. It is the request to a database without a connection.
    Transaction,
    /// A child process or a background thread begins to work.
    Work,
    /// A coverage goal.
    Goal,
    /// A line of output.
    Line,
}

/// The kinds of point that a report counts together.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PointClass {
    /// Operations on files.
    Files,
    /// Requests and answers, and the transactions of SQLite.
    Messages,
    /// The starts of background work.
    Background,
    /// Coverage goals and lines of output.
    Logs,
}

/// What a request is for, by the decoder of its protocol. A fault at an earlier purpose tells more.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Purpose {
    /// The request can change data.
    Write,
    /// Any other request, also one that no decoder knows.
    Other,
    /// The request sets up or checks its connection, as a login or a ping does.
    Handshake,
}

/// The key of a point, with the parts from which its text is made.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct PointKey {
    /// A noun phrase in one line. Stored cases wait for this text, so its wording never changes.
    pub text: String,
    /// The group of the process that passes the point.
    pub group: String,
    /// The file, request, line, goal or background work. A request and its response have the same object, and so have the write and
    /// the sync of a file.
    pub object: String,
}

/// A process is at a point.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Passage {
    /// What it does there.
    pub kind: PointKind,
    /// What all occurrences of the point have in common.
    pub key: PointKey,
    /// The receiver of a message.
    pub peer: Option<NodeId>,
    /// The TCP connection of a message, by a number that both ends know.
    pub connection: Option<u64>,
    /// The group of the receiver, if the message asks it for the sender's data.
    pub queried_group: Option<String>,
    /// Whether the message goes from a node to a node of another group.
    pub is_between_services: bool,
    /// A response has the purpose of its request.
    pub purpose: Purpose,
    /// Whether the message only prepares the tests of a suite, as a migration or a shared fixture does.
    pub is_setup: bool,
    /// Only a binary message without a decoder has one.
    pub shape: Option<Shape>,
    /// Whether the message begins with a record of TLS.
    pub is_encrypted: bool,
    /// Whether an application has opened the connection, to a service outside of its own cluster.
    pub is_of_dependency: bool,
    /// The faults of dependencies that are possible at this message.
    pub faults: DependencyFaults,
    /// Those of them that this server could not send now. Only a plan of the user injects them.
    pub unreal_faults: DependencyFaults,
    /// Where such a fault acts.
    pub place: FaultPlace,
    /// The whole length of the last expiry that the sender of a request has set, unless it is over.
    pub expiry: Option<Duration>,
    /// The nodes in the group of the process, if the point is a message.
    pub replicas: Option<Arc<[NodeId]>>,
}

/// The part of a message that a fault of a dependency replaces.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct FaultPlace {
    /// The number of the segment.
    pub segment: u32,
    /// Whether the request is HTTP's `HEAD`, whose response has no body.
    pub is_of_head: bool,
}

/// What one run has shown of a point.
#[derive(Debug)]
pub struct Sighting {
    /// The text of its key. Binary messages with the same key have further words for their shape.
    pub name: String,
    /// The number of its occurrences.
    pub count: u64,
    /// One of them.
    pub at: Occurrence,
    /// Many of them, in the order of their times. Only the responses to writes and to binary requests have these, and only on request.
    pub spread: Vec<Occurrence>,
}

/// One occurrence of a point in a run.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Occurrence {
    /// What the process does there.
    pub passage: Passage,
    /// That process.
    pub subject: NodeId,
    /// It counts from the origin of the plan.
    pub time: Time,
    /// The occurrence is the `nth` one of its key from this time on.
    pub from: Time,
    /// It counts from 1.
    pub nth: u32,
    /// The faults that the survival budget would allow there, for the subject and for its peer.
    pub allowed: [FaultKinds; 2],
    /// The grace periods of both.
    pub grace_ns: [u64; 2],
    /// The work of the run so far.
    pub work: u64,
    /// The part of that work that the present processes have done. A variant replays no others.
    pub live_work: u64,
}

impl PointKind {
    pub(crate) const COUNT: usize = PointKind::Line as usize + 1;

    /// Returns the class under which a report counts it.
    pub fn class(self) -> PointClass {
        match self {
            PointKind::Sync | PointKind::Wait | PointKind::Change | PointKind::Creation => PointClass::Files,
            PointKind::Request | PointKind::Answer | PointKind::Transaction => PointClass::Messages,
            PointKind::Work => PointClass::Background,
            PointKind::Goal | PointKind::Line => PointClass::Logs,
        }
    }
}

/// Its name in JSON.
impl fmt::Display for PointClass {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            PointClass::Files => "files",
            PointClass::Messages => "messages",
            PointClass::Background => "background",
            PointClass::Logs => "logs",
        })
    }
}

impl Passage {
    /// Describes a point without a peer.
    pub fn new(kind: PointKind, key: PointKey) -> Passage {
        Passage {
            kind,
            key,
            peer: None,
            connection: None,
            queried_group: None,
            is_between_services: false,
            purpose: Purpose::Other,
            is_setup: false,
            shape: None,
            is_encrypted: false,
            is_of_dependency: false,
            faults: DependencyFaults::NONE,
            unreal_faults: DependencyFaults::NONE,
            place: FaultPlace::default(),
            expiry: None,
            replicas: None,
        }
    }

    /// Describes the start of any message on a connection. Fresh seeds count these, and no log has them.
    pub fn any_message() -> Passage {
        Passage::new(PointKind::Request, PointKey { text: ANY_MESSAGE.to_owned(), ..PointKey::default() })
    }

    /// The same for the first request on a connection of a client.
    pub fn first_request() -> Passage {
        Passage::new(PointKind::Request, PointKey { text: FIRST_REQUEST.to_owned(), ..PointKey::default() })
    }

    /// Whether it comes beside the real point of its message.
    pub(crate) fn is_generic(&self) -> bool {
        [ANY_MESSAGE, FIRST_REQUEST].contains(&self.key.text.as_str())
    }

    /// Returns whether this is its key, or its name in the summary of a campaign. That can have a [shape](Sighting::name), or end with [`REST`].
    pub(crate) fn is_named(&self, name: &str) -> bool {
        let start = name.trim_end_matches(['"', '`']).strip_suffix(REST);
        let key = &self.key.text;
        match (name.strip_prefix(key), start) {
            (Some(""), _) => true,
            (Some(rest), _) if let Some((shape, words)) = self.shape.zip(rest.strip_prefix(" (")) => {
                start.is_some() || words.strip_suffix(')').is_some_and(|words| shape.fits(words))
            }
            (_, start) => start.is_some_and(|start| !self.is_generic() && key.starts_with(start)),
        }
    }
}

impl Occurrence {
    /// The kind of its point.
    pub fn kind(&self) -> PointKind {
        self.passage.kind
    }

    /// The text of its point's key.
    pub fn key(&self) -> &str {
        &self.passage.key.text
    }

    /// The [group](PointKey::group) of its point.
    pub fn group(&self) -> &str {
        &self.passage.key.group
    }

    /// The [object](PointKey::object) of its point.
    pub fn object(&self) -> &str {
        &self.passage.key.object
    }

    /// The [group](Passage::queried_group) that it queries.
    pub fn queried_group(&self) -> Option<&str> {
        self.passage.queried_group.as_deref()
    }

    /// Whether its message goes from a node to a node of another group.
    pub fn is_between_services(&self) -> bool {
        self.passage.is_between_services
    }

    /// Whether its message is binary and leaves its cluster, so that different requests may look alike.
    pub fn is_opaque(&self) -> bool {
        self.passage.shape.is_some_and(|shape| !shape.is_only_type())
    }

    /// Whether its message is one of TLS.
    pub fn is_encrypted(&self) -> bool {
        self.passage.is_encrypted
    }

    /// The process that has opened the connection of its message.
    pub fn caller(&self) -> Option<NodeId> {
        if self.kind() == PointKind::Request { Some(self.subject) } else { self.passage.peer }
    }

    /// The process that has accepted that connection.
    pub fn callee(&self) -> Option<NodeId> {
        if self.kind() == PointKind::Request { self.passage.peer } else { Some(self.subject) }
    }

    /// The purpose of its message.
    pub fn purpose(&self) -> Purpose {
        self.passage.purpose
    }

    /// Whether its message is a handshake, or [only prepares tests](Passage::is_setup).
    pub fn is_setup(&self) -> bool {
        self.passage.is_setup || self.passage.purpose == Purpose::Handshake
    }

    /// Whether a client sends or receives its message.
    pub fn concerns_a_client(&self) -> bool {
        self.subject.is_client() || self.passage.peer.is_some_and(NodeId::is_client)
    }
}
