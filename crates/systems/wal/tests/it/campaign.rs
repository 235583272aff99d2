//! Crashes on a simulated disk, and damage to the remaining files. The example `torture` runs any number of them.

use crate::torture::{Counts, trial};

#[test]
fn crashes_lose_no_synced_records_and_damage_is_refused() {
    let mut counts = Counts::default();
    (0..4000).for_each(|seed| trial(seed, 10, &mut counts));
    println!("{counts}");
    // Check that the campaign reached the interesting situations.
    let Counts { torn_tails, records_cut, records_kept_unsynced, segments_removed, void_segments, .. } = counts;
    let seen = [torn_tails, records_cut, records_kept_unsynced, segments_removed, void_segments, counts.failed_syncs];
    assert!(seen.iter().all(|count| *count > 100), "{counts}");
    let outcomes = [counts.refused, counts.refused_middle, counts.refused_missing_or_fork, counts.harmless];
    assert!(outcomes.iter().all(|count| *count > 50), "{counts}");
}

#[test]
fn a_seed_always_gives_the_same_trial() {
    let counts = |seed| {
        let mut counts = Counts::default();
        trial(seed, 20, &mut counts);
        counts
    };
    assert_eq!(counts(7), counts(7));
}
