//! Paxos, Zab, the store and the write-ahead log under test. With those of `raft-ring-scenarios`, these are all our scenarios.
//!
//! ```
//! let names: Vec<String> = all_scenarios::registry().iter().map(|scenario| scenario.name().to_owned()).collect();
//! assert!(names.contains(&"raft".to_owned()) && names.contains(&"zab".to_owned()));
//! ```
//!
//! # Map
//!
//! | module | scenario |
//! |---|---|
//! | [`paxos`](mod@paxos), [`zab`](mod@zab) | a log replicated by the core of Multi-Paxos, or of Zab; `elected` has their common parts |
//! | [`store`](mod@store) | the sharded store: ranges on the ring, each replicated by the Raft core |
//! | [`wal`](mod@wal) | the write-ahead log alone |

mod elected;
pub mod paxos;
pub mod store;
pub mod wal;
pub mod zab;

pub use elected::{CoreMessage, Mixed, kv};

/// Returns every scenario of this repository, in the order of lists and campaigns.
#[cfg(feature = "registry")]
pub fn registry() -> Vec<campaign::Scenario> {
    let mut all = raft_ring_scenarios::registry();
    let mut insert_after = |name: &str, scenarios: Vec<campaign::Scenario>| {
        let next = 1 + all.iter().position(|scenario| scenario.name() == name).expect("the core has this scenario");
        all.splice(next..next, scenarios);
    };
    insert_after("raft/requests", vec![paxos::scenario().build(), zab::scenario().build()]);
    insert_after(
        "kv/members",
        vec![
            kv::<paxos::Adapter>("kv/paxos").about("kv on Multi-Paxos, with reads in the log").build(),
            kv::<zab::Adapter>("kv/zab").about("kv on Zab, with reads in the log").build(),
        ],
    );
    insert_after("ring/narrow", vec![store::scenario().build(), wal::scenario().build(), wal::rot().build()]);
    all
}
