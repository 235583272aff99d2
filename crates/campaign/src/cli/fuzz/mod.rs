//! The command `fuzz` runs the stored cases, then fresh seeds. The command `merge` does the same, but takes the results of the seeds from
//! shards.
//!
//! | module | holds |
//! |---|---|
//! | `merge`, `shards` | the command `merge`, and the files that it reads |
//! | `stored` | the run of the stored cases |
//! | `handle` | shrinking and storage of failures |
//! | `history`, `previous` | a failure over several campaigns, and the file of the last one |
//! | `table`, `json`, `html` | the forms of the report |

mod handle;
mod history;
mod html;
mod json;
mod merge;
mod previous;
mod shards;
mod stored;
mod table;

use std::collections::BTreeSet;
use std::io::{self, Write};
use std::num::NonZeroU64;
use std::path::{self, Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use sim::Expansion;

use self::handle::{Fixed, HandledFailure, Standing};
use self::history::History;
use self::previous::Previous;
use self::stored::StoredResult;
use super::args::{Definition, Fuzz, Handling};
use super::progress::{ProgressLine, interruption};
use super::{CommandResult, Context, Exit, jobs};
use crate::environment::{Base, file};
use crate::report::{HarnessError, Report};
use crate::run::{Runs, SHRINK_TIME};
use crate::runner::{Campaign, Shard};
use crate::scenario::Scenario;

/// The default time limit.
const DEFAULT_TIME: Duration = Duration::from_secs(30);

impl Context<'_> {
    pub(super) fn fuzz(&self, arguments: &Fuzz) -> CommandResult {
        let Fuzz { definition, night, shard, handling, .. } = arguments;
        let selected = self.select_for_campaign(definition)?;
        let mut fuzzing = Fuzzing::new(self, definition, base(arguments)?, *shard, handling, &selected)?;
        let is_limited = definition.seeds.or(arguments.events).is_some();
        let time = arguments.time.or(if is_limited { None } else { Some(DEFAULT_TIME) });
        let sharing = self.program.host.map_or(1, |host| host.request.sharing.max(1));
        fuzzing.campaign.time = time.map(|time| time / sharing);
        fuzzing.campaign.events = arguments.events.map(NonZeroU64::get);
        fuzzing.campaign.guided = arguments.guided;
        // An old failure must not hide a new one.
        fuzzing.campaign.keep_going = arguments.keep_going || shard.is_some() || handling.previous.is_some();
        if night.is_some() && definition.seeds.is_some_and(|seeds| seeds.get() > Base::NIGHT_SEEDS) {
            return Err(format!("--seeds: expected at most {} in one night", Base::NIGHT_SEEDS));
        }
        // The merge runs the stored cases once for all shards.
        if shard.is_none() {
            selected.iter().for_each(|scenario| fuzzing.run_corpus(scenario));
        }
        fuzzing.run(&selected);
        Ok(fuzzing.conclude(&selected))
    }

    /// Returns the scenarios of a campaign.
    ///
    /// # Errors
    /// Returns one line if a glob matches nothing, or if a scenario needs `twin`.
    pub(super) fn select_for_campaign(&self, definition: &Definition) -> Result<Vec<&Scenario>, String> {
        let selected = self.select(&definition.scenarios)?;
        if let Some(scenario) = selected.iter().find(|scenario| scenario.expected.must_diverge()) {
            let (name, program) = (scenario.name(), self.program.name);
            return Err(format!("`{name}` differs only between two processes: run `{program} twin {name}`"));
        }
        Ok(selected)
    }
}

/// Returns the source of the seeds. Shards and nights must repeat, so their base is never random.
fn base(Fuzz { definition, night, shard, .. }: &Fuzz) -> Result<Base, String> {
    if shard.is_some() && definition.seeds.is_none() {
        return Err("--shard: expected --seeds, the number of seeds of all shards together".into());
    }
    match (definition.base, night, shard) {
        (base, Some(night), _) => Ok(base.unwrap_or(Base::new(0)).in_night(*night)),
        (Some(base), None, _) => Ok(base),
        (None, None, None) => Ok(Base::from_os()),
        (None, None, Some(_)) => {
            Err("--shard: expected --base or --night, so that all shards have the same seeds".into())
        }
    }
}

/// Checks before a campaign whether the file of an option can be written.
///
/// # Errors
/// Returns one line with the option.
pub fn writable(option: &str, path: &Path) -> Result<(), String> {
    let directory = path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."));
    if path.is_dir() || !directory.is_dir() {
        return Err(format!("{option} {}: expected a file in an existing directory", path.display()));
    }
    file::probe(path).map_err(|error| format!("{option} {}: {error}", path.display()))
}

/// A campaign over several scenarios, with its results so far.
struct Fuzzing<'a> {
    context: &'a Context<'a>,
    /// The options, with the actual base.
    definition: Definition,
    handling: &'a Handling,
    /// The part of the seeds, if a merge will follow.
    shard: Option<Shard>,
    /// The folder for new cases.
    directory: PathBuf,
    campaign: Campaign,
    previous: Previous,
    interrupted: Arc<AtomicBool>,
    scenarios: Vec<ScenarioResult>,
    /// The number of scenarios whose failures are handled.
    handled_count: usize,
    /// The names of scenarios with a stored case of a known failure that still fails.
    known_in: BTreeSet<String>,
    /// The remaining time for shrinking.
    shrink_time: Duration,
    /// The stored cases that should pass.
    stored: Vec<StoredResult>,
    problems: Vec<Problem>,
}

/// The results of the fresh seeds of one scenario.
struct ScenarioResult {
    report: Report,
    failures: Vec<HandledFailure>,
    fixed: Vec<Fixed>,
    /// Earlier failures that this campaign cannot judge, because they are ignored or hidden by another one.
    unchecked: Vec<History>,
}

/// Another reason than a failure for an exit code, such as a stale case.
struct Problem {
    scenario: String,
    exit: Exit,
    /// The same text on another commit means the same problem, so it has no seed.
    message: String,
}

impl<'a> Fuzzing<'a> {
    /// Checks the options, and prepares a campaign that keeps going.
    fn new(
        context: &'a Context<'a>,
        definition: &Definition,
        base: Base,
        shard: Option<Shard>,
        handling: &'a Handling,
        selected: &[&Scenario],
    ) -> Result<Fuzzing<'a>, String> {
        let Context { program, place, .. } = context;
        for (option, path) in
            [("--json", &handling.json), ("--junit", &handling.junit), ("--markdown", &handling.markdown)]
        {
            path.as_ref().map_or(Ok(()), |path| writable(option, path))?;
        }
        // The merge base is tested in another directory, and needs the same cases.
        let out = handling.out.as_ref().map(|out| path::absolute(program.path(out)));
        let out = out.transpose().map_err(|error| format!("--out: {error}"))?;
        // In the corpus, the case of a shard would fail a second time in the merge.
        let directory =
            out.unwrap_or_else(|| if shard.is_some() { place.scratch.clone() } else { place.corpus.clone() });
        let previous = handling.previous.as_ref().map(|path| Previous::read(&program.path(path)));
        let campaign = Campaign {
            seeds: definition.seeds.map(NonZeroU64::get),
            jobs: jobs(handling.jobs),
            shard: shard.unwrap_or(Shard::WHOLE),
            keep_going: true,
            expansion: Expansion { without: definition.without.clone() },
            unbounded: definition.unbounded,
            ignored_properties: context.ignored(&definition.ignored, selected)?,
            allow: definition.allow.clone(),
            ..Campaign::new(base, 0)
        };
        Ok(Fuzzing {
            context,
            definition: Definition { base: Some(base), ..definition.clone() },
            handling,
            shard,
            directory,
            campaign,
            previous: previous.transpose()?.unwrap_or_default(),
            interrupted: interruption(),
            scenarios: Vec::new(),
            handled_count: 0,
            known_in: BTreeSet::new(),
            shrink_time: handling.shrink_time.unwrap_or(SHRINK_TIME),
            stored: Vec::new(),
            problems: Vec::new(),
        })
    }

    fn run(&mut self, selected: &[&Scenario]) {
        let budget = self.campaign.time;
        for (index, scenario) in selected.iter().enumerate() {
            let over = self.failed() != Exit::Clean && !self.campaign.keep_going;
            if over || matches!(self.exit_otherwise(), Exit::Bug) || self.interrupted.load(Ordering::Relaxed) {
                break;
            }
            // Scenarios that finish early leave their time to the later ones.
            let left = u32::try_from(selected.len() - index).unwrap_or(u32::MAX);
            let spent = self.scenarios.iter().map(|result| result.report.wall_time).sum();
            let time = budget.map(|time| time.saturating_sub(spent) / left);
            self.run_fresh(scenario, time);
            // Only a new failure ends the campaign, so find out whether it is known.
            if !self.campaign.keep_going {
                self.handle_failures(selected);
            }
        }
        self.handle_failures(selected);
    }

    fn runs<'b>(&'b self, scenario: &'b Scenario) -> Runs<'b> {
        Runs { scenario, watchdog: &self.context.watchdog }
    }

    fn campaign_of(&self, scenario: &Scenario) -> Campaign {
        Campaign { ignored_properties: scenario.own(&self.campaign.ignored_properties), ..self.campaign.clone() }
    }

    fn add_problem(&mut self, scenario: &str, exit: Exit, message: String) {
        self.problems.push(Problem { scenario: scenario.to_owned(), exit, message });
    }

    fn run_fresh(&mut self, scenario: &Scenario, time: Option<Duration>) {
        let line = ProgressLine::new();
        let show = |report: &Report| line.campaign(report);
        // Known failures must not hide new ones, so continue after them.
        let is_known = scenario.expected.must_fail.is_none() && self.known_in.contains(scenario.name());
        let campaign =
            Campaign { time, keep_going: self.campaign.keep_going || is_known, ..self.campaign_of(scenario) };
        let report = campaign.run(scenario, &self.context.watchdog, &self.interrupted, &show);
        drop(line);
        self.add_report(report);
    }

    fn add_report(&mut self, report: Report) {
        if let Some(HarnessError { scenario, seed, reason }) = &report.error {
            eprintln!("sim: {scenario}  seed {seed}: {reason}");
            self.add_problem(scenario, Exit::Bug, reason.clone());
        }
        if let Some(undecided) = &report.undecided {
            self.add_problem(&report.scenario, Exit::Undecided, format!("undecided seeds: {}", undecided.reason));
        }
        self.scenarios.push(ScenarioResult { report, failures: Vec::new(), fixed: Vec::new(), unchecked: Vec::new() });
    }

    /// Returns the failures of the stored cases, then those of the seeds.
    fn failures(&self) -> impl Iterator<Item = &HandledFailure> {
        let stored = self.stored.iter().filter_map(|stored| stored.failure.as_ref());
        stored.chain(self.scenarios.iter().flat_map(|result| &result.failures))
    }

    /// Returns the result of the failures.
    fn failed(&self) -> Exit {
        let counting = self.failures().filter(|handled| handled.standing != Standing::Documented);
        counting.fold(Exit::Clean, |exit, handled| exit.and(handled.failure.class.into()))
    }

    /// Returns the result without the failures.
    fn exit_otherwise(&self) -> Exit {
        let first = if self.interrupted.load(Ordering::Relaxed) { Exit::Interrupted } else { Exit::Clean };
        self.problems.iter().fold(first, |exit, problem| exit.and(problem.exit))
    }

    /// Prints the table, writes the files, and prints the failures last.
    fn conclude(mut self, selected: &[&Scenario]) -> Exit {
        // Another shard may hit a goal.
        if self.definition.deny_miss && self.shard.is_none() {
            let missed: Vec<(String, String)> =
                self.scenarios.iter().flat_map(|result| missed(&result.report)).collect();
            missed.into_iter().for_each(|(scenario, message)| self.add_problem(&scenario, Exit::Missed, message));
        }
        let mut exit = self.exit_otherwise().and(self.failed());
        // A job must be able to tell that its shard has to run again.
        if self.shard.is_some() && self.interrupted.load(Ordering::Relaxed) {
            exit = Exit::Interrupted;
        }
        let html = self.handling.html.as_ref().map(|html| self.write_html(&self.context.program.path(html), selected));
        if let Some(Err(problem)) = html {
            eprintln!("sim: --html {problem}");
            exit = exit.and(Exit::Usage);
        }
        let mut out = io::stdout().lock();
        // A closed pipe, such as that of `head`, does not fail the campaign.
        let _ = table::print(&mut out, self.campaign.base, &self.scenarios).and_then(|()| out.flush());
        drop(out);
        if let Err(problem) = self.write_files(exit) {
            // The exit code of a failure is more important than that of the file.
            eprintln!("sim: {problem}");
            exit = if exit == Exit::Clean { Exit::Usage } else { exit };
        }
        let mut failures: Vec<&HandledFailure> = self.failures().collect();
        failures.sort_by_key(|handled| handled.standing);
        failures.iter().for_each(|handled| eprintln!("{}", handled.printed));
        exit
    }
}

/// Returns the missed goals and failed health checks of a campaign, each with its scenario.
fn missed(report: &Report) -> impl Iterator<Item = (String, String)> {
    let goals = report.misses().map(|goal| format!("goal `{}`: {}", goal.sought, goal.state.name()));
    let checks = report.symptoms().map(|symptom| format!("health check `{}` failed", symptom.check.name()));
    goals.chain(checks).map(|message| (report.scenario.clone(), message))
}
