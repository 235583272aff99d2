//! Plans the passes of a suite in a fresh seed. Each one is an operation, so the shrinker can remove it.
//!
//! A pass takes little virtual time and much CPU time. So a seed has only a few, and each one is under way when a fault begins.

use std::collections::BTreeMap;

use sim::knobs::FIXED_LOAD_MS;
use sim::sample::below;
use sim::{Case, Time, content_hash, mix};

/// The most passes that a seed begins before the heal.
const PLANNED_MAX: usize = 3;

/// Gives the last client its passes, if the case has a suite.
pub fn plan(case: &mut Case) {
    let Some(length_ns) = case.knobs.get(FIXED_LOAD_MS).map(|ms| ms.saturating_mul(1_000_000)) else { return };
    let draw = |label, index| mix(mix(case.seed.0, content_hash(label)), index);
    let mut onsets_ns = Vec::from_iter(case.plan.outages().map(|outage| outage.start.as_nanos()));
    onsets_ns.sort_by_key(|onset_ns| draw("onset", *onset_ns));
    onsets_ns.truncate(PLANNED_MAX - 1);
    // Some faults wait for a request, and some last for the whole run.
    onsets_ns.push(below(draw("any", 0), case.plan.heal.at_ns.as_nanos().max(1)));
    let lead = |onset_ns: u64| onset_ns.saturating_sub(below(draw("lead", onset_ns), length_ns.max(1)));
    let mut starts_ns = Vec::from_iter(onsets_ns.into_iter().map(lead));
    starts_ns.sort_unstable();
    if let Some(client) = case.workload.clients.last_mut() {
        client.operations = starts_ns.len() as u32;
        client.starts_ns = BTreeMap::from_iter((0..).zip(starts_ns.into_iter().map(Time::from_nanos)));
    }
}
