//! The clients of a scenario: their kinds, and the properties of callers.

use std::any::{TypeId, type_name};
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use sim::protocol::{CallChecks, Calling, Either, FinalCalls};
use sim::{Caller, Checker, Checks, Evaluated, LivenessProperty, PlainProtocol, Process, RunContext, Spec, Survival};

use super::Builder;

/// Only a read after the faults shows a write that the last crash has lost. The ready workload of a map has three keys.
const DEFAULT_FINAL_CALLS: u32 = 3;

/// What a test has said about its clients.
#[derive(Default)]
pub(super) struct Clients {
    kinds: Vec<Kind>,
    /// The kinds that a later call of `clients` has removed.
    replaced: Vec<&'static str>,
    checks: CallChecks,
    /// The types of calls that have a checker.
    judged: Vec<TypeId>,
    final_calls: Option<(u32, Duration)>,
}

struct Kind {
    name: &'static str,
    count: RangeInclusive<u16>,
    /// The type of all clients up to this kind.
    process: TypeId,
    /// The type of its calls, if it is a caller.
    calls: Option<TypeId>,
}

impl<N, C, K, V> Builder<N, C, K, V>
where
    N: Process,
    C: Process<Protocol = N::Protocol>,
    K: Checks<N::Protocol>,
    V: Survival<N::Protocol>,
{
    /// Sets the type and number of clients, in place of all earlier ones. [`add_clients`](Self::add_clients) keeps these.
    #[must_use]
    pub fn clients<D: Process<Protocol = N::Protocol>>(mut self, count: RangeInclusive<u16>) -> Builder<N, D, K, V> {
        let Clients { kinds, replaced, .. } = &mut self.test.clients;
        replaced.extend(kinds.drain(..).filter(|kind| kind.process != TypeId::of::<D>()).map(|kind| kind.name));
        self.specified(|spec| spec.clients = 0..=0).with_kind(type_name::<D>(), count, None)
    }

    /// Adds clients of a further type. Each type owns as many ids as its range allows, in the order of these calls.
    #[must_use]
    pub fn add_clients<D: Process<Protocol = N::Protocol>>(
        self,
        count: RangeInclusive<u16>,
    ) -> Builder<N, impl Process<Protocol = N::Protocol>, K, V> {
        self.with_kind::<Either<C, D>>(type_name::<D>(), count, None)
    }

    /// [Adds](Self::add_clients) actors that are clients with operations. They make calls until the heal, and three
    /// [final calls](Self::final_calls) after it. A [`call_checker`](Self::call_checker) judges them.
    #[must_use]
    pub fn add_callers<D: Caller>(
        self,
        count: RangeInclusive<u16>,
    ) -> Builder<N, impl Process<Protocol = N::Protocol>, K, V>
    where
        N: Process<Protocol = PlainProtocol<D::Message, D::Fact>>,
    {
        self.with_kind::<Either<C, Calling<D>>>(type_name::<D>(), count, Some(TypeId::of::<D::Calls>()))
    }

    /// Adds a safety property over the history of the callers `D`, and of all others with the same [`Calls`](Caller::Calls).
    ///
    /// It sees no facts. A [`checker`](Self::checker) sees the facts, but not these calls.
    #[must_use]
    pub fn call_checker<D: Caller>(mut self, name: &'static str, checker: impl Checker<D::Calls>) -> Self {
        let patience = checker.patience();
        self.test.clients.checks.add_checker(name, checker);
        self.test.clients.judged.push(TypeId::of::<D::Calls>());
        self.granting(patience)
    }

    /// Lets each [caller](Self::add_callers) make calls after the heal, such as final reads, until it has `count` answers. It must get
    /// them within `bound` of the heal: this is the [liveness property](Self::liveness) `final_calls`.
    ///
    /// By default a caller tries to get three answers, without this property. In a [script](Self::script) it makes no final calls.
    #[must_use]
    pub fn final_calls(mut self, count: u32, bound: Duration) -> Self {
        self.test.clients.final_calls = Some((count, bound));
        self
    }

    fn with_kind<All: Process<Protocol = N::Protocol>>(
        mut self,
        name: &'static str,
        count: RangeInclusive<u16>,
        calls: Option<TypeId>,
    ) -> Builder<N, All, K, V> {
        let all = &mut self.system.spec.clients;
        *all = all.start().saturating_add(*count.start())..=all.end().saturating_add(*count.end());
        self.test.clients.kinds.push(Kind { name, count, process: TypeId::of::<All>(), calls });
        self.with(|checks, survival| (checks, survival))
    }
}

impl Clients {
    pub(super) fn counts(&self) -> Vec<RangeInclusive<u16>> {
        self.kinds.iter().map(|kind| kind.count.clone()).collect()
    }

    /// Returns a sentence for each setting without effect.
    pub(super) fn ignored(&self) -> Vec<String> {
        let replaced = |name| format!("`clients` has replaced the clients `{name}`; `add_clients` keeps both kinds");
        let mut ignored: Vec<String> = self.replaced.iter().map(replaced).collect();
        let unjudged = self.kinds.iter().filter(|kind| kind.calls.is_some_and(|calls| !self.judged.contains(&calls)));
        ignored.extend(unjudged.map(|kind| format!("no `call_checker` judges the calls of `{}`", kind.name)));
        if self.judged.iter().any(|calls| self.kinds.iter().all(|kind| kind.calls != Some(*calls))) {
            ignored.push("`call_checker` has no effect without `add_callers` for its type".into());
        }
        if self.final_calls.is_some() && self.kinds.iter().all(|kind| kind.calls.is_none()) {
            ignored.push("`final_calls` has no effect without `add_callers`".into());
        }
        ignored
    }

    /// Adds what runs need to the context, and returns the properties of the callers.
    pub(super) fn install(mut self, spec: &Spec, context: &mut RunContext) -> Vec<Evaluated> {
        let kinds = || self.kinds.iter().zip(spec.client_numbers().map(|(_, numbers)| numbers));
        context.first_clients = kinds().map(|(kind, numbers)| (kind.process, *numbers.start())).collect();
        if let Some((count, bound)) = self.final_calls {
            let callers = kinds().filter(|(kind, _)| kind.calls.is_some()).map(|(_, numbers)| numbers);
            self.checks.add(LivenessProperty::new("final_calls", bound, FinalCalls::new(count, callers.collect())));
            context.final_calls = count;
        } else if !spec.is_scripted {
            context.final_calls = DEFAULT_FINAL_CALLS;
        }
        let mut properties = Vec::new();
        self.checks.iter().for_each(|checks| checks.properties(&mut properties));
        context.call_checks = Arc::new(self.checks);
        properties
    }
}
