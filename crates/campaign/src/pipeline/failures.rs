//! Handles the failures of a campaign: confirms, shrinks and stores them.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;
use std::{io, mem};

use sim::{Case, CrashModel, Seed};

use super::compare::{Compared, Pending};
use super::effort::{Effort, Explanation};
use super::history::History;
use super::provisional::{FinalFile, Provisional};
use super::{Pipeline, ScenarioResult};
use crate::corpus;
use crate::corpus::store::{CaseStore, StoreError, StoredFailure, is_numbered};
use crate::run::needs::Needs;
use crate::run::shrinking::{ShrinkBudget, ShrinkLimits};
use crate::run::{Failure, ext4};
use crate::scenario::Scenario;
use crate::story::FailureReport;
use crate::triage::{self, ALIKE_MAX, FURTHER_MAX, FailureKey, Similarity};

/// A failure and its stored case.
pub(crate) struct HandledFailure {
    /// The failure of the stored case.
    pub(crate) failure: Failure,
    /// The file of the case, or the reason why there is none.
    pub(crate) case: io::Result<PathBuf>,
    /// The command that replays the failure.
    pub(crate) replay: String,
    /// Describes its origin and frequency.
    pub(crate) found: Option<String>,
    pub(crate) report: FailureReport,
    /// The file into which this campaign has written the whole report.
    pub(super) report_file: Option<PathBuf>,
    /// Whether a stored case, or the search for its failure, has shown it.
    pub(super) was_stored: bool,
    /// Whether it has had no further run, because it is like another failure.
    pub(crate) is_brief: bool,
    /// That of the failure before its case was shrunk.
    pub(super) key: FailureKey,
    pub(crate) needs: Option<Needs>,
    /// Another failure that its case has on ext4, until that is handled too.
    pub(crate) on_ext4: Option<Box<Failure>>,
    /// The first seed with the failure.
    pub(crate) seed: Seed,
    /// The number of seeds with it. It is 0 if only the case of the last campaign or a variation on ext4 showed it.
    pub(crate) hits: u64,
    pub(crate) standing: Standing,
    /// The range of the first campaign with it.
    pub(crate) first_seen: String,
    /// One history for each explanation. Seeds with different explanations can shrink to the same case.
    pub(crate) histories: Vec<History>,
}

/// The standing of a failure. Later variants are more urgent.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Standing {
    /// A document describes it, so it does not change the exit code.
    Documented,
    /// An earlier campaign had it.
    Old,
    New,
}

/// What a finding adds to the earlier ones.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Level {
    /// The first failure with a symptom, or the failure of a state machine.
    Report,
    /// A further message may be another bug, so its case is shrunk and explained too.
    Message,
    /// A further trigger gets its case as it is, unless it may be a known failure.
    Trigger,
}

impl Level {
    /// Returns the level of a failure after the earlier ones with its scenario and its standing. An old failure gets no report, so it
    /// cannot stand for a new one.
    fn among<'a>(earlier: impl Iterator<Item = &'a FailureKey>, failure: &Failure) -> Level {
        let own = failure.key();
        let of_servers = earlier.filter(|key| key.is_of_server());
        match of_servers.map(|key| triage::compare(key, &own)).max() {
            Some(Similarity::Same) => Level::Trigger,
            Some(Similarity::SameMessage | Similarity::SameSymptom) => Level::Message,
            Some(Similarity::SameProperty | Similarity::Different) | None => Level::Report,
        }
    }
}

impl Pipeline<'_> {
    /// Handles the failures of these scenarios, and takes what they need from the time for shrinking.
    pub(super) fn handle_failures(
        &self,
        results: &mut [ScenarioResult<'_>],
        of_stored: &[&HandledFailure],
        shrink_time: &mut Option<ShrinkLimits>,
        provisional: &Provisional,
    ) {
        let mut all = Vec::new();
        for (index, result) in results.iter_mut().enumerate() {
            let Compared { pending, fixed, unchecked } = self.compare(result.scenario, &result.report);
            (result.fixed, result.unchecked) = (fixed, unchecked);
            all.extend(pending.into_iter().map(|pending| (index, pending)));
        }
        let (mut seen, mut levels) = (Vec::new(), Vec::new());
        for (index, pending) in &all {
            let class = (*index, self.standing_of(pending));
            let peers = seen.iter().filter(|(other, _)| *other == class).map(|(_, key)| key);
            levels.push(Level::among(peers, &pending.failure));
            seen.push((class, pending.failure.key()));
        }
        let mut all = Vec::from_iter(levels.into_iter().zip(all));
        all.sort_by_key(|(level, _)| *level);
        let count = |wanted| all.iter().filter(|(level, _)| *level == wanted).count();
        let (reports, messages) = (count(Level::Report), count(Level::Message));
        let (budget, total) = (shrink_time.map(ShrinkBudget::of), all.len());
        for (done, (level, (index, pending))) in all.into_iter().enumerate() {
            let ScenarioResult { scenario, failures, .. } = &mut results[index];
            let mut earlier = of_stored.iter().copied().chain(&*failures);
            if earlier.any(|it| (self.is_test() && it.stands_for(&pending.failure)) || it.has_part_of(&pending.failure))
            {
                continue;
            }
            // One error is one bug, so its document covers each trigger.
            let key = pending.failure.key();
            let documented = failures.iter_mut().find(|it| !it.counts() && it.key == key);
            if let Some(known) = documented.filter(|_| level == Level::Trigger && key.names_a_cause()) {
                known.count_in(pending);
                continue;
            }
            let left = match level {
                // All further messages together get the time of one full report.
                Level::Report => reports + messages.min(1),
                Level::Message => reports + messages,
                Level::Trigger => total,
            } - done;
            let time = if self.is_test() { self.shrink_time } else { budget.as_ref().map(|it| it.share(left)) };
            let standing = self.standing_of(&pending);
            let mut alike =
                Vec::from_iter(failures.iter_mut().filter(|it| it.standing == standing && it.key.is_alike(&key)));
            let is_small = pending.failure.stored.shrunk.as_ref().is_some_and(|shrunk| shrunk.minimal);
            let effort = match (level, self.effort(time)) {
                // Nights add triggers without an end. Those that no fresh run has shown make room.
                (Level::Trigger, _) if pending.hits == 0 && alike.len() > FURTHER_MAX => continue,
                // Only its shrunk case tells whether it is the known failure.
                (Level::Trigger, effort)
                    if corpus::is_known(&pending.failure, &self.place.corpus, &self.runs(scenario)) =>
                {
                    effort
                }
                (Level::Trigger, _) => Effort::NoRun,
                _ if pending.failure.is_proven_with_one_fault() => Effort::TwoRuns,
                _ if !key.is_of_server() && alike.len() >= ALIKE_MAX => {
                    alike[0].count_in(pending);
                    continue;
                }
                (_, Effort::Full(_)) if is_small => Effort::Full(None),
                (_, effort) => effort.after_alike(!key.is_of_server() && !alike.is_empty()),
            };
            let (pending, effort) = match effort {
                Effort::Full(Some(limits)) if pending.failure.part().is_some() => {
                    let small = self.shrunk_part(scenario, pending.failure.clone(), limits, &provisional.first_part);
                    // A consequence needs no report of its own, unless the campaign would then pass.
                    if small.is_none() && failures.iter().chain(of_stored.iter().copied()).any(HandledFailure::counts) {
                        continue;
                    }
                    let failure = small.unwrap_or(pending.failure);
                    (Pending { failure, ..pending }, Effort::Full(None))
                }
                _ => (pending, effort),
            };
            let handled = self.handle_failure(scenario, pending, effort, of_stored, provisional);
            let is_last = self.is_test() && handled.counts() && !self.goes_on_after(scenario, &handled.failure);
            handled.add_to(failures);
            if is_last {
                break;
            }
        }
        for result in results {
            self.add_failures_on_ext4(result, of_stored, budget.as_ref());
        }
        *shrink_time = budget.map(|budget| budget.left());
    }

    fn standing_of(&self, pending: &Pending) -> Standing {
        if pending.history.first_seen == self.campaign.base.to_string() { Standing::New } else { Standing::Old }
    }

    /// Adds the other failures that variations on ext4 have shown. They replace none, because they may be other bugs.
    fn add_failures_on_ext4(
        &self,
        result: &mut ScenarioResult<'_>,
        of_stored: &[&HandledFailure],
        budget: Option<&ShrinkBudget>,
    ) {
        let ScenarioResult { scenario, failures, .. } = result;
        let others: Vec<_> = failures.iter_mut().filter(|it| it.counts()).filter_map(|it| it.on_ext4.take()).collect();
        for (left, other) in (1..=others.len()).rev().zip(others) {
            let shows_it = |HandledFailure { failure, .. }: &HandledFailure| {
                let case = &failure.stored.case;
                case.scenario == scenario.name()
                    && case.settings.crash_model == Some(CrashModel::Ext4)
                    && failure.key() == other.key()
            };
            if !of_stored.iter().copied().chain(&*failures).any(shows_it) {
                let time = if self.is_test() { self.shrink_time } else { budget.map(|it| it.share(left)) };
                let handled = self.store(scenario, *other, Some(ext4::FOUND.to_owned()), self.effort(time), None);
                HandledFailure { hits: 0, ..handled }.add_to(failures);
            }
        }
    }

    pub(super) fn case_of(&self, scenario: &Scenario, seed: Seed) -> Case {
        self.campaign_of(scenario).with_options(scenario.expand(seed, &self.campaign.expansion))
    }

    /// Returns the work for a failure with this time for shrinking. Without one, or after a signal, the user waits for the end.
    pub(super) fn effort(&self, time: Option<ShrinkLimits>) -> Effort {
        if time.is_none() || self.stop.load(Ordering::Relaxed) { Effort::TwoRuns } else { Effort::Full(time) }
    }

    fn handle_failure(
        &self,
        scenario: &Scenario,
        pending: Pending,
        effort: Effort,
        of_stored: &[&HandledFailure],
        provisional: &Provisional,
    ) -> HandledFailure {
        let Pending { failure, seed, hits, found, mut history, name, failed_runs } = pending;
        let name = name.filter(|_| self.goes_on_after(scenario, &failure));
        let failure = if name.is_some() { failure.keeping_message() } else { failure };
        let earlier = of_stored.iter().find_map(|stored| stored.file_for(&failure, &self.directory));
        let file = provisional.final_file(&failure, name, &failed_runs, earlier, &self.directory);
        let mut handled = HandledFailure { seed, hits, ..self.store(scenario, failure, found, effort, file) };
        handled.date_back(&history.first_seen);
        history.keep(&handled.failure);
        handled.histories.push(history);
        handled
    }

    /// Confirms a failure, shrinks its case, and stores it with its report, as far as the effort goes.
    pub(super) fn store(
        &self,
        scenario: &Scenario,
        failure: Failure,
        found: Option<String>,
        effort: Effort,
        file: Option<FinalFile>,
    ) -> HandledFailure {
        let runs = self.runs(scenario);
        let (failure, rerun) = effort.confirm(&runs, failure);
        let shrinking = if let Effort::Full(shrinking) = effort { shrinking } else { None };
        let (key, digest) = (failure.key(), failure.digest);
        let (directory, corpus, by) = (&*self.directory, &*self.place.corpus, &*self.finder);
        let named = file.as_ref().filter(|file| file.is_named).map(|file| file.path.as_path());
        let is_provisional = |path: &Path| file.as_ref().is_some_and(|file| file.is_provisional && file.path == path);
        let store = CaseStore { directory, corpus, runs, by, file: named };
        let stored = store.shrink_and_store(failure, shrinking.as_ref(), self.stop, &is_provisional);
        let (failure, case, earlier, tried) = match stored.map_err(|unstored| *unstored) {
            Ok(StoredFailure { failure, path, earlier, tried }) => (failure, Ok(path), earlier, tried),
            Err(StoreError { failure, error }) => (failure, Err(error), None, None),
        };
        let replay = match &case {
            Ok(path) => self.printer.replay_case(path, &BTreeSet::new()),
            Err(_) => self.printer.replay_seed(&failure.stored.case),
        };
        let origin = earlier.as_ref().map(|earlier| corpus::same_failure(found.as_deref(), earlier)).or(found.clone());
        // A better case of an earlier campaign may have taken its place.
        let rerun = rerun.filter(|_| failure.digest == digest);
        // A scenario with an expected failure must report it, even if it is known.
        let is_documented = case.is_ok() && failure.is_known() && scenario.expected.must_fail.is_none();
        // Only `SIM_SEED` prints the report of such a failure.
        let effort = if is_documented && !self.is_test() { Effort::NoRun } else { effort };
        let explanation = effort.explain(&runs, &failure, rerun, tried.filter(|_| !is_documented), origin, &replay);
        let handled = HandledFailure { key, ..self.handled(failure, case, replay.to_string(), found, explanation) };
        if is_documented {
            return HandledFailure { standing: Standing::Documented, ..handled };
        }
        // An earlier case has its report.
        let new = handled.path().filter(|_| earlier.is_none());
        HandledFailure { report_file: new.and_then(|path| corpus::write_report(path, &handled.report)), ..handled }
    }

    /// Returns a new failure of one run.
    pub(super) fn handled(
        &self,
        failure: Failure,
        case: io::Result<PathBuf>,
        replay: String,
        found: Option<String>,
        Explanation { report, needs, on_ext4, is_brief }: Explanation,
    ) -> HandledFailure {
        let (seed, first_seen, histories) = (failure.seed(), self.campaign.base.to_string(), Vec::new());
        let standing = Standing::New;
        HandledFailure {
            key: failure.key(),
            is_brief,
            failure,
            case,
            replay,
            found,
            report,
            report_file: None,
            was_stored: false,
            needs,
            on_ext4,
            seed,
            hits: 1,
            standing,
            first_seen,
            histories,
        }
    }
}

impl HandledFailure {
    /// Whether it fails the campaign.
    pub(crate) fn counts(&self) -> bool {
        self.standing != Standing::Documented
    }

    /// Whether it is the failure of a server, which shares its report with all that have its symptom.
    pub(crate) fn has_symptom(&self) -> bool {
        self.key.is_of_server() && self.counts()
    }

    /// Whether a test that reports this failure has no need to report the other one. Each finding of a server gets its line.
    pub(crate) fn stands_for(&self, other: &Failure) -> bool {
        self.counts()
            && other.has_identity_of(&self.failure)
            && self.failure.failed_run().may_explain(&other.failed_run())
    }

    /// Whether both are the same failure of one part. One case is enough for that.
    pub(super) fn has_part_of(&self, other: &Failure) -> bool {
        other.part().is_some()
            && self.failure.part() == other.part()
            && self.failure.finding.signature == other.finding.signature
    }

    /// Returns the file of a stored case, if the finding of a fresh failure can have written it in an earlier campaign.
    pub(super) fn file_for(&self, fresh: &Failure, directory: &Path) -> Option<&Path> {
        let (file, failed_run) = (self.path()?, fresh.failed_run());
        let mut names = failed_run.name().into_iter().chain(failed_run.names_by_class());
        let is_own = names.any(|name| is_numbered(file, &corpus::named_path(directory, fresh, name)))
            && fresh.compare(&self.key) >= Similarity::SameMessage
            && self.failure.suspects().overlap(&fresh.suspects());
        is_own.then_some(file)
    }

    pub(crate) fn path(&self) -> Option<&Path> {
        self.case.as_deref().ok()
    }

    /// Returns the text of its case, for the terminal if no file has it.
    pub(crate) fn case_text(&self, finder: &str) -> String {
        corpus::render(&corpus::with_origin(&self.failure, finder))
    }

    /// Describes the standing, such as `known since base 0x…, night 3`.
    pub(crate) fn state(&self) -> String {
        match (self.failure.excuse(), self.standing) {
            (Some(finding), _) => format!("known: {finding}"),
            (None, Standing::New) => "new".to_owned(),
            (None, _) => format!("known since base {}", self.first_seen),
        }
    }

    /// Makes the failure an old one if it was first seen in another range. So a night that runs again has the same new failures.
    pub(super) fn date_back(&mut self, first_seen: &str) {
        if self.first_seen != first_seen {
            first_seen.clone_into(&mut self.first_seen);
            self.standing = self.standing.min(Standing::Old);
        }
    }

    /// Takes the seeds of an alike failure that gets no case. The next campaign must not call it new.
    fn count_in(&mut self, Pending { hits, mut history, .. }: Pending) {
        self.hits += hits;
        history.keep(&self.failure);
        self.histories.push(history);
    }

    fn add_to(self, failures: &mut Vec<HandledFailure>) {
        match failures.iter_mut().find(|earlier| earlier.is_replaced_by(&self)) {
            Some(earlier) => earlier.join(self),
            None => failures.push(self),
        }
    }

    /// Whether a later failure has the same file, or has removed it as a worse copy.
    fn is_replaced_by(&self, later: &HandledFailure) -> bool {
        let is_gone = |case: &Path| Some(case) == later.path() || !case.exists();
        self.path().is_some_and(is_gone) && self.failure.key() == later.failure.key()
    }

    /// Takes the case of a later failure, and adds its seeds.
    fn join(&mut self, later: HandledFailure) {
        let earlier = mem::replace(self, later);
        if (earlier.standing, self.standing) == (Standing::Old, Standing::New) {
            self.date_back(&earlier.first_seen);
        }
        self.seed = earlier.seed;
        self.hits += earlier.hits;
        self.histories.splice(..0, earlier.histories);
        self.histories.iter_mut().for_each(|history| history.keep(&self.failure));
    }
}
