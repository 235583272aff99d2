//! The ids of plan items, and who owns them.
//!
//! Random decisions of a run depend on the id of their item, so no range may move. An action can have any id. A kind of item needs a
//! range only if fresh seeds draw it, so that its items keep their ids when those of another kind are off.

use std::ops::RangeInclusive;

use crate::case::parts::FaultKind;

/// The faults that a seed draws one by one.
pub(in crate::case) const SINGLE: RangeInclusive<u32> = 1..=3_200;
/// A reset of a client's connection, and the clients that vanish after it.
pub(in crate::case) const VANISHINGS: RangeInclusive<u32> = 3_201..=3_210;
pub(in crate::case) const GRACEFUL_STOPS: RangeInclusive<u32> = 3_211..=3_212;
// The ids up to 5,800 are free for further kinds.
/// The drifts that last for a whole run, one for each process.
pub(in crate::case) const STEADY_DRIFTS: RangeInclusive<u32> = 5_801..=9_800;
/// The faults of the clocks of clients.
pub(in crate::case) const CLIENT_CLOCKS: RangeInclusive<u32> = 9_801..=10_000;
/// Series of faults, such as a crash loop.
pub(in crate::case) const SERIES: RangeInclusive<u32> = 10_001..=10_400;
/// Series that wait for disk requests.
pub(in crate::case) const AIMED: RangeInclusive<u32> = 10_401..=10_700;
/// Faults that wait for a line of output.
pub(in crate::case) const AT_LINES: RangeInclusive<u32> = 10_701..=10_800;
/// Faults that aim into a command or a change of members.
pub(in crate::case) const INTERRUPTIONS: RangeInclusive<u32> = 10_801..=11_000;
pub(super) const COMMANDS: RangeInclusive<u32> = 11_001..=11_500;
pub(super) const ADDITIONS: RangeInclusive<u32> = 11_501..=11_600;
pub(super) const REMOVALS: RangeInclusive<u32> = 11_601..=11_700;
pub(super) const REPLACEMENTS: RangeInclusive<u32> = 11_701..=11_800;
/// Faults that wait for an answer.
pub(in crate::case) const AT_ANSWERS: RangeInclusive<u32> = 11_801..=11_820;
/// Resets of single connections.
pub(in crate::case) const RESETS: RangeInclusive<u32> = 11_821..=11_830;
/// Holds of background work.
pub(in crate::case) const HOLDS: RangeInclusive<u32> = 11_831..=11_840;
/// The faults that a sweep adds to a seed. Their number limits how often a variant is swept in turn.
pub(in crate::case) const SWEPT: RangeInclusive<u32> = 11_841..=11_844;
/// The repetitions of such a fault, or the commands and the restart after it.
pub(in crate::case) const SEQUELS: RangeInclusive<u32> = 11_845..=11_960;
// The ids up to 12,000 are free too.
pub(super) const UPGRADES: RangeInclusive<u32> = 12_001..=16_000;
pub(super) const ROLLBACKS: RangeInclusive<u32> = 16_001..=20_000;
/// All ids from here on belong to users.
pub(super) const FIRST_ARRANGED: u32 = 20_001;
/// A script numbers its faults from here on. They are in no case.
pub(crate) const FIRST_SCRIPTED: u32 = 90_001;
/// A branch of `why` numbers its new faults from here on.
pub const FIRST_OF_BRANCH: u32 = 1_000_000;

/// The number of ids for one kind of short faults, for one series, or for one round of long faults.
pub(in crate::case) const BLOCK: u32 = 100;
const _: () = assert!(FaultKind::PLANNED.len() as u32 * BLOCK <= *SINGLE.end());

/// Returns the first id of each block.
pub(in crate::case) fn blocks(ids: RangeInclusive<u32>) -> impl Iterator<Item = u32> {
    ids.step_by(BLOCK as usize)
}
