//! Lets the seeds of a campaign share their boots.
//!
//! Round *r* has the seeds from index *r*² on, and they have one boot seed. So a short campaign still sees several clusters, and in a
//! long one each of many shards has several seeds for a boot.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use sim::{Seed, Spec};

use super::Memo;
use crate::environment::Base;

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

/// The snapshots of a campaign.
#[derive(Default)]
pub(crate) struct Boots(Mutex<BTreeMap<u64, Memo>>);

impl Boots {
    /// Returns the memo for the seed at an index. Those of earlier rounds end with their last run.
    pub(crate) fn memo(&self, index: u64) -> Memo {
        let mut memos = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        memos.retain(|boot, _| *boot >= index.isqrt());
        memos.entry(boot_of(index)).or_insert_with(|| Memo::for_warm_ups(KEPT)).clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_boot_runs_a_round_before_its_other_seeds_and_two_are_kept() {
        assert_eq!(Vec::from_iter((0..11).map(boot_of)), [1, 2, 1, 1, 3, 2, 2, 2, 2, 4, 3]);
        let boots = Boots::default();
        for index in 0..1_000 {
            boots.memo(index);
            assert!(boots.0.lock().unwrap().len() as u64 <= KEPT, "{index}");
        }
    }
}
