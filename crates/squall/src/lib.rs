//! Deterministic simulation testing for distributed systems.
//!
//! A whole cluster runs in one thread on virtual time. A seed decides the faults. Checkers watch every step, and a failing
//! seed shrinks to its few decisive faults.
//!
//! # Concepts
//!
//! - An [`Actor`] is one node of your system. It gets messages and timers, and acts only through its [`ActorIo`]. A crash drops the
//!   actor, and can lose what it has not synced.
//! - A [`scenario`] describes a test: the nodes, their clients, and the faults that they must survive.
//! - A **property** must hold [always](Builder::always), or [eventually](Builder::eventually) after the faults have ended. That moment is
//!   the **heal**. The crate [`oracle`] has ready-made properties, such as linearizability.
//! - A **seed** is a number that decides one run: its latencies, crashes, partitions and lost messages.
//! - [`check`](Builder::check) runs 200 fresh seeds. It shrinks a failure, and stores it in `sim-seeds` as a **case**, which each later
//!   test replays first.
//!
//! # Example
//!
//! ```
//! use std::time::Duration;
//!
//! use squall::{Actor, ActorIo, NoFact, NodeId};
//!
//! // The system: the nodes gossip until all know the largest number.
//! #[derive(Debug)]
//! struct Node(u64);
//!
//! impl Actor for Node {
//!     type Message = u64;
//!     type Fact = NoFact;
//!
//!     fn boot(io: &mut ActorIo<'_, Self>) -> Node {
//!         io.set_timer(Duration::ZERO);
//!         Node(io.draw("number"))
//!     }
//!     fn on_message(&mut self, _: NodeId, number: u64, _: &mut ActorIo<'_, Self>) {
//!         self.0 = self.0.max(number);
//!     }
//!     fn on_timer(&mut self, io: &mut ActorIo<'_, Self>) {
//!         io.broadcast(self.0);
//!         io.set_timer(Duration::from_millis(200));
//!     }
//! }
//!
//! // In a project, put this into a `#[test]`.
//! squall::scenario::<Node>("gossip")
//!     .eventually("all_agree", Duration::from_secs(10), |nodes| nodes.iter().all(|node| node.0 == nodes[0].0))
//!     .check();
//! ```
//!
//! # Names by task
//!
//! | task | names |
//! |---|---|
//! | build a scenario and check it | [`scenario`], [`Builder`], [`Scenario`], [`Limits`], [`HealthCheck`] |
//! | write a simple protocol | [`Actor`], [`ActorIo`], [`Builder::always`], [`Builder::eventually`], [`Builder::eventually_always`], [`Builder::each_fact`], [`Statement`] |
//! | script a test | [`Builder::script`], [`Script`], [`InFlight`], [`ScriptedCall`] |
//! | judge the clients of actors | [`Caller`], [`CallReply`], [`Builder::add_callers`], [`Builder::call_checker`], [`Builder::final_calls`], [`oracle::Calls`] |
//! | define the messages and facts | [`Protocol`], [`Payload`], [`Channel`], [`Fact`], [`NoFact`], [`Plain`], [`PlainProtocol`] |
//! | write a process | [`Process`], [`Io`], [`NodeId`], [`OperationId`], [`Time`], [`Timers`], [`Status`], [`Refusal`], [`note`] |
//! | handle the end of a process | [`Signal`], [`Stop`], [`SIGTERM_PPM`], [`SIGCONT_PPM`], [`GRACE_NS`] |
//! | use the disk | [`File`], [`Request`], [`DiskError`] |
//! | hash values and draw numbers | [`content_hash`], [`hash_printed`], [`sample`] |
//! | check a property | [`Checker`], [`Liveness`], [`Checks`], [`Steady`], [`Judgement`], [`Flaw`], [`Witness`] |
//! | read the events of a run | [`Observed`], [`LiveEvent`], [`Event`], [`PlanEvent`] |
//! | choose the faults | [`Faults`], [`FaultKind`], [`FaultClass`], [`Fault`] |
//! | limit the damage | [`Survival`], [`AllReturn`], [`StaticMajority`], [`DurableMajority`], [`struct@MajorityReturns`], [`Damage`], [`Strike`], [`Permission`], [`Recoverable`] |
//! | use proptest or insta | [`Scenario::try_check`], [`CheckError`], [`Scenario::run_seed`], [`SeedRun`] |
//! | run a case from your own tool | [`Case`], [`Expansion`], [`Hex`], [`RunOptions`], [`Outcome`], [`End`], [`Record`] |
//! | use a ready-made checker | [`oracle`]: linearizability, transactions, replicated logs, rings, group membership |
//! | use a ready-made part | [`hosting`]: a client that retries, workloads, a journal on disk, loggers |
//!
//! # Features
//!
//! | feature | turns on |
//! |---|---|
//! | `cli` (default) | the module `cli`, with the commands of `cargo squall` |
//! | `log`, `slog`, `tracing` | a logger in [`hosting::logs`] that writes the log of hosted code into the trace |
//!
//! # Other names
//!
//! This crate also exports all other names of [`sim`] and [`campaign`], where they are documented. These types have a
//! second name, because the first one has two meanings. Both names work, and signatures show the first one.
//!
//! | name | first name | meaning |
//! |---|---|---|
//! | [`PlannedFault`] | `Item` | a fault in the plan of a case |
//! | [`CaseWorkload`] | `Workload` | the operations of the clients in a case |
//! | [`CaseOrigin`] | `Found` | where and when a stored case was found |
//! | [`PendingEvent`] | `Pending` | an event that can fire now |
//! | [`TracedFact`] | `Stated` | a fact as a trace holds it |
//! | [`RunFailure`] | `Failure` | the failure of one run |
//! | `ReportedFailure` | `cli::results::Failure` | a failure in the report of a campaign |
//! | [`WorkspaceFolders`] | `Place` | the folders of a workspace and of its stored cases |

#[cfg(feature = "cli")]
#[doc(no_inline)]
pub use campaign::cli;
#[doc(inline)]
pub use campaign::{Builder, CheckError, HealthCheck, Scenario, SeedRun, scenario};
pub use hosting;
pub use oracle;
#[doc(inline)]
pub use sim::{
    Actor, ActorIo, AllReturn, CRASH_MODEL, CallReply, Caller, Case, Channel, Checker, Checks, CrashModel, Damage,
    DiskError, DurableMajority, End, Event, Expansion, Fact, Fault, FaultClass, FaultKind, Faults, File, Flaw,
    GRACE_NS, Hex, InFlight, Io, Judgement, Limits, LiveEvent, Liveness, MajorityReturns, NoFact, NodeId, ON_RECOVERY,
    ON_RENAME, ON_RESIZE, ON_SYNC, ON_WRITE, Observed, OperationId, Outcome, Payload, Permission, Plain, PlainProtocol,
    PlanEvent, Process, Protocol, Record, Recoverable, Refusal, Request, RunOptions, SIGCONT_PPM, SIGTERM_PPM, Script,
    ScriptedCall, Signal, Statement, StaticMajority, Status, Steady, Stop, Strike, Survival, Time, Timers, Witness,
    content_hash, hash_printed, note, sample,
};

// The first names of these types also mean something else, in this crate or in one that it works with.
#[cfg(feature = "cli")]
#[doc(inline)]
pub use campaign::cli::results::Failure as ReportedFailure;
#[doc(inline)]
pub use campaign::{Failure as RunFailure, Found as CaseOrigin, Place as WorkspaceFolders};
#[doc(inline)]
pub use sim::{Item as PlannedFault, Pending as PendingEvent, Stated as TracedFact, Workload as CaseWorkload};

#[doc(hidden)]
pub use campaign::*;
#[doc(hidden)]
pub use sim::*;
