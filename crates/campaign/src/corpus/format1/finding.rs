//! The finding of a case. Format 1 packs it into knobs, and spells a hash behind the name of a test.

use serde_json::{Map, Value, json};

use crate::secrets::MASK;
use crate::triage::words::hash_in_letters;

const PREFIX: &str = "sim.learned.";

/// Moves the finding of a case from its knobs to its fields.
pub(super) fn migrate(case: &mut Map<String, Value>) {
    let Some(Value::Object(knobs)) = case.get_mut("knobs") else { return };
    // The other errors are a Bloom filter, which only the run that has found them ever reads.
    let [cause, _, symptom, message, trigger] = ["cause", "errors", "symptom", "message", "trigger"].map(|name| {
        let name = format!("{PREFIX}{name}");
        knobs.get(&name).and_then(Value::as_u64).inspect(|_| _ = knobs.remove(&name))
    });
    case.extend(message.map(|hash| ("kept_message".into(), hash.into())));
    case.extend(trigger.map(|point| {
        ("swept_fault".into(), if point == 0 { "needless".into() } else { json!({ "needed_at": point }) })
    }));
    let Some(Value::Object(found)) = case.get_mut("found") else { return };
    // Without a symptom, the cause may be the error of a neighbour.
    if let Some(symptom) = symptom {
        let likeliest_error = cause.map(|cause| service_error(cause)["error"].take());
        found.insert("causes".into(), json!({ "symptom": service_error(symptom), "likeliest_error": likeliest_error }));
    }
    if let Some(test) = test_of(found) {
        found.insert("identity".into(), json!({ "test": test }));
    }
}

/// Unpacks the hash of a service from the upper half of a number, and the key of an error from the lower half. 0 stands for none.
pub(super) fn service_error(packed: u64) -> Value {
    let [service, error] =
        [packed >> 32, packed & u64::from(u32::MAX)].map(|half| Some(half).filter(|half| *half != 0));
    json!({ "service": service, "error": error })
}

/// Returns the name in an identity such as `test_add [urzyutzy]`, if the signature beside it is that of a test. A name that has
/// lost a secret keeps its hash.
pub(super) fn test_of(failure: &Map<String, Value>) -> Option<String> {
    failure.get("signature").filter(|it| **it == "sim::test_failed" || **it == "sim::test_hung")?;
    let identity = failure.get("identity")?.as_str()?;
    let (name, letters) = identity.strip_suffix(']')?.rsplit_once(" [")?;
    Some(if name.contains(MASK) && letters != hash_in_letters(name) { identity } else { name }.to_owned())
}

#[cfg(test)]
mod tests {
    use sim::{Claim, Class, Finding, ServerCauses, ServiceError, Time};

    use super::*;
    use crate::corpus::{known, of_any_format};
    use crate::triage::{AcceptedCase, SuspectedFaults, TriggerClass};

    /// Returns a released case with the mark, the knobs and the origin that `accept` adds in format 1.
    fn accepted(path: &str, knobs: &[(&str, u64)], found: Option<Value>) -> AcceptedCase {
        let text = std::fs::read(format!("{}/../../tests/released/{path}", env!("CARGO_MANIFEST_DIR")));
        let mut case: Value = serde_json::from_slice(&text.expect("a file of the repository")).expect("JSON");
        found.into_iter().for_each(|found| case["found"] = found);
        case["expect"] = json!({ "known": case["found"]["signature"], "finding": "why" });
        knobs.iter().for_each(|(name, value)| case["knobs"][format!("{PREFIX}{name}")] = json!(value));
        known::recorded("name", &of_any_format(case).expect("a case")).expect("it records its finding")
    }

    fn finding(signature: &str, claim: Claim, symptom: Option<ServiceError>) -> Finding {
        let mut finding = Finding::new(Class::Safety, signature, claim, Time::ZERO, 0);
        finding.causes = symptom.map(|symptom| ServerCauses::new(symptom, None, [].into_iter()));
        finding
    }

    #[test]
    fn accepted_loss_covers_only_its_message_after_its_kind_of_fault() {
        let knobs = [("cause", 0), ("errors", 0), ("symptom", 0), ("message", 177_663_370_902_583)];
        let accepted = accepted("b6068290/redis/case.json", &knobs, None);
        let covers = |fate: &str, class| {
            let text = format!("write 7 was acknowledged to c2 at 0.3s, but 46s after the heal it is {fate}");
            let today = finding("redis::replicated", Claim::Text(text), Some(ServiceError::new(None, None)));
            accepted.covers(&today, &SuspectedFaults { classes: [class].into(), point: None })
        };
        let lost = "missing on each replica that has answered (n1)";
        assert!(covers(lost, TriggerClass::Restart));
        assert!(
            !covers(lost, TriggerClass::Clock) && !covers("missing on n1 and present on n2", TriggerClass::Restart)
        );
    }

    #[test]
    fn acceptance_moves_to_no_case_with_another_class_of_fault() {
        use TriggerClass::{Delay, Restart};
        let text = "write 7 was acknowledged to c2 at 0.3s, but 46s after the heal it is missing on each replica that has answered (n1)";
        let today = finding("redis::replicated", Claim::Text(text.into()), Some(ServiceError::new(None, None)));
        // A person has marked the second one.
        for knobs in [&[("symptom", 0), ("message", 177_663_370_902_583)][..], &[("symptom", 0)]] {
            let accepted = accepted("b6068290/redis/case.json", knobs, None);
            let may_move = |classes: &[TriggerClass]| {
                accepted
                    .may_move_to(&today, &SuspectedFaults { classes: classes.iter().copied().collect(), point: None })
            };
            assert_eq!([&[Restart][..], &[Delay], &[Restart, Delay], &[]].map(may_move), [true, false, false, false]);
        }
    }

    #[test]
    fn accepted_incident_covers_only_its_key() {
        let knobs =
            [("cause", 127_423_089_737_728), ("symptom", 127_424_692_276_937), ("message", 187_824_874_077_245)];
        let found = json!({
            "signature": "sim::incident", "identity": "repeated_write", "digest": "", "event": 1, "commit": "", "rustc": "", "date": "",
        });
        let accepted = accepted("ff8a4bd4/writes/case.json", &knobs, Some(found));
        let covers = |key| {
            let claim = Claim::Incident { kind: "repeated_write", sentence: String::new() };
            let today = finding("sim::repeated_write", claim, Some(ServiceError::new(Some("api"), Some(key))));
            accepted.covers(&today, &SuspectedFaults::default())
        };
        assert_eq!(accepted.incident(), Some(1_602_539_209));
        assert_eq!([1_602_539_209, 7].map(covers), [true, false]);
    }

    #[test]
    fn accepted_test_covers_only_its_name() {
        let accepted = accepted("ff8a4bd4/flaky/case.json", &[], None);
        let covers = |name: &str| {
            let claim =
                Claim::TestFailed { test: Some(format!("{name} (test_worker.Worker.{name})")), has_hung: false };
            accepted.covers(&finding("sim::test_failed", claim, None), &SuspectedFaults::default())
        };
        assert_eq!(["test_reads_in_time", "test_reads"].map(covers), [true, false]);
    }

    #[test]
    fn accepted_test_covers_none_whose_name_differs_only_in_a_secret() {
        let identity = "test_a.py::test_login[postgres://app:***@db/x] [llkyxzxo]";
        let found = json!({
            "signature": "sim::test_failed", "identity": identity, "digest": "", "event": 1, "commit": "", "rustc": "", "date": "",
        });
        let accepted = accepted("ff8a4bd4/flaky/case.json", &[], Some(found));
        let covers = |password: &str| {
            let test = Some(format!("test_a.py::test_login[postgres://app:{password}@db/x]"));
            let today = finding("sim::test_failed", Claim::TestFailed { test, has_hung: false }, None);
            let is_covered = accepted.covers(&today, &SuspectedFaults::default());
            assert_eq!(is_covered, crate::triage::words::storable(today.identity()) == accepted.identity);
            is_covered
        };
        assert_eq!(["Wrong7pass", "Right9pass"].map(covers), [true, false]);
    }

    #[test]
    fn accepted_assertion_without_a_location_covers_only_itself() {
        let accepted = accepted("b6068290/redis/case.json", &[("symptom", 0), ("message", 138_074_436_541_743)], None);
        let has_message = |name: &str| {
            let claim = Claim::Text(format!("n1 broke the assertion Always({name:?})"));
            let today = finding("s::assert", claim, Some(ServiceError::new(None, None)));
            crate::triage::symptom_and_message(&today) == accepted.kept_message
        };
        assert_eq!(["no job is lost", "other"].map(has_message), [true, false]);
    }
}
