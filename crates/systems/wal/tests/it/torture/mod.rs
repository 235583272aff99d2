//! Successive instances of a log on a simulated disk, each ended at a random point, and damage to the remaining files.
//!
//! | module | contents |
//! |---|---|
//! | `random` | random numbers from a seed |
//! | `disk` | the parts of writes, files and names that survive a crash |
//! | `history` | a log in use, with its expected records after each crash |
//! | `rot` | damage to durable data, and its expected effect |
//!
//! The tests use it, and so does the example `torture`, which runs any number of trials.

pub mod disk;
pub mod history;
pub mod random;
pub mod rot;

use std::fmt;

use history::History;
use random::Random;

/// The results of a campaign.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    pub trials: u64,
    pub machine_crashes: u64,
    pub process_crashes: u64,
    pub failed_syncs: u64,
    pub torn_tails: u64,
    pub records_cut: u64,
    pub records_kept_unsynced: u64,
    pub segments_removed: u64,
    pub void_segments: u64,
    pub mutations: u64,
    pub refused: u64,
    pub refused_middle: u64,
    pub refused_missing_or_fork: u64,
    pub refused_by_host: u64,
    pub harmless: u64,
    pub lost_writes: u64,
}

impl Counts {
    pub fn crashes(&self) -> u64 {
        self.machine_crashes + self.process_crashes
    }
}

impl fmt::Display for Counts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{self:#?}\n{} crashes, {} mutations", self.crashes(), self.mutations)
    }
}

/// Runs one log, and damages its files in `mutations` ways. Panics with the seed if a check fails.
pub fn trial(seed: u64, mutations: u64, counts: &mut Counts) {
    let mut history = History::new(seed, Random::new(seed));
    history.run(counts);
    counts.trials += 1;
    rot::damage(&mut history, mutations, counts);
}
