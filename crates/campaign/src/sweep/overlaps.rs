//! Plans the runs that overlap two requests of the load.

use std::collections::VecDeque;

use sim::content_hash;

use super::variant::{Variant, VariantKind};
use crate::run::errors::PairToOverlap;

/// The pairs after the calm run, and after each generation of seeds.
pub(super) const PAIRS_AT_ONCE: usize = 16;

/// A pair costs about as much as this many faults with their examinations, so both get half of the time.
pub(super) const FAULTS_PER_PAIR: usize = 4;

#[derive(Default)]
pub(super) struct Overlaps {
    urgent: VecDeque<Variant>,
    /// Their number can be the square of that of the routes.
    further: VecDeque<Variant>,
}

impl Overlaps {
    /// Takes the pairs that a run proposes. Those of the calm run are divided among the shards.
    pub(super) fn take(&mut self, variant: &Variant, pairs: &[PairToOverlap], (shard, shards): (u64, u64)) {
        for pair in pairs.iter().filter(|it| it.copy.is_some() || content_hash(&it.requests) % shards == shard) {
            let mut case = variant.case.clone();
            case.mode.overlap = Some(Box::new(pair.requests.clone()));
            case.nodes.extend(pair.copy);
            let run = Variant { case, index: variant.index, seed: variant.seed, role: VariantKind::Overlap };
            if pair.is_urgent() { &mut self.urgent } else { &mut self.further }.push_back(run);
        }
    }

    pub(super) fn next_runs(&mut self, count: usize) -> Vec<Variant> {
        std::iter::from_fn(|| self.urgent.pop_front().or_else(|| self.further.pop_front())).take(count).collect()
    }

    /// Returns the runs that must come before the next seeds.
    pub(super) fn urgent_runs(&mut self) -> Vec<Variant> {
        self.next_runs(self.urgent.len().min(PAIRS_AT_ONCE))
    }
}
