//! Generates `docs/reference/commands.md` from the clap trees of `squall` and `cargo squall`.

use std::path::Path;
use std::{env, fs};

use clap::{Arg, Command};

const INTRODUCTION: &str = "\
<!-- `UPDATE_DOCS=1 cargo test -p cargo-squall --lib reference` writes this file from the clap trees. -->

# Commands

`squall` runs a [scenario file](scenario-files.md), and `cargo squall` the tests of a Rust project. This page has the text of their
`--help`. [Command line](command-line.md) explains the exit codes and the variables, and [Reports](reports.md) the output.
";

/// One command in each program that has it.
type Versions<'a> = Vec<(&'static str, &'a Command)>;

#[test]
#[expect(clippy::disallowed_methods, reason = "the page changes only on request")]
fn reference_of_commands_is_current() {
    let (path, page) = (Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/reference/commands.md"), page());
    if env::var_os("UPDATE_DOCS").is_some() {
        fs::write(&path, &page).expect("the page is writable");
    }
    assert!(fs::read_to_string(&path).is_ok_and(|text| text == page), "run this test with UPDATE_DOCS=1");
}

fn page() -> String {
    let mut trees = [("squall", crate::squall::line::tree()), ("cargo squall", crate::line::tree())];
    trees.iter_mut().for_each(|(_, tree)| tree.build());
    let commands = leaves("", &trees.iter().map(|(program, tree)| (*program, tree)).collect());
    let mut page = format!("{INTRODUCTION}\n| command | purpose |\n|---|---|\n");
    for (name, versions) in &commands {
        page += &format!("| [`{name}`](#{}) | {} |\n", name.replace(' ', "-"), about(versions[0].1));
    }
    page + &commands.iter().map(|(name, versions)| section(name, versions)).collect::<String>()
}

/// Returns the listed commands with their full names, in the order of the first program. It has them all.
fn leaves<'a>(name: &str, versions: &Versions<'a>) -> Vec<(String, Versions<'a>)> {
    let mut listed: Vec<&Command> = versions[0].1.get_subcommands().filter(|it| !it.is_hide_set()).collect();
    if listed.is_empty() {
        return vec![(name.trim().to_owned(), versions.clone())];
    }
    listed.sort_by_key(|command| command.get_display_order());
    let below = |inner: &str| {
        let found = versions.iter().filter_map(|(program, it)| Some((*program, it.find_subcommand(inner)?)));
        leaves(&format!("{name} {inner}"), &found.collect())
    };
    listed.iter().flat_map(|command| below(command.get_name())).collect()
}

fn about(command: &Command) -> String {
    command.get_about().unwrap_or_default().to_string()
}

fn section(name: &str, versions: &Versions<'_>) -> String {
    let first = versions[0].1;
    let about = first.get_long_about().map_or_else(|| about(first), ToString::to_string).replace("\n\n", ".\n\n");
    let lines = |text: fn(&Command) -> String, title: &str, start: &str| -> String {
        versions.iter().map(|(_, it)| format!("{start}{}\n", text(it).trim_start_matches(title).trim())).collect()
    };
    let usage = lines(|it| it.clone().render_usage().to_string(), "Usage:", "");
    let examples = lines(|it| it.get_after_help().unwrap_or_default().to_string(), "Example:", "$ ");
    let about = about.trim_end_matches('.');
    format!("\n## `{name}`\n\n{about}.\n\n```text\n{usage}```\n\n```console\n{examples}```\n{}", table(versions))
}

/// Returns the arguments under their headings. A row names its program unless all have it.
fn table(versions: &Versions<'_>) -> String {
    let mut rows: Vec<(Option<&str>, bool, String, Vec<&str>)> = Vec::new();
    for (program, command) in versions {
        let shown = command.get_arguments().filter(|it| !it.is_hide_set() && it.get_id() != "help");
        let mut shown: Vec<&Arg> = shown.collect();
        shown.sort_by_key(|argument| argument.get_index());
        for argument in shown {
            let row = row(argument);
            match rows.iter_mut().find(|(.., other, _)| *other == row) {
                Some((.., programs)) => programs.push(program),
                None => rows.push((argument.get_help_heading(), !argument.is_positional(), row, vec![program])),
            }
        }
    }
    let headings: Vec<Option<&str>> = [None].into_iter().chain(rows.iter().map(|(heading, ..)| *heading)).collect();
    rows.sort_by_key(|(heading, is_option, ..)| (headings.iter().position(|it| it == heading), *is_option));
    let mut table = String::from("\n| argument | meaning | only in |\n|---|---|---|\n");
    for group in rows.chunk_by(|one, other| one.0 == other.0) {
        table.extend(group[0].0.map(|heading| format!("| **{heading}** | | |\n")));
        for (.., row, programs) in group {
            let only = if programs.len() < versions.len() { format!("`{}` ", programs[0]) } else { String::new() };
            table += &format!("| {row} | {only}|\n");
        }
    }
    table
}

fn row(argument: &Arg) -> String {
    let mut row = format!("`{argument}` | {}", argument.get_help().unwrap_or_default());
    if argument.get_action().takes_values() {
        row.extend(argument.get_default_values().iter().map(|value| format!(" [default: {}]", value.display())));
        let values = argument.get_possible_values();
        if !values.is_empty() && !argument.is_hide_possible_values_set() {
            row += &format!(" [values: {}]", Vec::from_iter(values.iter().map(|it| it.get_name())).join(", "));
        }
    }
    row
}
