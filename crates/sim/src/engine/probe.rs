//! Lets the harness see how far a run has come, and abandon it from another thread.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use crate::vocabulary::{NodeId, Time};

/// The view of one run from another thread. The engine answers it between two events, and a sample changes nothing.
#[derive(Debug, Default)]
pub struct Probe {
    /// The samples that wait for the end of the present event.
    pending: AtomicU64,
    is_abandoned: AtomicBool,
    seen: Mutex<Seen>,
}

#[derive(Debug, Default)]
struct Seen {
    time: Time,
    /// The hosted program that has been called last.
    called: Option<NodeId>,
    samples: BTreeMap<NodeId, u64>,
    names: BTreeMap<NodeId, String>,
}

impl Probe {
    /// Counts one sample for the process of the present event.
    pub fn sample(&self) {
        self.pending.fetch_add(1, Ordering::SeqCst);
    }

    /// Ends the run as [halted](crate::HALTED) after the present event, unless it fails in this event.
    pub fn abandon(&self) {
        self.is_abandoned.store(true, Ordering::SeqCst);
        self.sample();
    }

    /// Whether the run should end. A call that takes long can then [end it](crate::halt()) sooner.
    pub fn is_abandoned(&self) -> bool {
        self.is_abandoned.load(Ordering::SeqCst)
    }

    /// Gives a process its host name.
    pub fn name(&self, id: NodeId, name: &str) {
        self.seen().names.insert(id, name.to_owned());
    }

    /// Notes the call of a hosted program. It can take minutes, and no sample is answered meanwhile.
    pub fn call(&self, id: NodeId, time: Time) {
        let mut seen = self.seen();
        (seen.called, seen.time) = (Some(id), time);
    }

    /// The virtual time of the last sample or call.
    pub fn time(&self) -> Time {
        self.seen().time
    }

    /// The process with the most samples, such as `n2 db2`.
    pub fn busiest(&self) -> Option<String> {
        let seen = self.seen();
        let mut samples = seen.samples.clone();
        seen.called.into_iter().for_each(|id| *samples.entry(id).or_default() += self.pending.load(Ordering::SeqCst));
        let (id, _) = samples.iter().max_by_key(|(_, samples)| **samples)?;
        Some(seen.names.get(id).map_or_else(|| id.to_string(), |name| format!("{id} {name}")))
    }

    #[inline]
    pub(crate) fn is_asked(&self) -> bool {
        self.pending.load(Ordering::Relaxed) > 0
    }

    /// Takes the time of the event that has just ended, and the process that it has called.
    pub(crate) fn answer(&self, time: Time, called: Option<NodeId>) {
        let (samples, mut seen) = (self.pending.swap(0, Ordering::SeqCst), self.seen());
        seen.time = time;
        called.into_iter().for_each(|id| *seen.samples.entry(id).or_default() += samples);
    }

    fn seen(&self) -> MutexGuard<'_, Seen> {
        self.seen.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_call_that_has_not_returned_gives_the_time_and_the_busy_process() {
        let (probe, later) = (Probe::default(), Time::from_nanos(7));
        probe.sample();
        probe.answer(Time::ZERO, Some(NodeId::node(1)));
        probe.call(NodeId::node(2), later);
        (0..2).for_each(|_| probe.sample());
        assert_eq!((probe.time(), probe.busiest().as_deref()), (later, Some("n2")));
    }
}
