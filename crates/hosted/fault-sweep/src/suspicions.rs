//! Plans the runs that examine a disturbed operation.
//!
//! A proof takes several runs, and minutes of virtual time. So a variant only suspects, and one variant for each suspicion gets these runs.

use std::collections::{BTreeMap, BTreeSet};

use super::variant::{TargetedFault, Variant, VariantKind};
use crate::mode::Examination;
use crate::tally::{OperationNews, Route};

/// Each request to a dependency asks for a search for leaks, and few have one. There is one such search for this many variants, and this
/// many follow each generation of seeds.
pub(super) const LEAK_SHARE: usize = 16;

#[derive(Default)]
pub(super) struct Suspicions {
    keys: BTreeSet<u64>,
    operations: Vec<Variant>,
    /// By their number within their route, so that the routes take turns.
    leaks: BTreeMap<(usize, usize), Variant>,
    leaks_of_routes: BTreeMap<Option<Route>, usize>,
    /// The examinations that have been planned, and those that have ended.
    planned: usize,
    pub(super) ended: usize,
}

impl Suspicions {
    pub(super) fn take(&mut self, variant: &Variant, aim: &TargetedFault, news: &OperationNews) {
        for (key, examination) in &news.suspicions {
            if !self.keys.insert(*key) {
                continue;
            }
            let (mut case, role) = (variant.case.clone(), VariantKind::Examination(Box::new(aim.clone())));
            examination.add_to(&mut case);
            let run = Variant { case, index: variant.index, seed: variant.seed, role };
            match examination {
                Examination::Operation => self.operations.push(run),
                Examination::Leak => {
                    let count = self.leaks_of_routes.entry(news.routes.route().cloned()).or_default();
                    *count += 1;
                    self.leaks.insert((*count, self.keys.len()), run);
                }
            }
        }
    }

    /// Returns the next runs, with at most this many searches for leaks.
    pub(super) fn next_runs(&mut self, leaks: usize) -> Vec<Variant> {
        let leaks = std::iter::from_fn(|| self.leaks.pop_first()).take(leaks).map(|(_, run)| run);
        let runs = Vec::from_iter(self.operations.drain(..).chain(leaks));
        self.planned += runs.len();
        runs
    }

    /// The same with the first search of each route, and no further one.
    pub(super) fn first_runs(&mut self) -> Vec<Variant> {
        self.next_runs(self.first_leaks())
    }

    /// Returns the number of all [first runs](Self::first_runs) so far.
    pub(super) fn first_count(&self) -> usize {
        self.planned + self.operations.len() + self.first_leaks()
    }

    fn first_leaks(&self) -> usize {
        self.leaks.range(..(2, 0)).count()
    }
}
