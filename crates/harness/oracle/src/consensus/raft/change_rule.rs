//! A leader changes the voters only after the last change, and leaves after its own removal (dissertation §4.1,
//! §4.2.2).

use sim::{Fact, Flaw, Judgement, Observed};

use crate::by_node::ByNode;
use crate::consensus::fact::{LogFact, Replicated, log_fact};
use crate::consensus::model::Cluster;
use crate::consensus::model::configurations::Adoption;
use crate::consensus::rule::Rule;

/// The rules for a change of the members:
///
/// - A leader replaces several voters through a state in which both groups decide.
/// - Before each change, the last one in its log is committed, and so is an entry of its own term.
/// - A leader that is no voter appends nothing once it knows that its removal is committed.
///
/// Two changes at a time could have quorums without a common node. So could two changes of different leaders, if the
/// second one does not know the first.
///
/// A protocol that adopts voters only when it applies their entry needs no entry of the own term: the old voters commit
/// each change. Its removed leader may also go on until it applies the removal.
#[derive(Clone, Debug, Default)]
pub(crate) struct ChangeRule {
    nodes: ByNode<Node>,
}

#[derive(Clone, Debug, Default)]
struct Node {
    /// The term led by this node.
    leads: Option<u64>,
    /// The commit index according to the node.
    committed: u64,
}

impl Rule for ChangeRule {
    const NAME: &str = "change_rule";

    fn judge<P: Replicated>(&mut self, cluster: &Cluster, observed: &Observed<'_, P>) -> Judgement {
        let node = self.nodes.get_mut(observed.node);
        if observed.is_boot() {
            *node = Node::default();
        }
        match log_fact(observed) {
            Some(LogFact::Elected { term }) => node.leads = Some(*term),
            Some(LogFact::Deposed { .. }) => node.leads = None,
            Some(LogFact::Committed { index }) => node.committed = *index,
            _ => {}
        }
        self.judge_leader(cluster, observed)
    }
}

impl ChangeRule {
    fn judge_leader(&self, cluster: &Cluster, observed: &Observed<'_, impl Replicated>) -> Judgement {
        let Some(fact) = log_fact(observed) else { return Judgement::Irrelevant };
        let id = observed.node;
        let Some(Node { leads: Some(leads), committed }) = self.nodes.get(id) else { return Judgement::Irrelevant };
        let (last, voters) = cluster.configurations.latest(id);
        let is_at_append = cluster.configurations.adoption() == Adoption::AtAppend;
        let problem = match fact {
            LogFact::Configured { index, term, voters: next } if term == leads => {
                if !next.may_replace(&voters) {
                    Some(format!(
                        "replaces the voters {voters:?} by {next:?} in entry {index} without a state between them"
                    ))
                } else if last > cluster.commitment.through() {
                    Some(format!(
                        "changes the voters in entry {index}, but its change in entry {last} is not committed"
                    ))
                } else if is_at_append && cluster.commitment.latest_term() < *term {
                    Some(format!("changes the voters in entry {index}, but no entry of its term {term} is committed"))
                } else {
                    None
                }
            }
            LogFact::Appended(entry) if entry.term == *leads => (is_at_append
                && last <= *committed
                && !voters.include(id))
            .then(|| format!("appends {entry}, but it is no voter since entry {last}, which it knows to be committed")),
            _ => return Judgement::Irrelevant,
        };
        Judgement::holds_if(problem.is_none(), || Flaw {
            explanation: format!("{id} {}", problem.unwrap_or_default()),
            witnesses: vec![observed.witness(fact.subject())],
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::story::{accepts, alone, refuses};

    /// n1 leads term 1, and commits its first entry with n2.
    const LEADS: &str = "n1 n2 enters 1
        n1 elected 1
        n1 n2 appends 1/1 a
        n1 n2 durable 1/1 a";

    #[test]
    fn change_after_a_committed_one_is_accepted() {
        let history = "n1 configures 1/2 n1 n2
            n1 n2 appends 1/2 b
            n1 n2 durable 1/2 b
            n1 configures 1/3 n1";
        accepts(alone::<ChangeRule>(), &format!("{LEADS}\n{history}"));
    }

    #[test]
    fn change_after_an_uncommitted_one_is_refused() {
        let history = "n1 configures 1/2 n1 n2\nn1 appends 1/2 b\nn1 configures 1/3 n1";
        let early = "n1 changes the voters in entry 3, but its change in entry 2 is not committed";
        refuses(alone::<ChangeRule>(), &format!("{LEADS}\n{history}"), early);
    }

    #[test]
    fn change_of_several_voters_in_one_step_is_refused() {
        let history = "n1 configures 1/2 n1 and n1 n2 n3
            n1 n2 appends 1/2 b
            n1 n2 durable 1/2 b
            n1 configures 1/3 n1";
        accepts(alone::<ChangeRule>(), &format!("{LEADS}\n{history}"));
        let direct = "n1 replaces the voters [n1, n2, n3] by [n1] in entry 2 without a state between them";
        refuses(alone::<ChangeRule>(), &format!("{LEADS}\nn1 configures 1/2 n1"), direct);
    }

    #[test]
    fn change_before_the_first_commit_of_a_leader_is_refused() {
        let history = "n2 enters 2\nn2 elected 2\nn2 appends 2/2 b\nn2 configures 2/3 n2 n3";
        let early = "n2 changes the voters in entry 3, but no entry of its term 2 is committed";
        refuses(alone::<ChangeRule>(), &format!("{LEADS}\n{history}"), early);
    }

    #[test]
    fn removed_leader_may_append_until_it_knows_of_the_commit() {
        let history = "n1 configures 1/2 n2 n3\nn1 appends 1/2 b\nn1 appends 1/3 c";
        accepts(alone::<ChangeRule>(), &format!("{LEADS}\n{history}"));
        let late = "n1 appends entry 4 of term 1, but it is no voter since entry 2, which it knows to be committed";
        refuses(alone::<ChangeRule>(), &format!("{LEADS}\n{history}\nn1 commits 3\nn1 appends 1/4 d"), late);
    }
}
