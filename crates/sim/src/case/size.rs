//! The largest case. Each limit is far above real cases, so only a mistake reaches it, such as a time in the wrong unit.
//!
//! The highest value of a type is no mistake: as a time it means "never". Operations have no limit, because a run need not carry out all.

use std::time::Duration;

use crate::case::knobs::FINISH_NS;
use crate::case::model::{Case, Item, Trigger};
use crate::case::parts::{ClientLoad, Fate, Fault, Point};
use crate::vocabulary::Time;

const YEARS_MAX: u64 = 10;
const TIME_MAX_NS: u64 = YEARS_MAX * 365 * 86_400 * 1_000_000_000;
/// The limit for nodes, and that for clients. The network has a state for each pair of processes.
pub(crate) const PROCESSES_MAX: u64 = 2_000;
const ITEMS_MAX: u64 = 100_000;

impl Case {
    /// Returns one line if the case is too long, or has too many nodes, clients or items.
    pub fn oversize(&self) -> Option<String> {
        let heal_ns = self.plan.heal.at_ns.as_nanos();
        (heal_ns > TIME_MAX_NS).then(|| too_late("plan.heal.at_ns", heal_ns)).or_else(|| self.oversize_without_heal())
    }

    /// A program may build a case that never heals, and that ends with its last event.
    pub(crate) fn oversize_for_a_run(&self) -> Option<String> {
        if self.plan.heal.at_ns == Time::MAX { self.oversize_without_heal() } else { self.oversize() }
    }

    fn oversize_without_heal(&self) -> Option<String> {
        let Case { nodes, network, disks, workload, plan, .. } = self;
        let times = [
            ("network.latency_max_ns", network.latency_max_ns),
            ("network.delay_mean_ns", network.delay_mean_ns),
            ("network.duplication_gap_ns", network.duplication_gap_ns),
            ("network.reordering_hold_ns", network.reordering_hold_ns),
            ("disks.delay_mean_ns", disks.delay_mean_ns),
            (FINISH_NS, self.knobs.get(FINISH_NS).copied().unwrap_or_default()),
            ("settings.warm_up_ns", self.settings.warm_up_ns.unwrap_or_default()),
        ];
        too_many("nodes", nodes.len() as u64, PROCESSES_MAX)
            .or_else(|| too_many("workload.clients", workload.clients.len() as u64, PROCESSES_MAX))
            .or_else(|| too_many("plan.items", plan.items.len() as u64, ITEMS_MAX))
            .or_else(|| times.into_iter().find_map(|(name, nanos)| too_many_nanos(name, nanos)))
            .or_else(|| workload.clients.iter().find_map(|load| Some(format!("{}: {}", load.id, of_load(load)?))))
            .or_else(|| plan.items.iter().find_map(|item| Some(format!("item {}: {}", item.id, of_item(item)?))))
    }
}

fn of_load(load: &ClientLoad) -> Option<String> {
    load.starts_ns.values().find_map(|start| too_many_nanos("starts_ns", start.as_nanos()))
}

fn of_item(item: &Item) -> Option<String> {
    let time_ns = item.when.time.as_nanos();
    let when = match item.when.trigger {
        None => too_many_nanos("at_ns", time_ns),
        Some(Trigger { point, .. }) => too_many_nanos("from_ns", time_ns).or_else(|| match point {
            Point::AfterNs(nanos) => too_many_nanos("after_ns", nanos),
            Point::Effects(_) => None,
        }),
    };
    when.or_else(|| too_many_nanos("lasts_ns", item.lasts_ns?)).or_else(|| match item.fault()? {
        Fault::Slow { service_ns } => too_many_nanos("service_ns", service_ns),
        Fault::Message(Fate::Deliver { latency_ns } | Fate::Corrupt { latency_ns }) => {
            too_many_nanos("latency_ns", latency_ns)
        }
        Fault::Message(Fate::Duplicate { latency_ns, gap_ns }) => {
            too_many_nanos("latency_ns", latency_ns).or_else(|| too_many_nanos("gap_ns", gap_ns))
        }
        _ => None,
    })
}

pub(crate) fn too_long(name: &str, longest: Duration) -> Option<String> {
    (longest > Duration::from_nanos(TIME_MAX_NS))
        .then(|| format!("{name}: expected at most {YEARS_MAX} years; received {longest:?}"))
}

pub(crate) fn too_many(name: &str, count: u64, max: u64) -> Option<String> {
    (count > max).then(|| format!("{name}: expected at most {max}; received {count}"))
}

#[inline]
pub(crate) fn too_many_nanos(name: &str, nanos: u64) -> Option<String> {
    (nanos > TIME_MAX_NS && nanos != u64::MAX).then(|| too_late(name, nanos))
}

fn too_late(name: &str, nanos: u64) -> String {
    format!("{name}: expected at most {TIME_MAX_NS}, which is {YEARS_MAX} years; received {nanos}")
}
