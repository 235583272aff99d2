//! Deterministic simulation testing for protocols without I/O.
//!
//! A whole cluster runs in one thread on virtual time. A seed decides the faults. Checkers watch every step, and a failing
//! seed shrinks to its few decisive faults. For tokio programs and executables, use the crate `squall-async`.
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
//! - An [`Actor`] is one node. It gets messages and timers, and acts only through its [`ActorIo`]. A crash drops the actor, and can
//!   lose what it has not synced.
//! - A [`scenario`] describes a test: the nodes, their clients, and the faults that they must survive.
//! - A **property** must hold [always](Builder::always), or [eventually](Builder::eventually) after the faults have ended. That moment is
//!   the **heal**.
//! - A **seed** is a number that decides one run: its latencies, crashes, partitions and lost messages.
//! - [`check`](Builder::check) runs 200 fresh seeds. It shrinks a failure, and stores it in `sim-seeds` as a **case**, which each later
//!   test replays first.
//!
//! # Names by task
//!
//! | task | names |
//! |---|---|
//! | build a scenario and check it | [`scenario`], [`Builder`], [`Scenario`], [`Limits`], [`HealthCheck`] |
//! | write a simple protocol | [`Actor`], [`ActorIo`], [`NodeId`], [`Fact`], [`Timers`] |
//! | write a property as a closure | [`Builder::always`], [`Builder::eventually`], [`Builder::each_fact`] |
//! | judge the clients of actors | [`Caller`], [`Builder::add_callers`], [`Builder::call_checker`], [`oracle::Calls`] |
//! | script a test | [`Builder::script`], [`Script`] |
//! | use files, streams or signals | [`Process`], [`Io`], [`Protocol`], [`Payload`] |
//! | write a checker | [`Checker`], [`Liveness`], [`Steady`], [`Observed`], [`Judgement`] |
//! | choose the faults | [`Faults`], [`FaultKind`], [`CrashModel`], [`Plans`]; for your own, [`Builder::arrange`] and [`Item`] |
//! | limit the damage | [`AllReturn`], [`StaticMajority`], [`DurableMajority`], [`struct@MajorityReturns`], or your own [`Survival`] |
//! | use proptest or insta | [`Scenario::try_check`], [`Scenario::run_seed`] |
//! | use a ready-made checker | [`oracle`]: linearizability, transactions, replicated logs, rings, group membership |
//! | use a ready-made part | [`hosting`]: a client that retries, workloads, a journal on disk, loggers |
//!
//! # Features
//!
//! | feature | turns on |
//! |---|---|
//! | `cli` (default) | the commands of `cargo squall`, and the module `cli` |
//! | `log`, `slog`, `tracing` | a logger in [`hosting::logs`] that writes the log of your code into the trace |

pub use adapters as hosting;
pub use oracle;

// Scenarios and their results.
#[doc(inline)]
pub use campaign::{Builder, CheckError, HealthCheck, Scenario, SeedRun, Watchdog, scenario};
#[doc(inline)]
pub use sim::{Case, Claim, End, Finding, Limits, Outcome, Record};

// Actors and scripts.
#[doc(inline)]
pub use sim::{Actor, ActorIo, CallReply, Caller, InFlight, Script, ScriptedCall, Statement, Timers};

// Processes and their protocols.
#[doc(inline)]
pub use sim::{
    Channel, DiskError, Fact, File, Idle, Io, Link, NoFact, NodeId, OperationId, Payload, Plain, PlainProtocol,
    Process, Protocol, Refusal, Request, SIGTERM_PPM, Signal, Status, Stop, Time, content_hash, hash_printed, sample,
};

// Properties.
#[doc(inline)]
pub use sim::{Checker, Checks, Event, Flaw, Judgement, Liveness, Observed, PlanEvent, ProcessEvent, Steady, Witness};

// Faults.
#[doc(inline)]
pub use sim::{
    Action, CrashModel, Cue, Fault, FaultClass, FaultKind, Faults, Item, ON_RECOVERY, ON_RENAME, ON_RESIZE, ON_SYNC,
    ON_WRITE, Plan, PlanStyle, Plans, Point, Target, Trigger, When,
};

// Survival budgets.
#[doc(inline)]
pub use sim::{
    AllReturn, Damage, DurableMajority, MajorityReturns, Permission, Recoverable, StaticMajority, Strike, Survival,
};

/// The commands of `cargo squall` in a program of your own.
#[cfg(feature = "cli")]
pub mod cli {
    #[doc(inline)]
    pub use campaign::cli::main;
}
