//! Raft and the ring under test, each scenario as a [`Scenario`](campaign::Scenario). `all-scenarios` adds the other systems.
//!
//! ```
//! let names: Vec<String> = raft_ring_scenarios::registry().iter().map(|scenario| scenario.name().to_owned()).collect();
//! assert!(names.contains(&"canary".to_owned()));
//! ```
//!
//! # Map
//!
//! | module | scenario |
//! |---|---|
//! | [`raft`] | a log replicated by the Raft core; also with changing members, with group commit, and with nodes that stay disconnected |
//! | [`kv`] | a key-value store on a replicated log, judged by the answers to clients |
//! | [`ring`](mod@ring) | keys that the ring core spreads over nodes; with wide positions and with narrow ones |
//! | [`canary`] | must fail: an election in which voters forget their votes |
//! | [`nondeterministic`] | must fail when two processes are compared: the order of a hash map |
//!
//! [`replicated`] has the common parts of the logs. They persist their records through [`segments`], the crate
//! `wal` on a simulated disk. `ring` uses the simpler [`adapters::Journal`].

pub mod canary;
pub mod kv;
pub mod nondeterministic;
pub mod raft;
pub mod replicated;
pub mod ring;
pub mod segments;

/// Returns the scenarios of this crate, in the order of lists and campaigns.
#[cfg(feature = "registry")]
pub fn registry() -> Vec<campaign::Scenario> {
    use campaign::boxed;

    // Boxed scenarios with the same processes share one copy of the engine.
    vec![
        raft::scenario().build(),
        raft::partial::scenario().build(),
        boxed(raft::members::scenario()).build(),
        raft::bursts().build(),
        raft::requests::scenario(),
        boxed(kv::scenario()).build(),
        boxed(kv::leases()).build(),
        boxed(kv::members()).build(),
        ring::wide().build(),
        ring::narrow().build(),
        canary::scenario().build(),
        nondeterministic::scenario().build(),
    ]
}
