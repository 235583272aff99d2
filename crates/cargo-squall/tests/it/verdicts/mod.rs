//! The table of verdicts. The tests read it from the manual, so the page cannot promise more than they show.
//!
//! A new form of scenario takes a column there, and a line in `forms!`. A new flaw takes a row, and a branch in the counter.

mod files;
mod program;
#[path = "../guests/counter/service.rs"]
mod service;

use std::fs;
use std::path::Path;

use effort::effort;

/// A flaw must show within this number of seeds.
const SEEDS_MAX: u64 = 200;

/// The short form of the tests runs each cell of these columns.
const WHOLE: [&str; 2] = ["model", "Rust"];

/// In the other columns, it runs only these flaws. Their verdicts depend most on the client.
const SHORT_FLAWS: [&str; 5] = ["forgets", "false_rejection", "hangs", "deaf", "deserted"];

/// How the server starts.
#[derive(Clone, Copy, Debug)]
enum Start {
    Plain,
    Wrapped,
    WithHelper,
    Slow,
}

impl Start {
    const ALL: [Start; 4] = [Start::Plain, Start::Wrapped, Start::WithHelper, Start::Slow];
}

/// One campaign.
#[derive(Clone, Copy)]
struct Trial<'a> {
    flaw: &'a str,
    start: Start,
    base: u64,
    seeds: u64,
}

impl Trial<'_> {
    /// The exit code after which the server starts again, if its form allows a restart.
    fn restart_code(self) -> u8 {
        if self.flaw == "clean_loop" { 0 } else { service::TRY_AGAIN as u8 }
    }
}

#[derive(Debug)]
struct Verdict {
    /// The signature of the first failure, and its explanation.
    failure: Option<(String, String)>,
    seeds: u64,
    /// The kinds of its warnings.
    warnings: Vec<String>,
}

/// Declares the tests of each column, with the function that prepares its campaigns, and the warnings of the correct server.
macro_rules! forms {
    ($($name:ident: $column:literal, $prepare:path, $warnings:expr;)*) => {
        const COLUMNS: &[&str] = &[$($column),*];
        $(mod $name {
            use super::*;

            #[test]
            fn each_flaw_fails_by_its_property() {
                assert_red($column, $prepare());
            }

            #[test]
            fn correct_server_passes_with_each_start() {
                assert_green($column, $warnings, $prepare());
            }
        })*
    };
}

forms! {
    model: "model", files::model, &[];
    script: "script", files::script, &[];
    suite: "suite", files::suite, &[];
    test_commands: "Compose with test commands", files::test_commands, &[];
    compose_alone: "Compose alone", files::compose_alone, &["no_traffic"];
    rust: "Rust", program::form, &[];
    rust_alone: "Rust without clients", program::without_clients, &[];
    redis: "Redis", files::redis, &[];
    postgres: "PostgreSQL", files::postgres, &[];
    http: "HTTP", files::http, &[];
    default_traffic: "default traffic", files::default_traffic, &[];
    replicated: "`replicated`", files::replicated, &[];
}

/// Declares a test for each correct server that looks suspicious, in each form that can mistake it for a broken one.
macro_rules! suspicious {
    ($($name:ident: $server:literal, $prepare:path;)*) => {
        mod suspicious {
            use super::*;

            $(#[test]
            fn $name() {
                let trial = Trial { flaw: $server, start: Start::Plain, base: 1, seeds: effort(3, 100) };
                assert_passes(trial, &[], $prepare());
            })*
        }
    };
}

suspicious! {
    failover_passes_with_http: "failover", files::http;
    failover_passes_with_default_traffic: "failover", files::default_traffic;
    proxy_passes_with_redis: "proxy", files::redis;
    proxy_passes_with_postgres: "proxy", files::postgres;
    proxy_passes_with_http: "proxy", files::http;
    proxy_passes_with_default_traffic: "proxy", files::default_traffic;
    rate_limit_passes_with_http: "rate_limit", files::http;
    rate_limit_passes_with_default_traffic: "rate_limit", files::default_traffic;
    periodic_job_passes_with_default_traffic: "periodic_job", files::default_traffic;
}

fn assert_red(column: &str, run: impl Fn(Trial<'_>) -> Verdict) {
    let (mut wrong, mut tried) = (Vec::new(), 0);
    for (flaw, cell) in cells_of(column) {
        let expected = Vec::from_iter(cell.split(" or ").filter_map(code_in));
        if expected.is_empty() || (is_shortened(column) && !SHORT_FLAWS.contains(&flaw.as_str())) {
            continue;
        }
        let verdict = run(Trial { flaw: &flaw, start: Start::Plain, base: 1, seeds: SEEDS_MAX });
        println!("{flaw}: {verdict:?}");
        tried += 1;
        let property = verdict.failure.as_ref().and_then(|(signature, _)| signature.rsplit("::").next());
        if property.is_none_or(|property| !expected.contains(&property)) {
            wrong.push(format!("{flaw}: expected {cell}; received {verdict:?}"));
        }
    }
    assert!(tried > 0 && wrong.is_empty(), "{}", wrong.join("\n"));
}

fn assert_green(column: &str, warnings: &[&str], run: impl Fn(Trial<'_>) -> Verdict) {
    let seeds = effort(5, 75);
    for (base, start) in (1..).zip(Start::ALL).take(if is_shortened(column) { 1 } else { Start::ALL.len() }) {
        assert_passes(Trial { flaw: "none", start, base, seeds }, warnings, &run);
    }
}

fn assert_passes(trial: Trial<'_>, warnings: &[&str], run: impl Fn(Trial<'_>) -> Verdict) {
    let (verdict, Trial { start, base, seeds, .. }) = (run(trial), trial);
    let is_usual = |kind: &String| kind == "few_seeds" || warnings.contains(&kind.as_str());
    let is_green = verdict.failure.is_none() && verdict.seeds == seeds && verdict.warnings.iter().all(is_usual);
    assert!(is_green, "{start:?}, base {base}: {verdict:?}");
}

fn is_shortened(column: &str) -> bool {
    effort(!WHOLE.contains(&column), false)
}

/// Returns each flaw with its cell. A cell has a property in backquotes, or else the reason why it does not apply.
fn cells_of(column: &str) -> Vec<(String, String)> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/results/verdicts.md");
    let page = fs::read_to_string(path).expect("the manual has this page");
    let (mut columns, mut found) = (Vec::new(), Vec::new());
    for table in page.split("\n\n").filter(|block| block.starts_with("| flaw |")) {
        let mut rows = table.lines().map(|line| Vec::from_iter(line.split_terminator('|').skip(1).map(str::trim)));
        let mut head = rows.next().expect("a table has a head");
        if let Some(position) = head.iter().position(|name| *name == column) {
            found.extend(
                rows.skip(1).map(|row| (code_in(row[0]).expect("a flaw").to_owned(), row[position].to_owned())),
            );
        }
        head.retain(|name| !["flaw", "the server"].contains(name) && !columns.contains(name));
        columns.extend(head);
    }
    assert_eq!(columns, COLUMNS);
    if found.iter().all(|(flaw, _)| flaw != "hangs") {
        found.extend(cells_of("model").into_iter().skip_while(|(flaw, _)| flaw != "hangs"));
    }
    assert!(found.len() >= 12 && found.iter().all(|(_, cell)| !cell.is_empty()));
    found
}

fn code_in(cell: &str) -> Option<&str> {
    cell.strip_prefix('`')?.strip_suffix('`')
}
