//! A read returns applied entries, and agrees with earlier acknowledgements.

use std::collections::BTreeMap;

use sim::{Checker, Event, Flaw, Judgement, Observed, OperationId, Witness};

use crate::consensus::fact::{Acknowledged, LogFact, Read, Replicated, log_fact, subject};

/// Each entry in a read was applied by some node before, and is the entry acknowledged for its index, if there is one.
///
/// The checker ignores the age of a read. A node returns the entries it has, so a client may read less than was acknowledged
/// long before: reads are not linearizable. `read_monotonic` checks that a single node never returns less than before.
#[derive(Clone, Debug, Default)]
pub struct ReadContent {
    /// The first payload applied at each index.
    applied: Vec<(u64, Witness)>,
    /// The first acknowledgement for each index.
    acknowledged: BTreeMap<u64, Acknowledgement>,
}

#[derive(Clone, Copy, Debug)]
struct Acknowledgement {
    payload: u64,
    operation: OperationId,
    witness: Witness,
}

impl<P: Replicated> Checker<P> for ReadContent {
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        if let Event::Responded { id: operation, reply } = *observed.what {
            if let Some(Acknowledged { index, payload }) = P::acknowledged(reply) {
                let witness = observed.witness(subject(index));
                self.acknowledged.entry(index).or_insert(Acknowledgement { payload, operation, witness });
            }
            return match P::read(reply) {
                Some(read) => self.judge(read, operation, |index| observed.witness(subject(index))),
                None => Judgement::Irrelevant,
            };
        }
        // Each index counts once. `state_machine_safety` compares the entries of different nodes.
        if let Some(LogFact::Applied(entry)) = log_fact(observed)
            && entry.index == self.applied.len() as u64 + 1
        {
            self.applied.push((entry.payload, observed.witness(entry.subject())));
        }
        Judgement::Irrelevant
    }
}

impl ReadContent {
    fn judge(&self, read: &Read, operation: OperationId, here: impl Fn(u64) -> Witness) -> Judgement {
        let Read { server, through, first, ref payloads } = *read;
        let entries = payloads.iter().zip(0..).map(|(payload, offset)| (first.wrapping_add(offset), *payload));
        for (index, payload) in entries {
            let flaw = |reason: String, there: Option<Witness>| {
                Judgement::Violated(Box::new(Flaw {
                    explanation: format!("{server} showed entry {index} to {operation}, but {reason}"),
                    witnesses: there.into_iter().chain([here(index)]).collect(),
                }))
            };
            let applied = usize::try_from(index.wrapping_sub(1)).ok().and_then(|at| self.applied.get(at));
            let Some((applied, there)) = applied else {
                return flaw("no node had applied it".into(), None);
            };
            if *applied != payload {
                let reason = format!("{} had applied another payload there at {}", there.node, there.time);
                return flaw(reason, Some(*there));
            }
            if let Some(other) = self.acknowledged.get(&index).filter(|other| other.payload != payload) {
                let reason = format!("{} was acknowledged as that entry at {}", other.operation, other.witness.time);
                return flaw(reason, Some(other.witness));
            }
        }
        let applied = self.applied.len() as u64;
        Judgement::holds_if(through <= applied, || Flaw {
            explanation: format!(
                "{server} answered {operation} from a log through entry {through}, but no node had applied any \
                 entry after {applied}"
            ),
            witnesses: vec![here(through)],
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::story::{accepts, refuses};

    #[test]
    fn applied_entries_may_be_read_late_in_part_and_from_any_node() {
        let history = "n1 applies 0/1 a
            n1 applies 0/2 b
            c1 asks
            c1 answered 2 b
            c1 shown n1 2 1 a b
            c2 shown n1 2 2 b
            c1 shown n2 0 1
            n2 applies 0/1 a
            c1 shown n2 1 1 a";
        accepts(ReadContent::default(), history);
    }

    #[test]
    fn a_read_beyond_the_applied_entries_is_refused() {
        let history = "n1 applies 0/1 a\nc1 asks\nc1 shown n2 2 1 a b";
        refuses(ReadContent::default(), history, "n2 showed entry 2 to c1#1, but no node had applied it");
        let through = "n2 answered c1#1 from a log through entry 2, but no node had applied any entry after 1";
        refuses(ReadContent::default(), &history.replace(" b", ""), through);
    }

    #[test]
    fn another_payload_than_the_applied_one_is_refused() {
        let history = "n1 applies 0/1 a\nn1 applies 0/2 b\nc1 asks\nc1 shown n2 2 1 a c";
        let other = "n2 showed entry 2 to c1#1, but n1 had applied another payload there at 0.002s";
        refuses(ReadContent::default(), history, other);
        refuses(ReadContent::default(), &history.replace("1 a c", "2 a"), other);
    }

    #[test]
    fn another_payload_than_the_acknowledged_one_is_refused() {
        let history = "n1 applies 0/1 a\nc1 asks\nc1 answered 1 b\nc2 asks\nc2 shown n2 1 1 a";
        let other = "n2 showed entry 1 to c2#2, but c1#1 was acknowledged as that entry at 0.003s";
        refuses(ReadContent::default(), history, other);
    }
}
