//! The JSON report of `--json`.

use std::io;
use std::path::Path;
use std::process::Command;

use campaign::file;
use serde::Serialize;
use shrink::Size;

use super::control::Control;
use super::fuzzer::Shrunk;
use super::measure::{Measured, Row};
use super::score::Score;

/// The format of the file.
const FORMAT: u32 = 2;

#[derive(Serialize)]
struct Document<'a> {
    format: u32,
    commit: String,
    held_out: Score,
    others: Score,
    mutants: Vec<MutantDocument<'a>>,
    control: Option<ControlDocument<'a>>,
}

#[derive(Serialize)]
struct MutantDocument<'a> {
    id: &'a str,
    suite: &'a str,
    held_out: bool,
    found: bool,
    impossible: Option<&'a str>,
    properties: &'a [String],
    bases: Vec<BaseDocument<'a>>,
    shrunk: Option<ShrunkDocument>,
}

#[derive(Serialize)]
struct BaseDocument<'a> {
    base: String,
    scenario: &'a str,
    seeds: u64,
    events: u64,
    signature: Option<&'a str>,
}

/// The median sizes after and before shrinking.
#[derive(Serialize)]
struct ShrunkDocument {
    #[serde(flatten)]
    to: Size,
    from: Size,
    runs: u64,
    wall_ns: u64,
}

#[derive(Serialize)]
struct ControlDocument<'a> {
    silent: bool,
    #[serde(flatten)]
    control: &'a Control,
}

/// Writes the whole document, or nothing after an error.
///
/// # Errors
/// Returns one line with the path and the reason.
pub(super) fn write(path: &Path, root: &Path, rows: &[Row<'_>], control: Option<&Control>) -> Result<(), String> {
    file::write(path, &render(&commit(root), rows, control)).map_err(|error| problem(path, &error))
}

/// Checks that [`write`] can write to this path. It leaves no file behind.
///
/// # Errors
/// Returns one line with the path and the reason.
pub(super) fn probe(path: &Path) -> Result<(), String> {
    if path.is_dir() {
        return Err(problem(path, &io::Error::other("expected a file")));
    }
    file::probe(path).map_err(|error| problem(path, &error))
}

fn problem(path: &Path, error: &io::Error) -> String {
    format!("--json {}: {error}", path.display())
}

fn render(commit: &str, rows: &[Row<'_>], control: Option<&Control>) -> String {
    let [held_out, others] = Score::held_out_and_others(rows);
    let document = Document {
        format: FORMAT,
        commit: commit.to_owned(),
        held_out,
        others,
        mutants: rows.iter().map(mutant).collect(),
        control: control.map(|control| ControlDocument { silent: control.is_silent(), control }),
    };
    let mut text = serde_json::to_string_pretty(&document).expect("the document is plain data");
    text.push('\n');
    text
}

fn mutant<'a>(row: &'a Row<'_>) -> MutantDocument<'a> {
    let Row { mutant, measured } = row;
    let campaigns = measured.iter().flat_map(|measured| &measured.campaigns);
    let bases = campaigns.map(|campaign| BaseDocument {
        base: sim::Hex(campaign.base).to_string(),
        scenario: &campaign.scenario,
        seeds: campaign.seeds,
        events: campaign.events,
        signature: campaign.signature.as_deref(),
    });
    MutantDocument {
        id: &mutant.id,
        suite: &mutant.suite,
        held_out: mutant.is_held_out(),
        found: measured.as_ref().is_some_and(|measured| measured.is_found(mutant)),
        impossible: mutant.impossible.as_deref(),
        properties: &mutant.properties,
        bases: bases.collect(),
        shrunk: measured.as_ref().and_then(Measured::shrunk).map(|Shrunk { from, to, runs, wall_ns }| ShrunkDocument {
            to,
            from,
            runs,
            wall_ns,
        }),
    }
}

/// Returns the current commit. It does not include uncommitted changes.
pub(super) fn commit(root: &Path) -> String {
    let output = Command::new("git").args(["rev-parse", "HEAD"]).current_dir(root).output().ok();
    let output = output.filter(|output| output.status.success());
    output.map_or("unknown".into(), |output| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::mutants::control::ControlRun;
    use crate::mutants::measure::tests::measured;
    use crate::mutants::mutant::tests::mutant;

    #[test]
    fn report_has_the_documented_fields() {
        let mutant = mutant();
        let mut found = measured([Some("raft::log_matching"); 5]);
        let size = |faults| Size { faults, nodes: 3, operations: 4, virtual_ns: 5 };
        found.campaigns[0].shrunk = Some(Shrunk { from: size(9), to: size(1), runs: 7, wall_ns: 6 });
        let run = ControlRun { name: "raft".into(), seeds: 30, events: 9, signature: None };
        let text = render(
            "c0ffee",
            &[Row { mutant: &mutant, measured: Some(found) }],
            Some(&Control { scenarios: vec![run] }),
        );
        let document: Value = serde_json::from_str(&text).expect("the report is JSON");
        let base = |base: u64| {
            let number = format!("0x{base:016x}");
            json!({"base": number, "scenario": "raft", "seeds": base, "events": 10 * base, "signature": "raft::log_matching"})
        };
        let expected = json!({
            "format": 2,
            "commit": "c0ffee",
            "held_out": {"found": 0, "of": 0},
            "others": {"found": 1, "of": 1},
            "mutants": [{
                "id": "P99",
                "suite": "raft",
                "held_out": false,
                "found": true,
                "impossible": null,
                "properties": ["raft::log_matching"],
                "bases": [base(1), base(2), base(3), base(4), base(5)],
                "shrunk": {
                    "faults": 1, "nodes": 3, "operations": 4, "virtual_ns": 5, "runs": 7, "wall_ns": 6,
                    "from": {"faults": 9, "nodes": 3, "operations": 4, "virtual_ns": 5},
                },
            }],
            "control": {
                "silent": true,
                "scenarios": [{"name": "raft", "seeds": 30, "events": 9, "signature": null}],
            },
        });
        assert_eq!(document, expected);
    }
}
