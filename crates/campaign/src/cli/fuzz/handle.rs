//! Handles the failures of a campaign: compares them with the last campaign, and confirms, shrinks, stores and reports them.

use std::path::{Path, PathBuf};
use std::{fmt, mem};

use sim::{Case, End, Seed, Shrunk};

use super::super::progress::ProgressLine;
use super::Fuzzing;
use super::history::{Evidence, History};
use crate::corpus;
use crate::corpus::store::{CaseStore, StoreError, StoredFailure};
use crate::report::{Failed, Report};
use crate::run::shrinking::ShrinkBudget;
use crate::run::{Failure, FailureKey, Shrinking, StoredCase};
use crate::scenario::Scenario;
use crate::story::FailureReport;

/// A failure and its stored case.
pub(super) struct HandledFailure {
    /// The failure of the stored case.
    pub(super) failure: Failure,
    /// The file of the case, if it could be written.
    pub(super) case: Option<PathBuf>,
    /// The command that replays the failure.
    pub(super) replay: String,
    /// The first seed with the failure.
    pub(super) seed: Seed,
    /// The number of seeds with it. It is 0 if only the case of the last campaign showed it.
    pub(super) hits: u64,
    pub(super) standing: Standing,
    /// The range of the first campaign with it.
    pub(super) first_seen: String,
    /// One history for each explanation. Seeds with different explanations can shrink to the same case.
    pub(super) histories: Vec<History>,
    /// The text for the terminal.
    pub(super) printed: String,
}

/// The standing of a failure. Later variants are more urgent.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Standing {
    /// A document describes it, so it does not change the exit code.
    Documented,
    /// An earlier campaign had it.
    Old,
    New,
}

/// A failure of an earlier campaign that neither its case nor a fresh seed shows now.
pub(super) struct Fixed {
    pub(super) history: History,
    pub(super) replay: String,
}

/// A failure before it is shrunk and stored.
struct Pending {
    failure: Failure,
    seed: Seed,
    hits: u64,
    /// Describes the origin and frequency.
    found: String,
    history: History,
}

/// The failures of this campaign and of the last one.
#[derive(Default)]
struct Compared {
    pending: Vec<Pending>,
    fixed: Vec<Fixed>,
    unchecked: Vec<History>,
}

impl Fuzzing<'_> {
    /// Handles the failures of all scenarios since the last call. They share the remaining time for shrinking.
    pub(super) fn handle_failures(&mut self, selected: &[&Scenario]) {
        let mut all = Vec::new();
        for position in mem::replace(&mut self.handled_count, self.scenarios.len())..self.scenarios.len() {
            let report = &self.scenarios[position].report;
            let scenario = *selected.iter().find(|scenario| scenario.name() == report.scenario).expect("it was run");
            let Compared { pending, fixed, unchecked } = self.compare(scenario, report);
            (self.scenarios[position].fixed, self.scenarios[position].unchecked) = (fixed, unchecked);
            all.extend(pending.into_iter().map(|pending| (position, scenario, pending)));
        }
        let budget = ShrinkBudget::of(self.shrink_time);
        for (left, (position, scenario, pending)) in (1..=all.len()).rev().zip(all) {
            let shrinking = Shrinking { time: budget.share(left), ..Shrinking::new(self.campaign.jobs) };
            let handled = self.handle_failure(scenario, pending, &shrinking);
            let failures = &mut self.scenarios[position].failures;
            match failures.iter_mut().find(|earlier| earlier.is_replaced_by(&handled)) {
                Some(earlier) => earlier.join(handled),
                None => failures.push(handled),
            }
        }
        self.shrink_time = budget.left();
    }

    /// Compares the failures of a report with those of the last campaign.
    fn compare(&self, scenario: &Scenario, report: &Report) -> Compared {
        let (range, options) = (self.campaign.base.to_string(), self.definition.run_words());
        let evidence = Evidence { range, options, seeds: report.seeds, clean: report.clean_seeds() };
        let open = self.previous.histories(scenario.name()).filter(|old| !old.is_closed(&evidence));
        let (mut earlier, mut compared): (Vec<History>, _) = (open.cloned().collect(), Compared::default());
        for failed in &report.failures {
            let key = FailureKey::of(&failed.failure);
            let old = earlier.extract_if(.., |old| old.key == key).next();
            // The old case is small already, and keeps its name from night to night.
            let again =
                |old: &History| self.runs(scenario).today(&old.case).filter(|it| FailureKey::of(it) == old.case_key);
            let failure = old.as_ref().and_then(again).unwrap_or_else(|| failed.failure.clone());
            let mut history = old.unwrap_or_else(|| History::new(&failed.failure, &evidence));
            history.add_failing(&evidence, failed.hits);
            let found = self.origin(report, failed);
            compared.pending.push(Pending { failure, seed: failed.seed, hits: failed.hits, found, history });
        }
        for history in earlier {
            if report.ignored_properties.contains(history.key.signature()) {
                compared.unchecked.push(history);
            } else {
                self.repeat(scenario, history, &evidence, &mut compared);
            }
        }
        compared
    }

    /// Runs the case and the seed of an earlier failure that no fresh seed has shown.
    fn repeat(&self, scenario: &Scenario, mut history: History, evidence: &Evidence, compared: &mut Compared) {
        let of_seed = StoredCase::from(self.case_of(scenario, history.seed));
        // After a change of the knobs, the scenario may refuse the old case. The seed decides alone then.
        let run = |stored: &StoredCase| {
            self.runs(scenario).run(&stored.case).ok().map(|it| (Failure::of(scenario, stored, &it), it.end))
        };
        let (failures, ends): (Vec<_>, Vec<_>) = [&history.case, &of_seed].into_iter().filter_map(run).unzip();
        if let Some(failure) = failures.into_iter().flatten().find(|failure| history.key.is_shown_by(failure)) {
            history.add_failing(evidence, 0);
            let found = "only by the case of the last campaign".to_owned();
            compared.pending.push(Pending { failure, seed: history.seed, hits: 0, found, history });
        } else if !ends.is_empty() && ends.iter().all(|end| matches!(end, End::Passed | End::Unrecoverable(_))) {
            history.add_clean(evidence);
            let replay = self.context.replay_seed_line(&of_seed.case, &self.definition.without);
            compared.fixed.push(Fixed { history, replay });
        } else {
            // A new panic at the boot would otherwise fix every old failure.
            compared.unchecked.push(history);
        }
    }

    fn case_of(&self, scenario: &Scenario, seed: Seed) -> Case {
        self.campaign_of(scenario).with_options(scenario.spec().expand(seed, &self.campaign.expansion))
    }

    fn handle_failure(&self, scenario: &Scenario, pending: Pending, shrinking: &Shrinking) -> HandledFailure {
        let Pending { failure, seed, hits, found, mut history } = pending;
        let line = ProgressLine::new();
        let show = |shrunk: &Shrunk| line.shrinking(scenario.name(), history.key.signature(), shrunk);
        let runs = self.runs(scenario);
        let store = CaseStore { directory: &self.directory, corpus: &self.context.place.corpus, runs, by: "fuzz" };
        let is_small = failure.stored.shrunk.as_ref().is_some_and(|shrunk| shrunk.minimal);
        let shrinking = (!self.definition.no_shrink && !is_small && self.shard.is_none()).then_some(shrinking);
        let stored = store.shrink_and_store(failure, shrinking, &self.interrupted, &show);
        drop(line);
        let (case, replay) = match &stored {
            Ok(stored) => (Some(stored.path.clone()), self.context.replay_line(&stored.path)),
            Err(store_error) => (None, self.print_unstored(store_error)),
        };
        let (standing, printed) = match &stored {
            // A scenario with an expected failure must report it, even if it is known.
            Ok(stored) if stored.failure.finding().is_some() && scenario.expected.must_fail.is_none() => {
                (Standing::Documented, self.known_line(stored, &found))
            }
            Ok(stored) => {
                let same = stored.earlier.as_ref().map(|earlier| corpus::same_failure(Some(&found), earlier));
                let report = FailureReport::of(&runs, &stored.failure, same.or(Some(found)), &replay);
                store.write_report(stored, &report);
                (Standing::New, format!("\n{report}"))
            }
            Err(error) => {
                (Standing::New, format!("\n{}", FailureReport::of(&runs, &error.failure, Some(found), &replay)))
            }
        };
        let failure = stored.map_or_else(|error| error.failure, |stored| stored.failure);
        history.keep(&failure);
        let first_seen = history.first_seen.clone();
        // No seed repeats the variant of a guided search, and its hits are no rate.
        let histories = if self.campaign.guided { Vec::new() } else { vec![history] };
        let mut handled =
            HandledFailure { failure, case, replay, seed, hits, standing, first_seen, histories, printed };
        handled.age_in(&self.campaign.base.to_string());
        handled
    }

    /// Prints a case that could not be written. Returns the command that replays it.
    fn print_unstored(&self, StoreError { failure, error }: &StoreError) -> String {
        let case = corpus::render(&corpus::with_origin(failure, "fuzz"));
        eprint!("sim: cannot write a case to {}: {error}\n{case}", self.context.place.shown(&self.directory).display());
        if self.campaign.guided {
            // No seed expands to the case of a guided run.
            eprintln!("sim: to replay this case, save it as case.json");
            return self.context.replay_line(Path::new("case.json"));
        }
        self.context.replay_seed_line(&failure.stored.case, &self.campaign.expansion.without)
    }

    /// Returns the line for a documented failure.
    fn known_line(&self, StoredFailure { path, failure, .. }: &StoredFailure, found: &str) -> String {
        let (Failure { signature, stored, .. }, finding) = (failure, failure.finding().unwrap_or_default());
        let (scenario, path) = (&stored.case.scenario, self.context.place.shown(path).display());
        format!("sim: KNOWN {scenario}  {signature}  {finding}  {found}; same failure as {path}")
    }

    /// Describes the origin and frequency of a failure.
    fn origin(&self, report: &Report, failed: &Failed) -> String {
        let expected = if failed.failure.is_expected() { ", as expected" } else { "" };
        let run = if self.campaign.guided { "guided run" } else { "seed" };
        let seen = match failed.hits {
            1 => String::new(),
            hits => format!("; seen in {hits} of {} {run}s", report.seeds),
        };
        format!("{run} {} of base {}{expected}{seen}", failed.index + 1, self.campaign.base)
    }
}

impl HandledFailure {
    /// Describes the standing, such as `known since base 0x…, night 3`.
    pub(super) fn state(&self) -> String {
        match (self.failure.finding(), self.standing) {
            (Some(finding), _) => format!("known: {finding}"),
            (None, Standing::New) => "new".to_owned(),
            (None, _) => format!("known since base {}", self.first_seen),
        }
    }

    /// Makes the failure an old one if it was first seen in another range. So a night that runs again has the same new failures.
    pub(super) fn age_in(&mut self, range: &str) {
        if self.standing == Standing::New && self.first_seen != range {
            self.make_old();
        }
    }

    fn make_old(&mut self) {
        self.standing = Standing::Old;
        // Its story would hide those of the new failures.
        let Failure { signature, stored, .. } = &self.failure;
        self.printed = format!(
            "sim: KNOWN {}  {signature}  since base {}\n  replay: {}",
            stored.case.scenario, self.first_seen, self.replay
        );
    }

    /// Whether a later failure has the same file, or has removed it as a worse copy.
    fn is_replaced_by(&self, later: &HandledFailure) -> bool {
        let is_gone = |case: &PathBuf| self.case == later.case || !case.exists();
        self.case.as_ref().is_some_and(is_gone) && FailureKey::of(&self.failure) == FailureKey::of(&later.failure)
    }

    /// Takes the case of a later failure, and adds its seeds.
    fn join(&mut self, later: HandledFailure) {
        let earlier = mem::replace(self, later);
        if (earlier.standing, self.standing) == (Standing::Old, Standing::New) {
            self.first_seen = earlier.first_seen;
            self.make_old();
        }
        self.seed = earlier.seed;
        self.hits += earlier.hits;
        self.histories.splice(..0, earlier.histories);
        self.histories.iter_mut().for_each(|history| history.keep(&self.failure));
    }
}

/// The evidence for the fix, in one sentence.
impl fmt::Display for Fixed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ((hits, seeds), clean) = (self.history.rate(), self.history.clean_seeds());
        match self.history.owed_seeds() {
            0 => write!(f, "the fix of {} owes no more seeds", self.history.key.signature())?,
            owed => write!(f, "the fix of {} still owes {owed} clean seeds", self.history.key.signature())?,
        }
        write!(f, ": {hits} of {seeds} seeds failed before it, and {clean} have passed since")
    }
}
