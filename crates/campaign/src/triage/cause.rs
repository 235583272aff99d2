//! The service and the error behind a server's failure. They travel in the learned knobs of its case, because `Failure` cannot get a field.

use serde::{Deserialize, Serialize};
use sim::internal::knobs::CAUSE_KNOBS;
use sim::internal::labels::CAUSE_LABELS;
use sim::{Case, Outcome};

/// The bits of the number for an error. JavaScript and `jq` round numbers of more than 53.
const ERROR_BITS: u64 = 32;
const BITS: u64 = 48;

/// The positions in [`CAUSE_KNOBS`] and [`CAUSE_LABELS`].
const LIKELIEST: usize = 0;
const OTHER_ERRORS: usize = 1;
const SYMPTOM: usize = 2;

/// The hashes of a failed service and of an error. Each is 0 if it is unknown.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(crate) struct Cause(u64);

impl Cause {
    pub(crate) fn new(service: u64, error: Option<u64>) -> Cause {
        Cause(service >> (64 - BITS + ERROR_BITS) << ERROR_BITS | error.unwrap_or(0))
    }

    /// Returns the values of [`CAUSE_LABELS`] for a run with this likeliest cause, these other errors, and this symptom.
    pub(crate) fn labels(self, others: impl Iterator<Item = Cause>, symptom: Cause) -> [u64; 3] {
        [self.0, others.filter(|other| *other != self).fold(0, |bits, other| bits | other.bit()), symptom.0]
    }

    /// Returns the error that best explains a failure, of any service. A case without servers has none.
    pub(super) fn likeliest(case: &Case) -> Option<Cause> {
        case.knobs.get(CAUSE_KNOBS[LIKELIEST]).copied().map(Cause)
    }

    /// Returns the failed service, with its own error or our diagnosis.
    pub(super) fn symptom(case: &Case) -> Option<Cause> {
        case.knobs.get(CAUSE_KNOBS[SYMPTOM]).copied().map(Cause)
    }

    pub(super) fn symptom_in(outcome: &Outcome) -> Option<Cause> {
        outcome.reached.get(CAUSE_LABELS[SYMPTOM]).copied().map(Cause)
    }

    /// Copies the labels of a run into its case.
    pub(super) fn record(case: &mut Case, outcome: &Outcome) {
        for (knob, label) in CAUSE_KNOBS.into_iter().zip(CAUSE_LABELS) {
            case.knobs.remove(knob);
            case.knobs.extend(outcome.reached.get(label).map(|value| (knob.to_owned(), *value)));
        }
    }

    /// Whether a run can have the cause of a failing case: the run has no error, or one that the case has too.
    pub(super) fn is_kept(case: &Case, outcome: &Outcome) -> bool {
        let found = outcome.reached.get(CAUSE_LABELS[LIKELIEST]).copied().map(Cause);
        let is_among = |(bits, found): (&u64, Cause)| found.bit() & !bits == 0;
        found == Cause::likeliest(case) || case.knobs.get(CAUSE_KNOBS[OTHER_ERRORS]).zip(found).is_none_or(is_among)
    }

    /// Returns the key of the error.
    pub(super) fn error(self) -> Option<u64> {
        Some(self.0 % (1 << ERROR_BITS)).filter(|key| *key != 0)
    }

    /// Returns the bit of the error in a set of errors.
    fn bit(self) -> u64 {
        self.error().map_or(0, |key| 1 << (key % BITS))
    }
}
