use std::collections::BTreeSet;

use sim::{Claim, Class, Finding, ServerCauses, ServiceError, Time};

use super::*;

/// Describes the failure of a server with its own error, and with the error of any service.
fn finding(signature: &str, own_error: Option<u64>, error: Option<u64>, message: &str) -> Finding {
    let mut finding = Finding::new(Class::Safety, signature, Claim::Text(message.into()), Time::ZERO, 0);
    finding.causes = Some(ServerCauses::new(ServiceError::new(None, own_error), error, [].into_iter()));
    finding
}

fn check(error: Option<u64>, line: &str) -> Finding {
    finding("s::check", None, error, &format!("the check printed {line:?}"))
}

/// Describes the failed run of a server: its own error, the error of any service, its explanation, its faults and their point.
fn run(
    own_error: Option<u64>,
    error: Option<u64>,
    explanation: &str,
    classes: &[TriggerClass],
    point: Option<u64>,
) -> FailedRun {
    let suspects = SuspectedFaults { classes: classes.iter().copied().collect(), point };
    FailedRun::new(FailureKey::of(&finding("s::check", own_error, error, explanation), None), suspects)
}

fn seed(message: &str, classes: &[TriggerClass]) -> FailedRun {
    run(None, None, &format!("the check printed {message:?}"), classes, None)
}

fn variant(message: &str, point: u64) -> FailedRun {
    run(None, None, &format!("the check printed {message:?}"), &[TriggerClass::Network], Some(point))
}

/// Returns the number of symptoms, and the findings of these runs.
fn triage(runs: impl IntoIterator<Item = FailedRun>) -> (usize, Vec<AlikeFailures>) {
    let mut members: Vec<DuplicateRuns> = Vec::new();
    for (index, failed_run) in (0..).zip(runs) {
        match admit(&Vec::from_iter(members.iter().map(|it| it.failed_run.clone())), &failed_run) {
            RunNovelty::New => members.push(DuplicateRuns { failed_run, hits: 1, cost: 1, index }),
            RunNovelty::Same(at) | RunNovelty::NoRoom(at) => members[at].hits += 1,
        }
    }
    (BTreeSet::from_iter(members.iter().map(|it| it.failed_run.key.symptom())).len(), findings(&members))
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
            assert!(findings.iter().any(|it| it.name == Some(name) && it.failed_runs.contains(run)), "{runs:?}");
            announced.push(run.clone());
        }
        assert_eq!((announced.len(), findings.len()), (count, count), "{runs:?}");
    }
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
    let (key, lost) = (|finding| FailureKey::of(&finding, None), check(Some(7), "job 3 is lost"));
    let mut with_identity = lost.clone();
    with_identity.claim = Claim::Refused { reason: "torn".into() };
    for (today, expected) in [
        (key(check(Some(7), "job 41 is lost")), Similarity::Same),
        (key(check(Some(8), "job 3 is lost")), Similarity::SameMessage),
        (key(check(Some(7), "job 3 ran twice")), Similarity::SameSymptom),
        (key(finding("s::check", Some(7), Some(7), "job 3 is lost")), Similarity::SameProperty),
        (key(with_identity), Similarity::Different),
        (FailureKey::of(&lost, Some(&Acceptance::new("loss", "why"))), Similarity::Different),
        (key(finding("s::recovery", None, Some(7), "job 3 is lost")), Similarity::Different),
    ] {
        assert_eq!(compare(&key(lost.clone()), &today), expected, "{today:?}");
    }
}

#[test]
fn digits_separate_tests_but_not_panics() {
    let are_same = |claims: [Claim; 2]| {
        let [one, other] = claims.map(|claim| Finding::new(Class::Safety, "sim::any", claim, Time::ZERO, 0));
        let is_same = FailureKey::of(&one, None) == FailureKey::of(&other, None);
        assert_eq!(shows(&one, &other.signature, &other.identity()), is_same);
        is_same
    };
    let names = ["test_1", "test_2"].map(String::from);
    assert!(!are_same(names.clone().map(|name| Claim::TestFailed { test: Some(name), has_hung: false })));
    let urls = ["Right9pass", "Wrong7pass"].map(|password| format!("test[postgres://app:{password}@db/x]"));
    assert!(!are_same(urls.map(|name| Claim::TestFailed { test: Some(name), has_hung: false })));
    assert!(are_same(names.map(|message| Claim::Panicked { location: None, message })));
}

#[test]
fn edited_case_may_lose_errors_but_gain_none_and_keeps_a_pinned_message() {
    let mut original = check(None, "lost");
    original.causes = Some(ServerCauses::new(ServiceError::new(None, None), Some(7), [7, 8].into_iter()));
    let errors = [Some(7), Some(8), None, Some(9)];
    assert_eq!(errors.map(|error| may_replace(&original, None, &check(error, "repeated"))), [true, true, true, false]);
    let pinned = symptom_and_message(&original);
    assert_eq!(["lost", "repeated"].map(|line| may_replace(&original, pinned, &check(None, line))), [true, false]);
}
