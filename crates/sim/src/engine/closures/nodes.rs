//! Closures over the states of the nodes.
//!
//! [`Checks`](crate::Checks) see only events. So these properties reach a world through its context, and it asks them after each call.

use std::any::Any;
use std::fmt::Debug;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::time::Duration;

use super::{Denial, listed, minimal};
use crate::engine::state_log::SMALL_CLUSTER_MAX;
use crate::event::debug_text::contrasted_states;
use crate::judge::check::{Extent, Witness};
use crate::judge::claim::Claim;
use crate::judge::property::{BrokenProperty, Evaluated, Recovery};
use crate::vocabulary::Time;

/// The number of characters of a state that a failure shows at most.
const STATE_SHOWN: usize = 400;

/// A closure over the running nodes.
#[derive(Clone)]
pub struct NodeProperty {
    /// The name, without its family.
    pub name: &'static str,
    /// The bound of a liveness property.
    within: Option<Duration>,
    /// Whether a liveness property must hold from its bound to the end of the run, which lasts at least as long again.
    stays: bool,
    holds: Arc<Holds>,
    describe: fn(&dyn Any) -> String,
}

type Holds = dyn Fn(&[Running<'_>]) -> bool + Send + Sync;

/// A running node, with its last step.
#[derive(Clone, Copy)]
pub(crate) struct Running<'a> {
    pub(crate) last_step: Witness,
    pub(crate) state: &'a dyn Any,
}

impl NodeProperty {
    /// Creates a property that must hold after each call, or else at some moment `within` this time of the heal.
    pub fn new<N: Any + Debug>(
        name: &'static str,
        within: Option<Duration>,
        holds: impl Fn(&[&N]) -> bool + Send + Sync + 'static,
    ) -> NodeProperty {
        fn typed<N: Any>(state: &dyn Any) -> &N {
            state.downcast_ref().expect("the builder ties the closure to the type of the nodes")
        }
        let holds = move |nodes: &[Running<'_>]| holds(&nodes.iter().map(|node| typed(node.state)).collect::<Vec<_>>());
        NodeProperty {
            name,
            within,
            stays: false,
            holds: Arc::new(holds),
            describe: |state| format!("{:?}", typed::<N>(state)),
        }
    }

    /// Demands that a liveness property holds from its bound on.
    #[must_use]
    pub fn staying(self) -> NodeProperty {
        NodeProperty { stays: true, ..self }
    }

    fn denial(&self, nodes: &[Running<'_>]) -> Option<Denial> {
        Denial::of(|| (self.holds)(nodes))
    }

    /// Names the nodes without which the closure would hold. If it fails without any, it misses something in all of them.
    #[cold]
    fn broken(&self, nodes: &[Running<'_>], denial: &Denial, ceased_at: Option<Duration>) -> BrokenProperty {
        let fails = |nodes: &[Running<'_>]| denial.recurs(|| (self.holds)(nodes));
        let mut evidence = minimal(nodes.to_vec(), fails);
        // A liveness property may rely on seeing all nodes: each part of a ring is broken, however healthy its nodes are.
        if evidence.is_empty() || (self.within.is_some() && nodes.len() <= SMALL_CLUSTER_MAX) {
            evidence = nodes.to_vec();
        }
        let names = listed(&evidence.iter().map(|node| node.last_step.node.to_string()).collect::<Vec<_>>());
        let mut explanation = match self.within {
            None => format!("the property does not hold for {names}"),
            Some(bound) if let Some(ceased) = ceased_at.map(Time::from_duration) => {
                format!(
                    "the property must stay true from {bound:?} after the heal on, but ceased to hold for {names} {ceased} after the heal"
                )
            }
            Some(bound) => format!("the property did not hold for {names} within {bound:?} of the heal"),
        };
        explanation += &denial.detail();
        let states = Vec::from_iter(evidence.iter().map(|node| (self.describe)(node.state)));
        let states = contrasted_states(&Vec::from_iter(states.iter().map(String::as_str)), STATE_SHOWN);
        let states = evidence.iter().map(|node| node.last_step.node).zip(states).collect();
        let claim = Claim::OfStates { sentence: explanation, states };
        // A liveness property is violated by what has not happened.
        let witnesses = evidence.iter().filter(|_| self.within.is_none()).map(|node| node.last_step).collect();
        BrokenProperty { property: self.name, claim, witnesses }
    }
}

/// The closures of one run, with their results so far.
#[derive(Clone)]
pub(crate) struct Inspection {
    /// A `World` must stay `UnwindSafe`. The closures are `Fn`, and their panics are violations.
    properties: Arc<AssertUnwindSafe<Vec<NodeProperty>>>,
    results: Vec<Results>,
}

#[derive(Clone, Copy, Default)]
struct Results {
    evaluated: u64,
    /// An ignored property goes on after its violation, and each search for evidence is expensive.
    has_failed: bool,
    /// The time after the heal at which a liveness property has begun to hold.
    met_at: Option<Duration>,
    /// The last time after the heal at which it has ceased to hold.
    ceased_at: Option<Duration>,
    /// Whether the run need not go on for its sake.
    is_decided: bool,
}

impl Inspection {
    pub(crate) fn new(properties: Arc<AssertUnwindSafe<Vec<NodeProperty>>>) -> Inspection {
        Inspection { results: vec![Results::default(); properties.len()], properties }
    }

    /// Judges the safety properties.
    pub(crate) fn check(&mut self, nodes: &[Running<'_>], found: &mut Vec<BrokenProperty>) {
        for (property, results) in self.each_mut().filter(|(it, results)| it.within.is_none() && !results.has_failed) {
            results.evaluated += 1;
            if let Some(denial) = property.denial(nodes) {
                results.has_failed = true;
                found.push(property.broken(nodes, &denial, None));
            }
        }
    }

    /// Judges the liveness properties. They cannot hold while a healed node is down, because an empty cluster agrees on everything.
    ///
    /// Returns whether one has ceased to hold after its bound.
    pub(crate) fn follow(&mut self, healed: Option<&[Running<'_>]>, since_heal: Duration) -> bool {
        let mut has_ceased = false;
        let is_open = |property: &NodeProperty, results: &Results| {
            !results.is_decided || property.stays && results.met_at.is_some()
        };
        for (property, results) in self.each_mut().filter(|(property, results)| is_open(property, results)) {
            let Some(bound) = property.within else { continue };
            results.evaluated = 1;
            if healed.is_some_and(|nodes| property.denial(nodes).is_none()) {
                results.met_at.get_or_insert(since_heal);
                results.is_decided = !property.stays || since_heal >= bound.saturating_mul(2);
            } else if results.met_at.take().is_some() {
                results.ceased_at = Some(since_heal);
                results.is_decided = since_heal >= bound;
                has_ceased |= results.is_decided;
            }
        }
        has_ceased
    }

    /// Whether a property holds, and must still show that it stays so.
    pub(crate) fn is_watching(&self) -> bool {
        self.results.iter().any(|results| results.met_at.is_some() && !results.is_decided)
    }

    pub(crate) fn demands_stability(&self) -> bool {
        self.properties.iter().any(|property| property.stays)
    }

    pub(crate) fn demands_progress(&self) -> bool {
        self.demands().next().is_some()
    }

    pub(crate) fn met(&self) -> bool {
        self.demands().all(|(_, _, results)| results.met_at.is_some() && results.is_decided)
    }

    pub(crate) fn bounds(&self, bounds: &mut Vec<Duration>) {
        bounds.extend(self.demands().map(|(_, bound, _)| bound));
        bounds.extend(
            self.demands().filter(|(property, ..)| property.stays).map(|(_, bound, _)| bound.saturating_mul(2)),
        );
    }

    pub(crate) fn overdue(
        &self,
        healed: Option<&[Running<'_>]>,
        since_heal: Duration,
        found: &mut Vec<BrokenProperty>,
    ) {
        let unmet = self.demands().filter(|(_, bound, results)| since_heal >= *bound && results.met_at.is_none());
        found.extend(unmet.map(|(property, bound, results)| {
            healed
                .and_then(|nodes| Some(property.broken(nodes, &property.denial(nodes)?, results.ceased_at)))
                .unwrap_or_else(|| {
                    let missing = "the healed nodes did not all run".to_owned();
                    BrokenProperty::without_witness(property.name, Claim::Overdue { missing, bound })
                })
        }));
    }

    pub(crate) fn recoveries(&self, recoveries: &mut Vec<Recovery>) {
        recoveries.extend(self.demands().filter_map(|(property, bound, results)| {
            Some(Recovery { property: property.name, took: results.met_at?.min(bound), bound })
        }));
    }

    pub(crate) fn properties(&self, properties: &mut Vec<Evaluated>) {
        properties.extend(self.each().map(|(property, results)| Evaluated {
            property: property.name,
            liveness: property.within.is_some(),
            times: results.evaluated,
            extent: Extent::default(),
        }));
    }

    /// Returns the liveness properties, each with its bound and its results.
    fn demands(&self) -> impl Iterator<Item = (&NodeProperty, Duration, &Results)> {
        self.each().filter_map(|(property, results)| Some((property, property.within?, results)))
    }

    fn each(&self) -> impl Iterator<Item = (&NodeProperty, &Results)> {
        self.properties.iter().zip(&self.results)
    }

    fn each_mut(&mut self) -> impl Iterator<Item = (&NodeProperty, &mut Results)> {
        self.properties.iter().zip(&mut self.results)
    }
}
