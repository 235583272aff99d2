//! Read your writes, a session guarantee (Terry et al. 1994).

use std::collections::BTreeMap;

use sim::{Checker, Flaw, Judgement, NodeId, Observed, Witness};

use super::{Versioned, replied};

/// A client never reads an older version than the newest one that it wrote.
///
/// Writes without an answer do not count.
#[derive(Clone, Debug, Default)]
pub struct ReadYourWrites {
    /// The newest version that each client wrote of each object.
    written: BTreeMap<(NodeId, u64), (u64, Witness)>,
}

impl<P: Versioned> Checker<P> for ReadYourWrites {
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        let Some((id, version)) = replied(observed) else { return Judgement::Irrelevant };
        let here = observed.witness(version.number);
        let written = (id.client, version.object);
        if version.is_new {
            let newest = self.written.entry(written).or_insert((version.number, here));
            if newest.0 < version.number {
                *newest = (version.number, here);
            }
            return Judgement::Irrelevant;
        }
        let Some((own, there)) = self.written.get(&written) else { return Judgement::Irrelevant };
        Judgement::holds_if(version.number >= *own, || Flaw {
            explanation: format!(
                "{id} read version {}, but its client had written version {own} at {}",
                version.number, there.time
            ),
            witnesses: vec![*there, here],
        })
    }
}

#[cfg(test)]
mod tests {
    use super::super::story::History;
    use super::*;
    use crate::story::{accepts, refuses};

    #[test]
    fn writes_of_others_may_be_missing() {
        accepts::<History>(ReadYourWrites::default(), "c1 wrote x 1 a\nc2 wrote x 2 b\nc1 read x 1 a");
    }

    #[test]
    fn a_missing_own_write_is_refused() {
        let missing = "c1#0 read version 1, but its client had written version 2 at 0.001s";
        refuses::<History>(ReadYourWrites::default(), "c1 wrote x 2 b\nc1 read x 1 a", missing);
        // The later write has an older version.
        refuses::<History>(ReadYourWrites::default(), "c1 wrote x 2 b\nc1 wrote x 1 a\nc1 read x 1 a", missing);
    }
}
