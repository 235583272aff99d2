//! The archive of a guided search: the runs that reached new features, and variants of them.

use std::collections::BTreeSet;

use sim::model::Item;
use sim::{Case, Expansion, Feature, ItemOutcome, Outcome, Seed, Spec, Time, mix, sample};

use super::branches::Redraw;

/// The number of runs between two changes of the archive. They follow from the same archive, so any number of threads can share them.
pub(crate) const GENERATION: u64 = 64;

/// One of this many runs has a fresh seed. Otherwise the search would never leave the first clusters and workloads.
const FRESH: u64 = 2;

/// The runs that reached new features, in the order of their discovery.
#[derive(Default)]
pub(crate) struct Archive {
    runs: Vec<Explored>,
    known: BTreeSet<u32>,
}

/// A finished run.
pub(crate) struct Explored {
    case: Case,
    items: Vec<ItemOutcome>,
    origin: Time,
    /// In the archive these are only the new ones.
    features: Vec<Feature>,
}

impl Explored {
    pub(crate) fn new(case: Case, outcome: &Outcome) -> Explored {
        Explored {
            case,
            items: outcome.items.clone(),
            origin: outcome.plan_origin(),
            features: outcome.features.clone(),
        }
    }
}

impl Archive {
    /// Adds a run if it reached a new feature before its heal. Later ones are of no use, because no fault strikes after the heal.
    pub(crate) fn add(&mut self, mut run: Explored) {
        let heal = run.origin + run.case.plan.heal.at_ns.as_duration();
        run.features.retain(|feature| feature.time < heal && self.known.insert(feature.id));
        if !run.features.is_empty() {
            self.runs.push(run);
        }
    }

    /// Returns a variant of an archived run. It differs from the moment of a discovery on. Returns `None` if it is the turn of a fresh
    /// seed.
    pub(crate) fn variant(&self, spec: &Spec, expansion: &Expansion, seed: Seed) -> Option<Case> {
        let draw = |index, bound| sample::below(mix(seed.0, index), bound);
        if self.runs.is_empty() || draw(0, FRESH) == 0 {
            return None;
        }
        let Explored { case, items, origin, features } = &self.runs[draw(1, self.runs.len() as u64) as usize];
        let begin = features[draw(2, features.len() as u64) as usize].time;
        let percent = 1 + draw(3, 50);
        let mut case = Redraw { begin, origin: *origin, seed, percent }.apply(case.clone(), items, spec);
        let kinds = spec.fault_kinds(expansion);
        case.plan.items.retain(|item| Item::decode(item).kind().is_none_or(|kind| kinds.contains(&kind)));
        Some(case)
    }
}
