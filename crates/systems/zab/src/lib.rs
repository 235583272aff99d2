//! A core of Zab, the atomic broadcast of ZooKeeper, that does no I/O.
//!
//! A [`Zab`] is one node. The host passes it one [`Input`] at a time, and carries out the returned [`Effects`]: records to make
//! durable, messages to send, transactions to deliver.
//!
//! Zab promises *primary order*. A leader delivers all surviving transactions of earlier epochs before it proposes any. Its own ones are
//! delivered in order and without gaps. So a transaction may be a change of state that depends on all earlier ones.
//!
//! ```
//! use std::collections::VecDeque;
//! use zab::{Config, Effect, Effects, Eligibility, Epoch, Input, NodeId, Recovered, Zab, Zxid};
//!
//! /// Passes an input to n1, and carries out all consequences. A real host would write to a disk, which takes time.
//! fn run(nodes: &mut [Zab], input: Input) {
//!     let (mut inputs, mut effects) = (VecDeque::from([(NodeId(1), input)]), Effects::new());
//!     while let Some((id, input)) = inputs.pop_front() {
//!         nodes[id.0 as usize - 1].step(input, &mut effects);
//!         let (persist, others) = effects.drain();
//!         inputs.extend(persist.map(|persist| (id, Input::Persisted { write: persist.write })));
//!         for effect in others {
//!             match effect {
//!                 Effect::Send { to, message, .. } => inputs.push_back((to, Input::Message { from: id, message })),
//!                 Effect::Deliver(transaction) => println!("{id} delivers {}", transaction.zxid),
//!                 _ => {}
//!             }
//!         }
//!     }
//! }
//!
//! let members = [1, 2, 3].map(NodeId);
//! let mut nodes = Vec::new();
//! for id in members {
//!     let (members, eligibility) = (members.to_vec(), Eligibility::NewestHistory);
//!     let config = Config { id, members, eligibility, window: 256, max_batch: 64, max_pending: 4_096 };
//!     nodes.push(Zab::new(config, Recovered::default())?);
//! }
//! run(&mut nodes, Input::Campaign);
//! run(&mut nodes, Input::Propose { command: (*b"x=1").into() });
//! assert_eq!(nodes[0].delivered(), Zxid { epoch: Epoch(1), counter: 1 });
//! # Ok::<(), zab::ConfigError>(())
//! ```
//!
//! # The paper
//!
//! The steps are those of §IV in *Zab: High-performance broadcast for primary-backup systems* (Junqueira, Reed and Serafini, DSN 2011).
//! Its `f.p` is `accepted` here, and its `f.a` is `current`.
//!
//! | step | message | function |
//! |---|---|---|
//! | leader oracle | | the host, by [`Input::Campaign`]; `discovery::campaign` |
//! | f.1.1 | CEPOCH | `discovery::on_announce` |
//! | l.1.1 | NEWEPOCH | `discovery::on_accepted_epoch` |
//! | f.1.2 | ACK-E | `discovery::on_new_epoch` |
//! | l.1.2 | | `discovery::on_ack_epoch` |
//! | l.2.1 | NEWLEADER | `synchronization::lead` |
//! | f.2.1 | ACK-LD | `synchronization::on_new_leader` |
//! | l.2.2, l.3.2, l.3.4 | COMMIT | `broadcast::on_ack`, `broadcast::commit` |
//! | f.2.2, f.3.1, f.3.3 | | `broadcast::deliver` |
//! | l.3.1 | proposal | `broadcast::propose` |
//! | f.3.2 | ACK | `broadcast::on_proposal` |
//! | l.3.3 | NEWLEADER | `synchronization::on_rejoin` |
//!
//! The paper sends whole histories, and writes each atomically. The core works like ZooKeeper after its fixes:
//!
//! - Nodes exchange the difference of their histories, with a truncation where they diverge (ZOOKEEPER-1154).
//! - A follower writes the new history before the new `current` epoch (ZOOKEEPER-4643).
//! - It acknowledges NEWLEADER only when both are durable (ZOOKEEPER-3911, ZOOKEEPER-4646).
//! - A snapshot contains only delivered transactions (ZOOKEEPER-1558).
//!
//! It differs from both in these ways:
//!
//! - It needs no ordered connections. A follower that misses a proposal synchronizes again.
//! - COMMIT is a field of the next proposal or heartbeat, and not a message.
//! - A prospective leader announces itself, because only its own oracle knows of it.
//! - A late follower skips CEPOCH and NEWEPOCH. It accepts the epoch with the leader's first message.
//!
//! # Duties of the host
//!
//! - **Elect.** The core has no timers. Pass [`Input::Campaign`] when no leader seems alive, and [`Input::Heartbeat`] to a leader at
//!   regular intervals. The crate `squall-election` decides both from [`Effect::Heard`] and [`Effect::RoleChanged`].
//! - **Write in order.** The records of a [`Persist`] must become durable in order, after those of earlier writes. Then report
//!   [`Input::Persisted`]. Stop the node after a failed write.
//! - **Delay marked messages** until their write is durable.
//! - **Restart from disk.** Replay the durable records into a [`Recovered`]. A node that has lost its disk must not return.
//! - **Compact the history** by [`Input::Compact`] from time to time.
//!
//! # Assumptions and limits
//!
//! Messages may be lost, repeated and reordered, but not altered. Peers do not lie. The members never change. The difference of two
//! histories is one message of any size. Reads go through the history.
//!
//! # Map
//!
//! | module | contents |
//! |---|---|
//! | `zab` | the node: construction, `step`, getters, message dispatch |
//! | `discovery`, `synchronization`, `broadcast` | the three phases |
//! | `role` | the data of each role |
//! | `history` | the transactions of a node, and the difference to another history |
//! | `writes` | pending writes |
//! | `config`, `input`, `effects`, `message`, `record`, `id` | the types of the interface |

mod broadcast;
mod config;
mod discovery;
mod effects;
mod history;
mod id;
mod input;
mod message;
mod record;
mod role;
mod synchronization;
mod writes;
mod zab;

pub use config::{Config, ConfigError, Eligibility};
pub use effects::{Effect, Effects, Persist, Refusal, Role};
pub use history::{Diff, History, Snapshot, Start, Transaction};
pub use id::{Epoch, NodeId, Position, WriteId, Zxid};
pub use input::Input;
pub use message::{Body, Message};
pub use record::{Epochs, Record, Recovered};
pub use zab::Zab;
