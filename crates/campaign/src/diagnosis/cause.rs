//! The service and the errors behind a server's failure.

/// The causes of a server's failure. A state machine has none, and the case of a release can lack each one.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub(crate) struct Causes {
    /// The error that best explains the failure, of any service.
    pub(crate) likeliest: Option<CauseKey>,
    /// The further errors that have followed the first fault.
    pub(crate) other_errors: Option<ErrorFilter>,
    /// The failed service, with its own error or with what it lacks to recover.
    pub(crate) symptom: Option<CauseKey>,
}

/// A failed service and an error, by their hashes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct CauseKey {
    /// 0 if no server has failed by itself.
    pub(super) service: u32,
    /// The key of the error, or the number of a [`RecoveryGap`](super::RecoveryGap).
    pub(crate) error: Option<u64>,
}

/// A set of errors, as a Bloom filter with one hash function.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub(crate) struct ErrorFilter(pub(super) u64);

impl Causes {
    /// Collects the causes of a run. `errors` may include the likeliest one.
    pub(crate) fn new(likeliest: CauseKey, errors: impl Iterator<Item = u64>, symptom: CauseKey) -> Causes {
        let others = errors.filter(|error| Some(*error) != likeliest.error);
        let other_errors =
            others.fold(ErrorFilter::default(), |set, error| ErrorFilter(set.0 | ErrorFilter::bit(error)));
        Causes { likeliest: Some(likeliest), other_errors: Some(other_errors), symptom: Some(symptom) }
    }

    /// Returns the key of the likeliest error.
    pub(crate) fn likeliest_error(&self) -> Option<u64> {
        self.likeliest?.error
    }
}

impl CauseKey {
    pub(crate) fn new(service: Option<&str>, error: Option<u64>) -> CauseKey {
        CauseKey { service: service.map_or(0, |name| (sim::content_hash(name) >> 48) as u32), error }
    }
}

impl ErrorFilter {
    /// JavaScript and `jq` round numbers of more than 53 bits.
    const BITS: u64 = 48;

    pub(crate) fn may_contain(self, error: u64) -> bool {
        self.0 & ErrorFilter::bit(error) != 0
    }

    fn bit(error: u64) -> u64 {
        1 << (error % ErrorFilter::BITS)
    }
}
