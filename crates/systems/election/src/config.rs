//! The settings of an elector.

use std::fmt;
use std::time::Duration;

/// The settings of one elector.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Config {
    /// The number of nodes in the cluster, this one included.
    pub nodes: usize,
    /// The shortest election timeout.
    pub timeout_min: Duration,
    /// The longest election timeout. A wider range makes rival candidates rarer.
    pub timeout_max: Duration,
    /// The time between a leader's heartbeats.
    pub heartbeat_interval: Duration,
    /// Enables PreVote: a node stands for election only if a majority would vote for it (Ongaro's dissertation §9.6).
    pub pre_vote: bool,
    /// Enables CheckQuorum: a leader resigns if no majority answers it for the shortest timeout. In addition, nodes ignore
    /// candidates while they hear a leader (dissertation §6.2, §4.2.3).
    pub check_quorum: bool,
    /// The seed of the timeouts. Each node needs its own, or all stand for election at the same moment.
    pub seed: u64,
}

/// The reason for rejecting a [`Config`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ConfigError(Config);

impl Config {
    pub(crate) fn check(self) -> Result<Config, ConfigError> {
        let Config { timeout_min, timeout_max, heartbeat_interval, .. } = self;
        let is_ordered =
            !heartbeat_interval.is_zero() && heartbeat_interval < timeout_min && timeout_min <= timeout_max;
        if is_ordered { Ok(self) } else { Err(ConfigError(self)) }
    }

    /// Returns the timeout of an epoch. It depends on no earlier draw, so a lost message changes no timeouts of other epochs.
    pub(crate) fn timeout(&self, epoch: u64) -> Duration {
        let width_ns = u64::try_from((self.timeout_max - self.timeout_min).as_nanos()).unwrap_or(u64::MAX);
        let scaled_ns = (u128::from(mix(mix(self.seed) ^ epoch)) * (u128::from(width_ns) + 1)) >> 64;
        self.timeout_min + Duration::from_nanos(scaled_ns as u64)
    }

    /// Whether this many other nodes form a majority together with this one.
    pub(crate) fn is_quorum(&self, others: usize) -> bool {
        others >= self.nodes / 2
    }
}

/// One step of `SplitMix64` (Steele, Lea and Flood 2014).
fn mix(state: u64) -> u64 {
    let mut x = state.wrapping_add(0x9e37_79b9_7f4a_7c15);
    x = (x ^ (x >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    x = (x ^ (x >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    x ^ (x >> 31)
}

impl fmt::Display for ConfigError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Config { timeout_min, timeout_max, heartbeat_interval, .. } = self.0;
        write!(
            f,
            "expected 0 < heartbeat_interval < timeout_min <= timeout_max, received {heartbeat_interval:?}, {timeout_min:?} and \
             {timeout_max:?}"
        )
    }
}

impl std::error::Error for ConfigError {}
