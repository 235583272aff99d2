//! Long runs without faults, with clients that never run out of operations.

use campaign::Scenario;
use sim::{Case, Disks, Expansion, Hex, Network, RunOptions, Time};

use crate::heap;
use crate::row::{Row, Unit};
use crate::turns::{Effort, in_turns, timed};

const SEEDS: u64 = 8;

/// The virtual seconds after which a cluster has a leader, and its buffers have grown.
const WARM_SECONDS: u64 = 5;

/// Counts the allocations of the events between two moments, of all layers together.
pub(crate) fn allocations_row(scenario: &Scenario) -> Row {
    let [(early_events, early), (events, late)] =
        [WARM_SECONDS, 2 * WARM_SECONDS].map(|seconds| heap::usage(|| run(scenario, seconds)));
    let allocations = (late.allocations - early.allocations) as f64 / (events - early_events) as f64;
    Row::exact(format!("allocations for an event of `{}`", scenario.name()), Unit::Count, allocations)
}

/// Measures the mean time of an event in long runs, beside short ones.
pub(crate) fn length_row(scenario: &Scenario, effort: Effort) -> Row {
    let event_ns = |seconds| {
        let (events, total_ns) = timed(|| run(scenario, seconds));
        total_ns / events as f64
    };
    let name = format!("an event of `{}`, runs of {} s", scenario.name(), 10 * WARM_SECONDS);
    let rivals = ["a tenth of the length"];
    in_turns(name, &rivals, effort.rounds, || [event_ns(10 * WARM_SECONDS), event_ns(WARM_SECONDS)])
}

/// Runs all seeds for this virtual time. Returns the number of events.
fn run(scenario: &Scenario, seconds: u64) -> u64 {
    let events = |seed| {
        let mut options = RunOptions { until_heal: true, ..RunOptions::default() };
        let outcome = scenario.run(&calm(scenario, seed, seconds), &mut options).expect("the case fits its scenario");
        assert!(outcome.violation().is_none(), "{:?}", outcome.violation());
        outcome.events
    };
    (0..SEEDS).map(events).sum()
}

fn calm(scenario: &Scenario, seed: u64, seconds: u64) -> Case {
    let mut case = scenario.spec().expand(Hex(seed), &Expansion::default());
    case.plan.items.clear();
    case.plan.heal.at_ns = Time::from_nanos(seconds * 1_000_000_000);
    (case.network, case.disks) = (Network::calm(1_000_000..=2_000_000), Disks::default());
    // Seeds without a pause would have nearly all events.
    case.knobs.insert("think_ms".to_owned(), 50);
    case.workload.clients.iter_mut().for_each(|client| client.operations = 100_000);
    case
}
