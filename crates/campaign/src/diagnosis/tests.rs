use std::time::Duration;

use sim::{EngineClaim, NodeId};

use super::words::hash_of_claim;
use super::*;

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
    use EngineClaim::{Endless, Hung, Livelock, MessageStorm, NotReady, Panicked, Refused, Stopped, Unserved};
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
        (Hung { client: C1, bound: BOUND }, "c1 did not end, and got no further answer within 60s of the heal"),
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
fn incident_of_a_suite_keeps_its_earlier_message() {
    let hidden = |seen: &str| format!("c1 failed the suite although {seen}, so the service has hidden a fault: \"0\"");
    let wrong = |seen: &str, retry: &str| {
        format!("c1 failed the suite with a wrong result after {seen}; the code went on without an error{retry}: \"2\"")
    };
    let lost = wrong("`INCR a` had lost its connection", ", and may have repeated that request");
    for (today, released) in [
        (hidden("`GET /a` got 404, and no response reported an outage"), hidden("each request got its usual status")),
        (wrong("`INCR a` of an earlier test had got an error", ""), lost.clone()),
        (lost.clone(), lost),
    ] {
        assert_eq!(earlier_message(&today), released);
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
