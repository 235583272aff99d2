//! Raft and the ring under simulation. Plain `cargo test` runs these tests.
//!
//! | module | content |
//! |---|---|
//! | `canary` | a planted bug is found, explained and replayed |
//! | `fresh_seeds` | the stored cases and 200 fresh seeds of each scenario |
//! | `traces` | snapshots of short runs of Raft and of the ring |

mod canary;
mod fresh_seeds;
mod traces;

const PROGRAM: &str = env!("CARGO_BIN_EXE_systems");

/// Returns a scenario as its crate has compiled it. A builder in a test would compile it again.
fn registered(name: &str) -> campaign::Scenario {
    let mut registry = raft_ring_scenarios::registry().into_iter();
    registry.find(|scenario| scenario.name() == name).unwrap_or_else(|| panic!("{name} is registered"))
}
