//! A client that retries its operations.

use sim::{Io, NodeId, OperationId, Process, Protocol, Refusal, Time, sample};

/// The operations of a client, and the messages that it exchanges with nodes about them.
///
/// One value lives as long as its [`Client`], and may remember what the client has learned.
pub trait Workload: Default + 'static {
    /// The vocabulary of the system.
    type Protocol: Protocol;

    /// The knob with the time in milliseconds after which the client repeats an unanswered request.
    const TIMEOUT: &'static str = "client_timeout_ms";

    /// The time at which the client stops.
    const END: Time = Time::MAX;

    /// Returns an operation. Draw it by [`Io::operation_draw`]: then it is the same when a shrunk case omits others.
    fn operation(id: OperationId, io: &Io<'_, Self::Protocol>) -> Operation<Self>;

    /// Returns the request for a node.
    fn request(&mut self, id: OperationId, operation: &Operation<Self>) -> Message<Self>;

    /// Reads a message. Returns the ordinal of its operation, and the reaction. Returns `None` if the message is no answer, or
    /// if its sender can neither serve the operation nor name another node.
    ///
    /// The client ignores answers to operations that are not pending: it asks n1, gives up on it, and is answered by n2. Then n1
    /// answers too.
    fn read(
        &mut self,
        from: NodeId,
        message: Message<Self>,
        pending: Pending<'_, Operation<Self>>,
        io: &mut Io<'_, Self::Protocol>,
    ) -> Option<(u32, Next<Reply<Self>>)>;

    /// The number of operations that the client works on at a time. With more than one, answers can arrive in another order, which
    /// some checkers do not expect, such as `oracle::consensus::ReadMonotonic`.
    ///
    /// Each boot of a client calls this once, so it may [draw](Io::draw) the number.
    fn window(io: &mut Io<'_, Self::Protocol>) -> usize {
        let _ = io;
        1
    }

    /// Returns the node to ask. `known` is the last node to answer, or the target of a redirect. It is `None` at first
    /// and after a timeout.
    fn node(
        &mut self,
        id: OperationId,
        operation: &Operation<Self>,
        known: Option<NodeId>,
        io: &mut Io<'_, Self::Protocol>,
    ) -> NodeId {
        let _ = (id, operation);
        known.unwrap_or_else(|| any_node(io.draw("target"), io))
    }

    /// Called when an operation has had no answer for the `timeouts`th time. Returns the reply with which the client gives
    /// up, or `None` to ask again. The operation may still take effect afterwards.
    fn give_up(&mut self, id: OperationId, timeouts: u32, io: &mut Io<'_, Self::Protocol>) -> Option<Reply<Self>> {
        let _ = (id, timeouts, io);
        None
    }

    /// Called when the client follows a redirect. This is a place for [`Io::reached`].
    fn redirected(&mut self, io: &mut Io<'_, Self::Protocol>) {
        let _ = io;
    }
}

type Operation<W> = <<W as Workload>::Protocol as Protocol>::Operation;
type Message<W> = <<W as Workload>::Protocol as Protocol>::Message;
type Reply<W> = <<W as Workload>::Protocol as Protocol>::Reply;

/// The reaction of a client to an answer.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Next<R> {
    /// The operation is done, with this reply.
    Done(R),
    /// Another node may serve the operation. The client asks it next.
    Ask(NodeId),
}

/// The pending operations of a client: those without a reply.
#[derive(Clone, Copy, Debug)]
pub struct Pending<'a, O>(&'a [Slot<O>]);

impl<'a, O> Pending<'a, O> {
    /// Returns the pending operation with this ordinal.
    pub fn get(self, ordinal: u32) -> Option<&'a O> {
        self.0
            .iter()
            .find_map(|slot| slot.waiting.as_ref().filter(|waiting| waiting.id.ordinal == ordinal))
            .map(|waiting| &waiting.operation)
    }
}

/// A process with one operation at a time, or [more](Workload::window). It repeats an operation until it is done or the
/// workload gives up, so an operation may take effect twice.
///
/// The client thinks for `think_ms`, a knob, and asks any node. It follows up to three redirects, and asks any node again
/// after a [timeout](Workload::TIMEOUT). It begins its next operation with the node that answered.
#[derive(Clone)]
pub struct Client<W: Workload> {
    workload: W,
    /// The last node to be asked or to answer. `None` at first and after a timeout.
    node: Option<NodeId>,
    /// One slot for each operation of the window.
    slots: Vec<Slot<Operation<W>>>,
}

/// A place for one operation at a time.
#[derive(Clone, Debug)]
struct Slot<O> {
    waiting: Option<Waiting<O>>,
    /// The end of thinking or of waiting; `None` if no operation is left.
    deadline: Option<Time>,
}

#[derive(Clone, Debug)]
struct Waiting<O> {
    id: OperationId,
    operation: O,
    /// The last asked node.
    asked: Option<NodeId>,
    /// The number of redirects since the last timeout.
    redirects: u32,
    timeouts: u32,
}

/// The limit matters if two nodes redirect a client to each other, because each considers the other responsible.
const REDIRECTS_MAX: u32 = 3;

impl<W: Workload> Process for Client<W> {
    type Protocol = W::Protocol;

    fn boot(io: &mut Io<'_, W::Protocol>) -> Result<Client<W>, Refusal> {
        let slots = (0..W::window(io)).map(|_| Slot::thinking(io)).collect();
        Ok(Client { workload: W::default(), node: None, slots })
    }

    fn on_message(&mut self, from: NodeId, message: Message<W>, io: &mut Io<'_, W::Protocol>) {
        let next = self.workload.read(from, message, Pending(&self.slots), io);
        let Some((ordinal, next)) = next else { return };
        let is_meant = |slot: &Slot<_>| slot.waiting.as_ref().is_some_and(|waiting| waiting.id.ordinal == ordinal);
        let Some(at) = self.slots.iter().position(is_meant) else { return };
        let Some(waiting) = &mut self.slots[at].waiting else { return };
        match next {
            Next::Done(reply) => {
                io.respond(waiting.id, reply);
                self.node = Some(from);
                self.slots[at] = Slot::thinking(io);
            }
            Next::Ask(node) if waiting.asked == Some(from) && waiting.redirects < REDIRECTS_MAX => {
                waiting.redirects += 1;
                self.node = Some(node);
                self.workload.redirected(io);
                self.ask(at, io);
            }
            Next::Ask(_) => {}
        }
    }

    fn on_deadline(&mut self, io: &mut Io<'_, W::Protocol>) {
        for at in 0..self.slots.len() {
            if self.slots[at].deadline.is_some_and(|deadline| deadline <= io.now()) {
                self.proceed(at, io);
            }
        }
    }

    fn next_deadline(&self) -> Option<Time> {
        self.slots.iter().filter_map(|slot| slot.deadline).min()
    }
}

impl<W: Workload> Client<W> {
    /// Begins the next operation of a slot, or asks again after a timeout.
    fn proceed(&mut self, at: usize, io: &mut Io<'_, W::Protocol>) {
        let slot = &mut self.slots[at];
        if io.now() >= W::END {
            *slot = Slot { waiting: None, deadline: None };
        } else if let Some(waiting) = &mut slot.waiting {
            waiting.redirects = 0;
            waiting.timeouts += 1;
            self.node = None;
            match self.workload.give_up(waiting.id, waiting.timeouts, io) {
                Some(reply) => {
                    io.respond(waiting.id, reply);
                    *slot = Slot::thinking(io);
                }
                None => self.ask(at, io),
            }
        } else if io.now() < io.next_start() {
            slot.deadline = Some(io.next_start());
        } else if let Some(id) = io.next_operation() {
            let operation = W::operation(id, io);
            io.invoke(id, operation.clone());
            slot.waiting = Some(Waiting { id, operation, asked: None, redirects: 0, timeouts: 0 });
            self.ask(at, io);
        } else {
            slot.deadline = None;
        }
    }

    fn ask(&mut self, at: usize, io: &mut Io<'_, W::Protocol>) {
        let Slot { waiting: Some(waiting), deadline } = &mut self.slots[at] else { return };
        let node = self.workload.node(waiting.id, &waiting.operation, self.node, io);
        io.send(node, self.workload.request(waiting.id, &waiting.operation));
        (waiting.asked, self.node) = (Some(node), Some(node));
        *deadline = Some(io.now() + io.knob_ms(W::TIMEOUT));
    }
}

impl<O> Slot<O> {
    fn thinking<P: Protocol>(io: &Io<'_, P>) -> Slot<O> {
        Slot { waiting: None, deadline: Some(io.now() + io.knob_ms("think_ms")) }
    }
}

/// Returns the node selected by `draw`.
pub fn any_node<P: Protocol>(draw: u64, io: &Io<'_, P>) -> NodeId {
    io.nodes()[sample::below(draw, io.nodes().len() as u64) as usize]
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use sim::{Expansion, Faults, Hex, Knob, NoFact, Outcome, Payload, RunOptions, Spec, StaticMajority, System};

    use super::*;

    struct Errands;

    impl Protocol for Errands {
        type Message = Message;
        type Fact = NoFact;
        type Operation = ();
        type Reply = ();
    }

    /// Each with the ordinal of the operation.
    #[derive(Clone, Debug, Hash)]
    enum Message {
        Run(u32),
        Ran(u32),
        Redirect(u32, NodeId),
    }

    impl Payload for Message {}

    /// If the knob `redirect` is set, each node redirects to the next one. Otherwise `n1` is silent, and the others run
    /// errands.
    struct Runner;

    impl Process for Runner {
        type Protocol = Errands;

        fn boot(_: &mut Io<'_, Errands>) -> Result<Runner, Refusal> {
            Ok(Runner)
        }

        fn on_message(&mut self, client: NodeId, message: Message, io: &mut Io<'_, Errands>) {
            let Message::Run(ordinal) = message else { return };
            let next = io.nodes()[usize::from(io.id().number()) % io.nodes().len()];
            if io.knob("redirect") > 0 {
                io.reached("redirected");
                io.send(client, Message::Redirect(ordinal, next));
            } else if io.id() == io.nodes()[0] {
                io.reached("ignored");
            } else {
                io.reached("ran");
                io.send(client, Message::Ran(ordinal));
            }
        }

        fn on_deadline(&mut self, _: &mut Io<'_, Errands>) {}

        fn next_deadline(&self) -> Option<Time> {
            None
        }
    }

    #[derive(Default)]
    struct Orders;

    impl Workload for Orders {
        type Protocol = Errands;

        fn operation(_: OperationId, _: &Io<'_, Errands>) {}

        fn request(&mut self, id: OperationId, (): &()) -> Message {
            Message::Run(id.ordinal)
        }

        fn read(
            &mut self,
            _: NodeId,
            message: Message,
            _: Pending<'_, ()>,
            _: &mut Io<'_, Errands>,
        ) -> Option<(u32, Next<()>)> {
            match message {
                Message::Ran(ordinal) => Some((ordinal, Next::Done(()))),
                Message::Redirect(ordinal, node) => Some((ordinal, Next::Ask(node))),
                Message::Run(_) => None,
            }
        }
    }

    fn run(seed: u64, redirect: u64) -> Outcome {
        let knobs = vec![
            Knob::linear("redirect", redirect..=redirect),
            Knob::linear("client_timeout_ms", 1_000..=1_000),
            Knob::linear("think_ms", 0..=0),
        ];
        let safety = Duration::from_millis(9_500)..=Duration::from_millis(9_500);
        let (clients, operations, faults) = (1..=1, 20..=20, Faults::none());
        let spec = Spec { clients, operations, safety, faults, knobs, ..Spec::new("errands") };
        let system = System::<(Runner, Client<Orders>, (), _)> { spec, checks: (), survival: StaticMajority };
        let case = system.spec.expand(Hex(seed), &Expansion::default());
        system.run(&case, &mut RunOptions::default()).expect("the case fits")
    }

    #[test]
    fn a_client_follows_three_redirects_before_it_waits_for_its_timeout() {
        let outcome = run(1, 1);
        assert_eq!(outcome.reached["redirected"], 10 * 4, "one request and three redirects a second");
    }

    #[test]
    fn a_client_leaves_a_silent_node_and_stays_with_one_that_answers() {
        let mut ignored = 0;
        for seed in 0..20 {
            let outcome = run(seed, 0);
            assert_eq!((outcome.reached["ran"], outcome.counts["responded"]), (20, 20), "seed {seed}");
            ignored += outcome.reached.get("ignored").unwrap_or(&0);
        }
        assert!((1..40).contains(&ignored), "{ignored}");
    }
}
