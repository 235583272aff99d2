//! The recovery time after the heal.

use std::time::Duration;

use sim::{End, Expansion, Hex, RunOptions, mix};

use crate::registered;

/// The bound of the scenario must be generous. If most runs needed all of it, the liveness property would demand
/// little.
#[test]
fn raft_recovers_within_the_bound_and_mostly_within_two_seconds() {
    let raft = registered("raft");
    let mut times: Vec<Duration> = (0..200)
        .map(|seed| {
            let case = raft.spec().expand(Hex(mix(11, seed)), &Expansion::default());
            let outcome = raft.run(&case, &mut RunOptions::default()).expect("an expanded case fits");
            assert_eq!(outcome.end, End::Passed, "seed {}", case.seed);
            // A run can be longer, because it also waits for steady elections.
            let progress = outcome.recoveries.iter().find(|recovery| recovery.property == "liveness");
            let recovery = progress.expect("the scenario demands progress");
            recovery.took
        })
        .collect();
    times.sort_unstable();
    let (median, last) = (times[times.len() / 2], times[times.len() - 1]);
    println!("median {median:?}, longest {last:?}");
    assert!(median < Duration::from_secs(2), "{median:?}");
}
