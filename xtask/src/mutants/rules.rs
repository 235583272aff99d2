//! The safety rules of the cores, each with a mutant that breaks it, and the document `tests/mutants/RULES.md`.

use std::path::Path;
use std::{fs, io};

use serde::Deserialize;

use super::markdown::{self, Recorded};
use super::score::Score;

/// The path of the rules, relative to the root of the workspace.
pub(super) const SOURCE: &str = "tests/rules.toml";

/// The path of the document.
pub(super) const PATH: &str = "tests/mutants/RULES.md";

/// The events that one scenario gets in the default campaign. `docs/results/mutants.md` derives this number.
const DEFAULT_EVENTS: u64 = 1_300_000;

const HEADING: &str = "\
# Safety rules and their mutants

`cargo xtask mutants` writes this file from [the rules](../rules.toml) and [the results](RESULTS.md). Do not edit it.
[The manual](../../docs/results/mutants.md#safety-rules) has the method. A section number refers to Ongaro's dissertation, \"Consensus: Bridging Theory and Practice\".

*Seeds* and *events* are the medians until the failure, over five bases. Events in **bold** exceed the share of a scenario in the default campaign.
";

/// The rules of the repository.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Rules {
    subject: Vec<Subject>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Subject {
    name: String,
    rules: Vec<Rule>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Rule {
    /// The id of a mutant that breaks the rule.
    mutant: String,
    source: String,
    rule: String,
}

impl Rules {
    /// Reads the rules of the workspace at `root`. A workspace without the file has none.
    ///
    /// # Errors
    /// Returns one line with the reason if the file is invalid.
    pub(super) fn read(root: &Path) -> Result<Rules, String> {
        match fs::read_to_string(root.join(SOURCE)) {
            Ok(text) => toml::from_str(&text).map_err(|error| format!("{SOURCE}: {}", error.message())),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Rules::default()),
            Err(error) => Err(format!("{SOURCE}: {error}")),
        }
    }

    /// Returns the id of each rule's mutant.
    pub(super) fn mutants(&self) -> impl Iterator<Item = &str> {
        self.subject.iter().flat_map(|subject| &subject.rules).map(|rule| rule.mutant.as_str())
    }

    /// Returns the number of rules whose mutant the default campaign finds, according to the document with the results.
    pub(super) fn score(&self, results: &str) -> Score {
        self.mutants().map(|id| recorded(results, id).is_some_and(|row| is_quick(&row))).collect()
    }

    /// Returns the document for these results.
    pub(super) fn render(&self, results: &str) -> String {
        let mut text = HEADING.to_owned();
        for Subject { name, rules } in &self.subject {
            text += &format!("\n## {name}\n\n| rule | source | mutant | found by | seeds | events |\n");
            text += "|---|---|---|---|--:|--:|\n";
            for Rule { mutant, source, rule } in rules {
                let result = match recorded(results, mutant) {
                    Some(row) if is_quick(&row) => format!("{} | {} | {}", row.by, row.seeds, row.events),
                    Some(row) => format!("{} | {} | **{}**", row.by, row.seeds, row.events),
                    None => "not measured | - | -".to_owned(),
                };
                text += &format!("| {rule} | {source} | {mutant} | {result} |\n");
            }
        }
        text
    }
}

fn recorded<'a>(results: &'a str, id: &str) -> Option<Recorded<'a>> {
    markdown::rows(results).find(|row| row.id == id)
}

fn is_quick(row: &Recorded<'_>) -> bool {
    row.events.parse().is_ok_and(|events: u64| events <= DEFAULT_EVENTS)
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    pub(in crate::mutants) fn committed() -> Rules {
        toml::from_str(include_str!("../../../tests/rules.toml")).expect("the rules are valid")
    }

    #[test]
    fn each_rule_has_a_measured_mutant_in_the_committed_document() {
        let (rules, results) = (committed(), include_str!("../../../tests/mutants/RESULTS.md"));
        let unmeasured: Vec<&str> = rules.mutants().filter(|id| recorded(results, id).is_none()).collect();
        assert!(unmeasured.is_empty(), "run `cargo xtask mutants control {}`", unmeasured.join(" "));
        assert_eq!(rules.render(results), include_str!("../../../tests/mutants/RULES.md"));
    }

    #[test]
    fn slow_missed_and_unmeasured_mutants_do_not_count() {
        let rule = |id: &str| Rule { mutant: id.into(), source: "§1".into(), rule: "It holds.".into() };
        let rules =
            Rules { subject: vec![Subject { name: "All".into(), rules: ["A", "B", "C", "D"].map(rule).into() }] };
        let row = |(id, events)| format!("| {id} | bug | - | `x` | 3 | 5 | {events} | - | source | c0ffee1 |\n");
        let results = [("A", "1300000"), ("B", "1300001"), ("C", "-")].map(row).concat();
        assert_eq!(rules.score(&results).to_string(), "1 of 4");
        let text = rules.render(&results);
        for expected in
            ["| A | `x` | 3 | 1300000 |\n", "| B | `x` | 3 | **1300001** |\n", "| D | not measured | - | - |\n"]
        {
            assert!(text.contains(expected), "{expected} is not in: {text}");
        }
    }
}
