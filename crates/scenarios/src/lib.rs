//! The systems under test of this repository, each as a [`Scenario`](campaign::Scenario).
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
//! | [`raft`] | a log replicated by the Raft core; also with changing members, with group commit, and with nodes that stay disconnected |
//! | [`paxos`](mod@paxos), [`zab`](mod@zab) | a log replicated by the core of Multi-Paxos, or of Zab |
//! | [`kv`] | a key-value store on each of the three cores, judged by the answers to clients |
//! | [`ring`](mod@ring) | keys that the ring core spreads over nodes; with wide positions and with narrow ones |
//! | [`store`](mod@store) | the sharded store: ranges on the ring, each replicated by the Raft core |
//! | [`wal`](mod@wal) | the write-ahead log alone |
//! | [`canary`] | must fail: an election in which voters forget their votes |
//! | [`nondeterministic`] | must fail when two processes are compared: the order of a hash map |
//!
//! [`replicated`] has the common parts of the logs. The logs, `store` and `wal` persist their records through [`segments`], the crate
//! `wal` on a simulated disk. `ring` uses the simpler [`hosting::Journal`].

pub mod canary;
pub mod kv;
pub mod nondeterministic;
pub mod paxos;
pub mod raft;
pub mod replicated;
pub mod ring;
pub mod segments;
pub mod store;
pub mod wal;
pub mod zab;

/// Returns every scenario of this repository, in the order of lists and campaigns.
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
        paxos::scenario().build(),
        zab::scenario().build(),
        boxed(kv::scenario()).build(),
        boxed(kv::leases()).build(),
        boxed(kv::members()).build(),
        kv::on::<paxos::Adapter>("kv/paxos").about("kv on Multi-Paxos, with reads in the log").build(),
        kv::on::<zab::Adapter>("kv/zab").about("kv on Zab, with reads in the log").build(),
        ring::wide().build(),
        ring::narrow().build(),
        store::scenario().build(),
        wal::scenario().build(),
        wal::rot().build(),
        canary::scenario().build(),
        nondeterministic::scenario().build(),
    ]
}
