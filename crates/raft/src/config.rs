//! The settings of a node.

use std::time::Duration;

use crate::digest::Digest;
use crate::error::ConfigError;
use crate::id::NodeId;

/// The settings of one node, validated by [`Raft::new`](crate::Raft::new). [`Config::new`] has values for one data centre.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Config {
    /// This node's id.
    pub id: NodeId,
    /// A number that no earlier start of this node had, such as a count of its starts. A follower uses it to
    /// reject answers to reads from before its restart.
    pub incarnation: u64,
    /// The voters with which the cluster began, in any order. Later changes are in the log. All nodes need the same
    /// list. A node outside of it waits until a leader adds it.
    pub founders: Vec<NodeId>,
    /// The shortest election timeout (Raft §5.2).
    pub election_timeout_min: Duration,
    /// The longest election timeout, inclusive; with `election_delay`, at most [`Config::LONGEST_TIMEOUT`]. A wider range
    /// makes split votes rarer.
    pub election_timeout_max: Duration,
    /// An addition to each election timeout, mostly zero. It gives a node a lower priority. If it is longer than the range of the
    /// timeouts, the others stand for election first.
    ///
    /// Use it with `pre_vote`. Otherwise a preferred node that reaches only a minority can prevent all elections.
    pub election_delay: Duration,
    /// The time between a leader's heartbeats, shorter than the shortest election timeout. If nothing else is sent, a
    /// lost append goes unnoticed for this long.
    pub heartbeat_interval: Duration,
    /// The maximum number of entries per append; at least 1.
    pub max_entries_per_append: usize,
    /// The maximum number of unacknowledged entries per follower; at least 1. Further entries wait for
    /// acknowledgements, and then leave in larger appends.
    pub max_entries_in_flight: usize,
    /// The maximum number of bytes in one message, counting only commands or the state of a snapshot; at least 1. A
    /// single longer command still fits.
    pub max_message_bytes: usize,
    /// The maximum number of bytes of unacknowledged commands per follower; at least 1. A single longer command is sent
    /// alone.
    pub max_bytes_in_flight: usize,
    /// The maximum number of bytes of uncommitted commands in a leadership; at least 1. The leader refuses further
    /// proposals. A single longer proposal is accepted, also one with several commands.
    pub max_uncommitted_bytes: usize,
    /// The number of entries that stay in memory although a snapshot includes them. A follower that lacks only these
    /// needs no snapshot. Choose more than the cluster commits while a snapshot is on its way. Otherwise a slow
    /// follower can get one snapshot after the other.
    pub trailing_entries: usize,
    /// Enables PreVote: a node enters a new term only if a majority would vote for it (dissertation §9.6), or if the
    /// leader asks it to. So a partitioned node does not raise its term. It can still depose the leader on its return
    /// unless `check_quorum` is enabled too: if its log is up to date, the others may elect it.
    ///
    /// Enable it if members change. A node that missed its removal would raise its term faster than the others, and
    /// depose each leader that adds it again.
    pub pre_vote: bool,
    /// Enables CheckQuorum: a leader steps down if no quorum answers it for the shortest election timeout. In addition,
    /// all nodes refuse votes while a leader is known to be alive, except in a transfer (dissertation §6.2, §4.2.3).
    /// Without `pre_vote`, a partitioned node still deposes the leader on its return, because it answers in a later
    /// term.
    pub check_quorum: bool,
    /// Enables leases, which need `check_quorum`: once a quorum has confirmed the leadership, the leader allows reads
    /// without asking again, for nearly the shortest election timeout. The value says how much slower one clock can be than
    /// another, in millionths of the faster rate. If a clock breaks this bound, a read can miss the latest writes.
    ///
    /// All nodes need the same value, and the same `election_timeout_min`. Once a transfer has begun, the leader uses no
    /// lease for the rest of its term, even if the transfer fails.
    pub lease_drift_ppm: Option<u32>,
    /// The seed of the election timeouts, used together with `id` and the term. Nodes may share a seed.
    pub seed: u64,
}

/// One million.
const PPM: u32 = 1_000_000;

impl Config {
    /// The longest accepted election timeout: one day.
    pub const LONGEST_TIMEOUT: Duration = Duration::from_secs(24 * 60 * 60);

    /// Returns settings for a cluster in one data centre: a heartbeat every 100 ms, election timeouts of 1 to 2 s, PreVote and
    /// CheckQuorum, and no leases. A round trip and a sync together must take far less than a second.
    ///
    /// The arguments are the fields that have no safe default. Each start of a node needs a new [`incarnation`](Self::incarnation).
    ///
    /// ```
    /// use raft::{Config, NodeId};
    ///
    /// let config = Config { trailing_entries: 100_000, ..Config::new(NodeId(1), 1, [1, 2, 3].map(NodeId)) };
    /// # assert!(config.pre_vote);
    /// ```
    #[must_use]
    pub fn new(id: NodeId, incarnation: u64, founders: impl IntoIterator<Item = NodeId>) -> Self {
        Self {
            id,
            incarnation,
            founders: founders.into_iter().collect(),
            election_timeout_min: Duration::from_secs(1),
            election_timeout_max: Duration::from_secs(2),
            election_delay: Duration::ZERO,
            heartbeat_interval: Duration::from_millis(100),
            max_entries_per_append: 256,
            max_entries_in_flight: 4_096,
            max_message_bytes: 1 << 20,
            max_bytes_in_flight: 8 << 20,
            max_uncommitted_bytes: 64 << 20,
            trailing_entries: 5_000,
            pre_vote: true,
            check_quorum: true,
            lease_drift_ppm: None,
            seed: 0,
        }
    }

    /// Rejects invalid settings.
    pub(crate) fn check(&self) -> Result<(), ConfigError> {
        self.check_times()?;
        if self.max_entries_per_append == 0 {
            return Err(ConfigError::EmptyAppends);
        }
        if self.max_entries_in_flight == 0 || self.max_bytes_in_flight == 0 {
            return Err(ConfigError::EmptyWindow);
        }
        if self.max_message_bytes == 0 {
            return Err(ConfigError::EmptyMessages);
        }
        if self.max_uncommitted_bytes == 0 {
            return Err(ConfigError::NoProposals);
        }
        match self.lease_drift_ppm {
            Some(_) if !self.check_quorum => Err(ConfigError::LeaseWithoutCheckQuorum),
            Some(received) if received >= PPM => Err(ConfigError::DriftTooHigh { below: PPM, received }),
            _ => Ok(()),
        }
    }

    /// Returns the length of a lease.
    ///
    /// A follower that hears the leader refuses votes for `election_timeout_min` by its own clock. If that clock is
    /// faster than the leader's, this time is shorter for the leader.
    pub(crate) fn lease(&self) -> Option<Duration> {
        self.lease_drift_ppm.map(|drift| self.election_timeout_min * (PPM - drift) / PPM)
    }

    pub(crate) fn digest(&self, digest: &mut Digest) {
        let Self {
            id,
            incarnation,
            founders,
            election_timeout_min,
            election_timeout_max,
            election_delay,
            heartbeat_interval,
            max_entries_per_append,
            max_entries_in_flight,
            max_message_bytes,
            max_bytes_in_flight,
            max_uncommitted_bytes,
            trailing_entries,
            pre_vote,
            check_quorum,
            lease_drift_ppm,
            seed,
        } = self;
        digest.word(id.0);
        digest.word(*incarnation);
        digest.count(founders.len());
        for voter in founders {
            digest.word(voter.0);
        }
        for duration in [election_timeout_min, election_timeout_max, election_delay, heartbeat_interval] {
            digest.remaining(*duration, Duration::ZERO);
        }
        digest.count(*max_entries_per_append);
        digest.count(*max_entries_in_flight);
        digest.count(*max_message_bytes);
        digest.count(*max_bytes_in_flight);
        digest.count(*max_uncommitted_bytes);
        digest.count(*trailing_entries);
        digest.word(u64::from(*pre_vote) | u64::from(*check_quorum) << 1);
        digest.option(lease_drift_ppm.map(u64::from));
        digest.word(*seed);
    }

    fn check_times(&self) -> Result<(), ConfigError> {
        let Self { election_timeout_min: min, election_timeout_max: max, .. } = *self;
        if min > max {
            return Err(ConfigError::TimeoutRangeReversed { min, max });
        }
        let max = max.saturating_add(self.election_delay);
        if max > Self::LONGEST_TIMEOUT {
            return Err(ConfigError::TimeoutTooLong { longest: Self::LONGEST_TIMEOUT, max });
        }
        if self.heartbeat_interval.is_zero() {
            return Err(ConfigError::NoHeartbeatInterval);
        }
        if self.heartbeat_interval >= min {
            let received = self.heartbeat_interval;
            return Err(ConfigError::HeartbeatTooSlow { below: min, received });
        }
        Ok(())
    }
}
