//! Deterministic simulation testing for tokio programs and unmodified Linux executables.
//!
//! The programs use their ordinary sockets, files and threads, on a simulated Linux with virtual time. A seed decides the faults, and a
//! failing seed shrinks to its few decisive ones. For a protocol without I/O, the crate `squall` is faster.
//!
//! # Example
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
//! - A [`program`] runs on each node, and again after each crash. Its [`ProgramContext`] names the other nodes.
//! - [Clients](Program::clients) are programs too. They [record their operations](ClientCall::invoke), and a checker judges the responses.
//! - [`check`](Program::check) runs 200 fresh **seeds**, each of which decides one run. It shrinks a failure, and stores it in `sim-seeds`
//!   as a **case**, which each later test replays first.
//!
//! # Names by task
//!
//! | task | names |
//! |---|---|
//! | build a scenario and check it | [`program`], [`blocking_program`], [`executable`], [`Program`]; for all settings, [`Program::scenario`] |
//! | test one fixed sequence of faults | [`Program::client_script`], or [`Program::script`] with [`Script`] and [`Hosted`] |
//! | run different programs side by side | [`cluster`], [`Group`] |
//! | give a program its arguments and files | [`Setup`] |
//! | test a storage engine against crashes and disk errors | [`storage`] |
//! | test upgrades | [`Version`], [`Rollback`] |
//! | judge the clients | [`ClientCall`], [`Program::linearizable`], [`Program::isolation`], and the models in [`oracle`] |
//! | report from within a program | [`fact`], [`reached`] |
//! | write a checker | [`Checker`] or [`Liveness`] of [`Vocabulary`], [`Observed`], [`ProgramFact`], [`Judgement`] |
//! | choose the faults | [`Faults`], [`FaultKind`], [`CrashModel`], [`Plans`], [`ThreadSchedule`]; for your own, [`Builder::arrange`] and [`Item`] |
//! | limit the damage | [`AllReturn`], [`StaticMajority`], [`DurableMajority`], [`struct@MajorityReturns`], or your own [`Survival`] |
//! | accept a failure | [`KnownFailure`] |
//!
//! # Features
//!
//! | feature | turns on |
//! |---|---|
//! | `cli` (default) | the commands of `cargo squall`, and the module `cli` |
//! | `breakpoints` | for executables: one processor model, preemption, spin loops and coverage |
//! | `toml` | `breakpoints`, and the module `scenario_file` |
//!
//! # Map
//!
//! | module | holds |
//! |---|---|
//! | `scenario_file` | scenarios of executables from a TOML file or a Compose file |
//! | [`storage`] | the crash test for key-value engines |

#[cfg(feature = "toml")]
pub mod scenario_file;
pub mod storage;

pub use oracle;

// Scenarios and their results.
#[doc(inline)]
pub use campaign::{Builder, CheckError, HealthCheck, Scenario, SeedRun, Watchdog};
#[doc(inline)]
pub use programs::{
    builder::budgets::EachGroup,
    builder::group::{Group, cluster},
    builder::program::{Program, blocking_program, executable, program},
    builder::version::Version,
    launch::setup::Setup,
    supervision::known::KnownFailure,
};
#[doc(inline)]
pub use sim::{Case, Claim, End, Finding, Limits, Outcome, Record};

// Scripts.
#[doc(inline)]
pub use programs::host::Hosted;
#[doc(inline)]
pub use sim::Script;

// Within a program.
#[doc(inline)]
pub use programs::{
    context::{ClientCall, Host, ProgramContext},
    operation::ClientOperation,
    record::{fact, reached},
};
#[doc(inline)]
pub use sim::{Fact, NodeId, OperationId, Time};

// Properties.
#[doc(inline)]
pub use programs::{
    record::{ProgramFact, Recorded},
    vocabulary::Vocabulary,
};
#[doc(inline)]
pub use sim::{Checker, Checks, Event, Flaw, Judgement, Liveness, Observed, PlanEvent, ProcessEvent, Steady, Witness};

// Faults.
#[doc(inline)]
pub use sim::{
    Action, CrashModel, Cue, Fault, FaultClass, FaultKind, Faults, Item, ON_RECOVERY, ON_RENAME, ON_RESIZE, ON_SYNC,
    ON_WRITE, Plan, PlanStyle, Plans, Point, Rollback, Target, ThreadSchedule, Trigger, When,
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
