//! A node decides by the last voters in its log (dissertation §4.1).

use sim::{Fact, Flaw, Judgement, Observed};

use crate::consensus::fact::{LogFact, Replicated, log_fact};
use crate::consensus::model::Cluster;
use crate::consensus::rule::Rule;

/// The voters of a node follow its log, also after a truncation, a snapshot and a restart.
#[derive(Clone, Debug, Default)]
pub(crate) struct VotersInForce;

impl Rule for VotersInForce {
    const NAME: &str = "voters_in_force";

    fn judge<P: Replicated>(&mut self, cluster: &Cluster, observed: &Observed<'_, P>) -> Judgement {
        let Some(fact @ LogFact::Adopted { voters, applied }) = log_fact(observed) else {
            return Judgement::Irrelevant;
        };
        let expected = cluster.configurations.of(observed.node, applied.unwrap_or(u64::MAX));
        Judgement::holds_if(*voters == expected, || Flaw {
            explanation: format!("{} decides by the voters {voters:?}, but its log sets {expected:?}", observed.node),
            witnesses: vec![observed.witness(fact.subject())],
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::story::{accepts, alone, refuses};

    const CHANGE: &str = "n1 configures 1/1 n1 n2\nn1 appends 1/1 a";
    const FLAW: &str = "n1 decides by the voters [n1, n2], but its log sets [n1, n2, n3]";

    #[test]
    fn truncation_takes_a_change_back() {
        let truncated = format!("{CHANGE}\nn1 adopts n1 n2\nn1 truncates 1");
        accepts(alone::<VotersInForce>(), &format!("{truncated}\nn1 adopts n1 n2 n3"));
        refuses(alone::<VotersInForce>(), &format!("{truncated}\nn1 adopts n1 n2"), FLAW);
    }

    #[test]
    fn protocol_that_adopts_applied_voters_ignores_later_entries() {
        accepts(alone::<VotersInForce>(), &format!("{CHANGE}\nn1 adopts at 0 n1 n2 n3\nn1 adopts at 1 n1 n2"));
        refuses(alone::<VotersInForce>(), &format!("{CHANGE}\nn1 adopts at 0 n1 n2"), FLAW);
    }
}
