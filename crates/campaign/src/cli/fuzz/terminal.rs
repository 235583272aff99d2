//! The printer of the command line. Results go to stdout; progress, problems and failures go to stderr.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::path::Path;

use sim::sweep::is_variant;
use sim::{Case, FaultKind};

use super::super::replay::ignoring;
use super::super::{Context, Exit, color};
use super::{Fuzzed, table};
use crate::corpus::Unreadable;
use crate::environment::Place;
use crate::pipeline::groups::Group;
use crate::pipeline::{Cause, HandledFailure, Printer, Problem, ScenarioResult, Standing};
use crate::report::{Failed, Report, Warning};
use crate::rows::{Row, Rows, Tone};
use crate::run::Failure;
use crate::runner::Campaign;
use crate::story::ReplayCommand;
use crate::story::replay_row;

pub(super) struct Terminal<'a> {
    context: &'a Context<'a>,
    without: Vec<FaultKind>,
    /// The lines about problems. A missing shard is missing in each scenario.
    printed: RefCell<BTreeSet<String>>,
}

impl<'a> Terminal<'a> {
    pub(super) fn new(context: &'a Context<'a>, campaign: &Campaign) -> Terminal<'a> {
        let without = campaign.expansion.without.clone();
        Terminal { context, without, printed: RefCell::default() }
    }
}

impl Printer for Terminal<'_> {
    fn replay_case(&self, path: &Path, ignored: &BTreeSet<String>) -> ReplayCommand {
        self.context.replay_line(path).with_options(&ignoring(ignored))
    }

    fn replay_seed(&self, case: &Case) -> ReplayCommand {
        // No seed expands to the case of a variant.
        match is_variant(case) {
            true => self.context.replay_line(Path::new("case.json")),
            false => self.context.replay_seed_line(case, &self.without),
        }
    }

    fn origin(&self, campaign: &Campaign, report: &Report, failed: &Failed) -> Option<String> {
        let expected = if failed.failure.is_expected() { ", as expected" } else { "" };
        let seen = match failed.hits {
            1 => String::new(),
            hits => format!("; seen in {hits} of {}", report.all_runs()),
        };
        let origin = format!("seed {} of base {}", failed.index + 1, campaign.base);
        Some(format!("{}{expected}{seen}", failed.origin(origin)))
    }

    fn problem(&self, problem: &Problem) {
        let line = match problem.cause {
            // The verdict shows it.
            Cause::Untested { .. } => return,
            Cause::Bug { .. } | Cause::Undecided { .. } => problem.to_string(),
            _ => message(problem, &self.context.place),
        };
        if self.printed.borrow_mut().insert(line.clone()) {
            self.context.watchdog.progress().print(&line);
        }
    }
}

/// Returns the text of a problem for reports. The same text on another commit means the same problem, so it has no seed and no
/// path of the machine.
pub(super) fn message(problem: &Problem, place: &Place) -> String {
    match &problem.cause {
        Cause::Unlisted { error, .. } => format!("{}: {error}", problem.scenario),
        Cause::Unreadable(it) => Unreadable { path: place.shown(&it.path).to_owned(), ..it.clone() }.to_string(),
        Cause::Bug { reason, .. } => reason.clone(),
        Cause::Undecided { undecided, .. } => format!("undecided seeds: {}", undecided.reason),
        Cause::Untested { warning: Warning { goal: Some(goal), .. }, .. } => {
            format!("goal `{}`: {}", goal.sought, goal.state.name())
        }
        Cause::Untested { warning, .. } => warning.name(),
        _ => problem.to_string(),
    }
}

impl Fuzzed<'_> {
    /// Prints the summary. With `--verbose`, the tables precede its verdict.
    pub(super) fn print_results(&self, exit: Exit) {
        let (results, mut tables) = (self.results(exit).ok(), Vec::new());
        if self.handling.verbose || results.is_none() {
            table::print(&mut tables, self.pipeline.campaign.base, &self.findings.scenarios)
                .expect("memory has no errors");
        }
        let summary = match results {
            Some(results) if self.handling.verbose => results.verdict(),
            // `cargo squall` prints one summary for all tests.
            Some(results) if self.context.program.host.is_none() => results.summary(),
            _ => Rows::default(),
        };
        let tables = (!tables.is_empty()).then(|| Row::from(String::from_utf8_lossy(&tables).into_owned()));
        color::print(&Rows(Vec::from_iter(tables)).followed_by(summary));
    }

    /// Prints the cases that could not be written.
    pub(super) fn print_unstored(&self) {
        let directory = self.context.place.shown(&self.pipeline.directory).display();
        for handled in self.findings.failures() {
            let Err(error) = &handled.case else { continue };
            eprint!("sim: cannot write a case to {directory}: {error}\n{}", handled.case_text(&self.pipeline.finder));
            if is_variant(&handled.failure.stored.case) {
                eprintln!("sim: to replay this case, save it as case.json");
            }
        }
    }

    /// Prints the failures that do not count.
    pub(super) fn print_known(&self) {
        for ScenarioResult { report, .. } in &self.findings.scenarios {
            for (known, Failed { failure, hits, .. }) in report.accepted() {
                let runs = report.all_runs();
                let head = known_head(failure, &format!("{hits} of {runs}  {known}"));
                color::eprint(&Vec::from_iter([head].into_iter().chain(self.replay_accepted(failure).map(replay_row))));
            }
        }
        let documented = self.findings.failures().filter(|handled| !handled.counts());
        documented.for_each(|handled| color::eprint(&self.known_rows(handled)));
    }

    /// Prints the failures of earlier campaigns, and then the new ones.
    pub(super) fn print_failures(&self) {
        let is_grouped = |it: &&HandledFailure| it.standing == Standing::New || it.has_symptom();
        let (grouped, single): (Vec<_>, Vec<_>) =
            self.findings.failures().filter(|it| it.counts()).partition(is_grouped);
        single.into_iter().for_each(|handled| color::eprint(&self.known_rows(handled)));
        let (mut groups, place) = (Group::all(grouped), &self.context.place);
        groups.sort_by_key(|group| group.first.standing);
        for group in groups.iter().flat_map(Group::by_message) {
            match group.first.standing {
                Standing::New if self.handling.verbose => color::eprint(&group.report(place).after_gap().0),
                Standing::New => color::eprint(&group.short_report(place).rows().after_gap().0),
                Standing::Old | Standing::Documented => {
                    color::eprint(&self.known_rows(group.first));
                    group.lines(place).iter().for_each(|(label, line)| eprintln!("  {label}:   {line}"));
                }
            }
        }
    }

    /// An accepted failure has no file, and that of a variant no seed either.
    pub(super) fn replay_accepted(&self, failure: &Failure) -> Option<String> {
        let case = &failure.stored.case;
        (!is_variant(case)).then(|| self.pipeline.printer.replay_seed(case).to_string())
    }

    /// Only a new failure gets its story, because the others would hide it.
    fn known_rows(&self, handled: &HandledFailure) -> Vec<Row> {
        let HandledFailure { failure, replay, found, first_seen, .. } = handled;
        match (handled.standing, handled.path()) {
            (Standing::Documented, Some(path)) => {
                let (finding, found) = (failure.excuse().unwrap_or_default(), found.as_deref().unwrap_or_default());
                let path = self.context.place.shown(path).display();
                vec![known_head(failure, &format!("{finding}  {found}; same failure as {path}"))]
            }
            _ => vec![known_head(failure, &format!("since base {first_seen}")), replay_row(replay)],
        }
    }
}

fn known_head(failure: &Failure, details: &str) -> Row {
    let (scenario, signature) = (&failure.stored.case.scenario, &failure.finding.signature);
    Row::new(Tone::Doubt, "sim: KNOWN", format_args!(" {scenario}  {signature}  {details}"))
}
