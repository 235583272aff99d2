//! A Multi-Paxos core that does no I/O.
//!
//! A [`Paxos`] is one node: a proposer, an acceptor and a learner. The host passes it one [`Input`] at a time, and carries out the
//! returned [`Effects`]: records to make durable, messages to send, values to apply.
//!
//! ```
//! use std::collections::VecDeque;
//! use paxos::{Config, Effect, Effects, Eligibility, Input, NodeId, Paxos, Recovered, Slot};
//!
//! /// Passes an input to n1, and carries out all consequences. A real host would write to a disk, which takes time.
//! fn run(nodes: &mut [Paxos], input: Input) {
//!     let (mut inputs, mut effects) = (VecDeque::from([(NodeId(1), input)]), Effects::new());
//!     while let Some((id, input)) = inputs.pop_front() {
//!         nodes[id.0 as usize - 1].step(input, &mut effects);
//!         let (persist, others) = effects.drain();
//!         inputs.extend(persist.map(|persist| (id, Input::Persisted { write: persist.write })));
//!         for effect in others {
//!             match effect {
//!                 Effect::Send { to, message, .. } => inputs.push_back((to, Input::Message { from: id, message })),
//!                 Effect::Apply { slot, value } => println!("{id} applies {value:?} of slot {slot}"),
//!                 _ => {}
//!             }
//!         }
//!     }
//! }
//!
//! let members = [1, 2, 3].map(NodeId);
//! let mut nodes = Vec::new();
//! for id in members {
//!     let (members, eligibility) = (members.to_vec(), Eligibility::AnyNode);
//!     let config = Config { id, members, eligibility, window: 256, max_batch: 64, max_pending: 4_096 };
//!     nodes.push(Paxos::new(config, Recovered::default())?);
//! }
//! run(&mut nodes, Input::Campaign);
//! run(&mut nodes, Input::Propose { command: (*b"x=1").into() });
//! assert_eq!(nodes[0].applied(), Slot(1));
//! # Ok::<(), paxos::ConfigError>(())
//! ```
//!
//! # The paper
//!
//! "§…" cites *Paxos Made Simple* (Lamport 2001).
//!
//! | section | step | function |
//! |---|---|---|
//! | §2.2, phase 1a | a proposer chooses a ballot | `proposer::campaign` |
//! | §2.2, phase 1b | an acceptor promises, and reports its proposals | `acceptor::on_prepare` |
//! | §2.2, phase 2a | the proposer adopts the value with the highest ballot | `proposer::on_promise`, `proposer::lead` |
//! | §2.2, phase 2b | an acceptor accepts | `acceptor::on_accept` |
//! | §2.3 | a distinguished learner counts, and informs the others | `leader::on_accepted`, `learner::learn` |
//! | §2.4 | one distinguished proposer | the host, by [`Input::Campaign`] |
//! | §2.5 | stable storage; disjoint ballots | `Paxos::send_when_durable`; `Config::next_ballot` |
//! | §3 | one phase 1 for all slots; no-ops in gaps | `proposer::lead` |
//! | §3 | up to α slots at a time | `leader::on_propose`, `leader::send_new` |
//!
//! The paper leaves out catch-up (`leader::catch_up`) and snapshots (`learner::install`, `learner::on_compact`).
//!
//! # Duties of the host
//!
//! - **Elect.** The core has no timers. Pass [`Input::Campaign`] when no leader seems alive, and [`Input::Heartbeat`] to a leader at
//!   regular intervals. The crate `squall-election` decides both from [`Effect::Heard`] and [`Effect::RoleChanged`].
//! - **Write in order.** The records of a [`Persist`] must become durable in order, after those of earlier writes. Then report
//!   [`Input::Persisted`]. Stop the node after a failed write.
//! - **Delay marked messages** until their write is durable.
//! - **Restart from disk.** Replay the durable records into a [`Recovered`]. A node that has lost its disk must not return.
//! - **Compact the log** by [`Input::Compact`] from time to time.
//!
//! # Assumptions and limits
//!
//! Messages may be lost, repeated and reordered, but not altered. Peers do not lie. The members never change. A promise or a snapshot is
//! one message of any size. Reads go through the log.
//!
//! # Map
//!
//! | module | contents |
//! |---|---|
//! | `paxos` | the node: construction, `step`, getters, message dispatch |
//! | `proposer` | phase 1 |
//! | `leader`, `tally` | phase 2 of a proposer; the acceptors of each open slot |
//! | `acceptor` | promises and acceptances |
//! | `learner` | chosen values, and snapshots |
//! | `role` | the data of each role |
//! | `writes` | pending writes |
//! | `config`, `input`, `effects`, `message`, `record`, `value`, `id` | the types of the interface |

mod acceptor;
mod config;
mod effects;
mod id;
mod input;
mod leader;
mod learner;
mod message;
mod paxos;
mod proposer;
mod record;
mod role;
mod tally;
mod value;
mod writes;

pub use config::{Config, ConfigError, Eligibility};
pub use effects::{Effect, Effects, Persist, Refusal, Role};
pub use id::{Ballot, NodeId, Slot, WriteId};
pub use input::Input;
pub use message::{Body, Message};
pub use paxos::Paxos;
pub use record::{Record, Recovered};
pub use value::{Proposal, Snapshot, Value};
