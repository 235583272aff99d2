//! Committed, applied and acknowledged entries are on the disks of a quorum (Raft §5.3, §8).
//!
//! For committed entries only index and term are compared, because `log_matching` guarantees that these identify an entry and all before it.
//! An entry counts as committed if its own configuration has a quorum, or any later one of at least its term: a leader decides by its latest one.

use sim::{Event, Fact, Flaw, Judgement, NodeId, Observed, ProcessEvent, Witness};

use crate::by_node::ByNode;
use crate::consensus::fact::{Acknowledged, LogFact, Position, Replicated, log_fact, subject};
use crate::consensus::model::Cluster;
use crate::consensus::model::chain::Chain;
use crate::consensus::model::terms::Terms;
use crate::consensus::rule::Rule;
use crate::consensus::voters::Nodes;

/// An entry is on the disks of a quorum when a node commits or applies it, or when a client
/// gets an acknowledgement for it. For applied entries, so is everything before them.
///
/// The disks of crashed voters count, because they will be read again.
#[derive(Clone, Debug, Default)]
pub(crate) struct AckedIsDurable {
    /// The log in each node's memory.
    logs: ByNode<Terms>,
    /// The entries applied by the current incarnation of each node.
    applied: ByNode<Chain>,
}

impl Rule for AckedIsDurable {
    const NAME: &str = "acked_is_durable";

    #[inline(always)]
    fn judge<P: Replicated>(&mut self, cluster: &Cluster, observed: &Observed<'_, P>) -> Judgement {
        let node = observed.node;
        match observed.what {
            Event::Process(ProcessEvent::Booted { .. }) => {
                self.logs.get_mut(node).clear();
                self.applied.get_mut(node).clear();
            }
            Event::Responded { id: operation, reply } => {
                let Some(Acknowledged { index, payload }) = P::acknowledged(reply) else {
                    return Judgement::Irrelevant;
                };
                let holders = cluster.disks.holders(index, |link| link.payload == payload);
                let claim = || format!("{operation} was acknowledged as entry {index}, but no quorum has it");
                return on_a_quorum(cluster, index, holders, claim, observed.witness(subject(index)));
            }
            _ => {}
        }
        match log_fact(observed) {
            Some(LogFact::Recovered(entry) | LogFact::Appended(entry)) => self.logs.get_mut(node).append(entry),
            Some(LogFact::Truncated { from }) => _ = self.logs.get_mut(node).truncate(*from),
            Some(fact @ LogFact::Committed { index }) => {
                let Some(term) = self.logs.get_mut(node).at(*index) else { return Judgement::Irrelevant };
                let holders = cluster.disks.holders(*index, |held| held.term == term);
                let entry = Position { index: *index, term };
                let claim = || format!("{node} set its commit index to {index}, but no quorum has {entry}");
                return on_a_quorum(cluster, *index, holders, claim, observed.witness(fact.subject()));
            }
            Some(LogFact::Applied(entry)) => {
                let Some(link) = self.applied.get_mut(node).append(entry) else { return Judgement::Irrelevant };
                let holders = cluster.disks.holders(entry.index, |held| held.prefix == link.prefix);
                let claim = || format!("{node} applied {entry}, but no quorum has its log up to there");
                return on_a_quorum(cluster, entry.index, holders, claim, observed.witness(entry.subject()));
            }
            _ => {}
        }
        Judgement::Irrelevant
    }
}

fn on_a_quorum(
    cluster: &Cluster,
    index: u64,
    holders: impl Iterator<Item = NodeId>,
    claim: impl Fn() -> String,
    witness: Witness,
) -> Judgement {
    let holders: Nodes = holders.collect();
    let terms = holders.iter().filter_map(|node| Some(cluster.disks.of(node)?.get(index)?.term));
    let without_majority = cluster.configurations.uncommitted(index, || terms.min().unwrap_or(0), holders);
    Judgement::holds_if(without_majority.is_none(), || {
        let group = without_majority.unwrap_or_default();
        let (needed, found) = (group.majority(), group.common(holders));
        let explanation = format!("{} on disk (needed: {needed} disks, found: {found:?})", claim());
        Flaw { explanation, witnesses: vec![witness] }
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::story::{accepts, alone, refuses};

    #[test]
    fn abandoned_change_of_an_earlier_term_commits_nothing() {
        let history = "n1 configures 1/5 n1\nn1 appends 2/1 a\nn1 durable 2/1 a\nn1 commits 1";
        let flaw =
            "n1 set its commit index to 1, but no quorum has entry 1 of term 2 on disk (needed: 2 disks, found: [n1])";
        refuses(alone::<AckedIsDurable>(), history, flaw);
    }

    #[test]
    fn the_disk_of_a_crashed_node_counts() {
        let history = "n1 n2 durable 1/1 a
            n2 crashes
            n1 applies 1/1 a
            c1 answered 1 a";
        accepts(alone::<AckedIsDurable>(), history);
    }

    /// The content of a disk stays the same during a boot, and after a boot that failed.
    #[test]
    fn the_disk_of_a_booting_node_counts_until_an_entry_is_missing() {
        let history = "n1 n2 durable 1/1 a\nn1 n2 durable 1/2 b\nn2 crashes\nn2 boots\nn1 applies 1/1 a";
        accepts(alone::<AckedIsDurable>(), history);
        accepts(alone::<AckedIsDurable>(), &format!("{history}\nn2 boots\nn2 recovered 1/1 a\nn1 applies 1/2 b"));
        let lost = format!("{history}\nn2 boots\nn2 recovered 1/1 a\nn2 restarted 1\nn1 applies 1/2 b");
        refuses(
            alone::<AckedIsDurable>(),
            &lost,
            "n1 applied entry 2 of term 1, but no quorum has its log up to there on disk (needed: 2 disks, found: [n1])",
        );
        let other = format!("{history}\nn2 boots\nn2 recovered 1/1 a\nn2 recovered 2/2 c\nn1 applies 1/2 b");
        refuses(
            alone::<AckedIsDurable>(),
            &other,
            "n1 applied entry 2 of term 1, but no quorum has its log up to there on disk (needed: 2 disks, found: [n1])",
        );
    }

    #[test]
    fn an_applied_entry_on_one_disk_and_in_one_page_cache_is_refused() {
        let history = "n1 n2 appends 1/1 a\nn1 durable 1/1 a\nn1 applies 1/1 a";
        refuses(
            alone::<AckedIsDurable>(),
            history,
            "n1 applied entry 1 of term 1, but no quorum has its log up to there on disk (needed: 2 disks, found: [n1])",
        );
    }

    /// The leader counts its own entry before the write has reached its disk.
    #[test]
    fn a_commit_index_without_a_quorum_of_disks_is_refused() {
        let history = "n1 n2 appends 1/1 a\nn1 n2 durable 1/1 a\nn1 commits 1";
        accepts(alone::<AckedIsDurable>(), history);
        let own = "n1 n2 appends 1/1 a\nn2 durable 1/1 a\nn1 commits 1";
        let early =
            "n1 set its commit index to 1, but no quorum has entry 1 of term 1 on disk (needed: 2 disks, found: [n2])";
        refuses(alone::<AckedIsDurable>(), own, early);
        let without_terms =
            "n1 set its commit index to 1, but no quorum has entry 1 on disk (needed: 2 disks, found: [n2])";
        refuses(alone::<AckedIsDurable>(), &own.replace("1/1", "0/1"), without_terms);
    }

    #[test]
    fn disks_with_another_entry_at_or_before_the_index_do_not_count() {
        let history = "n1 durable 1/1 a\nn2 n3 durable 2/1 a\nn1 applies 1/1 a";
        refuses(
            alone::<AckedIsDurable>(),
            history,
            "n1 applied entry 1 of term 1, but no quorum has its log up to there on disk (needed: 2 disks, found: [n1])",
        );
        let history = "n1 durable 1/1 a
            n2 durable 2/1 b
            n1 n2 durable 3/2 c
            n3 durable 1/1 a
            n1 applies 1/1 a
            n1 applies 3/2 c";
        refuses(
            alone::<AckedIsDurable>(),
            history,
            "n1 applied entry 2 of term 3, but no quorum has its log up to there on disk (needed: 2 disks, found: [n1])",
        );
    }

    #[test]
    fn an_acknowledgement_without_a_quorum_is_refused() {
        let history = "n1 durable 1/1 a\nc1 asks\nc1 answered 1 a";
        refuses(
            alone::<AckedIsDurable>(),
            history,
            "c1#1 was acknowledged as entry 1, but no quorum has it on disk (needed: 2 disks, found: [n1])",
        );
        let history = "n1 n2 durable 1/1 b\nc1 asks\nc1 answered 1 a";
        refuses(
            alone::<AckedIsDurable>(),
            history,
            "c1#1 was acknowledged as entry 1, but no quorum has it on disk (needed: 2 disks, found: [])",
        );
    }

    #[test]
    fn entries_truncated_on_disk_do_not_count() {
        let history = "n1 n2 durable 1/1 a\nn2 forgets 1\nn1 applies 1/1 a";
        refuses(
            alone::<AckedIsDurable>(),
            history,
            "n1 applied entry 1 of term 1, but no quorum has its log up to there on disk (needed: 2 disks, found: [n1])",
        );
    }

    /// A boot of n2 fails before it has read its log.
    #[test]
    fn voters_count_during_a_boot() {
        let history = "n2 configures 1/1 n2\nn2 appends 1/1 a\nn2 durable 1/1 a\nn2 boots\nn2 crashes";
        accepts(alone::<AckedIsDurable>(), &format!("{history}\nc1 answered 1 a"));
        let lost = "c1#0 was acknowledged as entry 1, but no quorum has it on disk (needed: 2 disks, found: [])";
        let history = format!("{history}\nn2 boots\nn2 restarted 1\nc1 answered 1 a");
        refuses(alone::<AckedIsDurable>(), &history, lost);
    }

    /// The entry has one copy in a cluster of three. Then the leader removes the other voters.
    #[test]
    fn later_configuration_with_fewer_voters_can_commit_an_entry() {
        let history = "n1 appends 1/1 a\nn1 durable 1/1 a\nn1 configures 1/2 n1\nn1 commits 1";
        accepts(alone::<AckedIsDurable>(), history);
        let early =
            "n1 set its commit index to 1, but no quorum has entry 1 of term 1 on disk (needed: 2 disks, found: [n1])";
        refuses(alone::<AckedIsDurable>(), &history.replace("n1 configures 1/2 n1\n", ""), early);
    }
}
