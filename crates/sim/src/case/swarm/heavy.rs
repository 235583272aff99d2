//! Heavy seeds. A replica that has missed thousands of writes catches up by other code than one that has missed ten.

use super::{Draw, MILLISECOND, SECOND};
use crate::case::ids;
use crate::case::knobs::{HEAVY_INTERVAL_MS, VALUE_BYTES};
use crate::case::model::{Item, When};
use crate::case::parts::{Fault, Target};
use crate::case::spec::Spec;
use crate::case::style::{HeavyLoad, PlanStyle};
use crate::vocabulary::{NodeId, Time, nanos};

/// The network and the disks are this much faster than in other seeds, so that an operation fits into the shortest interval.
const SPEEDUP: u64 = 8;
const INTERVAL_MIN_NS: u64 = 10 * MILLISECOND;
/// The shortest run of a scenario that names no timeout.
const RUN_MIN_NS: u64 = 15 * SECOND;
/// The limit for all values of a run. Each replica has them in the memory of the host.
const TOTAL_BYTES_MAX: u64 = 64 << 20;

pub(super) struct Pace {
    pub(super) heal_ns: u64,
    interval_ns: u64,
    value_bytes: u64,
}

/// Returns the load of a seed with this style, if it is heavy.
pub(super) fn load(spec: &Spec, style: Option<PlanStyle>) -> Option<HeavyLoad> {
    spec.faults.plans?.heavy.filter(|_| style == Some(PlanStyle::Heavy))
}

impl Draw<'_> {
    pub(super) fn speedup(&self) -> u64 {
        if self.style == Some(PlanStyle::Heavy) { SPEEDUP } else { 1 }
    }

    pub(super) fn heavy_pace(&self, safety_ns: u64) -> Option<Pace> {
        let HeavyLoad { clients, operations: (fewest, most), value_bytes_max } = load(self.spec, self.style)?;
        let mut stream = self.stream("heavy", "pace");
        let value_bytes = stream.octaves(&(1..=value_bytes_max));
        let operations = stream.between(&(fewest.into()..=most.into())).min(TOTAL_BYTES_MAX / value_bytes);
        let each = operations.div_ceil(clients.into());
        let shortest_ns = self.plans.longest_timeout.map_or(RUN_MIN_NS, |timeout| 3 * nanos(timeout));
        let heal_ns = if self.plans.is_open_ended { shortest_ns.max(each * INTERVAL_MIN_NS) } else { safety_ns };
        Some(Pace { heal_ns, interval_ns: (heal_ns / each).max(INTERVAL_MIN_NS), value_bytes })
    }

    pub(super) fn heavy_knobs(&self, safety_ns: u64) -> impl Iterator<Item = (String, u64)> {
        self.heavy_pace(safety_ns).into_iter().flat_map(|pace| {
            [(HEAVY_INTERVAL_MS.into(), pace.interval_ns / MILLISECOND), (VALUE_BYTES.into(), pace.value_bytes)]
        })
    }

    /// One node is away for most of the run, and catches up under load. A single node restarts instead, with much to recover.
    pub(super) fn heavy_faults(&self, nodes: &[NodeId], heal_ns: u64) -> Vec<Item> {
        let (mut stream, twentieth_ns) = (self.stream("heavy", "fault"), heal_ns / 20);
        let weights = [(Fault::Crash, 1), (Fault::Stop, 1), (Fault::Pause, 1), (Fault::Partition, 3)];
        let (weights, at, lasts) = if nodes.len() > 1 { (&weights[..], 1, 14) } else { (&weights[..2], 14, 1) };
        let when = When::at(Time::from_nanos(at * twentieth_ns));
        let item = |(node, fault)| Item::new(when, fault, Target::Node(node)).lasting_ns(lasts * twentieth_ns);
        Vec::from_iter(
            stream
                .one_of(nodes)
                .zip(self.one_fault(&mut stream, weights))
                .map(item)
                .map(|item| Item { id: *ids::SINGLE.start(), ..item }),
        )
    }
}
