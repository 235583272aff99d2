//! `bench [NAME…]`: see `bench --help`.

use std::process::ExitCode;

fn main() -> ExitCode {
    let scenarios = [
        scenarios::raft::scenario().build(),
        campaign::boxed(scenarios::kv::scenario()).build(),
        scenarios::store::scenario().build(),
        scenarios::ring::wide().build(),
    ];
    bench::run(&scenarios, std::env::args_os().collect())
}
