//! A vote goes only to a candidate whose log is at least as up to date as the voter's own (Raft §5.4.1).

use sim::{Checker, Flaw, Judgement, NodeId, Observed, Witness};

use crate::by_node::ByNode;
use crate::consensus::fact::{LogFact, Position, Replicated, log_fact};
use crate::consensus::model::terms::Terms;

/// A voter chooses only a candidate whose log ends in a later term than its own, or in the same term and not
/// before it.
///
/// A wrong vote does no harm until the candidate wins and overwrites a committed entry. This checker reports the vote itself.
#[derive(Clone, Debug, Default)]
pub struct VoteUpToDate {
    nodes: ByNode<Node>,
}

#[derive(Clone, Debug, Default)]
struct Node {
    log: Terms,
    choice: Option<Choice>,
}

/// The last vote in memory, with the end of the voter's log at that moment.
///
/// A candidate votes for itself and asks for votes with this end. Later changes of either log do not matter.
#[derive(Clone, Copy, Debug)]
struct Choice {
    term: u64,
    candidate: NodeId,
    end: Position,
    witness: Witness,
}

impl<P: Replicated> Checker<P> for VoteUpToDate {
    #[inline(always)]
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        let node = self.nodes.get_mut(observed.node);
        if observed.is_boot() {
            node.log.clear();
        }
        match log_fact(observed) {
            Some(LogFact::Recovered(entry) | LogFact::Appended(entry)) => node.log.append(entry),
            Some(LogFact::Truncated { from }) => drop(node.log.truncate(*from)),
            Some(LogFact::Cast { term, candidate }) => {
                let (end, witness) = (end(&node.log), observed.witness(*term));
                node.choice = Some(Choice { term: *term, candidate: *candidate, end, witness });
            }
            // A choice in memory is no vote yet: some implementations also store the leader that they follow.
            Some(LogFact::Voted { term, candidate }) => {
                return self.judge(*term, *candidate, observed.witness(*term)).unwrap_or(Judgement::Irrelevant);
            }
            _ => {}
        }
        Judgement::Irrelevant
    }
}

impl VoteUpToDate {
    /// Compares both logs. Returns `None` if one of them is unknown, for example because the candidate has stood again since.
    fn judge(&self, term: u64, candidate: NodeId, here: Witness) -> Option<Judgement> {
        let voter = here.node;
        let choice_of =
            |node| self.nodes.get(node)?.choice.filter(|choice| (choice.term, choice.candidate) == (term, candidate));
        let (own, other) = (choice_of(voter)?, choice_of(candidate)?);
        let holds = (other.end.term, other.end.index) >= (own.end.term, own.end.index);
        (voter != candidate).then(|| {
            Judgement::holds_if(holds, || Flaw {
                explanation: format!(
                    "{voter} voted for {candidate} in term {term}, but its own log ended with {}, and that of {candidate} with {}",
                    own.end, other.end
                ),
                witnesses: vec![other.witness, here],
            })
        })
    }
}

fn end(log: &Terms) -> Position {
    Position { index: log.last(), term: log.at(log.last()).unwrap_or(0) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::story::{accepts, refuses};

    const LOGS: &str = "n1 appends 2/1 a
        n2 appends 1/1 b
        n2 appends 1/2 c
        n3 appends 1/1 b\n";

    #[test]
    fn a_later_last_term_wins_against_a_longer_log() {
        accepts(VoteUpToDate::default(), &format!("{LOGS}n1 casts 3 n1\nn2 casts 3 n1\nn2 voted 3 n1"));
        let earlier = "n1 voted for n2 in term 3, but its own log ended with entry 1 of term 2, and that of n2 with entry 2 of \
                       term 1";
        refuses(VoteUpToDate::default(), &format!("{LOGS}n2 casts 3 n2\nn1 casts 3 n2\nn1 voted 3 n2"), earlier);
    }

    #[test]
    fn a_shorter_log_of_the_same_term_is_refused() {
        let shorter = "n2 voted for n3 in term 3, but its own log ended with entry 2 of term 1, and that of n3 with entry 1 of \
                       term 1";
        let vote = "n3 casts 3 n3\nn2 casts 3 n3\nn2 voted 3 n3";
        refuses(VoteUpToDate::default(), &format!("{LOGS}{vote}"), shorter);
        accepts(VoteUpToDate::default(), &format!("{LOGS}n2 truncates 2\n{vote}"));
    }

    #[test]
    fn both_logs_count_as_of_the_choice() {
        let later = "n2 casts 3 n2\nn3 casts 3 n2\nn2 truncates 1\nn3 appends 3/2 d\nn3 voted 3 n2";
        accepts(VoteUpToDate::default(), &format!("{LOGS}{later}"));
    }
}
