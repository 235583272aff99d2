//! The way of a claim from its run to its report.

use std::sync::Arc;
use std::time::Duration;

use sim::{
    EngineClaim, Expansion, Faults, Hex, Idle, Io, Liveness, NoFact, NodeId, Observed, Outcome, Payload, Process,
    Protocol, Refusal, RunContext, RunOptions, RunState, Time,
};

use super::{FailureReport, ReplayCommand};
use crate::diagnosis::{
    Causes, Claim, Diagnosis, NodeCondition, RecoveryGap, Shortfall, UnrecoveredNode, messages_to_match, stored,
};
use crate::environment::Watchdog;
use crate::run::errors::ErrorLog;
use crate::run::failure::FirstRun;
use crate::run::{Failure, Runs, run_diagnosed};

const N1: NodeId = NodeId::node(1);
const N2: NodeId = NodeId::node(2);
const C1: NodeId = NodeId::client(1);
const BOUND: Duration = Duration::from_secs(60);

fn shortfall(condition: NodeCondition, waiting: Option<NodeCondition>) -> Shortfall {
    let waiting = waiting.map(|condition| UnrecoveredNode { node: N2, condition });
    Shortfall { failed: UnrecoveredNode { node: N1, condition }, waiting, gap: RecoveryGap::Uptime, last_exit: None }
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
