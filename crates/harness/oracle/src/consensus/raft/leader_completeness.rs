//! Committed entries are in the log of every later leader (Raft figure 3, leader completeness).

use sim::{Fact, Flaw, Judgement, Observed, Witness};

use crate::by_node::ByNode;
use crate::consensus::fact::{Entry, LogFact, Replicated, log_fact};
use crate::consensus::model::Cluster;
use crate::consensus::model::chain::Chain;
use crate::consensus::model::commitment::Committed;
use crate::consensus::rule::Rule;

/// The log of a newly elected node contains all entries committed in earlier terms. So does each log
/// with a first entry of a term, because this entry comes from the leader of that term.
///
/// The disks decide whether an entry is committed (see the module `commitment`), even if no node has noticed yet.
///
/// The second part detects a quorum that was completed only after the election. It is not possible to demand more. A log may
/// be more up to date than another one and still lack entries that the other node rightly considers committed:
///
/// 1. n1 leads term 2 and replicates entry 2 to n2 only. n5 leads term 3 and creates another entry 2, on its own disk only.
/// 2. n1 leads term 4 and creates entry 3. It commits entries 2 and 3 on the disks of n3 and n4.
/// 3. n2 learns the commit index, but lacks entry 3. It rightly considers its log committed, which ends in term 2.
/// 4. The log of n5 ends in term 3. So it is more up to date than the log of n2, but lacks entry 2 of term 2.
#[derive(Clone, Debug, Default)]
pub(crate) struct LeaderCompleteness {
    logs: ByNode<Chain>,
}

impl Rule for LeaderCompleteness {
    const NAME: &str = "leader_completeness";

    #[inline(always)]
    fn judge<P: Replicated>(&mut self, cluster: &Cluster, observed: &Observed<'_, P>) -> Judgement {
        if observed.is_boot() {
            self.logs.get_mut(observed.node).clear();
        }
        let Some(fact) = log_fact(observed) else { return Judgement::Irrelevant };
        let term = match fact {
            LogFact::Truncated { from } => {
                self.logs.get_mut(observed.node).truncate(*from);
                return Judgement::Irrelevant;
            }
            LogFact::Recovered(entry) | LogFact::Appended(entry) => {
                let log = self.logs.get_mut(observed.node);
                log.append(entry);
                if !begins_term(entry, log) {
                    return Judgement::Irrelevant;
                }
                entry.term
            }
            LogFact::Elected { term } => *term,
            _ => return Judgement::Irrelevant,
        };
        let log = self.logs.get_mut(observed.node);
        let Some(committed) = cluster.commitment.before(term) else { return Judgement::Irrelevant };
        let held = log.get(committed.index);
        let holds = held.is_some_and(|link| link.prefix == committed.prefix);
        Judgement::holds_if(holds, || {
            let what = match fact {
                LogFact::Recovered(entry) | LogFact::Appended(entry) => format!("has {entry} in its log"),
                _ => format!("was elected in term {term}"),
            };
            flaw(observed.witness(fact.subject()), &what, committed, log)
        })
    }
}

/// Whether the entry, the last one in the log, has a later term than the entry before it.
fn begins_term(entry: &Entry, log: &Chain) -> bool {
    log.get(entry.index.saturating_sub(1)).is_none_or(|before| before.term < entry.term)
}

fn flaw(here: Witness, what: &str, committed: Committed, log: &Chain) -> Flaw {
    let Committed { index, witness, .. } = committed;
    let instead = match log.get(index) {
        Some(link) => format!("its entry {index} of term {} or an earlier entry differs", link.term),
        None => format!("its log ends at entry {}", log.last()),
    };
    let (node, at) = (here.node, witness.time);
    Flaw {
        explanation: format!("{node} {what}, but lacks the log committed through entry {index} at {at}: {instead}"),
        witnesses: vec![witness, here],
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::story::{accepts, alone, refuses};

    /// n1 and n2 commit entry 1 of term 1.
    const COMMITTED: &str = "n1 n2 enters 1\nn1 n2 appends 1/1 a\nn1 n2 durable 1/1 a";

    #[test]
    fn a_leader_with_all_committed_entries_is_accepted() {
        accepts(alone::<LeaderCompleteness>(), &format!("{COMMITTED}\nn2 enters 2\nn2 elected 2"));
    }

    #[test]
    fn leaders_of_the_same_or_an_earlier_term_may_lack_entries() {
        let late = "n3 enters 1\nn3 elected 1\nn2 enters 2\nn2 elected 2";
        accepts(alone::<LeaderCompleteness>(), &format!("{COMMITTED}\n{late}"));
    }

    #[test]
    fn a_later_leader_without_a_committed_entry_is_refused() {
        let lacks =
            "n3 was elected in term 2, but lacks the log committed through entry 1 at 0.003s: its log ends at entry 0";
        refuses(alone::<LeaderCompleteness>(), &format!("{COMMITTED}\nn3 enters 2\nn3 elected 2"), lacks);
        let early = "n3 enters 2\nn3 appends 2/1 b";
        let differs = "n3 was elected in term 3, but lacks the log committed through entry 1 at 0.005s: its entry 1 of term 2 \
                       or an earlier entry differs";
        refuses(alone::<LeaderCompleteness>(), &format!("{early}\n{COMMITTED}\nn3 enters 3\nn3 elected 3"), differs);
    }

    #[test]
    fn an_entry_of_a_later_term_after_all_committed_entries_is_accepted() {
        let followed = "n3 enters 2\nn3 appends 1/1 a\nn3 appends 2/2 b\nn3 crashes\nn3 boots\nn3 recovered 1/1 a";
        accepts(alone::<LeaderCompleteness>(), &format!("{COMMITTED}\n{followed}\nn3 recovered 2/2 b"));
    }

    /// n3 was elected before the quorum was complete, so its election was no violation yet.
    #[test]
    fn an_entry_of_a_later_term_without_a_committed_entry_is_refused() {
        let lacks = "n3 has entry 1 of term 2 in its log, but lacks the log committed through entry 1 at 0.006s: its entry 1 \
                     of term 2 or an earlier entry differs";
        let history = "n1 n2 enters 1
            n1 n2 appends 1/1 a
            n1 durable 1/1 a
            n3 enters 2
            n3 elected 2
            n2 durable 1/1 a";
        refuses(alone::<LeaderCompleteness>(), &format!("{history}\nn3 appends 2/1 b"), lacks);
        let restarted =
            history.replace("n3 enters 2", "n3 appends 2/1 b\nn3 crashes").replace("n3 elected 2", "n3 boots");
        let recovered = format!("{restarted}\nn3 recovered 2/1 b");
        refuses(alone::<LeaderCompleteness>(), &recovered, &lacks.replace("0.006s", "0.007s"));
    }
}
