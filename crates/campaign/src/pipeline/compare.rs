//! Compares the findings of a campaign with those of the last one.

use sim::{End, RunOptions, Seed};

use super::Pipeline;
use super::history::{Evidence, Fixed, History};
use crate::environment::unless_interrupted;
use crate::report::Report;
use crate::run::{Failure, FailureClass};
use crate::scenario::Scenario;
use crate::stored::StoredCase;
use crate::triage::{self, AlikeFailures, FailedRun, FailureKey};

/// A finding before it is shrunk and stored.
pub(super) struct Pending {
    pub(super) failure: Failure,
    pub(super) seed: Seed,
    pub(super) hits: u64,
    pub(super) found: Option<String>,
    pub(super) history: History,
    /// The [name](AlikeFailures::name) of its file.
    pub(super) name: Option<u64>,
    /// Its runs in this campaign.
    pub(super) failed_runs: Vec<FailedRun>,
}

/// The failures of this campaign and of the last one.
#[derive(Default)]
pub(super) struct Compared {
    pub(super) pending: Vec<Pending>,
    pub(super) fixed: Vec<Fixed>,
    pub(super) unchecked: Vec<History>,
}

impl Pipeline<'_> {
    pub(super) fn compare(&self, scenario: &Scenario, report: &Report) -> Compared {
        let _phase =
            self.watchdog.progress().phase(format!("{}: running the failures of the last campaign", scenario.name()));
        let evidence = Evidence {
            range: self.campaign.base.to_string(),
            options: self.options.clone(),
            seeds: report.runs(),
            clean: report.clean_seeds(),
            clean_swept: report.clean_swept_runs(),
        };
        let open = self.previous.histories(scenario.name()).filter(|old| !old.is_closed(&evidence));
        let all_earlier = Vec::from_iter(open.map(|old| self.with_present_key(scenario, report, old.clone())));
        let (mut earlier, mut compared) = (all_earlier.clone(), Compared::default());
        for (failed, AlikeFailures { trigger, name, failed_runs, .. }) in report.findings() {
            let fresh = Some(&failed.failure).filter(|failure| failure.accepted.is_none());
            let Some(fresh) = fresh.and_then(|failure| self.unless_awaited(scenario, failure)) else { continue };
            let old = earlier.extract_if(.., |old| old.is_of(&fresh, trigger)).next();
            // The old case is small already, and keeps its name from night to night.
            let again = old.as_ref().and_then(|old| self.again(scenario, old));
            let mut history = match old {
                Some(old) => old.continued(&failed.failure, trigger),
                None => History::new(&failed.failure, trigger, &evidence),
            };
            if let Some(old) =
                all_earlier.iter().find(|old| old.explains(&fresh, trigger) && old.first_seen != evidence.range)
                && history.first_seen == evidence.range
            {
                history.first_seen.clone_from(&old.first_seen);
            }
            history.add_failing(&evidence, failed.hits);
            let (failure, found) = (again.unwrap_or(fresh), self.printer.origin(&self.campaign, report, &failed));
            let (seed, hits) = (failed.seed, failed.hits);
            compared.pending.push(Pending { failure, seed, hits, found, history, name, failed_runs });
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

    /// Replaces the key of a migrated history, unless a fresh failure has it: by that of its case today, or else by that of a fresh
    /// failure with its words. Several bugs can have one wording, so the case comes first.
    fn with_present_key(&self, scenario: &Scenario, report: &Report, mut old: History) -> History {
        let mut fresh = report.failures.iter().map(|failed| &failed.failure).filter(|it| it.accepted.is_none());
        if !old.is_migrated || fresh.clone().any(|failure| failure.key() == old.key) {
            return old;
        }
        let of_case = self.runs(scenario).today(&old.case).filter(|today| old.persists_in(today));
        let today =
            of_case.or_else(|| fresh.find(|failure| FailureKey::worded(&failure.finding, None) == old.key).cloned());
        if let Some(today) = today {
            old.trigger = old.trigger.filter(|_| today.key() == old.key);
            old.key = today.key();
            old.keep(&today);
        }
        old
    }

    /// Returns the failure of an earlier case, if it is still the same.
    fn again(&self, scenario: &Scenario, old: &History) -> Option<Failure> {
        let run = || self.runs(scenario).run_with_errors(&old.case.case, RunOptions::default());
        let (outcome, errors) = unless_interrupted(run)?.ok()?;
        Failure::of(scenario, &old.case, &outcome)
            .filter(|it| triage::compare(&it.key(), &old.case_key) == triage::Similarity::Same)
            .map(|it| it.with_exit(&errors))
    }

    /// Returns the failure, unless a test waits for it and a second run shows it too.
    fn unless_awaited(&self, scenario: &Scenario, failure: &Failure) -> Option<Failure> {
        if self.awaited(scenario) != Some(&failure.finding.signature) {
            return Some(failure.clone());
        }
        Some(failure.clone().confirmed(&self.runs(scenario))).filter(|it| it.class == FailureClass::Divergence)
    }

    /// Runs the case and the seed of an earlier failure that no fresh seed has shown.
    fn repeat(&self, scenario: &Scenario, mut history: History, evidence: &Evidence, compared: &mut Compared) {
        let of_seed = StoredCase::from(self.case_of(scenario, history.seed));
        // After a change of the knobs, the scenario may refuse the old case. The seed decides alone then.
        let run = |stored: &StoredCase| {
            self.runs(scenario).run(&stored.case).ok().map(|it| (Failure::of(scenario, stored, &it), it.end))
        };
        let both = unless_interrupted(|| [&history.case, &of_seed].into_iter().filter_map(run).unzip());
        let (failures, ends): (Vec<_>, Vec<_>) = both.unwrap_or_default();
        if let Some(failure) = failures.into_iter().flatten().find(|failure| history.persists_in(failure)) {
            history.add_failing(evidence, 0);
            let name = history.key.name(history.trigger);
            let found = Some("only by the case of the last campaign".to_owned());
            let (seed, failed_runs) = (history.seed, Vec::new());
            compared.pending.push(Pending { failure, seed, hits: 0, found, history, name, failed_runs });
        } else if !ends.is_empty() && ends.iter().all(|end| matches!(end, End::Passed | End::Unrecoverable(_))) {
            history.add_clean(evidence);
            let replay = self.printer.replay_seed(&of_seed.case).to_string();
            match history.is_migrated {
                true => compared.unchecked.push(history),
                false => compared.fixed.push(Fixed { history, replay }),
            }
        } else {
            // A new panic at the boot would otherwise fix every old failure.
            compared.unchecked.push(history);
        }
    }
}
