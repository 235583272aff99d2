//! Each slot has at most one chosen value, and nodes learn only this one (§2.1).

use std::collections::BTreeMap;

use sim::{Case, Checker, Event, Flaw, Judgement, Observed, Witness};

use crate::consensus::fact::{Acknowledged, Entry, LogFact, Replicated, log_fact, subject};
use crate::consensus::voters::Nodes;

/// A value is chosen once a majority has accepted it in one ballot, on disk. This ballot and all higher ones have no other value for the
/// slot (P2a). Nodes apply only chosen values, and clients get acknowledgements only for these.
///
/// So the checker fails at the first wrong proposal, even if no majority accepts it.
#[derive(Clone, Debug, Default)]
pub struct OneValuePerSlot {
    majority: u32,
    /// The proposals of each slot.
    slots: BTreeMap<u64, Vec<Proposal>>,
}

#[derive(Clone, Copy, Debug)]
struct Proposal {
    ballot: u64,
    payload: u64,
    acceptors: Nodes,
    /// The last new acceptance, up to the one that chose the value.
    witness: Witness,
}

impl<P: Replicated> Checker<P> for OneValuePerSlot {
    fn begin(&mut self, case: &Case) {
        self.majority = case.nodes.iter().copied().collect::<Nodes>().majority();
    }

    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        if let Event::Responded { id, reply } = observed.what
            && let Some(Acknowledged { index, payload }) = P::acknowledged(reply)
        {
            return self.learn(index, payload, observed.witness(subject(index)), || format!("{id} was acknowledged"));
        }
        match log_fact(observed) {
            Some(LogFact::Accepted(entry) | LogFact::Recovered(entry)) => {
                self.accept(entry, observed.witness(entry.subject()))
            }
            Some(LogFact::Applied(entry)) => {
                let claim = || format!("{} applied a value", observed.node);
                self.learn(entry.index, entry.payload, observed.witness(entry.subject()), claim)
            }
            _ => Judgement::Irrelevant,
        }
    }
}

impl OneValuePerSlot {
    fn accept(&mut self, &Entry { index: slot, term: ballot, payload }: &Entry, here: Witness) -> Judgement {
        let proposals = self.slots.entry(slot).or_default();
        let known = proposals.iter().position(|known| (known.ballot, known.payload) == (ballot, payload));
        let place = known.unwrap_or_else(|| {
            proposals.push(Proposal { ballot, payload, acceptors: Nodes::default(), witness: here });
            proposals.len() - 1
        });
        let proposal = &mut proposals[place];
        if proposal.acceptors.len() < self.majority && !proposal.acceptors.contains(here.node) {
            proposal.acceptors.insert(here.node);
            proposal.witness = here;
        }
        let proposal = *proposal;
        let mut rivals = proposals
            .iter()
            .filter(|other| other.payload != payload)
            .map(|other| if other.ballot <= ballot { (*other, proposal) } else { (proposal, *other) });
        let conflict = rivals.find(|(low, high)| low.ballot == high.ballot || low.acceptors.len() >= self.majority);
        conflict.map_or(Judgement::Holds, |(low, high)| Judgement::Violated(Box::new(flaw(slot, low, high))))
    }

    fn learn(&self, slot: u64, payload: u64, here: Witness, claim: impl Fn() -> String) -> Judgement {
        let mut proposals = self.slots.get(&slot).into_iter().flatten();
        let chosen = proposals.find(|proposal| proposal.acceptors.len() >= self.majority);
        Judgement::holds_if(chosen.is_some_and(|chosen| chosen.payload == payload), || {
            let reason = chosen.map_or("no majority has a value for it on disk".into(), |chosen| {
                format!("ballot {} chose another value at {}", chosen.ballot, chosen.witness.time)
            });
            Flaw {
                explanation: format!("{} in slot {slot}, but {reason}", claim()),
                witnesses: chosen.map(|chosen| chosen.witness).into_iter().chain([here]).collect(),
            }
        })
    }
}

fn flaw(slot: u64, low: Proposal, high: Proposal) -> Flaw {
    let (first, second, ballot) = (low.acceptors, high.acceptors, low.ballot);
    let explanation = if ballot == high.ballot {
        format!("{first:?} and {second:?} accepted different values for slot {slot} in ballot {ballot}")
    } else {
        format!(
            "{first:?} chose a value for slot {slot} in ballot {ballot}, but {second:?} accepted another in ballot {}",
            high.ballot
        )
    };
    Flaw { explanation, witnesses: vec![low.witness, high.witness] }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::story::{accepts, refuses};

    #[test]
    fn unchosen_value_may_be_replaced() {
        let history = "n1 accepts 1/1 a
            n2 n3 accepts 2/1 b
            n1 accepts 3/1 b
            n1 applies 0/1 b
            c1 asks
            c1 answered 1 b";
        accepts(OneValuePerSlot::default(), history);
    }

    #[test]
    fn other_value_in_a_higher_ballot_is_refused_in_either_order() {
        let explanation = "[n1, n2] chose a value for slot 1 in ballot 1, but [n3] accepted another in ballot 2";
        refuses(OneValuePerSlot::default(), "n1 n2 accepts 1/1 a\nn3 accepts 2/1 b", explanation);
        refuses(OneValuePerSlot::default(), "n1 accepts 1/1 a\nn3 accepts 2/1 b\nn2 recovered 1/1 a", explanation);
    }

    #[test]
    fn two_values_in_one_ballot_are_refused() {
        let explanation = "[n1] and [n2] accepted different values for slot 1 in ballot 1";
        refuses(OneValuePerSlot::default(), "n1 accepts 1/1 a\nn2 accepts 1/1 b", explanation);
    }

    #[test]
    fn majority_across_ballots_chooses_nothing() {
        let explanation = "n1 applied a value in slot 1, but no majority has a value for it on disk";
        refuses(OneValuePerSlot::default(), "n1 accepts 1/1 a\nn2 accepts 2/1 a\nn1 applies 0/1 a", explanation);
    }

    #[test]
    fn acknowledgement_of_a_lost_value_is_refused() {
        let explanation = "c1#1 was acknowledged in slot 1, but ballot 1 chose another value at 0.001s";
        refuses(OneValuePerSlot::default(), "n1 n2 accepts 1/1 a\nc1 asks\nc1 answered 1 b", explanation);
    }
}
