//! A Raft consensus core that does no I/O.
//!
//! A [`Raft`] is one node. The host passes it one [`Input`] at a time, together with the current time, and carries out
//! the returned [`Effects`]: bytes to make durable, messages to send, entries to apply. "Raft §…" cites *In Search of
//! an Understandable Consensus Algorithm* (Ongaro and Ousterhout 2014). "Dissertation §…" cites Ongaro's dissertation.
//!
//! # Installation
//!
//! The package is `squall-raft`, and its library is `raft`. If you also use the package `raft`, rename this one:
//!
//! ```toml
//! [dependencies]
//! squall_raft = { package = "squall-raft", path = "../squall/crates/raft" }
//! ```
//!
//! # A cluster in memory
//!
//! ```
//! use std::collections::VecDeque;
//! use std::time::Duration;
//! use raft::{Config, Effect, Effects, Index, Input, Message, NodeId, Raft, Recovered, RequestId, Role};
//!
//! /// The messages under way, each with its sender and receiver.
//! type Network = VecDeque<(NodeId, NodeId, Message)>;
//!
//! /// Passes an input to a node and carries out the effects. A real host would write to a disk, which takes time.
//! fn step(node: &mut Raft, now: Duration, input: Input, network: &mut Network) {
//!     let (mut effects, mut next) = (Effects::new(), Some(input));
//!     while let Some(input) = next.take() {
//!         node.step(now, input, &mut effects);
//!         let (persist, others) = effects.drain();
//!         next = persist.map(|persist| Input::Persisted { write: persist.write });
//!         for effect in others {
//!             match effect {
//!                 Effect::Send { to, message, .. } => network.push_back((node.id(), to, message)),
//!                 Effect::Apply(entry) => println!("{} applies {:?}", node.id(), entry.payload),
//!                 Effect::Restore(snapshot) => println!("{} restores {:?}", node.id(), snapshot.state),
//!                 Effect::Read { request } => println!("{} answers {request}", node.id()),
//!                 Effect::Reply { request, outcome } => println!("{request}: {outcome:?}"),
//!                 Effect::RoleChanged { role, term, .. } => println!("{} is {role:?} in term {term}", node.id()),
//!                 Effect::Ignored { from, reason } => println!("{} ignores {from}: {reason}", node.id()),
//!             }
//!         }
//!     }
//! }
//!
//! /// Delivers all messages.
//! fn deliver(nodes: &mut [Raft], now: Duration, network: &mut Network) {
//!     while let Some((from, to, message)) = network.pop_front() {
//!         let receiver = nodes.iter_mut().find(|node| node.id() == to).expect("a node of this cluster");
//!         step(receiver, now, Input::Message { from, message }, network);
//!     }
//! }
//!
//! let voters = [1, 2, 3].map(NodeId);
//! let mut nodes = Vec::new();
//! for id in voters {
//!     nodes.push(Raft::new(Duration::ZERO, Config::new(id, 1, voters), Recovered::default())?);
//! }
//! let mut network = Network::new();
//!
//! // There is no leader yet. At its deadline, n1 stands for election.
//! let now = nodes[0].next_deadline().expect("a follower waits for an election");
//! step(&mut nodes[0], now, Input::Deadline, &mut network);
//! deliver(&mut nodes, now, &mut network);
//! assert_eq!(nodes[0].role(), Role::Leader);
//!
//! step(&mut nodes[0], now, Input::Propose { request: RequestId(7), command: (*b"x=1").into() }, &mut network);
//! deliver(&mut nodes, now, &mut network);
//! assert_eq!(nodes[0].applied_index(), Index(2), "the first entry of the leader, then the command");
//! assert_eq!(nodes[1].last_position(), nodes[0].last_position());
//! # Ok::<(), raft::Error>(())
//! ```
//!
//! # A whole service
//!
//! A real host also needs a disk and a network. [`squall-wal`](../wal/index.html) is a write-ahead log for the
//! records. [`examples/kv`](../../../examples/kv/README.md) in the repository joins both crates in a small key-value
//! store, which runs over UDP and in the simulator.
//!
//! # Duties of the host
//!
//! - **Write in order.** Each step requests at most one write ([`Persist`]). Its records must become durable in order,
//!   after those of earlier writes. The host then reports [`Input::Persisted`].
//! - **Delay only marked messages.** An [`Effect::Send`] names the write it depends on, if any. The host sends the
//!   message once that write is durable, and drops it if the node crashes first. Nothing else waits for a disk.
//! - **Stop after a failed write.** Never report or retry it, because the disk's contents are then unknown. Stop the
//!   node and restart it from the records that can be read back.
//! - **Report each write.** A leader steps down if its disk holds back committed entries, and completes no write for the shortest
//!   election timeout. It looks at each heartbeat, so it can notice this an interval later.
//! - **Keep time.** Pass [`Input::Deadline`] when [`Raft::next_deadline`] has come.
//! - **Restart from disk.** Replay the durable records into a [`Recovered`] and build a new [`Raft`]. It applies the
//!   log again from index 1, or after the recovered snapshot. So the state machine must start empty, or with the state
//!   of that snapshot. Each start needs a new [`Config::incarnation`]. Otherwise a late answer could allow a stale read.
//! - **Compact the log.** Pass [`Input::Compact`] from time to time. Otherwise the log grows without limit.
//! - **Stop removed nodes.** A node does not always learn that it is removed, and then it continues to stand for election.
//! - **Never reuse an id.** A node that has lost its disk needs a new one. Otherwise it could vote twice in a term, or a
//!   late acknowledgement could count for entries that it has lost.
//!
//! # Guarantees and assumptions
//!
//! The crate reads no clock, draws no randomness, does no I/O, starts no threads, iterates over no hash map, and uses
//! neither floats nor `unsafe`. It has no switch for tests. The same inputs give the same effects.
//!
//! It assumes that messages arrive unaltered or not at all, that a write survives once it is reported durable, and that
//! a disk returns the data written to it. It does not defend against peers that lie, but it refuses and counts messages
//! that no correct peer can have sent ([`Ignored`]).
//!
//! With the feature `serde`, messages and records implement its traits. Decoding validates nothing, so protect the bytes
//! with a checksum.
//!
//! # Map
//!
//! | module | contents |
//! |---|---|
//! | `raft` | the node: construction, `step`, getters, message dispatch |
//! | `election` | campaigns, votes, terms, the start and the end of a leadership |
//! | `append` | a follower's side of replication |
//! | `replication` | a leader's side, and the commit rule |
//! | `reads`, `rounds`, `follower_reads` | linearizable reads without log entries, on leaders and followers |
//! | `compaction`, `snapshot` | compaction, and snapshots for followers that need compacted entries |
//! | `change`, `configurations` | changes of the members, and the members as of each entry |
//! | `transfer` | the transfer of a leadership to another node |
//! | `persistence` | the only functions that change durable state |
//! | `role` | the data of each role |
//! | `log`, `durability` | the log in memory; pending writes and the entries they cover |
//! | `quorum`, `progress`, `timeout` | pure functions: majorities, replication progress of a follower, election timeouts |
//! | `config`, `input`, `effects`, `message`, `record`, `entry`, `members`, `id`, `error`, `ignored` | the types of the interface |
//! | `status`, `counters` | the state of a node for operators |
//! | `digest`, `mix` | fingerprints of a state; the integer mixer |

mod append;
mod change;
mod compaction;
mod config;
mod configurations;
mod counters;
mod digest;
mod durability;
mod effects;
mod election;
mod entry;
mod error;
mod follower_reads;
mod id;
mod ignored;
mod input;
mod log;
mod members;
mod message;
mod mix;
mod persistence;
mod progress;
mod quorum;
mod raft;
mod reads;
mod record;
mod replication;
mod role;
mod rounds;
mod snapshot;
mod status;
mod timeout;
mod transfer;

pub use config::Config;
pub use counters::Counters;
pub use effects::{Effect, Effects, Outcome, Persist};
pub use entry::{Entry, Payload};
pub use error::{ConfigError, Error, RecoveryError};
pub use follower_reads::QuestionId;
pub use id::{Index, NodeId, Position, RequestId, Term, WriteId};
pub use ignored::{Ignored, IgnoredCounts};
pub use input::Input;
pub use log::Entries;
pub use members::Members;
pub use message::{Body, Message};
pub use progress::{Mode, Progress};
pub use raft::Raft;
pub use record::{HardState, Record, Recovered};
pub use role::Role;
pub use snapshot::{Part, Snapshot};
pub use status::{FollowerStatus, Status};
