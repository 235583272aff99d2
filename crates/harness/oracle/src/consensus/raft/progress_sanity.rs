//! A leader's match index only grows and stays below the next index (Raft figure 2, `matchIndex`, `nextIndex`).
//!
//! A change of the members forgets all match indices, because a follower that returns begins at 0.

use sim::{Checker, Fact, Flaw, Judgement, Observed, Witness};

use crate::by_node::ByNode;
use crate::consensus::fact::{LogFact, Replicated, log_fact};

/// For each follower, the leader's match index is below the next index and never falls within a
/// term.
///
/// Not every protocol promises the second part. If a follower may return with an empty disk, its match index must fall.
#[derive(Clone, Debug, Default)]
pub struct ProgressSanity {
    leaders: ByNode<Leadership>,
}

#[derive(Clone, Debug, Default)]
struct Leadership {
    term: u64,
    /// The last match index of each follower.
    matched: ByNode<Option<(u64, Witness)>>,
}

impl<P: Replicated> Checker<P> for ProgressSanity {
    #[inline(always)]
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        let (fact, term, follower, matched, next) = match log_fact(observed) {
            Some(fact @ LogFact::Matched { term, follower, matched, next }) => (fact, term, follower, matched, next),
            // A follower can leave and return. Its leader then knows nothing about it.
            Some(LogFact::Configured { .. }) => {
                *self.leaders.get_mut(observed.node) = Leadership::default();
                return Judgement::Irrelevant;
            }
            _ => return Judgement::Irrelevant,
        };
        let leadership = self.leaders.get_mut(observed.node);
        if leadership.term != *term {
            *leadership = Leadership { term: *term, matched: ByNode::default() };
        }
        let here = observed.witness(fact.subject());
        let before = leadership.matched.get_mut(*follower).replace((*matched, here));
        if matched >= next {
            let what = format!("set the next index of {follower} to {next}, but its match index is {matched}");
            return Judgement::Violated(Box::new(flaw(*term, &what, vec![here])));
        }
        let Some((more, witness)) = before.filter(|(before, _)| before > matched) else { return Judgement::Holds };
        let what = format!("lowered the match index of {follower} to {matched}, after {more} at {}", witness.time);
        Judgement::Violated(Box::new(flaw(*term, &what, vec![witness, here])))
    }
}

fn flaw(term: u64, what: &str, witnesses: Vec<Witness>) -> Flaw {
    Flaw { explanation: format!("{}, the leader of term {term}, {what}", witnesses[0].node), witnesses }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::story::{accepts, refuses};

    #[test]
    fn match_index_of_a_returning_follower_may_fall() {
        let history = "n1 matched 3 n2 4 7\nn1 configures 3/9 n1 n3\nn1 matched 3 n2 0 5";
        accepts(ProgressSanity::default(), history);
    }

    #[test]
    fn match_indices_may_grow_and_start_again_in_a_new_term() {
        let history = "n1 matched 3 n2 0 5
            n1 matched 3 n3 0 5
            n1 matched 3 n2 0 3
            n1 matched 3 n2 4 7
            n1 matched 3 n2 4 6
            n2 matched 4 n1 0 9
            n1 matched 6 n2 0 8";
        accepts(ProgressSanity::default(), history);
    }

    #[test]
    fn a_lower_match_index_is_refused() {
        let history = "n1 matched 3 n2 4 5\nn1 matched 3 n3 2 5\nn1 matched 3 n2 3 5";
        let back = "n1, the leader of term 3, lowered the match index of n2 to 3, after 4 at 0.001s";
        refuses(ProgressSanity::default(), history, back);
    }

    #[test]
    fn a_next_index_at_the_match_index_is_refused() {
        let history = "n1 matched 3 n2 4 5\nn1 matched 3 n2 4 4";
        let again = "n1, the leader of term 3, set the next index of n2 to 4, but its match index is 4";
        refuses(ProgressSanity::default(), history, again);
    }
}
