//! The values that are the same in a stored case and in its model. They are released, so no type here gets a new field or fault.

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
pub(crate) use self::schedule::ALL_SWITCHES;
pub use self::schedule::ThreadSchedule;
pub use self::workload::{ClientLoad, Workload};
