//! All nodes have the same tokens, owners and plan for an epoch.

use sim::{Checker, Flaw, Judgement, Observed, Witness};

use super::fact::{Partitioned, RingFact, ring_fact};
use crate::by_node::ByNode;

/// Epochs are decided in order, once each. All nodes have the same digest for an epoch, also after a restart. No node forgets
/// an epoch after using it.
#[derive(Clone, Debug, Default)]
pub struct Agreement {
    /// The digest of each epoch, starting with epoch 1.
    decided: Vec<(u64, Witness)>,
    /// The last epoch used by each node.
    known: ByNode<Option<Witness>>,
}

impl<P: Partitioned> Checker<P> for Agreement {
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        match ring_fact(observed) {
            Some(RingFact::Decided { epoch, digest, .. }) => self.decide(*epoch, *digest, observed.witness(*epoch)),
            Some(RingFact::Learned { epoch, digest }) => {
                let here = observed.witness(*epoch);
                self.use_epoch(here);
                self.compare(*epoch, *digest, here, "learned")
            }
            Some(RingFact::Recovered { epoch, digest }) => self.recover(*epoch, *digest, observed.witness(*epoch)),
            _ => Judgement::Irrelevant,
        }
    }
}

impl Agreement {
    fn decide(&mut self, epoch: u64, digest: u64, here: Witness) -> Judgement {
        let last = self.decided.len() as u64;
        self.use_epoch(here);
        if epoch == last + 1 {
            self.decided.push((digest, here));
            return Judgement::Holds;
        }
        let explanation = format!("{} decided epoch {epoch}, expected epoch {}", here.node, last + 1);
        let before = self.decided.last().map(|(_, witness)| *witness);
        Judgement::Violated(Box::new(Flaw { explanation, witnesses: before.into_iter().chain([here]).collect() }))
    }

    /// Records the use of an epoch by a node.
    fn use_epoch(&mut self, here: Witness) {
        let known = self.known.get_mut(here.node);
        if known.is_none_or(|there| there.subject <= here.subject) {
            *known = Some(here);
        }
    }

    fn compare(&self, epoch: u64, digest: u64, here: Witness, how: &str) -> Judgement {
        let node = here.node;
        let Some((decided, there)) = epoch.checked_sub(1).and_then(|index| self.decided.get(index as usize)) else {
            let explanation = format!("{node} {how} epoch {epoch}, but no node has decided it");
            return Judgement::Violated(Box::new(Flaw { explanation, witnesses: vec![here] }));
        };
        Judgement::holds_if(*decided == digest, || Flaw {
            explanation: format!(
                "{node} {how} epoch {epoch} with digest {digest:016x}, but {} had decided it at {} with digest {decided:016x}",
                there.node, there.time
            ),
            witnesses: vec![*there, here],
        })
    }

    fn recover(&mut self, epoch: u64, digest: u64, here: Witness) -> Judgement {
        let known = self.known.get_mut(here.node);
        if let Some(there) = known.filter(|there| there.subject > epoch) {
            let explanation = format!(
                "{} restarted with epoch {epoch}, but had used epoch {} at {}",
                here.node, there.subject, there.time
            );
            return Judgement::Violated(Box::new(Flaw { explanation, witnesses: vec![there, here] }));
        }
        if epoch == 0 {
            return Judgement::Irrelevant;
        }
        *known = Some(here);
        self.compare(epoch, digest, here, "recovered")
    }
}

#[cfg(test)]
mod tests {
    use super::super::story::{accepts, refuses};
    use super::*;

    #[test]
    fn epochs_may_be_learned_late_and_after_a_restart() {
        let history = "n1 decides 1 a n2+4/4
            n2 learns 1 a
            n1 decides 2 b n3+4/8
            n2 crashes
            n2 boots
            n2 recovered 1 a
            n2 n3 learns 2 b
            n1 recovered 2 b";
        accepts(Agreement::default(), history);
    }

    #[test]
    fn a_different_digest_is_refused() {
        let history = "n1 decides 1 a n2+4/4\nn2 learns 1 b";
        let other = "n2 learned epoch 1 with digest 000000000000000b, but n1 had decided it at 0.001s with digest \
                     000000000000000a";
        refuses(Agreement::default(), history, other);
        let history = "n1 decides 1 a n2+4/4\nn2 recovered 1 b";
        refuses(Agreement::default(), history, &other.replace("learned", "recovered"));
    }

    #[test]
    fn an_undecided_or_repeated_epoch_is_refused() {
        refuses(Agreement::default(), "n2 learns 1 a", "n2 learned epoch 1, but no node has decided it");
        let history = "n1 decides 1 a n2+4/4\nn1 decides 1 b n3+4/4";
        refuses(Agreement::default(), history, "n1 decided epoch 1, expected epoch 2");
    }

    #[test]
    fn a_restart_with_an_earlier_epoch_is_refused() {
        let history = "n1 decides 1 a n2+4/4\nn2 learns 1 a\nn2 boots\nn2 recovered 0 0";
        let forgotten = "n2 restarted with epoch 0, but had used epoch 1 at 0.002s";
        refuses(Agreement::default(), history, forgotten);
        let learned_an_earlier_one = "n1 decides 1 a n2+4/4
            n1 decides 2 b n3+4/8
            n2 learns 2 b
            n2 learns 1 a
            n2 boots
            n2 recovered 1 a";
        let forgotten = "n2 restarted with epoch 1, but had used epoch 2 at 0.003s";
        refuses(Agreement::default(), learned_an_earlier_one, forgotten);
    }
}
