//! Sequential consistency for each object (Lamport 1979).

use std::collections::BTreeMap;

use sim::{Checker, Flaw, Judgement, NodeId, Observed, Witness};

use super::{Version, Versioned, replied};

/// Each version has one content and one writer, and no client goes back to an older version.
///
/// Reads may be out of date for any time. Objects are judged apart, so a client may see a new version of one object and an old
/// one of another.
#[derive(Clone, Debug, Default)]
pub struct SequentialConsistency {
    /// The first reply with each version.
    versions: BTreeMap<(u64, u64), Known>,
    /// The last version that each client saw of each object.
    seen: BTreeMap<(NodeId, u64), (u64, Witness)>,
}

#[derive(Clone, Copy, Debug)]
struct Known {
    content: u64,
    is_written: bool,
    witness: Witness,
}

impl<P: Versioned> Checker<P> for SequentialConsistency {
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        let Some((id, Version { object, number, content, is_new })) = replied(observed) else {
            return Judgement::Irrelevant;
        };
        let here = observed.witness(number);
        let flaw = |explanation: String, there: Witness| {
            Judgement::Violated(Box::new(Flaw { explanation, witnesses: vec![there, here] }))
        };
        let new = Known { content, is_written: false, witness: here };
        let known = self.versions.entry((object, number)).or_insert(new);
        let there = known.witness;
        if known.content != content {
            let reason = format!("{id} got version {number}, which had another content at {}", there.time);
            return flaw(reason, there);
        }
        if is_new && known.is_written {
            return flaw(format!("{id} wrote version {number}, which existed at {}", there.time), there);
        }
        known.is_written |= is_new;
        let last = self.seen.insert((id.client, object), (number, here));
        match last {
            Some((before, there)) if before > number || is_new && before == number => {
                flaw(format!("{id} got version {number} after version {before} at {}", there.time), there)
            }
            _ => Judgement::Holds,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::story::History;
    use super::*;
    use crate::story::{accepts, refuses};

    #[test]
    fn clients_may_lag_behind_each_other() {
        accepts::<History>(
            SequentialConsistency::default(),
            "c1 wrote x 1 a\nc1 wrote x 2 b\nc2 read x 1 a\nc2 read y 0 -\nc2 read x 2 b",
        );
    }

    #[test]
    fn a_version_with_two_contents_is_refused() {
        let other = "c2#0 got version 1, which had another content at 0.001s";
        refuses::<History>(SequentialConsistency::default(), "c1 wrote x 1 a\nc2 read x 1 b", other);
    }

    #[test]
    fn a_version_with_two_writers_is_refused() {
        let again = "c2#0 wrote version 1, which existed at 0.001s";
        refuses::<History>(SequentialConsistency::default(), "c1 wrote x 1 a\nc2 wrote x 1 a", again);
    }

    #[test]
    fn a_step_back_is_refused() {
        let back = "c1#0 got version 1 after version 2 at 0.001s";
        refuses::<History>(SequentialConsistency::default(), "c1 read x 2 b\nc1 read x 1 a", back);
    }
}
