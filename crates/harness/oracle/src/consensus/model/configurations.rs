//! The voters of a cluster during a run. They may change.

use std::collections::BTreeMap;

use sim::{NodeId, Observed};

use crate::by_node::ByNode;
use crate::consensus::fact::{LogFact, Replicated, log_fact};
use crate::consensus::voters::{Nodes, Voters};

/// The voters according to each log.
#[derive(Clone, Debug, Default)]
pub(crate) struct Configurations {
    founders: Voters,
    /// All changes so far, by index and term. Even a removed one counts: a leader may have committed an entry by it,
    /// and other nodes learn this later.
    changes: BTreeMap<(u64, u64), Voters>,
    logs: ByNode<Changes>,
    adoption: Adoption,
}

/// The moment from which a node decides by the voters of an entry.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum Adoption {
    /// As in the dissertation.
    #[default]
    AtAppend,
    /// As in etcd and raft-rs.
    AtApply,
}

/// The changes in one log. As on the disk, they stay during a boot until the node has read another entry.
#[derive(Clone, Debug, Default)]
struct Changes {
    /// In order of index.
    list: Vec<(u64, Voters)>,
    /// The last index read by the current incarnation.
    read: u64,
    /// The last index whose voters the node has adopted, with [`Adoption::AtApply`].
    adopted: Option<u64>,
}

impl Configurations {
    /// A cluster that begins with these voters.
    pub(crate) fn new(founders: &[NodeId]) -> Configurations {
        let founders = Voters::new(founders.iter().copied(), []);
        Configurations { founders, ..Configurations::default() }
    }

    #[inline(always)]
    pub(crate) fn observe<P: Replicated>(&mut self, observed: &Observed<'_, P>) {
        let is_fixed = self.changes.is_empty();
        match log_fact(observed) {
            Some(LogFact::Configured { index: 0, voters, .. }) => self.founders = *voters,
            Some(LogFact::Configured { index, term, voters }) => _ = self.changes.insert((*index, *term), *voters),
            Some(LogFact::Adopted { applied: applied @ Some(_), .. }) => {
                self.adoption = Adoption::AtApply;
                self.logs.get_mut(observed.node).adopted = *applied;
            }
            // Most clusters never change.
            _ if is_fixed => {}
            Some(LogFact::Recovered(entry) | LogFact::Appended(entry)) => {
                let log = self.logs.get_mut(observed.node);
                log.truncate(entry.index);
                log.read = entry.index;
                log.list.extend(self.changes.get(&(entry.index, entry.term)).map(|voters| (entry.index, *voters)));
            }
            Some(LogFact::Truncated { from }) => self.logs.get_mut(observed.node).truncate(*from),
            Some(LogFact::Restarted { .. }) => {
                let log = self.logs.get_mut(observed.node);
                log.truncate(log.read.saturating_add(1));
            }
            _ if observed.is_boot() => self.logs.get_mut(observed.node).read = 0,
            _ => {}
        }
    }

    pub(crate) fn adoption(&self) -> Adoption {
        self.adoption
    }

    /// Returns the voters by which `node` must decide now.
    pub(crate) fn in_force(&self, node: NodeId) -> Voters {
        self.of(node, self.logs.get(node).and_then(|log| log.adopted).unwrap_or(u64::MAX))
    }

    /// Returns the voters according to the log of `node`, up to an index.
    pub(crate) fn of(&self, node: NodeId, through: u64) -> Voters {
        self.last_change(node, through).1
    }

    /// Returns the last change in the log of `node`, with its index. Index 0 stands for the voters at the beginning.
    pub(crate) fn latest(&self, node: NodeId) -> (u64, Voters) {
        self.last_change(node, u64::MAX)
    }

    fn last_change(&self, node: NodeId, through: u64) -> (u64, Voters) {
        let changes = self.logs.get(node).map_or(&[][..], |log| &log.list);
        changes.iter().rev().find(|(index, _)| *index <= through).copied().unwrap_or((0, self.founders))
    }

    /// Returns the voters up to an entry in the log of `node` that may decide about this entry. With
    /// [`Adoption::AtApply`], a leader may not have applied the last change yet.
    fn deciding(&self, node: NodeId, index: u64) -> impl Iterator<Item = Voters> {
        let (change, voters) = self.last_change(node, index);
        let previous = (self.adoption == Adoption::AtApply).then(|| self.of(node, change.saturating_sub(1)));
        [voters].into_iter().chain(previous)
    }

    /// Returns a group without a majority in `holders`, the nodes with an entry, if they cannot have committed it.
    ///
    /// A leader counts by its latest configuration, which may come after the entry. A change of an earlier term comes
    /// after it in no log.
    #[inline]
    pub(crate) fn uncommitted(&self, index: u64, term: impl FnOnce() -> u64, holders: Nodes) -> Option<Nodes> {
        if self.changes.is_empty() {
            return self.founders.without_majority(holders);
        }
        self.uncommitted_with_changes(index, term(), holders)
    }

    fn uncommitted_with_changes(&self, index: u64, term: u64, holders: Nodes) -> Option<Nodes> {
        let later = self.changes.range((index.saturating_add(1), 0)..);
        let later = later.filter(|((_, of), _)| *of >= term).map(|(_, voters)| *voters);
        let mut possible = holders.iter().flat_map(|node| self.deciding(node, index)).chain(later);
        let first = possible.next().unwrap_or(self.founders).without_majority(holders);
        first.filter(|_| possible.all(|voters| voters.without_majority(holders).is_some()))
    }

    /// Whether these nodes are a majority in each configuration that could decide about an entry.
    pub(crate) fn is_certain(&self, index: u64, holders: Nodes) -> bool {
        let decides = |voters: Voters| voters.without_majority(holders).is_none();
        if self.changes.is_empty() {
            return decides(self.founders);
        }
        let later = self.logs.values().flat_map(|log| &log.list).filter(|(change, _)| *change > index);
        holders.iter().all(|node| self.deciding(node, index).all(decides))
            && later.map(|(_, voters)| *voters).all(decides)
    }
}

impl Changes {
    fn truncate(&mut self, from: u64) {
        self.list.truncate(self.list.partition_point(|(index, _)| *index < from));
    }
}
