//! An acceptor remembers its proposals after a restart (§2.5).

use std::collections::BTreeMap;

use sim::{Checker, Flaw, Judgement, Observed, Witness};

use crate::by_node::ByNode;
use crate::consensus::fact::{LogFact, Replicated, log_fact};

/// A node restarts with each proposal that it had on disk, or with a later one for the slot. Slots in its snapshot do not count.
#[derive(Clone, Debug, Default)]
pub struct AcceptedSurvives {
    nodes: ByNode<Node>,
}

#[derive(Clone, Debug, Default)]
struct Node {
    /// The last slot of any snapshot.
    compacted: u64,
    /// The last durable ballot of each slot.
    accepted: BTreeMap<u64, (u64, Witness)>,
    /// The ballots that the current boot has read.
    recovered: BTreeMap<u64, u64>,
}

impl<P: Replicated> Checker<P> for AcceptedSurvives {
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        let node = self.nodes.get_mut(observed.node);
        if observed.is_boot() {
            node.recovered.clear();
        }
        match log_fact(observed) {
            Some(LogFact::Accepted(entry)) => {
                node.accepted.insert(entry.index, (entry.term, observed.witness(entry.subject())));
            }
            Some(LogFact::Snapshotted { index, .. }) => node.compacted = node.compacted.max(*index),
            Some(LogFact::Recovered(entry)) => _ = node.recovered.insert(entry.index, entry.term),
            Some(LogFact::Restarted { term, .. }) => return node.restart(observed.witness(*term)),
            _ => {}
        }
        Judgement::Irrelevant
    }
}

impl Node {
    fn restart(&mut self, here: Witness) -> Judgement {
        self.accepted.retain(|slot, _| *slot > self.compacted);
        let lost = self.accepted.iter().find(|(slot, (ballot, _))| self.recovered.get(slot) < Some(ballot));
        let Some((slot, (ballot, there))) = lost else { return Judgement::Holds };
        let explanation =
            format!("{} restarted without the value that it accepted for slot {slot} in ballot {ballot}", here.node);
        Judgement::Violated(Box::new(Flaw { explanation, witnesses: vec![*there, here] }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::story::{accepts, refuses};

    const BEFORE: &str = "n1 accepts 2/1 a\nn1 accepts 2/2 b\nn1 snapshot 1 a\nn1 crashes\nn1 boots\n";

    #[test]
    fn snapshot_or_later_ballot_may_replace_a_proposal() {
        accepts(AcceptedSurvives::default(), &format!("{BEFORE}n1 recovered 3/2 c\nn1 restarted 3"));
    }

    #[test]
    fn missing_or_older_proposal_is_refused() {
        let explanation = "n1 restarted without the value that it accepted for slot 2 in ballot 2";
        refuses(AcceptedSurvives::default(), &format!("{BEFORE}n1 restarted 2"), explanation);
        refuses(AcceptedSurvives::default(), &format!("{BEFORE}n1 recovered 1/2 c\nn1 restarted 2"), explanation);
    }
}
