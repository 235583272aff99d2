//! The commands `fuzz` and `merge`: they set up the pipeline, and report its findings.
//!
//! | module | holds |
//! |---|---|
//! | `merge` | the command `merge`, and the files that it reads |
//! | `terminal` | the printer of the command line |
//! | `accept` | the command that accepts its findings |
//! | `table`, `json`, `html` | the forms of the report |

mod accept;
mod html;
mod json;
mod merge;
mod table;
mod terminal;

use std::collections::BTreeSet;
use std::num::NonZeroU64;
use std::path::{self, PathBuf};
use std::sync::atomic::Ordering;
use std::time::Duration;

use sim::Expansion;

pub(super) use self::html::report_pages;
use self::terminal::Terminal;
use super::args::{Definition, Fuzz, Handling};
use super::progress::interruption;
use super::{CommandResult, Context, Error, Exit, coverage, jobs};
use crate::code_coverage::CodeCoverage;
use crate::environment::{Base, date};
use crate::pipeline::previous::Previous;
use crate::pipeline::{Findings, Pipeline, Rules, Seeds, Sweeping, Unfit};
use crate::run::shrinking::ShrinkLimits;
use crate::runner::{Campaign, Shard};
use crate::scenario::Scenario;

/// The default time limit.
const DEFAULT_TIME: Duration = Duration::from_secs(30);

impl Fuzz {
    /// Returns the time for the search, if it has a limit.
    pub(super) fn time(&self) -> Option<Duration> {
        let is_limited = self.definition.seeds.or(self.events).is_some() || self.definition.quick;
        self.time.or(if is_limited { None } else { Some(DEFAULT_TIME) })
    }
}

impl Context<'_> {
    pub(super) fn fuzz(&self, arguments: &Fuzz) -> CommandResult {
        let Fuzz { definition, night, shard, handling, .. } = arguments;
        // The quick round comes before the first seed of each shard.
        let one_each = NonZeroU64::new(shard.unwrap_or(Shard::WHOLE).count()).filter(|_| definition.quick);
        let definition = &Definition { seeds: definition.seeds.or(one_each), ..definition.clone() };
        let selected = self.select_for_campaign(definition)?;
        let campaign = Campaign {
            time: arguments.time().map(|time| time / self.sharing()),
            events: arguments.events.map(NonZeroU64::get),
            shard: shard.unwrap_or(Shard::WHOLE),
            // An old failure must not hide a new one.
            keep_going: arguments.keep_going || definition.quick || shard.is_some() || handling.previous.is_some(),
            ..self.campaign(definition, base(arguments)?, handling, &selected)?
        };
        if night.is_some() && definition.seeds.is_some_and(|seeds| seeds.get() > Base::NIGHT_SEEDS) {
            return Err(Error::expected("--seeds", format!("at most {} in one night", Base::NIGHT_SEEDS)));
        }
        let seeds = if shard.is_some() { Seeds::Shard } else { Seeds::All };
        self.run_pipeline(&selected, campaign, seeds, definition, handling, &[])
    }

    /// The number of tests among which `cargo squall` divides the time.
    fn sharing(&self) -> u32 {
        self.program.host.map_or(1, |host| host.request.sharing.max(1))
    }

    /// Returns the scenarios of a campaign.
    ///
    /// # Errors
    /// Returns an error if a glob matches nothing, or if a scenario needs `twin`.
    pub(super) fn select_for_campaign(&self, definition: &Definition) -> Result<Vec<&Scenario>, Error> {
        let selected = self.select(&definition.scenarios)?;
        if let Some(scenario) = selected.iter().find(|scenario| scenario.expected.must_diverge()) {
            let (scenario, program) = (scenario.name().to_owned(), Some(self.program.name.to_owned()));
            return Err(Unfit::NeedsTwin { scenario, program }.into());
        }
        if definition.quick && !selected.iter().all(|scenario| scenario.search().has_quick_round(scenario.spec())) {
            return Err(Error::expected(
                "--quick",
                "a suite: the key `suite`, or --suite with a HAR file or your tests",
            ));
        }
        Ok(selected)
    }

    /// Returns a campaign that keeps going.
    fn campaign(
        &self,
        definition: &Definition,
        base: Base,
        handling: &Handling,
        selected: &[&Scenario],
    ) -> Result<Campaign, Error> {
        Ok(Campaign {
            seeds: definition.seeds.map(NonZeroU64::get),
            jobs: jobs(handling.jobs),
            keep_going: true,
            expansion: Expansion { without: definition.without.clone() },
            is_quick: definition.quick,
            unbounded: definition.unbounded,
            ignored_properties: self.ignored(&definition.ignored, selected)?,
            allow: definition.allow.clone(),
            ..Campaign::new(base, 0)
        })
    }

    /// Runs the campaign, and reports it.
    fn run_pipeline(
        &self,
        selected: &[&Scenario],
        campaign: Campaign,
        seeds: Seeds<'_>,
        definition: &Definition,
        handling: &Handling,
        shard_files: &[PathBuf],
    ) -> CommandResult {
        let Context { program, place, watchdog, .. } = self;
        // The merge base is tested in another directory, and needs the same cases.
        let out = handling.out.as_ref().map(|out| path::absolute(program.path(out)));
        let out = out.transpose().map_err(|error| Error::about("--out", error))?;
        let previous = handling.previous.as_ref().map(|path| Previous::read(&program.path(path)));
        let measuring = handling.coverage.as_ref().map(|_| coverage::start(selected, shard_files)).transpose()?;
        let is_shard = matches!(seeds, Seeds::Shard);
        let previous = previous.map(|read| read.map(|all| if is_shard { all.without_findings() } else { all }));
        let definition = Definition { base: Some(campaign.base), ..definition.clone() };
        let terminal = Terminal::new(self, &campaign);
        let is_default =
            |time: &Duration| *time == DEFAULT_TIME && definition.seeds.is_none() && campaign.events.is_none();
        let time = campaign.time.map(|share| share * self.sharing()).filter(|time| !is_default(time));
        let shrink_time = ShrinkLimits::of(campaign.jobs, handling.shrink_time.or(self.settings.shrink));
        let pipeline = Pipeline {
            rules: Rules::Command { deny_miss: definition.deny_miss },
            idle_cores: None,
            printer: &terminal,
            place,
            watchdog,
            stop: &interruption(),
            sweeping: sweeping(&definition, &campaign),
            seed_time: definition.seed_time,
            campaign,
            // In the corpus, the case of a shard would fail a second time in the merge.
            directory: out.unwrap_or_else(|| if is_shard { &place.scratch } else { &place.corpus }.clone()),
            finder: "fuzz".to_owned(),
            shrink_time: shrink_time.filter(|_| !definition.no_shrink && !is_shard),
            previous: previous.transpose().map_err(|error| Error::from(error).of("--previous"))?.unwrap_or_default(),
            options: definition.run_words(),
        };
        let findings = pipeline.run(selected, seeds);
        // The pipeline has printed the one line about a mistake in the scenario file.
        if findings.failures().next().is_none()
            && findings.problems.iter().any(|it| Exit::of_problem(it) == Exit::Usage)
        {
            return Ok(Exit::Usage);
        }
        let coverage = measuring.map(|finish| finish());
        let days = selected.iter().flat_map(|scenario| match seeds {
            Seeds::Merged(shards) => shards.days(scenario.name()),
            Seeds::All | Seeds::Shard => date::today_of(scenario.spec()).into_iter().collect(),
        });
        let days = days.collect();
        Ok(Fuzzed { context: self, selected, definition, time, handling, is_shard, days, pipeline, findings, coverage }
            .conclude())
    }
}

fn sweeping(definition: &Definition, campaign: &Campaign) -> Sweeping {
    match campaign.seeds.or(campaign.events) {
        _ if definition.no_sweep => Sweeping::Off,
        _ if definition.sweep => Sweeping::On,
        Some(_) => Sweeping::IfAsked,
        None => Sweeping::ByDefault,
    }
}

/// Returns the source of the seeds. Shards and nights must repeat, so their base is never random.
fn base(Fuzz { definition, night, shard, .. }: &Fuzz) -> Result<Base, Error> {
    let refuse = |what| Err(Error::expected("--shard", what));
    if shard.is_some() && definition.seeds.is_none() && !definition.quick {
        return refuse("--seeds, the number of seeds of all shards together");
    }
    match (definition.base, night, shard) {
        (base, Some(night), _) => Ok(base.unwrap_or(Base::new(0)).in_night(*night)),
        (Some(base), None, _) => Ok(base),
        (None, None, None) => Ok(Base::from_os()),
        (None, None, Some(_)) => refuse("--base or --night, so that all shards have the same seeds"),
    }
}

/// A finished campaign.
struct Fuzzed<'a> {
    context: &'a Context<'a>,
    selected: &'a [&'a Scenario],
    /// The options, with the actual base.
    definition: Definition,
    /// The value of `--time`, unless it is the default.
    time: Option<Duration>,
    handling: &'a Handling,
    /// Whether a merge will follow.
    is_shard: bool,
    /// The dates for which `today` has stood. Only shards can have several.
    days: BTreeSet<u64>,
    pipeline: Pipeline<'a>,
    findings: Findings<'a>,
    coverage: Option<CodeCoverage>,
}

impl Fuzzed<'_> {
    /// Writes the files, and prints the results. The failures come last, and their exit code outranks that of a file.
    fn conclude(&self) -> Exit {
        let counting = self.findings.failures().filter(|handled| handled.counts());
        let mut exit = counting.fold(self.exit_otherwise(), |exit, handled| exit.and(handled.failure.class.into()));
        // A job must be able to tell that its shard has to run again.
        if self.is_shard && self.pipeline.stop.load(Ordering::Relaxed) {
            exit = Exit::Interrupted;
        }
        self.idleness().iter().for_each(|line| eprintln!("sim: {line}"));
        self.print_unstored();
        let html = self.handling.html.as_ref().map(|html| self.write_html(&self.context.program.path(html), exit));
        if let Some(Err(error)) = html {
            eprintln!("sim: {}", error.of("--html"));
            exit = if exit == Exit::Clean { Exit::Usage } else { exit };
        }
        let measured = self.coverage.as_ref().zip(self.handling.coverage.as_ref());
        let reported =
            measured.map_or(Ok(()), |(measured, path)| coverage::report(measured, path, self.handling.verbose));
        if let Err(error) = self.write_files(exit).and(reported) {
            eprintln!("sim: {error}");
            exit = if exit == Exit::Clean { Exit::Usage } else { exit };
        }
        self.print_known();
        self.print_results(exit);
        self.print_failures();
        exit
    }

    /// Returns the result without the failures.
    fn exit_otherwise(&self) -> Exit {
        let first = if self.pipeline.stop.load(Ordering::Relaxed) { Exit::Interrupted } else { Exit::Clean };
        let first = if self.idleness().is_some() { Exit::Incomplete } else { first };
        self.findings.problems.iter().fold(first, |exit, problem| exit.and(Exit::of_problem(problem)))
    }

    /// Returns the reason if the campaign would pass although it ran no seed.
    fn idleness(&self) -> Option<String> {
        let Findings { scenarios, problems, .. } = &self.findings;
        let has_other_result = !problems.is_empty()
            || self.findings.failures().any(|handled| handled.counts())
            || self.pipeline.stop.load(Ordering::Relaxed);
        if has_other_result || scenarios.iter().any(|result| result.report.seeds > 0) {
            return None;
        }
        Some(format!("shard {} has no seed: expected no more shards than --seeds", self.pipeline.campaign.shard))
    }
}
