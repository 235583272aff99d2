//! Tells a client when its next operation is due.
//!
//! Each operation has a time of its own. So the others keep theirs when the shrinker removes it.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use programs::vocabulary::Vocabulary;
use sim::{Case, ClientLoad, Io, OperationId, Time};

use super::load;
use crate::INTERVAL_MS;

/// A client backs off from this number of failures in a row. One or two are usual: a conflict, or a node that is no leader.
const FAILURES_MIN: u32 = 3;
const BACKOFF_MIN: Duration = Duration::from_millis(100);
const BACKOFF_MAX: Duration = Duration::from_secs(2);

/// The operations that a client has left before the heal.
#[derive(Clone, Default)]
pub(crate) struct OperationQueue {
    pub(crate) ordinals: VecDeque<u32>,
    /// Their times, in a case with a warm-up. In any other case they follow from the ordinals, and no client backs off.
    starts: Option<BTreeMap<u32, Time>>,
    /// The number of operations in a row without a result.
    failures: u32,
}

pub(crate) enum NextOperation {
    Due(u32),
    In(Duration),
    Nothing,
}

impl OperationQueue {
    pub(crate) fn new(case: &Case, load: &ClientLoad) -> OperationQueue {
        OperationQueue {
            ordinals: VecDeque::new(),
            starts: case.warm_up().map(|_| load.starts_ns.clone()),
            failures: 0,
        }
    }

    /// Takes the next operation of the warm-up.
    pub(crate) fn next_of_warm_up(&mut self) -> Option<u32> {
        let starts = self.starts.as_ref()?;
        self.ordinals.pop_front_if(|ordinal| !starts.contains_key(ordinal))
    }

    /// Takes the next operation, if it is due at this time of the plan.
    pub(crate) fn next(&mut self, now: Duration, io: &Io<'_, Vocabulary>) -> NextOperation {
        while let Some(&ordinal) = self.ordinals.front() {
            let start = self.start(ordinal, io);
            if let Some(start) = start.filter(|start| *start > now) {
                return NextOperation::In(start - now);
            }
            self.ordinals.pop_front();
            // Otherwise the client would spend a whole outage on the operations that were planned for its start.
            if start.is_some_and(|start| self.backoff().is_zero() || now - start <= BACKOFF_MAX) {
                return NextOperation::Due(ordinal);
            }
        }
        NextOperation::Nothing
    }

    pub(crate) fn note_result(&mut self, is_returned: bool) {
        self.failures = if is_returned { 0 } else { self.failures + 1 };
    }

    /// The time from the last answer to the next operation.
    pub(crate) fn backoff(&self) -> Duration {
        let doublings = self.failures.checked_sub(FAILURES_MIN).filter(|_| self.starts.is_some());
        doublings.map_or(Duration::ZERO, |doublings| (BACKOFF_MIN * 2u32.saturating_pow(doublings)).min(BACKOFF_MAX))
    }

    fn start(&self, ordinal: u32, io: &Io<'_, Vocabulary>) -> Option<Duration> {
        if let Some(starts) = &self.starts {
            return starts.get(&ordinal).map(|start| start.as_duration());
        }
        let interval_ns = io.knob(INTERVAL_MS) * 1_000_000;
        let delay_ns =
            load::delay_ns(io.operation_draw(OperationId { client: io.id(), ordinal }, "start"), interval_ns);
        Some(Duration::from_nanos(u64::from(ordinal).saturating_mul(interval_ns).saturating_add(delay_ns)))
    }
}
