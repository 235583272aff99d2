//! The runs of a [sweep](crate::sweep): the calm run before the first seed, and the variants between the seeds.

use super::{Campaign, Shard};
use crate::report::Run;
use crate::run::boots::Boots;
use crate::run::{RunError, Runs};
use crate::scenario::Scenario;
use crate::sweep::{Sweep, Variant};
use crate::triage::{Similarity, SweptFault};

impl Campaign {
    /// Returns the runs without faults whose points the first round visits, and whose requests are overlapped.
    pub(super) fn calm_runs(&self, scenario: &Scenario, sweep: &Sweep<'_>) -> Vec<Variant> {
        let Shard { first, .. } = self.shard;
        if !(sweep.has_first_round() || sweep.has_overlaps()) || self.seeds.is_some_and(|seeds| first >= seeds) {
            return Vec::new();
        }
        // The shards of a quick round must select the same occurrences, or some faults would belong to none.
        let seed = self.seed(scenario, if self.is_quick { 0 } else { first });
        let mut all = Variant::calm(scenario.spec(), &self.expansion, first, seed);
        all.truncate(if sweep.has_first_round() { usize::MAX } else { 1 });
        all.iter_mut().for_each(|calm| calm.case = self.with_options(calm.case.clone()));
        all
    }

    /// Runs a variant, and once more if its first run was too short for a verdict. A further run tells whether a failure needs its fault.
    pub(super) fn run_swept(&self, runs: Runs<'_>, boots: &Boots, variant: &mut Variant) -> Result<Run, RunError> {
        let index = variant.index;
        let run = |variant: &Variant| {
            let run = || self.run_case(runs, variant.case.clone(), index, Some(variant.log()));
            boots.memo_of_variant(&variant.case, index).run(run)
        };
        let short = run(variant)?;
        let mut run = if variant.lengthen(&short.outcome) { run(variant)? } else { short };
        // A base can pass only because a later restart has cured it. Then each variant fails, whatever its own fault is.
        if let Some(failure) = run.failure.as_mut().filter(|failure| failure.ends_campaign())
            && let Some((object, control)) = variant.control()
        {
            let fails_anyway = self.keep_going && {
                let control =
                    boots.memo_of_variant(&control, index).run(|| self.run_case(runs, control.clone(), index, None));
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
