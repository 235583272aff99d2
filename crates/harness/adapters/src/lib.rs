//! Parts for hosting a protocol: a client that retries, a journal on disk, the facts of a replicated log, and
//! loggers.
//!
//! A [`Workload`] defines the operations of a client and their messages. [`Client`] does the rest: it thinks, asks a
//! node, follows redirects, and asks any node again after a timeout. A [`Journal`] keeps the records of a node across
//! crashes. A [`LogState`] reports a replicated log to the checkers of [`oracle::consensus`].
//!
//! In this example, `n1` keeps the largest number of all clients, and the other nodes redirect them to `n1`. A client repeats its
//! request after a timeout, which does no harm here:
//!
//! ```
//! use adapters::{Client, Found, Journal, Next, Pending, Workload};
//! use sim::{DiskError, Io, NoFact, NodeId, OperationId, Payload, Process, Protocol, Refusal, Request, Time};
//!
//! struct Maximum;
//!
//! impl Protocol for Maximum {
//!     type Message = Message;
//!     type Fact = NoFact;
//!     type Operation = u64;
//!     type Reply = u64;
//! }
//!
//! /// Each with the ordinal of the client's operation.
//! #[derive(Clone, Debug, Hash)]
//! enum Message {
//!     Offer(u32, u64),
//!     Largest(u32, u64),
//!     Redirect(u32, NodeId),
//! }
//!
//! impl Payload for Message {}
//!
//! struct Node {
//!     journal: Journal,
//!     largest: u64,
//! }
//!
//! impl Process for Node {
//!     type Protocol = Maximum;
//!
//!     fn boot(io: &mut Io<'_, Maximum>) -> Result<Node, Refusal> {
//!         let decode = |bytes: &[u8]| bytes.try_into().ok().map(u64::from_le_bytes);
//!         let (journal, Found { records, .. }) = Journal::open(decode, io)?;
//!         Ok(Node { journal, largest: records.into_iter().max().unwrap_or(0) })
//!     }
//!
//!     fn on_message(&mut self, client: NodeId, message: Message, io: &mut Io<'_, Maximum>) {
//!         let Message::Offer(ordinal, number) = message else { return };
//!         let first = io.nodes()[0];
//!         if io.id() != first {
//!             return io.send(client, Message::Redirect(ordinal, first));
//!         }
//!         self.largest = self.largest.max(number);
//!         let written = self.journal.append(&number.to_le_bytes(), io);
//!         self.journal.sync(io);
//!         io.send_after(written, client, Message::Largest(ordinal, self.largest));
//!     }
//!
//!     fn on_disk(&mut self, request: Request, result: Result<(), DiskError>, io: &mut Io<'_, Maximum>) {
//!         match result {
//!             Ok(()) => self.journal.synced(request, io),
//!             Err(error) => io.stop(error),
//!         }
//!     }
//!
//!     fn on_deadline(&mut self, _: &mut Io<'_, Maximum>) {}
//!
//!     fn next_deadline(&self) -> Option<Time> {
//!         None
//!     }
//! }
//!
//! /// Clients are processes of type `Client<Numbers>`.
//! #[derive(Default)]
//! struct Numbers;
//!
//! impl Workload for Numbers {
//!     type Protocol = Maximum;
//!
//!     fn operation(id: OperationId, io: &Io<'_, Maximum>) -> u64 {
//!         io.operation_draw(id, "number") % 100
//!     }
//!
//!     fn request(&mut self, id: OperationId, number: &u64) -> Message {
//!         Message::Offer(id.ordinal, *number)
//!     }
//!
//!     fn read(
//!         &mut self,
//!         _: NodeId,
//!         message: Message,
//!         _: Pending<'_, u64>,
//!         _: &mut Io<'_, Maximum>,
//!     ) -> Option<(u32, Next<u64>)> {
//!         match message {
//!             Message::Largest(ordinal, largest) => Some((ordinal, Next::Done(largest))),
//!             Message::Redirect(ordinal, node) => Some((ordinal, Next::Ask(node))),
//!             Message::Offer(..) => None,
//!         }
//!     }
//! }
//! # fn is_process<P: Process>() {}
//! # is_process::<Client<Numbers>>();
//! ```
//!
//! # Map
//!
//! | module | holds |
//! |---|---|
//! | `client` | [`Client`], and the trait [`Workload`] |
//! | `generator` | [`Generator`]: random operations for each model of `oracle::linearizability` |
//! | [`logs`] | loggers that write into the trace, each with a feature |
//! | `log_state` | [`LogState`]: the state of a replicated log as facts |
//!
//! [`Journal`] keeps records in files that only grow. It is also the log of each [`Actor`](sim::Actor).

mod client;
mod generator;
mod log_state;
pub mod logs;

pub use self::generator::Dice;

pub use client::{Client, Next, Pending, Workload, any_node};
pub use generator::{Generator, KEYS};
pub use log_state::LogState;
#[doc(inline)]
pub use sim::{Found, Journal, Tail};
