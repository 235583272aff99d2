//! Actors that are clients with operations.

use std::any::TypeId;
use std::sync::{Mutex, OnceLock};
use std::time::Duration;

use super::actor::ProtocolOf;
use super::host::ChosenCall;
use super::{Actor, ActorIo, Effect, Io, MessageOf, Process, Rare};
use crate::judge::calls::AnyValue;
use crate::vocabulary::{DiskError, NodeId, OperationId, Protocol, Refusal, Request, Time, sample};

/// An [`Actor`] that is a client with operations. The engine records its history, and the shrinker removes single calls.
///
/// A caller has one call at a time. Messages get lost, so it must retransmit them, or give up the call after a timeout.
pub trait Caller: Actor {
    /// The types of the operations and replies, such as `oracle::Calls<Register<u64>>`. The messages and facts of this protocol are
    /// unused.
    type Calls: Protocol<Operation: Sync, Reply: CallReply>;

    /// Begins a call, and returns its operation. [`ActorIo::respond`] ends the call.
    ///
    /// Choose the operation by `id` and [`ActorIo::draw`]. It then stays the same when the shrinker removes other calls.
    fn on_call(&mut self, id: OperationId, io: &mut ActorIo<'_, Self>) -> <Self::Calls as Protocol>::Operation;

    /// Returns the time until the next call. By default each caller has a random pace, with pauses of up to 100 ms. After the
    /// heal it pauses for 1 ms.
    fn pause(&mut self, io: &mut ActorIo<'_, Self>) -> Duration {
        if io.is_healed() {
            return Duration::from_millis(1);
        }
        let pace = io.io.operation_draw(OperationId { client: io.id(), ordinal: 0 }, "longest pause");
        Duration::from_micros(sample::below(io.draw("pause of a caller"), sample::octaves(pace, &(1_000..=100_000))))
    }
}

/// The reply to a call, such as an `Answer` of the crate `oracle`.
pub trait CallReply: Sync {
    /// Whether the system has served the call. A timeout or a rejection is no answer.
    fn is_answer(&self) -> bool;
}

impl<A: Caller> ActorIo<'_, A> {
    /// Ends a call with this reply. Only the first reply to a call counts, because the network duplicates and delays messages.
    pub fn respond(&mut self, id: OperationId, reply: <A::Calls as Protocol>::Reply) {
        if self.io.host.actor.open_call.take_if(|open| *open == id).is_some() {
            let is_answer = reply.is_answer();
            if !is_answer && self.io.host.actor.open_chosen_call.is_none() {
                self.io.host.load.repeat_if_final(id.ordinal);
            }
            let reply = AnyValue::new::<A::Calls>(reply, is_answer);
            if let Some(chosen) = self.io.host.actor.open_chosen_call.take() {
                chosen.reply.get_or_init(|| reply.clone());
            }
            self.io.effects.list.push(Effect::Rare(Box::new(Rare::Respond(id, reply))));
        }
    }
}

pub(crate) type OperationOf<A> = <<A as Caller>::Calls as Protocol>::Operation;

/// A replacement for [`Caller::on_call`].
type Begin<A> = Box<dyn FnOnce(&mut A, OperationId, &mut ActorIo<'_, A>) -> OperationOf<A> + Send>;

impl ChosenCall {
    pub(crate) fn new<A: Caller>(begin: Begin<A>) -> ChosenCall {
        ChosenCall { begin: Mutex::new(Some(Box::new(begin))), reply: OnceLock::new() }
    }

    fn take_begin<A: Caller>(&self) -> Begin<A> {
        let begin = self.begin.lock().ok().and_then(|mut begin| begin.take()).expect("a call begins once");
        *begin.downcast().expect("the world has checked the type of the caller")
    }
}

/// The process of a [`Caller`].
pub struct Calling<A> {
    actor: A,
    /// The actor's own timer. Between two inputs, the engine has the earlier one of this and `next_call`.
    timer: Option<Time>,
    next_call: Option<Time>,
}

impl<A: Caller> Process for Calling<A> {
    type Protocol = ProtocolOf<A>;

    fn boot(io: &mut Io<'_, Self::Protocol>) -> Result<Self, Refusal> {
        let mut calling = Calling { actor: <A as Process>::boot(io)?, timer: io.host.actor.timer, next_call: None };
        io.host.actor.caller = Some(TypeId::of::<A>());
        calling.handle(io, |_, _| {});
        Ok(calling)
    }

    fn on_message(&mut self, from: NodeId, message: MessageOf<Self>, io: &mut Io<'_, Self::Protocol>) {
        self.handle(io, |calling, io| Process::on_message(&mut calling.actor, from, message, io));
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Self::Protocol>) {
        self.handle(io, |calling, io| {
            calling.actor.on_deadline(io);
            if calling.next_call.take_if(|due| *due <= io.now).is_some() && io.host.actor.chosen_calls.is_empty() {
                let id = io.next_operation().expect("a call is planned only if one is left");
                calling.begin_call(id, A::on_call, io);
            }
        });
    }

    fn on_disk(&mut self, request: Request, result: Result<(), DiskError>, io: &mut Io<'_, Self::Protocol>) {
        self.handle(io, |calling, io| calling.actor.on_disk(request, result, io));
    }
}

impl<A: Caller> Calling<A> {
    /// Handles an input, and plans the next call if none is open.
    fn handle(&mut self, io: &mut Io<'_, ProtocolOf<A>>, input: impl FnOnce(&mut Self, &mut Io<'_, ProtocolOf<A>>)) {
        if io.is_healed() && io.host.load.final_from.is_none() {
            io.host.load.begin_final(io.id(), io.context().final_calls);
            self.next_call = None;
        }
        io.host.actor.timer = self.timer;
        input(self, io);
        self.begin_chosen_calls(io);
        let is_idle = io.host.actor.open_call.is_none();
        if let Some(ordinal) = io.host.load.peek().filter(|_| is_idle && self.next_call.is_none()) {
            io.host.draws.clear();
            io.host.actor.draws_for = Some(OperationId { client: io.id(), ordinal });
            let pause = self.actor.pause(&mut ActorIo::new(io));
            self.next_call = Some(io.next_start().max(io.now + pause));
        }
        io.set_finished(is_idle && self.next_call.is_none() && io.is_healed());
        self.timer = io.host.actor.timer;
        io.host.actor.timer = self.timer.into_iter().chain(self.next_call).min();
    }

    fn begin_chosen_calls(&mut self, io: &mut Io<'_, ProtocolOf<A>>) {
        while io.host.actor.open_call.is_none()
            && let Some(chosen) = io.host.actor.chosen_calls.pop_front()
        {
            let (id, begin) =
                (OperationId { client: io.id(), ordinal: io.host.load.take_for_script() }, chosen.take_begin());
            self.next_call = None;
            io.host.actor.draws_for = Some(id);
            io.host.actor.open_chosen_call = Some(chosen);
            self.begin_call(id, begin, io);
        }
    }

    fn begin_call(
        &mut self,
        id: OperationId,
        begin: impl FnOnce(&mut A, OperationId, &mut ActorIo<'_, A>) -> OperationOf<A>,
        io: &mut Io<'_, ProtocolOf<A>>,
    ) {
        io.host.actor.open_call = Some(id);
        // The invocation precedes the messages of the call, and a reply from a cache.
        let position = io.effects.list.len();
        let operation = AnyValue::new::<A::Calls>(begin(&mut self.actor, id, &mut ActorIo::new(io)), false);
        io.effects.list.insert(position, Effect::Rare(Box::new(Rare::Invoke(id, operation))));
    }
}
