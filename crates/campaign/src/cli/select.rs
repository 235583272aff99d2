//! Selects the scenarios and the case for a command.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use sim::Expansion;
use wildmatch::WildMatch;

use super::args::{Command, Corpus, Fuzz, Ignored, Jobs, WhichCase};
use super::{Context, Error};
use crate::corpus;
use crate::run::Runs;
use crate::scenario::{Scenario, UnknownProperty, named};
use crate::stored::StoredCase;

/// The maximum edit distance for the suggestion of a similar name.
const SLIP_MAX: usize = 4;

impl Context<'_> {
    /// Returns the matching scenarios. Without a glob, these are all scenarios without an expected failure.
    ///
    /// # Errors
    /// Returns an error if a glob matches nothing. A test has only one scenario, so there another glob may match.
    pub(super) fn select(&self, globs: &[String]) -> Result<Vec<&Scenario>, Error> {
        let everything = [String::from("*")];
        let globs = if globs.is_empty() { &everything[..] } else { globs };
        let idle: Vec<&String> = self.idle(globs).collect();
        match (idle.first(), self.program.host) {
            (Some(first), None) => return Err(self.no_match(first)),
            (Some(first), Some(_)) if idle.len() == globs.len() => return Err(self.no_match(first)),
            _ => {}
        }
        let is_selected = |scenario: &&Scenario| globs.iter().any(|glob| takes(glob, scenario));
        Ok(self.scenarios.iter().filter(is_selected).collect())
    }

    /// Returns the globs that match nothing.
    fn idle<'a>(&self, globs: &'a [String]) -> impl Iterator<Item = &'a String> {
        globs.iter().filter(|glob| !self.scenarios.iter().any(|scenario| takes(glob, scenario)))
    }

    /// Returns the signatures of the ignored properties.
    ///
    /// # Errors
    /// Returns an error if none of the scenarios has a property of this name. In a test, another scenario may have it.
    pub(super) fn ignored(&self, ignored: &Ignored, scenarios: &[&Scenario]) -> Result<BTreeSet<String>, Error> {
        let unknown = if self.program.host.is_some() { ignored.unknown(scenarios) } else { Vec::new() };
        let known = ignored.properties.iter().filter(|name| !unknown.contains(name)).cloned();
        Ignored { properties: known.collect() }.of(scenarios)
    }

    /// Returns a line for each name in the command that matches nothing here. A name without a match in any test is a mistake.
    pub(super) fn complaints(&self, command: &Command) -> Vec<String> {
        let (globs, ignored): (&[String], Option<&Ignored>) = match command {
            Command::Fuzz(Fuzz { definition, .. }) | Command::Campaign(Jobs { definition, .. }) => {
                (&definition.scenarios, Some(&definition.ignored))
            }
            Command::Merge(merge) => return self.merge_complaints(merge).into_iter().collect(),
            _ if lacks_scenario(command) => return vec!["--seed: expected --scenario too".to_owned()],
            Command::Twin(twin) => (&twin.scenarios, None),
            Command::Corpus(Corpus::Check(ignored)) => (&[], Some(ignored)),
            _ => (&[], None),
        };
        let selected = self.select(globs).unwrap_or_default();
        let properties = ignored.map(|ignored| ignored.unknown(&selected)).unwrap_or_default();
        let globs = self.idle(globs).map(|glob| format!("no scenario matches `{glob}`"));
        globs
            .chain(properties.iter().map(|name| format!("--ignore-property: no property is called `{name}`")))
            .collect()
    }

    /// Returns the scenario with this name.
    ///
    /// # Errors
    /// Returns an error if there is none.
    pub(super) fn scenario(&self, name: &str) -> Result<&Scenario, Error> {
        self.scenarios.iter().find(|scenario| scenario.name() == name).ok_or_else(|| self.no_match(name))
    }

    /// Returns the scenario of a program that has no other. A test does not know those of the other tests.
    pub(super) fn only_scenario(&self) -> Option<&Scenario> {
        if let ([only], None) = (self.scenarios, self.program.host) { Some(only) } else { None }
    }

    /// Returns the scenario of `--scenario`, or else the only one.
    ///
    /// # Errors
    /// Returns an error if there is none.
    pub(super) fn scenario_of_seed(&self, name: Option<&str>) -> Result<&Scenario, Error> {
        let missing = || Error::expected("--seed", "--scenario too; `list` has the names");
        name.map_or_else(|| self.only_scenario().ok_or_else(missing), |name| self.scenario(name))
    }

    fn no_match(&self, name: &str) -> Error {
        let names = self.scenarios.iter().map(Scenario::name);
        let near = names.map(|known| (strsim::damerau_levenshtein(name, known), known)).min();
        let similar = near.filter(|(distance, _)| *distance <= SLIP_MAX).map(|(_, known)| known.to_owned());
        Error::NoScenario { name: name.to_owned(), similar }
    }
}

impl Context<'_> {
    /// Finds the file of a case.
    pub(super) fn resolve(&self, case: &Path) -> PathBuf {
        let found = self.place.resolve(case);
        if found == case { self.program.path(case) } else { found }
    }

    /// Returns the selected case, a stored one or that of a seed, and its scenario.
    ///
    /// # Errors
    /// Returns an error if it cannot be read or is not specified.
    pub(super) fn case(&self, command: &str, which: &WhichCase) -> Result<(StoredCase, &Scenario), Error> {
        let (mut stored, scenario) = match (&which.case, &which.scenario, which.seed) {
            // Clap drops the demand for `--seed`, which conflicts with a case.
            (Some(_), ..) if !which.changes.without.is_empty() => {
                return Err(Error::expected("--without", "--seed; a stored case takes --without-item"));
            }
            (Some(path), ..) => {
                let stored = corpus::read(&self.resolve(path))?;
                let scenario = self.scenario(&stored.case.scenario);
                (stored, scenario.map_err(|error| Error::about(path.display(), error))?)
            }
            (None, name, Some(seed)) => {
                let scenario = self.scenario_of_seed(name.as_deref())?;
                (scenario.expand(seed, &Expansion { without: which.changes.without.clone() }).into(), scenario)
            }
            _ if self.only_scenario().is_some() => return Err(Error::expected(command, "a case, or --seed")),
            _ => return Err(Error::expected(command, "a case, or --scenario and --seed")),
        };
        Runs::new(scenario, &self.watchdog).warn_of_versions(&stored);
        Runs::new(scenario, &self.watchdog).adapt_knobs(&mut stored.case);
        stored.case.ignored_properties.append(&mut which.ignored.of(&[scenario])?);
        stored.case.unbounded |= which.changes.unbounded;
        if which.changes.concern_items() {
            which.changes.apply(&Runs::new(scenario, &self.watchdog), &mut stored.case)?;
            // The recorded failure belongs to the unchanged case.
            stored = StoredCase { files: stored.files, ..stored.case.into() };
        }
        Ok((stored, scenario))
    }

    /// The same for a run that ends early. A spin loop that the whole run meets later also changes its beginning, and only a stored case knows them.
    pub(super) fn case_for_halt(&self, command: &str, which: &WhichCase) -> Result<(StoredCase, &Scenario), Error> {
        let (mut stored, scenario) = self.case(command, which)?;
        if which.case.is_none()
            && let Ok(outcome) = Runs::new(scenario, &self.watchdog).run(&stored.case)
        {
            stored.case.learned.extend(&outcome.learned);
        }
        Ok((stored, scenario))
    }
}

/// Whether a command names a seed without its scenario.
fn lacks_scenario(command: &Command) -> bool {
    match command {
        Command::Explain(explain) => explain.scenario.is_none(),
        _ => command.which_case().is_some_and(|which| which.seed.is_some() && which.scenario.is_none()),
    }
}

/// Whether a glob selects this scenario. One that fails on purpose needs its exact name.
fn takes(glob: &str, scenario: &Scenario) -> bool {
    let fails_on_purpose = scenario.expected.must_fail.is_some();
    glob == scenario.name() || (!fails_on_purpose && WildMatch::new(glob).matches(scenario.name()))
}

impl Ignored {
    /// Returns the signatures of the ignored properties.
    ///
    /// # Errors
    /// Returns an error if none of the scenarios has a property of this name.
    pub(super) fn of(&self, scenarios: &[&Scenario]) -> Result<BTreeSet<String>, Error> {
        Ok(named_in(&self.properties, scenarios)?)
    }

    /// Returns the names that no property of the scenarios has.
    fn unknown(&self, scenarios: &[&Scenario]) -> Vec<&String> {
        self.properties.iter().filter(|name| named_in(std::slice::from_ref(name), scenarios).is_err()).collect()
    }
}

fn named_in(names: &[String], scenarios: &[&Scenario]) -> Result<BTreeSet<String>, UnknownProperty> {
    let known = scenarios.iter().flat_map(|scenario| scenario.signatures()).cloned().collect();
    named(names, &known, &scenarios.iter().map(|scenario| scenario.spec().family()).collect::<Vec<_>>())
}

impl WhichCase {
    /// Returns a name for the case in messages.
    pub(super) fn name(&self) -> String {
        self.case.as_ref().map_or_else(|| "the seed's case".into(), |path| path.display().to_string())
    }
}
