//! The examples in `docs/guides/ci.md`.

use yaml_rust2::{Yaml, YamlLoader};

use super::assert_refused;
use super::place::{Project, counter};
use crate::tutorial::{read, root};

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

    let document = read(&root().join("docs/guides/ci.md"));
    let mut commands = Vec::new();
    for example in document.split("```yaml\n").skip(1).filter_map(|rest| rest.split("\n```").next()) {
        let parsed = YamlLoader::load_from_str(example).unwrap_or_else(|error| panic!("{error}: {example}"));
        parsed.iter().for_each(|value| collect_commands(value, &mut commands));
    }
    assert_eq!(commands.len(), 4, "two for GitHub, and two for GitLab: {commands:?}");
    for command in commands {
        // The unknown scenario ends the command after the check of its options.
        let ended = project.run_in(".", &VARIABLES, &format!("{command} unknown"));
        assert_refused(&ended, "no scenario matches `unknown`; the tests have counter");
    }
}

/// Finds all texts with a command of `cargo squall`.
fn collect_commands(value: &Yaml, commands: &mut Vec<String>) {
    match value {
        Yaml::String(text) if text.starts_with("cargo squall ") => commands.push(text.clone()),
        Yaml::Array(values) => values.iter().for_each(|value| collect_commands(value, commands)),
        Yaml::Hash(fields) => fields.values().for_each(|value| collect_commands(value, commands)),
        _ => {}
    }
}
