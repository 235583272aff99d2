//! The examples in `docs/guides/ci/continuous-integration.md`.

use yaml_rust2::{Yaml, YamlLoader};

use super::assert_refused;
use super::place::{Project, counter, run};
use crate::tutorial::{read, root};
use tests::program::{Desk, programs};

/// The variables of both CI servers in the commands.
const VARIABLES: [(&str, &str); 5] = [
    ("CI_MERGE_REQUEST_DIFF_BASE_SHA", "HEAD"),
    ("CI_PROJECT_DIR", "."),
    ("GITHUB_BASE_REF", "main"),
    ("GITHUB_STEP_SUMMARY", "summary.md"),
    ("GITHUB_WORKSPACE", "."),
];

#[test]
fn examples_for_ci_are_yaml_with_valid_commands() {
    let project = Project::with_test("ci", &counter("counter"));
    project.init();
    project.commit("Test the counter");
    project.must_run("git update-ref refs/remotes/origin/main HEAD");

    let (mut commands, mut installs) = (Vec::new(), Vec::new());
    for example in examples() {
        collect(&example, "cargo squall fuzz", &mut commands);
        collect(&example, "cargo metadata", &mut installs);
    }
    project.must_run("cargo squall campaign github --seeds 4 --shards 2");
    collect(&parsed(&project.0.read(".github/workflows/campaign.yml")), "cargo metadata", &mut installs);
    assert!(installs.len() == 4 && installs.iter().all(|install| *install == installs[0]), "{installs:?}");
    assert_eq!(commands.len(), 4, "two for GitHub, and two for GitLab: {commands:?}");
    for command in commands {
        // The unknown scenario ends the command after the check of its options.
        let ended = project.run_in(".", &VARIABLES, &format!("{command} unknown"));
        assert_refused(&ended, "no scenario matches `unknown`; the tests have counter");
    }
}

/// It needs `jq`.
#[test]
fn job_installs_the_revision_or_the_path_that_the_project_uses() {
    let mut installs = Vec::new();
    examples().iter().for_each(|example| collect(example, "cargo metadata", &mut installs));
    let desk = Desk::new("projects/install");
    let package = |name: &str| format!("[package]\nname = \"{name}\"\nedition = \"2024\"\n");
    let release = |word: &str| {
        desk.write("squall/crates/cargo-squall/src/main.rs", &format!("fn main() {{ print!(\"{word}\") }}"));
        let commit = "git init -q && cargo generate-lockfile && git add --all && git commit -qm Release";
        assert_eq!(run(&desk.path.join("squall"), &[], commit).exit, Some(0));
    };
    let installed = || {
        let (home, script) = (desk.path.join("home").display().to_string(), &installs[0]);
        let variables = [("CARGO_HOME", home.as_str()), ("CARGO_NET_OFFLINE", "false")];
        let ended = run(&desk.path.join("user"), &variables, &format!("set -e\n{script}\n../home/bin/cargo-squall"));
        assert_eq!(ended.exit, Some(0), "{ended:?}");
        ended.stdout
    };
    let depend = |source: &str| {
        let manifest =
            format!("{}[workspace]\n[dev-dependencies]\nsquall-campaign = {{ {source} }}\n", package("user"));
        desk.write("user/Cargo.toml", &manifest);
    };
    desk.write("squall/Cargo.toml", "[workspace]\nresolver = \"3\"\nmembers = [\"crates/*\"]\n");
    desk.write("squall/crates/campaign/Cargo.toml", &package("squall-campaign"));
    desk.write("squall/crates/campaign/src/lib.rs", "");
    desk.write("squall/crates/cargo-squall/Cargo.toml", &package("cargo-squall"));
    desk.write("user/src/lib.rs", "");

    release("first");
    depend(&format!("git = \"file://{}\"", desk.path.join("squall").display()));
    assert_eq!(installed(), "first");
    release("second");
    assert_eq!(installed(), "first", "the lock file names the first revision");
    depend("path = \"../squall/crates/campaign\"");
    assert_eq!(installed(), "second");
}

/// It needs `pytest-3`.
#[test]
fn job_for_flaky_tests_finds_only_the_changed_one() {
    let mut arguments = Vec::new();
    examples().iter().for_each(|example| collect(example, "--changed-since", &mut arguments));
    let desk = Desk::new("projects/flaky");
    let test = read(&root().join("tests/runners/pytest/test_shop.py"));
    desk.write("test_old.py", &test);
    let commit = "git init -q && git add --all && git commit -qm Begin && git update-ref refs/remotes/origin/main HEAD";
    assert_eq!(run(&desk.path, &[], commit).exit, Some(0));
    desk.write("test_new.py", &test);

    let (arguments, programs) =
        (arguments[0].replace("${{ github.base_ref }}", "main"), programs().display().to_string());
    let variables = [("COMMAND", "test"), ("ARGUMENTS", &arguments), ("BASE", "1"), ("PROGRAMS", &programs)];
    let step = r#"export RUNNER_TEMP=$PWD/.git GITHUB_STEP_SUMMARY=.git/summary.md
        mkdir -p .git/squall/bin && ln -s "$PROGRAMS/squall" .git/squall/bin && "$SQUALL/.github/action" run"#;
    let ended = run(&desk.path, &variables, step);
    assert_eq!(ended.exit, Some(1), "{ended:?}");
    let summary = desk.read(".git/summary.md").replace('\\', "");
    assert!(summary.contains("test_new.py::test_hurries") && !summary.contains("test_old"), "{summary}");
}

fn examples() -> Vec<Yaml> {
    let document = read(&root().join("docs/guides/ci/continuous-integration.md"));
    document.split("```yaml\n").skip(1).filter_map(|rest| rest.split("\n```").next()).map(parsed).collect()
}

fn parsed(text: &str) -> Yaml {
    YamlLoader::load_from_str(text).unwrap_or_else(|error| panic!("{error}: {text}")).remove(0)
}

/// Finds all texts with this command.
fn collect(value: &Yaml, command: &str, texts: &mut Vec<String>) {
    match value {
        Yaml::String(text) if text.contains(command) => texts.push(text.clone()),
        Yaml::Array(values) => values.iter().for_each(|value| collect(value, command, texts)),
        Yaml::Hash(fields) => fields.values().for_each(|value| collect(value, command, texts)),
        _ => {}
    }
}
