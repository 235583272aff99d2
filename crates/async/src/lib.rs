//! Runs ordinary tokio programs under simulation: real sockets, files and threads, on virtual time and with faults from a seed.
//!
//! ```no_run
//! use std::time::Duration;
//!
//! use squall_async::{Place, program, reached};
//! use tokio::net::UdpSocket;
//!
//! // In a project, put this into a `#[test]`.
//! program("greetings", async |node: Place| -> std::io::Result<()> {
//!     let socket = UdpSocket::bind("0.0.0.0:9000").await?;
//!     loop {
//!         for peer in node.peers() {
//!             socket.send_to(b"hello", peer.at(9000)).await?;
//!         }
//!         let mut greeting = [0; 5];
//!         while let Ok(received) = tokio::time::timeout(Duration::from_millis(100), socket.recv(&mut greeting)).await {
//!             received?;
//!             reached("greeted");
//!         }
//!     }
//! })
//! .nodes(3..=5)
//! .check();
//! ```
//!
//! The tutorial `docs/tutorials/hosting-async.md` tests a service with clients and a disk.
//!
//! # Map
//!
//! | module | holds |
//! |---|---|
//! | `program` | the builder |
//! | `place` | what a program knows about the cluster |
//! | `record` | facts and operations that a program records |
//! | `linearizability` | judges the operations |
//! | `host` | the engine's side of a program |
//! | `tcp` | TCP connections |
//! | `packet` | the packets of the simulated network |
//! | `nurseries` | the copies of this program in which the nodes run |

mod host;
mod linearizability;
mod nurseries;
mod packet;
mod place;
mod program;
mod record;
mod tcp;

pub use campaign::*;
pub use host::{Hosted, Vocabulary};
pub use linearizability::Linearizable;
pub use oracle;
pub use packet::{Bytes, Connection, Content, Packet, Segment};
pub use place::{Call, Host, Place};
pub use program::{Program, blocking_program, program};
pub use record::{Recorded, Stated, fact, reached};
pub use sim::*;
