//! Cargo for all projects that these tests create.
//!
//! They share one target directory and one lock file, so cargo compiles the harness only once for each of two profiles.
//! `raft` turns on further features of a dependency, which causes one more build.

use std::path::Path;
use std::process::Command;
use std::sync::LazyLock;

use super::{read, root};
use tests::program::{Ended, command, programs, temporary_directory};

/// The profile that the documents recommend.
pub const PROFILE: &str = r#"[profile.dev]
opt-level = 1
debug = "line-tables-only"
lto = "off"

[profile.dev.package]
"*".incremental = false
clap_builder.opt-level = 0
encoding_rs.opt-level = 0
indicatif.opt-level = 0
squall-campaign = { opt-level = 0, debug = false, debug-assertions = false }
squall-oracle = { debug = false, debug-assertions = false }
squall-sim = { debug = false, debug-assertions = false }
"#;

/// The lines of [`PROFILE`] for the engine and the checkers.
const ENGINE: &str = "squall-oracle = { debug = false, debug-assertions = false }
squall-sim = { debug = false, debug-assertions = false }
";

/// What replaces these lines in a test of a tokio program. `programs` has the frequent paths of its engine, and only from level 2 on
/// does rustc not link them to the unoptimised copies of generic functions in `sim`.
const ENGINE_FOR_TOKIO: &str = "squall-decoders = { opt-level = 0, debug = false, debug-assertions = false }
squall-oracle = { opt-level = 0, debug = false, debug-assertions = false }
squall-sim = { opt-level = 0, debug = false, debug-assertions = false }
squall-programs = { opt-level = 2, debug = false, debug-assertions = false }
";

/// Returns the profile that the documents recommend for a tokio program.
pub fn profile_for_tokio() -> String {
    PROFILE.replace(ENGINE, ENGINE_FOR_TOKIO)
}

/// Returns a lock file with all dependencies of the projects, and downloads them. The projects then work without a registry.
pub fn lock_file() -> &'static str {
    static LOCK_FILE: LazyLock<String> = LazyLock::new(|| {
        let lab = root().join("crates/lab");
        let fetched = command("cargo").args(["fetch", "--locked", "--target=host-tuple"]).current_dir(&lab).output();
        let fetched = Ended::from(fetched.expect("cargo starts"));
        assert_eq!(fetched.exit, Some(0), "{fetched:?}");
        read(&lab.join("Cargo.lock"))
    });
    &LOCK_FILE
}

/// Returns a shell that runs a line. `$SQUALL` is this repository, and `cargo squall` is its program.
pub fn shell(directory: &Path, line: &str) -> Command {
    let line = format!("PATH='{}:'\"$PATH\"; {line}", programs().join("examples").display());
    let mut shell = command("sh");
    shell.args(["-c", &line]).current_dir(directory).env("SQUALL", root());
    // `CARGO_TARGET_DIR` would also move the files of the harness, which the documents expect in `target`.
    shell.env("CARGO_BUILD_TARGET_DIR", temporary_directory().join("projects-target"));
    shell.env("CARGO_NET_OFFLINE", "true");
    for role in ["AUTHOR", "COMMITTER"] {
        shell.env(format!("GIT_{role}_NAME"), "A tester").env(format!("GIT_{role}_EMAIL"), "tester@example.com");
    }
    shell.env("GIT_CONFIG_GLOBAL", "/dev/null");
    shell
}
