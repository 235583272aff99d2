//! A page that shows one run: a diagram of its messages, the logs, and the state of each process at any moment.
//!
//! | module | content |
//! |---|---|
//! | `recording` | the records of a run, in the form that the page reads |
//! | `rows` | the columns of that form |
//! | `disks` | the unsynced changes of each disk |
//!
//! The page itself is in the folder `viewer`. It needs no other file and no network.

mod disks;
mod recording;
mod rows;

use std::path::Path;
use std::sync::Arc;
use std::{fs, io};

use explain::{Part, StoryLine};
use serde::Serialize;
use sim::{Case, End, Finding, Outcome, Record, RunOptions, Seed, StateLog, Time};

use self::recording::Recording;
use crate::environment::outputs;
use crate::figure::Figure;
use crate::run::branches::{Branches, Likelihood, Search};
use crate::run::{Failure, RunError, Runs};
use crate::scenario::Scenario;
use crate::secrets::masked_json;
use crate::stored::StoredCase;
use crate::story::{FailureReport, ReplayCommand};
use crate::text::plain;

const PAGE: &str = include_str!("../../viewer/page.html");
/// The page of a campaign has the same colours.
pub(crate) const COLOURS: &str = include_str!("../../viewer/colours.css");
const STYLE: &str = include_str!("../../viewer/style.css");
/// The scripts, each after those that it uses.
const SCRIPTS: [&str; 12] = [
    include_str!("../../viewer/run.js"),
    include_str!("../../viewer/dom.js"),
    include_str!("../../viewer/causes.js"),
    include_str!("../../viewer/filters.js"),
    include_str!("../../viewer/address.js"),
    include_str!("../../viewer/search.js"),
    include_str!("../../viewer/diagram.js"),
    include_str!("../../viewer/moment.js"),
    include_str!("../../viewer/logs.js"),
    include_str!("../../viewer/overview.js"),
    include_str!("../../viewer/heading.js"),
    include_str!("../../viewer/main.js"),
];

/// Runs a case, and returns the page that shows it.
pub(crate) fn page(
    runs: &Runs<'_>,
    stored: &StoredCase,
    replay: &str,
    why: Option<Search>,
) -> Result<(String, Outcome), RunError> {
    let outcome = runs.run(&stored.case)?;
    let case = &stored.case.clone().with_learned(&outcome);
    let failure = Failure::of(runs.scenario, stored, &outcome);
    let verdict = verdict(runs.scenario, case, &outcome.end, failure.as_ref());
    let report = failure.map(|it| FailureReport::of(runs, &it, None, &ReplayCommand::Other(replay.to_owned())));
    let cause = report.as_ref().and_then(|report| report.story.as_ref());
    let is_unusual = |line: &str| cause.is_some_and(|cause| cause.unusual.contains(line));
    let story = cause.into_iter().flat_map(|cause| &cause.events.lines).map(|line| line.event);
    let (mut recording, mut times) = (Recording::new(case, &outcome, story.collect()), Vec::new());
    let log = Arc::new(StateLog::new(outcome.events));
    let mut observe = |record: &Record| {
        recording.add(record, is_unusual);
        log.take(record.event).iter().for_each(|state| recording.add_state(state));
        times.push(record.time);
    };
    runs.run_logging_states(case, RunOptions { trace: Some(&mut observe), ..RunOptions::default() }, &log)?;
    let mut view = View::new(stored, verdict, replay, recording.finish());
    if let Some((violation, report)) = outcome.violation().zip(report.as_ref()) {
        view = view.with_failure(violation, report);
        if let Some(cause) = cause {
            let items = case.plan.items.iter().map(|item| report.wording.item(item));
            view.plan = items.chain(cause.starvations.iter().cloned()).collect();
        }
        if let Some(search) = why {
            let likelihood = Branches { runs: *runs, case, violation, outcome: &outcome, search }.search(times)?;
            view = view.with_likelihood(likelihood, search.branches);
        }
    }
    let html = view.html();
    Ok((html, outcome))
}

/// Returns the first word of the page, and the rest of its heading.
fn verdict(scenario: &Scenario, case: &Case, end: &End, failure: Option<&Failure>) -> (&'static str, String) {
    match (failure, end) {
        (Some(it), _) => (if it.is_incident() { "INCIDENT" } else { "FAIL" }, it.broken_promise(scenario.spec())),
        (_, End::Undecided(reason)) => {
            ("UNDECIDED", format!("{}; it is unknown whether progress was possible", plain(reason)))
        }
        (_, End::Unrecoverable(reason)) => ("UNRECOVERABLE", format!("{reason}, so no progress was possible")),
        _ => match Vec::from_iter(scenario.ignored(case)).join(", ") {
            ignored if ignored.is_empty() => ("PASS", "all properties hold".to_owned()),
            ignored => ("PASS", format!("all properties hold; ignored: {ignored}")),
        },
    }
}

/// Writes a page, and creates its folder.
pub(crate) fn write(path: &Path, page: &str) -> io::Result<()> {
    path.parent().map_or(Ok(()), fs::create_dir_all)?;
    outputs::write(path, page)
}

/// Returns a name for the page of a case. Many findings share a seed, and even a run, so the name has a hash of the whole case.
#[cfg(feature = "cli")]
pub(crate) fn file_name(case: &Case) -> String {
    use std::hash::Hasher;
    let mut hasher = sim::ContentHasher::default();
    hasher.write(
        masked_json(&serde_json::to_string(&StoredCase::from(case.clone())).expect("a case is plain data")).as_bytes(),
    );
    format!("{}-{}-{:016x}.html", case.scenario.replace('/', "-"), case.seed, hasher.finish())
}

/// The content of a page.
#[derive(Serialize)]
struct View<'a> {
    scenario: &'a str,
    seed: Seed,
    verdict: (&'static str, String),
    /// The command that replays the run.
    replay: &'a str,
    /// The faults that remain in the case.
    plan: Vec<String>,
    failure: Option<Broken<'a>>,
    likelihood: Option<Curve>,
    run: Recording,
}

/// The share of failing branches, by the time at which they begin.
#[derive(Serialize)]
struct Curve {
    branches: u32,
    points: Vec<(u64, u32)>,
    /// The interval in which the failure became likely.
    rise: Option<[u64; 2]>,
}

#[derive(Serialize)]
struct Broken<'a> {
    explanation: String,
    /// The meaning of a term of the explanation.
    heal: Option<&'static str>,
    /// The cause in a few lines. Each has its time, its title and its text.
    cause: Vec<(Option<u64>, &'static str, String)>,
    figures: Vec<Figure>,
    /// What a replay prints.
    report: String,
    /// The event of the fault at which the page opens.
    fault: Option<u64>,
    event: u64,
    story: Vec<Line<'a>>,
}

/// A line of the story.
#[derive(Serialize)]
struct Line<'a> {
    row: usize,
    who: &'a str,
    what: String,
    is_evidence: bool,
}

impl<'a> View<'a> {
    fn new(stored: &'a StoredCase, verdict: (&'static str, String), replay: &'a str, run: Recording) -> View<'a> {
        let case = &stored.case;
        let plan = case.plan.items.iter().map(ToString::to_string).collect();
        View { scenario: &case.scenario, seed: case.seed, verdict, replay, plan, failure: None, likelihood: None, run }
    }

    /// Adds the violation that ended the run.
    fn with_failure(mut self, violation: &Finding, report: &'a FailureReport) -> View<'a> {
        let line = |StoryLine { record, part, text, .. }: &'a StoryLine| {
            let row = self.run.row_of(*record)?;
            // The operation of a built-in client can name a node by its id.
            let what = report.wording.explanation(&text.what);
            Some(Line { row, who: &text.who, what, is_evidence: *part == Part::Evidence })
        };
        let figure = |figure: &Figure| match figure {
            Figure::Text(line) => Figure::Text(plain(line)),
            other => other.clone(),
        };
        self.failure = Some(Broken {
            explanation: plain(&report.sentence()),
            heal: report.heal(),
            cause: report.cause.steps().map(|(time, title, text)| (time.map(Time::as_nanos), title, text)).collect(),
            figures: report.cause.details.0.iter().map(figure).collect(),
            report: format!("{report:#}"),
            fault: report.story.as_ref().and_then(|cause| cause.fault),
            event: violation.event,
            story: report.story.iter().flat_map(|cause| &cause.events.lines).filter_map(line).collect(),
        });
        self
    }

    /// Adds the failure rates along the run.
    fn with_likelihood(mut self, likelihood: Likelihood, branches: u32) -> View<'a> {
        let Likelihood { rates, rise, .. } = likelihood;
        let points = rates.into_iter().map(|(time, rate)| (time.as_nanos(), rate.failed)).collect();
        self.likelihood = Some(Curve { branches, points, rise: rise.map(|(from, to)| [from, to].map(Time::as_nanos)) });
        self
    }

    /// Returns the page.
    fn html(&self) -> String {
        // `</script>` in a message would end the data.
        let data = masked_json(&serde_json::to_string(self).expect("a view is plain data")).replace('<', "\\u003c");
        let title = format!("{} {}", html_escape::encode_text(&self.scenario), self.seed);
        let parts =
            [("TITLE", &*title), ("STYLE", &[COLOURS, STYLE].concat()), ("DATA", &data), ("SCRIPT", &SCRIPTS.concat())];
        // Only the template has these marks, so each part is inserted before the next mark is searched.
        let mut page = String::with_capacity(PAGE.len() + data.len() + 100_000);
        let mut rest = PAGE;
        for (name, text) in parts {
            let (before, after) = rest.split_once(&format!("{{{{{name}}}}}")).expect("the template has this mark");
            page.extend([before, text]);
            rest = after;
        }
        page + rest
    }
}
