//! The settings and the first state of the core, from the knobs of a run.

use std::sync::Arc;

use oracle::consensus::Entry;
use raft::{Config, Index, Members, Position, Recovered, Snapshot, Term};
use sim::{Io, NodeId, Protocol, content_hash};

use crate::replicated::{Machine, Origin, node, number, snapshot};

/// Converts between the numbers of the core and those of facts. A number of the core below the origin becomes 0.
impl Origin {
    pub(super) fn new(io: &Io<'_, impl Protocol>) -> Origin {
        let [term, index] = ["first_term_bits", "first_index_bits"].map(|knob| (1 << io.knob(knob)) - 2);
        // The snapshot before a late index needs a term.
        Origin { term: term.max(u64::from(index > 0)), index }
    }

    /// Returns an index of the core as an index of facts.
    pub(super) fn stated(self, index: Index) -> u64 {
        index.0.saturating_sub(self.index)
    }

    /// Returns a term of the core as a term of facts.
    pub(super) fn stated_term(self, term: Term) -> u64 {
        term.0.saturating_sub(self.term)
    }

    /// Returns an index of facts as an index of the core.
    pub(super) fn core(self, index: u64) -> Index {
        Index(self.index + index)
    }

    pub(super) fn entry(self, entry: &raft::Entry) -> Entry {
        Entry {
            index: self.stated(entry.index),
            term: self.stated_term(entry.term),
            payload: content_hash(&entry.payload),
        }
    }
}

/// Returns the state of a node with an empty disk. A log with a late origin begins with a snapshot of an empty machine.
pub(super) fn first_state<M: Machine>(io: &Io<'_, impl Protocol>) -> Recovered {
    let (mut state, Origin { term, index }) = (Recovered::default(), Origin::new(io));
    state.hard_state.term = Term(term);
    if index > 0 {
        state.snapshot = Some(Snapshot {
            last: Position { term: Term(term), index: Index(index) },
            members: Arc::new(Members::new(founders(io), Vec::new()).expect("the founders differ")),
            state: snapshot::encode(&[], &M::default()),
        });
    }
    state
}

pub(super) fn config(io: &Io<'_, impl Protocol>) -> Config {
    let shortest = io.knob_ms("election_timeout_ms");
    let heartbeats = u32::try_from(io.knob("heartbeats_per_timeout")).expect("the knob is at most 10");
    let may_lease = io.knob("check_quorum") > 0 && io.find_knob("leases") != Some(0);
    Config {
        id: raft_id(io.id()),
        incarnation: io.incarnation().into(),
        founders: founders(io),
        election_timeout_min: shortest,
        election_timeout_max: shortest + io.knob_ms("election_spread_ms"),
        election_delay: io.knob_ms("election_delay_ms") * u32::from(io.id().number() - 1),
        heartbeat_interval: shortest / heartbeats,
        max_entries_per_append: io.knob("max_entries_per_append") as usize,
        max_entries_in_flight: io.knob("max_entries_in_flight") as usize,
        max_message_bytes: io.knob("max_message_bytes") as usize,
        max_bytes_in_flight: io.knob("max_bytes_in_flight") as usize,
        max_uncommitted_bytes: io.knob("max_uncommitted_bytes") as usize,
        trailing_entries: io.knob("trailing_entries") as usize,
        pre_vote: io.knob("pre_vote") > 0,
        check_quorum: io.knob("check_quorum") > 0,
        lease_drift_ppm: u32::try_from(io.knob("lease_drift_ppm")).ok().filter(|drift| *drift > 0 && may_lease),
        seed: io.seed(),
    }
}

/// Returns the voters with which the cluster begins.
pub(super) fn founders(io: &Io<'_, impl Protocol>) -> Vec<raft::NodeId> {
    let count = match io.knob("founders") as usize {
        0 => io.nodes().len(),
        count => count,
    };
    io.nodes().iter().take(count).copied().map(raft_id).collect()
}

pub(super) fn raft_id(id: NodeId) -> raft::NodeId {
    raft::NodeId(number(id))
}

pub(super) fn sim_id(id: raft::NodeId) -> NodeId {
    node(id.0)
}
