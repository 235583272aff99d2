//! The shards of one campaign, and the faults in their set.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::fmt;

use crate::environment::date;
use crate::report::ShardReport;
use crate::runner::Shard;

/// The results of the shards of one campaign.
pub(crate) struct Shards {
    /// The number of shards that the campaign has.
    pub(crate) count: u64,
    /// Each part with its scenario.
    pub(crate) parts: Vec<(String, Shard, ShardReport)>,
}

/// A fault in the set of shards.
pub(crate) enum ShardFault {
    /// Only the shards with these sorted numbers are `present`.
    Missing { present: Vec<u64>, count: u64 },
    /// A shard has fewer seeds than its `share`.
    Short { shard: Shard, seeds: u64, share: u64 },
    /// A shard came several times.
    Repeated { shard: Shard, times: usize },
    /// A shard came several times, with different digests.
    Conflicting { shard: Shard, times: usize },
    /// `today` has stood for these different dates.
    Days(BTreeSet<u64>),
}

impl Shards {
    /// Returns the dates for which `today` has stood in the shards of a scenario.
    pub(crate) fn days(&self, scenario: &str) -> BTreeSet<u64> {
        let own = self.parts.iter().filter(|(name, ..)| name == scenario);
        own.flat_map(|(.., part)| &part.samples).filter_map(|sample| sample.today_s).collect()
    }

    /// Returns one part for each shard with results for this scenario, and the faults of the others.
    pub(super) fn of(&self, scenario: &str, seeds: u64) -> (Vec<&ShardReport>, Vec<ShardFault>) {
        let own = self.parts.iter().filter(|(name, ..)| name == scenario);
        let mut all: Vec<(Shard, &ShardReport)> = own.map(|(_, shard, part)| (*shard, part)).collect();
        // An interrupted shard may have run again, so the copy with most seeds counts.
        all.sort_by_key(|(shard, part)| (*shard, Reverse(part.seeds), part.digest));
        let (mut parts, mut faults, mut present) = (Vec::new(), Vec::new(), Vec::new());
        for copies in all.chunk_by(|(one, _), (other, _)| one == other) {
            let ((shard, part), times) = (copies[0], copies.len());
            let share = shard.share(seeds);
            let seeds = part.seeds + part.abandoned.as_ref().map_or(0, |abandoned| abandoned.runs);
            if seeds < share {
                faults.push(ShardFault::Short { shard, seeds, share });
            }
            // Two copies can abandon different seeds.
            let is_whole = |copy: &ShardReport| copy.seeds == part.seeds && copy.abandoned.is_none();
            if is_whole(part) && copies.iter().any(|(_, copy)| is_whole(copy) && copy.digest != part.digest) {
                faults.push(ShardFault::Conflicting { shard, times });
            } else if times > 1 {
                faults.push(ShardFault::Repeated { shard, times });
            }
            parts.push(part);
            present.push(shard.number());
        }
        if (present.len() as u64) < self.count {
            faults.push(ShardFault::Missing { present, count: self.count });
        }
        faults.extend(Some(self.days(scenario)).filter(|days| days.len() > 1).map(ShardFault::Days));
        (parts, faults)
    }
}

impl fmt::Display for ShardFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ShardFault::Missing { present, count } => match (gaps(present, *count), count - present.len() as u64) {
                (number, 1) => write!(f, "shard {number}/{count} is missing"),
                (numbers, _) => write!(f, "shards {numbers} of {count} are missing"),
            },
            ShardFault::Days(days) => {
                let days = days.iter().copied().map(date::text).collect::<Vec<_>>().join(", ");
                write!(f, "the shards ran at different dates, {days}: give all of them the same SIM_TODAY")
            }
            ShardFault::Short { shard, seeds, share } => {
                write!(f, "shard {shard} has only {seeds} of its {share} seeds")
            }
            ShardFault::Repeated { shard, times } => write!(f, "shard {shard} came {times} times, and counts once"),
            ShardFault::Conflicting { shard, times } => {
                write!(f, "shard {shard} came {times} times, with different digests")
            }
        }
    }
}

/// Names the shards that are not among these sorted numbers.
fn gaps(present: &[u64], count: u64) -> String {
    let (starts, ends) =
        ([0].into_iter().chain(present.iter().copied()), present.iter().map(|number| number - 1).chain([count]));
    let gaps = starts.zip(ends).filter(|(before, last)| before < last);
    let names =
        gaps.map(|(before, last)| if before + 1 == last { last.to_string() } else { format!("{}-{last}", before + 1) });
    names.collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_shards_are_named_in_ranges() {
        let missing = |present: &[u64], count| ShardFault::Missing { present: present.to_vec(), count }.to_string();
        assert_eq!(missing(&[2], 2), "shard 1/2 is missing");
        assert_eq!(missing(&[1, 3, 7], 64), "shards 2, 4-6, 8-64 of 64 are missing");
    }
}
