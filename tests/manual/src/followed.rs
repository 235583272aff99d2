//! The pages whose commands a stage of `.ci/slow` runs in an empty directory.

use crate::Page;

/// The tutorial with the project of [`PROGRAM_GUIDES`].
pub const QUICK_START: &str = "docs/tutorials/quick-start.md";
/// The tutorial with the project of [`ACTOR_GUIDES`].
pub const ELECTION: &str = "docs/tutorials/state-machine.md";
/// The tutorial of processes and checkers.
pub const LOCK_SERVICE: &str = "docs/tutorials/hosting.md";
/// The tutorial with TiKV's `raft`.
pub const REPLICATED_LOG: &str = "docs/tutorials/hosting-a-log.md";
/// The tutorial of the crash test.
pub const STORAGE_ENGINE: &str = "docs/tutorials/crash-test.md";
/// The tutorial with PostgreSQL.
pub const DATABASE: &str = "docs/tutorials/database.md";
/// The tutorial of a tokio service.
pub const ASYNC_SERVICE: &str = "docs/tutorials/hosting-async.md";

/// Each of these creates a Rust project.
pub const RUST_TUTORIALS: [&str; 7] =
    [QUICK_START, ELECTION, LOCK_SERVICE, REPLICATED_LOG, STORAGE_ENGINE, DATABASE, ASYNC_SERVICE];

/// Each of these uses the files of the previous ones.
pub const ACTOR_GUIDES: [&str; 3] =
    ["docs/guides/rust/actors.md", "docs/guides/rust/clients.md", "docs/guides/rust/scripts.md"];
/// The guides for programs that are linked into a test.
pub const PROGRAM_GUIDES: [&str; 4] = [
    "docs/guides/rust/services.md",
    "docs/guides/rust/program-scripts.md",
    "docs/guides/rust/from-turmoil.md",
    "docs/guides/rust/threads.md",
];

/// Returns the pages that need only the program `squall`.
pub fn server_guides() -> Vec<String> {
    let paths = Page::all().into_iter().map(|page| page.path);
    paths
        .filter(|path| {
            path.starts_with("docs/guides/servers/")
                || ["docs/guides/flaky-tests.md", "docs/tutorials/races.md"].contains(&path.as_str())
        })
        .collect()
}

/// Returns all pages that are followed by their [steps](crate::steps).
pub fn all() -> Vec<String> {
    let for_rust = RUST_TUTORIALS.into_iter().chain(ACTOR_GUIDES).chain(PROGRAM_GUIDES);
    for_rust.map(str::to_owned).chain(server_guides()).collect()
}
