//! The options with which cargo has built this test, for printed hints.
//!
//! Without them, `cargo test NAME` can build a program that lacks the test, and pass. Cargo tells a test neither its target nor its
//! features. But it keeps both in a fingerprint beside the program. That file is private to cargo, so a hint also works without it.

use std::path::Path;
use std::{env, fs};

use serde::Deserialize;

/// The options of `cargo test` for one test program.
#[derive(Default, PartialEq, Eq, Debug)]
pub(crate) struct Build {
    /// For example `--test lock`.
    pub(crate) target: Vec<String>,
    /// The features and the profile.
    pub(crate) options: Vec<String>,
    /// `RUSTFLAGS`, if they can turn on a test.
    pub(crate) flags: Option<String>,
}

/// Each field is a list in JSON, within a string.
#[derive(Deserialize)]
struct Fingerprint {
    features: String,
    declared_features: String,
}

/// The beginning of a fingerprint's name, and the option for this kind of target.
const KINDS: [(&str, &str); 5] = [
    ("test-integration-test-", "--test"),
    ("test-lib-", "--lib"),
    ("test-bin-", "--bin"),
    ("test-example-", "--example"),
    ("test-bench-", "--bench"),
];

impl Build {
    /// Returns the options of the running test program.
    #[expect(clippy::disallowed_methods, reason = "the variable changes only a printed hint")]
    pub(crate) fn of_this_test(package: &str) -> Build {
        let build = env::current_exe().ok().and_then(|program| Build::of(&program, package));
        Build { flags: env::var("RUSTFLAGS").ok().filter(|flags| flags.contains("--cfg")), ..build.unwrap_or_default() }
    }

    /// The program is `PROFILE/deps/TARGET-HASH`, and its fingerprint `PROFILE/.fingerprint/PACKAGE-HASH/KIND-TARGET.json`.
    fn of(program: &Path, package: &str) -> Option<Build> {
        let (_, hash) = program.file_stem()?.to_str()?.rsplit_once('-')?;
        let profile = program.parent()?.parent()?;
        let files = fs::read_dir(profile.join(".fingerprint").join(format!("{package}-{hash}"))).ok()?;
        let (file, target) =
            files.flatten().find_map(|file| Some((file.path(), target(file.file_name().to_str()?)?)))?;
        let mut options = features(&file).unwrap_or_default();
        match profile.file_name()?.to_str()? {
            "debug" => {}
            "release" => options.push("--release".to_owned()),
            other => options.extend(["--profile", other].map(str::to_owned)),
        }
        Some(Build { target, options, flags: None })
    }
}

fn target(file: &str) -> Option<Vec<String>> {
    let file = file.strip_suffix(".json")?;
    let (name, option) = KINDS.into_iter().find_map(|(kind, option)| Some((file.strip_prefix(kind)?, option)))?;
    Some([option].into_iter().chain((option != "--lib").then_some(name)).map(str::to_owned).collect())
}

fn features(file: &Path) -> Option<Vec<String>> {
    let fingerprint: Fingerprint = serde_json::from_slice(&fs::read(file).ok()?).ok()?;
    let list = |text: &str| serde_json::from_slice::<Vec<String>>(text.as_bytes()).ok();
    let (mut enabled, declared) = (list(&fingerprint.features)?, list(&fingerprint.declared_features)?);
    let has_default = |features: &[String]| features.iter().any(|feature| feature == "default");
    let mut options = Vec::new();
    if has_default(&declared) && !has_default(&enabled) {
        options.push("--no-default-features".to_owned());
    }
    enabled.retain(|feature| feature != "default");
    if !enabled.is_empty() {
        options.extend(["--features".to_owned(), enabled.join(",")]);
    }
    Some(options)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// This test fails if cargo changes its private files.
    #[test]
    fn this_test_knows_its_target_and_features() {
        let Build { target, options, .. } = Build::of_this_test(env!("CARGO_PKG_NAME"));
        assert_eq!(target, ["--lib"]);
        assert_eq!(options.starts_with(&["--features", "cli"].map(str::to_owned)), cfg!(feature = "cli"));
    }
}
