//! A leader's match index is correct: the follower's disk had these entries (Raft figure 2, `matchIndex`).

use sim::{Checker, Fact, Flaw, Judgement, NodeId, Observed, Witness};

use crate::by_node::ByNode;
use crate::consensus::fact::{Entry, LogFact, Replicated, log_fact};
use crate::consensus::model::terms::Terms;

/// Up to the match index, the follower's disk was equal to the leader's log at a time when the follower
/// was in the leader's term or a later one.
///
/// The disk may have changed since. For example, n2 acknowledges entry 5 to n1, the leader of term 1. Then n3 becomes leader
/// of term 2 and n2 removes entry 5. Only now the acknowledgement arrives, and n1 counts it, because it does not know term 2
/// yet. This is harmless, because n1 has no quorum for entry 5.
///
/// An acknowledgement from an earlier term does not count, because the follower may have lost the entry since.
#[derive(Clone, Debug, Default)]
pub struct MatchTruth {
    nodes: ByNode<Node>,
}

#[derive(Clone, Debug, Default)]
struct Node {
    /// The node's term.
    term: u64,
    /// The change to that term.
    entered: Option<Witness>,
    /// The last change of the disk.
    stored: Option<Witness>,
    /// The log in memory.
    log: Terms,
    /// The log on disk. It stays unchanged during a boot until the node reads a different entry. Otherwise each boot would add
    /// the whole log to `lost`.
    disk: Terms,
    /// The entries removed from the disk.
    lost: Vec<Lost>,
}

#[derive(Clone, Copy, Debug)]
struct Lost {
    index: u64,
    term: u64,
    /// The node's term at the time of the removal.
    in_term: u64,
}

impl<P: Replicated> Checker<P> for MatchTruth {
    #[inline(always)]
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        if observed.is_boot() {
            self.nodes.get_mut(observed.node).log.clear();
        }
        let Some(fact) = log_fact(observed) else { return Judgement::Irrelevant };
        let here = || Some(observed.witness(fact.subject()));
        match fact {
            LogFact::Entered { term } => {
                let node = self.nodes.get_mut(observed.node);
                (node.term, node.entered) = (*term, here());
            }
            LogFact::Appended(entry) => self.nodes.get_mut(observed.node).log.append(entry),
            LogFact::Truncated { from } => _ = self.nodes.get_mut(observed.node).log.truncate(*from),
            LogFact::Durable(entry) => {
                let node = self.nodes.get_mut(observed.node);
                node.disk.append(entry);
                node.stored = here();
            }
            LogFact::DurablyTruncated { from } => {
                let node = self.nodes.get_mut(observed.node);
                node.lose(*from);
                node.stored = here();
            }
            LogFact::Recovered(entry) => self.nodes.get_mut(observed.node).recover(entry),
            LogFact::Restarted { term, .. } => {
                let node = self.nodes.get_mut(observed.node);
                // After a boot, the disk has exactly the entries in memory.
                node.lose(node.log.last() + 1);
                (node.term, node.entered, node.stored) = (*term, here(), here());
            }
            LogFact::Matched { term, follower, matched, .. } if *matched > 0 => {
                return self.judge(*term, *follower, *matched, observed.witness(fact.subject()));
            }
            _ => {}
        }
        Judgement::Irrelevant
    }
}

impl Node {
    fn lose(&mut self, from: u64) {
        let in_term = self.term;
        self.lost.extend(self.disk.truncate(from).map(|(index, term)| Lost { index, term, in_term }));
    }

    fn recover(&mut self, entry: &Entry) {
        self.log.append(entry);
        if self.disk.at(entry.index) != Some(entry.term) {
            self.lose(entry.index);
            self.disk.append(entry);
        }
    }

    /// Whether the disk had this entry while the node was in `since` or a later term.
    fn has_stored(&self, index: u64, term: u64, since: u64) -> bool {
        let lost = || self.lost.iter().any(|lost| (lost.index, lost.term) == (index, term) && lost.in_term >= since);
        self.term >= since && (self.disk.at(index) == Some(term) || lost())
    }
}

impl MatchTruth {
    fn judge(&mut self, term: u64, follower: NodeId, matched: u64, here: Witness) -> Judgement {
        let of = self.nodes.get_mut(here.node).log.at(matched);
        let node = self.nodes.get_mut(follower);
        Judgement::holds_if(of.is_some_and(|of| node.has_stored(matched, of, term)), || {
            let leader = here.node;
            let entry = of.map_or(format!("entry {matched}"), |of| format!("entry {matched} of term {of}"));
            let instead = match node.disk.at(matched) {
                _ if of.is_none() => "does not have that entry itself".to_owned(),
                _ if node.term < term => format!("{follower} is still in term {}", node.term),
                Some(other) => format!("the disk of {follower} has entry {matched} of term {other}"),
                None => format!("the log on the disk of {follower} ends at entry {}", node.disk.last()),
            };
            Flaw {
                explanation: format!(
                    "{leader}, the leader of term {term}, counts {entry} as stored by {follower}, but {instead}"
                ),
                witnesses: node.entered.into_iter().chain(node.stored).chain([here]).collect(),
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::story::{accepts, refuses};

    /// n1 leads term 1 with two entries. Both are on the disk of n2.
    const LED: &str = "n1 n2 n3 enters 1
        n1 n2 appends 1/1 a
        n1 n2 appends 1/2 b
        n2 durable 1/1 a
        n2 durable 1/2 b";

    /// n3 leads term 2 with another second entry. It replaces the one on the disk of n2.
    const OVERWRITTEN: &str = "n3 appends 1/1 a
        n2 n3 enters 2
        n3 appends 2/2 c
        n2 truncates 2
        n2 appends 2/2 c
        n2 forgets 2
        n2 durable 2/2 c";

    #[test]
    fn the_disk_of_a_crashed_or_booting_follower_counts() {
        let matched = "n1 matched 1 n2 0 1\nn1 matched 1 n2 1 3\nn2 crashes\nn2 boots\nn1 matched 1 n2 2 3";
        accepts(MatchTruth::default(), &format!("{LED}\n{matched}"));
    }

    #[test]
    fn a_late_acknowledgement_for_a_removed_entry_is_accepted() {
        let late = "n1 matched 1 n2 2 3\nn3 matched 2 n2 2 3";
        accepts(MatchTruth::default(), &format!("{LED}\n{OVERWRITTEN}\n{late}"));
        let restarted = "n2 crashes\nn2 boots\nn2 recovered 1/1 a\nn2 recovered 2/2 c\nn2 restarted 2";
        accepts(MatchTruth::default(), &format!("{LED}\n{OVERWRITTEN}\n{restarted}\n{late}"));
        let replaced_at_boot =
            "n2 enters 2\nn2 crashes\nn2 boots\nn2 recovered 1/1 a\nn2 recovered 2/2 c\nn2 restarted 2";
        accepts(MatchTruth::default(), &format!("{LED}\n{replaced_at_boot}\nn1 matched 1 n2 2 3"));
    }

    #[test]
    fn a_match_without_the_entry_on_disk_is_refused() {
        let memory = "n1, the leader of term 1, counts entry 3 of term 1 as stored by n2, but the log on the disk of n2 ends at entry 2";
        refuses(MatchTruth::default(), &format!("{LED}\nn1 n2 appends 1/3 c\nn1 matched 1 n2 3 4"), memory);
        let nothing = "n1, the leader of term 1, counts entry 1 of term 1 as stored by n3, but the log on the disk of n3 ends at entry 0";
        refuses(MatchTruth::default(), &format!("{LED}\nn1 matched 1 n3 1 3"), nothing);
        let no_entry = "n1, the leader of term 1, counts entry 3 as stored by n2, but does not have that entry itself";
        refuses(MatchTruth::default(), &format!("{LED}\nn1 matched 1 n2 3 4"), no_entry);
    }

    #[test]
    fn a_match_with_another_entry_on_disk_is_refused() {
        let (until_removed, _) = OVERWRITTEN.split_once("n2 forgets").expect("it does");
        let other = "n3, the leader of term 2, counts entry 2 of term 2 as stored by n2, but the disk of n2 has entry 2 of term 1";
        refuses(MatchTruth::default(), &format!("{LED}\n{until_removed}\nn3 matched 2 n2 2 3"), other);
    }

    /// The follower lost the entry before it entered the leader's term.
    #[test]
    fn a_match_with_an_entry_lost_in_an_earlier_term_is_refused() {
        let again = "n1 n2 enters 3\nn1 matched 3 n2 2 3";
        let lost = "n1, the leader of term 3, counts entry 2 of term 1 as stored by n2, but the disk of n2 has entry 2 of term 2";
        refuses(MatchTruth::default(), &format!("{LED}\n{OVERWRITTEN}\n{again}"), lost);
        let shorter = "n2 crashes\nn2 boots\nn2 recovered 1/1 a\nn2 restarted 1";
        let lost = "n1, the leader of term 3, counts entry 2 of term 1 as stored by n2, but the log on the disk of n2 ends at entry 1";
        refuses(MatchTruth::default(), &format!("{LED}\n{shorter}\n{again}"), lost);
    }

    #[test]
    fn an_acknowledgement_of_an_earlier_term_is_refused() {
        let early = "n1, the leader of term 3, counts entry 2 of term 1 as stored by n2, but n2 is still in term 1";
        refuses(MatchTruth::default(), &format!("{LED}\nn1 enters 3\nn1 matched 3 n2 2 3"), early);
    }
}
