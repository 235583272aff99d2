//! The write that shows that a service works again. Reads alone would pass a server that stays read-only after its restart.
//!
//! It changes the first part of its client's final reads, so one of these reads it back.

use std::collections::BTreeSet;

use adapters::{Generator, KEYS};
use oracle::Draw;
use oracle::bank::Operation::Transfer;
use oracle::isolation::Transaction;
use oracle::linearizability::model::{counter, map, queue, register, set};
use oracle::linearizability::{Answer, Lock, Output};
use oracle::messages::Operation::Send;
use programs::record::{Recorded, is_returned};
use programs::vocabulary::Vocabulary;
use serde::de::DeserializeOwned;
use sim::{Io, OperationId};

use super::{
    ACCOUNTS, LISTS, PendingOperation, SharedWorkloadState, VALUES, add_element, key_sets, messages, of_bank,
    of_counter, of_lock, of_map, of_messages, of_queue, of_register, of_set, of_transaction,
};
use crate::model::clients::{Model, Workload};

/// The values that the workload writes again and again. A service may refuse the others, as a column of 32 bits does.
const NUMBERS: u64 = 3;
const TEXTS: [&str; 3] = ["a", "b", "c"];
const ELEMENTS: u64 = 6;

/// Returns one try, or none if the service has no operation that is sure to write.
///
/// `id` is that of a final read of the first part. Its ordinal is so high that a value made of it could overflow a column. So values come from
/// `free`, which follows the ordinals of the workload. Under the recovery rules, `found` has the client's final read of that part,
/// and the number of its earlier tries.
pub(crate) fn draw(
    workload: &Workload,
    id: OperationId,
    free: OperationId,
    found: Option<(&Recorded, u32)>,
    course: &SharedWorkloadState<'_>,
    io: &Io<'_, Vocabulary>,
) -> Option<PendingOperation> {
    if let Some(request) = found.and_then(|(found, tries)| with_common_value(workload, free, found, tries)) {
        return Some(request);
    }
    let drawn = |select: fn(Draw) -> Transaction| {
        let all = (0..).map(move |round| select(Draw::new(free, sim::mix(io.operation_draw(free, "workload"), round))));
        all.map(|transaction| key_sets::moved(transaction, id, course, io))
    };
    let candidates: Box<dyn Iterator<Item = PendingOperation>> = match workload.model {
        Model::Register => one(of_register(register::Operation::Write(free.number()))),
        Model::Map => {
            let text = format!("({}.{})", free.client.number(), free.ordinal);
            let actions = [map::Action::Put(text.clone()), map::Action::Append(text), map::Action::Delete];
            Box::new(actions.map(on_first_key).into_iter())
        }
        Model::Counter => {
            Box::new([counter::Operation::Add(1), counter::Operation::AddAndRead(1)].map(of_counter).into_iter())
        }
        Model::Set => one(of_set(set::Operation::Add(free.ordinal.into()))),
        Model::Queue => one(of_queue(queue::Operation::Push(free.number()))),
        // The tries acquire and release in turn, so one of the clients can change any state.
        Model::Lock => one(of_lock(Lock::operation(free, io))),
        Model::ListAppend => Box::new(drawn(Transaction::list_append).map(|it| of_transaction::<Vec<u64>>(it, LISTS))),
        Model::Registers => Box::new(drawn(Transaction::registers).map(|it| of_transaction::<Option<u64>>(it, VALUES))),
        // The tries go round, because an account can be empty.
        Model::Bank => {
            let [from, to] = [0, 1].map(|step| (free.ordinal + step) % ACCOUNTS);
            one(of_bank(Transfer { from, to, amount: 1 }))
        }
        Model::Messages => {
            let message = u64::from(free.ordinal) * 100_000 + u64::from(free.client.number());
            one(of_messages(Send { key: *messages::own_keys(course, io).first()?, message }))
        }
        Model::Replicated => one(add_element(free, io)),
    };
    candidates.filter(|it| !it.is_read()).find(|it| !workload.skips(it.verb()))
}

/// Returns a write of a common value that changes what the client has found, if the model has one.
fn with_common_value(workload: &Workload, free: OperationId, found: &Recorded, tries: u32) -> Option<PendingOperation> {
    let has = |verb: &str| !workload.skips(verb);
    match workload.model {
        Model::Register => {
            let old = value_in::<u64>(found);
            Some(of_register(register::Operation::Write((0..NUMBERS).find(|value| Some(*value) != old)?)))
        }
        Model::Map if has("put") => {
            let old = value_in::<String>(found);
            let text = TEXTS.into_iter().find(|text| Some(*text) != old.as_deref())?;
            Some(on_first_key(map::Action::Put(text.into())))
        }
        // The tries go round, because a service may refuse an element that an earlier try has added.
        Model::Set => {
            let old = value_in::<BTreeSet<u64>>(found).unwrap_or_default();
            let change = |element| match old.contains(&element) {
                true => has("remove").then_some(set::Operation::Remove(element)),
                false => Some(set::Operation::Add(element)),
            };
            let mut changes = Vec::from_iter((0..ELEMENTS).filter_map(change));
            changes.extend((!has("remove")).then_some(set::Operation::Add(free.ordinal.into())));
            Some(of_set(changes.swap_remove(tries as usize % changes.len())))
        }
        _ => None,
    }
}

fn value_in<V: DeserializeOwned>(reply: &Recorded) -> Option<V> {
    if let Answer::Returned(Output::Found(value)) = reply.read()? { value } else { None }
}

fn on_first_key(action: map::Action) -> PendingOperation {
    of_map(map::Operation { key: KEYS[0].into(), action })
}

fn one(request: PendingOperation) -> Box<dyn Iterator<Item = PendingOperation>> {
    Box::new(std::iter::once(request))
}

/// Whether a try has changed the data. A server can refuse a lock or a transfer without any write.
pub(crate) fn has_succeeded(reply: &Recorded) -> bool {
    is_returned(reply)
        && reply.read() != Some(Answer::Returned(Output::<u64>::Held(false)))
        && reply.read() != Some(Answer::Returned(Output::<Vec<i64>>::Held(false)))
}
