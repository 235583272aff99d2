//! `Scenario::check`: runs the pipeline inside an ordinary `#[test]`, and prints its verdict.

mod mentions;
mod printer;
mod seeds;
mod skip;
mod unclaimed;

use std::any::Any;
use std::collections::BTreeSet;
use std::error::Error;
use std::fmt::Write;
use std::num::NonZeroUsize;
use std::path::Path;
use std::sync::atomic::AtomicBool;
use std::{env, io, panic, thread};

use sim::{Case, Checks, End, Expansion, Process, Seed, Survival};

use self::printer::Test;
use self::seeds::trace_of;
pub use self::seeds::{CheckError, SeedRun};
pub use self::skip::skip_test;
use crate::environment::cores::Cores;
use crate::environment::file::FileError;
use crate::environment::outputs::{self, Form, Output, note_input};
use crate::environment::progress::Audience;
use crate::environment::{Base, Only, Place, STEP_LIMIT, Settings, Watchdog};
use crate::export::Export;
use crate::health_check::{Basis, HealthCheck};
use crate::inert::inert;
use crate::pipeline::groups::Group;
use crate::pipeline::previous::Previous;
use crate::pipeline::{
    Cause, Findings, HandledFailure, Pipeline, Printer, Problem, Rules, ScenarioResult, Seeds, Sweeping, Unfit,
    catches_panics,
};
use crate::quantity::Span;
use crate::report::extent::{despite, row};
use crate::run::shrinking::ShrinkLimits;
use crate::run::{Failure, RunError};
use crate::runner::Campaign;
use crate::scenario::{Builder, Scenario, TestBudget};
use crate::stored::StoredCase;
use crate::story::{FailureReport, ReplayCommand, ShortReport};
use crate::{corpus, view};

impl Scenario {
    /// Runs the stored cases, then 200 fresh seeds, on the calling thread. While a label of [`goals`](Builder::goals) is missing, it
    /// runs up to 1000. [`time`](Builder::time) sets a budget of time instead. A failure is shrunk on all cores, and stored.
    ///
    /// If the seeds of a state machine pass, their dense variants and the systematic search follow, with at most four times as many events. In these, the faults
    /// of the scenario follow each other without a rest, or many messages are held back.
    ///
    /// Inside `proptest!`, use [`try_check`](Self::try_check): the case that one input stores would not fit the next one.
    ///
    /// The `SIM_*` variables change this; the [crate's documentation](crate) lists them. A scenario with an [expected
    /// failure](Builder::must_fail) passes if the fresh seeds fail with exactly this signature.
    ///
    /// # Panics
    /// Panics if a property is violated. The message describes the failure, and its last line is a command to replay
    /// it. A scenario that [keeps going](Builder::keep_going) has such a description for each signature.
    pub fn check(&self) {
        let test = thread::current().name().filter(|name| *name != "main").map(str::to_owned);
        #[cfg(feature = "cli")]
        if crate::cli::take_over(self, test.as_deref()) {
            return;
        }
        match check(self, test) {
            Ok(Some(line)) => println!("{line}"),
            Ok(None) => {}
            Err(red) => red.fail(),
        }
    }
}

impl<N, C, K, V> Builder<N, C, K, V>
where
    N: Process,
    C: Process<Protocol = N::Protocol>,
    K: Checks<N::Protocol>,
    V: Survival<N::Protocol>,
{
    /// Builds the scenario and [checks](Scenario::check) it.
    ///
    /// This runs the test. [`checker`](Self::checker) and [`checks`](Self::checks) only add properties to it.
    ///
    /// # Panics
    /// Panics if the check fails.
    #[track_caller]
    pub fn check(self) {
        self.build().check();
    }
}

/// The panic message of a failed test.
struct Red(String);

impl Red {
    /// Ends the test. `panic!` would print a line of its own and a hint about backtraces around the message.
    fn fail(self) -> ! {
        eprintln!("{}", self.0);
        let payload: Box<dyn Any + Send> = Box::new(self.0);
        panic::resume_unwind(payload)
    }

    /// Names the variable behind an error.
    fn of(variable: &str, error: impl Error) -> Red {
        Red(format!("sim: {variable}: {error}"))
    }
}

impl<E: Error> From<E> for Red {
    fn from(error: E) -> Red {
        Red(format!("sim: {error}"))
    }
}

impl From<&Problem> for Red {
    fn from(problem: &Problem) -> Red {
        let advice = match &problem.cause {
            Cause::Untested { warning, .. } if let Some(check) = warning.check.allowed_by() => {
                format!("\n  if this is intended, add `.allow(HealthCheck::{check:?})` to the scenario")
            }
            _ => String::new(),
        };
        Red(format!("sim: {problem}{advice}"))
    }
}

/// Returns the last lines of a passed test, or `None` if `SIM_CASE` selects another scenario.
#[expect(clippy::disallowed_methods, reason = "cargo passes the name of the tested package in a variable")]
fn check(scenario: &Scenario, name: Option<String>) -> Result<Option<String>, Red> {
    unclaimed::claim(scenario.name());
    let settings = &Settings::from_env()?;
    let place = &Place::find(settings.dir.as_deref())?;
    catches_panics()?;
    Unfit::if_oversize(scenario)?;
    let test = &Test { scenario, place, package: env::var("CARGO_PKG_NAME").ok(), name };
    let base = settings.base.unwrap_or_else(Base::from_os);
    let _own_core = Cores::of_process().take();
    // A state machine may read thread-locals of its test, or share statics with another run. A hosted program has its own processes.
    let is_hosted = sim::is_hosted(scenario.spec());
    let budget = settings.seeds.map_or(scenario.budget, |seeds| TestBudget { seeds, time: None });
    let seeds = budget.time.is_none().then_some(budget.seeds);
    let (jobs, shrinks_stored) =
        (settings.jobs.unwrap_or(NonZeroUsize::MIN), settings.shrink.is_some_and(|time| !time.is_zero()));
    let pipeline = &Pipeline {
        idle_cores: (is_hosted && settings.jobs.is_none()).then(Cores::of_process),
        rules: Rules::Test { shrinks_stored, seeks_goals: settings.seeds.is_none() },
        printer: test,
        place,
        watchdog: &Watchdog::with_audience(STEP_LIMIT, Audience::Test),
        sweeping: Sweeping::IfAsked,
        seed_time: None,
        stop: &AtomicBool::new(false),
        campaign: Campaign { jobs, seeds, time: budget.time, ..Campaign::new(base, budget.seeds) },
        directory: if settings.persist { &place.corpus } else { &place.scratch }.clone(),
        finder: test.name.as_ref().map_or_else(|| "a test".to_owned(), |name| format!("test {name}")),
        shrink_time: ShrinkLimits::of_test(settings),
        previous: Previous::default(),
        options: Vec::new(),
    };
    let check = Check { scenario, settings, test, pipeline };
    let line = match &settings.only {
        Only::Everything => {
            let lines = check.run_everything()?;
            unclaimed::warn_at_end(place, scenario.name(), test.name.as_ref().map(|_| &*pipeline.finder));
            return Ok(Some(lines));
        }
        Only::Case(path) => {
            let path = place.resolve(path);
            let stored = corpus::read(&path).map_err(|unreadable| Red::of("SIM_CASE", unreadable))?;
            let (own, other) = (scenario.name(), &stored.case.scenario);
            if own != other {
                let line = inert(&format!("{own}: skipped, because SIM_CASE is a case of scenario `{other}`\n"));
                // Test runners hide the output of `println!` if the test passes, and perhaps no test runs this case.
                let _ = io::Write::write_all(&mut io::stdout(), line.as_bytes());
                return Ok(None);
            }
            check.run_case(&path, stored)
        }
        Only::Seed(seed) => check.run_seed(*seed),
    };
    Ok(Some(format!("{}: {}", scenario.name(), line?)))
}

struct Check<'a> {
    scenario: &'a Scenario,
    settings: &'a Settings,
    test: &'a Test<'a>,
    pipeline: &'a Pipeline<'a>,
}

impl Check<'_> {
    fn run_everything(&self) -> Result<String, Red> {
        if self.scenario.expected.must_diverge() {
            return Err(Unfit::NeedsTwin { scenario: self.scenario.name().to_owned(), program: None }.into());
        }
        let findings = self.pipeline.run(&[self.scenario], Seeds::All);
        self.print_ignored(&findings);
        self.print_incidents(&findings);
        self.passed(&findings)?;
        let result @ ScenarioResult { report, failures, warnings, .. } = &findings.scenarios[0];
        let (name, base) = (&report.scenario, self.pipeline.campaign.base);
        let extent = report.extent(sim::is_hosted(self.scenario.spec()), false, findings.stored.len());
        let tested = row("tested", format_args!("{}, in {}", extent.tested(), Span(report.wall_time)));
        if let Some(expected) = self.scenario.expected.must_fail {
            let number = report.failures[0].index + 1;
            return Ok(format!(
                "PASS {name}: seed {number} of base {base} failed with {expected}, as expected\n{tested}"
            ));
        }
        let mut line = String::new();
        for HandledFailure { failure, hits, .. } in failures {
            let _ = write!(line, "\n  {hits} known failures ({})", failure.excuse().unwrap_or_default());
        }
        for (known, failed) in report.accepted() {
            let _ = write!(line, "\n  known in {} of {}: {known}", failed.hits, report.all_runs());
        }
        let has_known = !line.is_empty();
        if self.settings.is_verbose {
            let swept = report.swept.iter().flat_map(|swept| swept.lines(report.first_round()));
            let counts =
                report.median_seed().map(|it| it.to_string()).into_iter().chain(swept).chain(report.dense.line());
            counts.for_each(|counts| _ = write!(line, "\n{name}: {counts}"));
        }
        let system = if self.settings.is_verbose { report.system_lines() } else { report.obstacle_lines() };
        system.iter().for_each(|system| _ = write!(line, "\n  {system}"));
        for warning in warnings.iter().filter(|warning| {
            warning.check.basis() != Basis::Other
                || matches!(
                    warning.check,
                    HealthCheck::UnreadWrites
                        | HealthCheck::MostlyKnown
                        | HealthCheck::UnrepeatedFailure
                        | HealthCheck::Nondeterministic
                )
        }) {
            let _ = write!(line, "\n  health: {warning}");
        }
        for goal in report.coverage.goals().filter(|goal| goal.is_open_label()) {
            let _ = write!(line, "\n  health: {}", report.describe(goal));
        }
        let accepted = findings.accepted_in(result);
        let held = if has_known || accepted > 0 { "there was no new failure" } else { &extent.held };
        let headline = format!("PASS {name}: {held}{}", despite(accepted, result.incidents.count()));
        let left = row("left", format_args!("{}: raise SIM_SEEDS", extent.left()));
        let repeat = row("repeat", self.test.replay(&format!("SIM_BASE={base}")));
        Ok(format!("{line}\n{headline}\n{tested}\n{left}\n{repeat}").trim_start_matches('\n').to_owned())
    }

    fn run_case(&self, path: &Path, mut stored: StoredCase) -> Result<String, Red> {
        self.pipeline.runs(self.scenario).adapt_knobs(&mut stored.case);
        if let Some(line) = self.inspect(&stored, &self.test.replay_case(path, &BTreeSet::new()))? {
            return Ok(line);
        }
        let runs = self.pipeline.runs(self.scenario);
        if stored.case.learned.incident.is_some()
            && let Some(incident) = runs.today(&stored).filter(Failure::is_incident)
        {
            let report = FailureReport::of(&runs, &incident, None, &self.test.replay_case(path, &BTreeSet::new()));
            self.pipeline.watchdog.progress().print_report(&report.to_string());
            return Ok(format!("{} shows an incident", self.pipeline.place.shown(path).display()));
        }
        let mut findings = Findings::default();
        self.pipeline.run_stored(self.scenario, path, stored.clone(), &mut findings);
        self.passed(&findings)?;
        self.print_trace(&stored.case);
        Ok(format!("{} passed", self.pipeline.place.shown(path).display()))
    }

    fn run_seed(&self, seed: Seed) -> Result<String, Red> {
        let (scenario, pipeline) = (self.scenario, self.pipeline);
        let stored = StoredCase::from(scenario.spec().expand(seed, &Expansion::default()));
        if let Some(line) = self.inspect(&stored, &self.test.replay_seed(&stored.case))? {
            return Ok(line);
        }
        let outcome = pipeline.runs(scenario).run(&stored.case).map_err(|error| self.bug(seed, &error))?;
        let failure = Failure::of(scenario, &stored, &outcome);
        if failure.is_none() {
            self.print_trace(&stored.case);
        }
        match (failure, &outcome.end) {
            (Some(failure), _) => {
                Err(self.failed(&Group { first: &pipeline.seed_failure(scenario, failure), others: Vec::new() }))
            }
            (None, End::Undecided(reason)) => {
                Err(Red(format!("sim: UNDECIDED {}  seed {seed}: {reason}", scenario.name())))
            }
            (None, End::Unrecoverable(reason)) => Ok(format!("seed {seed} was unrecoverable: {reason}")),
            (None, End::Passed | End::Failed(_)) => Ok(format!("seed {seed} passed, {} events", outcome.events)),
        }
    }

    /// Serves `SIM_BREAK`, or `SIM_EXPORT_DISK` and `SIM_VIEW`. Returns a line if that ends the test.
    fn inspect(&self, stored: &StoredCase, replay: &ReplayCommand) -> Result<Option<String>, Red> {
        let (runs, seed) = (self.pipeline.runs(self.scenario), stored.case.seed);
        if let Some(event) = self.settings.break_at {
            // The case runs once. Shrinking and storing would only disturb the debugger.
            let outcome = runs.run_to_break(&stored.case, event).map_err(|error| self.bug(seed, &error))?;
            return match Failure::of(self.scenario, stored, &outcome) {
                Some(failure) => Err(Red(failure.to_string())),
                None => Ok(Some(format!("seed {seed} did not fail, {} events", outcome.events))),
            };
        }
        if let Some(folder) = &self.settings.export {
            let export = Export::to(self.pipeline.place.root.join(folder));
            let lines = export.and_then(|export| export.write(&runs, &stored.case));
            let lines = lines.map_err(|error| Red::of("SIM_EXPORT_DISK", error))?;
            // Test runners hide the output of `eprintln!` if the test passes.
            let _ = io::Write::write_all(&mut io::stderr(), inert(&(lines.join("\n") + "\n")).as_bytes());
        }
        if let Some(path) = &self.settings.view {
            let path = self.pipeline.place.root.join(path);
            let Place { root, corpus, .. } = self.pipeline.place;
            [root, corpus].into_iter().for_each(|folder| note_input(folder));
            let output = Output { option: "SIM_VIEW", path: path.clone(), form: Form::Page, is_named: true };
            outputs::check(&[output])?;
            let (page, _) =
                view::page(&runs, stored, &replay.to_string(), None).map_err(|error| self.bug(seed, &error))?;
            view::write(&path, &page).map_err(|error| Red::of("SIM_VIEW", FileError::new(&path, error)))?;
            eprintln!("sim: {} shows the run", path.display());
        }
        Ok(None)
    }

    /// Refuses findings with failures, or else with a problem.
    fn passed(&self, findings: &Findings<'_>) -> Result<(), Red> {
        let mut failures: Vec<&HandledFailure> = Vec::new();
        for handled in findings.failures().filter(|handled| handled.counts()) {
            if !failures.iter().any(|earlier| earlier.stands_for(&handled.failure)) {
                failures.push(handled);
            }
        }
        if failures.is_empty() {
            return findings.problems.first().map_or(Ok(()), |problem| Err(problem.into()));
        }
        let groups = Group::all(failures);
        let blocks = groups.iter().flat_map(Group::by_message).map(|group| self.failed(&group).0);
        Err(Red(Vec::from_iter(blocks).join("\n\n")))
    }

    /// Prints story and backtrace to stdout, because test runners show the stdout of a failed test. The message is only the block.
    fn failed(&self, group: &Group<'_>) -> Red {
        let (handled, place) = (group.first, self.pipeline.place);
        // Whoever replays one run wants to study it.
        let ShortReport { context, block } = match self.settings.is_verbose || self.settings.only != Only::Everything {
            true => ShortReport {
                context: handled.report.paragraphs(true),
                block: handled.report.block.with_lines(&group.lines(place)),
            },
            false => group.short_report(place),
        };
        self.print_trace(&handled.failure.stored.case);
        print!("{}", String::from_iter(context.0.iter().map(|row| format!("{row}\n"))));
        let Err(error) = &handled.case else { return Red(block.to_string()) };
        let (directory, case) = (self.pipeline.directory.display(), handled.case_text(&self.pipeline.finder));
        Red(format!("sim: cannot write a case to {directory}: {error}\n{case}{block}"))
    }

    /// Warns of the parts of the test without effect. They can explain a failure as well as a pass. Also tells which accepted findings are gone.
    fn print_ignored(&self, findings: &Findings<'_>) {
        let warnings = findings.scenarios.iter().flat_map(|result| &result.warnings);
        for warning in warnings {
            match warning.check {
                HealthCheck::Ignored => self.warn(&warning.seen),
                HealthCheck::FindingGone | HealthCheck::GapGone => self.warn(&warning.to_string()),
                _ => {}
            }
        }
    }

    fn print_incidents(&self, findings: &Findings<'_>) {
        let lines = findings.scenarios.iter().flat_map(|result| result.incidents.lines());
        lines.for_each(|line| self.pipeline.watchdog.progress().print(&format!("{}: {line}", self.scenario.name())));
    }

    fn warn(&self, text: &str) {
        let line = inert(&format!("sim: warning: {}: {text}\n", self.scenario.name()));
        // Test runners hide the output of `eprintln!` if the test passes.
        let _ = io::Write::write_all(&mut io::stderr(), line.as_bytes());
    }

    /// Serves `SIM_TRACE`.
    fn print_trace(&self, case: &Case) {
        if !self.settings.wants_trace {
            return;
        }
        let trace = match self.pipeline.runs(self.scenario).run_recorded(case) {
            Ok((_, records)) => {
                format!("sim: the trace of {}, seed {}\n{}\n", case.scenario, case.seed, trace_of(&records))
            }
            Err(error) => format!("sim: SIM_TRACE: {error}\n"),
        };
        // Test runners hide the output of `print!` if the test passes.
        let _ = io::Write::write_all(&mut io::stdout(), crate::secrets::without_values(&trace).as_bytes());
    }

    fn bug(&self, seed: Seed, error: &RunError) -> Red {
        Red::from(&Problem::of(
            self.scenario,
            Cause::Bug { seed, reason: error.to_string(), is_mistake: error.is_mistake() },
        ))
    }
}
