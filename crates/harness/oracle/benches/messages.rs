//! Measures how the time of the checker `Messages` grows with the number of messages: `cargo bench -p squall-oracle`.

#![expect(clippy::disallowed_methods, reason = "a benchmark measures real time")]

use std::time::{Duration, Instant};

use oracle::Draw;
use oracle::linearizability::Answer;
use oracle::messages::{Delivery, KEYS, Messages, Messaging, Operation, Output, Reply};
use sim::{Checker, Event, Judgement, NoFact, NodeId, Observed, OperationId, Payload, Protocol, Time, mix};

const CLIENTS: u32 = 10;
const ROUNDS: usize = 11;

#[derive(Clone, Debug, Hash)]
struct Broker;

impl Payload for Broker {}

impl Protocol for Broker {
    type Message = Broker;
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

type History = Vec<(OperationId, Operation, Reply)>;

/// Returns the ready workload with the answers of a correct broker.
fn history(messages: u32) -> History {
    let (mut queues, mut history, mut sent) = (vec![Vec::new(); KEYS as usize], History::new(), 0);
    while sent < messages {
        let position = history.len() as u32;
        let id = OperationId { client: NodeId::client((position % CLIENTS + 1) as u16), ordinal: position / CLIENTS };
        let operation = Operation::drawn(Draw::new(id, mix(1, position.into())));
        let output = match operation {
            Operation::Send { key, message } => {
                queues[key as usize].push(message);
                sent += 1;
                Output::Sent
            }
            Operation::Receive { key } => Output::Received(std::mem::take(&mut queues[key as usize])),
            _ => unreachable!("the workload only sends and receives"),
        };
        history.push((id, operation, Answer::Returned(output)));
    }
    history
}

fn check(history: &History) -> Duration {
    let (mut checker, start) = (Messages::new(Delivery::ExactlyOnce).ordered(), Instant::now());
    for (number, &(id, ref operation, ref reply)) in (0..).zip(history) {
        for event in [Event::Invoked { id, operation }, Event::Responded { id, reply }] {
            let judgement =
                checker.observe(&Observed::<Broker>::new(Time::from_nanos(number), number, id.client, 1, &event));
            assert!(!matches!(judgement, Judgement::Violated(_)), "the broker is correct");
        }
    }
    start.elapsed()
}

fn main() {
    let histories = [100_000, 1_000_000].map(history);
    let percent = |[short, long]: &[Duration; 2]| 100 * long.as_nanos() / short.as_nanos();
    let mut rounds = [(); ROUNDS].map(|()| histories.each_ref().map(check));
    rounds.sort_by_key(percent);
    let median @ [short, long] = &rounds[ROUNDS / 2];
    println!("100,000 messages take {short:.1?}, and a million {long:.1?}: {} % of that", percent(median));
}
