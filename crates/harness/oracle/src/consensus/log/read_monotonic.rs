//! A node never shows a client less of the log than before (monotonic reads, a session guarantee: Terry et al. 1994).

use std::collections::BTreeMap;

use sim::{Checker, Event, Flaw, Judgement, NodeId, Observed, Witness};

use crate::consensus::fact::{Read, Replicated, subject};

/// For one client and one node, no read comes from a shorter log than an earlier read, even after a crash.
///
/// This applies to protocols that store their commit index on disk before they answer. Others, such as Raft, may show less
/// after a crash. Reads from two different nodes are never compared.
#[derive(Clone, Debug, Default)]
pub struct ReadMonotonic {
    /// The last index of the log at the last read, for each client and node.
    last: BTreeMap<(NodeId, NodeId), (u64, Witness)>,
}

impl<P: Replicated> Checker<P> for ReadMonotonic {
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        let Event::Responded { id: operation, reply } = observed.what else { return Judgement::Irrelevant };
        let Some(Read { server, through, .. }) = P::read(reply) else { return Judgement::Irrelevant };
        let here = observed.witness(subject(*through));
        match self.last.insert((operation.client, *server), (*through, here)) {
            None => Judgement::Irrelevant,
            Some((before, there)) => Judgement::holds_if(before <= *through, || Flaw {
                explanation: format!(
                    "{server} answered {operation} from a log through entry {through}, but had shown the same client a log \
                     through entry {before} at {}",
                    there.time
                ),
                witnesses: vec![there, here],
            }),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::story::{accepts, refuses};

    #[test]
    fn reads_by_other_clients_or_from_other_nodes_may_be_older() {
        let history = "c1 asks
            c1 shown n1 2 1
            c1 shown n1 2 1
            c1 shown n2 1 1
            c2 shown n1 1 1
            c1 shown n1 5 1";
        accepts(ReadMonotonic::default(), history);
    }

    #[test]
    fn an_older_read_after_a_crash_is_refused() {
        let history = "c1 asks\nc1 shown n1 2 1\nn1 crashes\nn1 boots\nc1 asks\nc1 shown n1 1 1";
        let older = "n1 answered c1#2 from a log through entry 1, but had shown the same client a log through entry 2 at 0.002s";
        refuses(ReadMonotonic::default(), history, older);
    }
}
