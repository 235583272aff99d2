//! Which errors are incidents, and which incidents are failures. Only a second run tells whether an error needs a fault.

use sim::internal::is_disturbance;
use sim::internal::knobs::INCIDENT;
use sim::internal::labels::STARVATIONS;
use sim::{Case, FaultKind, ItemOutcome, Network, Outcome, RunOptions, Spec, THREAD_SCHEDULE, ThreadSchedule, Time};

use super::{Errors, IncidentKind, ServerError};
use crate::run::{RunError, Runs};
use crate::scenario::Scenario;

/// The constant of a scenario that says more about incidents than the default.
pub struct IncidentRules {
    /// The kinds that are failures.
    pub fail_on: Vec<IncidentKind>,
    /// Whether a known failure describes an incident of this run.
    pub is_known: Box<IsKnown>,
}

type IsKnown = dyn Fn(&ServerError, &Outcome) -> bool + Send + Sync;

impl Errors {
    /// Returns the incidents after the first fault that the scenario does not know. A run without faults may still show them.
    pub(crate) fn incidents(&self, scenario: &Scenario, case: &Case, outcome: &Outcome) -> Vec<&ServerError> {
        let rules = scenario.constant::<IncidentRules>();
        let is_known = |error: &ServerError| rules.as_ref().is_some_and(|rules| (rules.is_known)(error, outcome));
        self.since(first_fault(scenario.spec(), case, outcome))
            .filter(|error| error.incident.is_some() && !is_known(error))
            .collect()
    }
}

impl Runs<'_> {
    /// Returns the errors of a case without its faults. That run lasts at least until this time of the plan, for the timers of a server.
    pub(crate) fn usual_errors(&self, case: &Case, until: Time) -> Result<Errors, RunError> {
        let mut calm = without_faults(self.scenario.spec(), case);
        calm.plan.heal.at_ns = calm.plan.heal.at_ns.max(until);
        Ok(self.run_watched(&calm, RunOptions::default(), None, &|_| {})?.1)
    }

    /// Replaces a passed run by one that ends at its first incident, if the scenario makes that a failure.
    pub(in crate::run) fn failing_on_incidents(
        &self,
        case: &Case,
        passed: (Outcome, Errors),
    ) -> Result<(Outcome, Errors), RunError> {
        let (outcome, errors) = &passed;
        let Some(rules) = self.scenario.constant::<IncidentRules>().filter(|_| outcome.violation().is_none()) else {
            return Ok(passed);
        };
        let mut due = errors.incidents(self.scenario, case, outcome);
        let first_fault = first_fault(self.scenario.spec(), case, outcome);
        due.extend(errors.merged.iter().filter(|it| it.time >= first_fault && !(rules.is_known)(it, outcome)));
        due.retain(|error| error.incident.is_some_and(|kind| rules.fail_on.contains(&kind)));
        let Some(last) = due.iter().max_by_key(|error| error.time) else { return Ok(passed) };
        let mut case = case.clone().with_learned(outcome);
        let usual = self.usual_errors(&case, outcome.plan_time(last.time))?;
        let Some(key) = due.iter().map(|error| error.key).find(|key| !usual.has(*key)) else { return Ok(passed) };
        case.knobs.insert(INCIDENT.to_owned(), key);
        let (mut failed, errors) = self.run_watched(&case, RunOptions::default(), None, &|_| {})?;
        // The stored case gets these knobs, so each further run of it ends at the incident by itself.
        let learned = outcome.reached.iter().filter(|(name, _)| name.starts_with(sim::LEARNED_PREFIX));
        failed.reached.extend(learned.map(|(name, value)| (*name, *value)).chain([(INCIDENT, key)]));
        Ok((failed, errors))
    }
}

/// Returns the time from which a fault can be the cause of an error.
pub(crate) fn first_fault(spec: &Spec, case: &Case, outcome: &Outcome) -> Time {
    let strike = |(item, outcome): (&sim::Item, &ItemOutcome)| match outcome {
        ItemOutcome::Fired(time) if is_disturbance(spec, item) => Some(*time),
        _ => None,
    };
    let has_struck = |kind: &FaultKind| outcome.faults.get(kind).is_some_and(|count| count.fired > 0);
    let of_network = case.network.rates().into_iter().filter(|(_, ppm)| *ppm > 0).map(|(kind, _)| kind);
    // No outcome has the times of these.
    let by_chance = of_network.chain([FaultKind::DiskDelay, FaultKind::QueueOverflow]).any(|kind| has_struck(&kind))
        || outcome.reached.contains_key(STARVATIONS);
    let strikes = case.plan.items.iter().zip(&outcome.items).filter_map(strike);
    strikes.chain(by_chance.then(|| outcome.plan_origin())).min().unwrap_or(Time::MAX)
}

/// All else stays, so both runs are the same up to the first fault.
pub(crate) fn without_faults(spec: &Spec, case: &Case) -> Case {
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
    if case.thread_schedule() == Some(ThreadSchedule::Starvation) {
        case.knobs.insert(THREAD_SCHEDULE.to_owned(), ThreadSchedule::RandomWalk.to_knob());
    }
    case.knobs.remove(INCIDENT);
    case
}
