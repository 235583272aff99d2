//! The writes that an operation may lose or repeat: the entry of a cache, the last use of a session, a metric, a line of an audit log.
//!
//! A wrong guess here costs a finding, and never causes one.

use std::collections::BTreeSet;

use decoders::Effect;
use programs::host::transcript::{Call, Protocol};
use sim::NodeId;

use super::operation::{Committed, Operation, WriteName, committed};

/// A table or a key with one of these words holds no data of the application.
const WORDS: &str = "attempts audit cache cached limit limiter log logs metric metrics ratelimit retries session sessions stats \
    throttle tries";

pub(crate) struct Bookkeeping<'a> {
    /// The keys with an expiry, each with its port.
    expiring: BTreeSet<(u16, &'a str)>,
    /// What a service also writes for a read, or for a request that it refuses, and the counters from which it takes ids.
    routine: BTreeSet<WriteName<'a>>,
    /// What each program also writes outside of any operation, as a timer does.
    background: BTreeSet<(NodeId, WriteName<'a>)>,
}

impl<'a> Bookkeeping<'a> {
    /// Learns from the requests of a run without faults.
    pub(crate) fn new(calm: &'a [Call]) -> Bookkeeping<'a> {
        let writes = calm.iter().flat_map(|call| call.writes().iter().map(|write| (call.port, write)));
        let expiring =
            writes.filter(|(_, write)| write.effect == Effect::Expires).map(|(port, it)| (port, &*it.object));
        let requests = (0..calm.len()).filter(|at| calm[*at].protocol == Protocol::Http && calm[*at].end.is_some());
        let operations = Vec::from_iter(requests.map(|at| Operation::at(calm, at)));
        let routine = operations.iter().filter(|it| !it.is_overlapped && (it.is_read() || !it.has_succeeded()));
        let routine = routine.flat_map(|it| &it.writes).chain(operations.iter().flat_map(sequences));
        let attributed = BTreeSet::from_iter(operations.iter().flat_map(|it| &it.writes).map(|it| it.position));
        let background = committed(calm, 0..calm.len()).into_iter().filter(|it| !attributed.contains(&it.position));
        Bookkeeping {
            expiring: expiring.collect(),
            routine: routine.map(Committed::name).collect(),
            background: background.map(|it| (it.call.caller, it.name())).collect(),
        }
    }

    /// Whether a write during an operation may be none of its own.
    pub(crate) fn is_of_background(&self, it: &Committed<'_>) -> bool {
        self.background.contains(&(it.call.caller, it.name()))
    }

    pub(crate) fn has(&self, it: &Committed<'_>) -> bool {
        let object = it.write.object.as_str();
        let mut words = object.split(|letter: char| !letter.is_ascii_alphabetic());
        it.write.effect == Effect::Expires
            || self.expiring.contains(&(it.call.port, object))
            || self.routine.contains(&it.name())
            || self.is_of_background(it)
            || words.any(|word| WORDS.split(' ').any(|known| word.eq_ignore_ascii_case(known)))
    }

    /// Whether an operation must make this write. Nobody knows what a script does, or which keys a `DEL` of several has met.
    pub(crate) fn demands(&self, it: &Committed<'_>) -> bool {
        !self.has(it) && it.write.effect != Effect::Unknown && !it.write.object.is_empty()
    }
}

/// Returns each `INCR` whose result a later request of its operation uses. A gap in the ids harms nobody.
fn sequences<'a, 'b>(operation: &'b Operation<'a>) -> impl Iterator<Item = &'b Committed<'a>> {
    operation.writes.iter().filter(|it| it.write.verb == "INCR").filter(|it| {
        let later = operation.calls.iter().filter(|(position, _)| *position > it.position);
        let mut words = later.flat_map(|(_, call)| call.text.split(|letter: char| !letter.is_ascii_alphanumeric()));
        words.any(|word| it.call.end.as_ref().is_some_and(|end| end.text == word))
    })
}
