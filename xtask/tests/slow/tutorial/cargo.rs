//! Cargo for all projects that these tests create.
//!
//! They share one target directory and one lock file, so cargo compiles the harness only once.
//! `raft` turns on further features of a dependency, which causes one more build.

use std::path::Path;
use std::process::Command;
use std::sync::LazyLock;

use super::{read, root};
use tests::program::{Ended, command, programs, temporary_directory};

/// The profile that the documents recommend.
pub const PROFILE: &str = r#"[profile.dev.package."*"]
debug = false
incremental = false
"#;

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
