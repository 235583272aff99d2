//! Estimates for further seeds: the chance of a new behaviour, and the rate of failures.

use super::Report;

/// A failure with the rate 3/n stays away from n seeds with a chance of e^-3, just under 5 %.
pub(crate) const RULE_OF_THREE: u64 = 3;

impl Report {
    /// Returns the number of fresh seeds that ended without a failure and without doubt.
    pub(crate) fn clean_seeds(&self) -> u64 {
        // The report lacks the failures that the merge could not repeat. A shard may be missing because a seed hung.
        if !self.divergences.is_empty() || self.missing_seeds > 0 {
            return 0;
        }
        let undecided = self.undecided.as_ref().map_or(0, |undecided| undecided.runs);
        let undecided = undecided.saturating_sub(self.swept.as_ref().map_or(0, |swept| swept.undecided));
        self.behaviours.seeds().saturating_sub(self.failed_seeds() + undecided)
    }

    /// Returns the same for the seeds and their variants together, and 0 without variants.
    pub(crate) fn clean_swept_runs(&self) -> u64 {
        if self.dense.variants > 0 {
            return self.clean_seeds() + self.dense.clean();
        }
        let swept = self.swept.as_ref().filter(|_| self.clean_seeds() > 0);
        swept.map_or(0, |swept| self.clean_seeds() + swept.variants.saturating_sub(swept.failed + swept.undecided))
    }

    /// Returns sentences about further seeds: the chance of a new behaviour, and a bound on the rate of failures if there was none.
    pub fn silence(&self) -> Vec<String> {
        let (seeds, clean) = (self.behaviours.seeds(), self.clean_seeds());
        if seeds <= RULE_OF_THREE {
            return Vec::new();
        }
        let novelty = match self.behaviours.unique_seeds() {
            0 => format!(
                "one more seed will hardly show a new behaviour: none of {seeds} fresh seeds had one of its own"
            ),
            unique => format!(
                "one more seed shows a new behaviour with a chance of {}: {unique} of {seeds} fresh seeds had one of their own",
                chance(unique, seeds)
            ),
        };
        let is_silent = self.failures.is_empty() && self.error.is_none();
        let bound = (is_silent && clean > RULE_OF_THREE).then(|| match clean / RULE_OF_THREE {
            1 => format!("no failure in {clean} fresh seeds, which are too few to rule out even a frequent bug"),
            one_in => format!(
                "no failure in {clean} fresh seeds, so at most 1 seed in {one_in} would fail, with 95 % confidence"
            ),
        });
        [novelty].into_iter().chain(bound).collect()
    }
}

/// Formats a chance as `40 %`, or as `1 in 250` if it is small.
fn chance(part: u64, whole: u64) -> String {
    match (whole + part / 2) / part {
        ..10 => format!("{} %", 100 * part / whole),
        one_in => format!("1 in {one_in}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn large_chances_are_percentages() {
        assert_eq!(
            [chance(7, 7), chance(2, 5), chance(1, 10), chance(3, 2_000)],
            ["100 %", "40 %", "1 in 10", "1 in 667"]
        );
    }
}
