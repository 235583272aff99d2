//! The folder written by `fuzz --html`: a report for each scenario, a page for each failure, and an index of the reports.
//!
//! `cargo squall` runs each scenario in a process of its own. So the index lists all reports in the folder, and not only those of this run.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;
use std::{fs, io, slice};

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

use super::super::Exit;
use super::super::results::text::{self, printable};
use super::{Fuzzed, table};
use crate::cli::Error;
use crate::environment::unless_interrupted;
use crate::pipeline::groups::Group;
use crate::pipeline::history::Fixed;
use crate::pipeline::incidents::Incident;
use crate::pipeline::{HandledFailure, ScenarioResult};
use crate::rows::{Row, Rows, Tone};
use crate::scenario::Scenario;
use crate::secrets::masked;
use crate::stored::StoredCase;
use crate::table::{Cell, Grade, TableRow};
use crate::view;

const PAGE: &str = include_str!("../../../viewer/report.html");
const INDEX: &str = "index.html";
/// The limit for a message in a report. The page of the failure has all of it.
const MESSAGE_MAX: usize = 16_000;

impl Fuzzed<'_> {
    /// Writes the pages of all scenarios.
    pub(super) fn write_html(&self, directory: &Path, exit: Exit) -> Result<(), Error> {
        let (results, is_interrupted) = (self.results(exit)?, self.pipeline.stop.load(Ordering::Relaxed));
        for scenario in self.selected {
            let result = self.findings.scenarios.iter().find(|result| result.report.scenario == scenario.name());
            let failures = self.distinct_failures(scenario);
            let Some((summary, problems)) = results.summary_of(scenario.name()) else { continue };
            let title = format!("{}: {summary}", scenario.name());
            let mut content = verdict(&results.verdict_of(scenario.name(), is_interrupted), &title);
            for group in Group::entries(failures) {
                content += &self.failure_card(directory, scenario, &group)?;
            }
            content.extend(problems.iter().map(|problem| card("doubt", &lines(problem))));
            if let Some(result) = result {
                for incident in &result.incidents.incidents {
                    content += &self.incident_card(directory, scenario, incident)?;
                }
                if let more @ 1.. = result.incidents.more {
                    content += &card("doubt", &lines(&format!("{more} less serious incidents are not listed")));
                }
                content.extend(result.fixed.iter().map(fixed));
                content += &(table_of_search(result) + &self.details(result));
            }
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

    /// Writes the pages of a failure and of those like it, and returns their card.
    fn failure_card(&self, directory: &Path, scenario: &Scenario, group: &Group<'_>) -> Result<String, Error> {
        let link =
            |it: &HandledFailure, text: &str| self.write_run(directory, scenario, &it.failure.stored, &it.replay, text);
        let handled @ HandledFailure { failure, report, replay, .. } = group.first;
        let cause = report.cause.steps().map(|(time, title, text)| {
            let time = time.map(|time| format!("at {time}, ")).unwrap_or_default();
            format!("<dt>{title}</dt><dd>{time}{}</dd>\n", escaped(&text))
        });
        let mut html = format!(
            "<h2>{}</h2>\n{}<dl>\n{}</dl>\n<p class=\"soft\">{} · {}</p>\n{}",
            link(handled, &report.broken_promise)?,
            lines(&report.sentence()),
            String::from_iter(cause),
            escaped(&handled.state()),
            escaped(&failure.finding.signature),
            command(replay),
        );
        for (position, other) in group.members().enumerate().skip(1) {
            let text = printable(&masked(&group.describe(position)), MESSAGE_MAX);
            html += &format!("<p>also {}</p>\n{}", link(other, &text)?, command(&other.replay));
        }
        Ok(card(if handled.counts() { "bad" } else { "doubt" }, &html))
    }

    fn incident_card(&self, directory: &Path, scenario: &Scenario, incident: &Incident) -> Result<String, Error> {
        let Incident { kind, seen, replay, .. } = incident;
        let replay = replay.as_deref().unwrap_or_default();
        let link = self.write_run(directory, scenario, &seen.case, replay, kind.broken_promise())?;
        let note = "<p class=\"soft\">an incident, which does not fail the campaign</p>";
        Ok(card("doubt", &format!("<h2>{link}</h2>\n{}{note}\n{}", lines(&incident.to_string()), command(replay))))
    }

    /// Writes the page of a case, and returns a link to it with this text. A signal or a failed run leaves only the text.
    fn write_run(
        &self,
        directory: &Path,
        scenario: &Scenario,
        stored: &StoredCase,
        replay: &str,
        text: &str,
    ) -> Result<String, Error> {
        let Some(Ok((page, _))) =
            unless_interrupted(|| view::page(&self.pipeline.runs(scenario), stored, replay, None))
        else {
            return Ok(escaped(text));
        };
        let name = view::file_name(&stored.case);
        write(&directory.join(&name), &page)?;
        Ok(format!("<a href=\"{}\">{}</a>", link(&name), escaped(text)))
    }

    fn details(&self, result: &ScenarioResult<'_>) -> String {
        let mut printed = Vec::new();
        table::print(&mut printed, self.pipeline.campaign.base, slice::from_ref(result)).expect("memory has no errors");
        let tables = escaped(&String::from_utf8_lossy(&printed));
        let again = self.command().map(|it| format!("<p>One process runs the same seeds with</p>\n{}", command(&it)));
        let again = again.unwrap_or_default();
        format!("<details><summary>Faults, properties and coverage</summary>\n<pre>{tables}</pre>\n{again}</details>\n")
    }
}

/// Several headlines would only repeat the cards, so the summary in `title` then takes their place.
fn verdict(rows: &Rows, title: &str) -> String {
    let parts = rows.0.iter().map(Row::parts).filter_map(|(lead, rest)| Some((lead?, rest.trim())));
    let (facts, headlines): (Vec<_>, Vec<_>) = parts.partition(|((tone, _), _)| *tone == Tone::Label);
    let ((tone, word), first) = headlines[0];
    let class = match tone {
        Tone::Good => "good",
        Tone::Bad => "bad",
        _ => "doubt",
    };
    let headline = if headlines.len() == 1 { first.trim_start_matches(": ") } else { title };
    let facts = facts.iter().map(|((_, label), text)| format!("<dt>{}</dt><dd>{}</dd>\n", label.trim(), escaped(text)));
    format!(
        "<h1><span class=\"{class}\">{word}</span> {}</h1>\n<dl>\n{}</dl>\n",
        escaped(headline),
        String::from_iter(facts)
    )
}

/// The rows with a finding come first, and then those with something that was not judged.
fn table_of_search(ScenarioResult { scenario, report, .. }: &ScenarioResult<'_>) -> String {
    let fields = report.tally.to_report().read().expect("any fields fit into a map");
    let Some(mut table) = scenario.search().table(&fields) else { return String::new() };
    table.rows.sort_by_key(TableRow::grade);
    let class = |grade| match grade {
        Grade::Bad => "bad",
        Grade::NotJudged => "doubt",
        Grade::Good => "good",
    };
    let cell = |Cell(counts): &Cell| {
        let counts =
            counts.iter().map(|(grade, text)| format!("<span class=\"{}\">{}</span>", class(*grade), escaped(text)));
        format!("<td>{}</td>", Vec::from_iter(counts).join(" "))
    };
    let row = |row: &TableRow| {
        let cells =
            row.names.iter().map(|name| format!("<td>{}</td>", escaped(name))).chain(row.cells.iter().map(cell));
        format!("<tr class=\"{}\">{}</tr>\n", class(row.grade()), String::from_iter(cells))
    };
    let headings = String::from_iter(table.headings.iter().map(|it| format!("<th>{}</th>", escaped(it))));
    let totals = table.totals.iter().map(|it| format!("<p class=\"soft\">{}</p>\n", escaped(it)));
    format!(
        "<h2>{}</h2>\n<table>\n<tr>{headings}</tr>\n{}</table>\n{}",
        table.title,
        String::from_iter(table.rows.iter().map(row)),
        String::from_iter(totals)
    )
}

fn fixed(Fixed { history, replay }: &Fixed) -> String {
    let signature = escaped(history.key.signature());
    card("good", &format!("<h2>fixed: {signature}</h2>\n{}{}", lines(&history.message), command(replay)))
}

fn card(class: &str, content: &str) -> String {
    format!("<section class=\"{class}\">\n{content}</section>\n")
}

fn command(line: &str) -> String {
    format!("<p><code>{}</code></p>\n", escaped(line))
}

/// Returns a message with its line breaks.
fn lines(message: &str) -> String {
    format!("<p class=\"lines\">{}</p>\n", text::escaped(&printable(&masked(message), MESSAGE_MAX)))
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
        // The page of a run begins with another element.
        let title = text.split("<title>").nth(1).and_then(|rest| rest.split("</title>").next());
        if let (Some(title), Some(name), true) = (title, file.file_name(), text.contains("<body>\n<h1>")) {
            links += &format!("<li><a href=\"{}\">{title}</a></li>\n", link(&name.to_string_lossy()));
        }
    }
    fs::write(directory.join(INDEX), page("Simulations", &format!("<h1>Simulations</h1>\n<ul>\n{links}</ul>")))
}

fn page(title: &str, content: &str) -> String {
    // The title and the content can contain the marks too.
    let (before, after) = PAGE.split_once("{{CONTENT}}").expect("the template has this mark");
    before.replace("{{COLOURS}}", view::COLOURS).replace("{{TITLE}}", &escaped(title)) + content + after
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
