//! Both tiers of tests, the tests of each package and `cargo xtask` share one build of each library.

use std::collections::BTreeSet;
use std::fs;

use crate::architecture::cargo;
use crate::program::{Desk, command, root};

/// Returns each package that a command builds, with its features.
fn builds(selection: &[&str]) -> BTreeSet<String> {
    let tree = cargo(&[&["tree", "--prefix=none", "--format={p} [{f}]"], selection].concat());
    tree.lines().map(|line| line.trim_end_matches(" (*)").to_owned()).collect()
}

#[test]
fn each_selection_of_packages_has_the_features_of_the_workspace() {
    let (all, members) = (builds(&["--workspace"]), builds(&["--workspace", "--depth=0"]));
    let names = members.iter().filter_map(|line| line.split_whitespace().next());
    let tests = names.map(|name| vec!["--package", name]);
    let programs = ["xtask", "xtask-core", "squall-node"].map(|name| vec!["--package", name, "--edges=no-dev"]);
    let first_tier = Vec::new();
    let mut rebuilt = Vec::new();
    for selection in tests.chain(programs).chain([first_tier]) {
        for build in builds(&selection).difference(&all) {
            let (package, _) = build.rsplit_once('[').expect("a list of features");
            let expected = Vec::from_iter(all.iter().filter(|other| other.starts_with(package)));
            rebuilt.push(format!("{selection:?}: expected {expected:?}, received {build}"));
        }
    }
    assert!(rebuilt.is_empty(), "turn on these features by tests/workspace-hack:\n{}", rebuilt.join("\n"));
}

/// Returns the units of a command, each with the hash of all its settings. Cargo names them before it compiles the first one.
fn units(arguments: &str) -> BTreeSet<String> {
    let desk = Desk::new("shared_builds");
    desk.write("no-compiler", "#!/bin/sh\ncase $* in *--out-dir*) exit 1 ;; *) exec \"$@\" ;; esac\n");
    desk.paste("chmod +x no-compiler");
    let mut cargo = command(env!("CARGO"));
    cargo.current_dir(root()).env("RUSTC_WRAPPER", desk.path.join("no-compiler")).args(arguments.split(' '));
    let output =
        cargo.args(["--offline", "--locked", "--target-dir"]).arg(&desk.path).output().expect("there is cargo");
    let entries = fs::read_dir(desk.path.join("debug/.fingerprint")).unwrap_or_else(|_| panic!("{output:?}"));
    let names = BTreeSet::from_iter(entries.map(|entry| entry.expect("an entry").file_name().display().to_string()));
    assert!(names.iter().any(|name| name.starts_with("squall-raft-")), "{output:?}");
    names
}

/// Equal features are not enough: a crate also gets other settings if a build script shares it with a test.
#[test]
fn main_commands_compile_only_units_of_the_workspace() {
    let all = units("test --workspace");
    for arguments in ["test", "build -p xtask-core", "build -p xtask", "test -p squall-raft", "test -p systems"] {
        assert_eq!(&units(arguments) - &all, BTreeSet::new(), "cargo {arguments}");
    }
}
