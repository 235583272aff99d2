//! `ring`: the ring core spreads keys over nodes, with one copy of each key. `ring/narrow`: the same with positions of
//! 8 bits, so that many collide.
//!
//! | module | holds |
//! |---|---|
//! | here | the protocol, its vocabulary, and the scenario: knobs, triggers, goals, checks |
//! | `node` | the adapter: messages, writes to disk, facts |
//! | `coordinator` | the decisions of the coordinator |
//! | `store` | the state of a node, and the decisions based on it; no I/O |
//! | `record` | the records of a node's journal |
//! | `scheme` | the positions of tokens and keys |
//! | `client` | the workload of the clients |
//!
//! # The protocol
//!
//! **Roles.** The first node of the case is the *coordinator*, and holds no keys. It decides *epochs*, one after the
//! other. Each epoch changes the membership of one node: the node joins, leaves or gets another weight. All other nodes
//! can be members. The value of a key is its *version*, the number of its writes. A key belongs to the owner of its
//! position.
//!
//! **Epochs.** All nodes learn all epochs in order, by gossip. From time to time, a node tells another one its last
//! known epoch. The other node then sends the missing epochs, or asks for them. A node with a new epoch passes it on to
//! another node at once. The movement plan from one epoch to the next lists the moving ranges, with their old and new
//! owners. Each node follows the last epoch that it knows. Other nodes may know more or fewer epochs.
//!
//! **Preference lists.** Each key has one copy, so no message depends on a preference list. In each epoch, the
//! coordinator still states the lists of some keys, as if it placed replicas. All nodes include these lists in the digest
//! of the epoch.
//!
//! **Ranges.** Each range of a plan moves as a whole. Its epoch and its bounds identify it.
//!
//! 1. Once the old owner knows the epoch, it no longer serves the range.
//! 2. *Offer*: the old owner sends the range with all its keys, and repeats this until it gets a confirmation. If it
//!    still awaits an overlapping range from an earlier epoch, it does not have all keys yet, and waits with the offer.
//! 3. *Accept*: the new owner writes the range and its keys to disk, and confirms them once they are durable. From then
//!    on it serves the range, or offers it to the next owner. It confirms a repeated offer again. It answers an offer
//!    of an unknown epoch with its last known epoch. If it still has to release an overlapping range of an earlier
//!    epoch, it ignores the offer, because the release would remove the accepted keys.
//! 4. *Release*: the old owner deletes the range and its keys.
//!
//! The waits cannot form a cycle, because each is for a movement of an earlier epoch.
//!
//! **Keys.** A node serves a key if it is the owner in its last known epoch and does not await the range of the key.
//! Otherwise it names the owner, or answers that the request is too early. A client follows a few redirects, and then
//! asks any node. It repeats unanswered requests, so one operation may write twice.
//!
//! **Disks.** The state of a node follows from the records of its journal: epoch, write, accept, release. The state in
//! memory is ahead of the disk, so each message waits until the last record is durable. No message then contains
//! anything that a crash can undo. This is stricter than necessary, but simple. Offers need no record, because they
//! follow from epochs, accepts and releases.
//!
//! # Why the properties hold
//!
//! - `agreement`: nodes send an epoch only once it is durable, and a restarted coordinator continues after its last
//!   epoch. Equal members give equal rings, regardless of their history: nodes derive most rings from the previous one,
//!   and build the others from the members.
//! - `preference_lists`: the core returns the distinct nodes clockwise from the key. A change of one node does not move
//!   the tokens of the others.
//! - `monotonicity`, `bounded_movement`: nodes accept only ranges of a plan, and the plans of the core are exact.
//!   Between the offer and the accept, the old owner's keys in the range do not change. It serves none of them, and it
//!   accepts none, because a later movement into this range waits for the release.
//! - `single_owner`: consider one position. Its owner in epoch e *has* it from the accept on. If the same node already
//!   had it in epoch e − 1, it has it in epoch e from the moment when it learns of e. This ends when the node learns of
//!   the next epoch that moves the position. The accept of that movement needs an offer, and the offer leaves only once
//!   this knowledge is durable. So the periods of two owners never overlap, and a node serves a position only while it
//!   has it.
//! - `no_key_lost`: the old owner releases a range only after the new owner has made all its keys durable.
//! - `liveness`: consider a movement of the earliest epoch with unreleased ranges. It waits only until its two nodes
//!   know that epoch and exchange messages.

mod client;
mod coordinator;
mod node;
mod record;
mod scheme;
mod store;

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use campaign::Builder;
use oracle::ring::{self as judged, Access, Answered, Partitioned, RingFact, Spread};
use ring::{KeyRange, Scheme};
use sim::{AllReturn, Checks, NodeId, Payload, Protocol, content_hash};

pub use client::Client;
pub use node::Node;
pub use scheme::{Narrow, Wide};

/// The vocabulary of nodes and clients.
pub struct Keys;

impl Protocol for Keys {
    type Message = Message;
    type Fact = RingFact;
    type Operation = Request;
    type Reply = Answered;
}

impl Partitioned for Keys {
    fn ring_fact(fact: &RingFact) -> Option<&RingFact> {
        Some(fact)
    }

    fn asked(request: &Request) -> u64 {
        request.key
    }

    fn answered(reply: &Answered) -> Answered {
        *reply
    }
}

/// A client's request.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct Request {
    /// Whether the request reads or writes the key.
    pub access: Access,
    /// The key.
    pub key: u64,
}

/// Formats the request for traces, such as `write key 7`.
impl fmt::Debug for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let access = if self.access == Access::Write { "write" } else { "read" };
        write!(f, "{access} key {}", self.key)
    }
}

/// A member of the ring.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub struct Member {
    /// The node.
    pub node: NodeId,
    /// The number of its virtual nodes.
    pub vnodes: u32,
}

/// All members of an epoch, in ascending order.
pub type Members = Arc<[Member]>;

/// Keys and their versions.
pub type Versions = Arc<[(u64, u64)]>;

/// The movement of a range.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub struct Transfer {
    /// The epoch of the movement.
    pub epoch: u64,
    /// The moved positions.
    pub range: KeyRange,
    /// The owner in the epoch before.
    pub from: NodeId,
    /// The owner in this epoch.
    pub to: NodeId,
}

/// A message between processes.
#[derive(Clone, Hash)]
pub enum Message {
    /// The number of epochs known to the sender.
    Gossip {
        /// The last known epoch.
        known: u64,
    },
    /// Epochs, for a node that may lack them.
    Epochs {
        /// The number of the first one.
        first: u64,
        /// Their members, one list for each epoch.
        epochs: Vec<Members>,
    },
    /// A range for its new owner.
    Offer {
        /// The movement.
        transfer: Transfer,
        /// All keys in the range.
        versions: Versions,
    },
    /// The sender has the range on disk.
    Accepted(Transfer),
    /// A client's request.
    Ask {
        /// The ordinal of the client's operation. The answer repeats it.
        ordinal: u32,
        /// The request.
        request: Request,
    },
    /// The answer to a client.
    Answer {
        /// The ordinal of the client's operation.
        ordinal: u32,
        /// The result.
        answer: Answer,
    },
}

/// Formats the message for traces, such as `offers (…, …] of epoch 3 with 2 keys`.
impl fmt::Debug for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Message::Gossip { known } => write!(f, "knows {known} epochs"),
            Message::Epochs { first, epochs } => write!(f, "tells {} epochs from {first} on", epochs.len()),
            Message::Offer { transfer: Transfer { epoch, range, .. }, versions } => {
                write!(f, "offers {range} of epoch {epoch} with {} keys", versions.len())
            }
            Message::Accepted(Transfer { epoch, range, .. }) => write!(f, "accepted {range} of epoch {epoch}"),
            Message::Ask { ordinal, request } => write!(f, "asks for its operation {ordinal}: {request:?}"),
            Message::Answer { ordinal, answer: Answer::Done { version } } => {
                write!(f, "operation {ordinal} is done at version {version}")
            }
            Message::Answer { ordinal, answer: Answer::Elsewhere { owner: Some(owner) } } => {
                write!(f, "operation {ordinal} is for {owner}")
            }
            Message::Answer { ordinal, answer: Answer::Elsewhere { owner: None } } => {
                write!(f, "operation {ordinal} is for nobody that is known")
            }
            Message::Answer { ordinal, answer: Answer::NotYet } => write!(f, "operation {ordinal} is too early"),
        }
    }
}

/// The result of a client's request.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub enum Answer {
    /// The operation is done.
    Done {
        /// The version read or written.
        version: u64,
    },
    /// Another node owns the key, as far as this node knows.
    Elsewhere {
        /// The owner. `None` if this node knows no epoch.
        owner: Option<NodeId>,
    },
    /// The key is on its way to this node.
    NotYet,
}

impl Payload for Message {
    fn tag(&self) -> u64 {
        match self {
            Message::Gossip { known } => content_hash(&("gossip", known)),
            Message::Epochs { first, epochs } => content_hash(&("epochs", first, epochs.len() as u64)),
            Message::Offer { transfer, .. } => content_hash(&("offer", transfer)),
            Message::Accepted(transfer) => content_hash(&("accepted", transfer)),
            Message::Ask { ordinal, .. } => content_hash(&("ask", ordinal)),
            Message::Answer { ordinal, answer } => content_hash(&("answer", ordinal, std::mem::discriminant(answer))),
        }
    }

    fn len(&self) -> u32 {
        const HEADER: usize = 64;
        let payload = match self {
            Message::Epochs { epochs, .. } => epochs.iter().map(|members| size_of_val(&**members)).sum(),
            Message::Offer { versions, .. } => size_of_val(&**versions),
            Message::Gossip { .. } | Message::Accepted(_) | Message::Ask { .. } | Message::Answer { .. } => 0,
        };
        u32::try_from(HEADER + payload).unwrap_or(u32::MAX)
    }
}

/// Returns the scenario `ring`. Its positions have 64 bits, and never collide by chance.
pub fn wide() -> Builder<Node<Wide>, Client, impl Checks<Keys>, AllReturn> {
    scenario("ring", Spread::Uniform)
}

/// Returns the scenario `ring/narrow`, with 256 positions.
pub fn narrow() -> Builder<Node<Narrow>, Client, impl Checks<Keys>, AllReturn> {
    scenario("ring/narrow", Spread::Any)
}

/// The time allowed for progress after the heal. Half of 6 000 runs needed 70 ms, and the slowest 4 s. A client waits
/// up to 2 s before it asks again for a moving key. A range may have to wait for ranges of all earlier epochs, and each
/// of these is offered again after up to 1 s.
const PROGRESS_BOUND: Duration = Duration::from_secs(30);

fn scenario<S>(name: &str, spread: Spread) -> Builder<Node<S>, Client, impl Checks<Keys>, AllReturn>
where
    S: Scheme + Clone + 'static,
{
    campaign::scenario::<Node<S>>(name)
        .about("keys spread by a consistent-hash ring: epochs by gossip, ranges that move from disk to disk")
        .nodes(3..=7)
        .clients::<Client>(1..=4)
        .operations(20..=100)
        // The liveness property demands answers. The rest of a workload would only keep a healthy cluster busy.
        .finish_within(Duration::ZERO)
        .latency(Duration::ZERO..=Duration::from_millis(5))
        .knob("names", 0..=u32::MAX.into())
        .knob_octaves("vnodes_max", 1..=32)
        .knob_octaves("vnodes_max_strong", 1..=1_024)
        .knob("replicas", 1..=7)
        .knob_octaves("keys", 1..=scheme::KEYS_MAX)
        .knob("epochs", 2..=24)
        .knob_octaves("change_ms", 0..=1_000)
        .knob_octaves("gossip_ms", 10..=500)
        .knob_octaves("offer_ms", 10..=1_000)
        .knob_octaves("client_timeout_ms", 20..=2_000)
        .knob_octaves("think_ms", 0..=500)
        .triggers(&["epoch_decided", "epoch_learned", "offered", "accepted", "released", "written"])
        // All nodes may be down at once, because their disks survive. All nodes must return, because each key has one
        // copy.
        .survival(AllReturn)
        .checks(judged::checks(spread, PROGRESS_BOUND))
        .goals(&[
            "joined",
            "left",
            "reweighted",
            "large_ring",
            "range_moved",
            "wrapping_range_moved",
            "giver_crashed_in_hand_over",
            "receiver_crashed_in_hand_over",
            "offered_again",
            "offer_blocked",
            "accept_blocked",
            "redirected",
            "asked_too_early",
            "torn_tail",
        ])
}
