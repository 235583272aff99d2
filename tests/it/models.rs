//! The workload of each model, on a server that executes the model itself.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::hash::Hash;
use std::marker::PhantomData;

use adapters::{Client, Generator, Next, Pending, Workload};
use effort::effort;
use oracle::linearizability::{
    Answer, Counter, FinalAnswers, Linearizability, Lock, Map, Model, Modelled, Queue, Register, Set,
};
use sim::{
    AllReturn, End, Expansion, FaultKind, Faults, Hex, Io, Knob, LivenessProperty, NoFact, NodeId, OperationId,
    Payload, Process, Property, Protocol, Refusal, RunOptions, Spec, System, Time,
};

/// A protocol whose operations and outputs are those of a model.
struct Direct<M>(PhantomData<M>);

impl<M: Generator> Protocol for Direct<M> {
    type Message = MessageOf<M>;
    type Fact = NoFact;
    type Operation = M::Operation;
    type Reply = Answer<M::Output>;
}

impl<M: Generator> Modelled for Direct<M> {
    type Model = M;

    fn operation(operation: &M::Operation) -> Option<M::Operation> {
        Some(operation.clone())
    }

    fn answer(reply: &Answer<M::Output>) -> Option<Answer<M::Output>> {
        Some(reply.clone())
    }
}

/// Each with the ordinal of the operation.
#[derive(Clone, Debug, Hash)]
enum Message<O, R> {
    Ask(u32, O),
    Answer(u32, R),
}

impl<O, R> Payload for Message<O, R>
where
    O: Clone + Debug + Hash + Send + 'static,
    R: Clone + Debug + Hash + Send + 'static,
{
}

type MessageOf<M> = Message<<M as Model>::Operation, <M as Model>::Output>;

/// The only node. It stores nothing, and never crashes.
struct Server<M: Generator> {
    objects: BTreeMap<M::Key, M>,
    answered: BTreeMap<NodeId, (u32, M::Output)>,
    executed: u64,
}

impl<M: Generator> Process for Server<M> {
    type Protocol = Direct<M>;

    fn boot(_: &mut Io<'_, Direct<M>>) -> Result<Server<M>, Refusal> {
        Ok(Server { objects: BTreeMap::new(), answered: BTreeMap::new(), executed: 0 })
    }

    fn on_message(&mut self, client: NodeId, message: MessageOf<M>, io: &mut Io<'_, Direct<M>>) {
        let Message::Ask(ordinal, operation) = message else { return };
        let output = match self.answered.get(&client) {
            Some((last, output)) if ordinal <= *last => output.clone(),
            _ => {
                let output = self.execute(&operation, io.knob("forgets") > 0);
                self.answered.insert(client, (ordinal, output.clone()));
                output
            }
        };
        io.send(client, Message::Answer(ordinal, output));
    }

    fn on_deadline(&mut self, _: &mut Io<'_, Direct<M>>) {}

    fn next_deadline(&self) -> Option<Time> {
        None
    }
}

impl<M: Generator> Server<M> {
    /// Executes an operation. A forgetful server loses the effect of every tenth one.
    fn execute(&mut self, operation: &M::Operation, forgets: bool) -> M::Output {
        self.executed += 1;
        let object = self.objects.entry(M::key(operation)).or_default();
        if forgets && self.executed.is_multiple_of(10) {
            object.clone().apply(operation)
        } else {
            object.apply(operation)
        }
    }
}

struct Requests<M>(PhantomData<M>);

impl<M> Default for Requests<M> {
    fn default() -> Requests<M> {
        Requests(PhantomData)
    }
}

impl<M: Generator> Workload for Requests<M> {
    type Protocol = Direct<M>;

    fn operation(id: OperationId, io: &Io<'_, Direct<M>>) -> M::Operation {
        M::operation(id, io)
    }

    fn request(&mut self, id: OperationId, operation: &M::Operation) -> MessageOf<M> {
        Message::Ask(id.ordinal, operation.clone())
    }

    fn read(
        &mut self,
        _: NodeId,
        message: MessageOf<M>,
        _: Pending<'_, M::Operation>,
        _: &mut Io<'_, Direct<M>>,
    ) -> Option<(u32, Next<Answer<M::Output>>)> {
        let Message::Answer(ordinal, output) = message else { return None };
        Some((ordinal, Next::Done(Answer::Returned(output))))
    }

    fn give_up(&mut self, _: OperationId, _: u32, io: &mut Io<'_, Direct<M>>) -> Option<Answer<M::Output>> {
        (!io.is_healed()).then_some(Answer::Unknown)
    }
}

/// Runs some seeds with lost messages, and returns the number of violations.
fn violations<M: Generator>(forgets: u64, seeds: u64) -> u64 {
    let knobs = vec![
        Knob::linear("forgets", forgets..=forgets),
        Knob::linear("client_timeout_ms", 20..=200),
        Knob::linear("think_ms", 0..=10),
    ];
    let faults = Faults::none().with(FaultKind::Loss).with(FaultKind::Duplication);
    let spec = Spec { nodes: 1..=1, clients: 2..=4, operations: 200..=200, faults, knobs, ..Spec::new("models") };
    let linearizability = Property::new("linearizability", Linearizability::<M>::default());
    let answers = LivenessProperty::new("answers", std::time::Duration::from_secs(60), FinalAnswers::new(3));
    let checks = (linearizability, answers);
    let system = System::<(Server<M>, Client<Requests<M>>, _, _)> { spec, checks, survival: AllReturn };
    let fails = |seed: &u64| {
        let case = system.spec.expand(Hex(*seed), &Expansion::default());
        let outcome = system.run(&case, &mut RunOptions::default()).expect("the case fits");
        match outcome.end {
            End::Passed => {
                assert!(outcome.counts["responded"] > 10, "seed {seed}: {:?}", outcome.counts);
                false
            }
            End::Failed(violation) if violation.signature == "models::linearizability" => true,
            end => panic!("seed {seed}: {end:?}"),
        }
    };
    (0..seeds).filter(fails).count() as u64
}

#[test]
fn each_model_accepts_its_own_server_and_refuses_a_forgetful_one() {
    fn check<M: Generator>() {
        let seeds = effort(8, 20);
        assert_eq!(violations::<M>(0, seeds), 0, "{:?}", M::default());
        assert!(violations::<M>(1, seeds) > seeds / 2, "{:?}", M::default());
    }
    check::<Register<u64>>();
    check::<Map>();
    check::<Counter>();
    check::<Set<u64>>();
    check::<Queue<u64>>();
    check::<Lock<u64>>();
}
