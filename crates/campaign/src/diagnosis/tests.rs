use std::sync::Arc;
use std::time::Duration;

use sim::internal::EngineClaim;
use sim::{
    Expansion, Faults, Hex, Idle, Io, Liveness, NoFact, NodeId, Observed, Payload, Process, Protocol, Refusal,
    RunContext, RunOptions, RunState, Time,
};

use super::words::hash_of_claim;
use super::*;
use crate::environment::Watchdog;
use crate::run::errors::ErrorLog;
use crate::run::failure::FirstRun;
use crate::run::{Failure, Runs, run_diagnosed};
use crate::story::{FailureReport, ReplayCommand};

const N1: NodeId = NodeId::node(1);
const N2: NodeId = NodeId::node(2);
const C1: NodeId = NodeId::client(1);
const BOUND: Duration = Duration::from_secs(60);

fn shortfall(condition: NodeCondition, waiting: Option<NodeCondition>) -> Shortfall {
    let waiting = waiting.map(|condition| UnrecoveredNode { node: N2, condition });
    Shortfall { failed: UnrecoveredNode { node: N1, condition }, waiting, gap: RecoveryGap::Uptime, last_exit: None }
}

/// Users' patterns and stored keys depend on these words. If this test fails, reword the sentence instead.
#[test]
fn messages_are_those_of_the_releases() {
    use EngineClaim::{Endless, Livelock, MessageStorm, NotReady, Panicked, Refused, Stopped, Unserved};
    use NodeCondition::{ClosedPorts, CrashLoop, NotBooted, SpinLoop};
    let stopped = |process, had_disk_errors| Stopped { process, reason: "called exit(1)".into(), had_disk_errors };
    let panicked = |location| Panicked { process: N1, location, message: "oops".into() };
    for (claim, message) in [
        (Livelock { events: 9 }, "9 events at one moment of virtual time"),
        (MessageStorm { messages: 9 }, "9 messages are in flight"),
        (Endless { events: 9 }, "the run has not ended after 9 events"),
        (
            Refused { node: N1, reason: "torn".into() },
            "n1 refused to serve, although it met only faults that it must survive: torn",
        ),
        (stopped(N1, false), "n1 stopped unexpectedly: called exit(1)"),
        (stopped(N1, true), "n1 stopped, although it had recovered from its disk errors: called exit(1)"),
        (stopped(C1, true), "c1 stopped: called exit(1)"),
        (panicked(None), "n1 failed: oops"),
        (panicked(Some(("a.rs".into(), 7))), "n1 panicked at a.rs:7: oops"),
        (
            NotReady { bound: BOUND, missing: "n1 did not boot".into() },
            "the cluster did not get ready within 60s, without any fault: n1 did not boot",
        ),
        (Unserved { client: C1, bound: BOUND }, "c1 kept asking, and got no further answer within 60s of the heal"),
    ] {
        assert_eq!(Claim::OfEngine(claim).message(), message);
    }
    let crash_loop = CrashLoop { ending: "called exit(1)".into(), wrong_port: None };
    for (condition, waiting, message) in [
        (NodeCondition::NotReady("printed no line".into()), None, "n1 printed no line"),
        (
            ClosedPorts { ports: "port 80".into(), wrong_port: Some("opened port 81".into()) },
            None,
            "n1 did not listen on port 80 again (it last opened port 81)",
        ),
        (crash_loop, Some(NotBooted), "n1 did not stay up (it last called exit(1)); also, n2 did not boot"),
        (SpinLoop("main".into()), None, "n1 did not leave its loop in main"),
    ] {
        let claim = Claim::NotRecovered(shortfall(condition, waiting), BOUND);
        assert_eq!(claim.message(), format!("{message} within 60s of the heal"));
    }
}

#[test]
fn earlier_message_places_only_an_assertion_without_a_location() {
    for (today, released) in [
        (r#"Always("a")"#, r#"Always("a") at :0"#),
        (r#"Always("a"), with ["(b)"]"#, r#"Always("a") at :0, with ["(b)"]"#),
        (r#"Always("a") at db.go:7, with 1"#, r#"Always("a") at db.go:7, with 1"#),
        (r#""a", with 1"#, r#""a", with 1"#),
    ] {
        let [today, released] = [today, released].map(|text| format!("n1 broke the assertion {text}"));
        assert_eq!(earlier_message(&today), released);
        assert_eq!(earlier_message(&released), released);
        assert_eq!(hash_of_claim("assert.a", &today), hash_of_claim("assert.a", &released));
    }
    assert_eq!(earlier_message(r#"c1 got Err("gone")"#), r#"c1 got Err("gone")"#);
}

#[derive(Clone, Debug, Hash)]
struct Nothing;

impl Payload for Nothing {}

impl Protocol for Nothing {
    type Message = Nothing;
    type Fact = NoFact;
    type Operation = ();
    type Reply = ();
}

/// A node that refuses each boot.
impl Process for Nothing {
    type Protocol = Nothing;

    fn boot(_: &mut Io<'_, Nothing>) -> Result<Nothing, Refusal> {
        Err(Refusal("torn".into()))
    }

    fn on_message(&mut self, _: NodeId, _: Nothing, _: &mut Io<'_, Nothing>) {}

    fn next_deadline(&self) -> Option<Time> {
        None
    }
}

/// Returns the outcome of a run of that node, and the report of its failure.
fn refused_run() -> (Outcome, Failure, FailureReport) {
    let scenario = crate::scenario::<Nothing>("s").nodes(1..=1).faults(Faults::none()).build();
    let runs = Runs { scenario: &scenario, watchdog: &Watchdog::new(Duration::from_secs(60)) };
    let case = scenario.spec().expand(Hex(1), &Expansion::default());
    let outcome = runs.run(&case).expect("the case fits");
    let failure = Failure::of(&scenario, &case.into(), &outcome).expect("it fails");
    let report = FailureReport::of(&runs, &failure, None, &ReplayCommand::Other(String::new()));
    (outcome, failure, report)
}

#[test]
fn report_gets_the_claim_of_its_run_and_no_claim_of_another_message() {
    let (_, failure, report) = refused_run();
    let claim = Claim::OfEngine(EngineClaim::Refused { node: N1, reason: "torn".into() });
    assert_eq!(report.diagnosis.claim, Some(claim));
    assert!(report.to_string().contains(&report.diagnosis.sentence()), "{report}");
    let other = Claim::OfEngine(EngineClaim::Endless { events: 9 });
    assert_eq!(failure.diagnosis().with_claim(Some(&other)).claim, None);
}

/// Reports a shortfall as the supervisors of servers do.
#[derive(Clone, Default)]
struct NeverRecovers(RunState<Option<Arc<ErrorLog>>>);

impl Liveness<Nothing> for NeverRecovers {
    fn share_state(&self, context: &mut RunContext) {
        *self.0.lock() = context.get();
    }

    fn observe(&mut self, _: &Observed<'_, Nothing>) {}

    fn met(&self) -> bool {
        false
    }

    fn missing(&self) -> String {
        let shortfall = shortfall(NodeCondition::NotBooted, None);
        self.0.lock().iter().for_each(|log| log.lock().shortfall = Some(shortfall.clone()));
        shortfall.message()
    }
}

#[test]
fn missing_recovery_gets_the_claim_of_its_supervisor_with_the_bound_of_its_property() {
    let builder = crate::scenario::<Idle<Nothing>>("s").nodes(1..=1).faults(Faults::none());
    let scenario = builder.liveness("recovery", BOUND, NeverRecovers::default()).build();
    let case = scenario.spec().expand(Hex(1), &Expansion::default());
    let (_, diagnosis) = run_diagnosed(&scenario, &case, &mut RunOptions::default()).expect("the case fits");
    let claim = Claim::NotRecovered(shortfall(NodeCondition::NotBooted, None), BOUND);
    assert_eq!(diagnosis.expect("the run has failed").claim, Some(claim));
}

#[test]
fn report_without_a_run_gets_the_claim_of_the_first_run() {
    let (_, failure, FailureReport { diagnosis: Diagnosis { claim, .. }, .. }) = refused_run();
    let scenario = crate::scenario::<Nothing>("s").build();
    let runs = Runs { scenario: &scenario, watchdog: &Watchdog::new(BOUND) };
    let mut brief = FailureReport::brief(&runs, &failure, None, &ReplayCommand::Other(String::new()));
    brief.add_first_run(scenario.spec(), &failure, &FirstRun { exit: None, claim: claim.clone() });
    assert!(claim.is_some() && brief.diagnosis.claim == claim);
}

#[test]
fn blamed_server_comes_from_the_shortfall_and_only_else_from_the_first_word() {
    let (outcome, ..) = refused_run();
    let blamed = |node, message: &str, shortfall: Option<&Shortfall>| {
        let mut outcome = outcome.clone();
        let sim::End::Failed(violation) = &mut outcome.end else { unreachable!("the run has failed") };
        (violation.signature, violation.node, violation.explanation) = ("s::recovery".into(), node, message.into());
        stored::label(&mut outcome, Causes::default(), shortfall);
        messages_to_match(outcome.violation().expect("the run has failed"), &outcome).map(|(_, node)| node)
    };
    let waits = shortfall(NodeCondition::NotBooted, Some(NodeCondition::NotBooted));
    assert_eq!(blamed(None, "any words about n3", Some(&waits)), [Some(N1), Some(N2)]);
    assert_eq!(blamed(None, "n2 has no leader", None), [Some(N2); 2]);
    assert_eq!(blamed(None, "c1 got no answer", None), [None; 2]);
    assert_eq!(blamed(Some(C1), "n2 has returned an old value", None), [None; 2]);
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
    assert_eq!(serde_json::json!(crate::triage::FailureKey::of(&diagnosis)), history["key"]);
    assert_eq!(serde_json::json!(diagnosis.suspects.proven()), history["trigger"]);
    assert!(diagnosis.incident.is_some_and(|it| it.key == 1_581_312_283 && !it.has_old_rules));
}
