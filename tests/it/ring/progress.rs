//! The recovery time after the heal.

use std::time::Duration;

use sim::{End, Expansion, Hex, RunOptions, mix};

use crate::registered;

/// The bound of the scenario must be generous. If most runs needed all of it, the liveness property would demand
/// little.
#[test]
fn ring_recovers_within_the_bound_and_mostly_within_a_second() {
    let ring = registered("ring");
    let mut times: Vec<Duration> = (0..200)
        .map(|seed| {
            let case = ring.spec().expand(Hex(mix(11, seed)), &Expansion::default());
            let outcome = ring.run(&case, &mut RunOptions::default()).expect("an expanded case fits");
            assert_eq!(outcome.end, End::Passed, "seed {}", case.seed);
            let [recovery] = outcome.recoveries[..] else { panic!("expected one liveness property") };
            assert_eq!(recovery.took, outcome.time.since(case.plan.heal.at_ns), "seed {}", case.seed);
            recovery.took
        })
        .collect();
    times.sort_unstable();
    let (median, last) = (times[times.len() / 2], times[times.len() - 1]);
    println!("median {median:?}, longest {last:?}");
    assert!(median < Duration::from_secs(1), "{median:?}");
}
