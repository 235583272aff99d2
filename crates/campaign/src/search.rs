//! The interface of a search: a strategy that proposes further cases between the seeds of a campaign, and learns from their runs.
//!
//! A campaign runs, shrinks, stores and reports a proposed case like that of a seed. It calls a [`Planner`] in the order of the runs,
//! so neither the clock nor the number of jobs changes what a search proposes. A search adds to the report through its [`Tally`].

use std::sync::Arc;

use serde_json::{Map, Value};
use sim::sweep::{PointLog, Sweeps};
use sim::{Action, Annex, Case, Expansion, Outcome, Seed, Spec, Time};

use crate::errors::ServerError;
use crate::parts::Parts;
use crate::points::{SweptPoint, UntestedValues};
use crate::stored::StoredCase;
use crate::table::Table;
use crate::tally::{NoTally, Tally};

/// How the campaigns of a scenario look for failures. The defaults leave the random seeds as they are, and add nothing.
pub trait Search: Send + Sync {
    /// Returns the seed for an index of the campaign, in place of the usual one.
    fn seed(&self, _index: u64, usual: Seed) -> Seed {
        usual
    }

    /// Changes the case of a fresh seed.
    fn adjust(&self, _: &mut Case) {}

    /// Tells which campaigns [begin](Self::begin) this search.
    fn usage(&self, _: &Spec) -> Sweeps {
        Sweeps::Never
    }

    /// Whether it has a [quick round](Scope::Quick) for a scenario.
    fn has_quick_round(&self, _: &Spec) -> bool {
        false
    }

    /// Returns the state for one campaign, unless there is nothing to propose.
    fn begin<'a>(&self, _: Start<'a>) -> Option<Box<dyn Planner + 'a>> {
        None
    }

    /// Returns the fault of a stored case, if this search can [repeat](Scope::FaultOf) it wherever its place is now.
    fn fault_of(&self, _: &Spec, _: &StoredCase) -> Option<RepeatedFault> {
        None
    }

    /// Checks [its part](sim::Mode::of_search) of the mode of a case, before the case runs.
    ///
    /// # Errors
    /// Fails at an unknown field, and at a wrong value.
    fn check_mode(&self, case: &Case) -> serde_json::Result<()> {
        let overlap = case.mode.overlap.as_ref().map(|_| "overlap");
        let unknown = case.mode.of_search.keys().map(String::as_str).chain(overlap).next();
        unknown.map_or(Ok(()), |name| Err(serde::de::Error::custom(format!("unknown field `{name}`"))))
    }

    /// Names what the run of a case has tried, if that run is a complete search for its failure. No further run then follows a fix.
    fn tried_by_run(&self, _: &Case) -> Option<String> {
        None
    }

    /// Whether the failure of a case can come and go with the timing, so that variations of the case may show it again.
    fn depends_on_timing(&self, _: &Case) -> bool {
        true
    }

    /// Returns its share in a report without any run.
    fn tally(&self) -> Box<dyn Tally> {
        Box::new(NoTally)
    }

    /// Returns the table for the fields that its tally has [added to a report](Tally::to_report). Markdown derives from the JSON alone.
    fn table(&self, _: &Map<String, Value>) -> Option<Table> {
        None
    }

    /// Returns the independent parts of each run, if runs have any.
    fn parts(&self) -> Option<&dyn Parts> {
        None
    }
}

/// The state of a [`Search`] in one campaign.
pub trait Planner: Send {
    /// Returns the runs before the first seed, which has this index.
    fn baselines(&mut self, index: u64, seed: Seed) -> Vec<Proposal>;

    /// Takes the next run: that of a seed, or of a proposal.
    fn learn(&mut self, run: Observation<'_>);

    /// Returns the next runs, or none to let the next seeds run. `base` stands for the campaign in random decisions.
    fn propose(&mut self, after: After, base: Seed) -> Vec<Proposal>;

    /// Returns what a report shows while the campaign runs.
    fn progress(&self) -> Progress {
        Progress::default()
    }

    /// Returns what it has tried and left, at the end of the campaign.
    fn tried(&self) -> (Vec<SweptPoint>, UntestedValues) {
        Default::default()
    }
}

/// The campaign that a search joins.
#[derive(Clone, Copy)]
pub struct Start<'a> {
    /// The specification of its scenario.
    pub spec: &'a Spec,
    /// Its changes to each seed, such as excluded kinds of fault.
    pub expansion: &'a Expansion,
    /// The number of its shard from 0, and the number of shards.
    pub shard: (u64, u64),
    /// What the last campaign has [tried](Planner::tried).
    pub previous: &'a [SweptPoint],
    /// How much the search may try.
    pub scope: Scope<'a>,
}

/// How much a search may try.
#[derive(Clone, Copy)]
pub enum Scope<'a> {
    /// It goes on as long as the campaign does.
    Whole,
    /// It has one short round, as for `--quick`.
    Quick,
    /// It only repeats the [fault](Search::fault_of) of a stored case that no longer fails.
    FaultOf(&'a StoredCase),
}

/// The one targeted fault of a stored case.
pub struct RepeatedFault {
    /// What it does.
    pub action: Action,
    /// Whether the first round of an ordinary campaign has this fault too.
    pub is_of_first_round: bool,
}

/// A case that a search wants to run.
pub struct Proposal {
    /// The search knows the [observation](Observation::proposal) by this number.
    pub id: u64,
    /// The case.
    pub case: Case,
    /// The index of the seed from which it comes.
    pub index: u64,
    /// Its place for a message, such as "in the run without faults before it".
    pub place: String,
    /// The log for the points of its run.
    pub points: Arc<PointLog>,
    /// The position of its targeted fault in the plan, and the object of that fault. After a failure, a control run lacks the fault.
    pub fault: Option<(usize, String)>,
    /// This one takes its place if its run gets to the end of the faults, and then does not pass.
    pub longer: Option<Box<Proposal>>,
}

/// What one run tells a search.
pub struct Observation<'a> {
    /// The id of its proposal, or `None` for a seed.
    pub proposal: Option<u64>,
    /// The index of its seed.
    pub index: u64,
    /// Its outcome.
    pub outcome: &'a Outcome,
    /// The hash of its failure. Two runs with the same bug usually have the same one.
    pub failure: Option<u64>,
    /// The incidents that can tell one bug from another, each with its time in the plan.
    pub incidents: &'a [(&'a ServerError, Time)],
    /// What it has recorded for the search.
    pub survey: Survey,
}

/// What a run records only for a search.
pub struct Survey {
    /// Its case.
    pub case: Case,
    /// The points that it has passed.
    pub points: Arc<PointLog>,
    /// What its processes have [recorded](crate::RunErrors::recording).
    pub recording: Annex,
    /// What its [judges](crate::Verdicts::annex) have found out.
    pub verdicts: Annex,
}

/// The moment at which a campaign asks for proposals.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum After {
    /// The baselines have run, or a generation of seeds has.
    Seeds,
    /// The last proposals have run.
    Proposals,
}

/// The state of a search for a report.
#[derive(Clone, Copy, Default)]
pub struct Progress {
    /// The finished runs of its first round, and all of them.
    pub first_round: (usize, usize),
    /// Whether its quick round has found nothing to disturb.
    pub lacks_targets: bool,
}

/// The search of a scenario that has no other.
pub(crate) struct RandomSeeds;

impl Search for RandomSeeds {}
