//! Actors as clients with operations, on a quorum register in the style of Attiya, Bar-Noy and Dolev.

use std::collections::BTreeSet;
use std::time::Duration;

use campaign::{Builder, scenario};
use oracle::Calls;
use oracle::linearizability::model::register::Operation;
use oracle::linearizability::{Answer, Linearizability, Output, Register};
use sim::{Actor, ActorIo, Caller, Event, Faults, NoFact, NodeId, OperationId, PlainProtocol, Process, RunOptions};

use crate::planted;

const BOUND: Duration = Duration::from_secs(10);

#[derive(Clone, Copy, PartialEq)]
enum Flaw {
    None,
    NoWriteBack,
    NoSync,
    NoRetransmission,
    /// The replicas ignore requests for this time after each boot, and the clients give up.
    Deaf(Duration),
}

/// A version and a value. Values are unique, so they break ties.
type Versioned = (u64, Option<u64>);

#[derive(Clone, Copy, Debug)]
enum Message {
    Get(OperationId),
    Got(OperationId, Versioned),
    Set(OperationId, Versioned),
    Ack(OperationId),
}

#[derive(Debug)]
struct Replica(Versioned);

impl Actor for Replica {
    type Message = Message;
    type Fact = NoFact;

    fn boot(io: &mut ActorIo<'_, Self>) -> Replica {
        Replica(io.log().next_back().map_or((0, None), |record| serde_json::from_slice(record).unwrap()))
    }

    fn on_message(&mut self, from: NodeId, message: Message, io: &mut ActorIo<'_, Self>) {
        match message {
            _ if matches!(io.config(), Flaw::Deaf(time) if io.now().as_duration() < *time) => {}
            Message::Get(id) => io.send(from, Message::Got(id, self.0)),
            Message::Set(id, new) => {
                if new > self.0 {
                    self.0 = new;
                    io.append(&serde_json::to_vec(&new).unwrap());
                }
                if *io.config::<Flaw>() != Flaw::NoSync {
                    io.sync();
                }
                io.send(from, Message::Ack(id));
            }
            Message::Got(..) | Message::Ack(_) => {}
        }
    }
}

/// A call gets the newest value from a majority, and then stores that value or its own in a majority.
#[derive(Default)]
struct Client<const WRITES: bool> {
    value: Option<u64>,
    request: Option<Message>,
    newest: Versioned,
    heard: BTreeSet<NodeId>,
}

type Writer = Client<true>;
type Reader = Client<false>;

impl<const WRITES: bool> Caller for Client<WRITES> {
    type Calls = Calls<Register<u64>>;

    fn on_call(&mut self, id: OperationId, io: &mut ActorIo<'_, Self>) -> Operation<u64> {
        self.value = (WRITES && !io.is_healed() && io.draw("kind").is_multiple_of(2)).then(|| id.number());
        self.ask(Message::Get(id), io);
        self.value.map_or(Operation::Read, Operation::Write)
    }
}

impl<const WRITES: bool> Actor for Client<WRITES> {
    type Message = Message;
    type Fact = NoFact;

    fn boot(_: &mut ActorIo<'_, Self>) -> Self {
        Client::default()
    }

    fn on_timer(&mut self, io: &mut ActorIo<'_, Self>) {
        match (self.request, io.config()) {
            (None, _) | (_, Flaw::NoRetransmission) => {}
            (Some(Message::Get(id)), Flaw::Deaf(_)) => io.respond(id, Answer::Unknown),
            (Some(request), _) => self.ask(request, io),
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, io: &mut ActorIo<'_, Self>) {
        match (self.request, message) {
            (Some(Message::Get(own)), Message::Got(id, found)) if id == own => {
                self.newest = self.newest.max(found);
                if !self.has_majority(from, io) {
                    return;
                }
                match self.value {
                    Some(_) => self.ask(Message::Set(id, (self.newest.0 + 1, self.value)), io),
                    None if *io.config::<Flaw>() == Flaw::NoWriteBack => self.finish(id, io),
                    None => self.ask(Message::Set(id, self.newest), io),
                }
            }
            (Some(Message::Set(own, _)), Message::Ack(id)) if id == own && self.has_majority(from, io) => {
                self.finish(id, io)
            }
            _ => {}
        }
    }
}

impl<const WRITES: bool> Client<WRITES> {
    fn ask(&mut self, request: Message, io: &mut ActorIo<'_, Self>) {
        (self.request, self.heard) = (Some(request), BTreeSet::new());
        io.broadcast(request);
        io.set_timer(Duration::from_millis(100));
    }

    fn has_majority(&mut self, from: NodeId, io: &ActorIo<'_, Self>) -> bool {
        self.heard.insert(from) && 2 * self.heard.len() > io.nodes().len()
    }

    fn finish(&mut self, id: OperationId, io: &mut ActorIo<'_, Self>) {
        io.respond(
            id,
            Answer::Returned(if self.value.is_some() { Output::Done } else { Output::Found(self.newest.1) }),
        );
        io.cancel_timer();
        *self = Client::default();
    }
}

fn register(flaw: Flaw) -> Builder<Replica, impl Process<Protocol = PlainProtocol<Message>>, ()> {
    scenario::<Replica>("register")
        .config(flaw)
        .add_callers::<Writer>(1..=2)
        .add_callers::<Reader>(1..=2)
        .operations(1..=30)
        .safety(Duration::from_millis(200)..=Duration::from_secs(1))
        .call_checker::<Writer>("linearizability", Linearizability::default())
}

#[test]
fn correct_register_passes_and_each_kind_of_caller_has_its_own_ids() {
    let scenario = register(Flaw::None).final_calls(2, BOUND).build();
    assert_eq!(scenario.signatures(), ["register::linearizability", "register::final_calls", "register::recovery"]);
    scenario.try_check(0..50).unwrap();
    let mut writers = BTreeSet::new();
    for run in (0..10).map(|seed| scenario.run_seed(seed)) {
        let mut final_reads = 0;
        for record in &run.records {
            let Event::Invoked { id, operation } = &record.what else { continue };
            writers.extend(operation.starts_with("write").then(|| id.client.number()));
            final_reads += usize::from(record.time >= run.case.plan.heal.at_ns);
        }
        assert_eq!(final_reads, 2 * run.case.workload.clients.len());
        assert_eq!(run.outcome.counts["invoked"], run.outcome.counts["responded"]);
    }
    assert_eq!(writers, [1, 2].into());
}

#[test]
fn read_without_write_back_shrinks_to_a_few_calls_and_keeps_each_kind() {
    let failure = planted::find_and_replay(&register(Flaw::NoWriteBack).build(), "register::linearizability");
    let clients = &failure.stored.case.workload.clients;
    assert!(clients.iter().map(|client| client.count()).sum::<u32>() <= 4, "{clients:?}");
    assert!(clients[0].id.number() <= 2 && clients[clients.len() - 1].id.number() >= 3, "{clients:?}");
    planted::assert_fixed(&register(Flaw::None).build(), failure);
}

#[test]
fn call_stays_the_same_without_the_earlier_ones() {
    let scenario = register(Flaw::None).operations(20..=20).safety(BOUND..=BOUND).faults(Faults::none()).build();
    let calls_of_c1 = |omitted: &[u32]| {
        let (mut case, mut calls) = (scenario.run_seed(1).case, Vec::new());
        case.workload.clients[0].omitted = omitted.to_vec();
        let trace = &mut |record: &sim::Record| match &record.what {
            Event::Invoked { id, operation } if id.client.number() == 1 => calls.push(operation.clone()),
            _ => {}
        };
        scenario.run(&case, &mut RunOptions { trace: Some(trace), ..RunOptions::default() }).unwrap();
        calls
    };
    assert_eq!(calls_of_c1(&[0, 1, 2]), calls_of_c1(&[])[3..]);
}

#[test]
fn only_a_final_read_shows_a_write_that_is_lost_after_the_last_call() {
    let blackout = |flaw| {
        register(flaw).operations(3..=3).script(|sim| {
            sim.run(BOUND);
            sim.node_ids().iter().for_each(|id| sim.inject(format!("crash {id}")));
        })
    };
    blackout(Flaw::NoSync).build().try_check(0..20).unwrap();
    blackout(Flaw::None).final_calls(1, BOUND).build().try_check(0..20).unwrap();
    let error = blackout(Flaw::NoSync).final_calls(1, BOUND).build().try_check(0..20).unwrap_err();
    assert!(error.to_string().contains("register::linearizability"), "{error}");
}

#[test]
fn callers_make_final_calls_by_default() {
    let invoked = |builder: Builder<_, _, _>| {
        let run = builder.faults(Faults::none()).operations(0..=0).build().run_seed(1);
        run.outcome.counts["invoked"] / run.case.workload.clients.len() as u64
    };
    assert_eq!([register(Flaw::None), register(Flaw::None).final_calls(0, BOUND)].map(invoked), [3, 0]);
}

#[test]
fn call_that_never_ends_violates_recovery_unless_that_is_ignored() {
    let failure = planted::find_and_replay(&register(Flaw::NoRetransmission).build(), "register::recovery");
    assert!(failure.finding.message().contains("did not end"), "{}", failure.finding.message());
    register(Flaw::NoRetransmission).ignore_property("recovery").build().try_check(0..20).unwrap();
    register(Flaw::None).build().try_check(0..50).unwrap();
}

#[test]
fn call_that_never_ends_violates_final_calls() {
    let error = register(Flaw::NoRetransmission).final_calls(1, BOUND).build().try_check(0..50).unwrap_err();
    let report = error.to_string();
    assert!(report.contains("register::final_calls") && report.contains("got no reply to `"), "{report}");
}

#[test]
fn final_call_without_an_answer_is_repeated_until_the_bound() {
    let deaf =
        |time| register(Flaw::Deaf(time)).faults(Faults::none()).final_calls(1, BOUND).build().run_seed(1).outcome;
    let [late, never] = [BOUND / 2, 2 * BOUND].map(deaf);
    assert!(late.violation().is_none() && late.time.as_duration() > BOUND / 2, "{late:?}");
    assert!(never.violation().is_some_and(|it| it.message().starts_with("c1 got 0 of 1 answers")), "{never:?}");
}
