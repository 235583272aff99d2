//! Looks for the recorded failure of a hosted case whose own run has lost it.
//!
//! A correction of the simulated Linux shifts the decisions of a run, and a point can get another name. Neither fixes the bug.

use std::sync::atomic::AtomicBool;

use sim::sweep::Sweeps;
use sim::{Case, Outcome, RunOptions};

use super::known::{accepted_in, shows_another};
use super::variations::{self, variation};
use super::with_origin;
use crate::environment::Base;
use crate::memo::Memo;
use crate::report::Report;
use crate::run::{Expect, Failure, Found, Runs, StoredCase};
use crate::runner::{Campaign, Control};
use crate::triage::{SuspectedFaults, SweptFault, TriggerClass};

/// The seeds of the campaign. The first round of its sweep does not count.
const SEEDS: u64 = 8;

/// The search for the failure of one case.
pub(super) struct Search<'a> {
    pub(super) runs: &'a Runs<'a>,
    pub(super) stored: &'a StoredCase,
    pub(super) found: &'a Found,
}

impl Search<'_> {
    /// Tries the case itself, and then its variations.
    pub(super) fn in_variations(&self, outcome: &Outcome) -> Option<StoredCase> {
        let Search { runs, stored, found } = self;
        let _phase = runs.watchdog.progress().phase(format!("varying a case of {}", found.signature));
        let case = stored.case.clone().with_learned(outcome);
        let varied = |number| variation(runs.scenario.spec(), case.clone(), number);
        let mut cases = [case.clone()].into_iter().chain((1..=variations::count(outcome.events)).map(varied));
        let memo = Memo::shared_by(1, false);
        cases.find_map(|case| self.if_failing(case, stored.swept_fault, &memo))
    }

    /// Runs a short campaign that begins at the seed of the case, and sweeps if the scenario can.
    pub(super) fn in_campaign(&self) -> Option<StoredCase> {
        let Search { runs, stored, found } = self;
        let _phase = runs.watchdog.progress().phase(format!("looking for {} in further seeds", found.signature));
        let campaign = Campaign {
            keep_going: true,
            unbounded: stored.case.unbounded,
            ignored_properties: stored.case.ignored_properties.clone(),
            ..Campaign::new(Base::new(stored.case.seed.0), SEEDS)
        };
        let stop = AtomicBool::new(false);
        let control = Control {
            sweeps: Sweeps::of(runs.scenario.spec()) != Sweeps::Never,
            // A known case refuses many runs with its signature.
            is_enough: &|report| !self.is_known() && self.failed_cases(report).next().is_some(),
            ..Control::new(runs.watchdog, &stop)
        };
        let report = campaign.run_with(runs.scenario, control);
        // An incident fails no run of a campaign. Its own case ends there, and so shows it.
        let of_incidents = report.incidents.all().iter().map(|seen| &seen.case.case);
        let (mut cases, memo) = (self.failed_cases(&report).chain(of_incidents), Memo::default());
        let again = cases.find_map(|case| self.if_failing(self.narrowed(case), SweptFault::Untested, &memo))?;
        Some(StoredCase { shrunk: None, ..again })
    }

    fn failed_cases<'r>(&self, report: &'r Report) -> impl Iterator<Item = &'r Case> {
        let failures = report.failures.iter().map(|failed| &failed.failure);
        failures.filter(|failure| self.is_recorded(failure)).map(|failure| &failure.stored.case)
    }

    /// Removes the faults of the classes that the acceptance of a known case does not cover.
    fn narrowed(&self, case: &Case) -> Case {
        let (mut case, accepted) = (case.clone(), accepted_in("", self.stored));
        if let Some(classes) = accepted.as_ref().and_then(|it| it.needed_classes()) {
            case.plan.items.retain(|item| TriggerClass::of(item).is_none_or(|class| classes.contains(&class)));
        }
        case
    }

    fn is_known(&self) -> bool {
        matches!(self.stored.expect, Expect::Known { .. })
    }

    /// The user has accepted one finding, and not each failure of its property.
    fn has_accepted_finding(&self, failure: &Failure) -> bool {
        let suspects = SuspectedFaults::of(&failure.stored.case, &failure.struck, failure.stored.swept_fault);
        accepted_in("", self.stored).is_some_and(|it| it.may_move_to(&failure.finding, &suspects))
    }

    fn is_recorded(&self, failure: &Failure) -> bool {
        failure.shows(&self.found.signature, &self.found.identity)
    }

    /// Returns what replaces the stored case, if this one has the recorded failure in two runs.
    fn if_failing(&self, case: Case, swept_fault: SweptFault, memo: &Memo) -> Option<StoredCase> {
        let Search { runs, stored, found } = *self;
        let outcome = memo.run(|| runs.run_variant(&case, RunOptions::default())).ok()?;
        let failure = Failure::of(runs.scenario, &StoredCase { case, swept_fault, ..stored.clone() }, &outcome)?;
        let is_same = if self.is_known() { self.has_accepted_finding(&failure) } else { self.is_recorded(&failure) };
        if !is_same || shows_another(stored, &failure.finding) {
            return None;
        }
        let failure = Some(failure.confirmed(runs)).filter(|it| self.is_recorded(it))?;
        let failure = if self.is_known() { failure.keeping_message() } else { failure };
        Some(StoredCase { expect: stored.expect.clone(), ..with_origin(&failure, &found.by) })
    }
}
