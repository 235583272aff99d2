//! Clients of several types in one run.

use std::any::TypeId;

use super::{Io, MessageOf, Process, Signal, Stop};
use crate::vocabulary::{DiskError, Link, NodeId, Refusal, Request, Status, Time};

/// A client of one of two types. The builder nests this type once for each kind of client.
pub enum Either<A, B> {
    /// A client of the earlier kinds.
    Earlier(A),
    /// A client of the added kind.
    Added(B),
}

macro_rules! either {
    ($value:expr, $client:ident => $call:expr) => {
        match $value {
            Either::Earlier($client) => $call,
            Either::Added($client) => $call,
        }
    };
}

// A forgotten method would silently get the default of the trait.
#[deny(clippy::missing_trait_methods)]
impl<A: Process, B: Process<Protocol = A::Protocol>> Process for Either<A, B> {
    type Protocol = A::Protocol;

    const IS_SEQUENTIAL: bool = A::IS_SEQUENTIAL || B::IS_SEQUENTIAL;

    fn boot(io: &mut Io<'_, A::Protocol>) -> Result<Self, Refusal> {
        let mut firsts = io.context().first_clients.iter();
        let is_added = firsts.any(|(of, first)| *of == TypeId::of::<Self>() && io.id().number() >= *first);
        if is_added { B::boot(io).map(Either::Added) } else { A::boot(io).map(Either::Earlier) }
    }

    fn on_message(&mut self, from: NodeId, message: MessageOf<A>, io: &mut Io<'_, A::Protocol>) {
        either!(self, client => client.on_message(from, message, io));
    }

    fn on_deadline(&mut self, io: &mut Io<'_, A::Protocol>) {
        either!(self, client => client.on_deadline(io));
    }

    fn next_deadline(&self) -> Option<Time> {
        either!(self, client => client.next_deadline())
    }

    fn status(&self) -> Option<Status> {
        either!(self, client => client.status())
    }

    fn on_disk(&mut self, request: Request, result: Result<(), DiskError>, io: &mut Io<'_, A::Protocol>) {
        either!(self, client => client.on_disk(request, result, io));
    }

    fn on_link(&mut self, peer: NodeId, link: Link, io: &mut Io<'_, A::Protocol>) {
        either!(self, client => client.on_link(peer, link, io));
    }

    fn on_signal(&mut self, signal: Signal, io: &mut Io<'_, A::Protocol>) {
        either!(self, client => client.on_signal(signal, io));
    }

    fn on_stop(&mut self, stop: Stop, io: &mut Io<'_, A::Protocol>) -> bool {
        either!(self, client => client.on_stop(stop, io))
    }

    fn restart(machine: Self, uptime: Time, io: &mut Io<'_, A::Protocol>) -> Result<Self, Refusal> {
        match machine {
            Either::Earlier(machine) => A::restart(machine, uptime, io).map(Either::Earlier),
            Either::Added(machine) => B::restart(machine, uptime, io).map(Either::Added),
        }
    }

    fn threads(process: &mut Self) -> Vec<String> {
        either!(process, client => Process::threads(client))
    }

    fn unfinished_note(process: &Self) -> Option<String> {
        either!(process, client => Process::unfinished_note(client))
    }
}
