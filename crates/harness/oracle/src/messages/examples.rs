//! Short histories, under each promise.

use std::time::Duration;

use sim::{Event, LiveEvent, NoFact, OperationId, Protocol};

use super::Delivery::{AtLeastOnce, AtMostOnce, ExactlyOnce};
use super::{Delivery, Messages, Messaging, Operation, Output, Reply};
use crate::linearizability::Answer;
use crate::story::{NoMessage, Vocabulary, accepts, number, refuses};

struct Broker;

impl Protocol for Broker {
    type Message = NoMessage;
    type Fact = NoFact;
    type Operation = Operation;
    type Reply = Reply;
}

impl Messaging for Broker {
    fn operation(operation: &Operation) -> Option<Operation> {
        Some(*operation)
    }

    fn reply(reply: &Reply) -> Reply {
        reply.clone()
    }
}

/// `c1 asks 7` sends to the key 0, and `c1 asks` receives from it. The answers are `ok`, `unknown`, `rejected` and `gets 7 8`.
impl Vocabulary for Broker {
    fn interpret(words: &[&str], id: OperationId, emit: &mut dyn FnMut(LiveEvent<'_, Broker>)) {
        let mut invoke = |operation| emit(Event::Invoked { id, operation: &operation });
        let reply = match words {
            ["asks"] => return invoke(Operation::Receive { key: 0 }),
            ["asks", "elsewhere"] => return invoke(Operation::Receive { key: 1 }),
            ["asks", message] => return invoke(Operation::Send { key: 0, message: number(message) }),
            ["ok"] => Answer::Returned(Output::Sent),
            ["unknown"] => Answer::Unknown,
            ["rejected"] => Answer::Rejected,
            _ => Answer::Returned(Output::Received(words[1..].iter().map(|word| number(word)).collect())),
        };
        emit(Event::Responded { id, reply: &reply });
    }
}

const TWO: &str = "c1 asks 7, c1 ok, c1 asks 8, c1 ok";

#[track_caller]
fn judge(history: &str, is_forbidden: fn(Delivery, bool) -> bool, explanation: &str) {
    let history = history.replace("TWO", TWO).replace(", ", "\n");
    for delivery in [AtLeastOnce, AtMostOnce, ExactlyOnce] {
        for (is_ordered, checker) in [(false, Messages::new(delivery)), (true, Messages::new(delivery).ordered())] {
            if is_forbidden(delivery, is_ordered) {
                refuses::<Broker>(checker, &history, explanation);
            } else {
                accepts::<Broker>(checker, &history);
            }
        }
    }
}

#[test]
fn only_at_most_once_may_lose() {
    let lost = "message 7 was acknowledged to c1 at 0.002s and is lost: c2 found key 0 empty after the heal";
    judge(
        "TWO, c3 asks, c3 crashes, healed n1, c2 asks, c2 gets 8, c2 asks, c2 gets",
        |delivery, _| delivery != AtMostOnce,
        lost,
    );
}

#[test]
fn only_at_least_once_may_repeat() {
    judge(
        "TWO, c2 asks, c2 gets 7 8, c3 asks, c3 gets 7",
        |delivery, _| delivery != AtLeastOnce,
        "c3 received message 7 from key 0 again, after c2 at 0.006s",
    );
}

#[test]
fn only_a_promise_without_an_order_may_reorder() {
    let late = "c2 received message 7 from key 0 after 8, but it was acknowledged at 0.002s, before that one was sent";
    judge("TWO, c2 asks, c2 gets 8 7", |_, is_ordered| is_ordered, late);
    judge("TWO, c3 asks, c3 gets 8, c2 asks, c2 gets 7", |_, is_ordered| is_ordered, late);
}

#[test]
fn no_promise_may_invent() {
    for (history, explanation) in [
        ("TWO, c2 asks, c2 gets 9", "c2 received message 9 from key 0, but nobody sent it there"),
        ("TWO, c2 asks elsewhere, c2 gets 7", "c2 received message 7 from key 1, but nobody sent it there"),
        ("c1 asks 7, c1 rejected, c2 asks, c2 gets 7", "c2 received message 7 from key 0, but its send was rejected"),
        ("c1 asks 7, c2 asks, c2 gets 7, c1 rejected", "message 7 was rejected, but c2 had received it"),
    ] {
        judge(history, |_, _| true, explanation);
    }
}

#[test]
fn overlapping_and_unanswered_operations_prove_nothing() {
    for history in [
        "c1 asks 7, c3 asks 8, c1 c3 ok, c2 asks, c2 gets 8 7",
        "TWO, c2 c3 asks, c3 gets 8, c2 gets 7",
        "c1 asks 7, c1 unknown, c1 asks 8, c1 ok, c2 asks, c2 gets 8 7",
        "c1 asks 7, c1 unknown, healed n1, c2 asks, c2 gets",
        "c1 asks 7, c2 asks, c2 gets 7, c1 ok, healed n1, c2 asks, c2 gets",
        "TWO, c2 asks, healed n1, c2 gets",
        "healed n1, c2 asks, TWO, c2 gets",
        "TWO, healed n1, c2 c3 asks, c2 gets, c3 gets 7 8",
    ] {
        judge(history, |_, _| false, "");
    }
}

#[test]
fn key_may_appear_empty_until_the_redelivery_is_due() {
    refuses::<Broker>(
        Messages::new(AtLeastOnce).redelivers_within(Duration::from_millis(3)),
        &format!("{TWO}, healed n1, c2 asks, c2 gets, c2 asks, c2 gets").replace(", ", "\n"),
        "message 7 was acknowledged to c1 at 0.002s and is lost, with 1 more: c2 found key 0 empty after the heal",
    );
}
