//! The mutants of the repository, and their selection on the command line.

use std::collections::BTreeMap;
use std::path::Path;
use std::{fs, io};

use campaign::{DIVERGENCE, Scenario};
use sim::FaultKind;
use wildmatch::WildMatch;

use super::mutant::{Edit, Mutant};
use super::rules::{self, Rules};

/// The directory of the mutants. It has a directory for each suite with a file for each mutant, and the results in Markdown.
pub(super) const DIRECTORY: &str = "tests/mutants";

/// The name of the run without a mutant.
pub const CONTROL: &str = "control";

/// The signatures of the engine. They are possible in every scenario.
const ENGINE_SIGNATURES: [&str; 7] = [
    DIVERGENCE,
    "sim::panic",
    "sim::refused",
    "sim::stopped",
    "sim::no_progress",
    "sim::too_many_events",
    "sim::message_storm",
];

/// All mutants, sorted by suite and id, and the safety rules that they break.
#[derive(Clone, Debug)]
pub struct Catalogue {
    mutants: Vec<Mutant>,
    pub(super) rules: Rules,
}

/// The selection of a command line.
pub(super) struct Selected<'a> {
    pub(super) mutants: Vec<&'a Mutant>,
    pub(super) control: bool,
}

impl Selected<'_> {
    /// Removes the held-out mutants.
    ///
    /// # Errors
    /// Returns one line if nothing remains.
    pub(super) fn remove_held_out(&mut self) -> Result<(), String> {
        self.mutants.retain(|mutant| !mutant.is_held_out());
        match self.mutants.is_empty() && !self.control {
            true => Err("--tuning leaves out all selected mutants".to_owned()),
            false => Ok(()),
        }
    }
}

impl Catalogue {
    /// Reads the mutants of the workspace at `root`. Each must match its source file, and may name only existing
    /// scenarios, properties and fault kinds. Each safety rule must name one of them.
    ///
    /// # Errors
    /// Returns one line with the first invalid file and the reason.
    pub fn read(root: &Path, scenarios: &[Scenario]) -> Result<Catalogue, String> {
        let vocabulary = Vocabulary::of(scenarios);
        let mut mutants: Vec<Mutant> = Vec::new();
        let entries = names(&root.join(DIRECTORY)).map_err(|error| format!("{DIRECTORY}: {error}"))?;
        for suite in entries.into_iter().filter(|name| Path::new(name).extension() != Some("md".as_ref())) {
            let directory = format!("{DIRECTORY}/{suite}");
            for file in names(&root.join(&directory)).map_err(|error| format!("{directory}: {error}"))? {
                let path = format!("{directory}/{file}");
                let read = || {
                    let id = file.strip_suffix(".toml").ok_or("expected a file that ends with .toml")?;
                    let text = fs::read_to_string(root.join(&path)).map_err(|error| error.to_string())?;
                    let mutant = vocabulary.completed(Mutant::read(&suite, id, &text)?)?;
                    check_id(&mutant.id, &mutants)?;
                    for Edit { file, .. } in &mutant.edits {
                        let source = fs::read_to_string(root.join(file)).map_err(|error| format!("{file}: {error}"))?;
                        mutant.planted(Path::new(file), &source)?;
                    }
                    Ok(mutant)
                };
                // A line number follows the file name without a space.
                let mutant =
                    read().map_err(|reason: String| match reason.starts_with(|c: char| c.is_ascii_digit()) {
                        true => format!("{path}:{reason}"),
                        false => format!("{path}: {reason}"),
                    })?;
                mutants.push(mutant);
            }
        }
        let catalogue = Catalogue { mutants, rules: Rules::read(root)? };
        catalogue.check_rules().map_err(|reason| format!("{}: {reason}", rules::SOURCE))?;
        Ok(catalogue)
    }

    /// Returns the mutants that break a safety rule.
    pub fn mutants_of_rules(&self) -> impl Iterator<Item = &Mutant> {
        self.mutants.iter().filter(|mutant| self.rules.mutants().any(|id| id == mutant.id))
    }

    /// All mutants, sorted by suite and id.
    pub fn mutants(&self) -> &[Mutant] {
        &self.mutants
    }

    /// Returns the mutants with these names, or all mutants without any name.
    ///
    /// # Errors
    /// Returns one line with a similar name if a name matches nothing.
    pub(super) fn select(&self, names: &[String]) -> Result<Selected<'_>, String> {
        let matches = |glob: &str, mutant: &Mutant| {
            let glob = WildMatch::new(glob);
            glob.matches(&mutant.id) || glob.matches(&format!("{}/{}", mutant.suite, mutant.id))
        };
        let matches_control = |glob: &str| WildMatch::new(glob).matches(CONTROL);
        let everything = [String::from("*")];
        let names = if names.is_empty() { &everything[..] } else { names };
        let matches_any = |glob: &str| matches_control(glob) || self.mutants.iter().any(|mutant| matches(glob, mutant));
        if let Some(unknown) = names.iter().find(|glob| !matches_any(glob)) {
            return Err(self.no_match(unknown, Some(CONTROL)));
        }
        let selected = self.mutants.iter().filter(|mutant| names.iter().any(|glob| matches(glob, mutant)));
        let mutants: Vec<&Mutant> = selected.collect();
        let control = names.iter().any(|glob| matches_control(glob));
        Ok(Selected { mutants, control })
    }

    /// Returns the mutant with this id.
    ///
    /// # Errors
    /// Returns one line with a similar id if there is none.
    pub(super) fn mutant(&self, id: &str) -> Result<&Mutant, String> {
        self.mutants.iter().find(|mutant| mutant.id.eq_ignore_ascii_case(id)).ok_or_else(|| self.no_match(id, None))
    }

    fn check_rules(&self) -> Result<(), String> {
        for (index, id) in self.rules.mutants().enumerate() {
            let mutant = self.mutants.iter().find(|mutant| mutant.id == id).ok_or_else(|| self.no_match(id, None))?;
            if mutant.impossible.is_some() || self.rules.mutants().take(index).any(|earlier| earlier == id) {
                return Err(format!("expected a possible mutant of its own for each rule; received {id}"));
            }
        }
        Ok(())
    }

    fn no_match(&self, name: &str, control: Option<&str>) -> String {
        let known = self.mutants.iter().map(|mutant| mutant.id.as_str()).chain(control);
        let nearest = known.min_by_key(|known| strsim::damerau_levenshtein(name, known)).unwrap_or_default();
        format!("no mutant matches `{name}`: did you mean `{nearest}`? (they are in {DIRECTORY})")
    }
}

/// Returns the names in a directory, sorted and without hidden ones.
fn names(directory: &Path) -> io::Result<Vec<String>> {
    let mut names = Vec::new();
    for entry in fs::read_dir(directory)? {
        let name = entry?.file_name().to_string_lossy().into_owned();
        names.extend(Some(name).filter(|name| !name.starts_with('.')));
    }
    names.sort_unstable();
    Ok(names)
}

fn check_id(id: &str, earlier: &[Mutant]) -> Result<(), String> {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'_' || byte == b'-';
    if id.is_empty() || id == CONTROL || !id.bytes().all(is_plain) {
        return Err(format!("expected a name of letters, digits, `_` and `-` other than `{CONTROL}`"));
    }
    match earlier.iter().find(|mutant| mutant.id.eq_ignore_ascii_case(id)) {
        Some(other) => Err(format!("suite {} has a mutant {} already", other.suite, other.id)),
        None => Ok(()),
    }
}

/// The valid names in a mutant.
struct Vocabulary {
    /// The scenarios of each suite, with their signatures.
    suites: BTreeMap<String, BTreeMap<String, Vec<String>>>,
}

impl Vocabulary {
    fn of(scenarios: &[Scenario]) -> Vocabulary {
        let mut suites: BTreeMap<String, BTreeMap<String, Vec<String>>> = BTreeMap::new();
        for scenario in scenarios {
            // A scenario with an expected failure would detect every mutant.
            if scenario.expected.must_fail.is_some() {
                continue;
            }
            let (suite, name) = (scenario.spec().family().to_owned(), scenario.name().to_owned());
            suites.entry(suite).or_default().insert(name, scenario.signatures().to_vec());
        }
        Vocabulary { suites }
    }

    /// Checks the names in a mutant. By default the mutant runs in the main scenario of its suite, which has the name
    /// of the suite.
    fn completed(&self, mut mutant: Mutant) -> Result<Mutant, String> {
        let suite = self.suites.get(&mutant.suite);
        let suite = suite.ok_or_else(|| unknown("suite", &mutant.suite, self.suites.keys().map(String::as_str)))?;
        if mutant.scenarios.is_empty() {
            mutant.scenarios = vec![mutant.suite.clone()];
        }
        let mut signatures = ENGINE_SIGNATURES.to_vec();
        for name in &mutant.scenarios {
            let known = suite.get(name);
            let known = known.ok_or_else(|| unknown("scenario", name, suite.keys().map(String::as_str)))?;
            signatures.extend(known.iter().map(String::as_str));
        }
        let kinds = FaultKind::ALL.map(FaultKind::name);
        if let Some(property) = mutant.properties.iter().find(|property| !signatures.contains(&property.as_str())) {
            return Err(unknown("property", property, signatures.into_iter()));
        }
        if let Some(kind) = mutant.faults.iter().find(|kind| !kinds.contains(&kind.as_str())) {
            return Err(unknown("kind of fault", kind, kinds.into_iter()));
        }
        Ok(mutant)
    }
}

fn unknown<'a>(what: &str, name: &str, known: impl Iterator<Item = &'a str>) -> String {
    match known.min_by_key(|known| strsim::damerau_levenshtein(name, known)) {
        Some(nearest) => format!("unknown {what} `{name}`: did you mean `{nearest}`?"),
        None => format!("unknown {what} `{name}`"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mutants::mutant::tests::mutant;

    fn catalogue() -> Catalogue {
        let named = |suite: &str, id: &str| Mutant { id: id.into(), suite: suite.into(), ..mutant() };
        let mutants = vec![named("raft", "P01"), named("raft", "P12"), named("ring", "M01")];
        Catalogue { mutants, rules: Rules::default() }
    }

    fn selected(names: &[&str]) -> (Vec<String>, bool) {
        let names: Vec<String> = names.iter().map(|name| (*name).to_owned()).collect();
        let catalogue = catalogue();
        let selected = catalogue.select(&names).expect("each name matches");
        let ids = selected.mutants.iter().map(|mutant| mutant.id.clone()).collect();
        (ids, selected.control)
    }

    #[test]
    fn names_match_ids_with_and_without_suite_and_the_control() {
        let ids = |ids: &[&str]| ids.iter().map(|id| (*id).to_owned()).collect::<Vec<String>>();
        assert_eq!(selected(&[]), (ids(&["P01", "P12", "M01"]), true));
        assert_eq!(selected(&["P*"]), (ids(&["P01", "P12"]), false));
        assert_eq!(selected(&["ring/*", "P12", "P1*"]), (ids(&["P12", "M01"]), false));
        assert_eq!(selected(&["control"]), (ids(&[]), true));
        assert_eq!(selected(&["raft/*", "M01"]), (ids(&["P01", "P12", "M01"]), false));
    }

    #[test]
    fn unknown_name_is_refused_with_a_similar_one() {
        let refused = catalogue().select(&["P13".into()]).err().expect("P13 does not exist");
        assert!(refused.starts_with("no mutant matches `P13`: did you mean `P12`?"), "{refused}");
    }

    #[test]
    fn each_rule_needs_a_possible_mutant_of_its_own() {
        let check = |ids: [&str; 2]| {
            let rules = ids.map(|id| format!("{{ mutant = '{id}', source = '', rule = '' }}")).join(", ");
            let rules = toml::from_str(&format!("[[subject]]\nname = ''\nrules = [{rules}]")).expect("valid rules");
            let mut catalogue = Catalogue { rules, ..catalogue() };
            catalogue.mutants[2].impossible = Some("no scenario reaches it".into());
            catalogue.check_rules()
        };
        assert_eq!(check(["P01", "P12"]), Ok(()));
        for wrong in ["P13", "P01", "M01"] {
            assert!(check(["P01", wrong]).is_err_and(|reason| reason.contains(wrong)), "{wrong}");
        }
    }

    #[test]
    fn invalid_and_duplicate_ids_are_refused() {
        let earlier = catalogue().mutants;
        assert_eq!(check_id("P02", &earlier), Ok(()));
        for wrong in ["", "control", "a b", "a/b", "P01", "p01"] {
            assert!(check_id(wrong, &earlier).is_err(), "{wrong}");
        }
    }
}
