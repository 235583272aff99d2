//! Plans the runs that overlap two requests of the load. Pairs and faults get about the same number of runs.

use std::collections::VecDeque;

use sim::content_hash;

use super::variant::{Variant, VariantKind};
use crate::mode::LoadRequest;
use crate::tally::{OperationNews, PairToOverlap};

/// The most pairs in a batch without faults.
const PAIRS_AT_ONCE: usize = 16;

/// An examination and a pair each need about this many reference runs.
pub(super) const REFERENCE_RUNS: usize = 4;

/// A seed is as long as about this many runs with a targeted fault, which resume from snapshots and end early.
const RUNS_PER_SEED: usize = 8;

/// The moments that are expected of a pair, until some have ended.
const MOMENTS_GUESS: usize = 4;

pub(super) struct Overlaps {
    /// Without any, seeds have little to show, and wait for all pairs.
    has_faults: bool,
    /// Whether only the pairs of the quick round run.
    pub(super) is_quick: bool,
    /// Those that come before the next seeds.
    urgent: VecDeque<Variant>,
    /// Their number can be the square of that of the routes.
    further: VecDeque<Variant>,
    share: Share,
}

/// The runs so far. A pair can have one moment or sixty, so no fixed number of pairs would be fair.
#[derive(Default)]
struct Share {
    of_faults: usize,
    of_pairs: usize,
    /// The pairs that have ended, and those that have been planned.
    pairs: usize,
    planned: usize,
}

impl Overlaps {
    pub(super) fn new(has_faults: bool) -> Overlaps {
        let (urgent, further) = (VecDeque::new(), VecDeque::new());
        Overlaps { has_faults, is_quick: false, urgent, further, share: Share::default() }
    }

    /// Takes the pairs that a run proposes. Those of the calm run are divided among the shards.
    pub(super) fn take(&mut self, variant: &Variant, news: &OperationNews, (shard, shards): (u64, u64)) {
        if matches!(variant.role, VariantKind::Overlap) {
            self.share.charge_pair(news.pairs.moments() as usize);
        }
        let all = news.to_overlap.iter().filter(|pair| !self.is_quick || is_of_quick_round(pair));
        for pair in all.filter(|it| it.copy.is_some() || content_hash(&it.requests) % shards == shard) {
            let mut case = variant.case.clone();
            LoadRequest::overlap(&pair.requests, &mut case);
            case.nodes.extend(pair.copy);
            let run = Variant { case, index: variant.index, seed: variant.seed, role: VariantKind::Overlap };
            let is_urgent = pair.is_urgent() || !self.has_faults;
            if is_urgent { &mut self.urgent } else { &mut self.further }.push_back(run);
        }
    }

    /// Returns the runs so far, and an estimate of those before the next seeds.
    pub(super) fn progress(&self) -> (usize, usize) {
        let open = self.urgent.len() + self.share.planned - self.share.pairs;
        (self.share.of_pairs, open * self.share.usual())
    }

    pub(super) fn take_seed(&mut self) {
        self.share.of_faults += RUNS_PER_SEED;
    }

    /// Returns the pairs for a batch with this many faults and examinations. All earlier batches have ended.
    pub(super) fn next_runs(&mut self, faults: usize, examinations: usize) -> Vec<Variant> {
        let due = self.share.pairs_beside(faults + examinations * (1 + REFERENCE_RUNS));
        let count = if faults == 0 { due.max(self.urgent.len().min(PAIRS_AT_ONCE)) } else { due };
        let runs = std::iter::from_fn(|| self.urgent.pop_front().or_else(|| self.further.pop_front()));
        let runs = Vec::from_iter(runs.take(count));
        self.share.planned += runs.len();
        runs
    }
}

/// Whether the quick round overlaps a pair: a request with itself, as after a double click. A `GET` is left out, because it
/// mostly writes to caches, and needs a run for each of its many accesses.
fn is_of_quick_round(pair: &PairToOverlap) -> bool {
    pair.is_urgent() && !pair.requests[0].route.starts_with("GET ")
}

impl Share {
    fn charge_pair(&mut self, moments: usize) {
        self.of_pairs += moments + REFERENCE_RUNS;
        self.pairs += 1;
    }

    /// Takes further runs with faults, and returns the number of pairs that would catch up with them.
    fn pairs_beside(&mut self, runs: usize) -> usize {
        self.of_faults += runs;
        self.of_faults.saturating_sub(self.of_pairs).div_ceil(self.usual())
    }

    /// Estimates the runs of one pair.
    fn usual(&self) -> usize {
        (self.of_pairs + MOMENTS_GUESS + REFERENCE_RUNS) / (self.pairs + 1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pairs_get_as_many_runs_as_faults_whatever_their_length() {
        for moments in [0, 4, 60] {
            let mut share = Share::default();
            for _ in 0..20 {
                (0..share.pairs_beside(48)).for_each(|_| share.charge_pair(moments));
            }
            assert!(
                share.of_pairs.abs_diff(20 * 48) <= 2 * (moments + REFERENCE_RUNS),
                "{moments}: {}",
                share.of_pairs
            );
        }
    }
}
