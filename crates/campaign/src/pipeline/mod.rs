//! The way from scenarios to their [`Findings`]. `check()`, `fuzz` and `merge` all take it, in four stages:
//!
//! | stage | module | does |
//! |---|---|---|
//! | 1 | `stored` | runs the stored cases; the search for a failure that a case has lost waits for the fresh seeds |
//! | 2 | `seeds`, `forecast`, `provisional`, `parts`, `shards` | runs the fresh seeds and stores each failure at once, or merges the shards that ran them |
//! | 3 | `warning`, `luck`, `repeats`, `accepted`, `incidents` | judges whether the seeds tested enough, runs a few of them twice, and lists their incidents |
//! | 4 | `compare`, `history`, `previous`, `failures`, `effort`, `lines`, `leftovers` | compares each failure with the last campaign, then shrinks and stores it |
//!
//! The pipeline prints only its progress. A test and the command line each bring a [`Printer`], and put the findings into words, in the order of `groups`.
//! An [`Error`] means that they cannot do what the user asked for. A [`Problem`] is a finding, like a failure.

#![cfg_attr(not(feature = "cli"), expect(dead_code, reason = "tests have no shards and no last campaign"))]

mod accepted;
mod compare;
mod effort;
pub(crate) mod failures;
mod forecast;
pub(crate) mod groups;
pub(crate) mod history;
pub(crate) mod incidents;
mod leftovers;
pub(crate) mod lines;
mod luck;
mod parts;
pub(crate) mod previous;
mod problem;
mod provisional;
mod repeats;
mod seeds;
pub(crate) mod shards;
mod stored;
mod unfit;
mod warning;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::slice;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use sim::Case;

pub(crate) use self::failures::{HandledFailure, Standing};
use self::history::{Fixed, History};
use self::incidents::Listed;
use self::previous::Previous;
#[cfg(feature = "cli")]
pub(crate) use self::previous::REPORT_FORMAT;
pub(crate) use self::problem::{Cause, Problem};
use self::provisional::Provisional;
pub(crate) use self::seeds::Sweeping;
#[cfg(feature = "cli")]
pub(crate) use self::seeds::run_time;
use self::shards::Shards;
pub(crate) use self::stored::StoredResult;
pub(crate) use self::unfit::{Unfit, catches_panics};
use crate::corpus::{self, KnownGaps};
use crate::environment::cores::Cores;
use crate::environment::{Place, Watchdog};
use crate::health_check::HealthCheck;
use crate::report::{Failed, HarnessError, Report, Warning};
use crate::run::Runs;
use crate::run::shrinking::ShrinkLimits;
use crate::runner::Campaign;
use crate::scenario::Scenario;
use crate::story::ReplayCommand;

/// The settings of a campaign over several scenarios.
pub(crate) struct Pipeline<'a> {
    pub(crate) rules: Rules,
    pub(crate) printer: &'a dyn Printer,
    pub(crate) place: &'a Place,
    pub(crate) watchdog: &'a Watchdog,
    /// Ends the campaign early, with the findings so far.
    pub(crate) stop: &'a AtomicBool,
    /// All scenarios share its time. Its other limits hold for each of them.
    pub(crate) campaign: Campaign,
    /// The scenarios that get a sweep.
    pub(crate) sweeping: Sweeping,
    /// The real time for one run of a seed or of a stored case.
    pub(crate) seed_time: Option<Duration>,
    /// The cores of which a slow campaign may take the idle ones.
    pub(crate) idle_cores: Option<&'a Cores>,
    /// The folder for new cases.
    pub(crate) directory: PathBuf,
    /// The finder that new cases record.
    pub(crate) finder: String,
    /// `None` stores failures as they were found.
    pub(crate) shrink_time: Option<ShrinkLimits>,
    pub(crate) previous: Previous,
    /// The options that change the run of a seed. Two campaigns are comparable only if these are equal.
    pub(crate) options: Vec<String>,
}

/// All differences between the campaign of a test and that of a command.
#[derive(Clone, Copy)]
pub(crate) enum Rules {
    /// The first failure or problem ends the campaign. A scenario that keeps going has one failure for each signature. So each failure
    /// gets the whole time for shrinking. An expected failure is a success. A missed goal is a problem.
    /// With `seeks_goals`, more seeds run while a label of a goal is missing.
    Test { shrinks_stored: bool, seeks_goals: bool },
    /// All stored cases run, and all failures share the time for shrinking. Missed goals and the lesser health checks are problems only
    /// on request.
    Command { deny_miss: bool },
}

/// The source of the results of fresh seeds.
#[derive(Clone, Copy)]
pub(crate) enum Seeds<'a> {
    /// This process runs all of them.
    All,
    /// This process runs a part. The merge runs the stored cases and judges the coverage, once for all shards.
    Shard,
    /// Shards have run them.
    Merged(&'a Shards),
}

/// The words that the pipeline needs while it runs, and the news that should not wait for its end.
pub(crate) trait Printer {
    /// Returns the command that replays a stored case without these properties.
    fn replay_case(&self, path: &Path, ignored: &BTreeSet<String>) -> ReplayCommand;

    /// Returns the command that replays a case without a file.
    fn replay_seed(&self, case: &Case) -> ReplayCommand;

    /// Describes where a campaign found a failure.
    fn origin(&self, campaign: &Campaign, report: &Report, failed: &Failed) -> Option<String>;

    /// Announces a problem.
    fn problem(&self, _: &Problem) {}
}

/// Everything that a campaign has found.
#[derive(Default)]
pub(crate) struct Findings<'a> {
    /// The stored cases that ran to a result.
    pub(crate) stored: Vec<StoredResult>,
    /// The scenarios whose seeds began.
    pub(crate) scenarios: Vec<ScenarioResult<'a>>,
    pub(crate) problems: Vec<Problem>,
}

/// The results of the fresh seeds of one scenario.
pub(crate) struct ScenarioResult<'a> {
    pub(crate) scenario: &'a Scenario,
    pub(crate) report: Report,
    pub(crate) warnings: Vec<Warning>,
    /// The gaps that it has, and that the user has accepted.
    pub(crate) accepted_gaps: KnownGaps,
    pub(crate) failures: Vec<HandledFailure>,
    pub(crate) incidents: Listed,
    pub(crate) fixed: Vec<Fixed>,
    /// Earlier failures that this campaign cannot judge, because they are ignored, hidden by another one, or migrated.
    pub(crate) unchecked: Vec<History>,
}

impl Pipeline<'_> {
    /// Runs all stages.
    pub(crate) fn run<'a>(&self, scenarios: &[&'a Scenario], seeds: Seeds<'_>) -> Findings<'a> {
        let mut findings = Findings::default();
        scenarios.iter().for_each(|scenario| crate::secrets::note_public(scenario.name()));
        scenarios.iter().for_each(|scenario| corpus::read_known_findings(&self.place.corpus, scenario));
        let with_corpus = if matches!(seeds, Seeds::Shard) { &[] } else { scenarios };
        let passed = with_corpus.iter().flat_map(|scenario| self.run_corpus(scenario, &mut findings)).collect();
        let (mut shrink_time, provisional) = (self.shrink_time, Provisional::default());
        for (left, scenario) in (1..=scenarios.len()).rev().zip(scenarios) {
            let mut report = match seeds {
                Seeds::Merged(shards) => self.merge(scenario, shards, &mut findings),
                Seeds::All | Seeds::Shard if self.is_over(scenario, &findings) => continue,
                Seeds::All | Seeds::Shard => self.run_seeds(scenario, left, &findings, &provisional),
            };
            let (mut warnings, mut accepted_gaps) = (Vec::new(), KnownGaps::new());
            if !matches!(seeds, Seeds::Shard) {
                report.set_broken_parts_apart(scenario);
                warnings.extend(self.repeat_seeds(scenario, &report));
                warnings.extend(self.warnings(scenario, &report));
                warnings.extend(self.unstarted_checks(scenario, &report));
                accepted_gaps = self.apply_acceptances(scenario, &report, &mut warnings, &mut findings);
            }
            self.add_problems(scenario, &report, &mut findings);
            let (failures, fixed, unchecked) = (Vec::new(), Vec::new(), Vec::new());
            let incidents =
                if matches!(seeds, Seeds::Shard) { Listed::default() } else { self.list_incidents(scenario, &report) };
            let mut result =
                ScenarioResult { scenario, report, warnings, accepted_gaps, failures, incidents, fixed, unchecked };
            // Only a new failure ends the campaign, so find out now whether it is known.
            if !self.campaign.keep_going {
                let of_stored = failures_of(&findings.stored);
                self.handle_failures(slice::from_mut(&mut result), &of_stored, &mut shrink_time, &provisional);
            }
            findings.scenarios.push(result);
        }
        self.search_for_failures(passed, &mut findings);
        if self.campaign.keep_going {
            self.handle_failures(
                &mut findings.scenarios,
                &failures_of(&findings.stored),
                &mut shrink_time,
                &provisional,
            );
        }
        self.clear_provisional(&provisional, &findings);
        let denied: Vec<Problem> = findings.scenarios.iter().flat_map(|result| self.denied(result)).collect();
        denied.into_iter().for_each(|problem| self.add(problem, &mut findings));
        findings
    }

    pub(crate) fn runs<'b>(&'b self, scenario: &'b Scenario) -> Runs<'b> {
        Runs::new(scenario, self.watchdog)
    }

    /// Whether the findings end the campaign before the next run of this scenario.
    fn is_over(&self, scenario: &Scenario, findings: &Findings<'_>) -> bool {
        let goes_on = |handled: &HandledFailure| {
            scenario.keeps_going() && handled.failure.stored.case.scenario == scenario.name()
        };
        let has_failed = findings.failures().any(|it| it.counts() && !goes_on(it)) && !self.campaign.keep_going;
        let ends = |problem: &Problem| self.is_test() || problem.is_bug();
        has_failed || findings.problems.iter().any(ends) || self.stop.load(Ordering::Relaxed)
    }

    /// Returns the report of a scenario from its parts, and adds their problems.
    fn merge(&self, scenario: &Scenario, shards: &Shards, findings: &mut Findings<'_>) -> Report {
        let (parts, faults) = shards.of(scenario.name(), self.campaign.seeds.unwrap_or_default());
        faults.into_iter().for_each(|fault| self.add(Problem::of(scenario, Cause::Shards(fault)), findings));
        let report = self.campaign_of(scenario).merge(scenario, self.watchdog, &parts);
        if let Some((first, more)) = report.divergences.split_first() {
            self.add(Problem::of(scenario, Cause::Divergence { first: first.clone(), more: more.len() }), findings);
        }
        report
    }

    /// Adds the problems of the seeds.
    fn add_problems(&self, scenario: &Scenario, report: &Report, findings: &mut Findings<'_>) {
        let (seeds, base) = (report.seeds, self.campaign.base);
        let bug = report.error.clone().map(|HarnessError { seed, reason, is_mistake, .. }| Cause::Bug {
            seed,
            reason,
            is_mistake,
        });
        let begun = report.runs() + report.abandoned_seeds();
        let unsettled = match self.awaited(scenario) {
            Some(expected) => report.failures.is_empty().then_some(Cause::Unfailed { expected, seeds, base }),
            None => report.without_verdict().map(|undecided| Cause::Undecided { undecided, seeds: begun }),
        };
        bug.into_iter().chain(unsettled).for_each(|cause| self.add(Problem::of(scenario, cause), findings));
    }

    fn add(&self, problem: Problem, findings: &mut Findings<'_>) {
        self.printer.problem(&problem);
        if problem.counts() {
            findings.problems.push(problem);
        }
    }

    fn campaign_of(&self, scenario: &Scenario) -> Campaign {
        Campaign { ignored_properties: scenario.own(&self.campaign.ignored_properties), ..self.campaign.clone() }
    }

    /// Returns the signature that the seeds of a test must show.
    fn awaited(&self, scenario: &Scenario) -> Option<&'static str> {
        scenario.expected.must_fail.filter(|_| self.is_test())
    }

    fn is_test(&self) -> bool {
        matches!(self.rules, Rules::Test { .. })
    }
}

/// Returns an equal share of the remaining time for one of the parts that are `left`.
fn share(time: Option<Duration>, spent: Duration, left: usize) -> Option<Duration> {
    time.map(|time| time.saturating_sub(spent) / u32::try_from(left).unwrap_or(u32::MAX))
}

fn failures_of(stored: &[StoredResult]) -> Vec<&HandledFailure> {
    stored.iter().filter_map(|stored| stored.failure.as_ref()).collect()
}

impl ScenarioResult<'_> {
    /// Returns the lines that each summary prints for the scenario and its search.
    #[cfg(feature = "cli")]
    pub(crate) fn notes(&self) -> Vec<String> {
        self.scenario
            .notes
            .iter()
            .cloned()
            .chain(self.report.summary().notes)
            .chain(self.report.rates_of_parts())
            .chain(self.unchecked.iter().filter_map(History::unreproduced))
            .collect()
    }
}

impl Findings<'_> {
    /// Returns the failures of the stored cases, then those of the seeds.
    pub(crate) fn failures(&self) -> impl Iterator<Item = &HandledFailure> {
        failures_of(&self.stored).into_iter().chain(self.scenarios.iter().flat_map(|result| &result.failures))
    }

    /// Returns the number of accepted findings and gaps that a scenario still has.
    pub(crate) fn accepted_in(&self, result: &ScenarioResult<'_>) -> u64 {
        let cases = self.cases_of(result.scenario).filter(|stored| stored.accepted.is_some()).count();
        let gone = result.warnings.iter().filter(|it| it.check == HealthCheck::FindingGone).count();
        // A shard runs no stored case.
        ((cases - gone).max(result.report.incidents.accepted.len()) + result.accepted_gaps.len()) as u64
    }

    pub(crate) fn cases_of(&self, scenario: &Scenario) -> impl Iterator<Item = &StoredResult> {
        self.stored.iter().filter(|stored| stored.scenario == scenario.name())
    }
}
