//! Generates `docs/reference/commands.md` from the clap trees of `squall` and `cargo squall`.

use std::collections::BTreeSet;
use std::path::Path;
use std::{env, fs};

use clap::{Arg, Command};

const INTRODUCTION: &str = "\
<!-- `UPDATE_DOCS=1 cargo test -p cargo-squall --lib reference` writes this file from the clap trees. -->

# Commands

`squall` runs a [scenario file](scenario-files.md), and `cargo squall` the tests of a Rust project. This page has the text of their
`--help`. [Command line](command-line.md) explains the exit codes and the variables, and [Reports](reports.md) the output.
";

const TABLE_HEAD: &str = "| argument | meaning | only in |\n|---|---|---|\n";

/// One command in each program that has it.
type Versions<'a> = Vec<(&'static str, &'a Command)>;

/// An argument that this many commands have stands once, in a table of its own.
const COMMON_MIN: usize = 3;

/// An argument, with the programs that have it.
#[derive(Clone)]
struct Row<'a> {
    argument: &'a Arg,
    text: String,
    programs: BTreeSet<&'static str>,
}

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
    let all: Vec<Row<'_>> = commands.iter().flat_map(|(_, versions)| rows(versions)).collect();
    let is_common = |row: &&Row<'_>| all.iter().filter(|other| other.text == row.text).count() >= COMMON_MIN;
    let mut common = merged(all.iter().filter(is_common).cloned());
    common.sort_by_key(|row| !row.argument.is_positional());
    page += &format!("\n## Common arguments\n\n{TABLE_HEAD}{}", lines(&common, trees.len()));
    page + &commands.iter().map(|(name, versions)| section(name, versions, &common)).collect::<String>()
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

fn section(name: &str, versions: &Versions<'_>, common: &[Row<'_>]) -> String {
    let first = versions[0].1;
    let about = first.get_long_about().map_or_else(|| about(first), ToString::to_string).replace("\n\n", ".\n\n");
    let without = |title: &str, text: String| text.trim_start_matches(title).trim().to_owned();
    let usage: String =
        versions.iter().map(|(_, it)| without("Usage:", (*it).clone().render_usage().to_string()) + "\n").collect();
    let example = without("Example:", first.get_after_help().unwrap_or_default().to_string());
    // The index has the first sentence.
    let about =
        about.split_once("\n\n").map(|(_, rest)| format!("{}.\n\n", rest.trim_end_matches('.'))).unwrap_or_default();
    let mut section = format!("\n## `{name}`\n\n{about}```text\n{usage}```\n\n```console\n$ {example}\n```\n");
    let (shared, own): (Vec<_>, Vec<_>) =
        rows(versions).into_iter().partition(|row| common.iter().any(|other| other.text == row.text));
    if !own.is_empty() {
        section += &table(own, versions.len());
    }
    // The usage names the positional arguments.
    let options: Vec<String> =
        shared.iter().filter_map(|row| Some(format!("`--{}`", row.argument.get_long()?))).collect();
    if !options.is_empty() {
        section += &format!("\n[Common options](#common-arguments): {}.\n", options.join(", "));
    }
    section
}

fn rows<'a>(versions: &Versions<'a>) -> Vec<Row<'a>> {
    merged(versions.iter().flat_map(|&(program, command)| {
        let shown = command.get_arguments().filter(|it| !it.is_hide_set() && it.get_id() != "help");
        let mut shown: Vec<&Arg> = shown.collect();
        shown.sort_by_key(|argument| argument.get_index());
        shown.into_iter().map(move |argument| Row { argument, text: row(argument), programs: [program].into() })
    }))
}

/// Joins the rows with the same text.
fn merged<'a>(all: impl Iterator<Item = Row<'a>>) -> Vec<Row<'a>> {
    let mut rows: Vec<Row<'a>> = Vec::new();
    for row in all {
        match rows.iter_mut().find(|other| other.text == row.text) {
            Some(other) => other.programs.extend(row.programs),
            None => rows.push(row),
        }
    }
    rows
}

/// Returns the arguments under their headings.
fn table(mut rows: Vec<Row<'_>>, program_count: usize) -> String {
    let headings: Vec<Option<&str>> = [None].into_iter().chain(rows.iter().map(Row::heading)).collect();
    rows.sort_by_key(|row| (headings.iter().position(|it| *it == row.heading()), !row.argument.is_positional()));
    let mut table = format!("\n{TABLE_HEAD}");
    for group in rows.chunk_by(|one, other| one.heading() == other.heading()) {
        table.extend(group[0].heading().map(|heading| format!("| **{heading}** | | |\n")));
        table += &lines(group, program_count);
    }
    table
}

/// A row names its program unless all have it.
fn lines(rows: &[Row<'_>], program_count: usize) -> String {
    let line = |Row { text, programs, .. }: &Row<'_>| match programs.first() {
        Some(only) if programs.len() < program_count => format!("| {text} | `{only}` |\n"),
        _ => format!("| {text} | |\n"),
    };
    rows.iter().map(line).collect()
}

impl<'a> Row<'a> {
    fn heading(&self) -> Option<&'a str> {
        self.argument.get_help_heading()
    }
}

fn row(argument: &Arg) -> String {
    let mut row =
        format!("`{}` | {}", argument.to_string().replace('|', "\\|"), argument.get_help().unwrap_or_default());
    if argument.get_action().takes_values() {
        row.extend(argument.get_default_values().iter().map(|value| format!(" [default: {}]", value.display())));
        let values = argument.get_possible_values();
        if !values.is_empty() && !argument.is_hide_possible_values_set() {
            row += &format!(" [values: {}]", Vec::from_iter(values.iter().map(|it| it.get_name())).join(", "));
        }
    }
    row
}
