//! The runs that a [search](crate::search) proposes: its baselines before the first seed, and its variants between the seeds.

use std::sync::Arc;

use sim::End;

use super::{Campaign, Shard};
use crate::report::Run;
use crate::run::boots::Boots;
use crate::run::{RunError, Runs};
use crate::scenario::Scenario;
use crate::search::{Planner, Proposal};
use crate::triage::{Similarity, SweptFault};

impl Campaign {
    pub(super) fn baselines(&self, scenario: &Scenario, planner: &mut dyn Planner) -> Vec<Proposal> {
        let Shard { first, .. } = self.shard;
        if self.seeds.is_some_and(|seeds| first >= seeds) {
            return Vec::new();
        }
        // The shards of a quick round must select the same occurrences, or some faults would belong to none.
        let all = planner.baselines(first, self.seed(scenario, if self.is_quick { 0 } else { first }));
        all.into_iter().map(|baseline| Proposal { case: self.with_options(baseline.case), ..baseline }).collect()
    }

    /// Runs a proposal, and then its longer form if the run was too short for a verdict. A further run tells whether a failure needs its fault.
    pub(super) fn run_proposed(&self, runs: Runs<'_>, boots: &Boots, proposal: &mut Proposal) -> Result<Run, RunError> {
        let index = proposal.index;
        let run_once = |Proposal { case, points, .. }: &Proposal| {
            runs.with_memo(&boots.memo_of_variant(case, index), |runs| {
                self.run_case(*runs, case.clone(), index, Some(Arc::clone(points)))
            })
        };
        let mut run = run_once(proposal)?;
        let has_healed = run.outcome.plan_time(run.outcome.time) >= proposal.case.plan.heal.at_ns;
        if let Some(longer) = proposal.longer.take_if(|_| has_healed && run.outcome.end != End::Passed) {
            *proposal = *longer;
            run = run_once(proposal)?;
        }
        // A base can pass only because a later restart has cured it. Then each variant fails, whatever its own fault is.
        if let Some(failure) = run.failure.as_mut().filter(|failure| failure.ends_campaign())
            && let Some((item, object)) = &proposal.fault
        {
            let fails_anyway = self.keep_going && {
                let mut control = proposal.case.clone();
                control.plan.items.truncate(*item);
                let memo = boots.memo_of_variant(&control, index);
                let control = runs.with_memo(&memo, |runs| self.run_case(*runs, control.clone(), index, None));
                let own = failure.key();
                control
                    .ok()
                    .and_then(|run| run.failure)
                    .is_some_and(|other| other.compare(&own) >= Similarity::SameMessage)
            };
            failure.stored.swept_fault =
                if fails_anyway { SweptFault::Needless } else { SweptFault::needed_at(object) };
        }
        Ok(run)
    }
}
