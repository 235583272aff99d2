//! A node restarts with all durable entries (Raft figure 2, persistent state).

use sim::{Checker, Flaw, Judgement, NodeId, Observed, Witness};

use crate::by_node::ByNode;
use crate::consensus::fact::{Entry, LogFact, Replicated, log_fact};
use crate::consensus::model::chain::Chain;

/// A node restarts with at least its durable log. The log on disk never has a gap.
///
/// A node may find more entries, because unsynced data can survive a crash. If it had removed entries in memory, it may find
/// them, or others in their place.
#[derive(Clone, Debug, Default)]
pub struct DurableSurvives {
    disks: ByNode<Disk>,
}

#[derive(Clone, Debug, Default)]
struct Disk {
    log: Chain,
    /// The last durable entry.
    last: Option<Witness>,
    /// The number of truncations that are not durable as far as known.
    truncations: u32,
    /// The first entry removed by them.
    removed: u64,
    /// The entries read during the current boot.
    recovered: Chain,
}

impl<P: Replicated> Checker<P> for DurableSurvives {
    #[inline(always)]
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        let node = observed.node;
        if observed.is_boot() {
            self.disks.get_mut(node).recovered.clear();
        }
        match log_fact(observed) {
            Some(LogFact::Durable(entry)) => {
                let disk = self.disks.get_mut(node);
                let last = disk.log.last();
                disk.last = Some(observed.witness(entry.subject()));
                let next = disk.log.append(entry).is_some();
                let flaw = || gap(node, entry, last, observed.witness(entry.subject()));
                if next { Judgement::Irrelevant } else { Judgement::holds_if(false, flaw) }
            }
            Some(LogFact::Truncated { from }) => {
                let disk = self.disks.get_mut(node);
                disk.removed = if disk.truncations == 0 { *from } else { disk.removed.min(*from) };
                disk.truncations += 1;
                Judgement::Irrelevant
            }
            Some(LogFact::DurablyTruncated { from }) => {
                let disk = self.disks.get_mut(node);
                disk.log.truncate(*from);
                disk.truncations = disk.truncations.saturating_sub(1);
                Judgement::Irrelevant
            }
            Some(LogFact::Recovered(entry)) => {
                let recovered = &mut self.disks.get_mut(node).recovered;
                let last = recovered.last();
                let next = recovered.append(entry).is_some();
                let flaw = || gap(node, entry, last, observed.witness(entry.subject()));
                if next { Judgement::Irrelevant } else { Judgement::holds_if(false, flaw) }
            }
            Some(LogFact::Restarted { term, .. }) => self.disks.get_mut(node).restart(node, observed.witness(*term)),
            _ => Judgement::Irrelevant,
        }
    }
}

impl Disk {
    fn restart(&mut self, node: NodeId, here: Witness) -> Judgement {
        let is_truncated = std::mem::take(&mut self.truncations) > 0;
        let held = if is_truncated { self.log.last().min(self.removed.saturating_sub(1)) } else { self.log.last() };
        let last = self.last;
        let same = held == 0 || self.recovered.get(held) == self.log.get(held);
        let found = self.recovered.last();
        self.log.clone_from(&self.recovered);
        Judgement::holds_if(same, || Flaw {
            explanation: format!(
                "{node} restarted with a log through entry {found}, but {}",
                match found < held {
                    true => format!("its durable log ended at entry {held}"),
                    false => format!("its durable log through entry {held} was different"),
                }
            ),
            witnesses: last.into_iter().chain([here]).collect(),
        })
    }
}

fn gap(node: NodeId, entry: &Entry, last: u64, here: Witness) -> Flaw {
    let explanation = format!("the log on the disk of {node} continues with {entry}, expected entry {}", last + 1);
    Flaw { explanation, witnesses: vec![here] }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::story::{accepts, refuses};

    #[test]
    fn a_restart_may_find_unsynced_entries() {
        let history = "n1 boots
            n1 restarted 0
            n1 durable 1/1 a
            n1 durable 1/2 b
            n1 forgets 2
            n1 crashes
            n1 boots
            n1 recovered 1/1 a
            n1 recovered 2/2 c
            n1 restarted 2";
        accepts(DurableSurvives::default(), history);
    }

    #[test]
    fn a_restart_may_find_a_truncation_that_was_under_way() {
        let history = "n1 durable 1/1 a
            n1 durable 1/2 b
            n1 truncates 2
            n1 boots
            n1 recovered 1/1 a";
        accepts(DurableSurvives::default(), &format!("{history}\nn1 restarted 2"));
        accepts(DurableSurvives::default(), &format!("{history}\nn1 recovered 2/2 c\nn1 restarted 2"));
        let shorter = "n1 restarted with a log through entry 0, but its durable log ended at entry 1";
        refuses(DurableSurvives::default(), &history.replace("n1 recovered 1/1 a", "n1 restarted 2"), shorter);
    }

    #[test]
    fn a_restart_without_a_durable_entry_is_refused() {
        let history = "n1 durable 1/1 a\nn1 durable 1/2 b\nn1 boots\nn1 recovered 1/1 a\nn1 restarted 1";
        let shorter = "n1 restarted with a log through entry 1, but its durable log ended at entry 2";
        refuses(DurableSurvives::default(), history, shorter);
        let history = "n1 durable 1/1 a\nn1 boots\nn1 recovered 1/1 b\nn1 recovered 1/2 c\nn1 restarted 1";
        let other = "n1 restarted with a log through entry 2, but its durable log through entry 1 was different";
        refuses(DurableSurvives::default(), history, other);
    }

    #[test]
    fn a_gap_on_disk_is_refused() {
        let gap = "the log on the disk of n1 continues with entry 3 of term 1, expected entry 2";
        refuses(DurableSurvives::default(), "n1 durable 1/1 a\nn1 durable 1/3 c", gap);
        refuses(DurableSurvives::default(), "n1 boots\nn1 recovered 1/1 a\nn1 recovered 1/3 c", gap);
    }
}
