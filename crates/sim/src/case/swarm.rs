//! The expansion of a seed to a case: its faults, their rates, and all other settings.
//!
//! Each fault kind can be off or have any rate, because a fault that is always on hides the behaviour without it. Each
//! drawn value has its own random stream.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::time::Duration;

use crate::case::aimed::{Series, Setting};
use crate::case::bursts::Bursts;
use crate::case::fault::{Family, Fault, FaultKind, Harm, TargetShape};
use crate::case::ids;
use crate::case::knobs::{ENGINE_KNOBS, is_choice};
use crate::case::plan::{Heal, Item, Plan, Point, Target, When};
use crate::case::schedule::{THREAD_SCHEDULE, ThreadSchedule};
use crate::case::spec::{Expansion, Knob, Scale, Spec};
use crate::case::stream::Stream;
use crate::case::upgrades::{self, VERSIONS_BEHIND};
use crate::case::{Case, ClientLoad, Disks, Network, Workload};
use crate::vocabulary::{Channel, NodeId, PPM, Salts, Seed, Time, map_of, nanos};

/// The share of seeds without a given fault kind.
const OFF_PPM: u32 = 300_000;
/// The share of seeds without a given choice of the operating system.
const CHOICE_OFF_PPM: u32 = PPM / 3;
/// The highest number of timed faults of one kind.
const ITEMS_MAX: u64 = 64;
/// The same limit for disk damage. If half of the nodes are damaged, the survival budget withholds most
/// other faults.
const DAMAGING_ITEMS_MAX: u64 = 3;
/// The share of timed faults with a trigger, if the scenario names any trigger facts.
const TRIGGERED_PPM: u32 = 500_000;

/// The share of seeds whose clients draw the order of magnitude of their workload. Many clients then finish before the heal. An
/// idle cluster shows bugs that new writes would hide.
const WORKLOAD_BY_MAGNITUDE_PPM: u32 = 250_000;

/// The highest number of crashes in a crash loop.
const CRASH_LOOP_MAX: u64 = 16;

/// The share of seeds with slow links, among those with both fault kinds for it.
const SLOW_LINKS_PPM: u32 = 200_000;
/// The share of seeds with a series of faults, among those with its fault kind. There are series of session resets, of
/// clogs, of crashes and of blackouts.
const SERIES_PPM: u32 = 250_000;
/// The highest number of blackouts in a series.
const BLACKOUTS_MAX: u64 = 3;

/// The share of seeds with faults of links and clocks, among those with a single node. Without peers, such faults mostly keep the
/// clients away, and a crash then finds nothing to lose.
const LONE_NODE_IN_FULL_SWARM_PPM: u32 = 250_000;
/// The other seeds use the room for this many times the crashes and stops.
const LONE_NODE_RESTARTS: u64 = 4;

/// The share of seeds with aimed faults, among those with their kind. In a cluster, other nodes hide most of what a crash does.
const AIMED_AT_LONE_NODE_PPM: u32 = 900_000;
const AIMED_AT_CLUSTER_PPM: u32 = 400_000;

const MICROSECOND: u64 = 1_000;
const MILLISECOND: u64 = 1_000_000;
const SECOND: u64 = 1_000_000_000;

impl Spec {
    /// Expands a seed to a case.
    pub fn expand(&self, seed: Seed, expansion: &Expansion) -> Case {
        let mut case = drawn(self, seed, expansion);
        if let Some(arrange) = self.arrange {
            arrange(&mut case);
            let kinds = self.fault_kinds(expansion);
            case.plan.items.retain(|item| item.fault.kind().is_none_or(|kind| kinds.contains(&kind)));
        }
        if let (groups @ [_, ..], Some(behind)) = (self.versions(expansion), case.knobs.get(VERSIONS_BEHIND)) {
            let (stream, safety_ns) = (Stream::new(seed, "upgrades", "steps"), case.plan.heal.at_ns.as_nanos());
            let at = case.plan.items.partition_point(|item| item.id < Plan::ARRANGED_IDS);
            case.plan.items.splice(at..at, upgrades::items(groups, stream, &case.nodes, *behind, safety_ns));
        }
        case
    }
}

impl Spec {
    /// Draws the planned faults of another seed for the processes of a case, until its heal.
    pub fn redraw(&self, case: &Case, seed: Seed) -> Vec<Item> {
        let clients: Vec<NodeId> = case.workload.clients.iter().map(|client| client.id).collect();
        let expansion = Expansion::default();
        let draw = Draw::new(self, seed, &expansion, case.nodes.len());
        draw.items(&case.nodes, &clients, case.plan.heal.at_ns.as_nanos())
    }
}

fn drawn(spec: &Spec, seed: Seed, expansion: &Expansion) -> Case {
    let nodes = members(seed, "nodes", &spec.nodes, NodeId::node);
    let clients = members(seed, "clients", &spec.clients, NodeId::client);
    let draw = Draw::new(spec, seed, expansion, nodes.len());
    let safety_ns = draw.stream("phase", "safety").between(&nanos_range(&spec.safety));
    Case {
        scenario: spec.name.clone(),
        seed,
        salts: Salts::new(),
        knobs: map_of(spec.knobs.iter().map(|knob| draw.knob(knob)).chain(draw.engine_knobs())),
        network: draw.network(),
        disks: draw.disks(),
        workload: Workload { clients: clients.iter().map(|id| draw.load(*id)).collect() },
        plan: Plan {
            heal: Heal { at_ns: Time::from_nanos(safety_ns), core: None },
            items: draw.items(&nodes, &clients, safety_ns),
        },
        nodes,
        unbounded: false,
        ignored_properties: BTreeSet::new(),
    }
}

fn members(seed: Seed, entity: &str, count: &RangeInclusive<u16>, name: fn(u16) -> NodeId) -> Vec<NodeId> {
    let range = u64::from(*count.start())..=u64::from(*count.end());
    let count = Stream::new(seed, "topology", entity).between(&range) as u16;
    (1..=count).map(name).collect()
}

struct Draw<'a> {
    spec: &'a Spec,
    seed: Seed,
    expansion: &'a Expansion,
    /// Whether this seed has only faults of processes and disks.
    is_local: bool,
}

impl<'a> Draw<'a> {
    fn new(spec: &'a Spec, seed: Seed, expansion: &'a Expansion, node_count: usize) -> Draw<'a> {
        let has_local =
            || FaultKind::PLANNED.into_iter().any(|kind| is_local(kind) && spec.can_strike(kind, 1, expansion));
        let is_local = node_count == 1
            && spec.faults.has_lone_restarts
            && has_local()
            && !Stream::new(seed, "swarm", "lone").chance(LONE_NODE_IN_FULL_SWARM_PPM);
        Draw { spec, seed, expansion, is_local }
    }

    fn stream(&self, domain: &str, entity: &str) -> Stream {
        Stream::new(self.seed, domain, entity)
    }

    fn knob(&self, knob: &Knob) -> (String, u64) {
        let mut stream = self.stream("knob", &knob.name);
        let may_be_off = is_choice(&knob.name) && *knob.values.start() == 0 && *knob.values.end() > 0;
        let values = if may_be_off { 1..=*knob.values.end() } else { knob.values.clone() };
        let value = match knob.scale {
            _ if may_be_off && stream.chance(CHOICE_OFF_PPM) => 0,
            _ if knob.name == VERSIONS_BEHIND => upgrades::versions_behind(&mut stream, &values),
            Scale::Linear => stream.between(&values),
            Scale::Octaves => stream.octaves(&values),
        };
        let starves = knob.name == THREAD_SCHEDULE && value == ThreadSchedule::Starvation.to_knob();
        let is_excluded = starves && !self.spec.allows(FaultKind::Pause, self.expansion);
        (knob.name.clone(), if is_excluded { ThreadSchedule::RandomWalk.to_knob() } else { value })
    }

    fn engine_knobs(&self) -> [(String, u64); ENGINE_KNOBS.len()] {
        let [service, sync, kept] = ENGINE_KNOBS.map(|knob| knob.name);
        [
            (service.into(), self.stream("knob", service).octaves(&(0..=50 * MICROSECOND))),
            (sync.into(), self.sync_ns()),
            (kept.into(), self.kept_ppm()),
        ]
    }

    fn sync_ns(&self) -> u64 {
        let [_, sync, _] = ENGINE_KNOBS.map(|knob| knob.name);
        self.stream("knob", sync).octaves(&(MICROSECOND..=10 * MILLISECOND))
    }

    /// Draws the chance of an unsynced sector to survive a crash. Most bugs of a disk format need a part of the data to survive.
    fn kept_ppm(&self) -> u64 {
        let all = u64::from(PPM);
        if !self.spec.allows(FaultKind::UnsyncedLoss, self.expansion) {
            return all;
        }
        let mut stream = self.stream("swarm", FaultKind::UnsyncedLoss.name());
        match (stream.chance(OFF_PPM), stream.chance(PPM / 2)) {
            (true, true) => all,
            // A large write then lacks only a few sectors, and may look whole.
            (true, false) => all - stream.octaves(&(all / 256..=all / 8)),
            (false, false) if stream.chance(PPM / 7 * 5) => 0,
            (false, _) => stream.between(&(0..=all)),
        }
    }

    fn load(&self, id: NodeId) -> ClientLoad {
        let range = u64::from(*self.spec.operations.start())..=u64::from(*self.spec.operations.end());
        // A uniform draw from a wide range almost never gives a small number.
        let is_wide = range.end() / range.start().max(&1) >= 100;
        let by_magnitude = is_wide && self.stream("workload", "short").chance(WORKLOAD_BY_MAGNITUDE_PPM);
        let mut stream = self.stream("workload", &id.to_string());
        let operations = if by_magnitude { stream.octaves(&range) } else { stream.between(&range) };
        ClientLoad::new(id, operations as u32)
    }

    /// Returns the stream of a fault kind, if this seed has the kind.
    fn stream_if_on(&self, kind: FaultKind) -> Option<Stream> {
        let mut stream = self.stream("swarm", kind.name());
        // Slow links are rare already. If they were rarer, campaigns would miss their goal.
        let is_spared =
            self.is_local && !is_local(kind) && !matches!(kind, FaultKind::Bandwidth | FaultKind::QueueOverflow);
        let off = stream.chance(OFF_PPM) || is_spared || !self.spec.allows(kind, self.expansion);
        (!off).then_some(stream)
    }

    fn network(&self) -> Network {
        let latency = self.latency();
        let ppm = |kind: FaultKind, range: RangeInclusive<u64>| {
            // Of these kinds, only a delay affects streams.
            let fits = self.spec.channels.contains(&Channel::Datagram) || kind == FaultKind::Delay;
            self.stream_if_on(kind).filter(|_| fits).map_or(0, |mut stream| stream.octaves(&range) as u32)
        };
        let size = |kind: FaultKind, range: RangeInclusive<u64>| self.stream("size", kind.name()).octaves(&range);
        let (bandwidth_bytes_per_s, queue_max_bytes) = self.bandwidth().unwrap_or_default();
        Network {
            loss_ppm: ppm(FaultKind::Loss, 1_000..=200_000),
            delay_ppm: ppm(FaultKind::Delay, 100..=50_000),
            delay_mean_ns: size(FaultKind::Delay, 10 * MILLISECOND..=SECOND),
            duplication_ppm: ppm(FaultKind::Duplication, 1_000..=100_000),
            duplication_gap_ns: size(FaultKind::Duplication, MILLISECOND..=SECOND),
            reordering_ppm: ppm(FaultKind::Reordering, 1_000..=200_000),
            reordering_hold_ns: size(FaultKind::Reordering, MILLISECOND..=100 * MILLISECOND),
            corruption_ppm: ppm(FaultKind::Corruption, 100..=50_000),
            bandwidth_bytes_per_s,
            queue_max_bytes,
            ..Network::calm(latency)
        }
    }

    /// Draws a part of the scenario's range. So a network can be fast or slow, and can reorder messages or not.
    fn latency(&self) -> RangeInclusive<u64> {
        let range = nanos_range(&self.spec.latency);
        let mut stream = self.stream("size", "latency");
        let max_ns = stream.between(&range);
        let min_ns = if stream.chance(PPM / 2) { *range.start() } else { stream.between(&(*range.start()..=max_ns)) };
        min_ns..=max_ns
    }

    /// Draws bandwidth and queue size of slow links, if this seed has any. Few seeds do, because most messages wait on
    /// such links. The queue is limited, because a system that sends too much would only cause a message storm.
    /// Nothing limits the queue of a stream, so a system with streams gets no slow links.
    fn bandwidth(&self) -> Option<(u64, u64)> {
        let mut bandwidth = self.stream_if_on(FaultKind::Bandwidth)?;
        let mut queue = self.stream_if_on(FaultKind::QueueOverflow)?;
        let is_slow = !self.spec.has_streams() && bandwidth.chance(SLOW_LINKS_PPM);
        is_slow.then(|| (bandwidth.octaves(&(1_000..=10_000_000)), queue.octaves(&(200..=32_000))))
    }

    fn disks(&self) -> Disks {
        let ppm = |kind: FaultKind, range: RangeInclusive<u64>| {
            self.stream_if_on(kind).map_or(0, |mut stream| stream.octaves(&range) as u32)
        };
        let mut mean = self.stream("size", FaultKind::DiskDelay.name());
        Disks {
            torn_ppm: ppm(FaultKind::TornWrite, 10_000..=u64::from(PPM)),
            delay_ppm: ppm(FaultKind::DiskDelay, 1_000..=200_000),
            delay_mean_ns: mean.octaves(&(MILLISECOND..=SECOND)),
        }
    }

    fn items(&self, nodes: &[NodeId], clients: &[NodeId], safety_ns: u64) -> Vec<Item> {
        let mut items = Vec::new();
        for (first_id, kind) in ids::blocks(ids::SINGLE).zip(FaultKind::PLANNED) {
            let strikes = self.timed(kind, nodes, clients, safety_ns);
            items.extend((first_id..).zip(strikes).map(|(id, strike)| strike.item(id)));
        }
        let all_series = [
            self.crash_loop(nodes, safety_ns),
            self.reset_series(nodes, clients, safety_ns),
            self.swizzle(nodes, safety_ns),
            self.blackouts(nodes, safety_ns),
        ];
        for (first_id, series) in ids::blocks(ids::SERIES).zip(all_series) {
            items.extend((first_id..).zip(series).map(|(id, strike)| strike.item(id)));
        }
        if self.spec.faults.has_bursts
            && !clients.is_empty()
            && let Some(bursts) = Bursts::drawn(&mut self.stream("phase", "bursts"), safety_ns)
        {
            items.iter_mut().for_each(|item| bursts.gather(item));
        }
        // These are short already, so they need no bursts.
        items.extend(self.aimed(nodes, safety_ns));
        items
    }

    /// Draws the faults that wait for disk requests. They never strike a system without a disk.
    fn aimed(&self, nodes: &[NodeId], safety_ns: u64) -> Vec<Item> {
        // The default budget would withhold all of them.
        if nodes.len() <= 2 && !self.spec.faults.has_lone_restarts {
            return Vec::new();
        }
        let is_sequential = self.spec.faults.has_sequential_nodes;
        let setting = Setting { nodes, safety_ns, sync_ns: self.sync_ns(), is_sequential };
        let share_ppm = if nodes.len() == 1 { AIMED_AT_LONE_NODE_PPM } else { AIMED_AT_CLUSTER_PPM };
        let is_on = |kind: &FaultKind| self.stream_if_on(*kind).is_some();
        let kinds = [FaultKind::Crash, FaultKind::Stop, FaultKind::IoError, FaultKind::NoSpace];
        let kinds: Vec<FaultKind> = kinds.into_iter().filter(is_on).collect();
        let series = |kind: FaultKind| {
            let mut stream = self.stream("aimed", kind.name());
            stream.chance(share_ppm).then(|| Series::new(setting, stream))
        };
        let all_series = [
            series(FaultKind::Crash).map(Series::restarts),
            series(FaultKind::IoError).map(|series| series.failures(Fault::IoError)),
            series(FaultKind::NoSpace).map(|series| series.failures(Fault::NoSpace)),
        ];
        let mut items = Vec::new();
        for (first_id, series) in ids::blocks(ids::AIMED).zip(all_series) {
            items.extend((first_id..).zip(series.unwrap_or_default()).map(|(id, item)| Item { id, ..item }));
        }
        // A kind that is off leaves the items of the others as they are.
        items.retain(|item| item.fault.kind().is_some_and(|kind| kinds.contains(&kind)));
        items
    }

    /// Draws the timed faults of one kind, if this seed has it.
    fn timed(&self, kind: FaultKind, nodes: &[NodeId], clients: &[NodeId], safety_ns: u64) -> Vec<Strike> {
        let stream = self.stream_if_on(kind).filter(|_| self.spec.can_strike(kind, nodes.len(), self.expansion));
        let Some(mut family) = stream else { return Vec::new() };
        let gap_ns = family.octaves(&(200 * MILLISECOND..=safety_ns.max(200 * MILLISECOND)));
        let most = if kind.harm() == Harm::Damage { DAMAGING_ITEMS_MAX } else { ITEMS_MAX };
        let ends_process = matches!(kind.harm(), Harm::Reboot | Harm::Restart);
        let factor = if self.is_local && ends_process { LONE_NODE_RESTARTS } else { 1 };
        let count = (safety_ns / gap_ns * factor).clamp(1, most);
        let longest_ns = family.octaves(&(100 * MILLISECOND..=5 * SECOND));
        let strike = |index: u64| {
            let mut stream = self.stream(kind.name(), &index.to_string());
            let lasts_ns = stream.octaves(&(10 * MILLISECOND..=longest_ns));
            let when = self.when(&mut stream, safety_ns);
            let target = match (kind.target_shape(), &when) {
                (Some(TargetShape::Rack), _) => rack(&mut stream, nodes),
                (Some(TargetShape::Groups), _) => between(&mut stream, nodes),
                (Some(TargetShape::Session), _) => link(&mut stream, nodes, clients),
                (Some(TargetShape::Links), When::At { .. }) if nodes.len() > 1 && stream.chance(PPM / 2) => {
                    link(&mut stream, nodes, clients)
                }
                (_, When::On { .. }) => Target::Subject,
                (Some(TargetShape::Side), When::At { .. }) => side(&mut stream, nodes, clients),
                (_, When::At { .. }) => Target::Node(nodes[stream.below(nodes.len() as u64) as usize]),
            };
            let fault = Fault::drawn(kind, &mut stream).expect("`FaultKind::PLANNED` has only planned kinds");
            Strike { when, target, fault, lasts_ns: Some(lasts_ns).filter(|_| fault.lasts()) }
        };
        (0..count).map(strike).collect()
    }

    /// Returns the stream for a series of faults, if this seed has one of this kind.
    fn series(&self, kind: FaultKind) -> Option<Stream> {
        self.stream_if_on(kind)?;
        let mut stream = self.stream("row", kind.name());
        stream.chance(SERIES_PPM).then_some(stream)
    }

    /// Draws session resets within milliseconds of each other, for one session or several. They interrupt a process
    /// that resends its lost messages.
    fn reset_series(&self, nodes: &[NodeId], clients: &[NodeId], safety_ns: u64) -> Vec<Strike> {
        if !self.spec.has_streams() || nodes.len() < 2 {
            return Vec::new();
        }
        let Some(mut stream) = self.series(FaultKind::SessionReset) else { return Vec::new() };
        let gap_ns = stream.octaves(&(2 * MILLISECOND..=50 * MILLISECOND));
        let count = stream.octaves(&(2..=ITEMS_MAX));
        let fixed_link = stream.chance(PPM / 2).then(|| link(&mut stream, nodes, clients));
        let mut at_ns = stream.below(safety_ns);
        let mut resets = Vec::new();
        for _ in 0..count {
            let target = fixed_link.clone().unwrap_or_else(|| link(&mut stream, nodes, clients));
            resets.push(Strike::at(at_ns, target, Fault::SessionReset, None));
            at_ns += stream.between(&(gap_ns / 2..=gap_ns * 3 / 2));
        }
        resets
    }

    /// Clogs some nodes one by one, and releases them in another order. So each node sees the cluster return in its own
    /// way. FoundationDB calls this swizzle-clogging.
    fn swizzle(&self, nodes: &[NodeId], safety_ns: u64) -> Vec<Strike> {
        if nodes.len() < 2 {
            return Vec::new();
        }
        let Some(mut stream) = self.series(FaultKind::Clog) else { return Vec::new() };
        let mut chosen = nodes.to_vec();
        let count = 2 + stream.below(nodes.len() as u64 - 1) as usize;
        stream.choose(&mut chosen, count);
        chosen.truncate(count);
        let mut order: Vec<usize> = (0..count).collect();
        stream.choose(&mut order, count);
        let gap = MILLISECOND..=500 * MILLISECOND;
        let starts: Vec<u64> = increasing_times(&mut stream, safety_ns, &gap, count);
        let all_clogged_ns = starts.last().map_or(0, |last| last + stream.octaves(&gap));
        let mut ends: Vec<u64> = increasing_times(&mut stream, 1, &gap, count);
        ends.iter_mut().for_each(|end| *end += all_clogged_ns);
        let clog = |((id, at_ns), position): ((NodeId, u64), usize)| {
            Strike::at(at_ns, Target::Node(id), Fault::Clog, Some(ends[position] - at_ns))
        };
        chosen.into_iter().zip(starts).zip(order).map(clog).collect()
    }

    /// Crashes one node repeatedly, soon after each restart. The crash can hit the recovery, or come before other nodes
    /// notice the restart.
    fn crash_loop(&self, nodes: &[NodeId], safety_ns: u64) -> Vec<Strike> {
        let Some(mut stream) = self.series(FaultKind::Crash) else { return Vec::new() };
        let target = Target::Node(nodes[stream.below(nodes.len() as u64) as usize]);
        let count = 2 + stream.below(CRASH_LOOP_MAX - 1);
        let (longest_down_ns, longest_up_ns) = (
            stream.octaves(&(MILLISECOND..=500 * MILLISECOND)),
            stream.octaves(&(10 * MICROSECOND..=500 * MILLISECOND)),
        );
        let mut at_ns = stream.below(safety_ns);
        let mut crashes = Vec::new();
        for _ in 0..count {
            let down_ns = stream.octaves(&(100 * MICROSECOND..=longest_down_ns));
            crashes.push(Strike::at(at_ns, target.clone(), Fault::Crash, Some(down_ns)));
            at_ns += down_ns + stream.octaves(&(MICROSECOND..=longest_up_ns));
        }
        crashes
    }

    /// Crashes all nodes at the same moment. While one replica survives each crash, it hides a missing sync of the others.
    ///
    /// The kind is `crash`. As `power_loss` it would be a new coverage goal for three nodes, which most budgets never allow.
    fn blackouts(&self, nodes: &[NodeId], safety_ns: u64) -> Vec<Strike> {
        let is_on =
            self.stream_if_on(FaultKind::Crash).is_some() && self.spec.allows(FaultKind::PowerLoss, self.expansion);
        let mut stream = self.stream("row", "blackout");
        if nodes.len() < 2 || !is_on || !stream.chance(SERIES_PPM) {
            return Vec::new();
        }
        let count = 1 + stream.below(BLACKOUTS_MAX);
        let blackout = |_| {
            let (when, down_ns) = (self.when(&mut stream, safety_ns), stream.octaves(&(MILLISECOND..=SECOND)));
            Strike { when, target: Target::Nodes(nodes.to_vec()), fault: Fault::Crash, lasts_ns: Some(down_ns) }
        };
        (0..count).map(blackout).collect()
    }

    fn when(&self, stream: &mut Stream, safety_ns: u64) -> When {
        let triggers = &self.spec.triggers;
        let at_ns = Time::from_nanos(stream.below(safety_ns));
        if triggers.is_empty() || !stream.chance(TRIGGERED_PPM) {
            return When::At { at_ns };
        }
        let fact = triggers[stream.below(triggers.len() as u64) as usize].to_owned();
        // Most runs have few elections and hardly a log truncation, so an item for the fortieth one would never strike.
        // Half of the items start to count at a random time, so late facts are struck as well.
        let from_ns = if stream.chance(PPM / 2) { at_ns } else { Time::ZERO };
        let nth = if stream.chance(PPM / 2) { 1 } else { stream.octaves(&(1..=64)) as u32 };
        let point = if stream.chance(PPM / 2) {
            Point::Effects(stream.below(4) as u32)
        } else {
            Point::AfterNs(stream.octaves(&(MICROSECOND..=50 * MILLISECOND)))
        };
        When::On { fact, node: None, from_ns, nth, point }
    }
}

/// A planned fault without an id.
struct Strike {
    when: When,
    target: Target,
    fault: Fault,
    lasts_ns: Option<u64>,
}

impl Strike {
    fn at(at_ns: u64, target: Target, fault: Fault, lasts_ns: Option<u64>) -> Strike {
        Strike { when: When::At { at_ns: Time::from_nanos(at_ns) }, target, fault, lasts_ns }
    }

    fn item(self, id: u32) -> Item {
        let Strike { when, target, fault, lasts_ns } = self;
        Item { id, when, target, fault, lasts_ns, outlasts_heal: false }
    }
}

/// Whether a kind strikes a process or a disk.
fn is_local(kind: FaultKind) -> bool {
    matches!(kind.family(), Family::Process | Family::Disk)
}

/// Draws `count` increasing times with random gaps. The first one is below `bound_ns`.
fn increasing_times(stream: &mut Stream, bound_ns: u64, gap_ns: &RangeInclusive<u64>, count: usize) -> Vec<u64> {
    let mut at_ns = stream.below(bound_ns);
    let mut times = vec![at_ns];
    for _ in 1..count {
        at_ns += stream.octaves(gap_ns);
        times.push(at_ns);
    }
    times
}

/// Draws the nodes of one rack: at least two, and a minority of the cluster.
fn rack(stream: &mut Stream, nodes: &[NodeId]) -> Target {
    let mut members = nodes.to_vec();
    let minority = (nodes.len() as u64 - 1) / 2;
    let size = 2 + stream.below(minority - 1) as usize;
    stream.choose(&mut members, size);
    members.truncate(size);
    members.sort_unstable();
    Target::Nodes(members)
}

/// Draws one side of a partition: some nodes, but not all of several, and each client with an even chance.
fn side(stream: &mut Stream, nodes: &[NodeId], clients: &[NodeId]) -> Target {
    let mut members = nodes.to_vec();
    let size = 1 + stream.below((nodes.len() as u64 - 1).max(1)) as usize;
    stream.choose(&mut members, size);
    members.truncate(size);
    members.extend(clients.iter().filter(|_| stream.chance(PPM / 2)));
    members.sort_unstable();
    Target::Nodes(members)
}

/// Draws a link between a node and another process.
fn link(stream: &mut Stream, nodes: &[NodeId], clients: &[NodeId]) -> Target {
    let from = nodes[stream.below(nodes.len() as u64) as usize];
    let others: Vec<NodeId> = nodes.iter().chain(clients).copied().filter(|id| *id != from).collect();
    Target::Link { from, to: others[stream.below(others.len() as u64) as usize] }
}

/// Draws two groups of nodes. At least one more node reaches both, so there must be three nodes or more.
fn between(stream: &mut Stream, nodes: &[NodeId]) -> Target {
    let mut members = nodes.to_vec();
    let parted_max = nodes.len() as u64 - 1;
    let first = 1 + stream.below(parted_max - 1) as usize;
    let second = 1 + stream.below(parted_max - first as u64) as usize;
    stream.choose(&mut members, first + second);
    let (one, other) = members[..first + second].split_at_mut(first);
    one.sort_unstable();
    other.sort_unstable();
    Target::Between { one: one.to_vec(), other: other.to_vec() }
}

fn nanos_range(range: &RangeInclusive<Duration>) -> RangeInclusive<u64> {
    nanos(*range.start())..=nanos(*range.end())
}
