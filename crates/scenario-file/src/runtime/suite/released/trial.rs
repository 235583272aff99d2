//! The passes without faults, which tell what a suite can judge.
//!
//! They have a run of their own. In the warm-up, they would spoil a suite that works only on fresh data.

use std::sync::Arc;

use super::super::refuse;
use super::Pass;
use crate::model::suite::released::{Baseline, REHEARSED, Rerun, Usual};
use crate::model::suite::{Exchanges, Pace, Suite, Trial};

/// The passes so far.
#[derive(Clone, Default)]
pub(crate) struct Rehearsal {
    passes: Vec<Exchanges>,
    pace: Pace,
}

impl Rehearsal {
    /// Returns the number of results at which the present pass is killed, to leave its data behind.
    pub(super) fn interruption(&self) -> Option<usize> {
        (self.passes.len() == REHEARSED).then(|| self.passes[0].all.len().div_ceil(2))
    }

    /// Takes a pass that has ended, and returns the result once no further one is needed.
    pub(super) fn take(&mut self, pass: Pass, suite: &Suite) -> Option<Arc<Baseline>> {
        if self.passes.is_empty() {
            if let Some(failure) = &pass.failure {
                refuse(suite, &suite.trial.released, failure, pass.output.last_lines());
            }
            self.pace = Pace { duration: pass.took, silence: pass.silence };
        }
        self.passes.push(pass.exchanges);
        let [first, second, ..] = &self.passes[..] else { return None };
        let (count, has_passed, may_depend) = (self.passes.len(), pass.failure.is_none(), second.may_depend_on(first));
        let rerun = match count {
            ..=REHEARSED if !has_passed => Rerun::Never,
            _ if !may_depend && second.writes().next().is_none() => Rerun::Always,
            REHEARSED if may_depend => Rerun::AfterSuccess,
            _ if count < REHEARSED + 2 => return None,
            _ if has_passed => Rerun::Always,
            _ => Rerun::AfterSuccess,
        };
        let (of_first, of_any) = (Usual::of(&[first]), Usual::of(&[first, second]));
        let baseline = Arc::new(Baseline { pace: self.pace, of_first, of_any, rerun });
        suite.trial.released.set(Trial::Passed(Arc::clone(&baseline)));
        Some(baseline)
    }
}
