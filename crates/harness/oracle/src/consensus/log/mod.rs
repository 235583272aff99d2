//! Properties of any replicated log, whether Raft, Paxos or Zab keeps it.

mod acked_is_durable;
mod applied_is_held;
mod at_rest;
mod commit_bounds;
mod committed_prefix;
mod compaction_bounds;
mod declared_limits;
mod durable_survives;
mod integrity;
mod log_order;
mod progress;
mod read_content;
mod read_floor;
mod read_monotonic;
mod snapshot_content;
mod state_machine_safety;
mod term_monotonic;

pub(crate) use acked_is_durable::AckedIsDurable;
pub(crate) use applied_is_held::AppliedIsHeld;
pub use at_rest::AtRest;
pub use commit_bounds::CommitBounds;
pub use committed_prefix::CommittedPrefix;
pub use compaction_bounds::CompactionBounds;
pub use declared_limits::DeclaredLimits;
pub use durable_survives::DurableSurvives;
pub use integrity::Integrity;
pub use log_order::LogOrder;
pub use progress::Progress;
pub use read_content::ReadContent;
pub use read_floor::ReadFloor;
pub use read_monotonic::ReadMonotonic;
pub use snapshot_content::{SnapshotContent, prefix};
pub use state_machine_safety::StateMachineSafety;
pub use term_monotonic::TermMonotonic;
