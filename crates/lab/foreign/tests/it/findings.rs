//! The documented bugs of the hosted crates still occur in their stored cases.

use std::fs;
use std::path::{Path, PathBuf};

use campaign::Expect;
use sim::{Case, RunOptions};

#[test]
fn stored_cases_of_findings_still_show_their_bugs() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
    let mut findings = Vec::new();
    for path in cases(&root.join("sim-seeds/foreign")) {
        let stored = campaign::read_case(&path).unwrap_or_else(|error| panic!("{error}"));
        let Expect::Known { known, finding } = &stored.expect else { continue };
        assert_eq!(
            violation_of(&stored.case),
            Some(known.clone()),
            "{}: if the bug is fixed, update {finding}",
            path.display()
        );
        let document = fs::read_to_string(root.join(finding)).unwrap_or_else(|error| panic!("{finding}: {error}"));
        let name = path.file_name().and_then(|name| name.to_str()).expect("a file has a name");
        assert!(document.contains(name), "{finding} does not mention {name}");
        findings.push(finding.clone());
    }
    findings.sort();
    findings.dedup();
    let documents = fs::read_dir(root.join("docs/results/findings")).expect("docs/results/findings exists");
    let texts = documents.map(|entry| fs::read_to_string(entry.expect("an entry").path()).expect("a document"));
    // The cases of storage engines and servers belong to other scenarios.
    let written = texts.filter(|text| text.contains("sim-seeds/foreign/")).count();
    assert_eq!(findings.len(), written, "each finding needs a stored case, found {findings:?}");
}

/// Returns the signature of the violation in a run of the case.
fn violation_of(case: &Case) -> Option<String> {
    let registry = foreign::registry();
    let scenario = registry.iter().find(|scenario| scenario.name() == case.scenario);
    let scenario = scenario.unwrap_or_else(|| panic!("no scenario {}", case.scenario));
    let outcome = scenario.run(case, &mut RunOptions::default()).expect("the stored case fits its scenario");
    outcome.violation().map(|violation| violation.signature.clone())
}

fn cases(directory: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(directory).expect("the corpus of this crate") {
        let path = entry.expect("the folder can be listed").path();
        if path.is_dir() {
            found.extend(cases(&path));
        } else if path.extension().is_some_and(|extension| extension == "json") {
            found.push(path);
        }
    }
    found
}
