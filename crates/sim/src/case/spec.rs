//! The specification of a scenario: the ranges for expanding a seed, and the class of each fault kind.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::time::Duration;

use crate::case::knobs::{CRASH_MODEL, FINISH_NS, INSTRUMENTED, THREAD_SCHEDULE};
use crate::case::model::Case;
use crate::case::operator::Operator;
use crate::case::parts::{FaultKind, Harm};
use crate::case::size::{PROCESSES_MAX, too_long, too_many, too_many_nanos};
use crate::case::style::Plans;
use crate::case::upgrades::{self, Versions};
use crate::vocabulary::{Channel, NodeId, nanos};

/// Restrictions for the expansion of a seed.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Expansion {
    /// The disabled fault kinds.
    pub without: Vec<FaultKind>,
}

/// The specification of a scenario.
#[derive(Clone, Debug)]
pub struct Spec {
    /// The name. The part before the first `/` is the family.
    pub name: String,
    /// The number of nodes.
    pub nodes: RangeInclusive<u16>,
    /// The number of clients.
    pub clients: RangeInclusive<u16>,
    /// The number of operations of each client.
    pub operations: RangeInclusive<u32>,
    /// The duration of the safety phase.
    pub safety: RangeInclusive<Duration>,
    /// The latency of messages without faults. Each seed uses a part of this range.
    pub latency: RangeInclusive<Duration>,
    /// The channels of the messages: [`Payload::CHANNELS`](crate::Payload::CHANNELS).
    pub channels: &'static [Channel],
    /// The system's own knobs.
    pub knobs: Vec<Knob>,
    /// The class of each fault kind.
    pub faults: Faults,
    /// The labels of facts that can trigger faults.
    pub triggers: Vec<&'static str>,
    /// Limits that end a run.
    pub limits: Limits,
    /// The signatures of ignored properties, such as `raft::log_matching`. Their violations do not end a run.
    pub ignored_properties: BTreeSet<String>,
    /// Edits the case after its expansion. For example, it can add faults for this system only, such as a permanent
    /// topology.
    ///
    /// The result must depend on the case alone. Take random values from [`mix`](crate::mix), with the case's seed and
    /// a constant. Add an [`Item`](crate::Item) with [`Plan::add`](crate::Plan::add).
    ///
    /// Such an item strikes even if [`faults`](Self::faults) excludes its kind, and the heal waits for its time. The survival budget
    /// withholds it only while a drawn fault harms a node. A kind that the [`Expansion`] disables stays off.
    pub arrange: Option<fn(&mut Case)>,
    /// Whether a script drives each run, and decides the time of its heal.
    pub is_scripted: bool,
    /// The number of clients of each kind.
    pub client_kinds: Vec<RangeInclusive<u16>>,
    /// Whether seeds draw clock faults for clients.
    pub has_client_clock_faults: bool,
    /// The highest error of a clock's rate.
    pub drift_max_ppm: Option<u32>,
    /// Whether its hosted programs are executables, such as servers, and not linked into a test.
    pub has_executables: bool,
}

impl Spec {
    /// Creates a specification with the default values: 3 to 5 nodes, 1 to 4 clients with 1 to 1000 operations, a safety
    /// phase of 1 to 10 s, and the faults of [`Faults::swarm`].
    pub fn new(name: impl Into<String>) -> Spec {
        Spec {
            name: name.into(),
            nodes: 3..=5,
            clients: 1..=4,
            operations: 1..=1_000,
            safety: Duration::from_secs(1)..=Duration::from_secs(10),
            latency: Duration::from_micros(200)..=Duration::from_millis(5),
            channels: &[Channel::Datagram],
            knobs: Vec::new(),
            faults: Faults::swarm(),
            triggers: Vec::new(),
            limits: Limits::default(),
            ignored_properties: BTreeSet::new(),
            arrange: None,
            is_scripted: false,
            client_kinds: Vec::new(),
            has_client_clock_faults: false,
            drift_max_ppm: None,
            has_executables: false,
        }
    }

    /// The family: the name up to the first `/`.
    pub fn family(&self) -> &str {
        self.name.split('/').next().unwrap_or(&self.name)
    }

    /// Returns the possible fault kinds of a seed. They are neither excluded nor disabled, and can strike with these
    /// links and this number of nodes.
    pub fn fault_kinds(&self, expansion: &Expansion) -> Vec<FaultKind> {
        // Few seeds have all spare nodes in service, so a campaign must not demand a fault that needs them.
        let nodes = usize::from(*self.nodes.end()) - self.faults.spared.len() - self.faults.operator.spare_count();
        FaultKind::ALL.into_iter().filter(|kind| self.can_strike(*kind, nodes, expansion)).collect()
    }

    /// Returns one line if a seed can expand to a case that is [too large](Case::oversize).
    pub fn oversize(&self) -> Option<String> {
        too_many("nodes", (*self.nodes.end()).into(), PROCESSES_MAX)
            .or_else(|| too_many("clients", (*self.clients.end()).into(), PROCESSES_MAX))
            .or_else(|| too_long("safety", *self.safety.end()))
            .or_else(|| too_long("latency", *self.latency.end()))
            .or_else(|| too_many_nanos(FINISH_NS, *self.knob(FINISH_NS)?.values.end()))
    }

    /// Returns each kind's count, with the numbers of the clients that it owns. These depend on no seed, so a client keeps its type when
    /// the shrinker removes others.
    pub fn client_numbers(&self) -> impl Iterator<Item = (&RangeInclusive<u16>, RangeInclusive<u16>)> {
        self.client_kinds.iter().scan(0u16, |taken, count| {
            let first = taken.saturating_add(1);
            *taken = taken.saturating_add(*count.end());
            Some((count, first..=*taken))
        })
    }

    /// Returns the coverage goals that show upgrades and rollbacks.
    pub fn upgrade_goals(&self, expansion: &Expansion) -> Vec<&'static str> {
        upgrades::goals(self.versions(expansion))
    }

    /// Returns the groups that seeds upgrade. A scenario that excludes other stops has still asked for these.
    pub(super) fn versions(&self, expansion: &Expansion) -> &[Versions] {
        if expansion.without.contains(&FaultKind::Stop) { &[] } else { &self.faults.versions }
    }

    /// Whether this kind is allowed, and can strike with these links and this number of nodes.
    pub(crate) fn can_strike(&self, kind: FaultKind, nodes: usize, expansion: &Expansion) -> bool {
        let has_target = |kind: FaultKind| kind.target_shape().is_none_or(|shape| nodes >= shape.nodes_min());
        let allowed = |kind: FaultKind| self.allows(kind, expansion) && has_target(kind);
        let does = |harm: Harm| FaultKind::ALL.into_iter().any(|kind| kind.harm() == harm && allowed(kind));
        // A slow link always has a limited queue, so each of both kinds needs the other.
        let slow_links = || allowed(FaultKind::Bandwidth) && allowed(FaultKind::QueueOverflow);
        let can_strike = match kind {
            FaultKind::Loss | FaultKind::Duplication | FaultKind::Reordering | FaultKind::Corruption => {
                self.channels.contains(&Channel::Datagram)
            }
            FaultKind::Bandwidth | FaultKind::QueueOverflow => !self.has_streams() && slow_links(),
            FaultKind::SessionReset => self.has_streams(),
            FaultKind::UnsyncedLoss | FaultKind::TornWrite => allowed(FaultKind::UnsyncedLoss) && does(Harm::Reboot),
            // Only a restart reads a disk with data. A process may also stop itself after a failed request, but this is
            // not known here.
            FaultKind::StaleRead | FaultKind::MisdirectedRead => does(Harm::Reboot) || does(Harm::Restart),
            _ => true,
        };
        allowed(kind) && can_strike
    }

    /// Whether a user edits each case, so that properties may rely on these edits.
    pub fn has_own_arrangement(&self) -> bool {
        self.arrange.is_some() && !self.faults.has_random_arrangement
    }

    /// Whether some messages are streams, so that there are sessions.
    pub(crate) fn has_streams(&self) -> bool {
        self.channels.contains(&Channel::Stream)
    }

    /// Whether this kind is neither excluded nor disabled.
    pub fn allows(&self, kind: FaultKind, expansion: &Expansion) -> bool {
        self.faults.class(kind) != FaultClass::Excluded && !expansion.without.contains(&kind)
    }

    /// Returns the knob with this name.
    pub fn knob(&self, name: &str) -> Option<&Knob> {
        self.knobs.iter().find(|knob| knob.name == name)
    }
}

/// Whether the processes of a scenario are hosted programs, and not state machines.
pub fn is_hosted(spec: &Spec) -> bool {
    spec.knob(THREAD_SCHEDULE).is_some()
}

/// Whether a scenario comes from an instrumented build.
pub fn is_instrumented(spec: &Spec) -> bool {
    spec.knob(INSTRUMENTED).is_some()
}

/// Whether the scenario prescribes faults, by a script or by `arrange`. Its seeds then need not draw any.
pub fn prescribes_faults(spec: &Spec) -> bool {
    spec.is_scripted || spec.has_own_arrangement()
}

/// Whether the fresh cases of a scenario select a crash model, even if it is the default one.
pub fn has_crash_models(spec: &Spec) -> bool {
    spec.knob(CRASH_MODEL).is_some()
}

/// A setting of the system. Each seed has its own value.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Knob {
    /// The name, with the unit at the end.
    pub name: String,
    /// The possible values.
    pub values: RangeInclusive<u64>,
    /// The distribution of the values.
    pub scale: Scale,
}

impl Knob {
    /// Creates a knob with uniform values.
    pub fn linear(name: &str, values: RangeInclusive<u64>) -> Knob {
        Knob { name: name.to_owned(), values, scale: Scale::Linear }
    }

    /// Creates a knob with a uniform order of magnitude.
    pub fn octaves(name: &str, values: RangeInclusive<u64>) -> Knob {
        Knob { name: name.to_owned(), values, scale: Scale::Octaves }
    }

    /// Creates the knob `sim.finish_ns`: a run goes on until its clients have finished, but for at most `bound` after the heal.
    pub fn finish_within(bound: Duration) -> Knob {
        Knob::linear(FINISH_NS, nanos(bound)..=nanos(bound))
    }
}

/// The distribution of a knob's values.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Scale {
    /// All values are equally likely.
    Linear,
    /// All octaves are equally likely. This suits values of very different size.
    Octaves,
}

/// The promise of a scenario for a fault kind.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum FaultClass {
    /// The system keeps all its properties. Campaigns contain the fault.
    Tolerated,
    /// A node with this fault may refuse to boot, and then counts as down. Campaigns contain the fault. A refusal
    /// without such a fault is the violation `sim::refused`.
    Detected,
    /// The system promises nothing. Only tests use the fault, and expect a violation.
    Excluded,
}

/// The class of each kind of fault.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Faults {
    classes: [FaultClass; FaultKind::ALL.len()],
    /// Whether the items of `arrange` are random faults like any other, so that the shrinker may change them.
    pub(crate) has_random_arrangement: bool,
    pub(super) has_bursts: bool,
    pub(super) has_sequential_nodes: bool,
    pub(crate) versions: Vec<Versions>,
    pub(crate) spared: Vec<NodeId>,
    pub(crate) operator: Operator,
    /// Only hosted programs have them.
    pub(crate) plans: Option<Plans>,
}

/// Declares that `arrange` draws random faults, on which no property relies. They shrink like the other faults of a seed.
pub fn with_random_arrangement(mut faults: Faults) -> Faults {
    faults.has_random_arrangement = true;
    faults
}

impl Faults {
    /// Returns the default classes, for a system that syncs its data before it answers.
    ///
    /// Some kinds are excluded. After a failed request (`io_error`, `no_space`), a process must react. Other kinds
    /// destroy, change or misread durable data (`bit_rot`, `lying_sync`, `lost_write`, `misdirected_write`, `wipe`,
    /// `stale_read`, `misdirected_read`). All other kinds are tolerated.
    pub fn swarm() -> Faults {
        let is_demanding = |kind: &FaultKind| matches!(kind.harm(), Harm::DiskFailure | Harm::Damage);
        FaultKind::ALL.into_iter().filter(|kind| !is_demanding(kind)).fold(Faults::none(), Faults::with)
    }

    /// Excludes all kinds.
    pub fn none() -> Faults {
        Faults {
            classes: [FaultClass::Excluded; FaultKind::ALL.len()],
            has_random_arrangement: false,
            has_bursts: false,
            has_sequential_nodes: false,
            versions: Vec::new(),
            spared: Vec::new(),
            operator: Operator::default(),
            plans: None,
        }
    }

    /// The time between the end of the faults and the heal, if all stops are graceful.
    pub fn heal_delay(&self) -> Option<Duration> {
        self.plans?.heal_delay
    }

    /// Whether the restarts of a crash loop slow down, as under a real supervisor. A state machine has no supervisor to imitate.
    pub(crate) fn backs_off(&self) -> bool {
        self.plans.is_some_and(|plans| plans.backs_off)
    }

    /// Whether the heal gives all machines the same wall clock, as NTP would. State machines must recover with any skew.
    pub(crate) fn aligns_wall_clocks(&self) -> bool {
        self.plans.is_some()
    }

    /// Sets the class of `kind`.
    #[must_use]
    pub fn classed(mut self, kind: FaultKind, class: FaultClass) -> Faults {
        self.classes[kind as usize] = class;
        self
    }

    /// Makes `kind` tolerated.
    #[must_use]
    pub fn with(self, kind: FaultKind) -> Faults {
        self.classed(kind, FaultClass::Tolerated)
    }

    /// Excludes `kind`.
    #[must_use]
    pub fn without(self, kind: FaultKind) -> Faults {
        self.classed(kind, FaultClass::Excluded)
    }

    /// Excludes each kind that ends a process: `crash`, `power_loss`, `stop` and `wipe`. This suits a system without durable state.
    #[must_use]
    pub fn without_restarts(self) -> Faults {
        FaultKind::ALL.into_iter().filter(|kind| kind.ends_process()).fold(self, Faults::without)
    }

    /// Sets whether the planned faults of most seeds come in bursts, so that clients get answers in between.
    #[doc(hidden)] // The scenario builder sets it.
    #[must_use]
    pub fn with_bursts(self, has_bursts: bool) -> Faults {
        Faults { has_bursts, ..self }
    }

    /// Sets whether the nodes are [sequential](crate::Process::IS_SEQUENTIAL), so that aimed crashes may strike within their steps.
    #[doc(hidden)] // The scenario builder sets it.
    #[must_use]
    pub fn with_sequential_nodes(self, has_sequential_nodes: bool) -> Faults {
        Faults { has_sequential_nodes, ..self }
    }

    /// Sets the groups of nodes that have versions.
    #[doc(hidden)] // The scenario builder sets it.
    #[must_use]
    pub fn with_versions(self, versions: Vec<Versions>) -> Faults {
        Faults { versions, ..self }
    }

    /// Sets the nodes at which fresh seeds aim no fault. Each case must have another node.
    #[doc(hidden)] // A scenario file sets it.
    #[must_use]
    pub fn with_spared(self, spared: Vec<NodeId>) -> Faults {
        Faults { spared, ..self }
    }

    /// Sets the roles, the commands and the spare nodes.
    #[doc(hidden)] // A scenario file sets it.
    #[must_use]
    pub fn with_operator(self, operator: Operator) -> Faults {
        Faults { operator, ..self }
    }

    /// Returns the nodes that are not spared.
    pub(super) fn targets(&self, nodes: &[NodeId]) -> Vec<NodeId> {
        nodes.iter().copied().filter(|id| !self.spared.contains(id)).collect()
    }

    /// Sets the styles of the plans.
    #[doc(hidden)] // The builder of a hosted program sets it.
    #[must_use]
    pub fn with_plans(self, plans: Plans) -> Faults {
        Faults { plans: Some(plans), ..self }
    }

    /// The class of `kind`.
    pub fn class(&self, kind: FaultKind) -> FaultClass {
        self.classes[kind as usize]
    }
}

/// The limits of a run. Each has its own signature.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Limits {
    /// `sim::too_many_events`: the events of the whole run.
    pub events: u64,
    /// `sim::no_progress`: the events at one moment of virtual time.
    pub events_at_once: u64,
    /// `sim::message_storm`: the messages in flight.
    pub messages_in_flight: usize,
}

impl Limits {
    /// Returns the limits for a case. They are made for runs of 20 s, and faults of 5 s. A clog of a minute holds far more messages of a
    /// correct server, and releases them at once.
    pub(crate) fn scaled_for(self, case: &Case) -> Limits {
        if case.warm_up().is_none() {
            return self;
        }
        let by_run = case.plan.heal.at_ns.as_duration().as_secs().div_ceil(20).max(1);
        let by_outage = case.plan.outages().map(|it| (it.end - it.start).as_secs().div_ceil(5)).fold(1, u64::max);
        Limits {
            events: self.events.saturating_mul(by_run),
            events_at_once: self.events_at_once.saturating_mul(by_outage),
            messages_in_flight: self.messages_in_flight.saturating_mul(by_outage as usize),
        }
    }
}

impl Default for Limits {
    fn default() -> Limits {
        Limits { events: 20_000_000, events_at_once: 100_000, messages_in_flight: 100_000 }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::case::style::PlanStyle;
    use crate::vocabulary::Hex;

    #[test]
    fn limits_grow_with_long_faults_after_a_warm_up() {
        let (usual, minute) = (Limits::default(), Duration::from_secs(60));
        let long = Plans::weighted([(PlanStyle::Long, 1)]).longest_timeout(minute).with_open_end(true);
        let limits = |plans| {
            let spec = Spec { faults: Faults::swarm().with_plans(plans), ..Spec::new("long") };
            usual.scaled_for(&spec.expand(Hex(1), &Expansion::default()))
        };
        let grown = limits(long.with_warm_up(minute));
        assert!(grown.events > 3 * usual.events && grown.messages_in_flight >= 12 * usual.messages_in_flight);
        assert_eq!(limits(long), usual);
    }

    /// A campaign must see every named kind. If no seed has a named kind, all campaigns fail. If a kind is not named,
    /// no campaign notices its absence.
    #[test]
    fn fault_kinds_are_exactly_those_of_the_expanded_seeds() {
        let (datagrams, streams): (&[Channel], &[Channel]) = (&[Channel::Datagram], &[Channel::Stream]);
        let faulty = |nodes, channels| {
            let faults = FaultKind::ALL.into_iter().fold(Faults::none(), Faults::with);
            Spec { nodes, channels, faults, ..Spec::new("faulty") }
        };
        let without = |without: &[FaultKind]| Expansion { without: without.to_vec() };
        for (spec, expansion) in [
            (faulty(3..=5, datagrams), without(&[])),
            (faulty(3..=5, streams), without(&[])),
            (faulty(3..=5, &[Channel::Datagram, Channel::Stream]), without(&[])),
            (faulty(1..=2, datagrams), without(&[])),
            (faulty(1..=1, streams), without(&[])),
            (faulty(3..=3, datagrams), without(&[FaultKind::Crash])),
            (faulty(3..=3, datagrams), without(&[FaultKind::Crash, FaultKind::IoError])),
            (faulty(3..=3, datagrams), without(&[FaultKind::Crash, FaultKind::Stop])),
            (faulty(3..=3, datagrams), without(&[FaultKind::UnsyncedLoss])),
            (faulty(3..=3, datagrams), without(&[FaultKind::QueueOverflow])),
            (Spec::new("swarm"), without(&[FaultKind::Loss])),
        ] {
            let expand = |seed| spec.expand(Hex(seed), &expansion).fault_kinds();
            let seen: BTreeSet<FaultKind> = (0..200).flat_map(expand).collect();
            let named: BTreeSet<FaultKind> = spec.fault_kinds(&expansion).into_iter().collect();
            assert_eq!(named, seen, "{:?} nodes, {:?}, {:?}", spec.nodes, spec.channels, expansion);
        }
    }
}
