//! Lets the seeds of a campaign share their boots.
//!
//! Round *r* has the seeds from index *r*² on, and they have one boot seed. So a short campaign still sees several clusters, and in a
//! long one each of many shards has several seeds for a boot.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use sim::{Case, Seed, Spec};

use crate::environment::Base;
use crate::memo::Memo;

/// The boots that are in use: that of this round and that of the next.
const KEPT: u64 = 2;

/// Returns the seed at an index of a campaign.
pub(crate) fn seed(base: Base, spec: &Spec, index: u64) -> Seed {
    spec.share_boot(base.seed(index), base.seed(boot_of(index)))
}

/// The first seed of a round has the boot seed of the next round, and so takes its snapshots in advance. Otherwise each job would boot
/// the same cluster at the start of a round.
fn boot_of(index: u64) -> u64 {
    let round = index.isqrt();
    round + u64::from(index == round * round)
}

/// Whether the seed at an index is the first one with its boot seed.
pub fn boots(index: u64) -> bool {
    boot_of(index) > index.isqrt()
}

/// Whether a sweep still has the recording of the seed at an index, when the seed at the `latest` one has begun.
pub fn is_recorded(index: u64, latest: u64) -> bool {
    boot_of(index) + 1 >= latest.isqrt()
}

/// Returns the generation of the seed at an index. Two of them make a round of seeds with one boot.
pub(crate) fn generation(index: u64) -> u64 {
    (4 * u128::from(index) + 1).isqrt() as u64
}

/// The snapshots of a campaign.
pub(crate) struct Boots {
    memos: Mutex<BTreeMap<u64, Memo>>,
    /// The variants of a sweep share more than the warm-up with their seeds, and may start after the first seeds of the next round.
    sweeps: bool,
    of_baseline: Option<Memo>,
}

impl Boots {
    pub(crate) fn new(sweeps: bool, of_baseline: Option<Memo>) -> Boots {
        Boots { memos: Mutex::default(), sweeps, of_baseline }
    }

    /// Returns the memo for the seed at an index. Those of earlier rounds end with their last run.
    pub(crate) fn memo(&self, index: u64) -> Memo {
        let (mut memos, behind) = (self.memos(), u64::from(self.sweeps));
        memos.retain(|boot, _| *boot + behind >= index.isqrt());
        memos.entry(boot_of(index)).or_insert_with(|| Memo::shared_by(KEPT + behind, self.sweeps)).clone()
    }

    /// Returns the memo for a run of the sweep: the one that has recorded its base, or else the latest one.
    pub(crate) fn memo_of_variant(&self, case: &Case, index: u64) -> Memo {
        if let Some(of_baseline) = self.of_baseline.as_ref().filter(|_| case.mode.is_calm) {
            let is_shared = case.plan.items.is_empty() && case.mode.overlap.is_none();
            return if is_shared { of_baseline.clone() } else { of_baseline.without_recording() };
        }
        let memos = self.memos();
        let known = memos.get(&boot_of(index)).or(memos.values().next_back()).cloned();
        drop(memos);
        known.unwrap_or_else(|| self.memo(index))
    }

    fn memos(&self) -> MutexGuard<'_, BTreeMap<u64, Memo>> {
        self.memos.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_boot_runs_a_round_before_its_other_seeds_and_two_are_kept() {
        assert_eq!(Vec::from_iter((0..11).map(boot_of)), [1, 2, 1, 1, 3, 2, 2, 2, 2, 4, 3]);
        let boots = Boots::new(false, None);
        for index in 0..1_000 {
            boots.memo(index);
            assert!(boots.memos().len() as u64 <= KEPT, "{index}");
        }
    }

    #[test]
    fn two_generations_make_a_round() {
        let starts = (1..50).filter(|index| generation(*index) != generation(index - 1));
        assert_eq!(Vec::from_iter(starts), [1, 2, 4, 6, 9, 12, 16, 20, 25, 30, 36, 42, 49]);
    }
}
