//! The operations and replies of callers, for each ready-made checker.

use std::marker::PhantomData;

use sim::{CallReply, NoFact, Plain, Protocol};

use crate::bank::{self, Bank, Banking};
use crate::isolation::{Isolation, Reads, Transaction, Transactional};
use crate::linearizability::model::Model;
use crate::linearizability::{Answer, Modelled};
use crate::messages::{self, Messages, Messaging};
use crate::replicated::{self, Replicas, Replicating};

/// A ready type for [`Caller::Calls`](sim::Caller::Calls). Each reply is an [`Answer`].
///
/// | `T` | operation | checker |
/// |---|---|---|
/// | any [`Model`] | [`Model::Operation`] | [`Linearizability`](crate::linearizability::Linearizability) |
/// | [`Isolation`] | [`Transaction`] | [`Isolation`] |
/// | [`Bank`] | [`bank::Operation`] | [`Balanced`](bank::Balanced) |
/// | [`Messages`] | [`messages::Operation`] | [`Messages`] |
/// | [`Replicas`] | [`replicated::Operation`] | [`Replicas`] |
pub struct Calls<T>(PhantomData<fn() -> T>);

impl<O: Sync> CallReply for Answer<O> {
    fn is_answer(&self) -> bool {
        matches!(self, Answer::Returned(_))
    }
}

macro_rules! types {
    ($operation:ty => $reply:ty) => {
        type Message = Plain<()>;
        type Fact = NoFact;
        type Operation = $operation;
        type Reply = $reply;
    };
}

impl<M: Model> Protocol for Calls<M> {
    types!(M::Operation => Answer<M::Output>);
}

impl<M: Model> Modelled for Calls<M> {
    type Model = M;

    fn operation(operation: &M::Operation) -> Option<M::Operation> {
        Some(operation.clone())
    }

    fn answer(reply: &Self::Reply) -> Option<Self::Reply> {
        Some(reply.clone())
    }
}

impl Protocol for Calls<Isolation> {
    types!(Transaction => Answer<Reads>);
}

impl Transactional for Calls<Isolation> {
    fn transaction(operation: &Transaction) -> Option<Transaction> {
        Some(operation.clone())
    }

    fn answer(reply: &Self::Reply) -> Self::Reply {
        reply.clone()
    }
}

impl Protocol for Calls<Bank> {
    types!(bank::Operation => bank::Reply);
}

impl Banking for Calls<Bank> {
    fn reply(reply: &Self::Reply) -> Option<Self::Reply> {
        Some(reply.clone())
    }
}

impl Protocol for Calls<Messages> {
    types!(messages::Operation => messages::Reply);
}

impl Messaging for Calls<Messages> {
    fn operation(operation: &Self::Operation) -> Option<Self::Operation> {
        Some(*operation)
    }

    fn reply(reply: &Self::Reply) -> Self::Reply {
        reply.clone()
    }
}

impl Protocol for Calls<Replicas> {
    types!(replicated::Operation => replicated::Reply);
}

impl Replicating for Calls<Replicas> {
    fn operation(operation: &Self::Operation) -> Option<Self::Operation> {
        Some(*operation)
    }

    fn reply(reply: &Self::Reply) -> Self::Reply {
        reply.clone()
    }
}
