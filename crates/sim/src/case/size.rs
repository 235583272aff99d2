//! The largest case. Each limit is far above real cases, so only a mistake reaches it, such as a time in the wrong unit.
//!
//! The highest value of a type is no mistake: as a time it means "never". Operations have no limit, because a run need not carry out all.

use std::ops::RangeInclusive;
use std::time::Duration;

use crate::case::fault::{Fate, Fault};
use crate::case::plan::{Item, Point, When};
use crate::case::spec::{FINISH_NS, Spec};
use crate::case::style::WARM_UP_NS;
use crate::case::{Case, ClientLoad};
use crate::vocabulary::Time;

const YEARS_MAX: u64 = 10;
const TIME_MAX_NS: u64 = YEARS_MAX * 365 * 86_400 * 1_000_000_000;
/// The limit for nodes, and that for clients. The network has a state for each pair of processes.
const PROCESSES_MAX: u64 = 2_000;
const ITEMS_MAX: u64 = 100_000;

impl Case {
    /// Returns one line if the case is too long, or has too many nodes, clients or items.
    pub fn oversize(&self) -> Option<String> {
        let heal_ns = self.plan.heal.at_ns.as_nanos();
        (heal_ns > TIME_MAX_NS).then(|| too_late("plan.heal.at_ns", heal_ns)).or_else(|| self.oversize_without_heal())
    }

    /// A program may build a case that never heals, and that ends with its last event.
    pub(super) fn oversize_for_a_run(&self) -> Option<String> {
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
            (WARM_UP_NS, self.knobs.get(WARM_UP_NS).copied().unwrap_or_default()),
        ];
        count("nodes", nodes.len() as u64, PROCESSES_MAX)
            .or_else(|| count("workload.clients", workload.clients.len() as u64, PROCESSES_MAX))
            .or_else(|| count("plan.items", plan.items.len() as u64, ITEMS_MAX))
            .or_else(|| times.into_iter().find_map(|(name, nanos)| time(name, nanos)))
            .or_else(|| workload.clients.iter().find_map(|load| Some(format!("{}: {}", load.id, of_load(load)?))))
            .or_else(|| plan.items.iter().find_map(|item| Some(format!("item {}: {}", item.id, of_item(item)?))))
    }
}

impl Spec {
    /// Returns one line if a seed can expand to a case that is [too large](Case::oversize).
    pub fn oversize(&self) -> Option<String> {
        let duration = |name: &str, range: &RangeInclusive<Duration>| {
            let longest = range.end();
            (*longest > Duration::from_nanos(TIME_MAX_NS))
                .then(|| format!("{name}: expected at most {YEARS_MAX} years; received {longest:?}"))
        };
        count("nodes", (*self.nodes.end()).into(), PROCESSES_MAX)
            .or_else(|| count("clients", (*self.clients.end()).into(), PROCESSES_MAX))
            .or_else(|| duration("safety", &self.safety))
            .or_else(|| duration("latency", &self.latency))
            .or_else(|| time(FINISH_NS, *self.knobs.iter().find(|knob| knob.name == FINISH_NS)?.values.end()))
    }
}

fn of_load(load: &ClientLoad) -> Option<String> {
    load.starts_ns.values().find_map(|start| time("starts_ns", start.as_nanos()))
}

fn of_item(item: &Item) -> Option<String> {
    let when = match item.when {
        When::At { at_ns } => time("at_ns", at_ns.as_nanos()),
        When::On { from_ns, point, .. } => time("from_ns", from_ns.as_nanos()).or_else(|| match point {
            Point::AfterNs(nanos) => time("after_ns", nanos),
            Point::Effects(_) => None,
        }),
    };
    when.or_else(|| time("lasts_ns", item.lasts_ns?)).or_else(|| match item.fault {
        Fault::Slow { service_ns } => time("service_ns", service_ns),
        Fault::Message(Fate::Deliver { latency_ns } | Fate::Corrupt { latency_ns }) => time("latency_ns", latency_ns),
        Fault::Message(Fate::Duplicate { latency_ns, gap_ns }) => {
            time("latency_ns", latency_ns).or_else(|| time("gap_ns", gap_ns))
        }
        _ => None,
    })
}

fn count(name: &str, count: u64, max: u64) -> Option<String> {
    (count > max).then(|| format!("{name}: expected at most {max}; received {count}"))
}

#[inline]
fn time(name: &str, nanos: u64) -> Option<String> {
    (nanos > TIME_MAX_NS && nanos != u64::MAX).then(|| too_late(name, nanos))
}

fn too_late(name: &str, nanos: u64) -> String {
    format!("{name}: expected at most {TIME_MAX_NS}, which is {YEARS_MAX} years; received {nanos}")
}
