//! An acceptor accepts no proposal below its promise (§2.2, P1a).

use sim::{Checker, Flaw, Judgement, Observed, Witness};

use crate::by_node::ByNode;
use crate::consensus::fact::{LogFact, Replicated, log_fact};

/// A node accepts no ballot below one that it has announced or accepted, even after a restart.
#[derive(Clone, Debug, Default)]
pub struct PromiseKept {
    /// The highest ballot of each node.
    promises: ByNode<Option<(u64, Witness)>>,
}

impl<P: Replicated> Checker<P> for PromiseKept {
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        let (ballot, accepted) = match log_fact(observed) {
            Some(LogFact::Shown { term }) => (*term, None),
            Some(LogFact::Accepted(entry)) => (entry.term, Some(entry)),
            _ => return Judgement::Irrelevant,
        };
        let here = observed.witness(accepted.map_or(ballot, |entry| entry.subject()));
        let promise = self.promises.get_mut(observed.node);
        if promise.is_none_or(|(promised, _)| promised < ballot) {
            *promise = Some((ballot, here));
        }
        let Some((entry, (promised, since))) = accepted.zip(*promise) else { return Judgement::Irrelevant };
        Judgement::holds_if(ballot >= promised, || Flaw {
            explanation: format!(
                "{} accepted ballot {ballot} for slot {}, but had promised ballot {promised} at {}",
                here.node, entry.index, since.time
            ),
            witnesses: vec![since, here],
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::story::{accepts, refuses};

    #[test]
    fn promised_and_higher_ballots_are_accepted() {
        accepts(PromiseKept::default(), "n1 shows 2\nn2 accepts 1/1 a\nn1 accepts 2/1 b\nn1 accepts 3/1 b");
    }

    #[test]
    fn ballot_below_a_promise_or_an_acceptance_is_refused() {
        let explanation = "n1 accepted ballot 1 for slot 4, but had promised ballot 2 at 0.001s";
        refuses(PromiseKept::default(), "n1 shows 2\nn1 crashes\nn1 boots\nn1 accepts 1/4 a", explanation);
        refuses(PromiseKept::default(), "n1 accepts 2/3 b\nn1 accepts 1/4 a", explanation);
    }
}
