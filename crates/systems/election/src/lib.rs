//! A leader oracle that does no I/O.
//!
//! Paxos and Zab stay safe with any number of candidates, but they make progress only with one. Their papers leave the choice to an
//! oracle. An [`Elector`] is that oracle for one node. It follows the rules of Raft, so the three protocols can be compared.
//!
//! The host tells the elector whom its core hears and which write it waits for, and passes each [`Advice`] to the core.
//!
//! ```
//! use std::time::Duration;
//! use election::{Advice, Config, Elector, Rank};
//!
//! let config = Config {
//!     nodes: 3,
//!     timeout_min: Duration::from_millis(150),
//!     timeout_max: Duration::from_millis(300),
//!     heartbeat_interval: Duration::from_millis(50),
//!     pre_vote: false,
//!     check_quorum: false,
//!     seed: 1,
//! };
//! let mut elector = Elector::new(Duration::ZERO, config)?;
//!
//! // Nobody leads, so the node stands for election at its deadline.
//! let now = elector.next_deadline();
//! assert_eq!(elector.on_deadline(now, Rank::default()), Some(Advice::Campaign));
//!
//! // The core has won. From now on, the elector times its heartbeats.
//! elector.lead(now);
//! assert_eq!(elector.on_deadline(elector.next_deadline(), Rank::default()), Some(Advice::Heartbeat));
//! # Ok::<(), election::ConfigError>(())
//! ```
//!
//! An elector stores nothing on disk. Wrong advice delays a cluster, and never breaks its safety.
//!
//! # Map
//!
//! | module | contents |
//! |---|---|
//! | `elector` | the timers and rules of one node |
//! | `config` | the settings, and the timeout of each epoch |
//! | `message` | the messages of PreVote |

mod config;
mod elector;
mod message;

pub use config::{Config, ConfigError};
pub use elector::{Advice, Elector};
pub use message::{Message, Rank};
