//! The passes without faults, which tell what a suite can judge.
//!
//! They have a run of their own. In the warm-up, they would spoil a suite that works only on fresh data.

use std::sync::Arc;
use std::time::Duration;

use campaign::internal::refuse_mistake;

use super::Pass;
use crate::scenario_file::model::suite::{Baseline, Exchanges, REHEARSED, Rerun, Suite, Trial, Usual};

/// The passes so far.
#[derive(Clone, Default)]
pub(crate) struct Rehearsal {
    passes: Vec<Exchanges>,
    /// The time of the first one, and its longest silence.
    times: (Duration, Duration),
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
                refuse(suite, failure, pass.output.last_lines());
            }
            self.times = (pass.took, pass.silence);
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
        let (duration, silence) = self.times;
        let baseline =
            Baseline { duration, silence, of_first: Usual::of(&[first]), of_any: Usual::of(&[first, second]), rerun };
        suite.set_trial(Trial::Passed(Arc::new(baseline)));
        suite.baseline()
    }

    /// Describes the passes for `squall run`.
    pub(super) fn describe(&self, baseline: &Baseline) -> Vec<String> {
        let (count, ms) = (self.passes[0].all.len(), baseline.duration.as_millis());
        let again = match baseline.rerun {
            Rerun::Always => ", and can run again at any time",
            Rerun::AfterSuccess | Rerun::Never => "",
        };
        let requests = if count == 1 { "request" } else { "requests" };
        [format!("passed in {ms} ms with {count} {requests}{again}")].into_iter().chain(baseline.limits()).collect()
    }
}

/// Ends a run whose suite does not pass without faults.
pub(super) fn refuse(suite: &Suite, failure: &str, output: Vec<String>) -> ! {
    let is_local = output.iter().any(|line| line.contains("localhost") || line.contains("127.0.0.1"));
    let hint = if is_local {
        "; on localhost, the suite finds only the ports that a service publishes, or on which a node listens for other machines"
    } else {
        ""
    };
    suite.set_trial(Trial::Failed(failure.to_owned(), output));
    refuse_mistake(&format!("{}: expected a suite that passes without faults, but it {failure}{hint}", suite.key))
}
