//! The parts of a test that its seeds have ignored: settings without effect, labels that never occur, and messages to nobody.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use sim::Outcome;

/// What some runs have ignored.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Ignored {
    /// The warnings for which one run is enough.
    certain: BTreeSet<String>,
    /// The other warnings, each with whether a run has refuted it.
    suspected: BTreeMap<String, bool>,
    /// The labels of all facts.
    facts: BTreeSet<String>,
}

impl Ignored {
    pub(super) fn take(&mut self, outcome: &Outcome) {
        self.certain.extend(outcome.caveats.warnings.iter().cloned());
        for (text, is_used) in &outcome.caveats.if_unused {
            *self.suspected.entry(text.clone()).or_default() |= is_used;
        }
        for label in outcome.counts.keys() {
            if !self.facts.contains(*label) {
                self.facts.insert((*label).to_owned());
            }
        }
    }

    pub(super) fn merge(&mut self, other: &Ignored) {
        let Ignored { certain, suspected, facts } = other.clone();
        self.certain.extend(certain);
        self.facts.extend(facts);
        suspected.into_iter().for_each(|(text, is_refuted)| *self.suspected.entry(text).or_default() |= is_refuted);
    }

    /// Returns the warnings that hold for any number of seeds.
    pub(crate) fn certain(&self) -> impl Iterator<Item = String> {
        self.certain.iter().cloned()
    }

    /// Returns the warnings about things that never happened. They mean little after a few seeds.
    pub(crate) fn never_used(&self, triggers: &[&str]) -> impl Iterator<Item = String> {
        let unused = self.suspected.iter().filter(|(_, is_refuted)| !**is_refuted).map(|(text, _)| text.clone());
        let unseen = triggers.iter().filter(|label| !self.facts.contains(**label));
        unused.chain(unseen.map(|label| format!("`triggers` names `{label}`, but no fact had this label")))
    }
}
