//! The runs with which a search looks for the failure of each kind of case.
//!
//! These limits are counts, so a search has the same result on each machine that is fast enough to reach them.

use sim::sweep::{Sweeps, is_variant};
use sim::{Expansion, FaultKind, is_hosted};

use crate::environment::DEFAULT_SEEDS;
use crate::parts::PartId;
use crate::report::Report;
use crate::runner::{Campaign, Control};
use crate::scenario::Scenario;
use crate::search::RepeatedFault;
use crate::stored::StoredCase;

/// 500 variations find a race that shows in 1 of 100 runs with a probability of 99 %.
const HOSTED: Effort = Effort { variations_max: 500, events: 100_000 };

/// An event of a state machine costs far less than one of a hosted program.
const STATE_MACHINE: Effort = Effort { variations_max: 4_000, events: 2_000_000 };

/// The variations, and the seeds, that even a long case gets.
const RUNS_MIN: u64 = 8;

/// A fresh seed of executables boots them, which costs far more than its few events show.
const SEEDS_OF_EXECUTABLES: u64 = 32;

struct Effort {
    variations_max: u64,
    /// The limit of each stage.
    events: u64,
}

pub(super) struct Plan {
    pub(super) variations: u64,
    pub(super) new_runs: Option<NewRuns>,
}

/// The second stage of a search.
pub(super) enum NewRuns {
    /// Fresh seeds with only the kinds of fault that the case has.
    Seeds { kinds: Vec<FaultKind>, count: u64, events: u64, sweeps: bool },
    /// The targeted fault of the case, at each point of its request.
    Targeted(RepeatedFault, Box<StoredCase>),
}

impl Plan {
    /// `events` is the length of the case's own run.
    pub(super) fn of(scenario: &Scenario, stored: &StoredCase, events: u64) -> Plan {
        let (spec, search) = (scenario.spec(), scenario.search());
        let (case, effort) = (&stored.case, if is_hosted(spec) { HOSTED } else { STATE_MACHINE });
        let variations = (effort.events / events.max(1)).clamp(RUNS_MIN, effort.variations_max);
        let sweeps = is_variant(case) && search.usage(spec) != Sweeps::Never;
        let count = if spec.has_executables { SEEDS_OF_EXECUTABLES } else { DEFAULT_SEEDS };
        let seeds = NewRuns::Seeds { kinds: case.fault_kinds(), count, events: effort.events, sweeps };
        match search.fault_of(spec, stored) {
            _ if search.tried_by_run(case).is_some() => Plan { variations: 0, new_runs: None },
            // Each variation disturbs the part anew, as a fresh seed would.
            _ if PartId::of_case(case).is_some() => Plan { variations, new_runs: None },
            // The timing does not matter to a single fault at a request. Only its place does.
            Some(fault) => Plan { variations: 0, new_runs: Some(NewRuns::Targeted(fault, stored.clone().into())) },
            None if !search.depends_on_timing(case) => Plan { variations: 0, new_runs: Some(seeds) },
            None => Plan { variations, new_runs: Some(seeds) },
        }
    }
}

impl NewRuns {
    /// Runs them with the other settings of this campaign.
    pub(super) fn run(&self, scenario: &Scenario, campaign: Campaign, control: Control<'_>) -> Report {
        match self {
            NewRuns::Seeds { kinds, sweeps, .. } => {
                let without = FaultKind::ALL.into_iter().filter(|kind| !kinds.contains(kind)).collect();
                let is_enough = |report: &Report| self.are_done_by(report) || (control.is_enough)(report);
                let campaign = Campaign { seeds: None, expansion: Expansion { without }, ..campaign };
                campaign.run_with(scenario, Control { sweeps: *sweeps, is_enough: &is_enough, ..control })
            }
            // A sweep has its first round before its first seed.
            NewRuns::Targeted(_, stored) => Campaign { seeds: Some(1), ..campaign }
                .run_with(scenario, Control { sweeps: true, focus: Some(stored), ..control }),
        }
    }

    /// Whether a campaign has done at least as much. A stored case then adds no further runs to it.
    pub(super) fn are_done_by(&self, report: &Report) -> bool {
        match self {
            // Each seed of a sweep brings many runs with targeted faults.
            NewRuns::Seeds { sweeps: true, .. } => report.seeds >= RUNS_MIN && report.swept.is_some(),
            NewRuns::Seeds { count, events, .. } => {
                report.seeds >= if report.events >= *events { RUNS_MIN } else { *count }
            }
            NewRuns::Targeted(fault, _) => report.swept.as_ref().is_some_and(|swept| {
                let (done, all) = swept.first_round_progress;
                fault.is_of_first_round && done >= all && swept.actions.contains(&fault.action)
            }),
        }
    }

    /// Names their faults, to follow "a run with". `request` is the route to which they were confined.
    pub(super) fn faults(&self, request: Option<&str>) -> String {
        match (self, request) {
            (NewRuns::Seeds { .. }, _) => "the same kinds of fault".to_owned(),
            (NewRuns::Targeted(..), Some(request)) => format!("the same fault in `{request}`"),
            (NewRuns::Targeted(..), None) => "the same fault at other points".to_owned(),
        }
    }
}
