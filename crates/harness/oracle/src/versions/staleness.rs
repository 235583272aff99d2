//! Bounded staleness.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use sim::{Checker, Event, Flaw, Judgement, NodeId, Observed, Time, Witness};

use super::{Versioned, replied};

/// A read returns each version that was acknowledged at least `bound` before the read began, or a newer one.
///
/// The checker assumes that a client has one operation at a time.
#[derive(Clone, Debug)]
pub struct BoundedStaleness {
    bound: Duration,
    /// The acknowledged versions of each object that are newer than all earlier ones.
    acknowledged: BTreeMap<u64, VecDeque<(u64, Witness)>>,
    /// The begin of each client's operation without an answer yet, with its step.
    began: BTreeMap<NodeId, (Time, u64)>,
}

impl BoundedStaleness {
    /// Creates the checker. With a bound of zero, a read must return the newest acknowledged version.
    pub fn new(bound: Duration) -> BoundedStaleness {
        BoundedStaleness { bound, acknowledged: BTreeMap::new(), began: BTreeMap::new() }
    }
}

impl<P: Versioned> Checker<P> for BoundedStaleness {
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        if let Event::Invoked { id, .. } = observed.what {
            self.began.insert(id.client, (observed.time, observed.event));
        }
        let Some((id, version)) = replied(observed) else { return Judgement::Irrelevant };
        let began = self.began.remove(&id.client).unwrap_or((Time::ZERO, 0));
        let here = observed.witness(version.number);
        let acknowledged = self.acknowledged.entry(version.object).or_default();
        if version.is_new {
            if acknowledged.back().is_none_or(|(newest, _)| *newest < version.number) {
                acknowledged.push_back((version.number, here));
            }
            return Judgement::Irrelevant;
        }
        // Both can have the same time.
        let is_due = |there: &Witness, (time, event)| there.time + self.bound <= time && there.event <= event;
        let due = |began| acknowledged.partition_point(|(_, there)| is_due(there, began)).checked_sub(1);
        let Some((newest, there)) = due(began).map(|at| acknowledged[at]) else { return Judgement::Irrelevant };
        // Neither later reads nor those under way need an older version.
        let oldest = self.began.values().fold(began, |oldest, began| oldest.min(*began));
        let unnecessary = due(oldest).unwrap_or(0);
        acknowledged.drain(..unnecessary);
        Judgement::holds_if(version.number >= newest, || Flaw {
            explanation: format!(
                "{id} read version {} at {}, but version {newest} was acknowledged at {}",
                version.number, began.0, there.time
            ),
            witnesses: vec![there, here],
        })
    }
}

#[cfg(test)]
mod tests {
    use super::super::story::History;
    use super::*;
    use crate::story::{accepts, refuses};

    const BOUND: Duration = Duration::from_millis(3);

    #[test]
    fn a_recent_write_may_be_missing() {
        accepts::<History>(
            BoundedStaleness::new(BOUND),
            "c1 wrote x 1 a\nc1 wrote x 2 b\nc2 asks\nc2 asks\nc2 read x 1 a",
        );
    }

    #[test]
    fn an_older_write_must_be_seen() {
        let history = "c1 wrote x 1 a\nc1 wrote x 2 b\nc2 asks\nc2 asks\nc2 asks\nc2 read x 1 a";
        let late = "c2#3 read version 1 at 0.005s, but version 2 was acknowledged at 0.002s";
        refuses::<History>(BoundedStaleness::new(BOUND), history, late);
    }
    #[test]
    fn a_slow_read_is_judged_after_a_quick_one() {
        let history = "c1 wrote x 1 a\nc1 wrote x 2 b\nc2 asks\nc1 wrote x 3 c\nc3 asks\nc3 read x 3 c\nc2 read x 1 a";
        let late = "c2#1 read version 1 at 0.003s, but version 2 was acknowledged at 0.002s";
        refuses::<History>(BoundedStaleness::new(Duration::ZERO), history, late);
    }

    #[test]
    fn a_write_acknowledged_at_the_same_time_may_be_later() {
        let id = |client| sim::OperationId { client: NodeId::client(client), ordinal: 0 };
        let version = |number, is_new| super::super::Version { object: 0, number, content: number, is_new };
        let (written, read) = (version(1, true), version(0, false));
        let events: [sim::LiveEvent<'_, History>; 3] = [
            Event::Invoked { id: id(2), operation: &() },
            Event::Responded { id: id(1), reply: &written },
            Event::Responded { id: id(2), reply: &read },
        ];
        let mut checker = BoundedStaleness::new(Duration::ZERO);
        for ((what, client), step) in events.iter().zip([2, 1, 2]).zip(1..) {
            let observed = Observed::<History>::new(Time::ZERO, step, NodeId::client(client), 1, what);
            assert_eq!(checker.observe(&observed), Judgement::Irrelevant);
        }
    }
}
