//! Tells a test that tests nothing from a few unlucky seeds.
//!
//! The faults of one seed can keep all clients from their work. So if fewer than five seeds are the reason for a warning, the next seeds
//! run until it no longer holds, or five show it. They enter no total and no digest.

use std::sync::atomic::Ordering;

use super::Pipeline;
use super::seeds::run_time;
use crate::environment::wall::Stopwatch;
use crate::environment::within;
use crate::report::{Report, Warning};
use crate::scenario::Scenario;

/// Some seeds cannot judge a gap, and so bring no decision.
const FURTHER_SEEDS_MAX: u64 = 8;

impl Pipeline<'_> {
    /// Returns the warnings about a report, without those that further seeds refute.
    pub(super) fn warnings(&self, scenario: &Scenario, report: &Report) -> Vec<Warning> {
        let mut warnings = Warning::all(scenario, report);
        if !warnings.iter().any(|warning| report.may_be_chance(warning)) {
            return warnings;
        }
        let _phase = self.watchdog.progress().phase(format!("{}: confirming a warning", scenario.name()));
        let (campaign, started, mut longer) = (self.campaign_of(scenario), Stopwatch::start(), report.clone());
        let run_time = run_time(self.seed_time, campaign.time);
        for index in report.seeds..report.seeds + FURTHER_SEEDS_MAX {
            if self.stop.load(Ordering::Relaxed) {
                warnings.retain(|warning| !longer.may_be_chance(warning));
                break;
            }
            let case = self.case_of(scenario, campaign.seed(scenario, index));
            let run = || campaign.run_case(self.runs(scenario), case, index, None);
            let Ok(Ok(run)) = within(move |age| age >= run_time, run) else { break };
            if matches!(run.outcome.end, sim::End::Passed) {
                longer.take(run);
            }
            let still = Warning::all(scenario, &longer);
            warnings.retain(|it| !report.may_be_chance(it) || still.iter().any(|other| other.check == it.check));
            let is_late = campaign.time.is_some_and(|time| started.elapsed() >= time);
            if is_late || !warnings.iter().any(|warning| longer.may_be_chance(warning)) {
                break;
            }
        }
        warnings
    }
}
