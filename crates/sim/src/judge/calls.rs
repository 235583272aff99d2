//! The properties of callers.
//!
//! The protocol of an actor has no operations. So calls pass through the engine without their types, and have checks
//! of their own, which restore the types.

use std::any::{Any, TypeId};
use std::collections::BTreeMap;
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::marker::PhantomData;
use std::ops::RangeInclusive;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::time::Duration;

use super::boxed::BoxedChecks;
use super::check::{Checker, Extent, Judgement, Liveness, Observed};
use super::property::{Checks, Property};
use crate::case::model::Case;
use crate::event::{Event, PlanEvent, ProcessEvent};
use crate::judge::caveats::Caveats;
use crate::vocabulary::{NoFact, NodeId, Plain, Protocol, Time, content_hash};

/// The protocol of the calls of all callers.
pub struct AnyCalls;

impl Protocol for AnyCalls {
    type Message = Plain<()>;
    type Fact = NoFact;
    type Operation = AnyValue;
    type Reply = AnyValue;
}

/// An operation or a reply of any protocol.
#[derive(Clone)]
pub struct AnyValue {
    /// Two protocols can share a type of reply.
    protocol: TypeId,
    hash: u64,
    is_answer: bool,
    /// A `World` must stay `UnwindSafe`, and nothing changes the value.
    value: Arc<AssertUnwindSafe<Box<dyn Value>>>,
}

trait Value: Any + Debug + Send + Sync {}

impl<T: Any + Debug + Send + Sync> Value for T {}

impl AnyValue {
    pub(crate) fn new<P: Protocol>(value: impl Any + Debug + Hash + Send + Sync, is_answer: bool) -> AnyValue {
        let hash = content_hash(&value);
        AnyValue { protocol: TypeId::of::<P>(), hash, is_answer, value: Arc::new(AssertUnwindSafe(Box::new(value))) }
    }

    pub(crate) fn get<P: Protocol, T: Any>(&self) -> Option<&T> {
        let value: &dyn Any = &*self.value.0;
        value.downcast_ref().filter(|_| self.protocol == TypeId::of::<P>())
    }
}

impl Debug for AnyValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.value.0.fmt(f)
    }
}

impl Hash for AnyValue {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.hash.hash(state);
    }
}

/// The properties of the callers of a scenario. The context has the original, and each world a copy.
#[derive(Default)]
pub struct CallChecks(AssertUnwindSafe<Vec<BoxedChecks<AnyCalls>>>);

impl CallChecks {
    /// Adds properties of all calls.
    pub fn add(&mut self, checks: impl Checks<AnyCalls>) {
        self.0.push(BoxedChecks::new(checks));
    }

    /// Adds a checker of the calls of one protocol.
    pub fn add_checker<P: Protocol>(&mut self, name: &'static str, checker: impl Checker<P>) {
        self.add(Property::new(name, Typed(checker, PhantomData)));
    }

    /// Returns the properties.
    pub fn iter(&self) -> impl Iterator<Item = &BoxedChecks<AnyCalls>> {
        self.0.iter()
    }

    pub(crate) fn iter_mut(&mut self) -> impl Iterator<Item = &mut BoxedChecks<AnyCalls>> {
        self.0.iter_mut()
    }
}

impl Clone for CallChecks {
    fn clone(&self) -> CallChecks {
        CallChecks(AssertUnwindSafe(self.0.clone()))
    }
}

/// Shows a checker the calls of its protocol.
struct Typed<P, C>(C, PhantomData<fn() -> P>);

impl<P, C: Clone> Clone for Typed<P, C> {
    fn clone(&self) -> Self {
        Typed(self.0.clone(), PhantomData)
    }
}

#[deny(clippy::missing_trait_methods)]
impl<P: Protocol, C: Checker<P>> Checker<AnyCalls> for Typed<P, C> {
    fn begin(&mut self, case: &Case) {
        self.0.begin(case);
    }

    fn observe(&mut self, observed: &Observed<'_, AnyCalls>) -> Judgement {
        let what = match observed.what {
            Event::Invoked { id, operation } if let Some(operation) = operation.get::<P, _>() => {
                Event::Invoked { id: *id, operation }
            }
            Event::Responded { id, reply } if let Some(reply) = reply.get::<P, _>() => {
                Event::Responded { id: *id, reply }
            }
            Event::Process(event) => Event::Process(event.clone()),
            Event::Plan(event) => Event::Plan(event.clone()),
            _ => return Judgement::Irrelevant,
        };
        self.0.observe(&Observed::new(observed.time, observed.event, observed.node, observed.incarnation, &what))
    }

    fn patience(&self) -> Duration {
        self.0.patience()
    }

    fn extent(&self) -> Extent {
        self.0.extent()
    }

    fn add_counts(&self, counts: &mut BTreeMap<&'static str, u64>) {
        self.0.add_counts(counts);
    }

    fn add_caveats(&self, caveats: &mut Caveats) {
        self.0.add_caveats(caveats);
    }
}

/// After the heal, each caller ends its open call, and gets answers to some new ones.
#[derive(Clone)]
pub struct FinalCalls {
    count: u32,
    /// The numbers of the clients that are callers.
    numbers: Vec<RangeInclusive<u16>>,
    is_healed: bool,
    callers: BTreeMap<NodeId, Progress>,
}

#[derive(Clone, Default)]
struct Progress {
    open: Option<(AnyValue, Time)>,
    /// Whether its last call began after the heal.
    is_final: bool,
    final_answers: u32,
}

impl FinalCalls {
    /// Demands `count` answers for the clients with these numbers.
    pub fn new(count: u32, numbers: Vec<RangeInclusive<u16>>) -> FinalCalls {
        FinalCalls { count, numbers, is_healed: false, callers: BTreeMap::new() }
    }

    fn unfinished(&self) -> impl Iterator<Item = (&NodeId, &Progress)> {
        self.callers.iter().filter(|(_, caller)| caller.open.is_some() || caller.final_answers < self.count)
    }
}

impl Liveness<AnyCalls> for FinalCalls {
    fn begin(&mut self, case: &Case) {
        let ids = case.workload.clients.iter().map(|client| client.id);
        let callers = ids.filter(|id| self.numbers.iter().any(|numbers| numbers.contains(&id.number())));
        self.callers.extend(callers.map(|id| (id, Progress::default())));
    }

    fn observe(&mut self, observed: &Observed<'_, AnyCalls>) {
        match (observed.what, self.callers.get_mut(&observed.node)) {
            (Event::Plan(PlanEvent::Healed { .. }), _) => self.is_healed = true,
            (Event::Invoked { operation, .. }, Some(caller)) => {
                caller.open = Some(((*operation).clone(), observed.time));
                caller.is_final = self.is_healed;
            }
            (Event::Responded { reply, .. }, Some(caller)) => {
                caller.open = None;
                caller.final_answers += u32::from(caller.is_final && reply.is_answer);
            }
            (Event::Process(ProcessEvent::Died(_)), Some(caller)) => caller.open = None,
            _ => {}
        }
    }

    fn met(&self) -> bool {
        self.unfinished().next().is_none()
    }

    fn missing(&self) -> String {
        let describe = |(id, caller): (&NodeId, &Progress)| match &caller.open {
            Some((operation, since)) if !caller.is_final => format!("{id} got no reply to `{operation:?}` of {since}"),
            _ => format!("{id} got {} of {} answers to its final calls", caller.final_answers, self.count),
        };
        self.unfinished().map(describe).collect::<Vec<_>>().join(", ")
    }
}
