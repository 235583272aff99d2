//! Monotonic reads, a session guarantee (Terry et al. 1994).

use std::collections::BTreeMap;

use sim::{Checker, Flaw, Judgement, NodeId, Observed, Witness};

use super::{Versioned, replied};

/// A client never reads an older version of an object than in an earlier read.
#[derive(Clone, Debug, Default)]
pub struct MonotonicReads {
    /// The last version that each client read of each object.
    read: BTreeMap<(NodeId, u64), (u64, Witness)>,
}

impl<P: Versioned> Checker<P> for MonotonicReads {
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        let Some((id, version)) = replied(observed).filter(|(_, version)| !version.is_new) else {
            return Judgement::Irrelevant;
        };
        let here = observed.witness(version.number);
        match self.read.insert((id.client, version.object), (version.number, here)) {
            None => Judgement::Irrelevant,
            Some((before, there)) => Judgement::holds_if(version.number >= before, || Flaw {
                explanation: format!("{id} read version {} after version {before} at {}", version.number, there.time),
                witnesses: vec![there, here],
            }),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::story::History;
    use super::*;
    use crate::story::{accepts, refuses};

    #[test]
    fn other_clients_may_read_older_versions() {
        accepts::<History>(MonotonicReads::default(), "c1 read x 2 b\nc2 read x 1 a\nc1 read y 1 a\nc1 read x 2 b");
    }

    #[test]
    fn an_older_version_is_refused() {
        let older = "c1#0 read version 1 after version 2 at 0.001s";
        refuses::<History>(MonotonicReads::default(), "c1 read x 2 b\nc1 read x 1 a", older);
    }
}
