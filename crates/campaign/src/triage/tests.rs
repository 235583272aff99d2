use std::collections::BTreeSet;

use super::*;
use crate::diagnosis::{CauseKey, Causes, Diagnosis, SuspectedFaults, TriggerClass};

/// Describes the failure of a server with its own error, and with the error of any service.
fn diagnosis(signature: &str, own_error: Option<u64>, error: Option<u64>, message: &str) -> Diagnosis {
    let causes = Causes::new(CauseKey::new(None, error), [].into_iter(), CauseKey::new(None, own_error));
    Diagnosis { signature: signature.into(), message: message.into(), causes, ..Diagnosis::default() }
}

/// Describes the failed run of a server: its own error, the error of any service, its explanation, its faults and their point.
fn run(
    own_error: Option<u64>,
    error: Option<u64>,
    explanation: &str,
    classes: &[TriggerClass],
    point: Option<u64>,
) -> FailedRunKey {
    let suspects = SuspectedFaults { classes: classes.iter().copied().collect(), point };
    FailedRunKey::of(&Diagnosis { suspects, ..diagnosis("s::check", own_error, error, explanation) })
}

fn seed(message: &str, classes: &[TriggerClass]) -> FailedRunKey {
    run(None, None, &format!("the check printed {message:?}"), classes, None)
}

fn variant(message: &str, point: u64) -> FailedRunKey {
    run(None, None, &format!("the check printed {message:?}"), &[TriggerClass::Network], Some(point))
}

/// Returns the number of symptoms, and the findings of these runs.
fn triage(runs: impl IntoIterator<Item = FailedRunKey>) -> (usize, Vec<Finding>) {
    let mut members: Vec<DuplicateRuns> = Vec::new();
    for (index, run_key) in (0..).zip(runs) {
        match admit(&Vec::from_iter(members.iter().map(|it| it.run_key.clone())), &run_key) {
            RunNovelty::New => members.push(DuplicateRuns { run_key, hits: 1, cost: 1, index }),
            RunNovelty::Same(at) | RunNovelty::NoRoom(at) => members[at].hits += 1,
        }
    }
    (BTreeSet::from_iter(members.iter().map(|it| it.run_key.key.symptom())).len(), findings(&members))
}

#[test]
fn each_symptom_gets_a_report_and_each_message_or_trigger_a_line() {
    use TriggerClass::{Delay, Network, Restart};
    let exit = |error, explanation| run(Some(error), Some(error), explanation, &[Restart], None);
    let beside = |error| run(None, Some(error), "the check failed", &[Restart], None);
    let table = [
        ("one bug at three points", vec![variant("lost", 1), variant("lost", 2), variant("lost", 3)], 1, 3),
        ("one point twice", vec![variant("lost 7", 1), variant("lost 8", 1)], 1, 1),
        ("two messages at one point", vec![variant("lost", 1), variant("repeated", 1)], 1, 2),
        ("a seed and a variant", vec![seed("lost", &[Network, Restart]), variant("lost", 1)], 1, 2),
        ("one error in two wordings", vec![exit(7, "n1 stopped"), exit(7, "n2 did not stay up")], 1, 1),
        ("two errors in one wording", vec![exit(7, "n1 stopped"), exit(8, "n1 stopped")], 2, 2),
        ("the errors of other services", vec![beside(7), beside(8)], 1, 2),
        (
            "a pause is enough",
            [&[Restart, Delay][..], &[Restart, Network], &[Delay]].map(|it| seed("lost", it)).into(),
            1,
            2,
        ),
        ("no fault is needed", vec![seed("lost", &[Restart]), seed("lost", &[Delay]), seed("lost", &[])], 1, 1),
    ];
    for (name, runs, reports, lines) in table {
        let (count, (symptoms, findings)) = (runs.len() as u64, triage(runs));
        let names = BTreeSet::from_iter(findings.iter().map(|finding| finding.name));
        assert_eq!((symptoms, findings.len(), names.len()), (reports, lines, lines), "{name}");
        assert_eq!(findings.iter().map(|finding| finding.hits).sum::<u64>(), count, "{name}");
    }
}

#[test]
fn triggers_of_one_bug_displace_no_message_and_messages_no_symptom() {
    let triggers = (1..=100).map(|point| variant("lost", point));
    let messages = (1..=100).map(|len| variant(&"x".repeat(len), 1));
    let (symptoms, findings) = triage(triggers.chain(messages).chain([run(Some(7), Some(7), "", &[], None)]));
    assert_eq!((symptoms, findings.len()), (2, 1 + FURTHER_MAX + FURTHER_MAX + 1));
    assert_eq!(findings.iter().map(|finding| finding.hits).sum::<u64>(), 201);
}

#[test]
fn each_new_class_is_announced_under_the_name_of_its_final_finding() {
    use TriggerClass::{Delay, Network, Restart};
    let table = [
        (vec![seed("lost", &[Restart, Delay]), seed("lost", &[Network]), variant("lost", 1)], 3),
        (vec![seed("lost", &[Restart]), seed("lost", &[Restart, Delay]), seed("lost", &[Delay])], 2),
        (vec![seed("lost", &[]), seed("lost", &[Delay])], 1),
        (vec![seed("lost", &[Delay]), seed("lost", &[])], 1),
        (vec![variant("lost", 1), variant("lost", 1)], 1),
    ];
    for (runs, count) in table {
        let (findings, mut announced) = (triage(runs.clone()).1, Vec::new());
        for run in &runs {
            let Some(name) = run.name_after(&announced) else { continue };
            assert!(findings.iter().any(|it| it.name == Some(name) && it.run_keys.contains(run)), "{runs:?}");
            announced.push(run.clone());
        }
        assert_eq!((announced.len(), findings.len()), (count, count), "{runs:?}");
    }
}

#[test]
fn key_of_a_release_still_matches_its_case() {
    let signature = "s::recovery";
    let today = &diagnosis(signature, Some(7), Some(7), "n1 did not listen on port 80 again");
    let released = |cause: u64| -> FailureKey {
        let key = serde_json::json!({ "signature": signature, "identity": "", "explanation": "", "cause": cause });
        serde_json::from_value(key).expect("a key")
    };
    assert_eq!([7, 8].map(|cause| compare(&released(cause), today)), [Similarity::Same, Similarity::SameProperty]);
    // The release has taken the error of a neighbour for the cause. Without that error, the case shows another bug.
    assert!(has_blamed_a_neighbour(&released(8), today, &|key| key == 8));
    assert!(!has_blamed_a_neighbour(&released(8), today, &|_| false));
}

#[test]
fn failure_explains_only_those_with_its_message_and_one_of_its_classes() {
    use TriggerClass::{Delay, Restart};
    for (own, other, explains) in [
        (seed("lost", &[Restart]), seed("lost", &[Restart, Delay]), true),
        (seed("lost", &[]), seed("lost", &[Delay]), true),
        (seed("lost", &[Restart]), seed("lost", &[Delay]), false),
        (seed("lost", &[Restart]), seed("repeated", &[Restart]), false),
        (variant("lost", 1), variant("lost", 2), false),
    ] {
        assert_eq!(own.may_explain(&other), explains, "{own:?} and {other:?}");
    }
}

#[test]
fn comparison_returns_the_most_that_two_failures_share() {
    let check = |error, line: &str| diagnosis("s::check", None, error, &format!("the check printed {line:?}"));
    let earlier = FailureKey::of(&check(Some(7), "job 3 is lost"));
    for (today, expected) in [
        (check(Some(7), "job 41 is lost"), Similarity::Same),
        (check(Some(8), "job 3 is lost"), Similarity::SameMessage),
        (check(Some(7), "job 3 ran twice"), Similarity::SameSymptom),
        (diagnosis("s::check", Some(7), Some(7), "job 3 is lost"), Similarity::SameProperty),
        (Diagnosis { identity: "a.rs".into(), ..check(Some(7), "job 3 is lost") }, Similarity::Different),
        (Diagnosis { known_as: Some("loss".into()), ..check(Some(7), "job 3 is lost") }, Similarity::Different),
        (diagnosis("s::recovery", None, Some(7), "job 3 is lost"), Similarity::Different),
    ] {
        assert_eq!(compare(&earlier, &today), expected, "{today:?}");
    }
}

#[test]
fn edited_case_may_lose_errors_but_gain_none_and_keeps_a_pinned_message() {
    let check = |error, line: &str| diagnosis("s::check", None, error, &format!("the check printed {line:?}"));
    let causes = Causes::new(CauseKey::new(None, Some(7)), [7, 8].into_iter(), CauseKey::new(None, None));
    let original = Diagnosis { causes, ..check(None, "lost") };
    let errors = [Some(7), Some(8), None, Some(9)];
    assert_eq!(errors.map(|error| may_replace(&original, &check(error, "repeated"))), [true, true, true, false]);
    assert!(!may_replace(&original, &Diagnosis { known_as: Some("loss".into()), ..original.clone() }));
    let pinned = Diagnosis { kept_message: original.symptom_and_message(), ..original };
    assert_eq!(["lost", "repeated"].map(|line| may_replace(&pinned, &check(None, line))), [true, false]);
}

#[test]
fn released_case_has_the_key_of_its_released_report() {
    let read = |name: &str| {
        let path = format!("{}/../../tests/released/605ddbae/suite/{name}", env!("CARGO_MANIFEST_DIR"));
        serde_json::from_slice::<serde_json::Value>(&std::fs::read(path).expect("a file of the repository"))
            .expect("JSON")
    };
    let (report, stored): (_, crate::StoredCase) =
        (read("report.json"), serde_json::from_value(read("case.json")).expect("a case"));
    let history = &report["scenarios"][0]["histories"][0];
    let message = history["message"].as_str().expect("a text").to_owned();
    let verdict =
        Diagnosis { signature: "sim::incident".into(), identity: "suite".into(), message, ..Diagnosis::default() };
    let diagnosis = verdict.with_case(&stored.case, &stored.case.plan.items);
    assert_eq!(serde_json::json!(FailureKey::of(&diagnosis)), history["key"]);
    assert_eq!(serde_json::json!(diagnosis.suspects.proven()), history["trigger"]);
    assert!(diagnosis.incident.is_some_and(|it| it.key == 1_581_312_283));
}
