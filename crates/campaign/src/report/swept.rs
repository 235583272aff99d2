//! What a sweep has done, and what it has left.

use std::collections::BTreeMap;
use std::fmt::Write;

use serde::{Deserialize, Serialize};
use sim::dense::is_dense;
use sim::sweep::{PointClass, is_swept, struck_points};
use sim::{Action, Case, End, Hex, Outcome};

use super::{Failed, Report};
use crate::points::{SweptPoint, UntestedValues};
use crate::quantity::{counted, in_words};
use crate::run::Failure;
use crate::tally::FirstRound;

/// The results of the variants of a campaign. The other figures of its report are those of the fresh seeds, except for the failures.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Swept {
    pub(crate) variants: u64,
    /// The variants with a failure, and those of them with one that the scenario accepts.
    pub(crate) failed: u64,
    pub(crate) known: u64,
    /// The variants without a verdict.
    pub(crate) undecided: u64,
    /// The sum of their digests.
    digest: Hex,
    /// By class, and the rarest first.
    pub(crate) points: Vec<SweptPoint>,
    #[serde(default, skip_serializing_if = "UntestedValues::is_empty")]
    pub(crate) untested: UntestedValues,
    /// Whether the quick round has found nothing to disturb.
    #[serde(rename = "lacks_writes", default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) lacks_targets: bool,
    /// The variants of a suite's first round that have run, and their whole number.
    #[serde(skip)]
    pub(crate) first_round_progress: (usize, usize),
    /// The different actions of the variants.
    #[serde(skip)]
    pub(crate) actions: Vec<Action>,
}

/// The progress in one class of points.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(crate) struct ClassTotal {
    /// The points that some fault has struck, and all.
    swept: u64,
    known: u64,
    /// The same for the pairs of a point and a fault.
    swept_pairs: u64,
    known_pairs: u64,
}

impl Failed {
    /// Returns the origin of its seed, and names the variant if it is one.
    pub(crate) fn origin(&self, of_seed: String) -> String {
        let of_seed = if self.failure.stored.case.mode.is_calm {
            format!("the run without faults before {of_seed}")
        } else {
            of_seed
        };
        match struck_points(&self.failure.stored.case).join(", and then at ") {
            _ if self.failure.stored.case.mode.overlap.is_some() => format!("by overlapping requests of {of_seed}"),
            _ if self.failure.stored.case.mode.is_systematic => "by the systematic search".to_owned(),
            _ if is_dense(&self.failure.stored.case) => format!("by the dense variant of {of_seed}"),
            points if points.is_empty() && self.failure.stored.case.mode.is_calm => format!("by {of_seed}"),
            points if points.is_empty() => of_seed,
            points => format!("by the sweep of {of_seed}, at {points}"),
        }
    }
}

impl Report {
    pub(crate) fn first_round(&self) -> Option<FirstRound> {
        self.swept.as_ref().and_then(|swept| self.tally.first_round(&swept.points, &swept.untested))
    }
}

impl Swept {
    pub(crate) fn take(&mut self, case: &Case, outcome: &Outcome, failure: Option<&Failure>) {
        let item = case.plan.items.iter().find(|item| is_swept(item) && !self.actions.contains(&item.action));
        self.actions.extend(item.map(|item| item.action.clone()));
        self.variants += 1;
        self.failed += u64::from(failure.is_some());
        self.known += u64::from(failure.is_some_and(|failure| failure.accepted.is_some()));
        self.undecided += u64::from(matches!(outcome.end, End::Undecided(_)));
        self.digest.0 = self.digest.0.wrapping_add(outcome.digest.as_u64());
    }

    /// Adds the sweep of a shard.
    pub(super) fn merge(&mut self, other: &Swept) {
        self.untested.intersect(&other.untested);
        self.lacks_targets |= other.lacks_targets;
        self.variants += other.variants;
        self.failed += other.failed;
        self.known += other.known;
        self.undecided += other.undecided;
        self.digest.0 = self.digest.0.wrapping_add(other.digest.0);
        self.add_points(other.points.iter().cloned());
    }

    /// Takes the union with further points.
    pub(crate) fn add_points(&mut self, points: impl Iterator<Item = SweptPoint>) {
        self.points.extend(points);
        self.points.sort_by_key(|point| (point.class, point.point.clone()));
        self.points.dedup_by(|later, first| {
            let is_same = (later.class, &later.point) == (first.class, &first.point);
            if is_same {
                first.seen += later.seen;
                first.ambiguous |= later.ambiguous;
                // Each shard has its own part of the first round.
                let done = Vec::from_iter(
                    [&*first, &*later]
                        .into_iter()
                        .flat_map(|it| it.faults.keys().filter(|fault| it.has_had(fault)))
                        .cloned(),
                );
                first.unfinished.extend(later.unfinished.clone());
                first.unfinished.retain(|fault| !done.contains(fault));
                later.faults.iter().for_each(|(name, struck)| *first.faults.entry(name.clone()).or_default() += struck);
                // All shards have had the same earlier campaigns.
                first.earlier.extend(later.earlier.clone());
            }
            is_same
        });
        self.points.sort_by_key(|point| (point.class, point.seen, point.point.clone()));
    }

    pub(crate) fn classes(&self) -> BTreeMap<PointClass, ClassTotal> {
        let mut classes = BTreeMap::<PointClass, ClassTotal>::new();
        for point @ SweptPoint { class, faults, .. } in &self.points {
            let (total, swept) =
                (classes.entry(*class).or_default(), faults.keys().filter(|it| point.has_had(it)).count());
            total.swept += u64::from(faults.values().any(|struck| *struck > 0));
            total.known += 1;
            total.swept_pairs += swept as u64;
            total.known_pairs += faults.len() as u64;
        }
        classes
    }

    /// Returns the lines of `--verbose`: the progress, that of the first round if there is one, and the counts.
    pub(crate) fn lines(&self, first_round: Option<FirstRound>) -> impl Iterator<Item = String> {
        let counts = (!self.points.is_empty()).then(|| self.counts());
        [self.line()].into_iter().chain(first_round.map(|round| round.line)).chain(counts)
    }

    /// Says how many faults the sweep has tried, and where the others are.
    pub(crate) fn line(&self) -> String {
        let classes = self.classes();
        let tried: u64 = classes.values().map(|total| total.swept_pairs).sum();
        let known: u64 = classes.values().map(|total| total.known_pairs).sum();
        let targets = |is_named: fn(&ClassTotal) -> bool| {
            let named = classes.iter().filter(|(_, total)| is_named(total));
            in_words(&Vec::from_iter(named.map(|(class, _)| target(*class))))
        };
        let line = if known == 0 {
            "the sweep has found no file operation, message or log line at which to inject a fault".to_owned()
        } else if tried == known && !self.untested.is_empty() {
            format!("the sweep has tried the {known} targeted faults that it knows so far")
        } else if tried == known {
            format!("the sweep has tried each of its targeted faults, at {}", targets(|it| it.known_pairs > 0))
        } else {
            let left = targets(|it| it.swept_pairs < it.known_pairs);
            format!("the sweep has tried {tried} of {known} targeted faults; the rest are at {left}")
        };
        if self.untested.is_empty() {
            line
        } else {
            format!("{line}; no fault has been tried with {}", self.untested.words())
        }
    }

    /// Names what it has left, for the verdict of a campaign.
    pub(super) fn untried(&self) -> impl Iterator<Item = String> {
        let totals = self.classes().into_values();
        let (tried, known) = totals.fold((0, 0), |sum, it| (sum.0 + it.swept_pairs, sum.1 + it.known_pairs));
        let alike = self.points.iter().filter(|point| point.ambiguous).count() as u64;
        let parts = [
            (tried < known).then(|| format!("{} of {known} targeted faults", known - tried)),
            (!self.untested.is_empty()).then(|| format!("any fault with {}", self.untested.words())),
            (alike > 0).then(|| format!("the requests that Squall cannot tell apart, at {}", counted(alike, "point"))),
        ];
        parts.into_iter().flatten()
    }

    /// Returns the counts of variants and points, for `--verbose`.
    fn counts(&self) -> String {
        let mut line = format!("{} variant{} swept", self.variants, if self.variants == 1 { "" } else { "s" });
        for (position, (class, ClassTotal { swept, known, .. })) in self.classes().into_iter().enumerate() {
            let _ =
                write!(line, "{} {swept} of {known} points at {}", if position == 0 { "" } else { "," }, target(class));
        }
        line
    }
}

/// Names the points of a class for a reader who does not know the term.
fn target(class: PointClass) -> &'static str {
    match class {
        PointClass::Files => "file operations",
        PointClass::Messages => "messages",
        PointClass::Background => "background work",
        PointClass::Logs => "log lines",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a sweep with one point of files and one of messages, whose two faults each were injected this often.
    fn swept(of_files: [u64; 2], of_messages: [u64; 2]) -> Swept {
        let point = |class, counts: [u64; 2]| {
            let faults = ["crash", "stop"].map(String::from).into_iter().zip(counts).collect();
            let (earlier, unfinished) = Default::default();
            SweptPoint { class, point: "a point".into(), seen: 1, ambiguous: false, faults, earlier, unfinished }
        };
        let points = vec![point(PointClass::Files, of_files), point(PointClass::Messages, of_messages)];
        Swept { variants: 3, points, ..Swept::default() }
    }

    #[test]
    fn line_says_what_was_tried_and_where_the_rest_is() {
        for (sweep, expected) in [
            (swept([0, 0], [3, 0]), "tried 1 of 4 targeted faults; the rest are at file operations and messages"),
            (swept([1, 1], [1, 0]), "tried 3 of 4 targeted faults; the rest are at messages"),
            (swept([1, 1], [1, 2]), "tried each of its targeted faults, at file operations and messages"),
            (Swept::default(), "found no file operation, message or log line at which to inject a fault"),
        ] {
            assert_eq!(sweep.line(), format!("the sweep has {expected}"));
        }
        let counts = "3 variants swept 0 of 1 points at file operations, 1 of 1 points at messages";
        assert_eq!(swept([0, 0], [3, 0]).counts(), counts);
    }
}
