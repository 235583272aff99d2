//! The count of runs since the last gain that a reader of the report sees.

use super::READABLE_SWITCHES;
use super::edit::{Best, switches};
use super::size::Size;

/// Tells when a search has had too many fruitless runs in a row.
#[derive(Clone, Copy)]
pub(super) struct Patience {
    runs_max: u64,
    /// The best case after the last gain, and the number of runs until then. Small gains add up, because they are compared with it.
    last_gain: Option<(Outline, u64)>,
}

/// What a report shows of the size of a case. A rounder number or another salt changes none of this.
#[derive(Clone, Copy)]
struct Outline {
    size: Size,
    /// The number of fault kinds and choices.
    ingredients: usize,
    switches: u64,
}

impl Patience {
    pub(super) fn new(runs_max: u64) -> Patience {
        Patience { runs_max, last_gain: None }
    }

    /// Returns the same limit for a further search.
    pub(super) fn renewed(self) -> Patience {
        Patience::new(self.runs_max)
    }

    /// Takes the best case after this number of runs, and returns whether the limit is reached.
    pub(super) fn is_used_up(&mut self, best: &Best, runs: u64) -> bool {
        let Some(outline) = Outline::of(best) else { return false };
        let earlier = self.last_gain.filter(|(earlier, _)| !outline.is_far_below(earlier));
        let (_, gained_at) = *self.last_gain.insert(earlier.unwrap_or((outline, runs)));
        // The switches are the plan of a race, and a schedule with fewer of them often takes a hundred attempts.
        runs - gained_at >= self.runs_max && outline.switches <= READABLE_SWITCHES
    }
}

impl Outline {
    fn of(best: &Best) -> Option<Outline> {
        let ingredients = best.case.fault_kinds().len() + best.case.choices().count();
        Some(Outline { size: best.size()?, ingredients, switches: switches(best.outcome.as_ref()?) })
    }

    fn is_far_below(&self, other: &Outline) -> bool {
        self.size.is_far_below(&other.size)
            || self.ingredients < other.ingredients
            || self.switches < other.switches.div_ceil(2)
    }
}
