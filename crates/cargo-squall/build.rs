//! Records the commit for `--version`.

use std::process::Command;

#[expect(clippy::disallowed_methods, reason = "cargo passes the profile in a variable")]
fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    // Otherwise each commit would make `cargo test` compile this package again.
    let is_release = std::env::var("PROFILE").is_ok_and(|profile| profile == "release");
    let commit = is_release.then(commit).flatten().map(|commit| format!(" ({commit})"));
    println!("cargo::rustc-env=SQUALL_VERSION={}{}", env!("CARGO_PKG_VERSION"), commit.unwrap_or_default());
}

fn commit() -> Option<String> {
    // A vendored copy lies in the repository of another project.
    git(&["rev-parse", "--show-prefix"]).filter(|prefix| prefix == "crates/cargo-squall/")?;
    // Each commit and each checkout adds a line to this log.
    println!("cargo::rerun-if-changed={}", git(&["rev-parse", "--git-path", "logs/HEAD"])?);
    git(&["rev-parse", "--short=8", "HEAD"])
}

fn git(arguments: &[&str]) -> Option<String> {
    let output = Command::new("git").args(arguments).output().ok().filter(|output| output.status.success())?;
    Some(String::from_utf8(output.stdout).ok()?.trim().to_owned())
}
