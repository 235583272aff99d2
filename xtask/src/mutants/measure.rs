//! The measurement of one mutant with five campaigns.

use std::fmt;

use serde::{Deserialize, Serialize};
use shrink::Size;

use super::fuzzer::{Found, Fuzzer, Halt, Limit, Shrunk};
use super::median::{median, median_with_missing, worst};
use super::mutant::Mutant;

/// The bases of the campaigns. They are constant, so the results depend only on the sources.
pub(super) const BASES: [u64; 5] = [1, 2, 3, 4, 5];

/// A mutant and its measurement. An impossible mutant has none.
pub(super) struct Row<'a> {
    pub(super) mutant: &'a Mutant,
    pub(super) measured: Option<Measured>,
}

/// The results of the five campaigns.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) struct Measured {
    /// In the order of [`BASES`].
    pub(super) campaigns: Vec<Campaign>,
}

/// The result of one campaign.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) struct Campaign {
    pub(super) base: u64,
    /// The scenario with the failure, or the last one without a failure.
    pub(super) scenario: String,
    /// The number of seeds in this scenario, including the failing one.
    pub(super) seeds: u64,
    /// The number of events in these seeds.
    pub(super) events: u64,
    /// The violated property, or `None` after all events.
    pub(super) signature: Option<String>,
    pub(super) shrunk: Option<Shrunk>,
}

/// The verdict on a mutant.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Verdict {
    /// Every base violated an expected property.
    Found,
    /// Some bases did not.
    Missed {
        /// The number of bases without a violation.
        silent: usize,
        /// The number of bases with a violation that the mutant does not list.
        unlisted: usize,
    },
}

/// Runs the mutant's scenarios with each base until a failure, or for this number of events.
pub(super) fn measure(
    fuzzer: &Fuzzer<'_>,
    mutant: &Mutant,
    events: u64,
    is_interrupted: &dyn Fn() -> bool,
) -> Result<Measured, Halt> {
    let mut campaigns = Vec::new();
    for base in BASES {
        campaigns.push(campaign(fuzzer, mutant, base, events)?);
        if is_interrupted() {
            return Err(Halt::Interrupted);
        }
    }
    Ok(Measured { campaigns })
}

/// Runs the scenarios with one base until a failure. Each gets an equal part of the events.
pub(super) fn campaign(fuzzer: &Fuzzer<'_>, mutant: &Mutant, base: u64, events: u64) -> Result<Campaign, Halt> {
    let share = Limit::Events((events / mutant.scenarios.len() as u64).max(1));
    let mut last = None;
    for scenario in &mutant.scenarios {
        let Found { seeds, events, failure } = fuzzer.run(scenario, base, share)?;
        let has_failed = failure.is_some();
        let (signature, shrunk) = failure.map(|failure| (failure.signature, failure.shrunk)).unzip();
        last = Some(Campaign { base, scenario: scenario.clone(), seeds, events, signature, shrunk: shrunk.flatten() });
        if has_failed {
            break;
        }
    }
    Ok(last.expect("a mutant has a scenario"))
}

/// For example `found`, or `missed: 2 silent, 1 unlisted`.
impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Verdict::Missed { silent, unlisted } = self else { return f.write_str("found") };
        let counts = [(silent, "silent"), (unlisted, "unlisted")].into_iter().filter(|(count, _)| **count > 0);
        let counts: Vec<String> = counts.map(|(count, name)| format!("{count} {name}")).collect();
        write!(f, "missed: {}", counts.join(", "))
    }
}

impl Measured {
    pub(super) fn verdict(&self, mutant: &Mutant) -> Verdict {
        let missed = || self.campaigns.iter().filter(|campaign| !campaign.shows(mutant));
        let silent = missed().filter(|campaign| campaign.signature.is_none()).count();
        match missed().count() {
            0 => Verdict::Found,
            missed => Verdict::Missed { silent, unlisted: missed - silent },
        }
    }

    /// Whether every base violated an expected property.
    pub(super) fn is_found(&self, mutant: &Mutant) -> bool {
        self.verdict(mutant) == Verdict::Found
    }

    /// Returns all violated properties without duplicates, each with the scenario that found it.
    pub(super) fn violations(&self) -> Vec<(&str, &str)> {
        let violations = self.campaigns.iter().filter_map(Campaign::violation);
        let mut violations: Vec<(&str, &str)> = violations.collect();
        violations.sort_unstable();
        violations.dedup();
        violations
    }

    /// Returns the number of seeds of each campaign with an expected violation.
    pub(super) fn seeds(&self, mutant: &Mutant) -> Vec<Option<u64>> {
        self.of_each(mutant, |campaign| campaign.seeds)
    }

    /// Returns the number of events of each campaign with an expected violation.
    pub(super) fn events(&self, mutant: &Mutant) -> Vec<Option<u64>> {
        self.of_each(mutant, |campaign| campaign.events)
    }

    fn of_each(&self, mutant: &Mutant, count: impl Fn(&Campaign) -> u64) -> Vec<Option<u64>> {
        self.campaigns.iter().map(|campaign| campaign.shows(mutant).then(|| count(campaign))).collect()
    }

    /// Returns the medians of all shrunk cases, or `None` without any.
    pub(super) fn shrunk(&self) -> Option<Shrunk> {
        let shrunk: Vec<&Shrunk> = self.campaigns.iter().filter_map(|campaign| campaign.shrunk.as_ref()).collect();
        let size = |of: fn(&Shrunk) -> Size| {
            Some(Size {
                faults: median(shrunk.iter().map(|shrunk| of(shrunk).faults))?,
                nodes: median(shrunk.iter().map(|shrunk| of(shrunk).nodes))?,
                operations: median(shrunk.iter().map(|shrunk| of(shrunk).operations))?,
                virtual_ns: median(shrunk.iter().map(|shrunk| of(shrunk).virtual_ns))?,
            })
        };
        Some(Shrunk {
            from: size(|shrunk| shrunk.from)?,
            to: size(|shrunk| shrunk.to)?,
            runs: median(shrunk.iter().map(|shrunk| shrunk.runs))?,
            wall_ns: median(shrunk.iter().map(|shrunk| shrunk.wall_ns))?,
        })
    }

    /// Returns the results on one line.
    pub(super) fn summary(&self, mutant: &Mutant) -> String {
        let seeds: Vec<String> = self.campaigns.iter().map(|campaign| campaign.seeds.to_string()).collect();
        let by: Vec<String> =
            self.violations().iter().map(|(signature, scenario)| format!("; {signature} in {scenario}")).collect();
        format!("{}{}; seeds {}", self.verdict(mutant), by.concat(), seeds.join(" "))
    }
}

impl Campaign {
    fn violation(&self) -> Option<(&str, &str)> {
        Some((self.signature.as_deref()?, &self.scenario))
    }

    fn shows(&self, mutant: &Mutant) -> bool {
        self.signature.as_ref().is_some_and(|signature| mutant.properties.contains(signature))
    }
}

/// Formats the median and the largest value. A missing one is `-`.
pub(super) fn median_and_worst(values: &[Option<u64>]) -> [String; 2] {
    [median_with_missing(values), worst(values)].map(|value| value.map_or("-".into(), |value| value.to_string()))
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use crate::mutants::mutant::tests::mutant;

    /// Returns five campaigns with 1 to 5 seeds and 10 to 50 events.
    pub(in crate::mutants) fn measured(signatures: [Option<&str>; 5]) -> Measured {
        let campaign = |(base, signature): (u64, Option<&str>)| Campaign {
            base,
            scenario: "raft".into(),
            seeds: base,
            events: 10 * base,
            signature: signature.map(str::to_owned),
            shrunk: None,
        };
        Measured { campaigns: BASES.into_iter().zip(signatures).map(campaign).collect() }
    }

    const EXPECTED: Option<&str> = Some("raft::log_matching");

    #[test]
    fn mutant_is_found_if_every_base_violates_an_expected_property() {
        let found = measured([EXPECTED; 5]);
        assert!(found.is_found(&mutant()));
        assert_eq!(median_and_worst(&found.seeds(&mutant())), ["3", "5"]);
        assert_eq!(found.summary(&mutant()), "found; raft::log_matching in raft; seeds 1 2 3 4 5");
    }

    #[test]
    fn mutant_is_missed_after_an_unexpected_violation_or_none() {
        let other = measured([EXPECTED, EXPECTED, Some("raft::liveness"), EXPECTED, EXPECTED]);
        assert_eq!(other.verdict(&mutant()), Verdict::Missed { silent: 0, unlisted: 1 });
        assert_eq!(other.violations(), [("raft::liveness", "raft"), ("raft::log_matching", "raft")]);
        assert_eq!(median_and_worst(&other.seeds(&mutant())), ["4", "-"]);
        let silent = measured([None; 5]);
        assert_eq!(silent.summary(&mutant()), "missed: 5 silent; seeds 1 2 3 4 5");
        assert_eq!(median_and_worst(&silent.events(&mutant())), ["-", "-"]);
    }

    #[test]
    fn each_size_of_shrunk_cases_has_its_own_median() {
        let mut measured = measured([EXPECTED; 5]);
        assert_eq!(measured.shrunk(), None);
        let size = |faults, nodes| Size { faults, nodes, operations: 1, virtual_ns: 1 };
        for (campaign, (faults, nodes)) in measured.campaigns.iter_mut().zip([(9, 3), (1, 5), (4, 4)]) {
            campaign.shrunk =
                Some(Shrunk { from: size(faults, nodes), to: size(1, 2), runs: faults.into(), wall_ns: 0 });
        }
        let shrunk = measured.shrunk().expect("three cases were shrunk");
        assert_eq!((shrunk.from, shrunk.to, shrunk.runs), (size(4, 4), size(1, 2), 4));
    }
}
