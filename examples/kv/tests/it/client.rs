//! The calls of simulated clients, and their meaning for the checker.

use kv::{Answer, CallId, Message, Request, Router};
use squall::hosting::{Next, Pending, Workload};
use squall::oracle::linearizability::model::map::{Action, Operation};
use squall::oracle::linearizability::{self, Map, Modelled, Output};
use squall::{Io, NoFact, NodeId, OperationId, Plain, Protocol, sample};

pub struct Kv;

impl Protocol for Kv {
    type Message = Plain<Message<NodeId>>;
    type Fact = NoFact;
    type Operation = Request;
    type Reply = Answer;
}

impl Modelled for Kv {
    type Model = Map;

    fn operation(request: &Request) -> Option<Operation> {
        Some(match request.clone() {
            Request::Get(key) => Operation { key, action: Action::Get },
            Request::Put(key, value) => Operation { key, action: Action::Put(value) },
        })
    }

    fn answer(answer: &Answer) -> Option<linearizability::Answer<Output<String>>> {
        Some(linearizability::Answer::Returned(match answer {
            Answer::Found(value) => Output::Found(value.clone()),
            Answer::Stored => Output::Done,
            Answer::TooLarge => panic!("all values are short"),
        }))
    }
}

/// Gets and puts on a few keys. `squall::hosting::Client` repeats them after a timeout, and follows redirects.
#[derive(Default)]
pub struct Calls {
    router: Option<Router<NodeId>>,
    current: Option<OperationId>,
    /// The timeouts of the current call.
    timeout_count: usize,
}

impl Workload for Calls {
    type Protocol = Kv;

    fn operation(id: OperationId, io: &Io<'_, Kv>) -> Request {
        let key = format!("k{}", sample::below(io.operation_draw(id, "key"), 3));
        // After the heal the clients only read, so that no put hides a lost one.
        let is_get = io.is_healed() || sample::below(io.operation_draw(id, "kind"), 2) == 0;
        if is_get { Request::Get(key) } else { Request::Put(key, id.to_string()) }
    }

    fn request(&mut self, id: OperationId, request: &Request) -> Plain<Message<NodeId>> {
        Plain(Message::Request(CallId { client: id.client.number().into(), number: id.ordinal }, request.clone()))
    }

    fn read(
        &mut self,
        _: NodeId,
        Plain(message): Plain<Message<NodeId>>,
        _: Pending<'_, Request>,
        _: &mut Io<'_, Kv>,
    ) -> Option<(u32, Next<Answer>)> {
        match message {
            Message::Answer(id, answer) => Some((id.number, Next::Done(answer))),
            Message::Redirect(id, leader) => Some((id.number, Next::Ask(leader))),
            Message::Raft(_) | Message::Request(..) => None,
        }
    }

    fn node(&mut self, id: OperationId, request: &Request, known: Option<NodeId>, io: &mut Io<'_, Kv>) -> NodeId {
        let is_new = self.current.replace(id) != Some(id);
        match known {
            _ if is_new => self.timeout_count = 0,
            Some(leader) => return leader,
            None => self.timeout_count += 1,
        }
        self.router.get_or_insert_with(|| Router::new(io.nodes())).node(request.key(), self.timeout_count)
    }
}
