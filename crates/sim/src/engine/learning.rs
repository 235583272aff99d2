//! Runs that learn a spin loop, and start again with it.

use std::borrow::Cow;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use crate::case::fit::CaseError;
use crate::case::model::{Case, Learned, SpinLoop};
use crate::engine::outcome::Outcome;
use crate::engine::panics::not_simulated;

/// Ends a process that reports ever more loops.
const REPEATS_MAX: usize = 64;

/// The loop for which a process has ended the present attempt. Clones share it.
#[derive(Clone, Default)]
pub struct LoopRequest(Arc<Mutex<Option<SpinLoop>>>);

impl LoopRequest {
    /// Whether the present attempt has ended for a loop.
    pub(super) fn is_made(&self) -> bool {
        self.lock().is_some()
    }

    fn lock(&self) -> MutexGuard<'_, Option<SpinLoop>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Abandons the run. Its case runs again from the start, with this loop among those that it has [learned](Case::learned).
///
/// If the case has this loop, or after 64 repeats, the run ends as [not simulated](not_simulated). Only a scenario
/// [with executables](crate::Spec::has_executables) hides the abandoned attempts from a trace and from a debugger.
pub fn repeat_with_loop(spin: SpinLoop, request: &LoopRequest) -> ! {
    let reason = format!("cannot repeat its run once more for the loop at {}", spin.address);
    *request.lock() = Some(spin);
    not_simulated(&reason, "")
}

impl Case {
    /// Adds what a run of this case has learned, so that the next one needs a single attempt.
    #[must_use]
    pub fn with_learned(mut self, outcome: &Outcome) -> Case {
        self.learned.extend(&outcome.learned);
        self
    }
}

/// Makes attempts until one reports no new loop, and returns its outcome.
pub(crate) fn settle(
    case: &Case,
    request: &LoopRequest,
    attempt: &mut dyn FnMut(&Case) -> Result<Outcome, CaseError>,
) -> Result<Outcome, CaseError> {
    let (mut case, mut learned) = (Cow::Borrowed(case), Learned::default());
    loop {
        let outcome = attempt(&case)?;
        let is_new =
            |spin: &SpinLoop| learned.spin_loops.len() < REPEATS_MAX && !case.learned.spin_loops.contains(spin);
        let Some(spin) = request.lock().take().filter(is_new) else { return Ok(Outcome { learned, ..outcome }) };
        case.to_mut().learned.spin_loops.insert(spin.clone());
        learned.spin_loops.insert(spin);
    }
}
