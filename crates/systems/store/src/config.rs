//! The settings of a node.

use std::time::Duration;

use crate::id::{GroupId, NodeId, ReplicaId};
use crate::member::Profile;
use crate::placement::Placement;

/// The settings of one node.
#[derive(Clone, Debug)]
pub struct Config {
    /// This node's name.
    pub id: NodeId,
    /// Its zone and addresses.
    pub profile: Profile,
    /// The placement for a start with an empty journal. All founders of a cluster pass the same
    /// [`Placement::founding`]. A joining node passes [`Placement::default`].
    pub founding: Placement,
    /// Nodes to ask for the placement, besides the known members. A joining node needs at least one.
    pub contacts: Vec<NodeId>,
    /// Other nodes take over the replicas of a node that neither greets the directory nor answers a probe for this many ticks.
    pub silence_ticks: u64,
    /// A range splits when its keys and values have more bytes.
    pub range_bytes: usize,
    /// A replica takes a snapshot when its log has more bytes than this, and more than its last snapshot.
    pub log_bytes: usize,
}

/// The length of a tick on the clock of Raft; any length would do. Only ticks advance this clock, so all leaders of a
/// node send their heartbeats together.
pub(crate) const RAFT_TICK: Duration = Duration::from_secs(1);

/// The most entries that a leader sends to a follower without an acknowledgement.
pub(crate) const ENTRIES_IN_FLIGHT: usize = 256;

impl Config {
    /// The shortest election timeout. The longest is twice as long.
    pub const ELECTION_TICKS: u32 = 5;
    /// The default of `silence_ticks`.
    pub const SILENCE_TICKS: u32 = 600;
    /// The default of `range_bytes`.
    pub const RANGE_BYTES: usize = 4 << 20;
    /// The default of `log_bytes`.
    pub const LOG_BYTES: usize = 1 << 20;

    /// Returns settings that suit a tick of 100 ms.
    #[must_use]
    pub fn new(id: NodeId, profile: Profile, founding: Placement) -> Self {
        Self {
            id,
            profile,
            founding,
            contacts: Vec::new(),
            silence_ticks: Self::SILENCE_TICKS.into(),
            range_bytes: Self::RANGE_BYTES,
            log_bytes: Self::LOG_BYTES,
        }
    }

    pub(crate) fn raft(&self, group: GroupId, replica: ReplicaId) -> raft::Config {
        raft::Config {
            id: replica.into(),
            // Only reads on followers need it.
            incarnation: 0,
            // Each group begins with a snapshot, which names its members. A replica without one must not stand for election.
            founders: vec![raft::NodeId(u64::MAX)],
            election_timeout_min: RAFT_TICK * Self::ELECTION_TICKS,
            election_timeout_max: RAFT_TICK * Self::ELECTION_TICKS * 2,
            election_delay: Duration::ZERO,
            heartbeat_interval: RAFT_TICK,
            max_entries_per_append: 256,
            max_entries_in_flight: ENTRIES_IN_FLIGHT,
            // By default 128 entries and 256 KiB. They shrink with the log, so small tests send snapshots in parts too.
            trailing_entries: self.log_bytes / 8_192,
            max_message_bytes: (self.log_bytes / 4).max(128),
            max_bytes_in_flight: 1 << 20,
            max_uncommitted_bytes: 4 << 20,
            pre_vote: true,
            check_quorum: true,
            lease_drift_ppm: None,
            seed: if let GroupId::Range(first) = group { first } else { u64::MAX },
        }
    }
}
