//! Short histories. Each line takes a millisecond, and the replicas have four to converge.

use std::collections::BTreeMap;
use std::time::Duration;

use sim::{Checker, Event, LiveEvent, NoFact, OperationId, Protocol, UNREAD};

use super::{Operation, Output, Replicas, Replicating, Reply};
use crate::linearizability::Answer;
use crate::story::{self, NoMessage, Vocabulary, name, number};

struct Store;

impl Protocol for Store {
    type Message = NoMessage;
    type Fact = NoFact;
    type Operation = Operation;
    type Reply = Reply;
}

impl Replicating for Store {
    fn operation(operation: &Operation) -> Option<Operation> {
        Some(*operation)
    }

    fn reply(reply: &Reply) -> Reply {
        reply.clone()
    }
}

/// `c1 asks 7` adds, and `c1 asks at n2` reads. The answers are `ok`, `unknown`, `rejected` and `gets 7 8`.
impl Vocabulary for Store {
    fn interpret(words: &[&str], id: OperationId, emit: &mut dyn FnMut(LiveEvent<'_, Store>)) {
        let mut invoke = |operation| emit(Event::Invoked { id, operation: &operation });
        let reply = match words {
            ["waits"] => return,
            ["asks", "at", replica] => return invoke(Operation::Read(name(replica))),
            ["asks", element] => return invoke(Operation::Add(number(element))),
            ["ok"] => Answer::Returned(Output::Added),
            ["unknown"] => Answer::Unknown,
            ["rejected"] => Answer::Rejected,
            _ => Answer::Returned(Output::Elements(words[1..].iter().map(|word| number(word)).collect())),
        };
        emit(Event::Responded { id, reply: &reply });
    }
}

fn checker() -> Replicas {
    Replicas::converge_within(Duration::from_millis(4))
}

/// `n1 has 7` is a whole read, and `WAIT` lets the time to converge pass.
fn lines(history: &str) -> String {
    let history = history.replace("WAIT", &["c1 waits"; 4].join(", "));
    let line = |line: &str| match line.split_once(" has") {
        Some((replica, elements)) => format!("c2 asks at {replica}\nc2 gets{elements}\n"),
        None => format!("{line}\n"),
    };
    history.split(", ").map(line).collect()
}

#[track_caller]
fn refuses(history: &str, explanation: &str) {
    story::refuses::<Store>(checker(), &lines(history), explanation);
}

#[test]
fn loss_names_the_write_its_acknowledgement_and_the_replicas() {
    refuses(
        "c1 asks 7, c1 ok, healed n1 n2 n3, n1 has, n2 has 7, n3 has",
        "write 7 was acknowledged to c1 at 0.002s, but 5ms after the heal it is missing on n1, n3 and present on n2",
    );
    refuses(
        "c1 asks 8, c1 ok, c1 asks 7, c1 ok, healed n1, WAIT, n1 has",
        "write 8 was acknowledged to c1 at 0.002s, but 5ms after the heal it is missing on each replica that has answered (n1); \
         n1 lacks 1 more",
    );
    refuses(
        "healed n1 n2, WAIT, c1 asks 7, c1 ok, n1 has 7, n2 has",
        "write 7 was acknowledged to c1 at 0.007s, but 9ms after the heal it is missing on n2 and present on n1",
    );
}

#[test]
fn evidence_has_the_first_crash_of_each_node_after_the_write_began() {
    let history = "n2 crashes, c1 asks 7, n1 crashes, c1 ok, c2 crashes, n1 n2 crashes, healed n1, WAIT, n1 has";
    let flaw = story::run::<Store>(&mut checker(), &lines(history)).expect_err("the write is lost");
    let witnesses = Vec::from_iter(flaw.witnesses.iter().map(|it| format!("{} in {}", it.node, it.event)));
    assert_eq!(witnesses, ["c1 in 2", "c1 in 4", "n1 in 3", "n2 in 6", "c2 in 13"]);
}

#[test]
fn replicas_must_agree_about_a_write_without_an_answer() {
    refuses(
        "c1 asks 7, c1 unknown, healed n1 n2, WAIT, n1 has 7, n2 has, n1 has 7",
        "write 7 of c1 at 0.001s has an unknown result, but 7ms after the heal it is missing on n2 and present on n1",
    );
}

#[test]
fn no_replica_ever_has_a_rejected_or_invented_write() {
    refuses("n1 has 9", "n1 has the element 9, which no client has written");
    refuses("c1 asks 7, c1 rejected, n1 has 7", "write 7 was rejected to c1 at 0.002s, but n1 has it");
    refuses("c1 asks 7, n1 has 7, c1 rejected", "write 7 was rejected to c1, but n1 had it");
}

#[test]
fn lag_outsiders_and_writes_that_land_or_vanish_late_prove_nothing() {
    for history in [
        "c1 asks 7, c1 ok, WAIT, n1 has, healed n1, n1 has, WAIT, n1 has 7 7",
        "c1 asks 7, c1 ok, healed n1, WAIT, n1 has 7, n2 has",
        "c1 asks 7, c1 ok, healed n1, c2 asks at n1, WAIT, c2 gets",
        "healed n1, WAIT, c2 asks at n1, c1 asks 7, c1 ok, WAIT, c2 gets",
        "c1 asks 7, c1 unknown, healed n1 n2, WAIT, n1 has, n2 has 7, n1 has 7, n2 has 7",
        "c1 asks 7, c1 unknown, healed n1 n2, WAIT, n1 has 7, n2 has, n1 has",
        "c1 asks 7, c1 unknown, healed n1 n2, WAIT, n1 has 7, c3 asks at n1, n2 has, c3 gets 7",
    ] {
        story::accepts::<Store>(checker(), &lines(history));
    }
}

#[test]
fn reads_are_awaited_until_the_replicas_agree_and_have_all_writes() {
    for (reads, awaited, is_unread) in [
        ("c1 waits", [true, true], true),
        ("n1 has 7", [false, true], false),
        ("n1 has, n2 has", [true, true], true),
        ("n1 has 7 8, n2 has 7", [true, true], true),
        ("n1 has 7 8, n2 has 8 7", [false, false], false),
        ("n1 has 7 8, n2 has 7 8, c1 ok", [false, false], false),
        ("n1 has 7, n2 has 7, c1 ok", [true, true], true),
    ] {
        let (mut checker, mut counts) = (checker(), BTreeMap::new());
        let history = lines(&format!("c1 asks 7, c1 ok, c1 asks 8, healed n1 n2, {reads}"));
        story::run::<Store>(&mut checker, &history).expect("nothing is due");
        assert_eq!(["n1", "n2"].map(|replica| checker.awaits(name(replica))), awaited, "{reads}");
        assert!(!checker.awaits(name("n3")));
        Checker::<Store>::add_counts(&checker, &mut counts);
        assert_eq!(counts.contains_key(UNREAD), is_unread, "{reads}");
    }
}
