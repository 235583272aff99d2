//! The writes that an operation may lose or repeat: the entry of a cache, the last use of a session, a metric, a line of an audit log.
//!
//! A wrong guess here costs a finding, and never causes one.

use std::collections::BTreeSet;

use decoders::internal::Effect;
use programs::internal::host::transcript::{Call, Protocol};

use super::{Committed, Operation, WriteName};

/// A table or a key with one of these words holds no data of the application.
const WORDS: &str =
    "audit cache cached limit limiter log logs metric metrics ratelimit session sessions stats throttle";

pub(crate) struct Bookkeeping<'a> {
    /// The keys with an expiry, each with its port.
    expiring: BTreeSet<(u16, &'a str)>,
    /// What a service also writes for a read, or for a request that it refuses.
    routine: BTreeSet<WriteName<'a>>,
}

impl<'a> Bookkeeping<'a> {
    /// Learns from the requests of a run without faults.
    pub(crate) fn new(calm: &'a [Call]) -> Bookkeeping<'a> {
        let writes = calm.iter().flat_map(|call| call.writes().iter().map(|write| (call.port, write)));
        let expiring =
            writes.filter(|(_, write)| write.effect == Effect::Expires).map(|(port, it)| (port, &*it.object));
        let requests = (0..calm.len()).filter(|at| calm[*at].protocol == Protocol::Http && calm[*at].end.is_some());
        let operations = requests.map(|at| Operation::at(calm, at));
        let routine = operations.filter(|it| !it.is_overlapped && (it.is_read() || !it.has_succeeded()));
        Bookkeeping {
            expiring: expiring.collect(),
            routine: routine.flat_map(|it| it.writes).map(|it| it.name()).collect(),
        }
    }

    pub(crate) fn has(&self, it: &Committed<'_>) -> bool {
        let object = it.write.object.as_str();
        let mut words = object.split(|letter: char| !letter.is_ascii_alphabetic());
        it.write.effect == Effect::Expires
            || self.expiring.contains(&(it.call.port, object))
            || self.routine.contains(&it.name())
            || words.any(|word| WORDS.split(' ').any(|known| word.eq_ignore_ascii_case(known)))
    }

    /// Whether an operation must make this write. Nobody knows what a script does, or which keys a `DEL` of several has met.
    pub(crate) fn demands(&self, it: &Committed<'_>) -> bool {
        !self.has(it) && it.write.effect != Effect::Unknown && !it.write.object.is_empty()
    }
}
