//! Fresh seeds: each case is the expansion of its seed.

use std::sync::Arc;

use sim::Learned;
use sim::sweep::PointLog;

use super::Campaign;
use crate::report::Run;
use crate::run::{RunError, Runs};

impl Campaign {
    /// `learned` comes from an earlier run of this seed.
    pub(super) fn run_fresh(
        &self,
        runs: Runs<'_>,
        index: u64,
        learned: &Learned,
        log: Option<Arc<PointLog>>,
    ) -> Result<Run, RunError> {
        let mut case = runs.scenario.expand(self.seed(runs.scenario, index), &self.expansion);
        case.learned.extend(learned);
        Ok(Run { is_fresh: true, ..self.run_case(runs, self.with_options(case), index, log)? })
    }
}
