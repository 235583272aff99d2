//! The command `replay` runs one case.

use std::cell::LazyCell;
use std::fs;
use std::path::Path;
use std::sync::Arc;

use sim::sweep::PointLog;
use sim::{Case, End, FaultKind, ItemOutcome, Outcome, Time, is_hosted};

use super::args::{Replay, TraceForm, WhichCase};
use super::{CommandResult, Context, Error, Exit, Program, color, trace};
use crate::corpus::search::{ACCEPTED, PassedCase, Tried, Verdict, accepted_digest};
use crate::corpus::status::{lost, status_of};
use crate::corpus::{self, CaseStatus, command_of};
use crate::environment::wall::Stopwatch;
use crate::environment::{date, shell_quoted};
use crate::errors::{RunErrors, ServerError};
use crate::export::Export;
use crate::logs::LogFiles;
use crate::pipeline::incidents::LISTED_MAX;
use crate::run::failure::with_results;
use crate::run::{Failure, RunError, Runs};
use crate::scenario::Scenario;
use crate::secrets;
use crate::stored::{Found, StoredCase};
use crate::story::{FailureReport, ReplayCommand};
use crate::text::plain;

/// A longer plan in a file comes from a seed.
const WRITTEN_MAX: usize = 10;

/// The number of points that a warning offers in place of an unknown one.
const NEAREST_MAX: usize = 3;

impl Context<'_> {
    pub(super) fn replay(&self, arguments: Replay) -> CommandResult {
        if arguments.bisect {
            return Ok(self.bisect(&arguments));
        }
        let export = arguments.export_disk.as_ref().map(|folder| Export::to(self.program.path(folder)));
        let export = export.transpose()?;
        if let (Some(export), Some(at)) = (&export, arguments.at) {
            let (stored, scenario) = self.case_for_halt("replay", &arguments.which)?;
            eprintln!(
                "{}",
                export.write_at::<Error>(at, &Runs::new(scenario, &self.watchdog), &stored.case)?.join("\n")
            );
            return Ok(Exit::Clean);
        }
        let (mut stored, scenario) = self.case("replay", &arguments.which)?;
        let folder = arguments.logs.as_ref().map(|folder| self.program.path(folder));
        folder.iter().try_for_each(|folder| fs::create_dir_all(folder).map_err(|error| Error::io(folder, error)))?;
        let mut logs = folder.clone().map(LogFiles::new);
        let exit = self.replay_case(&arguments, &mut stored, scenario, logs.as_mut())?;
        if let Some((folder, logs)) = folder.zip(logs) {
            let files = logs.finish().map_err(|error| Error::io(&folder, error))?;
            eprintln!("\nsim: {} has {}", folder.display(), files.join(", "));
        }
        if let Some(export) = export.filter(|_| !matches!(exit, Exit::Bug | Exit::Usage)) {
            let lines = export.write(&Runs::new(scenario, &self.watchdog), &stored.case)?;
            eprintln!("\n{}", lines.join("\n"));
        }
        Ok(exit)
    }

    fn replay_case(
        &self,
        arguments: &Replay,
        stored: &mut StoredCase,
        scenario: &Scenario,
        logs: Option<&mut LogFiles>,
    ) -> CommandResult {
        let Replay { which, .. } = arguments;
        let case = &stored.case;
        let line = self.replay_command(which, case);
        let name = which.name();
        let runs = Runs::new(scenario, &self.watchdog);
        let run = |runs: &Runs<'_>| match arguments.break_at {
            Some(event) => runs.run_to_break(case, event).map(|outcome| (outcome, RunErrors::default())),
            None => trace::run(runs, case, arguments.trace, logs),
        };
        let (mut saved, started) = (stored.clone(), Stopwatch::start());
        let ran = if arguments.save.is_some() {
            let (ran, files) = runs.recording_files(run);
            saved.files = files;
            ran
        } else {
            run(&runs)
        };
        let (outcome, errors) = match ran {
            Ok(ran) => ran,
            Err(error @ RunError::Case(_)) => return Err(Error::about(name, error)),
            Err(error) => {
                eprintln!("sim: {}  seed {}: {error}", case.scenario, case.seed);
                return Ok(Exit::of_error(&error));
            }
        };
        let took = started.elapsed();
        runs.warn_of_inputs(stored, &outcome);
        warn_of_idle_items(&runs, which, stored, &outcome);
        stored.case.learned.extend(&outcome.learned);
        if let Some(failure) = Failure::of(scenario, stored, &outcome) {
            let to_save = || Failure::of(scenario, &saved, &outcome).expect("the run has failed");
            self.save(arguments, || corpus::with_origin(&to_save(), "replay"))?;
            if arguments.break_at.is_some() {
                // A story needs more runs, and they would stop at the user's other breakpoints.
                eprintln!("{}", plain(&failure.to_string()));
                return Ok(Exit::of_failure(&failure));
            }
            // Each further run of a hosted program can take minutes. Scripts expect one line `sim: FAILED`, at the head of the last block.
            if is_hosted(scenario.spec()) {
                eprintln!("{}\n", plain(&format!("sim: verdict: {}", failure.verdict())));
            }
            color::eprint(&FailureReport::of(&runs, &failure, original_run(stored, &outcome), &line).with_lines(&[]).0);
            return Ok(Exit::of_failure(&failure));
        }
        errors.verdicts.evidence.iter().for_each(|line| eprintln!("  {line}"));
        let status = status_of(scenario, stored, &outcome);
        let mut passed = with_results(scenario, &saved, &outcome);
        // Further runs would stop at the user's breakpoints. And a case whose plan the user has changed may rightly pass.
        let may_search = arguments.break_at.is_none() && !which.changes.concern_items();
        let tried = if status == CaseStatus::NoLongerFails && may_search {
            let (path, stored, outcome) = (name.clone().into(), stored.clone(), outcome.clone());
            match self.search().run(&PassedCase { runs, path, stored, outcome, took }) {
                Verdict::NotFound(tried) => Some(tried),
                Verdict::Accepted => {
                    eprintln!("sim: {name}: {ACCEPTED}");
                    None
                }
                Verdict::Found(again) if !again.is_repeatable() => return Ok(self.offer(&runs, &again)),
                Verdict::Found(again) => {
                    return self.save(arguments, || again.case()).map(|()| self.offer(&runs, &again));
                }
                Verdict::Undecided(reason) => {
                    eprintln!("sim: UNDECIDED {name}: {reason}");
                    return Ok(Exit::Undecided);
                }
            }
        } else {
            None
        };
        passed.accepted_digest = tried.as_ref().map(|_| accepted_digest(&outcome));
        self.save(arguments, || passed)?;
        let exit = print_result(scenario, stored, &outcome, status, tried, arguments);
        print_incidents(&runs, &stored.case, &outcome, &errors);
        Ok(exit)
    }

    /// Serves `--save`.
    fn save(&self, arguments: &Replay, case: impl FnOnce() -> StoredCase) -> Result<(), Error> {
        let Some(path) = arguments.save.as_ref().map(|path| self.program.path(path)) else { return Ok(()) };
        corpus::write(&path, &case()).map_err(|error| Error::io(&path, error).of("--save"))
    }

    /// Judges a commit by a stored case. An older commit may lack the scenario or a knob, or fail in another way. If a recorded fault
    /// no longer strikes, or a knob has another value, a pass proves nothing.
    fn bisect(&self, arguments: &Replay) -> Exit {
        let case = self.case("replay", &arguments.which);
        let Ok((stored, scenario)) = case else { return Exit::Untestable };
        let runs = Runs::new(scenario, &self.watchdog);
        let Ok(outcome) = runs.run(&stored.case) else { return Exit::Untestable };
        let as_stored = arguments.which.case.as_ref().and_then(|path| corpus::read(&self.resolve(path)).ok());
        let has_own_knobs = as_stored.is_none_or(|it| it.case.knobs == stored.case.knobs);
        match Failure::of(scenario, &stored, &outcome).map(|failure| failure.confirmed(&runs)) {
            None if matches!(outcome.end, End::Passed) && lost(&stored, &outcome).is_none() && has_own_knobs => {
                Exit::Clean
            }
            Some(failure) if is_sought(&failure, arguments, stored.found.as_ref()) => Exit::Safety,
            _ => Exit::Untestable,
        }
    }

    /// Returns the replay command of the selected case.
    pub(super) fn replay_command(&self, which: &WhichCase, case: &Case) -> ReplayCommand {
        let line = match &which.case {
            Some(path) => {
                let unbounded = if which.changes.unbounded { " --unbounded" } else { "" };
                let (path, own) = (self.resolve(path), self.only_scenario().and_then(Scenario::command));
                self.replay_line_with(&path, command_of(&path) != own)
                    .with_options(unbounded)
                    .with_options(&ignoring(&which.ignored.properties))
            }
            None => self.replay_seed_line(case, &which.changes.without),
        };
        line.with_options(&which.changes.options())
    }

    /// Returns the replay command of a stored case.
    pub(super) fn replay_line(&self, case: &Path) -> ReplayCommand {
        self.replay_line_with(case, !self.program.tests.is_empty() && command_of(case).is_none())
    }

    fn replay_line_with(&self, case: &Path, names_tests: bool) -> ReplayCommand {
        let program = Program { tests: if names_tests { self.program.tests } else { "" }, ..self.program };
        let case = self.place.shown(case);
        // Otherwise it would be an option.
        let folder = if case.as_os_str().as_encoded_bytes().starts_with(b"-") { "./" } else { "" };
        let arguments = program.arguments(&format!("{folder}{}", shell_quoted(case)));
        ReplayCommand::Program { program: self.program.name.to_owned(), arguments }
    }

    /// Returns the command that replays the seed of an expanded case with the same options.
    pub(super) fn replay_seed_line(&self, case: &Case, without: &[FaultKind]) -> ReplayCommand {
        let Case { scenario, seed, unbounded, ignored_properties, .. } = case;
        let scenario = match self.only_scenario() {
            Some(_) => String::new(),
            None => format!("--scenario {} ", shell_quoted(scenario.as_ref())),
        };
        let mut line = self.program.arguments(&format!("{scenario}--seed {seed}"));
        let without: Vec<&str> = without.iter().map(|kind| kind.name()).collect();
        if !without.is_empty() {
            line = format!("{line} --without {}", without.join(","));
        }
        if *unbounded {
            line += " --unbounded";
        }
        let program = date::command_prefix(case) + self.program.name;
        ReplayCommand::Program { program, arguments: line + &ignoring(ignored_properties) }
    }
}

/// Whether a bisection looks for this failure: the one in the arguments, or else the recorded one.
fn is_sought(failure: &Failure, arguments: &Replay, found: Option<&Found>) -> bool {
    match (&arguments.signature, found) {
        (Some(signature), _) => {
            let text = arguments.identity.clone().unwrap_or_default();
            let identity =
                if failure.part().is_some() { sim::Identity::Test { test: text } } else { sim::Identity::Text(text) };
            failure.shows(signature, &identity)
        }
        (None, Some(found)) => failure.shows(&found.signature, &found.identity),
        (None, None) => true,
    }
}

/// Returns the options that ignore these properties.
pub(super) fn ignoring<'a>(properties: impl IntoIterator<Item = &'a String>) -> String {
    properties.into_iter().map(|property| format!(" --ignore-property {}", shell_quoted(property.as_ref()))).collect()
}

/// Prints the result of a run without a violation, and what a search for its failure has tried.
fn print_result(
    scenario: &Scenario,
    stored: &StoredCase,
    outcome: &Outcome,
    status: CaseStatus,
    tried: Option<Tried>,
    Replay { which, trace, .. }: &Replay,
) -> Exit {
    let name = which.name();
    let print = |line: String| match trace {
        // The standard output has only JSON.
        Some(TraceForm::Jsonl) => eprintln!("{line}"),
        _ => print_line!("{line}"),
    };
    let Outcome { events, time, digest, .. } = outcome;
    let Case { scenario: tested, seed, .. } = &stored.case;
    print(format!("{tested}  seed {seed}  {events} events, {time} of virtual time, digest {digest}"));
    if let Some(original) = original_run(stored, outcome) {
        print(format!("  found:  {original}"));
    }
    tried.iter().for_each(|tried| print(format!("  search: {tried}")));
    let exit = match (status, &outcome.end) {
        (CaseStatus::Stale(reason), _) => {
            eprintln!("sim: STALE {name}: {reason}");
            Exit::Corpus
        }
        (_, End::Undecided(reason)) => {
            eprintln!("sim: UNDECIDED {name}: {reason}; it is unknown whether progress was possible");
            Exit::Undecided
        }
        (_, End::Unrecoverable(reason)) => {
            print(format!("  unrecoverable: {reason}"));
            Exit::Clean
        }
        (_, End::Passed | End::Failed(_)) => {
            let ignored: Vec<String> = scenario.ignored(&stored.case).into_iter().collect();
            let ignored = if ignored.is_empty() { String::new() } else { format!("; ignored: {}", ignored.join(", ")) };
            print(format!("  all properties hold{ignored}"));
            Exit::Clean
        }
    };
    if tried.is_some() {
        print("  this case now passes".to_owned());
    }
    exit
}

/// Prints the most serious incidents of a run without a violation.
fn print_incidents(runs: &Runs<'_>, case: &Case, outcome: &Outcome, errors: &RunErrors) {
    let incidents = errors.incidents(runs.scenario, case, outcome);
    let Some(last) = incidents.last() else { return };
    let usual = runs.usual_errors(case, outcome.plan_time(last.time)).unwrap_or_default();
    let mut incidents = Vec::from_iter(incidents.into_iter().filter_map(|error| usual.news(error)));
    incidents.sort_by_key(|error| error.incident);
    incidents.dedup_by(|later, first| later.repeats_outage(first));
    for ServerError { time, host, sentence, .. } in incidents.into_iter().take(LISTED_MAX) {
        eprintln!("{}", plain(&format!("  incident: at {time}, {host} {sentence}")));
    }
}

/// Warns of each item that a user has written and that has not fired. A seed has many such items, and a stored case knows its own.
fn warn_of_idle_items(runs: &Runs<'_>, which: &WhichCase, stored: &StoredCase, outcome: &Outcome) {
    let (items, added) = (&stored.case.plan.items, which.changes.added_count());
    let is_written = which.case.is_some() && !which.changes.concern_items() && stored.fired.is_empty();
    let is_written = is_written && stored.found.is_none() && stored.case.learned.incident.is_none();
    let first = if is_written && items.len() <= WRITTEN_MAX { 0 } else { items.len() - added };
    let points = LazyCell::new(|| point_names(runs, &stored.case));
    for (item, result) in items.iter().zip(&outcome.items).skip(first) {
        let reason = match result {
            ItemOutcome::Fired(_) => continue,
            ItemOutcome::Withheld(reason) => reason,
            ItemOutcome::Never if item.to_string().contains(secrets::MASK) => "write the secret in place of `***`",
            ItemOutcome::Never if outcome.violation().is_some() => "the run failed before its time or its trigger came",
            ItemOutcome::Never => "its time or its trigger did not come before the heal",
        };
        eprintln!("{}", plain(&format!("sim: warning: the item `{item}` never fired: {reason}")));
        if let Some(name) = item.point()
            && *result == ItemOutcome::Never
            && !points.iter().any(|point| *point == *name)
        {
            let mut nearest = Vec::from_iter(points.iter());
            nearest.sort_by_key(|point| strsim::levenshtein(point, name));
            for point in nearest.into_iter().take(NEAREST_MAX) {
                eprintln!("{}", plain(&format!("  a similar point of this run: {point}")));
            }
        }
    }
}

/// Runs a case again for the names of its points. Nobody can guess `"COPY STDIN [2ee0]"`.
fn point_names(runs: &Runs<'_>, case: &Case) -> Vec<String> {
    let log = Arc::new(PointLog::new(case.seed, Time::ZERO));
    _ = runs.run_logging_points(case, &log);
    log.take().into_iter().map(|sighting| sighting.name).collect()
}

/// Describes the original run if it had another digest.
fn original_run(stored: &StoredCase, outcome: &Outcome) -> Option<String> {
    let found = stored.found.as_ref()?;
    let digest = outcome.digest.to_string();
    (found.digest != digest).then(|| {
        let (signature, digest, commit) = (&found.signature, &found.digest, &found.commit);
        format!("on commit {commit}, with another digest, {digest}, and signature {signature}")
    })
}
