//! The faults, the network, the disks and the workload of a case.

mod crash_model;
mod environment;
mod fault;
mod plan;
mod schedule;
mod workload;

pub use self::crash_model::CrashModel;
pub use self::environment::{Disks, Network};
pub use self::fault::{Family, Fate, Fault, FaultKind, FaultKinds};
pub(crate) use self::fault::{Harm, TargetShape};
pub use self::plan::{Heal, ItemOutcome, Point, Target};
pub use self::schedule::{SwitchBuckets, ThreadSchedule};
pub use self::workload::{ClientLoad, Workload};
