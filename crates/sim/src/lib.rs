//! A deterministic simulation engine: a cluster in one thread, on virtual time, under seeded faults.
//!
//! The same binary and case give the same run. The engine names no protocol, reads no clock, file or environment, and
//! draws nothing from the OS.
//!
//! # Example
//!
//! A node counts its starts on disk, and announces each start once the count is durable. The checker refuses an announcement of a
//! start that is not durable.
//!
//! ```
//! use std::collections::BTreeMap;
//!
//! use sim::{
//!     Checker, End, Expansion, Fact, Flaw, Hex, Idle, Io, Judgement, NodeId, Observed, Payload, Process, Property, Protocol,
//!     Refusal, RunOptions, Spec, StaticMajority, System, Time,
//! };
//!
//! #[derive(Clone, Debug, Hash)]
//! struct Started(u64);
//! impl Payload for Started {}
//!
//! #[derive(Clone, Debug, Hash)]
//! enum Seen {
//!     Durable(u64),
//!     Heard { from: NodeId, count: u64 },
//! }
//! impl Fact for Seen {
//!     fn label(&self) -> &'static str {
//!         match self {
//!             Seen::Durable(_) => "durable",
//!             Seen::Heard { .. } => "heard",
//!         }
//!     }
//! }
//!
//! struct Starts;
//! impl Protocol for Starts {
//!     type Message = Started;
//!     type Fact = Seen;
//!     type Operation = ();
//!     type Reply = ();
//! }
//!
//! struct Node;
//! impl Process for Node {
//!     type Protocol = Starts;
//!     fn boot(io: &mut Io<'_, Starts>) -> Result<Node, Refusal> {
//!         let count = io.surviving("starts").try_into().map_or(0, u64::from_le_bytes) + 1;
//!         let file = io.open("starts");
//!         io.sync_directory(); // or a crash may leave no file of that name
//!         io.write(file, 0, &count.to_le_bytes());
//!         let synced = io.sync(file);
//!         io.when_durable(synced, Seen::Durable(count));
//!         for peer in io.nodes().to_vec() {
//!             io.send_after(synced, peer, Started(count)); // `send` would be the mistake
//!         }
//!         Ok(Node)
//!     }
//!     fn on_message(&mut self, from: NodeId, Started(count): Started, io: &mut Io<'_, Starts>) {
//!         io.fact(Seen::Heard { from, count });
//!     }
//!     fn on_deadline(&mut self, _: &mut Io<'_, Starts>) {}
//!     fn next_deadline(&self) -> Option<Time> {
//!         None
//!     }
//! }
//!
//! #[derive(Clone, Default)]
//! struct HeardIsDurable(BTreeMap<NodeId, u64>);
//! impl Checker<Starts> for HeardIsDurable {
//!     fn observe(&mut self, observed: &Observed<'_, Starts>) -> Judgement {
//!         match observed.fact() {
//!             None => Judgement::Irrelevant,
//!             Some(Seen::Durable(count)) => {
//!                 self.0.insert(observed.node, *count);
//!                 Judgement::Irrelevant
//!             }
//!             Some(Seen::Heard { from, count }) => {
//!                 let durable = self.0.get(from).copied().unwrap_or(0);
//!                 Judgement::holds_if(*count <= durable, || Flaw {
//!                     explanation: format!("{} heard of start {count} of {from}, not {durable}", observed.node),
//!                     witnesses: vec![observed.witness(*count)],
//!                 })
//!             }
//!         }
//!     }
//! }
//!
//! // A seed becomes a case, a case a run. The same case comes to the same digest, event for event.
//! let system = System::<(Node, Idle<Starts>, _, _)> {
//!     spec: Spec { clients: 0..=0, ..Spec::new("starts") },
//!     checks: Property::new("heard_is_durable", HeardIsDurable::default()),
//!     survival: StaticMajority,
//! };
//! let case = system.spec.expand(Hex(7), &Expansion::default());
//! let outcome = system.run(&case, &mut RunOptions::default())?;
//! assert_eq!(outcome.end, End::Passed);
//! assert!(outcome.counts["heard"] > 0);
//! let again = system.run(&case, &mut RunOptions::default())?;
//! assert_eq!(again.digest, outcome.digest);
//! # Ok::<(), sim::CaseError>(())
//! ```
//!
//! # Map
//!
//! Each module uses only those below it:
//!
//! | module | holds |
//! |---|---|
//! | `engine` | a run: the world and its event queue, network, disks, clocks, and the processes it hosts |
//! | `judge` | checkers and their findings, the state that they share with processes, and the budget of faults that a system survives |
//! | `event` | everything that can happen in a run, as one type, and the trace |
//! | `case` | one run as data: its settings, its plan, and the expansion of a seed |
//! | `vocabulary` | time, names, messages and facts, hashes, keyed randomness ([`sample`]) |

use std::hint;

mod case;
mod engine;
mod event;
mod judge;
mod vocabulary;

pub use case::fit::CaseError;
pub use case::ids::FIRST_OF_BRANCH;
pub use case::knobs::{
    CHOICE_PREFIX, CRASH_MODEL, GRACE_NS, HEAVY_INTERVAL_MS, INSTRUMENTED, KILL_CHILD_PPM, LASTING_STALLS,
    PROCESSOR_LEVEL, SIGCONT_PPM, SIGSTOP_PPM, SIGTERM_PPM, THREAD_SCHEDULE, VALUE_BYTES, VERSIONS_BEHIND, WRITEBACK,
    free_knobs,
};
pub use case::labels::{
    ABSENT_PREFIX, ASSERTION_PREFIX, CLIENT_ATTEMPTS, CLIENT_CONTACTS, LIMIT_PREFIX, MEMBER_GOALS, ON_RECOVERY,
    ON_RENAME, ON_RESIZE, ON_SYNC, ON_WRITE, OPERATOR_FACT, RESTARTS, SWITCHES, UNANSWERED, UNREAD,
};
pub use case::model::{
    Action, Case, Cue, DependencyFault, DependencyFaults, Item, Learned, MemberStep, Mode, Moment, Plan,
    READ_TIMEOUT_MAX, RUN_TIME, RequestId, Settings, SpinLoop, TransactionFault, Trigger, VersionStep, When, Wording,
};
pub use case::operator::{Membership, Operator, Pool, Site, Task};
pub use case::parts::{
    ClientLoad, CrashModel, Disks, Family, Fate, Fault, FaultKind, FaultKinds, Heal, ItemOutcome, Network, Point,
    SwitchBuckets, Target, ThreadSchedule, Workload,
};
pub use case::spec::{
    Expansion, FaultClass, Faults, Knob, Limits, Scale, Spec, has_crash_models, is_hosted, is_instrumented,
    prescribes_faults, with_random_arrangement,
};
pub use case::style::{HeavyLoad, PlanStyle, Plans, after_warm_up, healing_all, with_graceful_stops, without_back_off};
pub use case::swarm::arranged::order_before_boot;
pub use case::sweep::is_disturbance;
pub use case::template::{Prefix, TestCommand};
pub use case::upgrades::{Rollback, Versions};
pub use case::{knobs, labels};
pub use engine::closures::{EachFact, NodeProperty, Statement};
pub use engine::context::RunContext;
pub use engine::disk::File;
pub use engine::halt::{HALTED, Halt};
pub use engine::learning::{LoopRequest, repeat_with_loop};
pub use engine::notes::{note, remark, takes_notes};
pub use engine::outcome::{Activity, End, Fates, FaultCount, Outcome};
pub use engine::panics::{
    DEADLOCK, NOT_SIMULATED, SANITIZER, fail_by_deadlock, fail_by_sanitizer, fail_with, halt, keeps_backtrace,
    not_simulated, panic_from, refuse,
};
pub use engine::probe::Probe;
pub use engine::process::caller::{CallReply, Caller};
pub use engine::process::journal::{Found, Journal, Tail};
pub use engine::process::{
    Actor, ActorIo, Idle, Io, MessageOf, Process, Signal, Stop, assume_atomic_sectors, assume_ext4, delay_restart,
    end_disk_excuse, file_system, renew_disk, set_grace, set_unserved,
};
pub use engine::run::RunOptions;
pub use engine::script::{InFlight, Script, ScriptedCall};
pub use engine::state_log::{Describer, NodeState, SMALL_CLUSTER_MAX, StateLog};
pub use engine::system::{System, Types};
pub use engine::timers::Timers;
pub use engine::world::fault::NamedMessage;
pub use engine::world::{Pending, World};
pub use event::debug_text::{abridged_state, contrasted_states};
pub use event::{
    Caption, Causes, ClockEvent, Death, DiskEvent, Event, FileFate, FileNames, Handling, Input, LiveEvent, Loss,
    NameChange, NameFate, PlanEvent, ProcessEvent, Record, Remark, STARVATION_MIN, ScriptEvent, Segment, SessionEvent,
    SignalEvent, Stated, Taken, TracedEvent, Writes,
};
pub use judge::boxed::{BoxedChecks, BoxedSurvival};
pub use judge::caveats::{Caveats, Gap, Obstacle};
pub use judge::check::{Checker, Extent, Flaw, Judgement, Liveness, Observed, WarmUp, Witness};
pub use judge::claim::{Claim, Identity, Mistake, NodeCondition, RecoveryGap, Shortfall, UnrecoveredNode};
pub use judge::finding::{Class, Finding, ServerCauses, ServiceError};
pub use judge::property::{BrokenProperty, Checks, Evaluated, LivenessProperty, Property, Recovery};
pub use judge::shared::Shared;
pub use judge::steady::Steady;
pub use judge::survival::{
    AllReturn, Damage, DurableMajority, MajorityReturns, NodeDamage, Permission, Recoverable, Service, StaticMajority,
    Strike, Survival,
};
pub use vocabulary::{
    Annex, Channel, ContentHasher, Digest, DiskError, Domain, Epoch, Fact, Hex, Link, NoFact, NodeId, OperationId,
    Payload, Plain, PlainProtocol, Protocol, Refusal, Request, STOPPED, Salts, Seed, SegmentKind, Status, Time,
    content_hash, hash_printed, interned, is_of_engine, mix, property_of, sample,
};

/// The parts of a protocol test that its builder puts together.
pub mod protocol {
    pub use crate::engine::configs::Configs;
    pub use crate::engine::context::Explicit;
    pub use crate::engine::process::caller::Calling;
    pub use crate::engine::process::kinds::Either;
    pub use crate::engine::script::ScriptFn;
    pub use crate::judge::calls::{AnyCalls, AnyValue, CallChecks, FinalCalls};
}

/// The parts of a script that a hosted client needs to take its steps.
pub mod scripting {
    pub use crate::engine::process::script::{ScriptRequest, ScriptStep};
    pub use crate::engine::process::{ask_script, take_script_answer};
    pub use crate::engine::script::{place_of, unreached, wait_for_clients_at};
}

/// The dense variants of the seeds of state machines.
pub mod dense {
    pub use crate::case::model::Attack;
    pub use crate::case::swarm::dense::{Cues, is_dense, variant};
}

/// The parts of a case and of a trace that only the shrinker and the stories need.
pub mod explaining {
    pub use crate::case::fit::Knobs;
    pub use crate::case::stream::Stream;
    pub use crate::event::debug_text::{Difference, Kind, differences};
    pub use crate::event::{RETRANSMISSION, on_file, request_of};
    pub use crate::vocabulary::{PPM, Span, below, map_of, nanos};
}

/// The files that several processes share.
pub mod sharing {
    pub use crate::engine::context::SharedFile;
    pub use crate::engine::process::sharing::{publish, wake};
}

/// The points of a run, and what a search needs to inject faults there.
pub mod sweep {
    /// The ids of the items that a sweep adds.
    pub mod ids {
        pub use crate::case::ids::{SEQUELS, SWEPT};
    }

    pub use crate::case::point::{
        CHILD_WORK, FaultPlace, Occurrence, Passage, PointClass, PointKey, PointKind, Purpose, REST, Sighting,
        THREAD_WORK,
    };
    pub use crate::case::shape::Shape;
    pub use crate::case::swarm::everyday::vanishings;
    pub use crate::case::swarm::restarts::restarts;
    pub use crate::case::sweep::{HEAL_HORIZON_NS, SweepRules, Sweeps, is_swept, is_variant, struck_points, sync_ns};
    pub use crate::engine::point_log::PointLog;
    pub use crate::engine::process::Interference;
    pub use crate::engine::process::points::{add_work, end_variant, pass_point, take_interference, watches_points};
}

/// A place for breakpoints. A run with [`RunOptions::break_at`] calls it before that event.
///
/// It is at the root of the crate, because `gdb` needs the whole path.
#[inline(never)]
fn sim_break(event: u64) {
    hint::black_box(event);
}
