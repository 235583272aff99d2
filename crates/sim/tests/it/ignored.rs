//! Ignored properties: their violations do not end a run.

use std::time::Duration;

use sim::{Case, Checker, End, Flaw, Judgement, LivenessProperty, Observed, Property, Recoverable};

use crate::heal::{Never, Progress, Pulse};
use crate::rig::{Lenient, Numbers, Refit, calm, ms, rig, run};

/// Refuses every fact from this number on.
#[derive(Clone)]
struct FactsBelow(u64);

impl Checker<Numbers> for FactsBelow {
    fn observe(&mut self, observed: &Observed<'_, Numbers>) -> Judgement {
        let Some(report) = observed.fact() else { return Judgement::Irrelevant };
        Judgement::holds_if(report.1 < self.0, || Flaw {
            explanation: format!("expected facts below {}, received {}", self.0, report.1),
            witnesses: Vec::new(),
        })
    }
}

fn ignoring(signatures: &[&str]) -> Case {
    let mut case = calm(3);
    case.ignored_properties = signatures.iter().map(|signature| (*signature).to_owned()).collect();
    case
}

/// Returns the signature and the virtual time in milliseconds of the violation, if there is one.
fn violation(end: &End) -> Option<(&str, u64)> {
    let End::Failed(violation) = end else { return None };
    Some((&violation.signature, violation.time.as_nanos() / 1_000_000))
}

#[test]
fn run_with_an_ignored_violation_continues_to_the_next_one() {
    let checks = (Property::new("below_2", FactsBelow(2)), Property::new("below_5", FactsBelow(5)));
    let system = rig::<Pulse>().checks(checks);
    // n2 reports round i at 10 i + 1 ms.
    assert_eq!(violation(&run(&system, &calm(3)).end), Some(("rig::below_2", 21)));
    assert_eq!(violation(&run(&system, &ignoring(&["rig::below_2"])).end), Some(("rig::below_5", 51)));
    let outcome = run(&system, &ignoring(&["rig::below_2", "rig::below_5"]));
    assert_eq!((&outcome.end, &*outcome.properties), (&End::Passed, &[][..]));
    assert_eq!(outcome.digest, run(&rig::<Pulse>(), &calm(3)).digest, "checkers do not change a run");
}

#[test]
fn scenario_can_ignore_a_property_in_all_cases() {
    let mut system = rig::<Pulse>().checks(Property::new("below_2", FactsBelow(2)));
    system.spec.ignored_properties.insert("rig::below_2".into());
    assert_eq!(run(&system, &calm(3)).end, End::Passed);
}

#[test]
fn run_waits_for_ignored_progress_until_its_bound() {
    let bound = Duration::from_millis;
    let (progress, never) = (Progress::default(), Never);
    let progress = LivenessProperty::new("progress", bound(100), progress);
    let system = rig::<Pulse>().checks((progress, LivenessProperty::new("never", bound(200), never)));
    let system = system.survival(Lenient(Recoverable::Yes));
    assert_eq!(violation(&run(&system, &calm(3)).end), Some(("rig::never", 1_200)));
    assert_eq!(violation(&run(&system, &ignoring(&["rig::progress"])).end), Some(("rig::never", 1_200)));
    let outcome = run(&system, &ignoring(&["rig::never"]));
    assert_eq!((outcome.end, outcome.time), (End::Passed, ms(1_200)));
}

#[test]
fn ignored_progress_that_is_made_does_not_change_the_run() {
    let progress = LivenessProperty::new("progress", Duration::from_millis(100), Progress::default());
    let system = rig::<Pulse>().checks(progress);
    let (judged, ignored) = (run(&system, &calm(3)), run(&system, &ignoring(&["rig::progress"])));
    assert_eq!((judged.end, judged.time, judged.digest), (ignored.end, ignored.time, ignored.digest));
}
