//! The systems under test of this repository, each as a [`Scenario`].
//!
//! ```
//! let names: Vec<String> = scenarios::registry().iter().map(|scenario| scenario.name().to_owned()).collect();
//! assert!(names.contains(&"canary".to_owned()));
//! ```
//!
//! # Map
//!
//! | module | scenario |
//! |---|---|
//! | [`raft`] | a log replicated by the Raft core; also with changing members, and with nodes that stay disconnected |
//! | [`kv`] | a key-value store on the Raft core, judged by the answers to clients |
//! | [`ring`](mod@ring) | keys that the ring core spreads over nodes; with wide positions and with narrow ones |
//! | [`store`](mod@store) | the sharded store: ranges on the ring, each replicated by the Raft core |
//! | [`wal`](mod@wal) | the write-ahead log alone |
//! | [`canary`] | must fail: an election in which voters forget their votes |
//! | [`nondeterministic`] | must fail when two processes are compared: the order of a hash map |
//!
//! `raft`, `store` and `wal` persist their records through [`segments`], the crate `wal` on a simulated disk, and `ring` through
//! the simpler [`hosting::Journal`].

pub mod canary;
pub mod kv;
pub mod nondeterministic;
pub mod raft;
pub mod ring;
pub mod segments;
pub mod store;
pub mod wal;

use campaign::Scenario;

/// Returns every scenario of this repository, in the order of lists and campaigns.
pub fn registry() -> Vec<Scenario> {
    vec![
        raft::scenario().build(),
        raft::partial::scenario().build(),
        raft::members::scenario().build(),
        kv::scenario().build(),
        kv::leases().build(),
        kv::members().build(),
        ring::wide().build(),
        ring::narrow().build(),
        store::scenario().build(),
        wal::scenario().build(),
        canary::scenario().build(),
        nondeterministic::scenario().build(),
    ]
}
