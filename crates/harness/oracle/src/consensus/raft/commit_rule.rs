//! A leader commits earlier entries only together with one of its own term (Raft §5.4.2, figure 8).

use sim::{Fact, Flaw, Judgement, Observed};

use crate::consensus::fact::{Entry, LogFact, Replicated, log_fact};
use crate::consensus::model::Cluster;
use crate::consensus::rule::Rule;

/// A node commits or applies an entry only if a quorum has stored it, or a later one, and received that entry
/// in the entry's own term.
///
/// A leader that commits an inherited entry by counting its copies is detected at once, even if no later leader overwrites
/// the entry.
#[derive(Clone, Debug, Default)]
pub(crate) struct CommitRule;

impl Rule for CommitRule {
    const NAME: &str = "commit_rule";

    #[inline(always)]
    fn judge<P: Replicated>(&mut self, cluster: &Cluster, observed: &Observed<'_, P>) -> Judgement {
        let Some(fact @ (LogFact::Committed { index } | LogFact::Applied(Entry { index, .. }))) = log_fact(observed)
        else {
            return Judgement::Irrelevant;
        };
        let through = cluster.commitment.through();
        Judgement::holds_if(*index <= through, || Flaw {
            explanation: format!(
                "{} {}, but the log is committed only through entry {through}: no later entry was received in its own term \
                 and stored by a quorum",
                observed.node,
                match fact {
                    LogFact::Applied(entry) => format!("applied {entry}"),
                    _ => format!("set its commit index to {index}"),
                }
            ),
            witnesses: cluster.commitment.received_late(*index).chain([observed.witness(fact.subject())]).collect(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::story::{accepts, alone, refuses};

    const FIGURE_8: &str = "n1 enters 2
        n1 appends 2/1 a
        n1 durable 2/1 a
        n1 n2 enters 4
        n2 appends 2/1 a
        n2 durable 2/1 a";

    #[test]
    fn an_inherited_entry_may_be_committed_by_a_new_one() {
        let own = "n1 n2 appends 4/2 b\nn1 n2 durable 4/2 b\nn1 applies 2/1 a";
        accepts(alone::<CommitRule>(), &format!("{FIGURE_8}\n{own}"));
        let committed = own.replace("applies 2/1 a", "commits 2");
        accepts(alone::<CommitRule>(), &format!("{FIGURE_8}\n{committed}"));
    }

    #[test]
    fn an_inherited_entry_committed_by_counting_is_refused() {
        let counted = "n1 applied entry 1 of term 2, but the log is committed only through entry 0: no later entry was \
                       received in its own term and stored by a quorum";
        refuses(alone::<CommitRule>(), &format!("{FIGURE_8}\nn1 applies 2/1 a"), counted);
        let counted = counted.replace("applied entry 1 of term 2", "set its commit index to 1");
        refuses(alone::<CommitRule>(), &format!("{FIGURE_8}\nn1 commits 1"), &counted);
    }
}
