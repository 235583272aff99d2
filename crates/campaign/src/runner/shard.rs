//! The parts of a campaign that run on different machines, and the merge of their reports.

use std::fmt;
use std::sync::atomic::Ordering;

use super::Campaign;
use crate::environment::progress::INTERRUPTED;
use crate::environment::{Watchdog, unless_interrupted};
use crate::report::{Report, Run, Sample, ShardReport, Undecided};
use crate::run::Runs;
use crate::scenario::Scenario;
use sim::knobs::DATE_S;

/// One of several equal parts of the seeds.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Shard {
    pub(super) first: u64,
    pub(super) of: u64,
}

impl Shard {
    /// All seeds.
    pub const WHOLE: Shard = Shard { first: 0, of: 1 };

    /// Returns part `number` of `of`, counted from 1, or `None` if there is no such part.
    pub fn new(number: u64, of: u64) -> Option<Shard> {
        (1..=of).contains(&number).then(|| Shard { first: number - 1, of })
    }

    /// Returns the number of this part, counted from 1.
    pub fn number(self) -> u64 {
        self.first + 1
    }

    /// Returns the number of all parts.
    pub fn count(self) -> u64 {
        self.of
    }

    /// Returns how many of the seeds of a campaign belong to this part.
    pub fn share(self, seeds: u64) -> u64 {
        seeds.saturating_sub(self.first).div_ceil(self.of)
    }
}

/// For example `2/4`, counted from 1.
impl fmt::Display for Shard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.number(), self.of)
    }
}

impl Campaign {
    /// Returns the report of a campaign with [`keep_going`](Self::keep_going) from the parts of its shards, in any order. Its wall time
    /// is their sum. Give each shard at most once.
    ///
    /// This repeats a few runs of each shard. The report lists those that differ as [`divergences`](Report::divergences).
    pub fn merge(&self, scenario: &Scenario, watchdog: &Watchdog, parts: &[&ShardReport]) -> Report {
        let mut report = self.empty_report(scenario);
        parts.iter().for_each(|part| report.add_totals(part));
        report.missing_seeds = self.seeds.map_or(0, |seeds| seeds.saturating_sub(report.seeds));
        let mut samples: Vec<&Sample> = parts.iter().flat_map(|part| &part.samples).collect();
        samples.sort_by_key(|sample| sample.index);
        let text = |done| format!("{}: repeating {done} of {} seeds of the shards", scenario.name(), samples.len());
        let phase = watchdog.progress().phase(text(0));
        for (done, sample @ Sample { index, digest, failure, learned, today_s, variant }) in
            samples.iter().copied().enumerate()
        {
            phase.update(|| text(done));
            // After a signal, the remaining time belongs to the failures.
            if failure.is_none() && INTERRUPTED.load(Ordering::Relaxed) {
                continue;
            }
            let again = || match variant {
                Some(stored) => self.run_case(Runs::new(scenario, watchdog), stored.case.clone(), *index, None),
                None => {
                    let mut case = scenario.expand(self.seed(scenario, *index), &self.expansion);
                    case.learned.extend(learned);
                    // The merge may run on another day.
                    case.knobs.extend(today_s.map(|date_s| (DATE_S.to_owned(), date_s)));
                    let run = self.run_case(Runs::new(scenario, watchdog), self.with_options(case), *index, None)?;
                    Ok(Run { is_fresh: true, ..run })
                }
            };
            let Some(again) = unless_interrupted(again) else {
                let (name, seed) = (scenario.name(), self.seed(scenario, *index));
                if !INTERRUPTED.load(Ordering::Relaxed) {
                    let reason = "abandoned in the merge, at the limit of --seed-time".to_owned();
                    let abandoned = Undecided { runs: 1, seed, index: *index, reason };
                    report.abandoned = Undecided::sum(report.abandoned.take(), Some(abandoned));
                } else if let Some((signature, _)) = failure {
                    watchdog.progress().print(&format!(
                        "{name}  seed {seed}: showed {signature} in its shard, and the interrupted merge lacks it"
                    ));
                }
                continue;
            };
            let again = again.ok().filter(|again| again.outcome.digest.as_u64() == digest.0);
            match (failure, again.map(|again| again.failure)) {
                (None, Some(None)) => {}
                (Some((_, hits)), Some(Some(mut failure))) => {
                    failure.stored.swept_fault = variant.as_ref().map(|it| it.swept_fault).unwrap_or_default();
                    report.take_failure(failure, *index, *hits);
                }
                _ => {
                    // The pipeline looks for the place at which its runs part.
                    report.first_passed.extend(failure.is_none().then(|| sample.clone()));
                    let ended =
                        failure.as_ref().map_or("passed".into(), |(signature, _)| format!("showed {signature}"));
                    report.divergences.push(format!(
                        "seed {} {ended} in its shard, and runs differently here",
                        self.seed(scenario, *index)
                    ));
                }
            }
        }
        report
    }
}
