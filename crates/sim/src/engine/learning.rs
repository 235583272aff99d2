//! Runs that learn a knob, and start again with it.

use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::BTreeMap;

use crate::case::fit::CaseError;
use crate::case::knobs::is_learned;
use crate::case::model::Case;
use crate::engine::outcome::Outcome;
use crate::engine::panics::not_simulated;

/// Ends a process that asks for ever more knobs.
const REPEATS_MAX: usize = 64;

thread_local! {
    /// The knob for which a process has ended the run of this thread.
    static ASKED: RefCell<Option<(String, u64)>> = const { RefCell::new(None) };
}

/// Abandons the run. Its case runs again from the start with this knob, which [`Io::learned_knobs`](crate::Io::learned_knobs) lists.
///
/// The name is [`LEARNED_PREFIX`](crate::LEARNED_PREFIX) and any text, of any length. Keep the value below 2^53, because `jq` rounds larger
/// numbers. If the case has this knob with this value, or after 64 repeats, the run ends as [not simulated](not_simulated).
///
/// Only a scenario [with executables](crate::Spec::has_executables) hides the abandoned attempts from a trace and from a debugger.
///
/// # Panics
/// If the name lacks the prefix.
pub fn repeat_with_knob(name: &str, value: u64) -> ! {
    assert!(is_learned(name), "expected the name of a learned knob; received `{name}`");
    ASKED.set(Some((name.to_owned(), value)));
    not_simulated(&format!("cannot repeat its run once more for the knob `{name}`"), "")
}

/// Whether the present attempt has ended for a knob.
pub(super) fn is_asked() -> bool {
    ASKED.with_borrow(Option::is_some)
}

impl Outcome {
    /// The knobs that this run has [learned](repeat_with_knob), without those that its case had.
    pub fn learned_knobs(&self) -> impl Iterator<Item = (String, u64)> {
        self.reached.iter().filter(|(name, _)| is_learned(name)).map(|(name, value)| ((*name).to_owned(), *value))
    }
}

impl Case {
    /// Adds the knobs that a run of this case has learned, so that the next one needs a single attempt.
    #[must_use]
    pub fn with_learned(mut self, outcome: &Outcome) -> Case {
        self.knobs.extend(outcome.learned_knobs());
        self
    }
}

/// Makes attempts until one asks for no new knob, and returns its outcome.
pub(crate) fn settle(
    case: &Case,
    attempt: &mut dyn FnMut(&Case) -> Result<Outcome, CaseError>,
) -> Result<Outcome, CaseError> {
    let (mut case, mut learned, mut repeats) = (Cow::Borrowed(case), BTreeMap::new(), 0);
    ASKED.set(None);
    loop {
        let mut outcome = attempt(&case)?;
        let asked = ASKED.take().filter(|(name, value)| repeats < REPEATS_MAX && case.knobs.get(name) != Some(value));
        let Some((name, value)) = asked else {
            // An `Outcome` cannot get a field.
            outcome.reached.append(&mut learned);
            return Ok(outcome);
        };
        case.to_mut().knobs.insert(name.clone(), value);
        // Learning is rare, so the leak is small.
        learned.insert(&*name.leak(), value);
        repeats += 1;
    }
}
