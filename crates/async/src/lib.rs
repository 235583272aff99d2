//! Runs ordinary tokio programs and unmodified Linux executables under simulation: real sockets, files and threads, on virtual time and with faults from a seed.
//!
//! ```no_run
//! use std::time::Duration;
//!
//! use squall_async::{ProgramContext, program, reached};
//! use tokio::net::UdpSocket;
//!
//! // In a project, put this into a `#[test]`.
//! program("greetings", async |node: ProgramContext| -> std::io::Result<()> {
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
//! The tutorial `docs/tutorials/hosting-async.md` tests a service with clients and a disk. The tutorial
//! `docs/tutorials/database.md` tests one with PostgreSQL. The guide `docs/guides/rust/services.md` gives programs their arguments and
//! files, and runs different ones side by side.
//!
//! # Names by task
//!
//! | task | names |
//! |---|---|
//! | build a scenario and check it | [`program`], [`blocking_program`], [`executable`], [`Program`], [`Builder`], [`Scenario`], [`Limits`], [`HealthCheck`] |
//! | test a storage engine against crashes and disk errors | [`storage`] |
//! | set up services | [`Setup`], [`cluster`], [`Group`], [`EachGroup`], [`KnownFailure`] |
//! | test upgrades | [`Version`], [`Rollback`] |
//! | write a program | [`ProgramContext`], [`Host`], [`ClientCall`], [`ClientOperation`], [`fact`], [`reached`] |
//! | check a property | [`Linearizable`], [`Checker`], [`Liveness`], [`Checks`], [`Steady`], [`Judgement`], [`Flaw`], [`Witness`] |
//! | read the events of a run | [`Observed`], [`LiveEvent`], [`Event`], [`PlanEvent`], [`NodeId`], [`OperationId`], [`Time`], [`ProgramFact`], [`Recorded`] |
//! | read the packets of a run | [`Packet`], [`Content`], [`Segment`], [`Connection`], [`Bytes`] |
//! | name the protocol and the process of a program | [`Vocabulary`], [`Hosted`] |
//! | choose the faults | [`Faults`], [`FaultKind`], [`FaultClass`], [`Fault`] |
//! | limit the damage | [`Survival`], [`AllReturn`], [`StaticMajority`], [`DurableMajority`], [`Damage`], [`Strike`], [`Permission`], [`Recoverable`] |
//! | run a case from your own tool | [`Case`], [`RunOptions`], [`Outcome`] |
//! | use a ready-made model or workload | [`oracle::linearizability`], [`oracle::isolation`], [`oracle::bank`] |
//!
//! # Other names
//!
//! This crate also exports all other names of [`sim`] and [`campaign`], where they are documented. These of their types have
//! a second name here, because the first one has two meanings.
//!
//! | name | first name | meaning |
//! |---|---|---|
//! | [`PlannedFault`] | `Item` | a fault in the plan of a case |
//! | [`CaseWorkload`] | `Workload` | the operations of the clients in a case |
//! | [`CaseOrigin`] | `Found` | where and when a stored case was found |
//! | [`PendingEvent`] | `Pending` | an event that can fire now |
//! | [`TracedFact`] | `sim::Stated` | a fact as a trace holds it |
//! | [`RunFailure`] | `Failure` | the failure of one run |
//! | `ReportedFailure` | `cli::results::Failure` | a failure in the report of a campaign |
//! | [`WorkspaceFolders`] | `campaign::Place` | the folders of a workspace and of its stored cases |
//!
//! `Place`, `Stated` and `Call` are earlier names of [`ProgramContext`], [`ProgramFact`] and [`ClientCall`], and still work.
//!
//! # Map
//!
//! This crate only re-exports. `squall-programs` runs the programs, and `squall-scenario-file` reads the files.
//!
//! | module | holds |
//! |---|---|
//! | `scenario_file` | scenarios of executables from a TOML file or a Compose file, with the feature `toml` |
//! | [`storage`] | the crash test for key-value engines |

#[cfg(feature = "toml")]
pub mod scenario_file;
pub mod storage;

#[cfg(feature = "cli")]
#[doc(no_inline)]
pub use campaign::cli;
#[doc(inline)]
pub use campaign::{Builder, CheckError, HealthCheck, Scenario, SeedRun};
pub use oracle;
#[doc(inline)]
pub use programs::builder::budgets::EachGroup;
#[doc(inline)]
pub use programs::builder::group::{Group, cluster};
#[doc(inline)]
pub use programs::builder::program::{Program, blocking_program, executable, program};
#[doc(inline)]
pub use programs::builder::version::Version;
#[doc(inline)]
pub use programs::checks::linearizability::Linearizable;
#[doc(inline)]
pub use programs::context::{ClientCall, Host, ProgramContext};
#[doc(inline)]
pub use programs::host::Hosted;
#[doc(inline)]
pub use programs::launch::setup::Setup;
#[doc(inline)]
pub use programs::operation::ClientOperation;
#[doc(inline)]
pub use programs::record::{ProgramFact, Recorded, fact, reached};
#[doc(inline)]
pub use programs::supervision::known::KnownFailure;
#[doc(inline)]
pub use programs::vocabulary::Vocabulary;
#[doc(inline)]
pub use programs::vocabulary::packet::{Bytes, Connection, Content, Packet, Segment};
#[doc(inline)]
pub use sim::{
    AllReturn, CRASH_MODEL, Case, Checker, Checks, CrashModel, Damage, DurableMajority, Event, Fault, FaultClass,
    FaultKind, Faults, Flaw, Judgement, Limits, LiveEvent, Liveness, MajorityReturns, NodeId, ON_RECOVERY, ON_RENAME,
    ON_RESIZE, ON_SYNC, ON_WRITE, Observed, OperationId, Outcome, Permission, PlanEvent, PlanStyle, Plans, Recoverable,
    Rollback, RunOptions, StaticMajority, Steady, Strike, Survival, ThreadSchedule, Time, Witness,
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
pub use programs::context::{ClientCall as Call, ProgramContext as Place};
#[doc(hidden)]
pub use programs::record::ProgramFact as Stated;
#[doc(hidden)]
pub use sim::*;
