//! A scenario: a named system under test with its expectations.
//!
//! | module | holds |
//! |---|---|
//! | here | the finished scenario |
//! | `builder` | the scenario builder |
//! | `command` | the scenario for the command of a stored case |
//! | `expectations` | coverage goals and expected failures |
//! | `judged` | a verdict that needs control runs |

pub(crate) mod builder;
pub(crate) mod command;
mod expectations;
pub(crate) mod judged;
#[cfg(test)]
pub(crate) mod silence;

use std::collections::BTreeSet;
use std::sync::{Arc, LazyLock, RwLock};
use std::time::Duration;

use sim::file_system::ShowDisk;
use sim::{ASSERTION_PREFIX, Case, CaseError, Expansion, Outcome, RunContext, RunOptions, Seed, Spec, property_of};

pub use self::builder::{Builder, scenario};
use self::command::OtherCommands;
pub use self::expectations::{CoverageGoal, DIVERGENCE, Exemption, Expectations};
use crate::code_coverage::Measure;
use crate::errors::{ErrorKey, IncidentRules};
use crate::expected::Expected;
use crate::memo::{Confirmations, Memo};
use crate::real_inputs::RealInputs;
use crate::request::RunRequest;
use crate::search::Search;
use crate::triage::{Acceptance, AcceptedCase, SuspectedFaults};

/// A named system under test with its expectations. [`scenario`](crate::scenario()) builds one.
pub struct Scenario {
    /// A description in one sentence.
    pub about: &'static str,
    /// The requirements for campaigns.
    pub expected: Expectations,
    keep_going: bool,
    pub(crate) budget: TestBudget,
    spec: Spec,
    signatures: Vec<String>,
    ignored_settings: Vec<String>,
    context: RunContext,
    search: Box<dyn Search>,
    pub(crate) real_inputs: Option<RealInputs>,
    /// The command that its cases hold, with placeholders.
    command: Option<command::OwnCommand>,
    other_commands: Option<OtherCommands>,
    #[cfg_attr(not(feature = "cli"), expect(dead_code, reason = "only commands print a summary"))]
    pub(crate) notes: Vec<String>,
    pub(crate) baseline_memo: Option<Memo>,
    pub(crate) variant_events: Option<u64>,
    run: Box<Run>,
    pub(crate) measure: Option<Measure>,
    accept: Option<Box<Accept>>,
    /// Those of its stored cases. A command reads them before its first run.
    known_findings: RwLock<Vec<AcceptedCase>>,
    pub(crate) confirmations: LazyLock<Confirmations>,
    /// Why the given seeds of another test tool would not test this value.
    pub(crate) refusal: Option<&'static str>,
}

/// The fresh seeds of `check()` without `SIM_SEEDS`.
#[derive(Clone, Copy)]
pub(crate) struct TestBudget {
    pub(crate) seeds: u64,
    /// It replaces the number.
    pub(crate) time: Option<Duration>,
}

type Accept = dyn Fn(&Outcome) -> Option<Acceptance> + Send + Sync;

/// Runs a case of one system.
type Run = dyn Fn(&RunContext, &Case, &mut RunOptions<'_>, Option<&mut ShowDisk<'_>>) -> Result<Outcome, CaseError>
    + Send
    + Sync;

impl Scenario {
    /// Returns the name.
    pub fn name(&self) -> &str {
        &self.spec.name
    }

    /// Returns the specification for the expansion of seeds.
    pub fn spec(&self) -> &Spec {
        &self.spec
    }

    /// Returns the signatures of all properties, such as `raft::log_matching`.
    pub fn signatures(&self) -> &[String] {
        &self.signatures
    }

    pub(crate) fn search(&self) -> &dyn Search {
        &*self.search
    }

    /// Returns the case of a fresh seed.
    pub(crate) fn expand(&self, seed: Seed, expansion: &Expansion) -> Case {
        let mut case = self.spec.expand(seed, expansion);
        self.search.adjust(&mut case);
        case
    }

    /// Returns a sentence for each setting that no run can use.
    pub(crate) fn ignored_settings(&self) -> impl Iterator<Item = String> {
        self.ignored_settings.iter().cloned()
    }

    /// Changes the context with which each run begins.
    #[doc(hidden)] // Only hosted programs need it.
    #[must_use]
    pub fn with_context(mut self, edit: impl FnOnce(&mut RunContext)) -> Scenario {
        edit(&mut self.context);
        self
    }

    pub(crate) fn context(&self) -> &RunContext {
        &self.context
    }

    pub(crate) fn incident_rules(&self) -> Option<&IncidentRules> {
        RunRequest::of(&self.context.shared).incident_rules.as_deref()
    }

    /// Lets `--coverage` measure the executables of this scenario.
    #[must_use]
    pub fn with_code_coverage(mut self, measure: Measure) -> Scenario {
        self.measure = Some(measure);
        self
    }

    /// Accepts each failure for which the function returns a known failure. Campaigns count such
    /// failures by its name, and neither shrink nor store them.
    #[doc(hidden)] // Only scenario files have patterns.
    #[must_use]
    pub fn accepting(mut self, accept: impl Fn(&Outcome) -> Option<Acceptance> + Send + Sync + 'static) -> Scenario {
        self.accept = Some(Box::new(accept));
        self
    }

    /// Also accepts these findings from now on.
    pub(crate) fn set_known_findings(&self, findings: Vec<AcceptedCase>) {
        *self.known_findings.write().expect("no holder panics") = findings;
    }

    /// Returns the known failure by which it accepts the failure of a run: a [pattern](Self::accepting), or a stored case.
    pub(crate) fn accepted(&self, outcome: &Outcome, suspects: impl FnOnce() -> SuspectedFaults) -> Option<Acceptance> {
        self.accept.as_ref().and_then(|accept| accept(outcome)).or_else(|| {
            let known = self.known_findings.read().expect("no holder panics");
            let (finding, suspects) = (outcome.violation()?, known.first().map(|_| suspects())?);
            known.iter().find(|it| it.covers(finding, &suspects)).map(|it| it.acceptance.clone())
        })
    }

    /// Returns the name of the stored case that accepts the incident with this key.
    pub(crate) fn case_accepting(&self, key: &ErrorKey) -> Option<String> {
        let known = self.known_findings.read().expect("no holder panics");
        known
            .iter()
            .find(|it| it.incident().is_some_and(|id| key.is_accepted_by(id)))
            .map(|it| it.acceptance.name.clone())
    }

    /// Whether its stored cases and seeds [go on](Builder::keep_going) after a failure.
    pub(crate) fn keeps_going(&self) -> bool {
        self.keep_going && self.expected.must_fail.is_none()
    }

    /// Returns the signatures of the properties that a run of this case ignores.
    pub(crate) fn ignored(&self, case: &Case) -> BTreeSet<String> {
        &self.spec.ignored_properties | &case.ignored_properties
    }

    /// Returns those of the signatures that belong to this scenario.
    pub(crate) fn own(&self, signatures: &BTreeSet<String>) -> BTreeSet<String> {
        let is_own =
            |it: &&String| self.signatures.contains(it) || assertion(it, self.spec.family()).as_ref() == Some(it);
        signatures.iter().filter(is_own).cloned().collect()
    }

    /// Runs a case.
    ///
    /// # Errors
    /// Returns a [`CaseError`] without a run if the case does not fit the scenario.
    pub fn run(&self, case: &Case, options: &mut RunOptions<'_>) -> Result<Outcome, CaseError> {
        self.check_mode(case)?;
        (self.run)(&self.context, case, options, None)
    }

    /// Runs a case with a changed context.
    pub(crate) fn run_with_context(
        &self,
        edit: impl FnOnce(&mut RunContext),
        case: &Case,
        options: &mut RunOptions<'_>,
        show: Option<&mut ShowDisk<'_>>,
    ) -> Result<Outcome, CaseError> {
        self.check_mode(case)?;
        let mut context = self.context.clone();
        edit(&mut context);
        (self.run)(&context, case, options, show)
    }

    /// Runs a case that the scenario's search has made before the scenario got that search.
    pub(crate) fn run_own(
        &self,
        edit: impl FnOnce(&mut RunContext),
        case: &Case,
        options: &mut RunOptions<'_>,
    ) -> Outcome {
        let mut context = self.context.clone();
        edit(&mut context);
        (self.run)(&context, case, options, None).expect("the case is the scenario's own")
    }

    fn check_mode(&self, case: &Case) -> Result<(), CaseError> {
        // The engine has the better message for the case of another scenario.
        let checked = if case.scenario == self.name() { self.search.check_mode(case) } else { Ok(()) };
        checked.map_err(|error| CaseError::Misfit(format!("`mode`: {error}")))
    }
}

/// Gives a scenario its search, in place of any other.
pub fn with_search(scenario: Scenario, search: impl Search + 'static) -> Scenario {
    Scenario { search: Box::new(search), ..scenario }
}

/// Tells which further incidents fail a scenario, and which ones it knows.
pub fn with_incident_rules(scenario: Scenario, rules: IncidentRules) -> Scenario {
    scenario.with_context(|context| RunRequest::edit(&mut context.shared).incident_rules = Some(Arc::new(rules)))
}

/// Lets the cases of a scenario record the real files that their runs read.
pub fn with_real_inputs(scenario: Scenario, inputs: RealInputs) -> Scenario {
    Scenario { real_inputs: Some(inputs), ..scenario }
}

/// Lets each summary print these lines for a scenario, such as the settings that it has got by default.
pub fn with_notes(scenario: Scenario, notes: Vec<String>) -> Scenario {
    Scenario { notes, ..scenario }
}

/// Lets runs resume from the run without faults that this memo has recorded, before any campaign and with a budget of its own.
pub fn with_baseline_memo(scenario: Scenario, memo: Memo) -> Scenario {
    Scenario { baseline_memo: Some(memo), ..scenario }
}

/// Sets the most events for each seed that the dense variants of a scenario get. The systematic search has the same limit.
pub fn with_variant_events(scenario: Scenario, events_per_seed: u64) -> Scenario {
    Scenario { variant_events: Some(events_per_seed), ..scenario }
}

/// [Runs](Scenario::run) a case with a memo, and without a campaign.
///
/// # Errors
/// Returns a [`CaseError`] without a run if the case does not fit the scenario.
pub fn run_with_memo(
    scenario: &Scenario,
    case: &Case,
    memo: Option<&Memo>,
    options: &mut RunOptions<'_>,
) -> Result<Outcome, CaseError> {
    scenario.run_with_context(|context| RunRequest::edit(&mut context.shared).memo = memo.cloned(), case, options, None)
}

/// Lets `try_check` and `run_seed` refuse a scenario, for this reason.
pub fn refusing_given_seeds(scenario: Scenario, reason: &'static str) -> Scenario {
    Scenario { refusal: Some(reason), ..scenario }
}

/// Lets a function correct the outcome of each run, by what only its end can tell.
pub fn settled_by(scenario: Scenario, settle: fn(&mut Outcome)) -> Scenario {
    let unsettled = scenario.run;
    let run: Box<Run> = Box::new(move |context, case, options, show| {
        let mut outcome = unsettled(context, case, options, show)?;
        settle(&mut outcome);
        Ok(outcome)
    });
    Scenario { run, ..scenario }
}

/// A name that is none of the known signatures.
#[derive(Debug, thiserror::Error)]
#[error("no property is called `{0}`: {1}")]
pub(crate) struct UnknownProperty(String, Expected);

/// Returns the signatures with these names. The name of `raft::log_matching` is the signature itself or `log_matching`.
pub(crate) fn named<'a>(
    names: impl IntoIterator<Item = &'a String>,
    known: &BTreeSet<String>,
    families: &[&str],
) -> Result<BTreeSet<String>, UnknownProperty> {
    let mut named = BTreeSet::new();
    for name in names {
        let is_named = |signature: &&String| *signature == name || property_of(signature) == name;
        let assertions = families.iter().filter_map(|family| assertion(name, family));
        let mut found = known.iter().filter(is_named).cloned().chain(assertions).peekable();
        if found.peek().is_none() {
            return Err(UnknownProperty(name.clone(), Expected::one_of(known)));
        }
        named.extend(found);
    }
    Ok(named)
}

/// Returns the signature of an assertion in this family. Only a run tells which ones a program has, so each name counts.
fn assertion(name: &str, family: &str) -> Option<String> {
    let name = name.strip_prefix(family).and_then(|rest| rest.strip_prefix("::")).unwrap_or(name);
    name.starts_with(ASSERTION_PREFIX).then(|| format!("{family}::{name}"))
}
