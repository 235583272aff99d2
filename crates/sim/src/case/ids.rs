//! The ids of the plan items that Squall draws.
//!
//! An id says nothing about the action of its item, but it keys the random decisions about that. Each kind of item has a range of its own,
//! so that its items keep their ids when those of another kind are off.

use std::ops::RangeInclusive;

use crate::case::parts::FaultKind;

/// The faults that a seed draws one by one.
pub(super) const SINGLE: RangeInclusive<u32> = 1..=3_200;
/// A reset of a client's connection, and the clients that vanish after it.
pub(super) const VANISHINGS: RangeInclusive<u32> = 3_201..=3_210;
pub(super) const GRACEFUL_STOPS: RangeInclusive<u32> = 3_211..=3_212;
// The ids up to 5,800 are free for further kinds.
/// The drifts that last for a whole run, one for each process.
pub(super) const STEADY_DRIFTS: RangeInclusive<u32> = 5_801..=9_800;
/// The faults of the clocks of clients.
pub(super) const CLIENT_CLOCKS: RangeInclusive<u32> = 9_801..=10_000;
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
/// Resets of single connections.
pub(super) const RESETS: RangeInclusive<u32> = 11_821..=11_830;
/// Holds of background work.
pub(super) const HOLDS: RangeInclusive<u32> = 11_831..=11_840;
/// The faults that a sweep adds to a seed. Their number limits how often a variant is swept in turn.
pub const SWEPT: RangeInclusive<u32> = 11_841..=11_844;
/// The repetitions of such a fault, or the commands and the restart after it.
pub const SEQUELS: RangeInclusive<u32> = 11_845..=11_960;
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
pub(super) const BLOCK: u32 = 100;
const _: () = assert!(FaultKind::PLANNED.len() as u32 * BLOCK <= *SINGLE.end());

/// Returns the first id of each block.
pub(super) fn blocks(ids: RangeInclusive<u32>) -> impl Iterator<Item = u32> {
    ids.step_by(BLOCK as usize)
}
