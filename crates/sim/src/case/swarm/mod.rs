//! The expansion of a seed to a case: its faults, their rates, and all other settings.
//!
//! Each fault kind can be off or have any rate, because a fault that is always on hides the behaviour without it. Each
//! drawn value has its own random stream.
//!
//! | module | draws |
//! |---|---|
//! | here | the processes, the knobs, the faults by chance, and the style of the plan |
//! | `short`, `bursts` | many short faults, and their rhythm |
//! | `long`, `timeline` | a few long faults, and their times |
//! | `clocks` | the clock faults of clients, and a bounded drift |
//! | `arranged` | nothing: it has the rules for the items of `arrange` |
//! | `heavy` | much load while one node is away |
//! | `dense` | the variants of a state machine's seeds, with faults that follow each other without a rest |
//! | `reordering` | the variants that hold messages back, and restart a node after its promises |
//! | `operator` | commands, and changes of members |
//! | `template` | test commands |
//! | `aimed` | faults that wait for a disk request |
//! | `signs` | faults that aim at a role, at a line of output, at an answer, or into the work of the operator |
//! | `interference` | resets of single connections, and holds of background work |
//! | `everyday` | clients that vanish, and graceful stops |
//! | `restarts` | the items that stay within a limit for restarts |
//! | `targets` | the struck nodes, and the shapes of partitions |

mod aimed;
pub(crate) mod arranged;
mod bursts;
mod clocks;
pub(crate) mod dense;
pub(crate) mod everyday;
mod heavy;
mod interference;
mod long;
mod operator;
mod reordering;
pub(crate) mod restarts;
mod short;
mod signs;
mod targets;
mod template;
mod timeline;

use std::ops::RangeInclusive;
use std::time::Duration;

use self::aimed::Setting;
use self::dense::Cues;
use self::restarts::limit_restarts;
use self::timeline::Timeline;
use crate::case::boot_seed;
use crate::case::ids;
use crate::case::knobs::{SERVICE_NS, SYNC_NS, THREAD_SCHEDULE, UNSYNCED_KEPT_PPM, VERSIONS_BEHIND, is_choice};
use crate::case::model::{Action, Attack, Case, Item, Plan, Settings};
use crate::case::parts::{ClientLoad, Disks, Family, Fault, FaultKind, Heal, Network, ThreadSchedule, Workload};
use crate::case::spec::{Expansion, Knob, Scale, Spec};
use crate::case::stream::Stream;
use crate::case::style::{PlanStyle, Plans};
use crate::case::upgrades;
use crate::vocabulary::{Channel, NodeId, PPM, Seed, Time, map_of, nanos};

/// The share of seeds without a given fault kind.
const OFF_PPM: u32 = 300_000;
/// The share of seeds without a given choice of the operating system.
const CHOICE_OFF_PPM: u32 = PPM / 3;

/// The share of seeds whose clients draw the order of magnitude of their workload. Many clients then finish before the heal. An
/// idle cluster shows bugs that new writes would hide.
const WORKLOAD_BY_MAGNITUDE_PPM: u32 = 250_000;

/// The share of seeds with slow links, among those with both fault kinds for it.
const SLOW_LINKS_PPM: u32 = 200_000;

/// The share of seeds with faults of links and clocks, among those with a single node. Without peers, such faults mostly keep the
/// clients away, and a crash then finds nothing to lose.
const LONE_NODE_IN_FULL_SWARM_PPM: u32 = 250_000;

/// The share of seeds with random faults of messages and syncs, among those with long faults. The others let the cluster recover.
const LONG_WITH_NOISE_PPM: u32 = 250_000;

const MICROSECOND: u64 = 1_000;
const MILLISECOND: u64 = 1_000_000;
const SECOND: u64 = 1_000_000_000;

impl Spec {
    /// Expands a seed to a case.
    pub fn expand(&self, seed: Seed, expansion: &Expansion) -> Case {
        self.expand_with(seed, expansion, None)
    }

    /// With cues, the case is the dense variant of the seed.
    fn expand_with(&self, seed: Seed, expansion: &Expansion, dense: Option<&Cues>) -> Case {
        let mut case = drawn(self, seed, expansion, dense);
        // After a warm-up, `arrange` plans the load around all stops. In other cases it may change the nodes and the heal.
        let upgrades_first = case.warm_up().is_some();
        if upgrades_first {
            self.add_upgrades(&mut case, seed, expansion);
        }
        if let Some(arrange) = self.arrange {
            arrange(&mut case);
            let is_own = self.has_own_arrangement();
            let kinds = self.fault_kinds(expansion);
            let is_on = |kind| if is_own { !expansion.without.contains(&kind) } else { kinds.contains(&kind) };
            case.plan.items.retain(|item| match &item.action {
                Action::ChangeVersion(_) if upgrades_first => true,
                // A server without TCP has no connection, so resets are no kind that a campaign must see.
                _ if ids::RESETS.contains(&item.id) || ids::VANISHINGS.contains(&item.id) => true,
                action => action.kind().is_none_or(is_on),
            });
            case.plan.items.iter().for_each(|item| arranged::order_before_boot(item, &mut case.settings));
            if is_own {
                arranged::prescribe(&mut case);
            }
        }
        if !upgrades_first {
            self.add_upgrades(&mut case, seed, expansion);
        }
        case
    }

    fn add_upgrades(&self, case: &mut Case, seed: Seed, expansion: &Expansion) {
        if let (groups @ [_, ..], Some(behind)) = (self.versions(expansion), case.knobs.get(VERSIONS_BEHIND)) {
            let (stream, safety_ns) = (Stream::new(seed, "upgrades", "steps"), case.plan.heal.at_ns.as_nanos());
            let at = case.plan.items.partition_point(|item| item.id < Plan::ARRANGED_IDS);
            let steps = upgrades::items(groups, stream, &case.nodes, *behind, safety_ns);
            case.plan.items.splice(at..at, steps);
        }
    }

    /// Draws the planned faults of another seed for the processes of a case, until its heal.
    pub fn redraw(&self, case: &Case, seed: Seed) -> Vec<Item> {
        let clients: Vec<NodeId> = case.workload.clients.iter().map(|client| client.id).collect();
        let expansion = Expansion::default();
        let targets = self.faults.targets(&operator::in_service(self, &case.nodes, &[]));
        let mut draw = Draw::new(self, seed, &expansion, targets.len());
        (draw.style, draw.plans.is_open_ended) = (case.settings.style, false);
        draw.plan(&targets, &clients, case.plan.heal.at_ns.as_nanos(), |_| Vec::new()).items
    }
}

fn drawn(spec: &Spec, seed: Seed, expansion: &Expansion, dense: Option<&Cues>) -> Case {
    let cluster_seed = boot_seed(spec, seed).unwrap_or(seed);
    let sizes = dense.map_or(spec.nodes.clone(), |cues| dense::cluster_sizes(spec, seed, cues.attack));
    let nodes = members(cluster_seed, "nodes", &sizes, NodeId::node);
    let counts = heavy::load(spec, style(spec, seed)).map_or(spec.clients.clone(), |load| load.clients..=load.clients);
    let reorders = dense.is_some_and(|cues| cues.attack == Attack::Reordering);
    let clients =
        if reorders { (1..=*counts.end()).map(NodeId::client).collect() } else { clients(spec, cluster_seed, &counts) };
    let changes = operator::changes(spec, seed, style(spec, seed), &nodes);
    let in_service = operator::in_service(spec, &nodes, &changes);
    let targets = spec.faults.targets(&in_service);
    let draw = Draw { dense, ..Draw::new(spec, seed, expansion, targets.len()) };
    let safety = if reorders { reordering::safety_ns(spec) } else { nanos_range(&spec.safety) };
    let safety_ns = draw.stream("phase", "safety").between(&safety);
    let own = spec.knobs.iter().map(|knob| draw.knob(knob));
    let mut knobs = map_of(own.chain(draw.engine_knobs()).chain(draw.heavy_knobs(safety_ns)));
    let mut settings = draw.settings();
    knobs.retain(|name, value| !settings.select(name, *value));
    let mut case = Case {
        settings,
        knobs,
        network: draw.network(),
        disks: draw.disks(),
        workload: Workload { clients: clients.iter().map(|id| draw.load(*id)).collect() },
        plan: draw
            .plan(&targets, &clients, safety_ns, |faults| draw.operator_items(&in_service, &clients, &changes, faults)),
        nodes,
        ..Case::new(&spec.name, seed)
    };
    if reorders {
        draw.hold_messages(&mut case);
    }
    case
}

fn style(spec: &Spec, seed: Seed) -> Option<PlanStyle> {
    spec.faults.plans?.style(&mut Stream::new(seed, "swarm", "style"))
}

/// A seed without a warm-up has none. Nor has a heavy one, whose clients differ from those of all others.
fn boot_seed(spec: &Spec, seed: Seed) -> Option<Seed> {
    let shares = spec.has_boot_seeds() && matches!(style(spec, seed)?, PlanStyle::Storm | PlanStyle::Long);
    shares.then(|| boot_seed::of(seed))
}

fn members(seed: Seed, entity: &str, count: &RangeInclusive<u16>, name: fn(u16) -> NodeId) -> Vec<NodeId> {
    let range = u64::from(*count.start())..=u64::from(*count.end());
    let count = Stream::new(seed, "topology", entity).between(&range) as u16;
    (1..=count).map(name).collect()
}

fn clients(spec: &Spec, seed: Seed, count: &RangeInclusive<u16>) -> Vec<NodeId> {
    if spec.client_kinds.len() < 2 {
        return members(seed, "clients", count, NodeId::client);
    }
    let of_kind = |(count, numbers): (_, RangeInclusive<u16>)| {
        let drawn = members(seed, &format!("clients from {}", numbers.start()), count, NodeId::client);
        numbers.take(drawn.len()).map(NodeId::client)
    };
    spec.client_numbers().flat_map(of_kind).collect()
}

struct Draw<'a> {
    spec: &'a Spec,
    seed: Seed,
    expansion: &'a Expansion,
    /// Whether this seed has only faults of processes and disks.
    is_local: bool,
    plans: Plans,
    style: Option<PlanStyle>,
    /// Only a dense variant has them.
    dense: Option<&'a Cues>,
}

impl<'a> Draw<'a> {
    fn new(spec: &'a Spec, seed: Seed, expansion: &'a Expansion, node_count: usize) -> Draw<'a> {
        let has_local =
            || FaultKind::PLANNED.into_iter().any(|kind| is_local(kind) && spec.can_strike(kind, 1, expansion));
        let is_local = node_count == 1
            && spec.faults.spared.is_empty()
            && has_local()
            && !Stream::new(seed, "swarm", "lone").chance(LONE_NODE_IN_FULL_SWARM_PPM);
        let has_long = || long::is_possible(spec, node_count);
        let style = style(spec, seed)
            .map(|style| if style == PlanStyle::Long && !has_long() { PlanStyle::Storm } else { style });
        let plans = spec.faults.plans.unwrap_or(Plans::classic());
        Draw { spec, seed, expansion, is_local, plans, style, dense: None }
    }

    fn stream(&self, domain: &str, entity: &str) -> Stream {
        Stream::new(self.seed, domain, entity)
    }

    fn knob(&self, knob: &Knob) -> (String, u64) {
        let boot_seed = boot_seed(self.spec, self.seed).filter(|_| boot_seed::draws(&knob.name, &self.plans));
        let mut stream = Stream::new(boot_seed.unwrap_or(self.seed), "knob", &knob.name);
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

    fn engine_knobs(&self) -> [(String, u64); 3] {
        [
            (SERVICE_NS.into(), self.stream("knob", SERVICE_NS).octaves(&(0..=50 * MICROSECOND))),
            (SYNC_NS.into(), self.sync_ns()),
            (UNSYNCED_KEPT_PPM.into(), self.kept_ppm()),
        ]
    }

    fn settings(&self) -> Settings {
        let warm_up = self.plans.warm_up.filter(|_| self.style.is_some_and(|style| style != PlanStyle::Cold));
        let warm_up_ns = warm_up.map(nanos).filter(|bound_ns| *bound_ns > 0);
        Settings { style: self.style, warm_up_ns, boot_seed: boot_seed(self.spec, self.seed), ..Settings::default() }
    }

    fn sync_ns(&self) -> u64 {
        self.stream("knob", SYNC_NS).octaves(&(MICROSECOND..=10 * MILLISECOND)) / self.speedup()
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
        let is_on = match (self.style, !stream.chance(OFF_PPM)) {
            (Some(PlanStyle::Storm), _) if kind == FaultKind::Crash => true,
            (Some(PlanStyle::Heavy), _) if kind.is_by_chance() && kind != FaultKind::TornWrite => false,
            (Some(PlanStyle::Long), true) if kind.is_by_chance() && kind != FaultKind::TornWrite => {
                self.stream("long", "noise").chance(LONG_WITH_NOISE_PPM)
            }
            (_, is_on) => is_on,
        };
        (is_on && !is_spared && self.spec.allows(kind, self.expansion)).then_some(stream)
    }

    fn network(&self) -> Network {
        let latency = self.latency();
        let ppm = |kind: FaultKind, range: RangeInclusive<u64>| {
            // Of these kinds, only a delay affects streams.
            let fits = self.spec.channels.contains(&Channel::Datagram) || kind == FaultKind::Delay;
            self.stream_if_on(kind)
                .filter(|_| fits)
                .map_or(0, |mut stream| stream.octaves(&self.severity(range)) as u32)
        };
        let size = |kind: FaultKind, range| self.stream("size", kind.name()).octaves(&self.severity(range));
        let (bandwidth_bytes_per_s, queue_max_bytes) = self.bandwidth().unwrap_or_default();
        Network {
            loss_ppm: ppm(FaultKind::Loss, 1_000..=200_000),
            delay_ppm: ppm(FaultKind::Delay, 100..=50_000),
            delay_mean_ns: size(FaultKind::Delay, 10 * MILLISECOND..=SECOND),
            duplication_ppm: ppm(FaultKind::Duplication, 1_000..=100_000),
            duplication_gap_ns: size(FaultKind::Duplication, MILLISECOND..=SECOND),
            reordering_ppm: ppm(FaultKind::Reordering, 1_000..=200_000),
            reordering_hold_ns: size(FaultKind::Reordering, MILLISECOND..=reordering::HOLD_MAX_NS),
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
        min_ns / self.speedup()..=max_ns / self.speedup()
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

    /// `operate` draws the items of the operator around the main faults.
    fn plan(
        &self,
        nodes: &[NodeId],
        clients: &[NodeId],
        safety_ns: u64,
        operate: impl FnOnce(&Plan) -> Vec<Item>,
    ) -> Plan {
        let mut plan = self.main_faults(nodes, clients, safety_ns);
        // Only supervised nodes have an operator, and faults at lines or answers.
        if self.plans.is_supervised() {
            // The other items must stay where they are if a kind is disabled.
            let main = Draw { expansion: &Expansion::default(), ..*self }.main_faults(nodes, clients, safety_ns);
            let of_operator = operate(&main);
            plan.items.iter_mut().for_each(|item| self.aim_at_role(item));
            plan.items.extend(
                self.faults_at_lines(&main)
                    .into_iter()
                    .chain(self.interruptions(&of_operator, nodes))
                    .chain(of_operator)
                    .chain(self.faults_at_answers(nodes, &main)),
            );
        }
        plan.items.extend(self.graceful_stops(nodes, plan.heal.at_ns));
        if let Some(most) = self.plans.restarts_max {
            limit_restarts(&mut plan.items, most, &mut self.stream("swarm", "restarts"));
        }
        plan.items.extend(self.interference(nodes, plan.heal.at_ns));
        plan.items.extend(self.vanishing_clients(clients, plan.heal.at_ns));
        self.add_clock_faults(&mut plan, nodes, clients);
        plan
    }

    fn main_faults(&self, nodes: &[NodeId], clients: &[NodeId], safety_ns: u64) -> Plan {
        let (items, heal_ns) = if let Some(pace) = self.heavy_pace(safety_ns) {
            (self.heavy_faults(nodes, pace.heal_ns), pace.heal_ns)
        } else if self.style == Some(PlanStyle::Long) {
            let (timeout_ns, duration_ns) =
                (self.plans.longest_timeout.map(nanos), (!self.plans.is_open_ended).then_some(safety_ns));
            let timeline = Timeline::drawn(&mut self.stream("long", "timeline"), timeout_ns, duration_ns);
            (self.long_faults(nodes, clients, &timeline), timeline.heal_ns)
        } else if let Some(cues) = self.dense {
            match cues.attack {
                Attack::Faults => (self.dense_faults(cues, nodes, clients, safety_ns), safety_ns),
                Attack::Reordering => (self.aimed_restarts(cues, nodes, safety_ns), safety_ns),
            }
        } else {
            (self.short_faults(nodes, clients, safety_ns), safety_ns)
        };
        Plan { heal: Heal { at_ns: Time::from_nanos(heal_ns), core: None }, items }
    }

    /// Draws one of these faults, by the weights of those that the scenario has. A disabled one is drawn and then removed.
    fn one_fault(&self, stream: &mut Stream, weights: &[(Fault, u64)]) -> Option<Fault> {
        let allows = |fault: Fault, expansion: &Expansion| self.spec.allows(fault.kind(), expansion);
        let (fault, _) = stream
            .weighted(weights, |(fault, weight)| if allows(fault, &Expansion::default()) { weight } else { 0 })?;
        allows(fault, self.expansion).then_some(fault)
    }

    fn setting<'n>(&self, nodes: &'n [NodeId], safety_ns: u64) -> Setting<'n> {
        Setting { nodes, safety_ns, sync_ns: self.sync_ns(), is_sequential: self.spec.faults.has_sequential_nodes }
    }
}

/// Whether a kind strikes a process or a disk.
fn is_local(kind: FaultKind) -> bool {
    matches!(kind.family(), Family::Process | Family::Disk)
}

fn nanos_range(range: &RangeInclusive<Duration>) -> RangeInclusive<u64> {
    nanos(*range.start())..=nanos(*range.end())
}
