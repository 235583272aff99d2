//! Callers with each ready workload and its checker. All five kinds share one server, so the engine is compiled once.

use std::collections::BTreeMap;
use std::marker::PhantomData;
use std::time::Duration;

use adapters::Generator;
use campaign::{Scenario, scenario};
use oracle::bank::{self, Balanced, Bank};
use oracle::isolation::{Isolation, Level, Transaction};
use oracle::linearizability::model::{Model, map};
use oracle::linearizability::{Answer, Linearizability, Map, Output};
use oracle::messages::{self, Delivery, Messages};
use oracle::replicated::{self, Replicas, element};
use oracle::{Calls, Draw};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sim::{Actor, ActorIo, AllReturn, CallReply, Caller, Io, NoFact, NodeId, OperationId, PlainProtocol, Protocol};

const BANK: Bank = Bank::new(3, 10);
const SERVER: NodeId = NodeId::node(1);
const PROPERTIES: [&str; 5] = ["map", "isolation", "bank", "messages", "replicas"];

/// The property whose data a restart loses.
struct Forgets(Option<&'static str>);

#[derive(Clone, Debug, Serialize, Deserialize)]
enum Request {
    Map(map::Operation),
    Lists(Transaction),
    Bank(bank::Operation),
    Queues(messages::Operation),
    Elements(replicated::Operation),
}

#[derive(Clone, Debug)]
enum Message {
    Request(OperationId, Request),
    Reply(OperationId, Value),
}

#[derive(Default)]
struct Server {
    map: BTreeMap<String, Map>,
    lists: BTreeMap<u64, Vec<u64>>,
    balances: Vec<i64>,
    queues: BTreeMap<u32, Vec<u64>>,
    elements: Vec<u64>,
    /// A repeated request gets its first output again.
    outputs: BTreeMap<u64, Value>,
}

impl Actor for Server {
    type Message = Message;
    type Fact = NoFact;

    fn boot(io: &mut ActorIo<'_, Self>) -> Server {
        let mut server = Server { balances: BANK.initial(), ..Server::default() };
        for (call, request) in io.log().map(|record| serde_json::from_slice(record).unwrap()) {
            server.apply(call, request);
        }
        match io.config::<Forgets>().0 {
            Some("map") => server.map.clear(),
            Some("isolation") => server.lists.clear(),
            // The loss of whole transfers would keep the total.
            Some("bank") => server.balances[0] = BANK.initial()[0],
            Some("messages") => server.queues.clear(),
            Some("replicas") => server.elements.clear(),
            _ => {}
        }
        server
    }

    fn on_message(&mut self, from: NodeId, message: Message, io: &mut ActorIo<'_, Self>) {
        let Message::Request(id, request) = message else { return };
        if !self.outputs.contains_key(&id.number()) {
            io.append(&serde_json::to_vec(&(id.number(), &request)).unwrap());
            self.apply(id.number(), request);
        }
        io.sync();
        io.send(from, Message::Reply(id, self.outputs[&id.number()].clone()));
    }
}

impl Server {
    fn apply(&mut self, call: u64, request: Request) {
        let output = match request {
            Request::Map(operation) => json!(self.map.entry(operation.key.clone()).or_default().apply(&operation)),
            Request::Lists(transaction) => json!(transaction.apply(&mut self.lists)),
            Request::Bank(bank::Operation::Transfer { from, to, amount }) => {
                let is_covered = self.balances[from as usize] >= amount;
                if is_covered {
                    self.balances[from as usize] -= amount;
                    self.balances[to as usize] += amount;
                }
                json!(Output::<()>::Held(is_covered))
            }
            Request::Bank(bank::Operation::Read) => json!(Output::Found(Some(&self.balances))),
            Request::Queues(messages::Operation::Send { key, message }) => {
                self.queues.entry(key).or_default().push(message);
                json!(messages::Output::Sent)
            }
            Request::Queues(messages::Operation::Receive { key }) => {
                json!(messages::Output::Received(self.queues.remove(&key).unwrap_or_default()))
            }
            Request::Elements(replicated::Operation::Add(element)) => {
                self.elements.push(element);
                json!(replicated::Output::Added)
            }
            Request::Elements(replicated::Operation::Read(_)) => {
                json!(replicated::Output::Elements(self.elements.clone()))
            }
            unknown => unreachable!("no workload draws {unknown:?}"),
        };
        self.outputs.insert(call, output);
    }
}

type ClientIo<'a> = Io<'a, PlainProtocol<Message>>;

trait Workload: Protocol<Operation: Sync, Reply: CallReply + DeserializeOwned> {
    const REQUEST: fn(Self::Operation) -> Request;

    fn draw(id: OperationId, io: &ClientIo<'_>) -> Self::Operation;
}

impl Workload for Calls<Map> {
    const REQUEST: fn(Self::Operation) -> Request = Request::Map;

    fn draw(id: OperationId, io: &ClientIo<'_>) -> Self::Operation {
        Map::operation(id, io)
    }
}

impl Workload for Calls<Isolation> {
    const REQUEST: fn(Self::Operation) -> Request = Request::Lists;

    fn draw(id: OperationId, io: &ClientIo<'_>) -> Self::Operation {
        Transaction::list_append(Draw::of(id, io))
    }
}

impl Workload for Calls<Bank> {
    const REQUEST: fn(Self::Operation) -> Request = Request::Bank;

    fn draw(id: OperationId, io: &ClientIo<'_>) -> Self::Operation {
        BANK.operation(Draw::of(id, io))
    }
}

impl Workload for Calls<Messages> {
    const REQUEST: fn(Self::Operation) -> Request = Request::Queues;

    fn draw(id: OperationId, io: &ClientIo<'_>) -> Self::Operation {
        messages::Operation::drawn(Draw::of(id, io))
    }
}

impl Workload for Calls<Replicas> {
    const REQUEST: fn(Self::Operation) -> Request = Request::Elements;

    fn draw(id: OperationId, io: &ClientIo<'_>) -> Self::Operation {
        use replicated::Operation::{Add, Read};
        if io.is_healed() { Read(SERVER) } else { Add(element(Draw::of(id, io))) }
    }
}

/// Retransmits its request until the reply arrives.
struct Client<W>(Option<(OperationId, Request)>, PhantomData<W>);

impl<W: Workload> Caller for Client<W> {
    type Calls = W;

    fn on_call(&mut self, id: OperationId, io: &mut ActorIo<'_, Self>) -> W::Operation {
        let operation = W::draw(id, io.as_ref());
        self.0 = Some((id, W::REQUEST(operation.clone())));
        self.on_timer(io);
        operation
    }
}

impl<W: Workload> Actor for Client<W> {
    type Message = Message;
    type Fact = NoFact;

    fn boot(_: &mut ActorIo<'_, Self>) -> Self {
        Client(None, PhantomData)
    }

    fn on_timer(&mut self, io: &mut ActorIo<'_, Self>) {
        if let Some((id, request)) = self.0.clone() {
            io.send(SERVER, Message::Request(id, request));
            io.set_timer(Duration::from_millis(200));
        }
    }

    fn on_message(&mut self, _: NodeId, message: Message, io: &mut ActorIo<'_, Self>) {
        let Message::Reply(id, output) = message else { return };
        self.0.take_if(|(open, _)| *open == id);
        io.respond(id, serde_json::from_value(json!(Answer::Returned(output))).unwrap());
    }
}

fn server(forgets: Forgets) -> Scenario {
    scenario::<Server>("server")
        .nodes(1..=1)
        .survival(AllReturn)
        .config(forgets)
        .add_callers::<Client<Calls<Map>>>(1..=2)
        .add_callers::<Client<Calls<Isolation>>>(1..=2)
        .add_callers::<Client<Calls<Bank>>>(1..=2)
        .add_callers::<Client<Calls<Messages>>>(1..=2)
        .add_callers::<Client<Calls<Replicas>>>(1..=2)
        .call_checker::<Client<Calls<Map>>>("map", Linearizability::default())
        .call_checker::<Client<Calls<Isolation>>>("isolation", Isolation::new(Level::StrictSerializable))
        .call_checker::<Client<Calls<Bank>>>("bank", Balanced::new(BANK))
        .call_checker::<Client<Calls<Messages>>>("messages", Messages::new(Delivery::ExactlyOnce).ordered())
        .call_checker::<Client<Calls<Replicas>>>("replicas", Replicas::converge_within(Duration::ZERO))
        .operations(1..=10)
        .safety(Duration::from_millis(200)..=Duration::from_secs(1))
        // Only an empty batch shows a lost message, so each key needs a second receive.
        .final_calls(2 * messages::KEYS, Duration::from_secs(10))
        .build()
}

#[test]
fn correct_server_passes_each_checker() {
    server(Forgets(None)).try_check(0..50).unwrap();
}

#[test]
fn each_checker_finds_the_loss_of_its_own_data() {
    for property in PROPERTIES {
        let error = server(Forgets(Some(property))).try_check(0..50).expect_err(property);
        assert_eq!(error.failure().expect("a violation").finding.signature, format!("server::{property}"), "{error}");
    }
}
