//! Plans the runs that examine a disturbed operation.
//!
//! A proof takes several runs, and minutes of virtual time. So a variant only suspects, and one variant for each suspicion gets these runs.

use std::collections::{BTreeSet, VecDeque};

use sim::internal::knobs::EXAMINE;

use super::variant::{TargetedFault, Variant, VariantKind};
use crate::run::errors::Examination;

/// Each route asks for a search for leaks, and few have one. A batch has only this many, until the first round is over.
const LEAKS_PER_BATCH: usize = 2;

#[derive(Default)]
pub(super) struct Suspicions {
    keys: BTreeSet<u64>,
    operations: Vec<Variant>,
    leaks: VecDeque<Variant>,
}

impl Suspicions {
    pub(super) fn take(&mut self, variant: &Variant, aim: &TargetedFault, suspicions: &[(u64, Examination)]) {
        for (_, examination) in suspicions.iter().filter(|(key, _)| self.keys.insert(*key)) {
            let (mut case, role) = (variant.case.clone(), VariantKind::Examination(Box::new(aim.clone())));
            case.knobs.insert(EXAMINE.to_owned(), *examination as u64);
            let run = Variant { case, index: variant.index, seed: variant.seed, role };
            match examination {
                Examination::Operation => self.operations.push(run),
                Examination::Leak => self.leaks.push_back(run),
            }
        }
    }

    pub(super) fn next_runs(&mut self, is_past_first_round: bool) -> Vec<Variant> {
        let leaks = if is_past_first_round { self.leaks.len() } else { self.leaks.len().min(LEAKS_PER_BATCH) };
        self.operations.drain(..).chain(self.leaks.drain(..leaks)).collect()
    }
}
