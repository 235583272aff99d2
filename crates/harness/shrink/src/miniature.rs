//! Small random copies of a failing case, from which a search can begin.
//!
//! A race between three calls may come after a hundred others. Without these, the messages have other contents and so other fates, and
//! the race is gone. But a run with four calls is so cheap that thousands of them can look for it again.

use std::cmp::Reverse;
use std::ops::RangeInclusive;

use super::edit::drop_process;
use sim::{Case, ClientLoad, Expansion, FaultKind, Network, Spec};

use sim::explaining::{PPM, Stream};
use sim::{Domain, Hex, Time, mix};

/// The number of operations of a miniature.
pub(super) const OPERATIONS: u32 = 4;

/// The maximum number of miniatures of one case, and that of their events.
const COUNT_MAX: u64 = 10_000;
const EVENTS_MAX: u64 = 600_000;

/// The number of seeds whose networks are compared, and that of the harshest ones among them.
const NETWORKS_DRAWN: u64 = 128;
const NETWORKS_KEPT: usize = 8;

/// The shortest safety phase, in latencies of a message.
const LATENCIES_MIN: u64 = 32;

/// The longest time between the starts of two operations, in the same unit.
const GAP_LATENCIES: RangeInclusive<u64> = 4..=32;

/// The miniatures of one case.
pub(super) struct Miniatures {
    /// The original case with the fewest nodes.
    case: Case,
    networks: Vec<Network>,
    count: u64,
}

impl Miniatures {
    pub(super) fn of(spec: &Spec, original: &Case) -> Miniatures {
        let mut case = original.clone();
        let least = usize::from(*spec.nodes.start()).max(1).min(case.nodes.len());
        case.nodes.drain(least..).for_each(|id| drop_process(&mut case.plan.items, id));
        case.plan.heal.core = None;
        Miniatures { case, networks: harsh_networks(spec, original), count: 0 }
    }

    /// Returns the next one, unless the earlier ones have used up the budget with these events.
    pub(super) fn next(&mut self, events: u64) -> Option<Case> {
        self.count += 1;
        (self.count <= COUNT_MAX && events < EVENTS_MAX).then(|| self.draw())
    }

    fn draw(&self) -> Case {
        let (mut case, mut stream) = (self.case.clone(), Stream::new(Hex(self.count), "shrink", "miniature"));
        case.salts.extend(Domain::ALL.map(|domain| (domain, Hex(self.count))));
        case.network = self.networks[stream.below(self.networks.len() as u64) as usize].clone();
        // The few operations are over soon, so the plan runs faster too.
        let heal_ns = case.plan.heal.at_ns.as_nanos();
        let speedup = stream.octaves(&(1..=(heal_ns / LATENCIES_MIN / case.network.latency_max_ns.max(1)).max(1)));
        let kept_ppm = stream.octaves(&(u64::from(PPM) / 64..=u64::from(PPM))) as u32;
        case.plan.items.retain(|_| stream.chance(kept_ppm));
        for item in &mut case.plan.items {
            item.when.time = Time::from_nanos(item.when.time.as_nanos() / speedup);
            item.lasts_ns = item.lasts_ns.map(|lasts_ns| lasts_ns.div_ceil(speedup));
        }
        case.plan.heal.at_ns = Time::from_nanos(heal_ns / speedup);
        // Calls that all begin with the run would overlap, but a violation mostly needs some that follow each other.
        let latency_ns = case.network.latency_max_ns.max(1);
        let gap_max_ns = latency_ns.saturating_mul(stream.octaves(&GAP_LATENCIES));
        let mut start = Time::from_nanos(stream.below(gap_max_ns));
        let clients = &mut case.workload.clients;
        clients.iter_mut().for_each(|load| *load = ClientLoad::new(load.id, 0));
        for turn in 0..OPERATIONS as usize {
            let index = if turn < clients.len() { turn } else { stream.below(clients.len() as u64) as usize };
            let load = &mut clients[index];
            load.starts_ns.insert(load.operations, start);
            load.operations += 1;
            start = start.plus_nanos(stream.below(gap_max_ns));
        }
        case
    }
}

/// Returns the network of a case, and harsh ones with the same kinds of fault. They come from seeds, so the system must survive them.
fn harsh_networks(spec: &Spec, case: &Case) -> Vec<Network> {
    let is_absent = |kind: &FaultKind| case.network.kinds().all(|own| own != *kind);
    let expansion = Expansion { without: FaultKind::ALL.into_iter().filter(is_absent).collect() };
    // `arrange` may fit the network to the knobs of its seed.
    let seeds = (0..NETWORKS_DRAWN).filter(|_| spec.arrange.is_none()).map(|index| Hex(mix(case.seed.0, index)));
    let mut networks: Vec<Network> = seeds.map(|seed| spec.expand(seed, &expansion).network).collect();
    networks.sort_by_key(|it| Reverse(it.loss_ppm + it.delay_ppm + it.reordering_ppm + it.corruption_ppm));
    networks.truncate(NETWORKS_KEPT);
    networks.push(case.network.clone());
    networks
}
