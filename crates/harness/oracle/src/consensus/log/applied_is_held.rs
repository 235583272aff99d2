//! A node applies only entries on its own disk (dissertation §10.2.1).

use sim::{Flaw, Judgement, Observed};

use crate::consensus::fact::{LogFact, Replicated, log_fact};
use crate::consensus::model::Cluster;
use crate::consensus::rule::Rule;

/// A node applies only entries on its own disk, so its state machine is never ahead of its log after a crash.
///
/// Not every protocol promises this. A node may also apply entries from the disks of others, if it can fetch them again.
#[derive(Clone, Debug, Default)]
pub(crate) struct AppliedIsHeld;

impl Rule for AppliedIsHeld {
    const NAME: &str = "applied_is_held";

    #[inline(always)]
    fn judge<P: Replicated>(&mut self, cluster: &Cluster, observed: &Observed<'_, P>) -> Judgement {
        let Some(LogFact::Applied(entry)) = log_fact(observed) else { return Judgement::Irrelevant };
        let held = cluster.disks.of(observed.node).and_then(|disk| disk.entry(entry.index));
        let holds = held == Some(*entry);
        Judgement::holds_if(holds, || Flaw {
            explanation: format!("{} applied {entry}, but does not have it on its own disk", observed.node),
            witnesses: vec![observed.witness(entry.subject())],
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::story::{accepts, alone, refuses};

    #[test]
    fn an_entry_on_the_own_disk_may_be_applied() {
        accepts(
            alone::<AppliedIsHeld>(),
            "n1 durable 1/1 a\nn1 applies 1/1 a\nn1 crashes\nn1 boots\nn1 recovered 1/1 a\nn1 applies 1/1 a",
        );
    }

    #[test]
    fn an_entry_on_other_disks_only_is_refused() {
        let history = "n2 n3 durable 1/1 a\nn1 appends 1/1 a\nn1 applies 1/1 a";
        refuses(
            alone::<AppliedIsHeld>(),
            history,
            "n1 applied entry 1 of term 1, but does not have it on its own disk",
        );
        let other = "n1 durable 2/1 a\nn1 applies 1/1 a";
        refuses(alone::<AppliedIsHeld>(), other, "n1 applied entry 1 of term 1, but does not have it on its own disk");
    }
}
