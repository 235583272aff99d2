//! Our engine beside a bare heap and `turmoil`, with the same workload.
//!
//! | module | holds |
//! |---|---|
//! | `workload` | ping-pong with losses and deadlines, independent of an engine |
//! | `engine`, `floor`, `turmoil` | this workload on each of the three |

mod engine;
mod floor;
mod turmoil;
mod workload;

use self::engine::Engine;
use self::floor::Floor;
use self::turmoil::Turmoil;
use self::workload::{HOSTS, Runs};
use crate::heap;
use crate::row::{Results, Row, Unit};
use crate::turns::{Effort, in_turns, timed};

const SEED: u64 = 1;

/// The messages in flight.
const QUEUES: [u32; 3] = [50, 1_000, 100_000];

/// Measures the time for one message.
pub(crate) fn measure(effort: Effort) -> Results {
    QUEUES.into_iter().map(|queue| row(queue, effort)).collect()
}

fn row(queue: u32, Effort { events, rounds }: Effort) -> Row {
    let (mut ours, mut floor, mut peer) =
        (Engine::new(HOSTS, queue, SEED), Floor::new(queue, SEED), Turmoil::new(queue, SEED));
    // Each send of turmoil scans the messages on its link.
    let few = events / if queue > 1_000 { 100 } else { 10 };
    let mut round = || [message_ns(&mut ours, events), message_ns(&mut floor, events), message_ns(&mut peer, few)];
    round();
    in_turns(format!("a message, {queue} in flight"), &["bare heap", "turmoil"], rounds, round)
}

/// Measures a large cluster beside a small one, with ten messages in flight for each node.
pub(crate) fn nodes_row(Effort { events, rounds }: Effort) -> Row {
    let mut clusters = [101, 5].map(|hosts| Engine::new(hosts, 10 * u32::from(hosts), SEED));
    let mut round = || clusters.each_mut().map(|cluster| message_ns(cluster, events));
    round();
    in_turns("a message of the engine alone, 101 nodes".into(), &["5 nodes"], rounds, round)
}

/// Measures a run after many events beside a new one.
pub(crate) fn length_row(Effort { events, rounds }: Effort) -> Row {
    let mut old = Engine::new(HOSTS, 50, SEED);
    old.fire(10 * events);
    in_turns(format!("a message after {} others", 10 * events), &["a new run"], rounds, || {
        [message_ns(&mut old, events), message_ns(&mut Engine::new(HOSTS, 50, SEED), events)]
    })
}

/// Counts the allocations for one event in the steady state.
pub(crate) fn allocations_row() -> Row {
    const EVENTS: u64 = 200_000;
    let mut engine = Engine::new(HOSTS, 50, SEED);
    engine.fire(EVENTS);
    let (_, used) = heap::usage(|| engine.fire(EVENTS));
    let allocations = used.allocations as f64 / EVENTS as f64;
    Row::exact("allocations for an event of the engine alone".into(), Unit::Count, allocations)
}

/// Returns a function that fires this number of events.
pub(crate) fn work(queue: u32, events: u64) -> impl FnOnce() {
    let mut engine = Engine::new(HOSTS, queue, SEED);
    move || _ = engine.fire(events)
}

fn message_ns(runs: &mut impl Runs, events: u64) -> f64 {
    let (delivered, total_ns) = timed(|| runs.fire(events));
    total_ns / delivered as f64
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the counts for one second of virtual time, without the start of the run.
    fn rates(mut runs: impl Runs) -> [u64; 3] {
        const EVENTS: u64 = 400_000;
        runs.fire(EVENTS);
        let (from_ns, before) = (runs.now_ns(), runs.counts());
        runs.fire(EVENTS);
        let (span_ns, after) = (runs.now_ns() - from_ns, runs.counts());
        [after.delivered - before.delivered, after.stale - before.stale, after.repeated - before.repeated]
            .map(|count| count * 1_000_000_000 / span_ns)
    }

    /// A ratio is only meaningful if both sides do the same work: equal deliveries, losses and repetitions a second.
    #[test]
    fn the_engine_and_the_floor_do_the_same_work() {
        for queue in [50, 1_000] {
            let (ours, floor) = (rates(Engine::new(HOSTS, queue, 1)), rates(Floor::new(queue, 1)));
            // A round trip takes 11 ms on average, so a slot has about 182 deliveries a second. Losses cost a tenth.
            assert!(ours[0].abs_diff(u64::from(queue) * 150) < u64::from(queue) * 25, "{queue}: {ours:?}");
            for ((ours, floor), tolerance_percent) in ours.into_iter().zip(floor).zip([2, 100, 6]) {
                let apart = ours.abs_diff(floor) * 100;
                assert!(apart <= floor.max(1) * tolerance_percent, "{queue} slots: ours {ours}, floor {floor}");
            }
        }
    }

    /// Its latencies have another shape, so its rate differs somewhat.
    #[test]
    fn turmoil_does_similar_work() {
        let [delivered, _, repeated] = rates(Turmoil::new(50, 1));
        assert!(delivered.abs_diff(50 * 150) < 50 * 50, "{delivered} deliveries a second");
        assert!((delivered / 200..delivered / 20).contains(&repeated), "{repeated} repetitions a second");
    }

    #[test]
    fn engine_does_not_allocate_in_the_steady_state() {
        assert_eq!(allocations_row().ours.median, 0.0);
    }
}
