//! A liveness property over the latest fact of each node.

use std::any::type_name;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{Debug, Write};
use std::sync::Arc;

use serde::de::DeserializeOwned;
use sim::{Case, Event, Liveness, NodeId, Observed, PlanEvent, ProcessEvent};

use crate::launch::layout::ClusterLayout;
use crate::vocabulary::Vocabulary;

/// The characters of a fact that a failure shows.
const SHOWN_MAX: usize = 400;

type Holds<F> = dyn Fn(&[&F]) -> bool + Send + Sync;

pub(super) struct Eventually<F> {
    holds: Arc<Holds<F>>,
    layout: ClusterLayout,
    nodes: Vec<NodeId>,
    /// The groups in which some node has stated such a fact. A database beside the application states none.
    groups: BTreeSet<Option<usize>>,
    /// The last one of each running process.
    latest: BTreeMap<NodeId, Arc<F>>,
    is_healed: bool,
    has_held: bool,
}

impl<F> Eventually<F> {
    pub(super) fn new(layout: ClusterLayout, holds: impl Fn(&[&F]) -> bool + Send + Sync + 'static) -> Eventually<F> {
        let (nodes, groups, latest) = Default::default();
        Eventually { holds: Arc::new(holds), layout, nodes, groups, latest, is_healed: false, has_held: false }
    }

    /// Returns each node that must have a fact. Until the first one comes, these are all.
    fn facts(&self) -> impl Iterator<Item = (NodeId, Option<&F>)> {
        let counts = |id: &&NodeId| self.groups.is_empty() || self.groups.contains(&self.layout.group_of(**id));
        self.nodes.iter().filter(counts).map(|id| (*id, self.latest.get(id).map(|fact| &**fact)))
    }
}

// A derived implementation would require `F: Clone`.
impl<F> Clone for Eventually<F> {
    fn clone(&self) -> Eventually<F> {
        Eventually {
            holds: Arc::clone(&self.holds),
            layout: self.layout.clone(),
            nodes: self.nodes.clone(),
            groups: self.groups.clone(),
            latest: self.latest.clone(),
            ..*self
        }
    }
}

impl<F: DeserializeOwned + Debug + Send + Sync + 'static> Liveness<Vocabulary> for Eventually<F> {
    fn begin(&mut self, case: &Case) {
        self.nodes.clone_from(&case.nodes);
    }

    fn observe(&mut self, observed: &Observed<'_, Vocabulary>) {
        let node = observed.node;
        match observed.what {
            Event::Plan(PlanEvent::Healed { core }) => (self.is_healed, self.nodes) = (true, core.clone()),
            Event::Process(ProcessEvent::Booted { .. } | ProcessEvent::Died(_) | ProcessEvent::Stopped { .. }) => {
                self.latest.remove(&node);
            }
            _ if let Some(fact) = observed.fact().filter(|_| !node.is_client()).and_then(|fact| fact.read()) => {
                self.groups.insert(self.layout.group_of(node));
                self.latest.insert(node, Arc::new(fact));
            }
            _ => return,
        }
        if self.is_healed && !self.has_held {
            let all: Option<Vec<&F>> = self.facts().map(|(_, fact)| fact).collect();
            self.has_held = all.is_some_and(|all| (self.holds)(&all));
        }
    }

    fn met(&self) -> bool {
        self.has_held
    }

    fn missing(&self) -> String {
        if let Some((node, _)) = self.facts().find(|(_, fact)| fact.is_none()) {
            let name = type_name::<F>().split('<').next().and_then(|path| path.rsplit("::").next()).unwrap_or_default();
            return format!("{node} did not state a fact `{name}` after its last boot");
        }
        let mut text = "the property did not hold for the latest facts (".to_owned();
        for (position, (node, fact)) in self.facts().filter_map(|(node, fact)| Some((node, fact?))).enumerate() {
            let fact = sim::abridged_state(&format!("{fact:?}"), SHOWN_MAX).to_string();
            let _ = write!(text, "{}{node}: {fact}", if position == 0 { "" } else { "; " });
        }
        text + ")"
    }
}
