//! Transactions are delivered in the order of their primaries, each after the state from which it was computed (§III-A).

use std::collections::BTreeMap;

use sim::{Checker, Flaw, Judgement, Observed, Witness};

use crate::by_node::ByNode;
use crate::consensus::fact::{Entry, LogFact, Replicated, log_fact};

/// The three properties that make up primary order. A primary broadcasts the entries that it appends while it leads.
///
/// - **Local primary order**: the delivered entries of an epoch are the first ones that its primary broadcast, in that order.
/// - **Global primary order**: entries of earlier epochs are delivered first.
/// - **Primary integrity**: a primary delivers the entries of earlier epochs before it broadcasts, or nobody ever delivers them.
///
/// Only the first delivery of each index counts. `state_machine_safety` compares the others with it.
#[derive(Clone, Debug, Default)]
pub struct PrimaryOrder {
    nodes: ByNode<Node>,
    epochs: BTreeMap<u64, Epoch>,
    /// The last delivered entry.
    last: Option<(Entry, Witness)>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Node {
    leads: Option<u64>,
    delivered: u64,
}

#[derive(Clone, Debug)]
struct Epoch {
    /// The last index that the primary had delivered at its first broadcast.
    base: u64,
    first: Witness,
    /// The payloads in the order of their broadcasts.
    broadcast: Vec<u64>,
    delivered: usize,
}

impl<P: Replicated> Checker<P> for PrimaryOrder {
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        let node = self.nodes.get_mut(observed.node);
        if observed.is_boot() {
            *node = Node::default();
        }
        match log_fact(observed) {
            Some(LogFact::Elected { term }) => node.leads = Some(*term),
            Some(LogFact::Deposed { .. }) => node.leads = None,
            Some(LogFact::Appended(entry)) if node.leads == Some(entry.term) => {
                let (base, first) = (node.delivered, observed.witness(entry.subject()));
                let new = || Epoch { base, first, broadcast: Vec::new(), delivered: 0 };
                self.epochs.entry(entry.term).or_insert_with(new).broadcast.push(entry.payload);
                return self.primary_integrity();
            }
            Some(LogFact::Applied(entry)) => {
                node.delivered = entry.index;
                if self.last.is_none_or(|(last, _)| last.index < entry.index) {
                    return self.deliver(*entry, observed.witness(entry.subject()));
                }
            }
            _ => {}
        }
        Judgement::Irrelevant
    }
}

impl PrimaryOrder {
    fn deliver(&mut self, entry: Entry, here: Witness) -> Judgement {
        let node = here.node;
        if let Some((last, there)) = self.last.replace((entry, here)).filter(|(last, _)| last.term > entry.term) {
            let explanation = format!("{node} delivered {entry} after {last}");
            return Judgement::Violated(Box::new(Flaw { explanation, witnesses: vec![there, here] }));
        }
        match self.epochs.get_mut(&entry.term) {
            Some(epoch) if epoch.broadcast.get(epoch.delivered) == Some(&entry.payload) => {
                epoch.delivered += 1;
                self.primary_integrity()
            }
            epoch => Judgement::Violated(Box::new(Flaw {
                explanation: format!(
                    "{node} delivered {entry}, but it is not the next broadcast of that term's primary"
                ),
                witnesses: epoch.map(|epoch| epoch.first).into_iter().chain([here]).collect(),
            })),
        }
    }

    /// Compares the last delivered entry with the state of all later primaries.
    fn primary_integrity(&self) -> Judgement {
        let Some((last, there)) = self.last else { return Judgement::Holds };
        let mut later = self.epochs.range(last.term..).filter(|(term, _)| **term > last.term);
        let Some((term, Epoch { base, first, .. })) = later.find(|(_, epoch)| epoch.base < last.index) else {
            return Judgement::Holds;
        };
        let explanation = format!(
            "{} began to broadcast in term {term} when it had delivered {base} entries, but {} delivered {last}",
            first.node, there.node
        );
        Judgement::Violated(Box::new(Flaw { explanation, witnesses: vec![*first, there] }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::story::{accepts, refuses};

    /// The first primary of figure 1 in the paper has two transactions in flight.
    const TWO_IN_FLIGHT: &str = "n1 elected 1\nn1 appends 1/1 a\nn1 appends 1/2 b\n";

    fn refuses_after_two(rest: &str, explanation: &str) {
        refuses(PrimaryOrder::default(), &format!("{TWO_IN_FLIGHT}{rest}"), explanation);
    }

    #[test]
    fn new_primary_may_drop_the_end_of_an_epoch() {
        let rest = "n2 applies 1/1 a\nn2 elected 2\nn2 appends 2/2 c\nn2 applies 2/2 c\nn3 applies 1/1 a";
        accepts(PrimaryOrder::default(), &format!("{TWO_IN_FLIGHT}{rest}"));
    }

    #[test]
    fn skipped_broadcast_is_refused() {
        let explanation = "n2 delivered entry 1 of term 1, but it is not the next broadcast of that term's primary";
        refuses_after_two("n2 applies 1/1 b", explanation);
    }

    #[test]
    fn run_of_paxos_in_figure_1_is_refused() {
        let rest = "n2 elected 2\nn2 appends 2/1 c\nn3 applies 2/1 c\nn3 applies 1/2 b";
        refuses_after_two(rest, "n3 delivered entry 2 of term 1 after entry 1 of term 2");
    }

    #[test]
    fn broadcast_before_an_earlier_delivery_is_refused_in_either_order() {
        let explanation =
            "n2 began to broadcast in term 2 when it had delivered 0 entries, but n1 delivered entry 1 of term 1";
        refuses_after_two("n2 elected 2\nn2 appends 2/2 c\nn1 applies 1/1 a", explanation);
        refuses_after_two("n1 applies 1/1 a\nn2 elected 2\nn2 appends 2/2 c", explanation);
    }
}
