//! `bench [NAME…]`: see `bench --help`.

use std::process::ExitCode;

fn main() -> ExitCode {
    let scenarios = [
        core_testbed::raft::scenario().build(),
        campaign::boxed(core_testbed::kv::scenario()).build(),
        full_testbed::store::scenario().build(),
        core_testbed::ring::wide().build(),
    ];
    bench::run(&scenarios, std::env::args_os().collect())
}
