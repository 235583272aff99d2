use std::collections::BTreeSet;

use sim::internal::knobs::CAUSE_KNOBS;
use sim::{Expansion, Hex, Spec};

use super::*;

/// Describes the failed run of a server: its own error, the error of any service, its explanation, its faults and their point.
fn run(own_error: Option<u64>, error: Option<u64>, explanation: &str, classes: &[Class], point: Option<u64>) -> Marks {
    let mut case = Spec::new("s").expand(Hex(1), &Expansion::default());
    let labels = Cause::new(0, error).labels([].into_iter(), Cause::new(0, own_error));
    case.knobs.extend(CAUSE_KNOBS.map(str::to_owned).into_iter().zip(labels));
    let (signature, digest) = ("s::check", Digest::from_u64(0));
    let sighting = Sighting { signature, identity: "", explanation, digest, accepted: None, case: &case, struck: &[] };
    Marks { key: FailureKey::of(sighting), suspects: Suspects { classes: classes.iter().copied().collect(), point } }
}

fn seed(message: &str, classes: &[Class]) -> Marks {
    run(None, None, &format!("the check printed {message:?}"), classes, None)
}

fn variant(message: &str, point: u64) -> Marks {
    run(None, None, &format!("the check printed {message:?}"), &[Class::Network], Some(point))
}

/// Returns the number of symptoms, and the findings of these runs.
fn triage(runs: impl IntoIterator<Item = Marks>) -> (usize, Vec<Finding>) {
    let mut members: Vec<Member> = Vec::new();
    for (index, marks) in (0..).zip(runs) {
        match admit(&Vec::from_iter(members.iter().map(|it| it.marks.clone())), &marks) {
            Admission::New => members.push(Member { marks, hits: 1, cost: 1, index }),
            Admission::Same(at) | Admission::NoRoom(at) => members[at].hits += 1,
        }
    }
    (BTreeSet::from_iter(members.iter().map(|it| it.marks.key.symptom())).len(), findings(&members))
}

#[test]
fn each_symptom_gets_a_report_and_each_message_or_trigger_a_line() {
    use Class::{Delay, Network, Restart};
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
    use Class::{Delay, Network, Restart};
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
            assert!(findings.iter().any(|it| it.name == Some(name) && it.marks.contains(run)), "{runs:?}");
            announced.push(run.clone());
        }
        assert_eq!((announced.len(), findings.len()), (count, count), "{runs:?}");
    }
}

#[test]
fn key_of_a_release_still_matches_its_case() {
    let mut case = Spec::new("s").expand(Hex(1), &Expansion::default());
    let labels = Cause::new(0, Some(7)).labels([].into_iter(), Cause::new(0, Some(7)));
    case.knobs.extend(CAUSE_KNOBS.map(str::to_owned).into_iter().zip(labels));
    let (signature, explanation, digest) = ("s::recovery", "n1 did not listen on port 80 again", Digest::from_u64(0));
    let today = Sighting { signature, identity: "", explanation, digest, accepted: None, case: &case, struck: &[] };
    let released = |cause: u64| -> FailureKey {
        let key = serde_json::json!({ "signature": signature, "identity": "", "explanation": "", "cause": cause });
        serde_json::from_value(key).expect("a key")
    };
    assert!(released(7).is_of(today) && !released(8).is_of(today));
    // The release has taken the error of a neighbour for the cause. Without that error, the case shows another bug.
    assert!(released(8).is_still_of(today, &|key| key == 8) && !released(8).is_still_of(today, &|_| false));
}

#[test]
fn failure_explains_only_those_with_its_message_and_one_of_its_classes() {
    use Class::{Delay, Restart};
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
