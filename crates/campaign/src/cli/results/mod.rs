//! The results of a campaign, read from its JSON. `cargo squall` adds up those of all tests. They can be written as a summary, as JUnit XML and as Markdown.

mod findings;
mod junit;
mod markdown;
mod summary;
pub(super) mod text;
mod verdict;

use std::error::Error;
use std::fs;
use std::path::Path;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use self::findings::Incident;
use super::Exit;
use crate::environment::file::FileError;
use crate::environment::outputs;
use crate::health_check::HealthCheck;
use crate::inert::{inert_json, without_commands};
use crate::quantity::counted;
use crate::report::extent::Extent;
use crate::report::median_seed::MedianSeed;
use crate::table::Table;

/// The JSON file of `fuzz`. Unlisted fields stay as they are.
#[derive(Serialize, Deserialize, Default)]
pub struct Results {
    #[serde(flatten)]
    heading: Map<String, Value>,
    /// The combined exit code of the tests with a report.
    pub exit: u8,
    /// The exit code without the failures.
    exit_otherwise: u8,
    /// The commands that accept its new findings and gaps, without their reason.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    accept: Vec<String>,
    /// The other reasons than failures for the exit code.
    pub problems: Vec<Problem>,
    scenarios: Vec<Scenario>,
    /// The stored cases that should pass.
    pub stored_cases: Vec<StoredResult>,
}

type TableOf<'a> = dyn Fn(&str, &Map<String, Value>) -> Option<Table> + 'a;

/// Another reason than a failure for an exit code, such as a stale case.
#[derive(Serialize, Deserialize)]
pub struct Problem {
    /// The name of the scenario.
    pub scenario: String,
    exit: u8,
    /// One line about it. It is the same in each campaign with this problem.
    pub message: String,
    /// What the campaign has left untested, and what to do about it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    cause: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    remedy: Option<String>,
    /// Whether the merge base has the same problem, if it was compared.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub on_merge_base: Option<Verdict>,
}

#[derive(Serialize, Deserialize)]
struct Scenario {
    name: String,
    seeds: u64,
    wall_ns: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    median_seed: Option<MedianSeed>,
    #[serde(default)]
    extent: Extent,
    failures: Vec<Failure>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    incidents: Vec<Incident>,
    #[serde(skip)]
    table: Option<Table>,
    #[serde(default)]
    fixed: Vec<Fixed>,
    #[serde(default)]
    silence: Silence,
    #[serde(flatten)]
    rest: Map<String, Value>,
}

/// A failure of an earlier campaign that is gone.
#[derive(Serialize, Deserialize)]
struct Fixed {
    signature: String,
    message: String,
    replay: String,
    evidence: String,
    #[serde(flatten)]
    rest: Map<String, Value>,
}

#[derive(Serialize, Deserialize, Default)]
struct Silence {
    lines: Vec<String>,
    #[serde(flatten)]
    rest: Map<String, Value>,
}

#[derive(Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum State {
    #[default]
    New,
    Known,
}

/// A stored case that should pass.
#[derive(Serialize, Deserialize)]
pub struct StoredResult {
    /// The name of the scenario.
    pub scenario: String,
    /// The file.
    pub case: String,
    /// The failure, unless it passes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failure: Option<Failure>,
    /// Whether it passes here, and fails on the merge base or in the last campaign.
    #[serde(default, skip_serializing_if = "is_false")]
    pub fixed: bool,
}

/// A failure with its stored case.
#[derive(Serialize, Deserialize)]
pub struct Failure {
    /// The violated property.
    pub signature: String,
    /// Separates failures of one signature, such as two different panics.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub identity: String,
    /// The first seed with it.
    pub seed: String,
    /// The file of the case.
    pub case: Option<String>,
    /// Whether a document of the project describes it.
    known: bool,
    #[serde(default)]
    state: State,
    /// The range of the first campaign with it.
    #[serde(default)]
    first_seen: String,
    message: String,
    /// The command that replays the failure.
    replay: String,
    /// The result on the merge base, if it was compared.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub on_merge_base: Option<Verdict>,
    /// Each message or trigger of a server's symptom, this one first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    triggers: Vec<Failure>,
    #[serde(flatten)]
    rest: Map<String, Value>,
}

/// The result of a case on another commit.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Verdict {
    /// It does not fail.
    Passes,
    /// It fails in the same way.
    Fails,
    /// That commit cannot run the case, or fails in another way.
    Unknown,
}

/// The results of one scenario.
#[derive(Default)]
struct Simulation<'a> {
    name: &'a str,
    seeds: u64,
    wall_ms: u64,
    failures: Vec<&'a Failure>,
    problems: Vec<&'a Problem>,
    incidents: &'a [Incident],
    table: Option<&'a Table>,
    fixed: &'a [Fixed],
    silence: &'a [String],
    /// One line for each warning.
    warnings: Vec<String>,
    accepted: u64,
}

impl Results {
    /// Adds the file of one test, or the reason why there is none. Paths of cases become relative to `root`.
    pub fn add(&mut self, scenario: &str, ended: Result<Exit, &dyn Error>, file: &Path, root: &Path) {
        let written = fs::read(file).ok().and_then(|text| serde_json::from_slice::<Results>(&text).ok());
        let mut added = written.unwrap_or_else(|| Results::without_results(scenario, ended));
        let files = added.scenarios.iter_mut().flat_map(|scenario| &mut scenario.failures);
        let files = files.flat_map(|Failure { case, triggers, .. }| {
            case.as_mut().into_iter().chain(triggers.iter_mut().filter_map(|trigger| trigger.case.as_mut()))
        });
        let stored = added.stored_cases.iter_mut().flat_map(|stored| {
            let again = stored.failure.as_mut().and_then(|failure| failure.case.as_mut());
            [Some(&mut stored.case), again].into_iter().flatten()
        });
        for case in files.chain(stored) {
            if let Ok(below) = Path::new(case.as_str()).strip_prefix(root) {
                *case = below.display().to_string();
            }
        }
        self.heading.extend(added.heading);
        self.exit = combined(self.exit, added.exit);
        self.exit_otherwise = combined(self.exit_otherwise, added.exit_otherwise);
        self.accept.extend(added.accept);
        self.problems.extend(added.problems);
        self.scenarios.extend(added.scenarios);
        self.stored_cases.extend(added.stored_cases);
    }

    fn without_results(scenario: &str, ended: Result<Exit, &dyn Error>) -> Results {
        let (exit, message) = match ended {
            // Hosted code can call `exit(0)`.
            Ok(Exit::Clean) => (Exit::Bug, "the test ended without results".to_owned()),
            Ok(exit) => (exit, format!("no results, exit code {}", exit as u8)),
            Err(error) => (Exit::Bug, error.to_string()),
        };
        let problem = Problem::new(scenario, exit, message);
        Results { exit: problem.exit, exit_otherwise: problem.exit, problems: vec![problem], ..Results::default() }
    }

    /// Returns all failures, each with its scenario.
    pub fn failures(&mut self) -> impl Iterator<Item = (&str, &mut Failure)> {
        let fresh = self.scenarios.iter_mut();
        let fresh = fresh.flat_map(|Scenario { name, failures, .. }| failures.iter_mut().map(|it| (name.as_str(), it)));
        let stored = self.stored_cases.iter_mut();
        fresh.chain(stored.filter_map(|stored| stored.failure.as_mut().map(|it| (stored.scenario.as_str(), it))))
    }

    /// Removes failures and problems of the merge base from the exit code, if this change has no failure of its own.
    pub fn excuse(&mut self) {
        // Without a known reason, such as a report that cannot be written, the exit code stays.
        if !self.problems.is_empty() {
            let own = self.problems.iter().filter(|problem| problem.counts());
            self.exit_otherwise = own.fold(Exit::Clean as u8, |exit, problem| combined(exit, problem.exit));
        }
        if !self.failures().any(|(_, failure)| failure.counts()) {
            self.exit = self.exit_otherwise;
        }
    }

    /// Adds a field to the JSON.
    pub fn insert(&mut self, name: &str, value: Value) {
        self.heading.insert(name.to_owned(), value);
    }

    /// Gives each scenario the [table of its search](crate::search::Search::table), from its name and its fields.
    pub fn add_tables(&mut self, table: &TableOf<'_>) {
        self.scenarios.iter_mut().for_each(|scenario| scenario.table = table(&scenario.name, &scenario.rest));
    }

    /// Whether a scenario has results.
    pub fn has(&self, scenario: &str) -> bool {
        self.scenarios.iter().any(|it| it.name == scenario)
    }

    /// Returns the combined result of all tests.
    pub fn exit(&self) -> Exit {
        Exit::of_code(self.exit).unwrap_or(Exit::Bug)
    }

    /// Writes the requested files.
    ///
    /// # Errors
    /// Returns the first one that cannot be written.
    pub fn write(&self, json: Option<&Path>, junit: Option<&Path>, markdown: Option<&Path>) -> Result<(), FileError> {
        write(json, || inert_json(&serde_json::to_string_pretty(self).expect("a report is plain data")) + "\n")?;
        // A job may print these files. Their texts were masked before they were escaped.
        write(junit, || without_commands(&self.junit()))?;
        write(markdown, || without_commands(&self.markdown()))
    }

    fn simulations(&self) -> Vec<Simulation<'_>> {
        let mut simulations: Vec<Simulation<'_>> = Vec::new();
        for scenario @ Scenario { name, seeds, wall_ns, failures, fixed, silence, .. } in &self.scenarios {
            let is_untested = self.problems.iter().any(|it| it.scenario == *name && it.is_gap());
            let (seeds, wall_ms, failures) = (*seeds, wall_ns / 1_000_000, failures.iter().collect());
            simulations.push(Simulation {
                name,
                seeds,
                wall_ms,
                failures,
                problems: Vec::new(),
                incidents: &scenario.incidents,
                table: scenario.table.as_ref(),
                fixed,
                // Seeds that tested nothing give no bound on the rate of failures.
                silence: if is_untested { &[] } else { &silence.lines },
                warnings: self
                    .warnings(scenario)
                    .map(|[kind, seen, advice]| format!("{kind}: {seen}; {advice}"))
                    .collect(),
                accepted: scenario.extent.accepted,
            });
        }
        for stored in &self.stored_cases {
            if let Some(failure) = &stored.failure {
                // A seed can lead to the same case.
                let failures = &mut simulation(&mut simulations, &stored.scenario).failures;
                let mut all = failures.iter().flat_map(|other| other.triggers.iter().chain([*other]));
                if all.all(|other| other.replay != failure.replay) {
                    failures.push(failure);
                }
            }
        }
        for problem in &self.problems {
            simulation(&mut simulations, &problem.scenario).problems.push(problem);
        }
        simulations
    }

    /// Returns the kind, the finding and the advice of each warning that the verdict does not have.
    fn warnings<'a>(&'a self, scenario: &'a Scenario) -> impl Iterator<Item = [&'a str; 3]> {
        let all = scenario.rest.get("warnings").and_then(Value::as_array).into_iter().flatten();
        let all =
            all.map(|warning| ["kind", "seen", "advice"].map(|field| warning[field].as_str().unwrap_or_default()));
        all.filter(|[kind, seen, _]| {
            let is_same = |it: &Problem| it.scenario == scenario.name && it.cause.as_deref() == Some(seen);
            *kind != HealthCheck::FewSeeds.name() && !self.problems.iter().any(is_same)
        })
    }

    /// Returns the result of a scenario in a few words, and the text of each of its problems and warnings.
    pub(super) fn summary_of(&self, scenario: &str) -> Option<(String, Vec<String>)> {
        let simulation = self.simulations().into_iter().find(|it| it.name == scenario)?;
        let warnings = simulation.warnings.iter().map(|line| format!("warning: {line}"));
        Some((simulation.summary(), simulation.problems.iter().map(|it| it.text()).chain(warnings).collect()))
    }
}

impl Simulation<'_> {
    /// Returns its result in a few words, such as `2 failed, 1 new; 1 incident`. Only a scenario that leaves the exit code at 0 has passed.
    fn summary(&self) -> String {
        let count = |is_counted: fn(&Failure) -> bool| self.failures.iter().filter(|it| is_counted(it)).count() as u64;
        let (failed, new) = (count(Failure::counts), count(Failure::is_new));
        let mut parts = Vec::from_iter((failed > 0).then(|| format!("{failed} failed, {new} new")));
        let mut problems = self.problems.clone();
        problems.sort_by_key(|it| (!it.counts(), it.is_gap()));
        let is_red = failed > 0 || problems.iter().any(|it| it.counts());
        parts.extend((!is_red).then(|| "passed".to_owned()));
        parts.extend(problems.iter().map(|it| {
            let (word, age) =
                (if it.is_gap() { "untested: " } else { "" }, if it.counts() { "" } else { " (not new)" });
            format!("{word}{}{age}", it.message)
        }));
        let counts = [
            (self.failures.len() as u64 - failed, "known failure"),
            (self.accepted, "accepted finding"),
            (self.incidents.len() as u64, "incident"),
        ];
        parts.extend(counts.into_iter().filter(|(count, _)| *count > 0).map(|(count, noun)| counted(count, noun)));
        parts.extend((!self.fixed.is_empty()).then(|| format!("{} fixed", self.fixed.len())));
        parts.join("; ")
    }
}

impl Problem {
    pub(super) fn new(scenario: &str, exit: Exit, message: String) -> Problem {
        let scenario = scenario.to_owned();
        Problem { scenario, exit: exit as u8, message, cause: None, remedy: None, on_merge_base: None }
    }

    /// Adds what the campaign has left untested, and what to do about it.
    pub(super) fn explained(self, cause: String, remedy: &str) -> Problem {
        Problem { cause: Some(cause), remedy: Some(remedy.to_owned()), ..self }
    }

    /// Returns all that it has to say.
    fn text(&self) -> String {
        match (&self.cause, &self.remedy) {
            (Some(cause), Some(remedy)) => format!("untested: {cause} ({})\nremedy: {remedy}", self.message),
            _ => self.message.clone(),
        }
    }

    fn is_gap(&self) -> bool {
        self.exit == Exit::Missed as u8
    }

    fn counts(&self) -> bool {
        self.on_merge_base != Some(Verdict::Fails)
    }
}

impl Failure {
    /// Whether the failure counts for the exit code. One of the last campaign does.
    pub fn counts(&self) -> bool {
        !self.known && self.on_merge_base != Some(Verdict::Fails)
    }

    fn is_new(&self) -> bool {
        self.counts() && self.state == State::New
    }

    /// Describes the age of the failure in a few words.
    fn age(&self) -> String {
        match self.on_merge_base {
            Some(Verdict::Unknown) => "unknown on the merge base".to_owned(),
            Some(Verdict::Fails) => "not new".to_owned(),
            _ if self.known => match self.rest.get("known_as").and_then(Value::as_str) {
                Some(line) => format!("known as {line}"),
                None => "known".to_owned(),
            },
            _ if self.is_new() => "new".to_owned(),
            _ => format!("known since base {}", self.first_seen),
        }
    }

    /// Returns its further messages and triggers.
    fn others(&self) -> &[Failure] {
        self.triggers.get(1..).unwrap_or_default()
    }

    /// Whether another failure has the same signature and identity.
    pub fn is_like(&self, other: &Failure) -> bool {
        (&self.signature, &self.identity) == (&other.signature, &other.identity)
    }
}

/// Returns the entry of a scenario. A campaign can end before the fresh seeds of a scenario, so there may be none yet.
fn simulation<'a, 'b>(simulations: &'b mut Vec<Simulation<'a>>, name: &'a str) -> &'b mut Simulation<'a> {
    let index = simulations.iter().position(|simulation| simulation.name == name).unwrap_or_else(|| {
        simulations.push(Simulation { name, ..Simulation::default() });
        simulations.len() - 1
    });
    &mut simulations[index]
}

/// Returns the cases of a failure and of its further messages and triggers.
pub fn cases_of(failure: &Failure) -> impl Iterator<Item = &str> {
    [failure].into_iter().chain(failure.others()).filter_map(|failure| failure.case.as_deref())
}

fn combined(one: u8, other: u8) -> u8 {
    let [one, other] = [one, other].map(|code| Exit::of_code(code).unwrap_or(Exit::Bug));
    one.and(other) as u8
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
fn is_false(value: &bool) -> bool {
    !value
}

fn write(path: Option<&Path>, text: impl FnOnce() -> String) -> Result<(), FileError> {
    let Some(path) = path else { return Ok(()) };
    outputs::write(path, &text()).map_err(|error| FileError::new(path, error))
}

#[cfg(test)]
mod tests {
    use super::*;

    const PROBLEMS: &str = r#""problems":[{"scenario":"b","exit":6,"message":"STALE c.json"}]"#;

    fn report() -> Results {
        let failure = r#"{"signature":"a::b","seed":"0x1","case":"sim-seeds/a/b.json","replay":"cargo squall replay 'a b'",
            "known":false,"message":"1 < 2","hits":1}"#;
        let scenario = format!(r#"{{"name":"a","seeds":5,"wall_ns":1500000000,"failures":[{failure}],"events":7}}"#);
        let stored = format!(r#"{{"scenario":"b","case":"sim-seeds/b/c.json","failure":{failure}}}"#);
        let text = format!(
            r#"{{"format":1,"exit":1,"exit_otherwise":6,{PROBLEMS},"scenarios":[{scenario}],"stored_cases":[{stored}]}}"#
        );
        serde_json::from_str(&text).expect("a report")
    }

    #[test]
    fn all_fields_survive() {
        let text = serde_json::to_value(report()).expect("plain data");
        assert_eq!((&text["format"], &text["scenarios"][0]["events"]), (&1.into(), &7.into()));
        assert_eq!(text["scenarios"][0]["failures"][0]["hits"], 1);
    }

    #[test]
    fn failure_of_the_merge_base_is_no_failure_of_the_change() {
        let mut report = report();
        assert!(report.junit().contains("failures=\"2\"") && report.junit().contains("message=\"1 &lt; 2\""));
        assert!(report.markdown().contains("| a | 5 | 1 failed, 1 new |\n| b | 0 | 1 failed, 1 new; STALE c.json |"));
        assert!(report.markdown().contains("\n$ cargo squall replay 'a b'\n"));
        report.failures().take(1).for_each(|(_, failure)| failure.on_merge_base = Some(Verdict::Fails));
        report.failures().skip(1).for_each(|(_, failure)| failure.on_merge_base = Some(Verdict::Unknown));
        report.excuse();
        assert_eq!(report.exit(), Exit::Safety, "the stored case may be new");
        assert!(report.markdown().contains("**a::b** (unknown on the merge base)"));
        report.failures().for_each(|(_, failure)| failure.on_merge_base = Some(Verdict::Fails));
        assert!(report.junit().contains("failures=\"0\"") && !report.junit().contains("<failure"));
        assert!(report.markdown().contains("**a::b** (not new)"));
        report.excuse();
        assert_eq!(report.exit(), Exit::Corpus, "a stale case still counts");
        report.problems[0].on_merge_base = Some(Verdict::Fails);
        report.excuse();
        assert_eq!(report.exit(), Exit::Clean, "the case is stale on the merge base too");
        assert!(report.junit().contains("errors=\"0\"") && report.markdown().contains("STALE c.json (not new)"));
    }

    #[test]
    fn test_without_results_has_not_passed() {
        let mut report = report();
        report.add("dead", Err(&std::io::Error::other("it died")), Path::new("/no/file"), Path::new("/"));
        assert_eq!(report.exit(), Exit::Bug);
        assert!(report.junit().contains("tests=\"3\" failures=\"2\" errors=\"2\""), "{}", report.junit());
        assert!(report.markdown().contains("| dead | 0 | it died |\n"), "{}", report.markdown());
        let mut report = Results::default();
        report.add("gone", Ok(Exit::Clean), Path::new("/no/file"), Path::new("/"));
        assert_eq!(report.exit(), Exit::Bug, "hosted code has called `exit(0)`");
    }
}
