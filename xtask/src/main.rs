//! The program `cargo xtask`.

use std::process::ExitCode;

/// Each run builds and drops a whole cluster. The allocator of glibc would take a tenth of a campaign for that.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    xtask::main(std::env::args_os().skip(1).collect())
}
