//! The async tutorial outside of the checkout, with a harness that comes as packages or from a git repository.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::PathBuf;
use std::{env, fs};

use manual::followed::ASYNC_SERVICE;
use manual::{Step, steps};

use crate::tutorial::folder::Folder;
use crate::tutorial::root;

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// `squall-async`, and the packages that it needs.
const PACKAGES: [&str; 12] = [
    "squall-async",
    "squall-campaign",
    "squall-decoders",
    "squall-explain",
    "squall-intercept",
    "squall-oracle",
    "squall-os",
    "squall-programs",
    "squall-shrink",
    "squall-sim",
    "squall-fault-sweep",
    "squall-wire",
];

#[test]
fn async_tutorial_finds_its_bug_with_the_packages_for_the_registry() {
    let folder = Folder::empty_at(outside("packages"));
    // An optional dependency needs a package, but cargo would warn of a patch for it.
    let selected = PACKAGES.map(|package| format!("--package {package}")).join(" ")
        + " --package squall-applications --package squall-binary --package squall-clients --package squall-adapters"
        + " --package squall-scenario-file --package squall-databases";
    let options = "--manifest-path \"$SQUALL/Cargo.toml\" --locked --no-verify --allow-dirty --target-dir packed";
    must_run(&folder, &format!("cargo package {selected} {options}"));
    // With the old times in the archives, cargo would take the build of an earlier run for fresh.
    must_run(&folder, "for package in packed/package/*.crate; do tar -xzmf \"$package\" || exit; done");
    let patch = |package| format!("{package} = {{ path = \"{package}-{VERSION}\" }}\n");
    let patches: String = PACKAGES[1..].iter().map(patch).collect();
    folder.write(".cargo/config.toml", &format!("[patch.crates-io]\n{patches}"));

    finds_the_bug(folder, &format!("--path squall-async-{VERSION}"), "");
}

#[test]
fn async_tutorial_finds_its_bug_with_a_git_dependency() {
    let folder = Folder::empty_at(outside("git"));
    // The checkout may be shallow or have changes, so its files get a repository of their own. With fixed dates, the same files
    // give the same commit, and cargo compiles them only once.
    must_run(
        &folder,
        "export GIT_DIR=\"$PWD/squall.git\" GIT_AUTHOR_DATE='@0 +0000' GIT_COMMITTER_DATE='@0 +0000' && \
         git init --quiet --bare --initial-branch main && cd \"$SQUALL\" && \
         git --work-tree . add --all && git --work-tree . commit --quiet --message 'The checkout'",
    );

    // An offline cargo refuses even a local repository.
    finds_the_bug(folder, "--git \"file://$PWD/squall.git\"", "CARGO_NET_OFFLINE=false");
}

/// Follows the tutorial until its test fails. `source` replaces the clone in `cargo add`, and each command gets these variables.
fn finds_the_bug(folder: Folder, source: &str, variables: &str) {
    let mut steps = steps(ASYNC_SERVICE);
    steps.truncate(steps.iter().position(Step::fails).expect("a command fails") + 1);
    for mut step in steps {
        if let Step::Run { command, .. } = &mut step {
            *command = format!("{variables} {}", command.replace("--path \"$SQUALL/crates/async\"", source));
        }
        folder.follow(&step);
    }
    let tree = must_run(&folder, &format!("{variables} cargo tree"));
    assert!(tree.contains("squall-sim v") && !tree.contains(&*root().join("crates").to_string_lossy()), "{tree}");
    fs::remove_dir_all(&folder.path).expect("a temporary directory can be removed");
}

/// Returns a temporary directory. Each checkout has its own, and keeps it from run to run, so that old builds do not pile up.
fn outside(name: &str) -> PathBuf {
    let mut checkout = DefaultHasher::new();
    root().hash(&mut checkout);
    let path = env::temp_dir().join(format!("squall-{name}-{:016x}", checkout.finish()));
    assert!(!path.starts_with(root()), "expected a temporary directory outside of the checkout: {}", path.display());
    path
}

/// Runs a line that must succeed, and returns its output.
fn must_run(folder: &Folder, line: &str) -> String {
    let ended = folder.run(line);
    assert_eq!(ended.exit, Some(0), "{line}: {ended:?}");
    ended.stdout
}
