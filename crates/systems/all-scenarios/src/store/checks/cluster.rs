//! The state of the whole cluster, from the notices of all nodes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use sim::{Event, Observed, ProcessEvent};
use store::{GroupId, NodeId, Notice, Placement, ReplicaId, Roster, Span};

use crate::store::node::store_id;
use crate::store::{Noticed, Sharded};

#[derive(Clone, Debug, Default)]
pub(super) struct Cluster {
    /// The placements that nodes have known, by epoch.
    pub(super) placements: BTreeMap<u64, Arc<Placement>>,
    /// The latest epoch of each node.
    pub(super) epochs: BTreeMap<NodeId, u64>,
    pub(super) groups: BTreeMap<GroupId, Group>,
    pub(super) running: BTreeSet<NodeId>,
    /// The latest epoch of the cluster at the last death of each node.
    pub(super) last_alive: BTreeMap<NodeId, u64>,
}

/// A group, as of the last entry that any replica has applied.
#[derive(Clone, Debug)]
pub(super) struct Group {
    pub(super) roster: Roster,
    /// The leader of each term.
    pub(super) leaders: BTreeMap<u64, NodeId>,
    /// The replicas that have had the state of the group.
    pub(super) loaded: BTreeSet<ReplicaId>,
    /// The replicas that have left the roster.
    pub(super) removed: BTreeSet<ReplicaId>,
    /// The index of the last applied batch.
    pub(super) executed: u64,
    /// The range that still has a copy of the keys after a split.
    pub(super) donor: Option<GroupId>,
}

impl Cluster {
    pub(super) fn observe(&mut self, observed: &Observed<'_, Sharded>) {
        let node = store_id(observed.node);
        match observed.what {
            _ if observed.node.is_client() => {}
            Event::Fact(Noticed(notice)) => _ = self.notice(node, notice),
            Event::Process(ProcessEvent::Booted { .. }) => _ = self.running.insert(node),
            Event::Process(ProcessEvent::Died(_) | ProcessEvent::Refused { .. }) => {
                self.running.remove(&node);
                self.last_alive.insert(node, self.placement().map_or(0, |placement| placement.epoch.number));
            }
            _ => {}
        }
    }

    pub(super) fn placement(&self) -> Option<&Placement> {
        self.placements.values().next_back().map(Arc::as_ref)
    }

    /// Returns the span of the range that owns a position.
    pub(super) fn span_at(&self, position: u64) -> Option<Span> {
        let firsts = || {
            self.groups.keys().filter_map(|group| if let GroupId::Range(first) = group { Some(*first) } else { None })
        };
        let last = firsts().find(|first| *first > position).map_or(u64::MAX, |next| next - 1);
        Some(Span { first: firsts().rfind(|first| *first <= position)?, last })
    }

    /// Returns a group if this roster is news.
    pub(super) fn before(&self, group: GroupId, roster: &Roster) -> Option<&Group> {
        self.groups.get(&group).filter(|known| known.roster.version < roster.version)
    }

    fn notice(&mut self, node: NodeId, notice: &Notice) -> Option<()> {
        match notice {
            Notice::Placed(placement) => self.place(node, placement),
            Notice::Elected { group, term } => _ = self.groups.get_mut(group)?.leaders.insert(*term, node),
            Notice::Loaded(group, replica) => _ = self.groups.get_mut(group)?.loaded.insert(*replica),
            Notice::Reconfigured(group, roster) => self.groups.get_mut(group)?.reconfigure(roster),
            Notice::Split { kept, given } => {
                let donor = GroupId::Range(kept.first);
                let new = Group { donor: Some(donor), ..Group::new(&self.groups.get(&donor)?.roster) };
                self.groups.entry(GroupId::Range(given.first)).or_insert(new);
            }
            Notice::Released(group) => self.groups.get_mut(group)?.donor = None,
            Notice::Executed { group, index, .. } => {
                let group = self.groups.get_mut(group)?;
                group.executed = group.executed.max(*index);
            }
            Notice::Dropped(..) | Notice::Routed { .. } | Notice::Stranger(_) | Notice::Stalled => {}
        }
        Some(())
    }

    fn place(&mut self, node: NodeId, placement: &Arc<Placement>) {
        self.epochs.insert(node, placement.epoch.number);
        self.placements.entry(placement.epoch.number).or_insert_with(|| Arc::clone(placement));
        if self.groups.is_empty() {
            self.groups
                .extend(placement.groups.iter().map(|(group, assignment)| (*group, Group::new(&assignment.roster))));
        }
    }
}

impl Group {
    fn new(roster: &Roster) -> Group {
        let (loaded, removed) = Default::default();
        Group { roster: roster.clone(), leaders: BTreeMap::new(), loaded, removed, executed: 0, donor: None }
    }

    fn reconfigure(&mut self, roster: &Roster) {
        if self.roster.version < roster.version {
            self.removed.extend(self.roster.replicas().filter(|replica| roster.on(replica.node) != Some(*replica)));
            self.roster = roster.clone();
        }
    }
}
