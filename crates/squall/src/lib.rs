//! Deterministic simulation testing for distributed systems.
//!
//! A whole cluster runs in one thread on virtual time. A seed decides the faults. Checkers watch every step, and a failing
//! seed shrinks to its few decisive faults.
//!
//! # Names by task
//!
//! | task | names |
//! |---|---|
//! | build a scenario and check it | [`scenario`], [`Builder`], [`Scenario`], [`Limits`], [`HealthCheck`] |
//! | define the messages and facts | [`Protocol`], [`Payload`], [`Channel`], [`Fact`], [`NoFact`] |
//! | write a process | [`Process`], [`Io`], [`NodeId`], [`OperationId`], [`Time`], [`Timers`], [`Status`], [`Refusal`], [`note`] |
//! | handle the end of a process | [`Signal`], [`Stop`], [`SIGTERM_PPM`], [`SIGCONT_PPM`], [`GRACE_NS`] |
//! | use the disk | [`File`], [`Request`], [`DiskError`] |
//! | hash values and draw numbers | [`content_hash`], [`hash_printed`], [`sample`] |
//! | check a property | [`Checker`], [`Liveness`], [`Checks`], [`Steady`], [`Judgement`], [`Flaw`], [`Witness`] |
//! | read the events of a run | [`Observed`], [`LiveEvent`], [`Event`], [`PlanEvent`] |
//! | choose the faults | [`Faults`], [`FaultKind`], [`FaultClass`], [`Fault`] |
//! | limit the damage | [`Survival`], [`AllReturn`], [`StaticMajority`], [`DurableMajority`], [`struct@MajorityReturns`], [`Damage`], [`Strike`], [`Permission`], [`Recoverable`] |
//! | run a case from your own tool | [`Case`], [`RunOptions`], [`Outcome`] |
//! | use a ready-made checker | [`oracle`]: linearizability, transactions, replicated logs, rings, group membership |
//! | use a ready-made part | [`hosting`]: a client that retries, workloads, a journal on disk, loggers |
//!
//! # Example
//!
//! ```
//! use std::time::Duration;
//!
//! use squall::{Checker, Io, Judgement, NodeId, Observed, Process, Protocol, Refusal, Time};
//!
//! // The system: each node greets every other node once.
//! #[derive(Clone, Debug, Hash)]
//! struct Greeting;
//! impl squall::Payload for Greeting {}
//!
//! #[derive(Clone, Debug, Hash)]
//! struct Greeted(NodeId);
//! impl squall::Fact for Greeted {
//!     fn label(&self) -> &'static str {
//!         "greeted"
//!     }
//! }
//!
//! struct Hello;
//! impl Protocol for Hello {
//!     type Message = Greeting;
//!     type Fact = Greeted;
//!     type Operation = ();
//!     type Reply = ();
//! }
//!
//! struct Greeter;
//! impl Process for Greeter {
//!     type Protocol = Hello;
//!     fn boot(io: &mut Io<'_, Hello>) -> Result<Self, Refusal> {
//!         for peer in io.nodes().to_vec() {
//!             if peer != io.id() {
//!                 io.send(peer, Greeting);
//!             }
//!         }
//!         Ok(Greeter)
//!     }
//!     fn on_message(&mut self, from: NodeId, _: Greeting, io: &mut Io<'_, Hello>) {
//!         io.fact(Greeted(from));
//!     }
//!     fn on_deadline(&mut self, _: &mut Io<'_, Hello>) {}
//!     fn next_deadline(&self) -> Option<Time> {
//!         None
//!     }
//! }
//!
//! // The property: no node greets itself.
//! #[derive(Clone, Default)]
//! struct NeverItself;
//! impl Checker<Hello> for NeverItself {
//!     fn observe(&mut self, observed: &Observed<'_, Hello>) -> Judgement {
//!         let Some(Greeted(from)) = observed.fact() else { return Judgement::Irrelevant };
//!         Judgement::holds_if(*from != observed.node, || squall::Flaw {
//!             explanation: format!("{from} greeted itself"),
//!             witnesses: vec![observed.witness(0)],
//!         })
//!     }
//! }
//!
//! // In a project, put this into a `#[test]`.
//! squall::scenario::<Greeter>("hello")
//!     .nodes(2..=4)
//!     .safety(Duration::from_millis(100)..=Duration::from_secs(1))
//!     .checker("never_itself", NeverItself)
//!     .check();
//! ```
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
pub use campaign::{Builder, HealthCheck, Scenario, scenario};
pub use hosting;
pub use oracle;
#[doc(inline)]
pub use sim::{
    AllReturn, CRASH_MODEL, Case, Channel, Checker, Checks, CrashModel, Damage, DiskError, DurableMajority, Event,
    Fact, Fault, FaultClass, FaultKind, Faults, File, Flaw, GRACE_NS, Io, Judgement, Limits, LiveEvent, Liveness,
    MajorityReturns, NoFact, NodeId, ON_RECOVERY, ON_RENAME, ON_RESIZE, ON_SYNC, ON_WRITE, Observed, OperationId,
    Outcome, Payload, Permission, PlanEvent, Process, Protocol, Recoverable, Refusal, Request, RunOptions, SIGCONT_PPM,
    SIGTERM_PPM, Signal, StaticMajority, Status, Steady, Stop, Strike, Survival, Time, Timers, Witness, content_hash,
    hash_printed, note, sample,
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
#[expect(ambiguous_glob_reexports, reason = "both crates have a module `internal`, and users need neither")]
pub use campaign::*;
#[doc(hidden)]
pub use sim::*;
