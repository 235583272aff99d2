//! Generates the schema and the reference from the declarations of the keys, and keeps both current.

mod kinds;

use std::fmt::Write;
use std::{env, fs};

use serde_json::{Value, json};

use super::compose::extension::{ProjectKeys, ServiceKeys};
use super::keys::TopLevelKeys;
use super::keys::machine::MachineKeys;
use super::keys::server::ServerKeys;
use super::keys::shape::{HasSchema, KeySchema};
use super::toml::{FileKeys, GroupKeys};

const WIDTH: usize = 140;

const INTRODUCTION: &str = "\
# Keys of scenario files

<!-- `UPDATE_DOCS=1 cargo test -p squall-scenario-file-tests manual` writes this file from the declarations of the keys. -->

These are all keys of a [TOML file](scenario-files.md), and of [`x-squall`](../guides/servers/compose.md#settings-of-squall) in a Compose file.
[Scenario files](scenario-files.md#keys) explains the kinds of value.
";

#[test]
fn schema_is_current() {
    let mut schema = <(TopLevelKeys, FileKeys)>::shape().schema;
    schema["$schema"] = "https://json-schema.org/draft/2020-12/schema".into();
    schema["title"] = "Scenario file".into();
    schema["description"] = "A TOML file for the program `squall`.".into();
    schema["required"] = json!(["nodes"]);
    schema["properties"]["nodes"]["additionalProperties"]["anyOf"] =
        json!([{"required": ["command"]}, {"required": ["image"]}]);
    assert_current("docs/schemas/scenario.json", &(printed(&schema, 0) + "\n"));
}

#[test]
fn reference_is_current() {
    let (tables, others): (Vec<_>, Vec<_>) =
        TopLevelKeys::shape().keys.into_iter().partition(|key| !key.shape.keys.is_empty());
    let mut page = INTRODUCTION.to_owned();
    let mut section = |title: &str, text: &str, prefix: &str, keys: &[KeySchema]| {
        _ = write!(page, "\n## {title}\n\n{text}\n\n| key | value | default | meaning |\n|---|---|---|---|\n");
        add_rows(&mut page, prefix, keys);
    };
    let text = "These keys and the next tables stand at the top of a TOML file, or under the top-level `x-squall`.";
    section("The top level", text, "", &others);
    let of_machines = MachineKeys::shape().keys;
    for KeySchema { name, meaning, mut shape, .. } in tables {
        let mut text = meaning.to_owned();
        if of_machines.iter().all(|it| shape.keys.iter().any(|key| key.name == it.name)) {
            shape.keys.retain(|key| of_machines.iter().all(|it| it.name != key.name) && key.name != "limits");
            text += " This table also takes `limits` and [the keys of machines](#machines).";
        }
        section(&format!("`{name}`"), &text, &format!("{name}{}.", shape.suffix), &shape.keys);
    }
    let text = "These stand in a table `[nodes.NAME]`, or under the `x-squall` of a service.";
    section("Groups and services", text, "", &ServerKeys::shape().keys);
    section("Only groups", "These stand in a table `[nodes.NAME]`.", "", &GroupKeys::shape().keys);
    let text = "These stand in `[nodes.NAME]`, `[clients]` or `[suite]`. A suite has no `entrypoint`.";
    section("Machines", text, "", &of_machines);
    section("Only services", "These stand under the `x-squall` of a service.", "", &ServiceKeys::shape().keys);
    section("Only Compose files", "These stand under the top-level `x-squall`.", "", &ProjectKeys::shape().keys);
    assert_current("docs/reference/keys.md", &page);
}

fn add_rows(page: &mut String, prefix: &str, keys: &[KeySchema]) {
    for KeySchema { name, meaning, default, is_required, shape } in keys {
        let key = format!("{prefix}{name}{}", shape.suffix);
        let missing = if *is_required { " required" } else { "" };
        let default = default.as_ref().map_or(missing.into(), |default| format!(" `{}`", on_one_line(default)));
        _ = writeln!(page, "| `{key}` | {} |{default} | {meaning} |", shape.name);
        add_rows(page, &format!("{key}."), &shape.keys);
    }
}

/// Breaks only the values that are too long for a line.
fn printed(value: &Value, indent: usize) -> String {
    let (line, inner) = (on_one_line(value), |value| printed(value, indent + 2));
    let (open, parts, close) = match value {
        _ if indent + line.len() <= WIDTH => return line,
        Value::Object(entries) => {
            ('{', Vec::from_iter(entries.iter().map(|(key, it)| format!("{key:?}: {}", inner(it)))), '}')
        }
        Value::Array(items) if !items[0].is_string() => ('[', items.iter().map(inner).collect(), ']'),
        _ => return line,
    };
    let margin = " ".repeat(indent);
    format!("{open}\n{margin}  {}\n{margin}{close}", parts.join(&format!(",\n{margin}  ")))
}

fn on_one_line(value: &Value) -> String {
    let lines = serde_json::to_string_pretty(value).unwrap().replace(",\n", ", \n");
    lines.lines().map(str::trim_start).collect()
}

#[expect(clippy::disallowed_methods, reason = "the variable asks for new files")]
fn assert_current(name: &str, text: &str) {
    let path = crate::repository().join(name);
    if env::var_os("UPDATE_DOCS").is_some() {
        fs::write(&path, text).unwrap();
    }
    assert!(fs::read_to_string(path).unwrap() == text, "{name} is stale: run this test with UPDATE_DOCS=1");
}
