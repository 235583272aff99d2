//! `bench [NAME…]`: see `bench --help`.

use std::process::ExitCode;

fn main() -> ExitCode {
    let scenarios = [
        raft_ring_scenarios::raft::scenario().build(),
        campaign::boxed(raft_ring_scenarios::kv::scenario()).build(),
        all_scenarios::store::scenario().build(),
        raft_ring_scenarios::ring::wide().build(),
    ];
    bench::run(&scenarios, std::env::args_os().collect())
}
