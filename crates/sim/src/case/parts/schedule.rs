//! The policies by which a hosted program switches between its threads.

use std::fmt;

use serde::{Deserialize, Serialize};

/// A policy for the choice of the next thread.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum ThreadSchedule {
    /// The running thread gives way to a random one, with a fixed chance.
    RandomWalk,
    /// Probabilistic concurrency testing (Burckhardt et al., ASPLOS 2010): random priorities, and one change of them.
    #[serde(rename = "pct_depth_2")]
    Pct2,
    /// The same with two changes.
    #[serde(rename = "pct_depth_3")]
    Pct3,
    /// A random walk that also holds a thread back while virtual time passes. It needs the fault `pause`.
    Starvation,
}

impl ThreadSchedule {
    /// Returns the policy for a value of [`THREAD_SCHEDULE`](crate::THREAD_SCHEDULE). There is none for 0, and for an unknown value.
    pub const fn from_knob(value: u64) -> Option<ThreadSchedule> {
        match value {
            1 => Some(ThreadSchedule::RandomWalk),
            2 => Some(ThreadSchedule::Pct2),
            3 => Some(ThreadSchedule::Pct3),
            4 => Some(ThreadSchedule::Starvation),
            _ => None,
        }
    }

    /// Returns the value of [`THREAD_SCHEDULE`](crate::THREAD_SCHEDULE) that selects this policy.
    pub const fn to_knob(self) -> u64 {
        self as u64 + 1
    }
}

impl fmt::Display for ThreadSchedule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            ThreadSchedule::RandomWalk => "random walk",
            ThreadSchedule::Pct2 => "PCT with depth 2",
            ThreadSchedule::Pct3 => "PCT with depth 3",
            ThreadSchedule::Starvation => "starvation",
        })
    }
}

/// A set of switches between threads. Six parts of its hash each put a switch into one of eight buckets, so there are 48 buckets.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
#[serde(try_from = "BucketsForm", into = "BucketsForm")]
pub struct SwitchBuckets(pub u64);

impl SwitchBuckets {
    /// The set of all buckets.
    pub const ALL: SwitchBuckets = SwitchBuckets((1 << 48) - 1);

    /// Returns a byte for each part of the hash, with a bit for each bucket.
    pub fn bytes(self) -> [u8; 6] {
        let [bytes @ .., _, _] = self.0.to_le_bytes();
        bytes
    }
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum BucketsForm {
    All,
    Buckets(Vec<u32>),
}

impl From<SwitchBuckets> for BucketsForm {
    fn from(set: SwitchBuckets) -> BucketsForm {
        let buckets = (0..u64::BITS).filter(|bucket| set.0 >> bucket & 1 == 1);
        if set == SwitchBuckets::ALL { BucketsForm::All } else { BucketsForm::Buckets(buckets.collect()) }
    }
}

impl TryFrom<BucketsForm> for SwitchBuckets {
    type Error = &'static str;

    fn try_from(form: BucketsForm) -> Result<SwitchBuckets, &'static str> {
        let BucketsForm::Buckets(buckets) = form else { return Ok(SwitchBuckets::ALL) };
        let add = |bits: u64, bucket: u32| (bucket < SwitchBuckets::ALL.0.count_ones()).then(|| bits | 1_u64 << bucket);
        buckets.into_iter().try_fold(0, add).map(SwitchBuckets).ok_or("expected buckets from 0 to 47")
    }
}
