//! What the checks of a run share with its processes.
//!
//! A process boots without any value of its scenario. That suits a tested system, but a workload may have to know how far the run has come.

use std::collections::BTreeSet;

use crate::case::model::Item;
use crate::vocabulary::{Annex, NodeId, Time};

/// The values that both checks and processes can reach. They are no part of the digest.
#[derive(Clone, Default)]
pub struct Shared {
    /// The labels that the [`Steady`](crate::Steady) properties count. With a misspelt one, the property would always hold.
    pub(crate) counted_labels: BTreeSet<&'static str>,
    /// Hears of each due item of the plan, which checkers do not.
    pub on_strike: Option<OnStrike>,
    /// What the caller of the run passes to its own checks and processes.
    pub annex: Annex,
}

/// Receives an item, its processes unless it was withheld, and the time.
type OnStrike = fn(&Shared, &Item, Option<&[NodeId]>, Time);
