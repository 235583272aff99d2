//! What each node tells about itself. The real values differ between machines and between runs.

pub use crate::message::MEMORY_BYTES;

/// The id of the first process of a node.
pub const PROCESS_ID: u32 = 1;
/// The default user of the first process. Also the id of their group.
pub const USER_ID: u32 = 1000;
pub const FREE_BYTES: u64 = 8 << 30;
pub const RESIDENT_BYTES: u64 = 64 << 20;
pub const RELEASE: &str = "6.12.0";
pub const VERSION: &str = "#1 SMP";
/// The monotonic clock at the boot. Programs subtract durations from an `Instant`, which must not become negative.
pub const UPTIME_NS: u64 = 1_000_000 * 1_000_000_000;
