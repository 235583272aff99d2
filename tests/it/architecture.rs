//! Rules that no lint checks: the dependencies between crates, and the sources of deterministic code.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use serde_json::Value;

use crate::program::{Ended, command};
use crate::sources::{Source, root, sources, without_comments, without_comments_or_strings, without_tests, words};

/// The allowed dependencies of a crate. Each new crate needs a rule.
struct Rule {
    name: &'static str,
    /// Crates of this workspace, including those for tests.
    inside: &'static [&'static str],
    outside: Outside,
}

/// Crates outside of this workspace, without those for tests.
enum Outside {
    Only(&'static [&'static str]),
    Anything,
}

use Outside::{Anything, Only};

const RULES: &[Rule] = &[
    // A core needs no dependency, so it can run anywhere. `serde` is optional.
    Rule { name: "raft", inside: &[], outside: Only(&["serde"]) },
    Rule { name: "paxos", inside: &[], outside: Only(&["serde"]) },
    Rule { name: "zab", inside: &[], outside: Only(&["serde"]) },
    Rule { name: "election", inside: &[], outside: Only(&["serde"]) },
    // Positions on the ring are SHA-1 hashes.
    Rule { name: "ring", inside: &[], outside: Only(&["sha1"]) },
    // The log needs only a checksum. One of its modules writes files.
    Rule { name: "wal", inside: &[], outside: Only(&["crc32c"]) },
    // Hosts may store sessions in snapshots by `serde`.
    Rule { name: "sessions", inside: &[], outside: Only(&["serde"]) },
    // The store composes the cores, and encodes its own records.
    Rule { name: "store", inside: &["raft", "ring", "sessions"], outside: Only(&["postcard", "serde"]) },
    // Only the tests of the node know the harness.
    Rule {
        name: "node",
        inside: &["async", "campaign", "all-scenarios", "oracle", "sim", "store", "wal", "workspace-hack"],
        outside: Anything,
    },
    // The example uses only published crates, as a user's project would.
    Rule {
        name: "example-kv",
        inside: &["raft", "ring", "squall", "wal"],
        outside: Only(&["crc32c", "postcard", "serde"]),
    },
    // It has the only `unsafe` code in a test of a state machine.
    Rule { name: "intercept", inside: &[], outside: Only(&[]) },
    // The engine knows no system under test, and has no dependency that could make two runs differ.
    Rule { name: "sim", inside: &["intercept"], outside: Only(&["crc32c", "rand_chacha", "serde", "serde_json"]) },
    // Checkers work for any implementation, so they know no core.
    Rule { name: "oracle", inside: &["sim"], outside: Only(&["serde"]) },
    // All adapters share this crate, so it knows no core. The loggers are optional.
    Rule { name: "adapters", inside: &["oracle", "sim"], outside: Only(&["log", "slog", "tracing-subscriber"]) },
    Rule { name: "explain", inside: &["sim"], outside: Only(&[]) },
    Rule { name: "shrink", inside: &["sim"], outside: Only(&["serde"]) },
    Rule { name: "campaign", inside: &["explain", "oracle", "shrink", "sim"], outside: Anything },
    Rule { name: "fault-sweep", inside: &["campaign", "sim"], outside: Only(&["serde", "serde_json"]) },
    Rule { name: "wire", inside: &[], outside: Only(&[]) },
    // The simulated operating system knows no engine, so that the engine needs no `unsafe` code.
    Rule { name: "os", inside: &["intercept"], outside: Only(&["libc", "postcard", "serde", "serde_bytes"]) },
    // It only reads files, and caches its results.
    Rule {
        name: "binary",
        inside: &[],
        outside: Only(&[
            "addr2line",
            "cpp_demangle",
            "gimli",
            "iced-x86",
            "object",
            "postcard",
            "rustc-demangle",
            "serde",
            "twox-hash",
        ]),
    },
    // Built-in clients are ordinary programs. They know no engine, and no library that could repeat a request.
    Rule {
        name: "clients",
        inside: &["wire"],
        outside: Only(&[
            "base64",
            "bytes",
            "fallible-iterator",
            "getrandom",
            "html5gum",
            "httparse",
            "memchr",
            "percent-encoding",
            "postgres-protocol",
            "serde",
            "serde_json",
            "thiserror",
        ]),
    },
    // The decoders only read bytes. They share the names of faults with the engine.
    Rule { name: "decoders", inside: &["sim", "wire"], outside: Only(&["httparse", "sha1"]) },
    // The readers of stores make no I/O.
    Rule {
        name: "databases",
        inside: &["decoders", "wire"],
        outside: Only(&["postcard", "serde", "serde_json", "sha1", "thiserror"]),
    },
    // Only this crate and the tests of users know a runtime. It knows no file format, and only its examples use `async`.
    Rule {
        name: "programs",
        inside: &["async", "binary", "campaign", "clients", "decoders", "oracle", "os", "sim", "fault-sweep"],
        outside: Only(&["postcard", "regex-lite", "serde", "serde_json", "thiserror", "tokio"]),
    },
    // The judges know no scenario file.
    Rule {
        name: "applications",
        inside: &["campaign", "decoders", "fault-sweep", "os", "programs", "sim", "databases"],
        outside: Only(&["parking_lot", "roxmltree", "serde", "serde_json", "shlex", "thiserror"]),
    },
    Rule {
        name: "scenario-file",
        inside: &["applications", "campaign", "clients", "adapters", "oracle", "os", "programs", "sim", "fault-sweep"],
        outside: Only(&[
            "flate2",
            "humantime",
            "libyaml-safer",
            "parking_lot",
            "percent-encoding",
            "postcard",
            "regex-lite",
            "ruzstd",
            "serde",
            "serde_json",
            "sha2",
            "shlex",
            "strsim",
            "tar",
            "thiserror",
            "toml",
        ]),
    },
    // It only re-exports.
    Rule { name: "async", inside: &["campaign", "oracle", "programs", "scenario-file", "sim"], outside: Only(&[]) },
    // Only its tests use the engine, for their random numbers.
    Rule { name: "history", inside: &["campaign", "oracle", "sim"], outside: Anything },
    Rule {
        name: "cargo-squall",
        inside: &["applications", "async", "campaign", "fault-sweep", "history", "scenario-file", "sim"],
        outside: Anything,
    },
    // It only re-exports.
    Rule { name: "squall", inside: &["campaign", "adapters", "oracle", "sim"], outside: Only(&[]) },
    // The scenarios connect the cores with the engine. Snapshots of `kv` are JSON.
    Rule {
        name: "raft-ring-scenarios",
        inside: &["adapters", "campaign", "oracle", "raft", "ring", "sessions", "sim", "wal"],
        outside: Only(&["itoa", "postcard", "serde", "serde_json"]),
    },
    Rule {
        name: "all-scenarios",
        inside: &[
            "adapters",
            "campaign",
            "raft-ring-scenarios",
            "election",
            "oracle",
            "paxos",
            "sim",
            "store",
            "wal",
            "zab",
        ],
        outside: Only(&["postcard", "serde"]),
    },
    Rule {
        name: "xtask-core",
        inside: &["campaign", "raft-ring-scenarios", "desk", "workspace-hack-harness"],
        outside: Only(&["mimalloc"]),
    },
    Rule {
        name: "xtask",
        inside: &[
            "campaign",
            "cargo-squall",
            "explain",
            "all-scenarios",
            "history",
            "ring",
            "shrink",
            "sim",
            "tests",
            "workspace-hack-harness",
        ],
        outside: Anything,
    },
    Rule {
        name: "tests",
        inside: &[
            "adapters",
            "campaign",
            "raft-ring-scenarios",
            "desk",
            "effort",
            "explain",
            "all-scenarios",
            "oracle",
            "raft",
            "ring",
            "shrink",
            "sim",
            "wal",
        ],
        outside: Anything,
    },
    // After an edit of a core, the tests of the harness need no build.
    Rule { name: "smoke", inside: &["campaign", "oracle", "sim"], outside: Anything },
    Rule { name: "smoke-hosted", inside: &["async", "campaign", "cargo-squall", "oracle", "sim"], outside: Anything },
    Rule {
        name: "systems",
        inside: &["campaign", "raft-ring-scenarios", "desk", "explain", "shrink", "sim"],
        outside: Anything,
    },
    Rule { name: "desk", inside: &[], outside: Only(&[]) },
    Rule { name: "workspace-hack", inside: &[], outside: Anything },
    Rule { name: "workspace-hack-harness", inside: &["campaign", "adapters", "workspace-hack"], outside: Anything },
    Rule { name: "workspace-hack-hosted", inside: &["async", "workspace-hack-harness"], outside: Anything },
    Rule { name: "manual", inside: &[], outside: Only(&["shlex"]) },
    // The code of the manual uses only the public crates.
    Rule { name: "manual-rust", inside: &["async", "manual", "squall"], outside: Only(&[]) },
    Rule { name: "effort", inside: &[], outside: Only(&[]) },
];

#[test]
fn crates_have_only_allowed_dependencies() {
    let packages = packages();
    let members: BTreeSet<&str> = packages.iter().map(name).collect();
    // A package of tests has only dependencies for tests, and nothing depends on it.
    for package in packages.iter().filter(|package| !name(package).ends_with("-tests")) {
        let rule = RULES.iter().find(|rule| rule.name == name(package));
        let rule = rule.unwrap_or_else(|| panic!("{} has no rule: add it to this test", name(package)));
        for dependency in package["dependencies"].as_array().expect("a list") {
            let is_for_tests = dependency["kind"] == "dev";
            // A package depends on itself to turn on a feature.
            let is_helper = ["effort", "manual", rule.name].contains(&name(dependency))
                || name(dependency).starts_with("workspace-hack");
            let allowed = match (members.contains(name(dependency)), &rule.outside) {
                (true, _) => rule.inside.contains(&name(dependency)) || is_for_tests && is_helper,
                (false, Only(outside)) => is_for_tests || outside.contains(&name(dependency)),
                (false, Anything) => true,
            };
            assert!(allowed, "{} must not depend on {}", rule.name, name(dependency));
        }
    }
}

#[test]
fn core_keeps_the_five_packages_of_its_design() {
    let packages = packages();
    for (user, package) in [
        ("sim", "rand_chacha"),
        ("ring", "sha1"),
        ("campaign", "serde_json"),
        ("sim-tests", "proptest"),
        ("systems", "insta"),
    ] {
        let dependencies = &packages.iter().find(|it| name(it) == user).expect("a member")["dependencies"];
        let is_used = dependencies.as_array().expect("a list").iter().any(|it| name(it) == package);
        assert!(is_used, "{user} must depend on {package}");
    }
}

#[test]
fn two_main_commands_build_only_the_core() {
    for selection in [&[][..], &["--package=xtask-core"]] {
        let tree = cargo(&[&["tree", "--prefix=none"], selection].concat());
        assert!(tree.contains("squall-raft ") && !tree.contains("crates/hosted"), "{tree}");
        for system in ["paxos", "zab", "store"] {
            assert!(!tree.contains(&format!("squall-{system} ")), "{tree}");
        }
    }
}

#[test]
fn crates_with_third_party_systems_are_outside_of_the_workspace() {
    let manifests: Vec<String> = packages().iter().map(|package| text(&package["manifest_path"]).to_owned()).collect();
    assert!(manifests.iter().any(|manifest| manifest.ends_with("crates/sim/Cargo.toml")), "{manifests:?}");
    assert!(!manifests.iter().any(|manifest| manifest.contains("crates/lab")), "{manifests:?}");
}

#[test]
fn published_packages_have_descriptions_and_licenses() {
    let packages = packages();
    let published: Vec<&Value> = packages.iter().filter(|package| package["publish"].is_null()).collect();
    assert!(published.len() >= 9, "expected at least the packages of today: {published:?}");
    for package in published {
        for field in ["description", "license", "readme"] {
            assert!(package[field].is_string(), "{}: {field} is missing", name(package));
        }
        assert!(package["keywords"] != serde_json::json!([]), "{}: keywords are missing", name(package));
        let directory = Path::new(text(&package["manifest_path"])).with_file_name("");
        for license in ["LICENSE-APACHE", "LICENSE-MIT"] {
            let [own, common] = [directory.as_path(), root()].map(|directory| fs::read(directory.join(license)).ok());
            assert!(own.is_some() && own == common, "{}: {license} is missing or differs", name(package));
        }
    }
}

#[test]
fn campaign_without_its_feature_cli_has_no_command_line_dependencies() {
    let tree =
        |features: &str| cargo(&["tree", "--package=squall-campaign", "--edges=normal", "--prefix=none", features]);
    let brings = |tree: &str, package: &str| tree.lines().any(|line| line.starts_with(&format!("{package} ")));
    let (without, with) = (tree("--no-default-features"), tree("--features=cli"));
    for package in ["clap", "console", "indicatif", "signal-hook", "strsim", "wildmatch"] {
        assert!(!brings(&without, package), "{package}: {without}");
        assert!(brings(&with, package), "{package} is no dependency of the feature `cli`: {with}");
    }
    for logger in ["log", "slog", "tracing"] {
        assert!(!brings(&with, logger), "only `adapters` has loggers: {with}");
    }
}

/// Forbidden words in cores, engine and checkers. Clippy forbids single functions, such as `std::thread::spawn`. This
/// list forbids whole modules.
const NONDETERMINISTIC: [&str; 12] =
    ["unsafe", "f32", "f64", "Instant", "SystemTime", "env", "fs", "net", "stdin", "HashMap", "HashSet", "RandomState"];

/// The only module that may use files.
const FILE_MODULE: &str = "crates/systems/wal/src/files.rs";

#[test]
fn deterministic_crates_use_no_clock_file_thread_or_float() {
    let systems = ["election", "paxos", "sessions", "store", "wal", "zab"].map(|name| format!("systems/{name}"));
    let harness = ["adapters", "explain", "oracle", "shrink"].map(|name| format!("harness/{name}"));
    for name in ["raft", "ring", "sim"].map(String::from).iter().chain(&systems).chain(&harness) {
        for source in sources(&format!("crates/{name}/src")) {
            let code = without_comments(&source.text);
            // The word alone also names the thread of a hosted program.
            assert!(!code.contains("thread::") && !code.contains("thread as "), "{}", source.path.display());
            let allowed: &[&str] = if source.path.ends_with(FILE_MODULE) { &["fs"] } else { &[] };
            let found = words(&code).find(|word| NONDETERMINISTIC.contains(word) && !allowed.contains(word));
            assert_eq!(found, None, "{}", source.path.display());
        }
    }
    let module = sources("crates/systems/wal/src").into_iter().find(|source| source.path.ends_with(FILE_MODULE));
    assert!(module.is_some_and(|module| words(&module.text).any(|word| word == "fs")), "{FILE_MODULE} uses no files");
}

/// Words of protocols. The engine may use them as examples in comments and tests, but not in its code.
const OF_PROTOCOLS: [&str; 13] = [
    "raft", "paxos", "zab", "ring", "leader", "follower", "election", "elected", "ballot", "term", "vote", "voter",
    "quorum",
];

#[test]
fn engine_code_names_no_protocol() {
    for source in
        ["crates/sim/src", "crates/harness/explain/src", "crates/harness/shrink/src"].into_iter().flat_map(sources)
    {
        let code = without_comments(without_tests(&source.text));
        let found = words(&code).flat_map(parts).find(|part| OF_PROTOCOLS.contains(&part.as_str()));
        assert_eq!(found, None, "{}", source.path.display());
    }
}

/// Words of the searches that test applications. Texts may have them, because `campaign` prints all advice and promises.
const OF_APPLICATIONS: [&str; 14] = [
    "flaky", "route", "routes", "rhythm", "rhythms", "http", "database", "sql", "mysql", "postgres", "redis", "pytest",
    "suite", "suites",
];

/// The tables of the names that stored cases and reports contain.
const STORED_NAMES: [&str; 6] = [
    "sim/src/case/model/action.rs",
    "sim/src/case/model/dependency.rs",
    "sim/src/judge/caveats.rs",
    "campaign/src/errors/kind.rs",
    "campaign/src/health_check.rs",
    "campaign/src/report/gaps.rs",
];

#[test]
fn core_names_no_route_suite_database_or_test_runner() {
    let all = ["sim", "campaign", "harness/shrink", "harness/explain"].map(|it| sources(&format!("crates/{it}/src")));
    for Source { path, text } in all.iter().flatten() {
        // Each line that Squall prints is masked, also the password in a command of Redis.
        let masks = path.ends_with("secrets/syntax.rs");
        if masks || path.ends_with("tests.rs") || STORED_NAMES.iter().any(|it| path.ends_with(it)) {
            continue;
        }
        let code = without_comments_or_strings(without_tests(text));
        let found = words(&code).flat_map(parts).find(|it| OF_APPLICATIONS.contains(&it.as_str()));
        assert_eq!(found, None, "{}: this belongs behind `Search`", path.display());
    }
}

#[test]
fn core_passes_nothing_to_a_run_in_a_thread_local() {
    // These files keep facts about a thread itself, such as the time limit of its work.
    let of_threads = ["check/unclaimed.rs", "environment/threads.rs", "environment/watchdog.rs", "runner/witness.rs"];
    // The panic hook and the loggers are global, and get no argument that could lead to the run.
    let of_hooks = ["engine/panics.rs", "engine/notes.rs"];
    for Source { path, text } in ["crates/sim/src", "crates/campaign/src"].into_iter().flat_map(sources) {
        let has_one = without_comments(&text).contains("thread_local!");
        assert!(
            !has_one || of_threads.iter().chain(&of_hooks).any(|it| path.ends_with(it)),
            "{}: use the context of the run",
            path.display()
        );
    }
}

#[test]
fn library_docs_list_all_modules() {
    for library in sources("crates").iter().filter(|source| source.path.ends_with("src/lib.rs")) {
        let Source { path, text } = library;
        let docs: String =
            text.lines().take_while(|line| line.starts_with("//!")).map(|line| format!("{line}\n")).collect();
        assert!(!docs.is_empty(), "{} has no documentation", path.display());
        let declared = text.lines().map(|line| line.strip_prefix("pub ").unwrap_or(line));
        let modules: Vec<&str> = declared.filter_map(|line| line.strip_prefix("mod ")?.strip_suffix(';')).collect();
        let map = docs.split("//! # Map\n").nth(1).unwrap_or_default();
        for module in modules {
            assert!(map.contains(&format!("`{module}`")), "{}: `{module}` is missing in the map", path.display());
        }
    }
}

#[test]
fn modules_of_campaign_use_only_those_below_them_in_the_map() {
    let folder = root().join("crates/campaign/src");
    let library = fs::read_to_string(folder.join("lib.rs")).expect("the crate has a library");
    let (_, map) = library.split_once("//! # Map\n").expect("the library has a map");
    let modules: Vec<&str> = map.lines().filter_map(|line| line.strip_prefix("//! | `")?.split('`').next()).collect();
    for Source { path, text } in sources("crates/campaign/src") {
        let is_here = |module: &&str| path.with_extension("").starts_with(folder.join(module));
        let above = &modules[..modules.iter().position(is_here).unwrap_or(0)];
        let code = without_comments(&text);
        let used = above.iter().find(|module| code.contains(&format!("crate::{module}")));
        assert_eq!(used, None, "{} uses a module above its own", path.display());
    }
}

/// Returns the parts of an identifier in lower case: `leader`, `of` and `terms` for `leader_OfTerms`.
fn parts(word: &str) -> Vec<String> {
    let mut parts = vec![String::new()];
    for character in word.chars() {
        if character == '_' || character.is_uppercase() {
            parts.push(String::new());
        }
        if character != '_' {
            parts.last_mut().expect("there is one").extend(character.to_lowercase());
        }
    }
    parts.retain(|part| !part.is_empty());
    parts
}

/// Returns the packages of the workspace from `cargo metadata`.
fn packages() -> Vec<Value> {
    let metadata = cargo(&["metadata", "--no-deps", "--format-version=1"]);
    let metadata: Value = serde_json::from_str(&metadata).expect("cargo's metadata is JSON");
    metadata["packages"].as_array().expect("a list of packages").clone()
}

/// Returns the name of a package or dependency, without the prefix for the registry.
fn name(value: &Value) -> &str {
    let name = text(&value["name"]);
    name.strip_prefix("squall-").unwrap_or(name)
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("{value} is text"))
}

pub fn cargo(arguments: &[&str]) -> String {
    let mut cargo = command(env!("CARGO"));
    let output = cargo.current_dir(root()).args(arguments).args(["--offline", "--locked"]).output();
    let ended = Ended::from(output.expect("there is cargo"));
    assert_eq!(ended.exit, Some(0), "{}", ended.stderr);
    ended.stdout
}
