//! The incidents of a run that its scenario does not know, and the further runs that turn one of them into a failure.

use sim::{Case, Outcome, RunOptions, Time};

use super::{RunError, Runs};
use crate::errors::{BaselineErrors, IncidentKind, RunErrors, ServerError, Severity, first_fault, without_faults};
use crate::scenario::Scenario;

impl Scenario {
    /// Returns the further kinds of incident that it fails on.
    pub(crate) fn fail_on(&self) -> &[IncidentKind] {
        self.incident_rules().map_or(&[], |rules| &rules.fail_on)
    }

    /// Returns those of them that only the sweep finds.
    pub(crate) fn incidents_needing_sweep(&self) -> Vec<IncidentKind> {
        self.fail_on().iter().copied().filter(|kind| kind.needs_sweep()).collect()
    }

    /// Whether a pattern or a stored case accepts an incident.
    pub(crate) fn knows_incident(&self, error: &ServerError, outcome: &Outcome) -> bool {
        self.case_accepting(&error.key).is_some()
            || self.incident_rules().is_some_and(|rules| (rules.is_known)(error, outcome))
    }
}

impl RunErrors {
    /// Returns the incidents after the first fault that the scenario does not know. A run without faults may still show them.
    pub(crate) fn incidents(&self, scenario: &Scenario, case: &Case, outcome: &Outcome) -> Vec<&ServerError> {
        let is_known = |error: &ServerError| scenario.knows_incident(error, outcome);
        let first_fault = first_fault(scenario.spec(), case, outcome);
        let usual = BaselineErrors::of(self.all().iter().chain(self.merged()).filter(|error| error.time < first_fault));
        // The case of a pair shows only the verdict on that pair.
        let has_case = |error: &ServerError| case.mode.overlap.is_none() || error.quota().is_some();
        let unknown = self.all().iter().filter(|error| error.incident.is_some() && has_case(error) && !is_known(error));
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

    /// Replaces a run without a new failure by one that ends at its first incident, if that [is a failure](ServerError::severity).
    pub(super) fn failing_on_incidents(
        &self,
        case: &Case,
        passed: (Outcome, RunErrors),
    ) -> Result<(Outcome, RunErrors), RunError> {
        let (outcome, errors) = &passed;
        let Some(rules) = self.scenario.incident_rules() else { return Ok(passed) };
        let mut due = errors.incidents(self.scenario, case, outcome);
        let first_fault = first_fault(self.scenario.spec(), case, outcome);
        let is_known = |error| self.scenario.knows_incident(error, outcome);
        due.extend(errors.merged().iter().filter(|it| it.time >= first_fault && !is_known(it)));
        due.retain(|error| error.severity(&rules.fail_on) == Severity::Failure);
        let until = due.iter().map(|error| error.control_until(outcome.plan_time(error.time))).max();
        let Some(until) = until else { return Ok(passed) };
        let mut case = case.clone().with_learned(outcome);
        // The verdict on an operation has had its control runs.
        let usual = if until == Time::ZERO { BaselineErrors::default() } else { self.usual_errors(&case, until)? };
        // `due` also has the incidents that exits stand for.
        let Some(error) = due.iter().find(|error| usual.news(error) == Some(error)) else { return Ok(passed) };
        case.learned.incident = Some(error.key.id);
        let (mut failed, mut until_incident) = self.run_watched(&case, RunOptions::default(), None, &|_| {})?;
        // The judges have seen only the whole run.
        until_incident.verdicts = errors.verdicts.clone();
        // The stored case gets what both runs have learned, so each further run of it ends at the incident by itself.
        failed.learned.extend(&outcome.learned);
        failed.learned.incident = Some(error.key.id);
        Ok((failed, until_incident))
    }
}
