//! The exit code, the verdict and all reports of a campaign say the same.

use std::collections::BTreeSet;
use std::fs;

use effort::effort;
use serde_json::Value;

use crate::folder::{Ended, Folder};

pub const REPORTS: &str = "--json r.json --junit r.xml --markdown r.md --html pages";

/// Checks each form of a campaign's results against its exit code.
#[track_caller]
pub fn assert_agree(folder: &Folder, ended: &Ended, code: i32) {
    let read = |name: &str| fs::read_to_string(folder.0.join(name)).unwrap();
    let (report, junit, markdown): (Value, _, _) =
        (serde_json::from_str(&read("r.json")).unwrap(), read("r.xml"), read("r.md"));
    let words = ["PASS ", "FAIL ", "UNTESTED ", "INTERRUPTED"];
    let verdict = ended.text.lines().find(|line| words.iter().any(|word| line.starts_with(word))).unwrap_or_default();
    let (word, result) = match code {
        0 => ("PASS s: ", "passed"),
        1 | 2 => ("FAIL s: ", " failed, "),
        4 => ("UNTESTED s: ", "untested: "),
        6 => ("FAIL s: ", ".json"),
        130 => ("INTERRUPTED", "interrupted"),
        _ => unreachable!("no campaign here ends with {code}"),
    };
    let (page, index) = (read("pages/s.html"), read("pages/index.html"));
    let summaries = [
        markdown.lines().find(|line| line.starts_with("| s |")).unwrap(),
        page.lines().find(|line| line.contains("<title>")).unwrap(),
        index.lines().find(|line| line.contains("s.html")).unwrap(),
    ];
    let of_seeds = report["scenarios"].as_array().unwrap().iter().flat_map(|it| it["failures"].as_array().unwrap());
    let of_cases = report["stored_cases"].as_array().unwrap().iter().map(|it| &it["failure"]);
    let has_failure = of_seeds.chain(of_cases).any(|it| it["known"] == false);
    let has_problem = report["problems"] != Value::Array(Vec::new());
    let checks = [
        ("exit code", ended.code == Some(code)),
        ("verdict", verdict.starts_with(word)),
        ("JSON", report["exit"] == code && has_failure == (code == 1 || code == 2)),
        ("problems in JSON", has_failure || has_problem == (code != 0)),
        ("JUnit", junit.contains("<failure ") == has_failure && junit.contains("<error ") == has_problem),
        ("totals of JUnit", junit.contains(r#"failures="0" errors="0""#) == (code == 0)),
        ("Markdown and HTML", summaries.iter().all(|it| it.contains(result) && it.contains("passed") == (code == 0))),
        ("incidents", verdict.ends_with(" incident)") == report["scenarios"][0]["incidents"].is_array()),
    ];
    for (form, agrees) in checks {
        assert!(agrees, "{form} and {code} disagree:\n{}\n{summaries:#?}\n{junit}", ended.text);
    }
}

/// What the user has done about a bug or a gap.
#[derive(Clone, Copy, PartialEq, Debug)]
enum State {
    Absent,
    New,
    /// An earlier campaign has stored its case.
    Stored,
    Accepted,
    AcceptedAndFixed,
}

#[test]
fn all_forms_agree_on_any_results() {
    let mut codes = BTreeSet::new();
    for seed in 0..effort(16, 200) {
        let draw = |key: u64, count: u64| (sim::mix(seed, key) % count) as usize;
        let bug = [State::Absent, State::New, State::Stored, State::Accepted, State::AcceptedAndFixed][draw(0, 5)];
        let gap = [State::Absent, State::New, State::Accepted][draw(1, 3)];
        let (has_incident, has_broken_case, keeps_going) = (draw(2, 2) == 0, draw(3, 6) == 0, draw(4, 2) == 0);
        // Only a restart finds the file. A node without a port tests nothing unless it writes.
        let scenario = |has_bug: bool| {
            let steps = [
                (has_incident, "test -e booted && echo FATAL lost the index"),
                (has_bug, "test -e booted && test {knob.side} = 1 && exit 1"),
                (true, ": > booted"),
                (gap == State::Absent, "while echo a >> log; do sleep 0.4; done"),
                (true, "exec sleep 99"),
            ];
            let script = Vec::from_iter(steps.iter().filter(|(is_on, _)| *is_on).map(|(_, step)| *step)).join("; ");
            format!(
                "duration = '1s'\nfaults.only = ['stop']\nknobs.side = [0, 1]\nnodes.db.command = ['sh', '-c', '{script}']"
            )
        };
        let folder = Folder::with(scenario(bug != State::Absent));
        let fuzz = format!("squall fuzz s.toml --seeds 6 --jobs 1 --no-shrink {REPORTS} --base");
        if ![State::Absent, State::New].contains(&bug) {
            folder.run(&format!("{fuzz} 1")).shows(1, "FAIL s: a program exited");
        }
        if [State::Accepted, State::AcceptedAndFixed].contains(&bug) {
            folder.run("squall accept s.toml --reason later").shows(0, "accepted sim-seeds/s/stopped-");
        }
        if bug == State::AcceptedAndFixed {
            folder.write("s.toml", scenario(false));
        }
        if gap == State::Accepted {
            folder.run("squall accept s.toml --gap no_traffic --reason 'only restarts matter'").shows(0, "accepted");
        }
        if has_broken_case {
            folder.run("mkdir -p sim-seeds/s; echo '{' > sim-seeds/s/broken.json");
        }
        let code = match (bug, gap) {
            (State::New | State::Stored, _) => 1,
            _ if has_broken_case => 6,
            (_, State::New) => 4,
            _ => 0,
        };
        let ended = folder.run(&format!("{fuzz} 2 {}", if keeps_going { "--keep-going" } else { "" }));
        assert_agree(&folder, &ended, code);
        assert_eq!(ended.text.contains("finding_gone"), bug == State::AcceptedAndFixed, "seed {seed}: {}", ended.text);
        codes.insert(code);
    }
    assert_eq!(Vec::from_iter(codes), [0, 1, 4, 6]);
}

#[test]
fn interrupted_campaign_has_passed_in_no_form() {
    let folder = Folder::with("duration = '1s'\nfaults.only = []\nnodes.db.command = ['sleep', '99']");
    // The signal comes once the campaign has a handler for it: SIGTERM is bit 14.
    let ended = folder.run(&format!(
        r#""$0" fuzz s.toml --time 10m --jobs 1 {REPORTS} 2>&1 &
        until [ $((0x$(sed -n 's/^SigCgt:.//p' /proc/$!/status) >> 14 & 1)) = 1 ]; do sleep 0.05; done; sleep 0.5; kill $!; wait $!"#
    ));
    assert_agree(&folder, &ended, 130);
}
