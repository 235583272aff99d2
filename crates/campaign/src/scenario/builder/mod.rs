//! The scenario builder.

mod clients;
mod protocol;

use std::fmt::Debug;
use std::ops::RangeInclusive;
use std::panic::AssertUnwindSafe;
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use oracle::bank::{Balanced, Bank, Banking};
use oracle::isolation::{Isolation, Level, Transactional};
use sim::knobs::DELAYED_APPENDS;
use sim::{
    BoxedChecks, BoxedSurvival, CRASH_MODEL, Case, Checker, Checks, CrashModel, EachFact, Evaluated, FaultKind, Faults,
    Idle, Knob, Limits, Liveness, LivenessProperty, MessageOf, NodeProperty, Payload, Plans, Process, Property,
    Protocol, RunContext, Spec, Statement, StaticMajority, Survival, System, Types, VERSIONS_BEHIND, Versions,
    has_crash_models,
};

use self::protocol::{Method, ProtocolTest};
use super::expectations::{CoverageGoal, Exemption, Expectations};
use super::{Run, Scenario, TestBudget, named};
use crate::environment::DEFAULT_SEEDS;
use crate::health_check::HealthCheck;
use crate::search::RandomSeeds;

/// Builds a [`Scenario`]; [`scenario`] creates it. The types are nodes `N`, clients `C`, checks `K` and survival budget
/// `V`.
pub struct Builder<N, C, K, V = StaticMajority>
where
    (N, C, K, V): Types,
{
    system: System<(N, C, K, V)>,
    about: &'static str,
    expected: Expectations,
    keep_going: bool,
    budget: TestBudget,
    closures: Vec<NodeProperty>,
    room: Room,
    test: ProtocolTest,
}

type FactOf<N> = <<N as Process>::Protocol as Protocol>::Fact;

/// The room for clients to work, and the versions of the nodes. It reaches the `Spec` last, so that the order of the builder's methods does not matter.
struct Room {
    has_bursts: bool,
    versions: Vec<Versions>,
    finish_within: Duration,
    /// The longest [patience](Checker::patience) of a checker.
    patience: Duration,
}

/// Most clusters elect a leader within a second, and then answer hundreds of operations in each.
const FINISH_WITHIN: Duration = Duration::from_secs(10);

/// Starts a scenario with nodes of type `N`. By default it has 3 to 5 nodes, no clients, and the default fault kinds.
/// `sim-seeds/NAME` contains its stored cases.
pub fn scenario<N: Process>(name: &str) -> Builder<N, Idle<N::Protocol>, ()> {
    let spec = Spec { clients: 0..=0, channels: MessageOf::<N>::CHANNELS, ..Spec::new(name) };
    let system = System { spec, checks: (), survival: StaticMajority };
    let room = Room { has_bursts: false, versions: Vec::new(), finish_within: FINISH_WITHIN, patience: Duration::ZERO };
    Builder {
        system,
        about: "",
        expected: Expectations::default(),
        keep_going: false,
        budget: TestBudget { seeds: DEFAULT_SEEDS, time: None },
        closures: Vec::new(),
        room,
        test: ProtocolTest::default(),
    }
}

/// The result of [`boxed`].
pub type BoxedBuilder<N, C> =
    Builder<N, C, BoxedChecks<<N as Process>::Protocol>, BoxedSurvival<<N as Process>::Protocol>>;

/// Hides the types of the checks and the budget. So all scenarios with these processes share one copy of the engine.
pub fn boxed<N, C, K, V>(builder: Builder<N, C, K, V>) -> BoxedBuilder<N, C>
where
    N: Process,
    C: Process<Protocol = N::Protocol>,
    K: Checks<N::Protocol>,
    V: Survival<N::Protocol>,
{
    builder.with(|checks, survival| (BoxedChecks::new(checks), BoxedSurvival::new(survival)))
}

/// Sets the number of fresh seeds of `check()` without `SIM_SEEDS`. A missing goal still adds more.
pub fn default_seeds<N, C, K, V>(builder: Builder<N, C, K, V>, default_seeds: u64) -> Builder<N, C, K, V>
where
    (N, C, K, V): Types,
{
    Builder { budget: TestBudget { seeds: default_seeds, ..builder.budget }, ..builder }
}

/// Sets the harness's own `arrange`, whose items are random faults like any other. That of the user replaces it.
pub fn default_arrange<N, C, K, V>(mut builder: Builder<N, C, K, V>, arrange: fn(&mut Case)) -> Builder<N, C, K, V>
where
    (N, C, K, V): Types,
{
    if !builder.test.has(Method::Arrange) {
        builder.system.spec.arrange = Some(arrange);
    }
    builder
}

impl<N, C, K, V> Builder<N, C, K, V>
where
    N: Process,
    C: Process<Protocol = N::Protocol>,
    K: Checks<N::Protocol>,
    V: Survival<N::Protocol>,
{
    /// Describes the scenario in one sentence.
    #[must_use]
    pub fn about(self, about: &'static str) -> Self {
        Builder { about, ..self }
    }

    /// Sets the number of nodes. Each seed selects one from the range.
    #[must_use]
    pub fn nodes(self, count: RangeInclusive<u16>) -> Self {
        self.specified(|spec| spec.nodes = count)
    }

    /// Sets the number of operations per client, 1 to 1000 by default. With a wide range, some clients are busy to
    /// the end, and others leave the system idle.
    #[must_use]
    pub fn operations(self, count: RangeInclusive<u32>) -> Self {
        self.specified(|spec| spec.operations = count).called(Method::Operations)
    }

    /// Sets the virtual duration of the safety phase, during which faults strike.
    ///
    /// To add a safety *property*, use [`checker`](Self::checker). [`time`](Self::time) limits the real time of a test.
    #[must_use]
    pub fn safety(self, time: RangeInclusive<Duration>) -> Self {
        self.specified(|spec| spec.safety = time).called(Method::Safety)
    }

    /// Sets the virtual time after the heal in which clients may finish their work, 10 s by default, beyond the
    /// [patience](Checker::patience) of the checkers. The run ends earlier if they
    /// [have finished](sim::Io::set_finished). A client that still gets responses has only more work than time. One that
    /// neither ends nor gets a response for at least another minute violates `recovery`, unless a node or a link is still down.
    #[must_use]
    pub fn finish_within(self, bound: Duration) -> Self {
        let builder = Builder { room: Room { finish_within: bound, ..self.room }, ..self };
        if bound.is_zero() { builder } else { builder.called(Method::FinishWithin) }
    }

    /// Sets whether the planned faults of most seeds come in bursts, with calm times in between. Clients that give up on an operation
    /// need these, or they spend their operations on outages. Hosted programs have bursts by default.
    #[must_use]
    pub fn bursts(self, has_bursts: bool) -> Self {
        let builder = Builder { room: Room { has_bursts, ..self.room }, ..self };
        if has_bursts { builder.called(Method::Bursts) } else { builder }
    }

    /// Sets the styles of the plans. It must follow [`faults`](Self::faults).
    #[doc(hidden)] // Only hosted programs have styles.
    #[must_use]
    pub fn plans(self, plans: Plans) -> Self {
        self.specified(|spec| spec.faults = spec.faults.clone().with_plans(plans))
    }

    /// Lets seeds upgrade these groups of nodes.
    #[doc(hidden)] // Only hosted programs have versions.
    #[must_use]
    pub fn versions(self, versions: Vec<Versions>) -> Self {
        let newest = versions.iter().map(Versions::newest).max();
        let builder = Builder { room: Room { versions, ..self.room }, ..self };
        newest.into_iter().fold(builder, |builder, newest| builder.default_knob(VERSIONS_BEHIND, 0..=newest))
    }

    /// Sets the message latency without faults.
    #[must_use]
    pub fn latency(self, latency: RangeInclusive<Duration>) -> Self {
        self.specified(|spec| spec.latency = latency)
    }

    /// Adds a knob of the system, with uniformly distributed values. Processes read it with
    /// [`Io::knob`](sim::Io::knob). It replaces an earlier knob with the same name. So `0..=0` turns a
    /// [choice](sim::CHOICE_PREFIX) off in fresh seeds.
    #[must_use]
    pub fn knob(self, name: &str, values: RangeInclusive<u64>) -> Self {
        self.with_knob(Knob::linear(name, values))
    }

    /// Adds a knob for a range of several orders of magnitude. Each octave is equally likely.
    #[must_use]
    pub fn knob_octaves(self, name: &str, values: RangeInclusive<u64>) -> Self {
        self.with_knob(Knob::octaves(name, values))
    }

    /// Adds a [knob](Self::knob), unless the scenario already has one with this name.
    #[must_use]
    pub fn default_knob(self, name: &str, values: RangeInclusive<u64>) -> Self {
        if self.system.spec.knobs.iter().any(|known| known.name == name) { self } else { self.knob(name, values) }
    }

    /// Sets the states that a crash can leave on a disk, in fresh seeds. A stored case keeps its own model.
    #[must_use]
    pub fn crash_model(self, model: CrashModel) -> Self {
        self.knob(CRASH_MODEL, model.to_knob()..=model.to_knob())
    }

    /// Sets whether the scenario [runs executables](Spec::has_executables).
    pub fn with_executables(self, has_executables: bool) -> Self {
        self.specified(|spec| spec.has_executables = has_executables)
    }

    fn with_knob(self, knob: Knob) -> Self {
        self.specified(|spec| match spec.knobs.iter_mut().find(|known| known.name == knob.name) {
            Some(known) => *known = knob,
            None => spec.knobs.push(knob),
        })
    }

    /// Sets the class of each fault kind: tolerated, detected or excluded. This replaces the effect of an earlier
    /// [`without`](Self::without).
    #[must_use]
    pub fn faults(self, faults: Faults) -> Self {
        self.specified(|spec| spec.faults = faults).called(Method::Faults)
    }

    /// Excludes one fault kind, so no seed uses it.
    #[must_use]
    pub fn without(self, kind: FaultKind) -> Self {
        self.specified(|spec| spec.faults = spec.faults.clone().without(kind)).called(Method::Without(kind))
    }

    /// Excludes each fault that ends a process: `crash`, `power_loss`, `stop` and `wipe`. This suits a system without durable state.
    #[must_use]
    pub fn without_restarts(self) -> Self {
        self.specified(|spec| spec.faults = spec.faults.clone().without_restarts())
            .called(Method::Without(FaultKind::Crash))
    }

    /// Adds facts that can trigger faults, as in "crash the node that is `elected`".
    #[must_use]
    pub fn triggers(self, labels: &[&'static str]) -> Self {
        self.specified(|spec| spec.triggers.extend(labels))
    }

    /// Sets a function that edits the case of each seed; see [`Spec::arrange`](sim::Spec::arrange). To test one fixed story,
    /// write a [`script`](Self::script).
    #[must_use]
    pub fn arrange(self, arrange: fn(&mut Case)) -> Self {
        self.specified(|spec| spec.arrange = Some(arrange)).called(Method::Arrange)
    }

    /// Sets the limits that end a run without progress.
    #[must_use]
    pub fn limits(self, limits: Limits) -> Self {
        self.specified(|spec| spec.limits = limits)
    }

    /// Adds coverage goals: facts, or labels of [`Io::reached`](sim::Io::reached), that must occur at least
    /// once in 1000 seeds. [`check`](Scenario::check) runs that many if it has to.
    #[must_use]
    pub fn goals(self, labels: &[&'static str]) -> Self {
        self.expecting(|expected| expected.goals.extend(labels.iter().copied().map(CoverageGoal::from)))
    }

    /// Adds a coverage goal for a rare event. `needs_seeds` should be 20 divided by the rate of the event. With 1000 it is
    /// an ordinary [goal](Self::goals).
    #[must_use]
    pub fn rare_goal(self, label: &'static str, needs_seeds: u64) -> Self {
        self.expecting(|expected| expected.goals.push(CoverageGoal { label, needs_seeds }))
    }

    /// Documents a coverage goal that cannot be reached, such as `fault:pause`. Reaching it makes the exemption
    /// outdated, and the check fails.
    #[must_use]
    pub fn exempt(self, label: &'static str, reason: &'static str) -> Self {
        self.expecting(|expected| expected.exempt.push(Exemption { label, reason }))
    }

    /// Accepts the findings of a health check.
    #[must_use]
    pub fn allow(self, check: HealthCheck) -> Self {
        self.expecting(|expected| expected.allow.push(check))
    }

    /// Sets the signature of an expected failure, for a system with a deliberate bug.
    #[must_use]
    pub fn must_fail(self, signature: impl Into<Option<&'static str>>) -> Self {
        self.expecting(|expected| expected.must_fail = signature.into())
    }

    /// Sets whether the stored cases and the seeds go on after a failure, so that a frequent bug does not hide a rare one.
    /// [`check`](Scenario::check) then reports each signature once, and `fuzz` acts as with `--keep-going`. A scenario that
    /// [must fail](Self::must_fail) still ends with its first failure.
    #[must_use]
    pub fn keep_going(self, keep_going: bool) -> Self {
        Builder { keep_going, ..self }
    }

    /// Lets [`check`](Scenario::check) run fresh seeds for this real time, in place of a fixed number. The first seed always runs, and
    /// the last one finishes. Stored cases and shrinking take further time. `SIM_SEEDS` replaces this budget.
    #[must_use]
    pub fn time(self, time: Duration) -> Self {
        Builder { budget: TestBudget { time: Some(time), ..self.budget }, ..self }
    }

    /// Adds a safety property over the states of the nodes. The closure gets the nodes that are up, in the order of their ids, after
    /// each call to one of them, once all have booted. It returns whether the property holds, and may also `assert!`.
    ///
    /// To find the evidence of a failure, the engine calls it again with fewer nodes. A crash erases a state, so a promise that must
    /// outlast crashes needs [`each_fact`](Self::each_fact).
    #[must_use]
    pub fn always(mut self, name: &'static str, holds: impl Fn(&[&N]) -> bool + Send + Sync + 'static) -> Self
    where
        N: Debug,
    {
        self.closures.push(NodeProperty::new(name, None, holds));
        self.show_states()
    }

    /// Adds a [liveness property](Self::liveness) over the states of the nodes. The closure must hold at some moment within `bound` of
    /// virtual time after the heal.
    ///
    /// The heal of such a scenario repairs all nodes, and not only a majority. The closure gets each one that is able to run.
    #[must_use]
    pub fn eventually(
        mut self,
        name: &'static str,
        bound: Duration,
        holds: impl Fn(&[&N]) -> bool + Send + Sync + 'static,
    ) -> Self
    where
        N: Debug,
    {
        self.closures.push(NodeProperty::new(name, Some(bound), holds));
        self.show_states()
    }

    /// Like [`eventually`](Self::eventually), and it stays so: the closure must hold at `bound` after the heal, and after each call
    /// from then on. Before that it may come and go. The run lasts for at least twice `bound` after the heal.
    #[must_use]
    pub fn eventually_always(
        mut self,
        name: &'static str,
        bound: Duration,
        holds: impl Fn(&[&N]) -> bool + Send + Sync + 'static,
    ) -> Self
    where
        N: Debug,
    {
        self.closures.push(NodeProperty::new(name, Some(bound), holds).staying());
        self.show_states()
    }

    /// Adds a safety property over the facts so far. The closure gets each new fact, and all earlier ones of all processes, the oldest
    /// first. It returns whether the property holds, and may also `assert!`.
    ///
    /// To find the evidence of a failure, the engine calls it again with fewer earlier facts. A scan for each fact takes quadratic time,
    /// so a run with tens of thousands of facts needs a [`checker`](Self::checker).
    #[must_use]
    pub fn each_fact(
        self,
        name: &'static str,
        holds: impl Fn(&Statement<FactOf<N>>, &[Statement<FactOf<N>>]) -> bool + Send + Sync + 'static,
    ) -> Builder<N, C, impl Checks<N::Protocol>, V>
    where
        FactOf<N>: Sync,
    {
        self.checker(name, EachFact::new(holds))
    }

    /// Adds a safety property. The signature of its violation is `family::name`.
    ///
    /// [`checks`](Self::checks) adds a set of properties, and [`call_checker`](Self::call_checker) one for the calls of actors.
    /// [`check`](Self::check) runs the test.
    #[must_use]
    pub fn checker<H: Checker<N::Protocol>>(
        self,
        name: &'static str,
        checker: H,
    ) -> Builder<N, C, (K, Property<H>), V> {
        self.granting(checker.patience()).checks(Property::new(name, checker))
    }

    /// Demands this level of [isolation](oracle::isolation) for the transactions of the clients. The property is `isolation`.
    #[must_use]
    pub fn isolation(self, level: Level) -> Builder<N, C, (K, Property<Isolation>), V>
    where
        N::Protocol: Transactional,
    {
        self.checker("isolation", Isolation::new(level))
    }

    /// Demands that each read of a [bank](oracle::bank) shows its total, and no negative balance. The property is `bank`.
    #[must_use]
    pub fn bank(self, bank: Bank) -> Builder<N, C, (K, Property<Balanced>), V>
    where
        N::Protocol: Banking,
    {
        self.checker("bank", Balanced::new(bank))
    }

    /// Adds a liveness property: progress demanded within `bound` of virtual time after the heal.
    ///
    /// The healed nodes must make this progress. By default they are any majority, and the others may stay down. If the
    /// system needs a certain node, set a [`survival`](Self::survival) whose core contains it.
    #[must_use]
    pub fn liveness<L: Liveness<N::Protocol>>(
        self,
        name: &'static str,
        bound: Duration,
        liveness: L,
    ) -> Builder<N, C, (K, LivenessProperty<L>), V> {
        self.checks(LivenessProperty::new(name, bound, liveness))
    }

    /// Adds several properties at once, such as those of a protocol family.
    ///
    /// [`checker`](Self::checker) adds a single one. [`check`](Self::check) runs the test.
    #[must_use]
    pub fn checks<L: Checks<N::Protocol>>(self, more: L) -> Builder<N, C, (K, L), V> {
        self.with(|checks, survival| ((checks, more), survival))
    }

    /// Ignores violations of one property, so that a known bug does not end every run. `name` is a signature, or its
    /// second half: `raft::log_matching` or `log_matching`.
    ///
    /// The other properties are checked as before. A run without a violation keeps its digest.
    #[must_use]
    pub fn ignore_property(self, name: &str) -> Self {
        self.specified(|spec| spec.ignored_properties.extend([name.to_owned()]))
    }

    /// Sets the survival budget: the faults that the system must survive. By default a majority of the nodes stays
    /// up. In a system of one or two nodes, one at a time goes down.
    #[must_use]
    pub fn survival<W: Survival<N::Protocol>>(self, survival: W) -> Builder<N, C, K, W> {
        self.with(|checks, _| (checks, survival))
    }

    /// Returns the finished scenario, for example for a registry.
    ///
    /// # Panics
    /// Panics if an [ignored property](Self::ignore_property) does not exist.
    #[track_caller]
    pub fn build(self) -> Scenario {
        let builder =
            if has_crash_models(&self.system.spec) { self.default_knob(DELAYED_APPENDS, 1..=1) } else { self };
        let Builder { mut system, about, expected, keep_going, budget, closures, room, test } = builder;
        test.apply_defaults(&mut system.spec);
        room.apply(&mut system.spec);
        system.spec.faults = system.spec.faults.with_sequential_nodes(N::IS_SEQUENTIAL);
        let mut context = RunContext::default();
        let ignored_settings = test.ignored(&system.spec);
        let (further, script) = test.install(&mut system.spec, &mut context);
        let signatures = signatures(system.spec.family(), &system.properties(), &closures, further);
        context.node_properties = Arc::new(AssertUnwindSafe(closures));
        let known = signatures.iter().cloned().collect();
        system.spec.ignored_properties = match named(&system.spec.ignored_properties, &known, &[system.spec.family()]) {
            Ok(ignored) => ignored,
            // Not in a closure: the panic would report its location in place of the caller's.
            Err(problem) => panic!("scenario `{}`: {problem}", system.spec.name),
        };
        let spec = system.spec.clone();
        let run: Box<Run> =
            Box::new(move |context, case, options, show| system.run_in(context, script.as_ref(), case, options, show));
        Scenario {
            confirmations: LazyLock::default(),
            about,
            expected,
            keep_going,
            budget,
            spec,
            signatures,
            ignored_settings,
            context,
            search: Box::new(RandomSeeds),
            real_inputs: None,
            command: None,
            other_commands: None,
            notes: Vec::new(),
            baseline_memo: None,
            variant_events: None,
            run,
            measure: None,
            accept: None,
            known_findings: Default::default(),
            refusal: None,
        }
    }

    fn specified(mut self, change: impl FnOnce(&mut Spec)) -> Self {
        change(&mut self.system.spec);
        self
    }

    fn granting(mut self, patience: Duration) -> Self {
        self.room.patience = patience.max(self.room.patience);
        self
    }

    fn expecting(mut self, change: impl FnOnce(&mut Expectations)) -> Self {
        change(&mut self.expected);
        self
    }

    fn with<D, L, W>(self, change: impl FnOnce(K, V) -> (L, W)) -> Builder<N, D, L, W>
    where
        D: Process<Protocol = N::Protocol>,
        L: Checks<N::Protocol>,
        W: Survival<N::Protocol>,
    {
        let Builder {
            system: System { spec, checks, survival },
            about,
            expected,
            keep_going,
            budget,
            closures,
            room,
            test,
        } = self;
        let (checks, survival) = change(checks, survival);
        Builder { system: System { spec, checks, survival }, about, expected, keep_going, budget, closures, room, test }
    }
}

fn signatures(
    family: &str,
    checked: &[Evaluated],
    closures: &[NodeProperty],
    further: Vec<&'static str>,
) -> Vec<String> {
    let names = checked.iter().map(|checked| checked.property).chain(closures.iter().map(|closure| closure.name));
    let mut names: Vec<&str> = names.collect();
    for name in further {
        if !names.contains(&name) {
            names.push(name);
        }
    }
    names.into_iter().map(|name| format!("{family}::{name}")).collect()
}

impl Room {
    fn apply(self, spec: &mut Spec) {
        spec.faults = spec.faults.clone().with_bursts(self.has_bursts).with_versions(self.versions);
        if *spec.clients.end() > 0 {
            spec.knobs.push(Knob::finish_within(self.finish_within.saturating_add(self.patience)));
        }
    }
}
