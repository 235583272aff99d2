//! A sharded, replicated key-value store that does no I/O. `docs/systems/store.md` describes its behaviour,
//! and `DESIGN.md` in this crate describes its design.
//!
//! A [`Store`] is one node. The host passes it any number of [`Input`]s, and then carries out the [`Effect`]s of all of
//! them. A [`Client`] finds the right node for an [`Operation`], and repeats its request until it has an answer.
//!
//! ```
//! use store::{Action, Caller, Client, ClientEffect, ClientId, Config, Effect, Input, NodeId, Operation, Output};
//! use store::{Placement, Profile, Store};
//!
//! let (id, profile) = (NodeId(1), Profile::in_zone("east"));
//! let founding = Placement::founding([(id, profile.clone())].into(), 1, 4)?;
//! let mut store = Store::new(Config::new(id, profile, founding), 1, [])?;
//!
//! let mut client = Client::new(ClientId(1), vec![id]);
//! client.begin(1, Operation { partition: "fruit".into(), action: Action::put("apple", "red") })?;
//! let output = 'answer: loop {
//!     store.step(Input::Tick);
//!     client.tick();
//!     for effect in client.effects() {
//!         match effect {
//!             ClientEffect::Send { request, .. } => store.step(Input::Request { from: Caller(1), request }),
//!             ClientEffect::Done { result, .. } => break 'answer result?,
//!         }
//!     }
//!     for effect in store.effects().collect::<Vec<_>>() {
//!         match effect {
//!             // A real host would write the records to a disk first.
//!             Effect::Sync { through } => store.step(Input::Synced { through }),
//!             Effect::Respond { response, .. } => client.receive(id, response),
//!             _ => {}
//!         }
//!     }
//! };
//! assert_eq!(output, Output::Written);
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! # Duties of the host
//!
//! - **Keep a journal**, such as a log of the crate `wal`. Its records have consecutive numbers from 1 on. A crash may
//!   lose only its unsynced end. Stop the node after a failed write.
//! - **Tick** at a steady rate, about the same on all nodes. A tick should be longer than a round trip with a sync.
//!   Safety does not depend on this.
//! - **Deliver packets unaltered**, or not at all. They may be late, repeated and out of order.
//!
//! # Map
//!
//! | module | contents |
//! |---|---|
//! | `store` | the node: passes inputs to its replicas, and creates and drops them |
//! | `replica` | one member of one Raft group |
//! | `steering` | the next step of a leader: a move, a split, or a transfer |
//! | `promotion` | the proof that new voters are alive and caught up |
//! | `machine` | the replicated state of a group, and the commands of its log |
//! | `range` | the keys of one range |
//! | `placement` | the state of the directory: members, epoch, and the nodes of each group |
//! | `tokens` | the positions of each node on the ring |
//! | `roster` | the replicas of one group |
//! | `detector` | finds silent nodes |
//! | `journal`, `recovery` | the records of all replicas in one log; the state after a restart |
//! | `outbox` | collects effects, and joins the messages for one node into a packet |
//! | `client`, `router` | retries and sessions; the node to ask |
//! | `config`, `effect`, `id`, `member`, `message`, `notice`, `operation`, `status` | the types of the interface |
//! | `codec` | values as bytes |

mod client;
mod codec;
mod config;
mod detector;
mod effect;
mod id;
mod journal;
mod machine;
mod member;
mod message;
mod notice;
mod operation;
mod outbox;
mod placement;
mod promotion;
mod range;
mod recovery;
mod replica;
mod roster;
mod router;
mod status;
mod steering;
mod store;
mod tokens;

pub use client::{Client, ClientEffect, SessionExpired};
pub use config::Config;
pub use effect::{Effect, Input};
pub use id::{Caller, ClientId, DiskId, GroupId, NodeId, ReplicaId, Span, Ticket, position};
pub use member::{Member, MemberState, Profile};
pub use message::{Packet, Request, Response};
pub use notice::Notice;
pub use operation::{Action, Batch, Operation, Output, Page, TooLarge};
pub use placement::{Assignment, Epoch, FoundingError, Placement};
pub use recovery::RecoveryError;
pub use roster::Roster;
pub use status::{Leadership, Status};
pub use store::Store;
