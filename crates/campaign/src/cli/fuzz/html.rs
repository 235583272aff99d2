//! The folder written by `fuzz --html`: a report for each scenario, a page for each failure, and an index of the reports.
//!
//! `cargo squall` runs each scenario in a process of its own. So the index lists all reports in the folder, and not only those of this run.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{fs, io, slice};

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

use super::super::Exit;
use super::super::results::text::{self, printable};
use super::{Fuzzed, table};
use crate::cli::Error;
use crate::environment::unless_interrupted;
use crate::pipeline::groups::Group;
use crate::pipeline::history::Fixed;
use crate::pipeline::{HandledFailure, ScenarioResult};
use crate::run::errors::{PairReport, RouteCell};
use crate::scenario::Scenario;
use crate::secrets::masked;
use crate::view;

const PAGE: &str = include_str!("../../../viewer/report.html");
const INDEX: &str = "index.html";
/// The limit for a message in a report. The page of the failure has all of it.
const MESSAGE_MAX: usize = 16_000;

impl Fuzzed<'_> {
    /// Writes the pages of all scenarios.
    pub(super) fn write_html(&self, directory: &Path, exit: Exit) -> Result<(), Error> {
        let results = self.results(exit)?;
        for scenario in self.selected {
            let result = self.findings.scenarios.iter().find(|result| result.report.scenario == scenario.name());
            let failures = self.distinct_failures(scenario);
            let Some((summary, problems)) = results.summary_of(scenario.name()) else { continue };
            let fixed = result.map_or(&[][..], |result| &result.fixed);
            let problems = problems.iter().map(|problem| format!("<li>{}</li>\n", escaped(problem)));
            let (groups, title) = (Group::entries(failures), format!("{}: {summary}", scenario.name()));
            let items = groups.iter().map(|group| self.write_failure(directory, scenario, group));
            let items = items.chain(problems.chain(fixed.iter().map(fixed_item)).map(Ok));
            let items = items.collect::<Result<String, Error>>()?;
            let content =
                format!("<ul>\n{items}</ul>\n{}", result.map(|result| self.details(result)).unwrap_or_default());
            write(&directory.join(file_name(scenario.name())), &page(&title, &content))?;
        }
        write_index(directory).map_err(|error| Error::io(directory, error))
    }

    /// Returns the failures of a scenario, new ones first. A seed can lead to a stored case that has failed already.
    fn distinct_failures(&self, scenario: &Scenario) -> Vec<&HandledFailure> {
        let mut commands = BTreeSet::new();
        let own = self.findings.failures().filter(|handled| handled.failure.stored.case.scenario == scenario.name());
        let mut failures: Vec<&HandledFailure> = own.filter(|handled| commands.insert(&handled.replay)).collect();
        failures.sort_by_key(|handled| Reverse(handled.standing));
        failures
    }

    /// Writes the page of a failure, and returns an item with a link to it. A signal can leave no time for the page.
    fn write_failure(&self, directory: &Path, scenario: &Scenario, group: &Group<'_>) -> Result<String, Error> {
        let handled @ HandledFailure { failure, replay, .. } = group.first;
        let name = view::file_name(&failure.stored.case);
        let (mut signature, explanation) = (escaped(&failure.finding.signature), lines(&failure.finding.message()));
        if let Some(page) =
            unless_interrupted(|| view::page(&self.pipeline.runs(scenario), &failure.stored, replay, None))
        {
            write(&directory.join(&name), &page?.0)?;
            signature = format!("<a href=\"{}\">{signature}</a>", link(&name));
        }
        let (state, replay) = (escaped(&handled.state()), escaped(replay));
        let also = |(position, other): (usize, &HandledFailure)| {
            format!("<li>also {}<pre>{}</pre></li>", lines(&group.describe(position)), escaped(&other.replay))
        };
        let others: String = group.members().enumerate().skip(1).map(also).collect();
        let others = if others.is_empty() { others } else { format!("<ul>{others}</ul>") };
        Ok(format!("<li>{signature} <b>{state}</b>{explanation}<pre>{replay}</pre>{others}</li>\n"))
    }

    fn details(&self, result: &ScenarioResult<'_>) -> String {
        let mut printed = Vec::new();
        table::print(&mut printed, self.pipeline.campaign.base, slice::from_ref(result)).expect("memory has no errors");
        let again = self
            .command()
            .map(|command| format!("<p>One process runs the same seeds with</p>\n<pre>{}</pre>", escaped(&command)));
        let incidents = &result.report.incidents;
        let routes = routes(&incidents.routes.cells(), &Vec::from(incidents.pairs.clone()));
        format!("{routes}<pre>{}</pre>\n{}", escaped(&String::from_utf8_lossy(&printed)), again.unwrap_or_default())
    }
}

fn routes(cells: &[RouteCell], pairs: &[PairReport]) -> String {
    if cells.is_empty() && pairs.is_empty() {
        return String::new();
    }
    let row = |(position, cells): (usize, Vec<String>)| {
        let tag = if position == 0 { "th" } else { "td" };
        format!("<tr>{}</tr>\n", String::from_iter(cells.iter().map(|it| format!("<{tag}>{}</{tag}>", escaped(it)))))
    };
    let rows: String = RouteCell::table(cells, pairs).into_iter().enumerate().map(row).collect();
    format!("<h2>Routes under faults and overlaps</h2>\n<table>\n{rows}</table>\n")
}

fn fixed_item(Fixed { history, replay }: &Fixed) -> String {
    let (signature, message, replay) = (escaped(history.key.signature()), lines(&history.message), escaped(replay));
    format!("<li>{signature} <b>fixed</b>{message}<pre>{replay}</pre></li>\n")
}

/// Returns a message with its line breaks.
fn lines(message: &str) -> String {
    format!("<pre style=\"white-space: pre-wrap\">{}</pre>", text::escaped(&printable(&masked(message), MESSAGE_MAX)))
}

fn escaped(text: &str) -> String {
    text::escaped(&masked(text))
}

/// Returns the address of a file in the same folder. In a name such as `a:b#1`, a browser would see a scheme and a fragment.
fn link(name: &str) -> String {
    const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_');
    utf8_percent_encode(name, RESERVED).collect()
}

fn write(path: &Path, page: &str) -> Result<(), Error> {
    view::write(path, page).map_err(|error| Error::io(path, error))
}

fn write_index(directory: &Path) -> io::Result<()> {
    let mut files: Vec<PathBuf> = fs::read_dir(directory)?.map(|entry| Ok(entry?.path())).collect::<io::Result<_>>()?;
    files.sort();
    let mut links = String::new();
    for file in files.iter().filter(|file| !file.ends_with(INDEX)) {
        let text = fs::read_to_string(file).unwrap_or_default();
        // Pages of failures have no list.
        let title = text.split("<title>").nth(1).and_then(|rest| rest.split("</title>").next());
        if let (Some(title), Some(name), true) = (title, file.file_name(), text.contains("<body>\n<h1>")) {
            links += &format!("<li><a href=\"{}\">{title}</a></li>\n", link(&name.to_string_lossy()));
        }
    }
    fs::write(directory.join(INDEX), page("Simulations", &format!("<ul>\n{links}</ul>")))
}

fn page(title: &str, content: &str) -> String {
    // The title and the content can contain the marks too.
    let (before, after) = PAGE.split_once("{{CONTENT}}").expect("the template has this mark");
    before.replace("{{TITLE}}", &escaped(title)) + content + after
}

/// Returns the names of the index and of the reports in the folder.
pub(in crate::cli) fn report_pages(scenarios: &[Scenario]) -> impl Iterator<Item = String> {
    [INDEX.to_owned()].into_iter().chain(scenarios.iter().map(|scenario| file_name(scenario.name())))
}

/// Keeps the report of `kv/a` apart from that of `kv-a`, and that of `index` from the index.
fn file_name(scenario: &str) -> String {
    let name = format!("{}.html", scenario.replace('/', "+"));
    if name == INDEX { format!("+{name}") } else { name }
}
