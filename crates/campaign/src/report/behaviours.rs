//! The behaviours of runs, for the estimate of Good and Turing.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use sim::{End, FaultKind, Hex, Outcome, content_hash};

use super::labels::is_behaviour;

/// The behaviours that some seeds have shown.
///
/// A run makes *observations*: its end, and each fact, label and fault kind with the order of magnitude of its count. A *behaviour* is an
/// observation alone, or together with one fault kind that struck in the run. An example is "4 to 7 elections in a run with bit rot".
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Behaviours {
    seeds: u64,
    /// The key is the hash of an observation.
    observed: BTreeMap<Hex, Seen>,
}

/// The behaviours of one observation. A set of them has one bit for each fault kind, and [`ALONE`].
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
struct Seen {
    all: u64,
    /// The index of each seed with behaviours that no other seed showed, and these behaviours.
    unique: Vec<(u64, u64)>,
}

/// The bit of an observation without regard to faults.
const ALONE: u64 = 1 << FaultKind::ALL.len();

impl Behaviours {
    /// Adds the run of the seed with this index.
    pub fn add(&mut self, index: u64, outcome: &Outcome) {
        self.seeds += 1;
        let all = faults(outcome);
        for observation in observations(outcome) {
            self.observed.entry(observation).or_default().add(all, &[(index, all)]);
        }
    }

    /// Returns the number of runs.
    pub fn seeds(&self) -> u64 {
        self.seeds
    }

    /// Returns the number of seeds with a behaviour that no other seed showed. Their share estimates the chance of a new behaviour in the
    /// next seed.
    pub fn unique_seeds(&self) -> u64 {
        let indexes = self.observed.values().flat_map(|seen| &seen.unique).map(|(index, _)| index);
        indexes.collect::<BTreeSet<_>>().len() as u64
    }

    /// Whether a run shows a behaviour that none of these seeds showed.
    pub fn is_new(&self, outcome: &Outcome) -> bool {
        let all = faults(outcome);
        observations(outcome).any(|observation| self.observed.get(&observation).is_none_or(|seen| all & !seen.all != 0))
    }

    /// Adds the behaviours of other seeds.
    pub(super) fn merge(&mut self, other: &Behaviours) {
        self.seeds += other.seeds;
        for (observation, seen) in &other.observed {
            self.observed.entry(*observation).or_default().add(seen.all, &seen.unique);
        }
    }
}

impl Seen {
    fn add(&mut self, all: u64, unique: &[(u64, u64)]) {
        self.unique.retain_mut(|(_, own)| {
            *own &= !all;
            *own != 0
        });
        let new = unique.iter().map(|(index, own)| (*index, own & !self.all));
        self.unique.extend(new.filter(|(_, own)| *own != 0));
        self.all |= all;
    }
}

fn faults(outcome: &Outcome) -> u64 {
    let struck = outcome.faults.iter().filter(|(_, count)| count.fired > 0);
    struck.fold(ALONE, |all, (kind, _)| all | 1 << *kind as u32)
}

fn observations(outcome: &Outcome) -> impl Iterator<Item = Hex> {
    let end = match &outcome.end {
        End::Passed => "passed",
        End::Failed(violation) => &violation.signature,
        End::Unrecoverable(reason) => reason,
        End::Undecided(_) => "undecided",
    };
    // A fact and a label can have the same name. As one observation, they would make each other common.
    let facts = outcome.counts.iter().map(|(name, count)| ("fact", *name, *count));
    let labels = outcome.reached.iter().map(|(name, count)| ("label", *name, *count));
    let faults = outcome.faults.iter().map(|(kind, count)| ("fault", kind.name(), count.fired));
    let of_program = facts.chain(labels).filter(|(_, name, _)| is_behaviour(name));
    let all = of_program.chain(faults).chain([("end", end, 1)]);
    all.filter_map(|(sort, name, count)| Some(Hex(content_hash(&(sort, name, count.checked_ilog2()?)))))
}
