//! The ids of plan items, and who owns them.
//!
//! Random decisions of a run depend on the id of their item, and stored cases name an action by it. So no range may move.

use std::ops::RangeInclusive;

use crate::case::fault::FaultKind;

/// The faults that a seed draws one by one.
pub(super) const SINGLE: RangeInclusive<u32> = 1..=10_000;
/// Series of faults, such as a crash loop.
pub(super) const SERIES: RangeInclusive<u32> = 10_001..=10_400;
/// Series that wait for disk requests.
pub(super) const AIMED: RangeInclusive<u32> = 10_401..=10_700;
/// Faults that wait for a line of output.
pub(super) const AT_LINES: RangeInclusive<u32> = 10_701..=10_800;
/// Faults that aim into a command or a change of members.
pub(super) const INTERRUPTIONS: RangeInclusive<u32> = 10_801..=11_000;
pub(super) const COMMANDS: RangeInclusive<u32> = 11_001..=11_500;
pub(super) const ADDITIONS: RangeInclusive<u32> = 11_501..=11_600;
pub(super) const REMOVALS: RangeInclusive<u32> = 11_601..=11_700;
pub(super) const REPLACEMENTS: RangeInclusive<u32> = 11_701..=11_800;
/// Faults that wait for an answer.
pub(super) const AT_ANSWERS: RangeInclusive<u32> = 11_801..=11_820;
// The ids up to 12,000 are free for further actions.
pub(super) const UPGRADES: RangeInclusive<u32> = 12_001..=16_000;
pub(super) const ROLLBACKS: RangeInclusive<u32> = 16_001..=20_000;
/// All ids from here on belong to users.
pub(super) const FIRST_ARRANGED: u32 = 20_001;

/// The number of ids for one kind of short faults, for one series, or for one round of long faults.
pub(super) const BLOCK: u32 = 100;
const _: () = assert!(FaultKind::PLANNED.len() as u32 * BLOCK <= *SINGLE.end());

/// Returns the first id of each block. With a block of its own, an item keeps its id when those of another kind are off.
pub(super) fn blocks(ids: RangeInclusive<u32>) -> impl Iterator<Item = u32> {
    ids.step_by(BLOCK as usize)
}
