//! The incidents of a campaign, each with its simplest case.

use std::collections::{BTreeMap, BTreeSet};
use std::mem;

use serde::{Deserialize, Serialize};
use sim::{Case, ItemOutcome, Outcome, Seed, Time, is_disturbance};

use crate::errors::{BaselineErrors, RunErrors, ServerError, first_fault};
use crate::fields::Fields;
use crate::scenario::Scenario;
use crate::stored::{RealFiles, StoredCase};

/// The most incidents that a report keeps. A server can print a new error for each request.
const KEPT_MAX: usize = 32;

/// The incidents of some runs.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Incidents {
    /// The most serious one comes first.
    seen: Vec<Seen>,
    /// The incidents that have come before the first fault of a run.
    pub(crate) usual: BaselineErrors,
    /// The names of the stored cases that have accepted one.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) accepted: BTreeSet<String>,
    /// The file of a shard has the [state of its tally](crate::tally::Tally::to_shard) at this place.
    #[serde(flatten)]
    pub(super) tally: Fields,
    /// If they are those of one run that has passed without faults, that run can be the control of its variants.
    #[serde(skip)]
    pub(crate) control: Option<Control>,
}

/// A run without faults.
#[derive(Clone, Debug)]
pub(crate) struct Control {
    pub(crate) seed: Seed,
    /// The time of its heal.
    pub(crate) until: Time,
    /// Whether it lacks the pass of its suite after the heal. A second pass can have errors of its own, such as a duplicate key.
    pub(crate) is_brief: bool,
    pub(crate) usual: BaselineErrors,
}

/// An incident in the run with the fewest faults before it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Seen {
    pub(crate) error: ServerError,
    /// The number of runs with it.
    pub(crate) runs: u64,
    /// Its time in the plan.
    pub(crate) plan_time: Time,
    /// The faults before it, in the words of a plan.
    pub(crate) plan: Vec<String>,
    /// Its run ends at the incident.
    pub(crate) case: StoredCase,
}

impl Incidents {
    pub(crate) fn of_run(scenario: &Scenario, case: &Case, outcome: &Outcome, errors: &RunErrors) -> Incidents {
        let is_calm = case.mode.is_calm && case.mode.overlap.is_none() && case.plan.items.is_empty();
        let is_control = is_calm && outcome.violation().is_none();
        let (until, is_brief) = (case.plan.heal.at_ns, case.mode.is_brief);
        let control = is_control.then(|| Control { seed: case.seed, until, is_brief, usual: errors.to_usual() });
        if errors.all().iter().all(|error| error.incident.is_none()) {
            return Incidents { control, ..Incidents::default() };
        }
        let seen = |error: &ServerError| {
            let mut case = case.clone().with_learned(outcome);
            case.learned.incident = Some(error.key.id);
            let before = |(item, outcome): (&sim::Item, &ItemOutcome)| match *outcome {
                ItemOutcome::Fired(time) if time <= error.time && is_disturbance(scenario.spec(), item) => {
                    Some((time, item.to_string()))
                }
                _ => None,
            };
            let mut plan: Vec<_> = case.plan.items.iter().zip(&outcome.items).filter_map(before).collect();
            plan.sort_by_key(|(time, _)| *time);
            let (plan, plan_time) = (plan.into_iter().map(|(_, item)| item).collect(), outcome.plan_time(error.time));
            // A known failure can silence the quoted incident alone.
            let mut error = error.clone();
            error.stands_for.take_if(|quoted| scenario.knows_incident(quoted, outcome));
            Seen {
                error,
                runs: 1,
                plan_time,
                plan,
                case: StoredCase { command: scenario.command(), files: RealFiles::of(scenario), ..case.into() },
            }
        };
        let first_fault = first_fault(scenario.spec(), case, outcome);
        let usual = errors.all().iter().filter(|error| error.incident.is_some() && error.time < first_fault);
        let seen = errors.incidents(scenario, case, outcome).into_iter().map(seen).collect();
        let accepted = errors.all().iter().filter_map(|error| scenario.case_accepting(&error.key)).collect();
        Incidents { seen, usual: BaselineErrors::of(usual), accepted, tally: Fields::default(), control }
    }

    /// Returns those of some incidents that need a fault.
    pub(crate) fn beyond(seen: impl Iterator<Item = Seen>, usual: BaselineErrors) -> Incidents {
        let mut incidents = Incidents { seen: seen.collect(), usual, ..Incidents::default() };
        incidents.merge(Incidents::default());
        incidents
    }

    pub(crate) fn merge(&mut self, other: Incidents) {
        self.usual.merge(&other.usual);
        self.accepted.extend(other.accepted);
        let all = mem::take(&mut self.seen).into_iter().chain(other.seen);
        for new in all.filter_map(|seen| seen.beyond(&self.usual)) {
            match self.seen.iter_mut().find(|known| known.error.key.id == new.error.key.id) {
                Some(known) if new.cost() < known.cost() => *known = Seen { runs: known.runs + new.runs, ..new },
                Some(known) => known.runs += new.runs,
                None => self.seen.push(new),
            }
        }
        self.seen.sort_by_key(|seen| (seen.error.incident, std::cmp::Reverse(seen.runs), seen.error.key.id));
        self.seen.retain(within_quota(KEPT_MAX));
    }

    pub(crate) fn all(&self) -> &[Seen] {
        &self.seen
    }
}

/// Returns a filter that accepts the first incidents of each [quota](ServerError::quota).
pub(crate) fn within_quota(most: usize) -> impl FnMut(&Seen) -> bool {
    let mut counts = BTreeMap::new();
    move |seen| *counts.entry(seen.error.quota()).and_modify(|count| *count += 1).or_insert(1) <= most
}

impl Seen {
    pub(crate) fn control_until(&self) -> Time {
        self.error.control_until(self.plan_time)
    }

    /// Returns the [part of it that needs a fault](BaselineErrors::news), with a case that ends there.
    pub(crate) fn beyond(mut self, usual: &BaselineErrors) -> Option<Seen> {
        let news = usual.news(&self.error)?;
        if news.key.id != self.error.key.id {
            self.case.case.learned.incident = Some(news.key.id);
            self.error = news.clone();
        }
        Some(self)
    }

    /// A fault can make an incident an outage, so the most serious form comes first. A run with random faults has more than its plan.
    fn cost(&self) -> impl Ord + use<> {
        let case = &self.case.case;
        let is_lossy = case.network.rates().into_iter().any(|(_, ppm)| ppm > 0);
        (self.error.incident, self.plan.len().max(1) + usize::from(is_lossy), self.error.time, case.seed)
    }
}
