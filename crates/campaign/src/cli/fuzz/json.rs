//! The file written by `fuzz --json`. The summary and the files of `--junit` and `--markdown` follow from it.

use std::collections::BTreeMap;
use std::path::Path;

use serde::{Serialize, Serializer};
use shrink::{Shrunk, Size};
use sim::{Hex, is_hosted};

use super::super::args::Handling;
use super::super::results::{self, Results};
use super::super::values::compact;
use super::super::{Exit, shell_line};
use super::Fuzzed;
use super::terminal::message;
use crate::cli::Error;
use crate::code_coverage::CodeCoverage;
use crate::environment::{date, outputs};
use crate::errors::IncidentKind;
use crate::fields::Fields;
use crate::inert::inert_json;
use crate::pipeline::groups::Group;
use crate::pipeline::history::{Fixed, History};
use crate::pipeline::incidents::{Incident, Listed};
use crate::pipeline::{
    Cause, Findings, HandledFailure, Problem, REPORT_FORMAT, ScenarioResult, Standing, StoredResult,
};
use crate::report::extent::Extent;
use crate::report::median_seed::MedianSeed;
use crate::report::recovery::nanos;
use crate::report::swept::{ClassTotal, Swept};
use crate::report::{Closest, Failed, GoalTotal, Recoveries, ShardReport};
use crate::run::Failure;
use crate::secrets::masked_json;
use crate::tally::FirstRound;
use crate::triage::words::stable;

#[derive(Serialize)]
struct Document<'a> {
    format: u32,
    base: Hex,
    night: u32,
    /// The options that all shards share.
    arguments: Vec<String>,
    /// The command that runs the same seeds in one process. Absent without `--seeds`, and for shards with different dates.
    #[serde(skip_serializing_if = "Option::is_none")]
    command: Option<String>,
    /// The command that begins with the same runs, whatever has limited them.
    repeat: String,
    /// The commands that accept its new findings and gaps, without their reason.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    accept: Vec<String>,
    jobs: usize,
    shard: String,
    exit: u8,
    /// The exit code if all failures were known.
    exit_otherwise: u8,
    problems: Vec<results::Problem>,
    scenarios: Vec<ScenarioDocument<'a>>,
    /// The stored cases that should pass.
    stored_cases: Vec<StoredCaseDocument<'a>>,
    /// Only the file has it, because it has megabytes.
    #[serde(flatten)]
    coverage: Option<&'a CodeCoverage>,
}

#[derive(Serialize)]
struct StoredCaseDocument<'a> {
    scenario: &'a str,
    case: &'a Path,
    /// Absent if the case passes.
    #[serde(skip_serializing_if = "Option::is_none")]
    failure: Option<FailureDocument<'a>>,
    /// Whether it passes, and failed in the last campaign.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    fixed: bool,
}

#[derive(Serialize)]
struct ScenarioDocument<'a> {
    name: &'a str,
    /// The number of stored cases that ran.
    cases: usize,
    seeds: u64,
    events: u64,
    answered: u64,
    virtual_ns: u64,
    wall_ns: u64,
    digest: String,
    /// Absent for state machines.
    #[serde(skip_serializing_if = "Option::is_none")]
    median_seed: Option<MedianSeed>,
    extent: Extent,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    accepted: Vec<AcceptedDocument<'a>>,
    /// Absent without a sweep.
    #[serde(skip_serializing_if = "Option::is_none")]
    sweep: Option<SweepDocument<'a>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    notes: Vec<String>,
    counts: Object<CountDocument>,
    /// Absent if no choice struck.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    choices: BTreeMap<&'static str, u64>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    absent_calls: Vec<&'static str>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    reached_limits: Vec<&'static str>,
    faults: Object<FaultDocument>,
    recovery: Object<RecoveryDocument>,
    reach: Object<GoalDocument>,
    health: Vec<SymptomDocument>,
    warnings: Vec<WarningDocument>,
    properties: &'a BTreeMap<&'static str, u64>,
    failures: Vec<FailureDocument<'a>>,
    /// The most serious ones, and the number of others.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    incidents: Vec<IncidentDocument<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    more_incidents: Option<usize>,
    #[serde(flatten)]
    of_search: Fields,
    /// Absent without such runs.
    #[serde(skip_serializing_if = "Option::is_none")]
    beyond_help: Option<StuckDocument>,
    #[serde(skip_serializing_if = "Option::is_none")]
    undecided: Option<StuckDocument>,
    silence: SilenceDocument,
    fixed: Vec<FixedDocument<'a>>,
    /// The data for `--previous`.
    histories: Vec<&'a History>,
    /// The data for `merge`. Only shards have it.
    #[serde(skip_serializing_if = "Option::is_none")]
    part: Option<ShardReport>,
}

/// An accepted finding or gap.
#[derive(Serialize)]
struct AcceptedDocument<'a> {
    /// The file of its case, or the name of the gap.
    name: String,
    reason: &'a str,
}

#[derive(Serialize)]
struct SweepDocument<'a> {
    line: String,
    classes: Object<ClassTotal>,
    #[serde(skip_serializing_if = "Option::is_none")]
    first_round: Option<FirstRound>,
    #[serde(flatten)]
    swept: &'a Swept,
}

impl SweepDocument<'_> {
    fn of(swept: &Swept, first_round: Option<FirstRound>) -> SweepDocument<'_> {
        let classes = swept.classes().into_iter().map(|(class, total)| (class.to_string(), total));
        SweepDocument { line: swept.line(), classes: Object(classes.collect()), first_round, swept }
    }
}

#[derive(Serialize)]
struct SilenceDocument {
    fresh_seeds: u64,
    unique_seeds: u64,
    lines: Vec<String>,
}

#[derive(Serialize)]
struct FixedDocument<'a> {
    signature: &'a str,
    message: &'a str,
    replay: &'a str,
    first_seen: &'a str,
    clean_seeds: u64,
    owed_seeds: u64,
    evidence: String,
}

/// Unrecoverable or undecided runs.
#[derive(Serialize)]
struct StuckDocument {
    seeds: u64,
    /// The seed of the first one.
    seed: String,
    reason: String,
}

#[derive(Serialize)]
struct CountDocument {
    total: u64,
    seeds: u64,
    median: u64,
}

#[derive(Serialize)]
struct FaultDocument {
    fired: u64,
    withheld: u64,
    seeds: u64,
    off: u64,
}

/// The recovery times of a liveness property.
#[derive(Serialize)]
struct RecoveryDocument {
    seeds: u64,
    median_ns: u64,
    p99_ns: u64,
    closest: ClosestDocument,
}

/// The run closest to its bound.
#[derive(Serialize)]
struct ClosestDocument {
    took_ns: u64,
    bound_ns: u64,
    seed: String,
}

#[derive(Serialize)]
struct GoalDocument {
    hits: u64,
    seeds: u64,
    state: &'static str,
    needs_seeds: u64,
    /// The reason of an exemption.
    #[serde(skip_serializing_if = "Option::is_none")]
    exempt: Option<&'static str>,
}

#[derive(Serialize)]
struct SymptomDocument {
    check: &'static str,
    seen: String,
    advice: &'static str,
}

#[derive(Serialize)]
struct WarningDocument {
    kind: &'static str,
    seen: String,
    advice: &'static str,
}

#[derive(Serialize)]
struct FailureDocument<'a> {
    signature: &'a str,
    /// Separates failures of one signature, such as two different panics. Without the numbers, which differ between seeds.
    #[serde(skip_serializing_if = "String::is_empty")]
    identity: String,
    seed: String,
    case: Option<&'a Path>,
    replay: String,
    hits: u64,
    known: bool,
    /// `new`, or `known` if a document or an earlier campaign has it.
    state: &'static str,
    /// The name and the reason of the known failure in a scenario file.
    #[serde(skip_serializing_if = "Option::is_none")]
    known_as: Option<String>,
    first_seen: String,
    message: String,
    /// The broken promise in plain words. A further trigger of a failure has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    headline: Option<String>,
    /// The message with the names of the hosts, if that differs.
    #[serde(skip_serializing_if = "Option::is_none")]
    sentence: Option<String>,
    /// The lines with which the report of a server's failure begins.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    cause: Vec<String>,
    /// The items that have struck, in the words of `--with`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    plan: Vec<String>,
    /// `None` for an unshrunk case.
    shrunk: Option<ShrunkDocument>,
    /// Each message or trigger of a server's symptom, the one above first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    triggers: Vec<TriggerDocument<'a>>,
}

#[derive(Serialize)]
struct TriggerDocument<'a> {
    /// What it adds to the entries before it.
    line: String,
    #[serde(flatten)]
    failure: FailureDocument<'a>,
}

#[derive(Serialize)]
struct IncidentDocument<'a> {
    kind: IncidentKind,
    /// The same in each campaign.
    key: String,
    message: String,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    comparison: Vec<String>,
    runs: u64,
    /// `new`, or `known` if the last campaign has listed it.
    state: &'static str,
    seed: Hex,
    /// The items that have struck before it.
    plan: &'a [String],
    case: Option<&'a Path>,
    replay: Option<&'a str>,
}

#[derive(Serialize)]
struct ShrunkDocument {
    from: Size,
    to: Size,
    runs: u64,
    events: u64,
    minimal: bool,
    wall_ns: u64,
}

/// A JSON object with sorted keys. A `BTreeMap` for each type of value takes much longer to compile.
struct Object<V>(Vec<(String, V)>);

impl<V> Object<V> {
    fn of(mut entries: Vec<(String, V)>) -> Object<V> {
        entries.sort_by_key(|(key, _)| key.clone());
        Object(entries)
    }
}

impl<V: Serialize> Serialize for Object<V> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.0.iter().map(|(key, value)| (key, value)))
    }
}

impl Fuzzed<'_> {
    /// Writes the files of `--json`, `--junit` and `--markdown`.
    pub(super) fn write_files(&self, exit: Exit) -> Result<(), Error> {
        let Handling { json, junit, markdown, .. } = self.handling;
        if let Some(path) = json {
            let text = inert_json(&self.json(exit, self.coverage.as_ref())?) + "\n";
            outputs::write(path, &text).map_err(|error| Error::io(path, error).of("--json"))?;
        }
        if junit.is_some() || markdown.is_some() {
            let mut results = self.results(exit)?;
            results
                .add_tables(&|name, fields| self.selected.iter().find(|it| it.name() == name)?.search().table(fields));
            results.write(None, junit.as_deref(), markdown.as_deref())?;
        }
        Ok(())
    }

    /// Reads the report as `cargo squall` reads that of a test, so both print the same summary. [`Results`] keeps
    /// unknown fields in sorted order, so it cannot write this file.
    pub(super) fn results(&self, exit: Exit) -> Result<Results, Error> {
        Ok(serde_json::from_slice(self.json(exit, None)?.as_bytes())
            .expect("the results have the fields of the document"))
    }

    fn json(&self, exit: Exit, coverage: Option<&CodeCoverage>) -> Result<String, Error> {
        let json = serde_json::to_string_pretty(&Document { coverage, ..self.document(exit) }).map_err(Error::Json)?;
        Ok(masked_json(&json))
    }

    /// Returns the command that runs the same seeds in one process, if the campaign has a number of seeds and one date.
    pub(super) fn command(&self) -> Option<String> {
        self.definition.seeds.filter(|_| self.days.len() <= 1).map(|_| self.line_with(Vec::new()))
    }

    /// Returns the command that begins with the same runs.
    fn repeat(&self) -> String {
        let time = self.time.map(|time| format!("--time={}", compact(time)));
        let previous = self.handling.previous.as_ref().map(|path| format!("--previous={}", path.display()));
        self.line_with(time.into_iter().chain(previous).collect())
    }

    fn line_with(&self, further: Vec<String>) -> String {
        let today = self.days.first().map(|today_s| format!("env {} ", date::fixing(*today_s))).unwrap_or_default();
        let (mut words, night) = (self.definition.words(), self.pipeline.campaign.base.night());
        words.extend(further);
        words.extend((night > 0).then(|| format!("--night={night}")));
        words.extend(self.pipeline.campaign.events.map(|events| format!("--events={events}")));
        words.extend(self.pipeline.campaign.keep_going.then(|| "--keep-going".into()));
        format!("{today}{} fuzz {}", self.context.program.name, self.context.program.arguments(&shell_line(&words)))
    }

    fn document(&self, exit: Exit) -> Document<'_> {
        let Findings { stored, scenarios, problems } = &self.findings;
        let should_pass = stored.iter().filter(|stored| stored.should_pass || stored.failure.is_some());
        let interruption = (exit == Exit::Interrupted).then(|| (exit, "interrupted".to_owned()));
        let of_all = self.idleness().map(|message| (Exit::Incomplete, message)).or(interruption);
        let of_all = of_all.into_iter().flat_map(|(exit, message)| {
            self.selected.iter().map(move |it| results::Problem::new(it.name(), exit, message.clone()))
        });
        Document {
            format: REPORT_FORMAT,
            base: self.pipeline.campaign.base.number(),
            night: self.pipeline.campaign.base.night(),
            arguments: self.definition.words(),
            command: self.command(),
            repeat: self.repeat(),
            accept: self.selected.iter().filter_map(|scenario| self.accept_command(scenario)).collect(),
            jobs: self.pipeline.campaign.jobs.get(),
            shard: self.pipeline.campaign.shard.to_string(),
            exit: exit as u8,
            exit_otherwise: self.exit_otherwise() as u8,
            problems: problems.iter().map(|problem| self.problem(problem)).chain(of_all).collect(),
            scenarios: scenarios.iter().map(|result| self.scenario(result)).collect(),
            stored_cases: should_pass.map(|stored| self.stored_case(stored)).collect(),
            coverage: None,
        }
    }

    fn stored_case<'a>(
        &self,
        StoredResult { scenario, path, failure, .. }: &'a StoredResult,
    ) -> StoredCaseDocument<'a> {
        let previous = &self.pipeline.previous;
        let fixed = failure.is_none() && !previous.is_migrated && previous.first_seen(scenario, path).is_some();
        StoredCaseDocument { scenario, case: path, failure: failure.as_ref().map(failure_document), fixed }
    }

    fn problem(&self, problem: &Problem) -> results::Problem {
        let message = message(problem, &self.context.place);
        let document = results::Problem::new(&problem.scenario, Exit::of_problem(problem), message);
        match &problem.cause {
            Cause::Untested { warning, .. } => document.explained(warning.seen.clone(), warning.check.advice()),
            _ => document,
        }
    }

    fn scenario<'a>(&'a self, result: &'a ScenarioResult<'_>) -> ScenarioDocument<'a> {
        let cases = self.findings.cases_of(result.scenario).count();
        let spec = result.scenario.spec();
        let mut extent = result.report.extent(is_hosted(spec), self.pipeline.campaign.unbounded, cases);
        extent.lacks_sweep = self.pipeline.omits_sweep(result.scenario, &result.report);
        extent.accepted = self.findings.accepted_in(result);
        let mut document = scenario(
            result,
            cases,
            extent,
            self.is_shard.then(|| result.report.part().with_today(result.scenario.spec())),
        );
        document.failures.extend(result.report.accepted().map(|(_, failed)| self.accepted(failed)));
        let of_cases = self.findings.cases_of(result.scenario).filter_map(|stored| {
            Some((self.context.place.shown(&stored.path).display().to_string(), &stored.accepted.as_ref()?.reason))
        });
        let all = of_cases.chain(result.accepted_gaps.iter().map(|(name, reason)| (name.clone(), reason)));
        document.accepted = all.map(|(name, reason)| AcceptedDocument { name, reason }).collect();
        let Listed { incidents, more } = &result.incidents;
        document.incidents = incidents.iter().map(|incident| self.incident(result.scenario.name(), incident)).collect();
        document.more_incidents = Some(*more).filter(|more| *more > 0);
        document
    }

    fn incident<'a>(&self, scenario: &str, incident: &'a Incident) -> IncidentDocument<'a> {
        let Incident { kind, seen, case, replay } = incident;
        let key = format!("{:08x}", seen.error.key.id);
        IncidentDocument {
            kind: *kind,
            message: incident.to_string(),
            comparison: seen.error.comparison.lines(),
            runs: seen.runs,
            state: if self.pipeline.previous.has_incident(scenario, &key) { "known" } else { "new" },
            key,
            seed: seen.case.case.seed,
            plan: &seen.plan,
            case: case.as_deref(),
            replay: replay.as_deref(),
        }
    }

    fn accepted<'a>(&self, Failed { failure, seed, hits, .. }: &'a Failed) -> FailureDocument<'a> {
        FailureDocument {
            signature: &failure.finding.signature,
            identity: stable(&failure.finding.identity()),
            seed: seed.to_string(),
            case: None,
            replay: self.replay_accepted(failure).unwrap_or_default(),
            hits: *hits,
            known: true,
            state: "known",
            known_as: failure.accepted.as_ref().map(ToString::to_string),
            first_seen: self.pipeline.campaign.base.to_string(),
            message: failure.finding.message(),
            headline: None,
            sentence: None,
            cause: Vec::new(),
            plan: Vec::new(),
            shrunk: None,
            triggers: Vec::new(),
        }
    }
}

fn fixed_document(fixed: &Fixed) -> FixedDocument<'_> {
    let Fixed { history, replay } = fixed;
    FixedDocument {
        signature: history.key.signature(),
        message: &history.message,
        replay,
        first_seen: &history.first_seen,
        clean_seeds: history.clean_seeds(),
        owed_seeds: history.owed_seeds(),
        evidence: fixed.to_string(),
    }
}

fn failure_document(handled: &HandledFailure) -> FailureDocument<'_> {
    let HandledFailure { failure, replay, seed, hits, standing, first_seen, .. } = handled;
    FailureDocument {
        signature: &failure.finding.signature,
        identity: stable(&failure.finding.identity()),
        seed: seed.to_string(),
        case: handled.path(),
        replay: replay.clone(),
        hits: *hits,
        known: !handled.counts(),
        state: if *standing == Standing::New { "new" } else { "known" },
        known_as: None,
        first_seen: first_seen.clone(),
        message: failure.finding.message(),
        headline: Some(handled.report.broken_promise.clone()),
        sentence: Some(handled.report.sentence()).filter(|sentence| *sentence != failure.finding.message()),
        cause: handled.report.opening.texts(),
        plan: failure.struck.iter().map(ToString::to_string).collect(),
        shrunk: shrunk(failure),
        triggers: Vec::new(),
    }
}

/// `all` are the failures of its scenario.
fn group_document<'a>(group: &Group<'a>, all: &[HandledFailure]) -> FailureDocument<'a> {
    let parts = group.by_message();
    let document = |member: &'a HandledFailure| {
        let part = parts.iter().find(|part| std::ptr::eq(part.first, member));
        FailureDocument { headline: part.map(|part| part.headline(all)), ..failure_document(member) }
    };
    let trigger = |(position, member)| TriggerDocument { line: group.describe(position), failure: document(member) };
    let triggers = group.members().enumerate().filter(|_| group.is_symptom()).map(trigger).collect();
    FailureDocument { hits: group.members().map(|it| it.hits).sum(), triggers, ..document(group.first) }
}

fn scenario<'a>(
    result: &'a ScenarioResult<'_>,
    cases: usize,
    extent: Extent,
    part: Option<ShardReport>,
) -> ScenarioDocument<'a> {
    let ScenarioResult { report, warnings, failures, fixed, unchecked, .. } = result;
    let counts = report.counts.iter().map(|(name, count)| {
        let document = CountDocument { total: count.total, seeds: count.seeds, median: report.median(name) };
        (name.to_string(), document)
    });
    let faults = report.faults.iter().map(|(kind, total)| {
        let document =
            FaultDocument { fired: total.fired, withheld: total.withheld, seeds: total.seeds, off: total.off };
        (kind.name().to_owned(), document)
    });
    let recovery = report.recoveries.iter().map(|(property, recoveries)| (property.to_string(), recovery(recoveries)));
    let reach = report.goals().map(|goal| {
        let GoalTotal { sought, hits, seeds, needs_seeds, exempt, state } = *goal;
        (sought.to_string(), GoalDocument { hits, seeds, state: state.name(), needs_seeds, exempt })
    });
    let health = report.symptoms().map(|it| SymptomDocument {
        check: it.check.name(),
        seen: it.seen,
        advice: it.check.advice(),
    });
    let warnings = warnings.iter().map(|it| WarningDocument {
        kind: it.check.name(),
        seen: it.seen.clone(),
        advice: it.check.advice(),
    });
    let histories =
        failures.iter().flat_map(|handled| &handled.histories).chain(fixed.iter().map(|fixed| &fixed.history));
    let (fresh_seeds, unique_seeds) = (report.behaviours.seeds(), report.behaviours.unique_seeds());
    ScenarioDocument {
        name: &report.scenario,
        cases,
        seeds: report.seeds,
        events: report.events,
        answered: report.answered(),
        virtual_ns: nanos(report.virtual_time),
        wall_ns: nanos(report.wall_time),
        digest: report.digest.to_string(),
        median_seed: report.median_seed(),
        extent,
        accepted: Vec::new(),
        sweep: report.swept.as_ref().map(|swept| SweepDocument::of(swept, report.first_round())),
        notes: result.notes(),
        counts: Object::of(counts.collect()),
        choices: BTreeMap::from_iter(report.choices()),
        absent_calls: report.absent_calls().collect(),
        reached_limits: report.reached_limits().collect(),
        faults: Object::of(faults.collect()),
        recovery: Object::of(recovery.collect()),
        reach: Object::of(reach.collect()),
        health: health.collect(),
        warnings: warnings.collect(),
        properties: &report.properties,
        failures: Group::entries(failures.iter().collect()).iter().map(|it| group_document(it, failures)).collect(),
        incidents: Vec::new(),
        more_incidents: None,
        of_search: report.tally.to_report(),
        beyond_help: report.unrecoverable.as_ref().map(|stuck| StuckDocument {
            seeds: stuck.runs,
            seed: stuck.seed.to_string(),
            reason: stuck.reason.to_owned(),
        }),
        undecided: report.without_verdict().map(|stuck| StuckDocument {
            seeds: stuck.runs,
            seed: stuck.seed.to_string(),
            reason: stuck.reason,
        }),
        silence: SilenceDocument { fresh_seeds, unique_seeds, lines: report.silence() },
        fixed: fixed.iter().map(fixed_document).collect(),
        histories: histories.chain(unchecked).collect(),
        part,
    }
}

fn recovery(recoveries: &Recoveries) -> RecoveryDocument {
    let [median_ns, p99_ns] = [50, 99].map(|percent| nanos(recoveries.percentile(percent)));
    let Closest { took, bound, seed, .. } = recoveries.closest;
    let closest = ClosestDocument { took_ns: nanos(took), bound_ns: nanos(bound), seed: seed.to_string() };
    RecoveryDocument { seeds: recoveries.runs, median_ns, p99_ns, closest }
}

/// Returns the shrinking of the stored case, if it was shrunk just now.
fn shrunk(failure: &Failure) -> Option<ShrunkDocument> {
    let wall_ns = nanos(failure.shrink_time?);
    let Shrunk { from, to, runs, events, minimal } = failure.stored.shrunk.clone()?;
    Some(ShrunkDocument { from, to, runs, events, minimal, wall_ns })
}
