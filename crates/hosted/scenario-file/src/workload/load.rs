//! Plans the operations of clients with a model.
//!
//! After a cold start and in a heavy seed they come at a steady pace. Otherwise the pace follows the faults. A case with a warm-up lists the time of each
//! operation, so that it stays when the shrinker removes a fault.

use std::collections::BTreeMap;
use std::iter;

use sim::sample::{below, octaves};
use sim::{Case, HEAVY_INTERVAL_MS, PlanStyle, Seed, Time, content_hash, mix};

use crate::INTERVAL_MS;
use crate::model::clients::OPERATIONS_MAX;

/// The first operations of each client have no time. They try to get the first answer, and the end of the warm-up drops the rest.
pub(crate) const WARM_UP_OPERATIONS: u32 = 32;

/// The gap between two operations is this part of their distance from the nearest start or end of a long fault. So their number grows
/// only with the logarithm of an outage, and some still meet each timeout within it.
const THINNING: u64 = 3;

/// One in this many stretches is idle. New writes would repair a replica that has missed some.
const IDLE_ONE_IN: u64 = 6;

/// The number of stretches in a storm, whose faults are too close to mark any.
const STORM_STRETCHES: u64 = 6;

const BURSTS_MAX: u64 = 3;

/// The moment of one operation of each client. Each one starts at `at_ns` or within the gap behind it.
#[derive(Clone, Copy)]
struct OperationSlot {
    at_ns: u64,
    gap_ns: u64,
}

/// Gives the clients of a fresh seed their operations.
pub(crate) fn plan(case: &mut Case) {
    let interval_ns = case.knobs.get(INTERVAL_MS).map(|ms| ms * 1_000_000);
    let Some(interval_ns) = interval_ns.filter(|_| case.warm_up().is_some()) else {
        let intervals = interval_ns.map_or(0, |interval_ns| case.plan.heal.at_ns.as_nanos() / interval_ns);
        let operations = u32::try_from(intervals).expect("the file limits the operations");
        return case.workload.clients.iter_mut().for_each(|client| client.operations = operations);
    };
    let slots =
        case.knobs.get(HEAVY_INTERVAL_MS).map_or_else(|| slots(case, interval_ns), |ms| steady(case, ms * 1_000_000));
    for client in &mut case.workload.clients {
        let start = |(ordinal, slot): (u32, &OperationSlot)| {
            let word = mix(draw(case.seed, "start", ordinal.into()), client.id.number().into());
            (ordinal, Time::from_nanos(slot.at_ns + delay_ns(word, slot.gap_ns)))
        };
        client.starts_ns = BTreeMap::from_iter((WARM_UP_OPERATIONS..OPERATIONS_MAX).zip(&slots).map(start));
        client.operations = WARM_UP_OPERATIONS + client.starts_ns.len() as u32;
    }
}

/// Returns the delay of an operation within its gap. Half of them have none, so that the operations of several clients overlap.
pub(crate) fn delay_ns(word: u64, gap_ns: u64) -> u64 {
    below(word, 2 * gap_ns).saturating_sub(gap_ns)
}

fn steady(case: &Case, gap_ns: u64) -> Vec<OperationSlot> {
    (0..case.plan.heal.at_ns.as_nanos() / gap_ns).map(|index| OperationSlot { at_ns: index * gap_ns, gap_ns }).collect()
}

fn slots(case: &Case, interval_ns: u64) -> Vec<OperationSlot> {
    let (seed, heal_ns) = (case.seed, case.plan.heal.at_ns.as_nanos());
    let mut edges_ns: Vec<u64> = case.plan.outages().flat_map(|it| [it.start, it.end]).map(Time::as_nanos).collect();
    let mut slots = bursts(case, &edges_ns);
    let is_long = case.settings.style == Some(PlanStyle::Long);
    if !is_long {
        edges_ns = (1..STORM_STRETCHES).map(|index| below(draw(seed, "stretch", index), heal_ns)).collect();
    }
    edges_ns.extend([0, heal_ns]);
    edges_ns.sort_unstable();
    edges_ns.dedup();
    for (index, &[from_ns, to_ns]) in (0..).zip(edges_ns.array_windows()) {
        // The first stretch writes the data that faults can lose.
        let is_idle = index > 0 && below(draw(seed, "idle", index), IDLE_ONE_IN) == 0;
        let mut at_ns = from_ns;
        while !is_idle && at_ns < to_ns {
            let distance_ns = if is_long { (at_ns - from_ns).min(to_ns - at_ns) } else { 0 };
            let gap_ns = interval_ns.max(distance_ns / THINNING);
            slots.push(OperationSlot { at_ns, gap_ns });
            at_ns += gap_ns;
        }
    }
    slots.sort_by_key(|slot| slot.at_ns);
    // A client keeps the order of its operations, so a late one would hold up a burst.
    let mut next_ns = heal_ns;
    for slot in slots.iter_mut().rev() {
        (slot.gap_ns, next_ns) = (slot.gap_ns.min(next_ns - slot.at_ns), slot.at_ns);
    }
    slots
}

/// Draws a few bursts. A burst has no gaps, and is under way when a fault begins or ends.
fn bursts(case: &Case, edges_ns: &[u64]) -> Vec<OperationSlot> {
    let burst = |index| {
        let draw = |label| draw(case.seed, label, index);
        let edge_ns = edges_ns.get(below(draw("edge"), edges_ns.len() as u64) as usize).copied();
        let edge_ns = edge_ns.unwrap_or_else(|| below(draw("edge"), case.plan.heal.at_ns.as_nanos()));
        let count = octaves(draw("size"), &(8..=127));
        // Each operation takes at least one round trip.
        let lead_ns = below(draw("lead"), count * 2 * case.network.latency_max_ns);
        iter::repeat_n(OperationSlot { at_ns: edge_ns.saturating_sub(lead_ns), gap_ns: 0 }, count as usize)
    };
    (0..below(draw(case.seed, "bursts", 0), BURSTS_MAX + 1)).flat_map(burst).collect()
}

fn draw(seed: Seed, label: &str, index: u64) -> u64 {
    mix(mix(seed.0, content_hash(label)), index)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use sim::{Expansion, Faults, Hex, Knob, NodeId, Plans, Rollback, Spec, VERSIONS_BEHIND, Versions};

    use super::*;

    #[test]
    fn operations_gather_at_upgrades_too() {
        let minute = Duration::from_secs(60);
        let plans = Plans::weighted([(PlanStyle::Long, 1)]).with_warm_up(minute).with_open_end(true);
        let versions = vec![Versions::new(vec![NodeId::node(1)], vec!["old", "new"], Rollback::Never)];
        let faults = Faults::none().with(sim::FaultKind::Pause).with_plans(plans).with_versions(versions);
        let knobs = vec![Knob::linear(INTERVAL_MS, 10..=10), Knob::linear(VERSIONS_BEHIND, 1..=1)];
        let case =
            Spec { faults, knobs, arrange: Some(plan), ..Spec::new("load") }.expand(Hex(1), &Expansion::default());
        let mut planned_again = case.clone();
        plan(&mut planned_again);
        assert!(case.plan.items.iter().any(|item| matches!(item.action, sim::Action::ChangeVersion(_))));
        assert_eq!(case, planned_again);
    }

    #[test]
    fn long_runs_have_bursts_and_idle_stretches_and_few_operations_far_from_a_fault() {
        let minute = Duration::from_secs(60);
        let plans = Plans::weighted([(PlanStyle::Long, 1)]).longest_timeout(minute);
        let faults = Faults::swarm().with_plans(plans.with_warm_up(minute).with_open_end(true));
        let knobs = vec![Knob::linear(INTERVAL_MS, 10..=10)];
        let spec = Spec { faults, knobs, arrange: Some(plan), ..Spec::new("load") };
        let (mut with_burst, mut with_idle) = (0, 0);
        for case in (0..100).map(|seed| spec.expand(Hex(seed), &Expansion::default())) {
            let starts: Vec<Time> = case.workload.clients[0].starts_ns.values().copied().collect();
            assert!(starts.is_sorted() && starts.last() <= Some(&case.plan.heal.at_ns));
            // A steady pace would take 6,000 operations for each minute.
            assert!((20..1_500).contains(&starts.len()), "{}", starts.len());
            with_burst += u32::from(starts.windows(8).any(|starts| starts[0] == starts[7]));
            with_idle += u32::from(starts.windows(2).any(|starts| starts[1] - starts[0] > minute));
        }
        assert!((50..90).contains(&with_burst) && (30..90).contains(&with_idle), "{with_burst} {with_idle}");
    }
}
