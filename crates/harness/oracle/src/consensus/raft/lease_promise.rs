//! A lease rests on the promises of a quorum not to elect another leader (dissertation §6.4.1).

use std::collections::BTreeMap;
use std::time::Duration;

use sim::{Case, Checker, Fact, Flaw, Judgement, NodeId, Observed, Witness};

use crate::by_node::ByNode;
use crate::consensus::fact::{LogFact, Replicated, log_fact};

/// The rule that ensures `lease_exclusive`. A node that confirms a leader promises to support no other node in a later term for some
/// time, unless a leader has nominated that node. A restart does not end the promise. A lease lasts only while a quorum is bound.
/// All nodes may support a nominee, and the nomination can arrive at any later time. So it ends the leases of its leader's term.
///
/// A broken promise does harm only if it decides an election before the lease ends. This checker finds the bug without an election.
///
/// If the voters change, it does not count the promises behind a lease.
#[derive(Clone, Debug)]
pub struct LeasePromise {
    length_of: fn(&Case) -> Duration,
    length: Duration,
    /// The number of followers that make a quorum together with their leader.
    needed: usize,
    /// The last promise of each node.
    promises: ByNode<Option<Promise>>,
    /// The first nomination of each candidate, by the term for which it may stand.
    nominated: BTreeMap<(u64, NodeId), Witness>,
}

#[derive(Clone, Copy, Debug)]
struct Promise {
    term: u64,
    leader: NodeId,
    given: Witness,
}

impl LeasePromise {
    /// `length_of` returns the true time for which a promise binds the node with the fastest clock.
    pub fn new(length_of: fn(&Case) -> Duration) -> LeasePromise {
        let (promises, nominated) = Default::default();
        LeasePromise { length_of, length: Duration::ZERO, needed: 0, promises, nominated }
    }
}

impl<P: Replicated> Checker<P> for LeasePromise {
    fn begin(&mut self, case: &Case) {
        self.length = (self.length_of)(case);
        self.needed = case.nodes.len() / 2;
    }

    #[inline(always)]
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        let Some(fact) = log_fact(observed) else { return Judgement::Irrelevant };
        let here = || observed.witness(fact.subject());
        match *fact {
            LogFact::Confirmed { term, leader } => {
                *self.promises.get_mut(observed.node) = Some(Promise { term, leader, given: here() });
            }
            LogFact::Nominated { term, candidate } => _ = self.nominated.entry((term, candidate)).or_insert_with(here),
            LogFact::PreVoted { term, candidate } => return self.judge_support("pre-vote", term, candidate, here()),
            LogFact::Cast { term, candidate } => return self.judge_support("vote", term, candidate, here()),
            LogFact::Configured { .. } => self.needed = 0,
            LogFact::Leased { term } => return self.judge_lease(term, here()),
            _ => {}
        }
        Judgement::Irrelevant
    }
}

impl LeasePromise {
    fn judge_support(&self, what: &str, term: u64, candidate: NodeId, here: Witness) -> Judgement {
        let last = self.promises.get(here.node).and_then(Option::as_ref);
        let Some(promise) = last.filter(|promise| promise.term < term) else { return Judgement::Irrelevant };
        // A leader that stands again has given up its lease.
        let is_allowed = candidate == promise.leader || self.nominated.contains_key(&(term, candidate));
        let is_free = is_allowed || !self.binds(promise, here);
        Judgement::holds_if(is_free, || Flaw {
            explanation: format!(
                "{} gives {candidate} its {what} for term {term}, but it confirmed {} at {}, whose lease relies on no such {what} before {}",
                here.node,
                promise.leader,
                promise.given.time,
                promise.given.time + self.length
            ),
            witnesses: vec![promise.given, here],
        })
    }

    fn judge_lease(&self, term: u64, here: Witness) -> Judgement {
        let mut later = self.nominated.iter().rev().take_while(|((next, _), _)| *next > term);
        if let Some(((_, candidate), nomination)) = later.find(|((next, _), _)| *next == term + 1) {
            return Judgement::Violated(Box::new(Flaw {
                explanation: format!(
                    "{} holds a lease of term {term}, but it has asked {candidate} to stand for election, and {candidate} can win at any time",
                    here.node
                ),
                witnesses: vec![*nomination, here],
            }));
        }
        let promises = || self.promises.values().flatten().filter(|promise| promise.term == term);
        let bound = promises().filter(|promise| self.binds(promise, here)).count();
        Judgement::holds_if(bound >= self.needed, || Flaw {
            explanation: format!(
                "{} holds a lease of term {term}, but too few followers have confirmed it within the last {:?} (needed: {}, found: {bound})",
                here.node, self.length, self.needed
            ),
            witnesses: promises().map(|promise| promise.given).chain([here]).collect(),
        })
    }

    fn binds(&self, promise: &Promise, here: Witness) -> bool {
        here.time < promise.given.time + self.length
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::story::{accepts, refuses};

    /// A line of a history takes a millisecond, so a promise binds for the next three lines.
    fn checker() -> LeasePromise {
        LeasePromise::new(|_| Duration::from_millis(4))
    }

    #[test]
    fn promise_outlasts_a_restart() {
        for (line, what) in [("n2 casts 2 n3", "vote"), ("n2 pre-votes 2 n3", "pre-vote")] {
            let flaw = format!(
                "n2 gives n3 its {what} for term 2, but it confirmed n1 at 0.001s, whose lease relies on no such {what} before 0.005s"
            );
            refuses(checker(), &format!("n2 confirms 1 n1\nn2 crashes\nn2 boots\n{line}"), &flaw);
            accepts(checker(), &format!("n2 confirms 1 n1\nn2 crashes\nn2 boots\nn2 restarted 1\n{line}"));
        }
    }

    #[test]
    fn only_the_leader_and_its_nominee_may_get_an_early_vote() {
        accepts(checker(), "n2 confirms 1 n1\nn2 casts 2 n1");
        accepts(checker(), "n2 confirms 1 n1\nn1 nominates 2 n3\nn2 casts 2 n3");
        let flaw = "n2 gives n2 its vote for term 2, but it confirmed n1 at 0.001s, whose lease relies on no such vote before 0.005s";
        refuses(checker(), "n2 confirms 1 n1\nn1 nominates 2 n3\nn2 casts 2 n2", flaw);
    }

    #[test]
    fn nomination_ends_the_leases_of_its_term() {
        let flaw = "n1 holds a lease of term 1, but it has asked n3 to stand for election, and n3 can win at any time";
        refuses(checker(), "n1 nominates 2 n3\nn2 confirms 1 n1\nn1 leased 1", flaw);
        accepts(checker(), "n1 nominates 2 n3\nn2 confirms 2 n3\nn3 leased 2");
    }

    #[test]
    fn lease_ends_with_the_promises_of_its_term() {
        let flaw = "n1 holds a lease of term 1, but too few followers have confirmed it within the last 4ms (needed: 1, found: 0)";
        refuses(checker(), "n2 confirms 1 n1\nn1 leased 1\nn1 leased 1\nn1 leased 1\nn1 leased 1", flaw);
        refuses(checker(), "n2 confirms 2 n3\nn1 leased 1", flaw);
    }
}
