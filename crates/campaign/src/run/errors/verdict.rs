//! Which errors are incidents, and which incidents are failures. Only a second run tells whether an error needs a fault.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use sim::labels::STARVATIONS;
use sim::{Case, End, FaultKind, ItemOutcome, Network, Outcome, RunOptions, Spec, Time, is_disturbance};

use super::{IncidentKind, RunErrors, ServerError};
use crate::run::{RunError, Runs};
use crate::scenario::Scenario;

/// The constant of a scenario that says more about incidents than the default.
pub struct IncidentRules {
    /// The further kinds that are failures.
    pub fail_on: Vec<IncidentKind>,
    /// Whether a known failure describes an incident of this run.
    pub is_known: Box<IsKnown>,
}

type IsKnown = dyn Fn(&ServerError, &Outcome) -> bool + Send + Sync;

impl IncidentRules {
    /// Whether an incident fails its run. Nearly each program waits on a silent connection, so that hang is only listed.
    pub fn fails(rules: Option<&IncidentRules>, error: &ServerError) -> bool {
        let is_requested = |kind| rules.is_some_and(|rules| rules.fail_on.contains(&kind));
        error.incident.is_some_and(|kind| (kind.is_proven() && !error.is_outage) || is_requested(kind))
    }

    /// Returns the requested kinds that only the sweep finds.
    pub(crate) fn needing_sweep(scenario: &Scenario) -> Vec<IncidentKind> {
        let requested = scenario.constant::<IncidentRules>().map(|rules| rules.fail_on.clone()).unwrap_or_default();
        requested.into_iter().filter(|kind| kind.needs_sweep()).collect()
    }

    /// Whether a pattern or a stored case accepts an incident.
    pub(crate) fn knows(scenario: &Scenario, error: &ServerError, outcome: &Outcome) -> bool {
        scenario.case_accepting(error.key, &error.aliases).is_some()
            || scenario.constant::<IncidentRules>().is_some_and(|rules| (rules.is_known)(error, outcome))
    }
}

/// The keys of errors that need no fault.
#[derive(Clone, Default, Debug, Serialize, Deserialize)]
pub(crate) struct BaselineErrors(BTreeSet<u64>);

impl BaselineErrors {
    /// A server can print a new error for each request.
    const KEYS_MAX: usize = 1_024;

    pub(crate) fn of<'a>(errors: impl Iterator<Item = &'a ServerError>) -> BaselineErrors {
        let errors = errors.filter(|error| !error.is_spin());
        BaselineErrors(errors.flat_map(|error| [error.key].into_iter().chain(error.exit_key)).collect())
    }

    pub(crate) fn merge(&mut self, other: &BaselineErrors) {
        self.0.extend(other.0.iter().take(BaselineErrors::KEYS_MAX.saturating_sub(self.0.len())));
    }

    /// Returns the part of an error that needs a fault. A usual exit is none, whatever line precedes it, but that line can be one.
    pub(crate) fn news<'a>(&self, error: &'a ServerError) -> Option<&'a ServerError> {
        let is_new =
            |it: &&ServerError| !self.0.contains(&it.key) && it.exit_key.is_none_or(|key| !self.0.contains(&key));
        Some(error).filter(is_new).or(error.stands_for.as_deref().filter(is_new))
    }
}

impl RunErrors {
    /// Returns the errors of a run without faults.
    pub(crate) fn to_usual(&self) -> BaselineErrors {
        let all = self.kept.iter().chain(&self.merged);
        let mut usual = BaselineErrors::of(all.clone());
        usual.0.extend(all.flat_map(|error| &error.heads));
        usual
    }

    /// Returns the incidents after the first fault that the scenario does not know. A run without faults may still show them.
    pub(crate) fn incidents(&self, scenario: &Scenario, case: &Case, outcome: &Outcome) -> Vec<&ServerError> {
        let is_known = |error: &ServerError| IncidentRules::knows(scenario, error, outcome);
        let first_fault = first_fault(scenario.spec(), case, outcome);
        let usual = BaselineErrors::of(self.kept.iter().chain(&self.merged).filter(|error| error.time < first_fault));
        // The case of a pair shows only the verdict on that pair.
        let has_case = |error: &ServerError| case.mode.overlap.is_none() || error.quota().is_some();
        let unknown = self.kept.iter().filter(|error| error.incident.is_some() && has_case(error) && !is_known(error));
        unknown
            .filter_map(|error| usual.news(error))
            .filter(|error| (error.time >= first_fault || error.is_spin()) && !is_known(error))
            .collect()
    }
}

impl Runs<'_> {
    /// Returns the errors of a case without its faults. That run lasts at least until this time of the plan, for the timers of a server.
    pub(crate) fn usual_errors(&self, case: &Case, until: Time) -> Result<BaselineErrors, RunError> {
        let mut calm = without_faults(self.scenario.spec(), case);
        calm.mode.awaited_request = None;
        calm.plan.heal.at_ns = calm.plan.heal.at_ns.max(until);
        let (_, errors) = self.run_watched(&calm, RunOptions::default(), None, &|_| {})?;
        Ok(errors.to_usual())
    }

    /// Replaces a run without a new failure by one that ends at its first incident, if that [is a failure](IncidentRules::fails).
    pub(in crate::run) fn failing_on_incidents(
        &self,
        case: &Case,
        passed: (Outcome, RunErrors),
    ) -> Result<(Outcome, RunErrors), RunError> {
        let (outcome, errors) = &passed;
        let Some(rules) = self.scenario.constant::<IncidentRules>() else { return Ok(passed) };
        let mut due = errors.incidents(self.scenario, case, outcome);
        let first_fault = first_fault(self.scenario.spec(), case, outcome);
        let is_known = |error| IncidentRules::knows(self.scenario, error, outcome);
        due.extend(errors.merged.iter().filter(|it| it.time >= first_fault && !is_known(it)));
        due.retain(|error| IncidentRules::fails(Some(&rules), error));
        let until = due.iter().map(|error| error.control_until(outcome.plan_time(error.time))).max();
        let Some(until) = until else { return Ok(passed) };
        let mut case = case.clone().with_learned(outcome);
        // The verdict on an operation has had its control runs.
        let usual = if until == Time::ZERO { BaselineErrors::default() } else { self.usual_errors(&case, until)? };
        // `due` also has the incidents that exits stand for.
        let Some(error) = due.iter().find(|error| usual.news(error) == Some(error)) else { return Ok(passed) };
        case.learned.incident = Some(error.key);
        let (mut failed, mut until_incident) = self.run_watched(&case, RunOptions::default(), None, &|_| {})?;
        // Only the whole run has judged the routes and the tests.
        (until_incident.operation, until_incident.tests) = (errors.operation.clone(), errors.tests.clone());
        // The stored case gets what both runs have learned, so each further run of it ends at the incident by itself.
        failed.learned.extend(&outcome.learned);
        failed.learned.incident = Some(error.key);
        Ok((failed, until_incident))
    }
}

/// Takes the verdict from a run that a spin loop has ended, unless its case is that of this incident.
pub(in crate::run) fn doubt_spin(case: &Case, outcome: &mut Outcome) {
    if let Some(violation) = outcome.violation().filter(|it| it.signature == IncidentKind::Spin.signature(false))
        && case.learned.incident.is_none()
    {
        outcome.end = End::Undecided(violation.message());
    }
}

/// Returns the time from which a fault can be the cause of an error. The overlap of two requests counts as one.
pub fn first_fault(spec: &Spec, case: &Case, outcome: &Outcome) -> Time {
    let strike = |(item, outcome): (&sim::Item, &ItemOutcome)| match outcome {
        ItemOutcome::Fired(time) if is_disturbance(spec, item) => Some(*time),
        _ => None,
    };
    let has_struck = |kind: &FaultKind| outcome.faults.get(kind).is_some_and(|count| count.fired > 0);
    let of_network = case.network.rates().into_iter().filter(|(_, ppm)| *ppm > 0).map(|(kind, _)| kind);
    // No outcome has the times of these.
    let by_chance = of_network.chain([FaultKind::DiskDelay, FaultKind::QueueOverflow]).any(|kind| has_struck(&kind))
        || outcome.reached.contains_key(STARVATIONS)
        || case.mode.overlap.is_some();
    let strikes = case.plan.items.iter().zip(&outcome.items).filter_map(strike);
    strikes.chain(by_chance.then_some(outcome.plan_origin)).min().unwrap_or(Time::MAX)
}

/// Returns a case without its faults. All else stays, so both runs are the same up to the first fault.
pub fn without_faults(spec: &Spec, case: &Case) -> Case {
    let mut case = case.clone();
    case.plan.items.retain(|item| !is_disturbance(spec, item));
    case.network = Network {
        loss_ppm: 0,
        delay_ppm: 0,
        duplication_ppm: 0,
        reordering_ppm: 0,
        corruption_ppm: 0,
        bandwidth_bytes_per_s: 0,
        queue_max_bytes: 0,
        ..case.network
    };
    case.disks.delay_ppm = 0;
    case.settings.forbid_starvation();
    (case.mode.overlap, case.learned.incident) = (None, None);
    case
}
