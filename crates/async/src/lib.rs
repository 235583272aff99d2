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
//! Each module uses only those below it.
//!
//! | module | holds |
//! |---|---|
//! | `scenario_file` | scenarios of executables from a TOML file, with the feature `toml` |
//! | [`storage`] | the crash test for key-value engines |
//! | `builder` | programs, groups and versions, and the scenario that they make |
//! | `supervision` | `init`, readiness, recovery and known failures, for programs and scenario files |
//! | `host` | the engine's side of a program |
//! | `image` | finds and unpacks container images |
//! | `launch` | the real process of a boot, and its inputs |
//! | `inspector` | answers the questions of nodes about their machine code |
//! | `code` | the machine code of executables and its coverage, with the feature `breakpoints` |
//! | `checks` | judges operations and assertions |
//! | `vocabulary` | the types in events, and the packets of the simulated network |
//! | `place` | what a program knows about the cluster |
//! | `operation` | the type of the answer to each operation |
//! | `record` | facts and operations that a program records |
//! | `decode` | the requests and responses of HTTP, Redis and PostgreSQL in the bytes of a connection |
//! | `diagnostics` | a program's output, errors and backtraces |
//! | `postgres` | how Squall finds and initialises PostgreSQL |
//! | `stock` | what Squall knows of stock databases |
//! | `user_cache` | the folder for unpacked images and analysed executables |

// A digest includes the type name of each recorded value. So moving `place`, `record` or `storage::step` would change digests.
mod builder;
mod checks;
#[cfg(feature = "breakpoints")]
mod code;
mod decode;
mod diagnostics;
mod host;
#[cfg(feature = "toml")]
mod image;
mod inspector;
mod launch;
mod operation;
mod place;
mod postgres;
mod record;
#[cfg(feature = "toml")]
pub mod scenario_file;
mod stock;
pub mod storage;
mod supervision;
#[cfg(feature = "breakpoints")]
mod user_cache;
mod vocabulary;

pub use builder::budgets::EachGroup;
pub use builder::group::{Group, cluster};
pub use builder::program::{Program, blocking_program, executable, program};
pub use builder::version::Version;
#[cfg(feature = "cli")]
#[doc(no_inline)]
pub use campaign::cli;
#[doc(inline)]
pub use campaign::{Builder, CheckError, HealthCheck, Scenario, SeedRun};
pub use checks::linearizability::Linearizable;
pub use host::Hosted;
pub use launch::setup::Setup;
pub use operation::ClientOperation;
pub use oracle;
pub use place::{ClientCall, Host, ProgramContext};
pub use record::{ProgramFact, Recorded, fact, reached};
#[doc(inline)]
pub use sim::{
    AllReturn, CRASH_MODEL, Case, Checker, Checks, CrashModel, Damage, DurableMajority, Event, Fault, FaultClass,
    FaultKind, Faults, Flaw, Judgement, Limits, LiveEvent, Liveness, MajorityReturns, NodeId, ON_RECOVERY, ON_RENAME,
    ON_RESIZE, ON_SYNC, ON_WRITE, Observed, OperationId, Outcome, Permission, PlanEvent, PlanStyle, Plans, Recoverable,
    Rollback, RunOptions, StaticMajority, Steady, Strike, Survival, ThreadSchedule, Time, Witness,
};
pub use supervision::known::KnownFailure;
pub use vocabulary::Vocabulary;
pub use vocabulary::packet::{Bytes, Connection, Content, Packet, Segment};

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
pub use place::{ClientCall as Call, ProgramContext as Place};
#[doc(hidden)]
pub use record::ProgramFact as Stated;
#[doc(hidden)]
pub use sim::*;

/// The root of the repository. Both this package and the one in `tests` can build the unit tests.
#[cfg(all(test, feature = "toml"))]
fn repository() -> &'static std::path::Path {
    let mut above = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).ancestors();
    above.find(|directory| directory.join("Cargo.lock").exists()).expect("the package is in a workspace")
}
