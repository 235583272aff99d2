//! CASPaxos: one register without a log. Each node is an acceptor and a proposer.

use std::collections::{BTreeMap, BTreeSet};

use adapters::Generator;
use campaign::{Builder, scenario};
use effort::effort;
use oracle::Calls;
use oracle::linearizability::model::register::Operation;
use oracle::linearizability::{Answer, Linearizability, Output, Register};
use sim::{
    Actor, ActorIo, Caller, FaultKind, Faults, Item, NoFact, NodeId, OperationId, PlainProtocol, Process, RunOptions,
};

use super::{MS, SECOND, decode, encode, first_violation, with_held_messages};

#[derive(Clone, Copy, PartialEq)]
enum Flaw {
    None,
    UnsyncedPromise,
    AcceptIsNoPromise,
}

/// Ten times a counter, plus the index of the proposer.
type Ballot = u64;
type Value = Option<u64>;

#[derive(Clone, Debug)]
enum Message {
    Request(OperationId, Operation<u64>),
    Reply(OperationId, Answer<Output<u64>>),
    Prepare(Ballot),
    Promise(Ballot, (Ballot, Value)),
    Accept(Ballot, Value),
    Accepted(Ballot),
    Conflict { ballot: Ballot, promised: Ballot },
}

#[derive(Debug)]
enum Phase {
    Prepare(BTreeMap<NodeId, (Ballot, Value)>),
    Accept(BTreeSet<NodeId>, Output<u64>),
}

#[derive(Debug)]
struct Round {
    id: OperationId,
    operation: Operation<u64>,
    phase: Phase,
}

#[derive(Debug, Default)]
struct Node {
    promised: Ballot,
    accepted: (Ballot, Value),
    highest: Ballot,
    seen: BTreeSet<u64>,
    rounds: BTreeMap<Ballot, Round>,
}

const PROMISED: u64 = 0;
const ACCEPTED: u64 = 1;
const PROPOSED: u64 = 2;

fn to_all(message: Message, io: &mut ActorIo<'_, Node>) {
    io.send(io.id(), message.clone());
    io.broadcast(message);
}

impl Node {
    fn finish(&mut self, ballot: Ballot, answer: Answer<Output<u64>>, io: &mut ActorIo<'_, Self>) {
        let Round { id, .. } = self.rounds.remove(&ballot).unwrap();
        io.send(id.client, Message::Reply(id, answer));
    }
}

impl Actor for Node {
    type Message = Message;
    type Fact = NoFact;

    fn boot(io: &mut ActorIo<'_, Self>) -> Node {
        let mut node = Node::default();
        for record in io.log() {
            match decode(record)[..] {
                [PROMISED, ballot] => node.promised = ballot,
                [ACCEPTED, ballot, ref value @ ..] => {
                    (node.promised, node.accepted) = (ballot, (ballot, value.first().copied()))
                }
                [PROPOSED, ballot, call] => {
                    node.highest = ballot;
                    node.seen.insert(call);
                }
                _ => unreachable!(),
            }
        }
        node
    }

    fn on_message(&mut self, from: NodeId, message: Message, io: &mut ActorIo<'_, Self>) {
        let majority = io.nodes().len() / 2 + 1;
        match message {
            Message::Request(id, operation) if self.seen.insert(id.number()) => {
                let ballot = (self.highest.max(self.promised) / 10 + 1) * 10 + io.index() as u64;
                self.highest = ballot;
                io.append(&encode(&[PROPOSED, ballot, id.number()]));
                io.sync();
                self.rounds.insert(ballot, Round { id, operation, phase: Phase::Prepare(BTreeMap::new()) });
                to_all(Message::Prepare(ballot), io);
            }
            Message::Prepare(ballot) | Message::Accept(ballot, _) if ballot < self.promised => {
                io.send(from, Message::Conflict { ballot, promised: self.promised });
            }
            Message::Prepare(ballot) => {
                self.promised = ballot;
                io.append(&encode(&[PROMISED, ballot]));
                if *io.config::<Flaw>() != Flaw::UnsyncedPromise {
                    io.sync();
                }
                io.send(from, Message::Promise(ballot, self.accepted));
            }
            Message::Accept(ballot, value) => {
                self.accepted = (ballot, value);
                if *io.config::<Flaw>() != Flaw::AcceptIsNoPromise {
                    self.promised = ballot;
                }
                io.append(&encode(&[&[ACCEPTED, ballot], value.as_slice()].concat()));
                io.sync();
                io.send(from, Message::Accepted(ballot));
            }
            Message::Promise(ballot, accepted) => {
                let Some(round) = self.rounds.get_mut(&ballot) else { return };
                let Phase::Prepare(promises) = &mut round.phase else { return };
                promises.insert(from, accepted);
                if promises.len() < majority {
                    return;
                }
                let old = promises.values().max().unwrap().1;
                let (new, output) = match round.operation {
                    Operation::Read => (old, Output::Found(old)),
                    Operation::Write(value) => (Some(value), Output::Done),
                    Operation::Swap { from, to } if old == Some(from) => (Some(to), Output::Held(true)),
                    Operation::Swap { .. } => (old, Output::Held(false)),
                };
                round.phase = Phase::Accept(BTreeSet::new(), output);
                to_all(Message::Accept(ballot, new), io);
            }
            Message::Accepted(ballot) => {
                let Some(Round { phase: Phase::Accept(acks, output), .. }) = self.rounds.get_mut(&ballot) else {
                    return;
                };
                acks.insert(from);
                if acks.len() >= majority {
                    let answer = Answer::Returned(output.clone());
                    self.finish(ballot, answer, io);
                }
            }
            Message::Conflict { ballot, promised } => {
                self.highest = self.highest.max(promised);
                // In the second phase, a majority may still accept.
                if let Some(Round { phase: Phase::Prepare(_), .. }) = self.rounds.get(&ballot) {
                    self.finish(ballot, Answer::Rejected, io);
                }
            }
            Message::Request(..) | Message::Reply(..) => {}
        }
    }
}

struct Client(Option<OperationId>);

impl Actor for Client {
    type Message = Message;
    type Fact = NoFact;

    fn boot(_: &mut ActorIo<'_, Self>) -> Client {
        Client(None)
    }

    fn on_message(&mut self, _: NodeId, message: Message, io: &mut ActorIo<'_, Self>) {
        if let Message::Reply(id, answer) = message {
            io.respond(id, answer);
        }
    }

    fn on_timer(&mut self, io: &mut ActorIo<'_, Self>) {
        io.respond(self.0.unwrap(), Answer::Unknown);
    }
}

impl Caller for Client {
    type Calls = Calls<Register<u64>>;

    fn on_call(&mut self, id: OperationId, io: &mut ActorIo<'_, Self>) -> Operation<u64> {
        let operation = Register::<u64>::operation(id, io.as_ref());
        let draw = io.draw("node") as usize;
        let node = io.nodes()[draw % io.nodes().len()];
        io.send(node, Message::Request(id, operation.clone()));
        io.set_timer(500 * MS);
        self.0 = Some(id);
        operation
    }
}

fn register(flaw: Flaw) -> Builder<Node, impl Process<Protocol = PlainProtocol<Message>>, ()> {
    scenario::<Node>("caspaxos")
        .config(flaw)
        .add_callers::<Client>(2..=4)
        .call_checker::<Client>("linearizability", Linearizability::default())
        .final_calls(1, 10 * SECOND)
}

#[test]
fn held_messages_find_both_broken_promises_and_blame_no_correct_acceptor() {
    for flaw in [Flaw::UnsyncedPromise, Flaw::AcceptIsNoPromise] {
        assert_eq!(first_violation(&register(flaw).build(), 2_000).as_deref(), Some("caspaxos::linearizability"));
    }
    assert_eq!(first_violation(&register(Flaw::None).build(), effort(50, 2_000)), None);
}

#[test]
fn variants_stay_within_the_faults_and_bounds_of_their_scenario() {
    use FaultKind::{Crash, Delay, Reordering, Stop};
    for kinds in [&[Reordering][..], &[Delay], &[Reordering, Stop], &[Delay, Crash]] {
        let faults = kinds.iter().copied().fold(Faults::none(), Faults::with);
        let bounded = register(Flaw::None).faults(faults).latency(7 * MS..=9 * MS).operations(2..=5).nodes(4..=5);
        let scenario = bounded.safety(2 * SECOND..=3 * SECOND).build();
        for case in (0..20).map(|seed| with_held_messages(&scenario, seed)) {
            let network = &case.network;
            assert!(case.fault_kinds().iter().all(|kind| kinds.contains(kind)), "{kinds:?}: {case:?}");
            assert!(network.reordering_ppm + network.delay_ppm > 0 && network.reordering_hold_ns <= 100_000_000);
            assert!(network.latency_min_ns >= 7_000_000 && network.latency_max_ns <= 9_000_000);
            assert!(case.nodes.len() >= 4 && case.workload.clients.iter().all(|client| client.operations <= 5));
            assert!((2 * SECOND..=3 * SECOND).contains(&case.plan.heal.at_ns.as_duration()));
        }
    }
}

#[test]
fn trigger_for_unsynced_data_fires_only_on_a_node_that_sends_before_its_sync() {
    let item = Item::parse("1µs after the 1st send with unsynced data of n1 crash n1 for 1ms").expect("a plan item");
    let fires = |flaw| {
        let scenario = register(flaw).build();
        let mut case = with_held_messages(&scenario, 1);
        case.plan.items = vec![item.clone()];
        let outcome = scenario.run(&case, &mut RunOptions::default()).expect("the case fits");
        outcome.faults.get(&FaultKind::Crash).is_some_and(|count| count.fired > 0)
    };
    assert_eq!([Flaw::None, Flaw::UnsyncedPromise].map(fires), [false, true]);
}
