//! A leader finds the end of a follower's matching entries with one rejection for each term (Raft §5.3).

use sim::{Checker, Fact, Flaw, Judgement, Observed};

use crate::by_node::ByNode;
use crate::consensus::fact::{LogFact, Replicated, log_fact};
use crate::consensus::model::terms::Terms;

/// The rejections beyond one for each term: for a short log, for entries that the follower loses in a crash meanwhile,
/// and for the first probe of a member that was removed and added again.
const SPARE: u64 = 3;

/// Before the first match, a leader lowers the next index of a follower about once for each term in its own log.
///
/// Raft is safe without this. A leader that steps back entry by entry only needs many round trips.
#[derive(Clone, Debug, Default)]
pub struct Backtracking {
    nodes: ByNode<Node>,
}

#[derive(Clone, Debug, Default)]
struct Node {
    log: Terms,
    followers: ByNode<Search>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Search {
    next: u64,
    rejections: u64,
}

impl<P: Replicated> Checker<P> for Backtracking {
    #[inline(always)]
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        let leader = observed.node;
        match log_fact(observed) {
            Some(LogFact::Recovered(entry) | LogFact::Appended(entry)) => self.nodes.get_mut(leader).log.append(entry),
            Some(LogFact::Truncated { from }) => _ = self.nodes.get_mut(leader).log.truncate(*from),
            Some(LogFact::Elected { .. }) => self.nodes.get_mut(leader).followers = ByNode::default(),
            Some(fact @ LogFact::Matched { follower, matched: 0, next, .. }) => {
                let node = self.nodes.get_mut(leader);
                let search = node.followers.get_mut(*follower);
                let rejections = if *next < search.next { search.rejections + 1 } else { 0 };
                *search = Search { next: *next, rejections };
                return Judgement::holds_if(rejections <= SPARE || rejections <= node.log.count() + SPARE, || Flaw {
                    explanation: format!(
                        "{leader} lowered the next index of {follower} {rejections} times, expected at most {}: once for \
                         each term in its log, and {SPARE} more",
                        node.log.count() + SPARE
                    ),
                    witnesses: vec![observed.witness(fact.subject())],
                });
            }
            None if observed.is_boot() => self.nodes.get_mut(leader).log.clear(),
            _ => {}
        }
        Judgement::Irrelevant
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::story::{accepts, refuses};

    /// Returns a leader with eight entries of one term, which tries these next indices.
    fn search(tries: &[u64]) -> String {
        let log = (1..=8).map(|index| format!("n1 appends 1/{index} a\n"));
        let tries = tries.iter().map(|next| format!("n1 matched 2 n2 0 {next}\n"));
        log.chain(["n1 elected 2\n".to_owned()]).chain(tries).collect()
    }

    #[test]
    fn leader_must_skip_a_whole_term() {
        accepts(Backtracking::default(), &search(&[9, 1]));
        let flaw =
            "n1 lowered the next index of n2 5 times, expected at most 4: once for each term in its log, and 3 more";
        refuses(Backtracking::default(), &search(&[9, 8, 7, 6, 5, 4]), flaw);
    }
}
