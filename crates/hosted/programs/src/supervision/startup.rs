//! How far the nodes of a run have come. The warm-up and the property `recovery` wait for them.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use sim::labels::RECOVERY;
use sim::{Case, Event, Fact, Io, NodeId, Observed, PlanEvent, ProcessEvent, WarmUp};

use super::health::HealthHistory;
use super::reported::state;
use crate::record::is_sentence;
use crate::vocabulary::Vocabulary;

/// The label of the fact that a node is ready. Its subject is the position of the node's group.
pub const READY: &str = sim::labels::READY;

/// The default time for the warm-up, and for the recovery after the heal.
pub const RECOVER_WITHIN: Duration = Duration::from_secs(60);

#[derive(Clone, Default)]
pub struct StartupProgress {
    /// The groups of which no node has been ready so far.
    starting_groups: BTreeSet<u64>,
    /// The nodes that have not been ready so far.
    starting: BTreeSet<NodeId>,
    /// The nodes that are ready now.
    pub ready: BTreeSet<NodeId>,
    /// The healed nodes.
    pub core: Option<Vec<NodeId>>,
    /// Whether the run demands no recovery.
    is_optional: bool,
    pub(super) nodes: BTreeMap<NodeId, NodeStartState>,
}

/// What outlasts the boots of a node.
#[derive(Clone, Default)]
pub struct NodeStartState {
    /// Whether it has run `init` or its server.
    pub has_begun: bool,
    /// Whether `init` has prepared its present disk.
    pub(crate) is_initialised: bool,
    /// Why it is not ready, as a sentence without its subject.
    pub missing: Option<String>,
    pub(super) history: HealthHistory,
}

impl NodeStartState {
    /// Notes a boot of `init` or of the server.
    pub fn begin(&mut self, missing: Option<String>) {
        (self.has_begun, self.missing) = (true, missing);
    }

    /// Notes that the server has done its work, and stays down. Its ports and its earlier exits no longer matter.
    pub fn complete(&mut self) {
        self.history.unstable = None;
    }
}

pub fn state_ready(group: usize, io: &mut Io<'_, Vocabulary>) {
    state(READY, group as u64, format_args!("is ready"), io);
}

impl StartupProgress {
    pub fn new(case: &Case, groups: usize, spares: &[NodeId]) -> StartupProgress {
        StartupProgress {
            starting_groups: (0..groups as u64).collect(),
            starting: case.nodes.iter().copied().filter(|id| !spares.contains(id)).collect(),
            is_optional: case.unbounded || case.ignored_properties.contains(&format!("{}::{RECOVERY}", case.scenario)),
            ..StartupProgress::default()
        }
    }

    /// A crash can drop the actions of a node's last step. So a node is ready only once its fact is seen.
    pub fn observe(&mut self, observed: &Observed<'_, Vocabulary>) {
        match observed.what {
            Event::Fact(fact) if is_sentence(fact, READY) => {
                self.starting_groups.remove(&fact.subject());
                self.starting.remove(&observed.node);
                self.ready.insert(observed.node);
            }
            Event::Process(ProcessEvent::Died(_) | ProcessEvent::Stopped { .. }) => {
                let history = self.nodes.get_mut(&observed.node).map(|node| &mut node.history);
                if !history.is_some_and(|history| history.end_boot(observed.time)) {
                    self.ready.remove(&observed.node);
                }
            }
            Event::Plan(PlanEvent::Healed { core }) => {
                let lacks_peer = self.nodes.keys().any(|id| !id.is_client() && !core.contains(id));
                self.nodes.values_mut().for_each(|node| node.history.lacks_peer = lacks_peer);
                self.core = Some(core.clone());
            }
            _ => {}
        }
    }

    pub fn node(&mut self, id: NodeId) -> &mut NodeStartState {
        self.nodes.entry(id).or_default()
    }

    /// Whether a node of each group has been ready. Clients wait for that.
    pub fn has_started(&self) -> bool {
        self.starting_groups.is_empty()
    }

    /// Whether a node has never been ready, and still must be. One outside of the healed core may stay down.
    pub fn is_starting(&self, id: NodeId) -> bool {
        self.starting.contains(&id) && self.core.as_ref().is_none_or(|core| core.contains(&id))
    }

    /// Returns the node that the warm-up waits for.
    pub fn awaited(&self) -> Option<NodeId> {
        self.slowest(self.starting.iter())
    }

    /// Returns the one of these nodes that the recovery waits for.
    pub fn unready<'a>(&self, healed: impl Iterator<Item = &'a NodeId>) -> Option<NodeId> {
        self.slowest(healed.filter(|id| !self.ready.contains(id)))
    }

    /// If the run demands no recovery, the faults begin even if a node, such as a standby, never gets ready.
    pub fn excuse(&self, stage: WarmUp) -> WarmUp {
        if self.is_optional { stage.max(WarmUp::Unanswered) } else { stage }
    }

    /// Returns the first of these nodes that does not just wait for another one.
    fn slowest<'a>(&self, nodes: impl Iterator<Item = &'a NodeId>) -> Option<NodeId> {
        nodes.copied().min_by_key(|id| self.nodes.get(id).is_some_and(|node| !node.has_begun))
    }
}
