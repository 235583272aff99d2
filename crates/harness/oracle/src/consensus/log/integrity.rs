//! Each payload is applied at most as often as it was proposed (validity and integrity of atomic broadcast: Hadzilacos and
//! Toueg 1994; SC1 of Sequence Paxos for logs).

use std::collections::BTreeMap;

use sim::{Checker, Flaw, Judgement, Observed, Witness};

use crate::consensus::fact::{LogFact, Replicated, log_fact};

/// The log contains each payload at most as often as it was proposed.
///
/// A client's retry is another proposal. A node that adds an entry of its own, such as Raft's no-op, reports a proposal
/// for it.
#[derive(Clone, Debug, Default)]
pub struct Integrity {
    /// The proposals and log entries of each payload.
    payloads: BTreeMap<u64, Count>,
    /// The last counted index.
    through: u64,
}

#[derive(Clone, Copy, Debug, Default)]
struct Count {
    proposed: u32,
    applied: u32,
    /// The last application.
    last: Option<Witness>,
}

impl<P: Replicated> Checker<P> for Integrity {
    #[inline(always)]
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        match log_fact(observed) {
            Some(LogFact::Proposed { payload }) => {
                self.payloads.entry(*payload).or_default().proposed += 1;
                Judgement::Irrelevant
            }
            // Each index counts once. `state_machine_safety` compares the entries of different nodes.
            Some(LogFact::Applied(entry)) if entry.index == self.through + 1 => {
                self.through = entry.index;
                let here = observed.witness(entry.subject());
                let count = self.payloads.entry(entry.payload).or_default();
                count.applied += 1;
                let before = count.last.replace(here);
                Judgement::holds_if(count.applied <= count.proposed, || Flaw {
                    explanation: match count.proposed {
                        0 => format!("{} applied {entry}, but nobody proposed its payload", observed.node),
                        proposed => format!(
                            "{} applied {entry}, but the log now contains its payload more often than it was proposed (log: \
                             {}, proposals: {proposed})",
                            observed.node, count.applied
                        ),
                    },
                    witnesses: before.into_iter().chain([here]).collect(),
                })
            }
            _ => Judgement::Irrelevant,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::story::{accepts, refuses};

    #[test]
    fn a_payload_may_be_in_the_log_once_for_each_proposal() {
        let history = "n1 proposes a
            n2 proposes a
            n1 n2 applies 0/1 a
            n2 crashes
            n2 boots
            n2 applies 0/1 a
            n1 n2 applies 0/2 a";
        accepts(Integrity::default(), history);
    }

    #[test]
    fn payloads_without_a_proposal_of_their_own_are_refused() {
        refuses(
            Integrity::default(),
            "n1 proposes a\nn1 applies 0/1 b",
            "n1 applied entry 1, but nobody proposed its payload",
        );
        let twice = "n1 applied entry 2, but the log now contains its payload more often than it was proposed (log: 2, \
                     proposals: 1)";
        refuses(Integrity::default(), "n1 proposes a\nn1 applies 0/1 a\nn1 applies 0/2 a", twice);
    }
}
