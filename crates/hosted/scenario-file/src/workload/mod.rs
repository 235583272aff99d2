//! The operations of each model, and their answers, as lines.
//!
//! | module | holds |
//! |---|---|
//! | `agenda` | when a client's next operation is due |
//! | `convergence` | the reads of the model `replicated` |
//! | `final_write` | the write after the heal |
//! | `load` | the planned times of operations |
//! | `mix` | the mix of operations, the keys and the bulk data of a seed |
//! | `messages` | the receivers of the model `messages` |
//! | `key_sets` | the keys of transactions over time |
//! | `visits` | the requests of a built-in client to each of its servers |
//! | `roles` | when another node may serve in place of a healed one |

pub(super) mod agenda;
pub(super) mod convergence;
pub(super) mod final_write;
mod key_sets;
pub(super) mod load;
mod messages;
pub(super) mod mix;
pub(super) mod roles;
pub(super) mod visits;

use std::collections::BTreeSet;
use std::fmt::Debug;
use std::time::Duration;

use adapters::{Dice, Generator};
use oracle::bank::{self, Bank};
use oracle::isolation::{Access, Reads, Transaction};
use oracle::linearizability::model::{counter, lock, map, queue, register, set};
use oracle::linearizability::{Answer, Lock, Output, Queue};
use oracle::{Draw, messages as broker, replicated};
use programs::record::{Recorded, is_returned, recorded};
use programs::vocabulary::Vocabulary;
use serde::Serialize;
use serde::de::DeserializeOwned;
use sim::{Checker, Io, NodeId, Observed, OperationId, VALUE_BYTES, interned};

use self::convergence::ReplicaConvergence;
use crate::model::clients::{Clients, Model, VALUE_BYTES_MAX, Workload};

/// The accounts 0 to 4 begin with 100 each.
pub(crate) const BANK: Bank = Bank::new(ACCOUNTS, 100);
const ACCOUNTS: u32 = 5;

/// Examples of the answers to transactions.
const LISTS: &str = "ok [[1, 2], []]";
const VALUES: &str = "ok [1, null]";

/// The coverage goal that a script runs before the heal.
pub(crate) const SCRIPT_STARTED: &str = "script_started";

/// Returns the coverage goal that an operation succeeds before the heal. Without it, a client that rejects each write would pass.
pub(crate) fn goal_of(verb: &str) -> &'static str {
    interned(&format!("ok_{}", verb.replace('-', "_")))
}

/// Returns the coverage goals that show work before the heal.
pub(crate) fn goals(clients: &Clients) -> Vec<&'static str> {
    let Some(Workload { model, skip, .. }) = &clients.workload else { return vec![SCRIPT_STARTED] };
    // Replicas are read only after the heal.
    let verbs = if *model == Model::Replicated { &["add"] } else { model.verbs() };
    verbs.iter().filter(|verb| !skip.iter().any(|skipped| skipped == *verb)).map(|verb| goal_of(verb)).collect()
}

/// The size of the values of this seed.
pub(crate) fn value_bytes(io: &Io<'_, Vocabulary>) -> u64 {
    io.find_knob(VALUE_BYTES).unwrap_or(1).clamp(1, VALUE_BYTES_MAX)
}

/// What the clients of a run know together.
pub(crate) struct SharedWorkloadState<'a> {
    /// The time from the origin of the plan to the heal.
    pub(crate) duration: Duration,
    /// The highest ordinal that has been due, in a run with a warm-up.
    pub(crate) furthest_ordinal: Option<u32>,
    pub(crate) ledger: Option<&'a FinalReadTracker>,
}

impl SharedWorkloadState<'_> {
    /// Returns the time since the origin of the plan, until the heal. The clock of a process begins anew with each boot.
    pub(crate) fn elapsed(&self, io: &Io<'_, Vocabulary>) -> Duration {
        self.duration.saturating_sub(io.until_heal())
    }
}

/// A copy of the checker, for the models whose clients read until it has seen all data.
#[derive(Clone)]
pub(crate) enum FinalReadTracker {
    Messages { checker: broker::Messages, is_ordered: bool },
    Replicas(Box<ReplicaConvergence>),
}

impl FinalReadTracker {
    pub(crate) fn observe(&mut self, observed: &Observed<'_, Vocabulary>) {
        match self {
            FinalReadTracker::Messages { checker, .. } => _ = checker.observe(observed),
            FinalReadTracker::Replicas(convergence) => convergence.observe(observed),
        }
    }
}

/// What a final read has left of its part.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum UnreadData {
    Nothing,
    /// The next read will get more.
    Ready,
    /// The service needs time.
    Pending,
}

/// An operation that waits for its answer.
pub(crate) struct PendingOperation {
    pub(crate) line: String,
    pub(crate) operation: Recorded,
    /// An example of a good answer.
    pub(crate) example: &'static str,
    record: Box<ReplyParser>,
}

/// Turns an answer into a reply for the checker. An output is JSON, and there is no reply if it has another form.
type ReplyParser = dyn Fn(Answer<&str>) -> Option<Recorded> + Send + Sync;

impl Model {
    /// The number of operations that read all data after the heal. The ordinal of each one, modulo this number, selects its part.
    pub(crate) fn final_reads(self, course: &SharedWorkloadState<'_>, io: &Io<'_, Vocabulary>) -> u32 {
        match self {
            Model::Map => mix::final_keys(io),
            Model::ListAppend | Model::Registers => key_sets::final_reads(course, io),
            Model::Messages => messages::own_keys(course, io).len() as u32,
            _ => 1,
        }
    }

    pub(crate) fn rest(
        self,
        id: OperationId,
        reply: &Recorded,
        course: &SharedWorkloadState<'_>,
        io: &Io<'_, Vocabulary>,
    ) -> UnreadData {
        match self {
            _ if !is_returned(reply) => UnreadData::Pending,
            Model::Queue if reply.read() != Some(Answer::Returned(Output::<u64>::Found(None))) => UnreadData::Ready,
            Model::Messages if !messages::is_empty(reply) => UnreadData::Ready,
            Model::Messages if messages::is_awaited(id, course, io) => UnreadData::Pending,
            _ => UnreadData::Nothing,
        }
    }

    pub(crate) fn draw(
        self,
        id: OperationId,
        course: &SharedWorkloadState<'_>,
        io: &Io<'_, Vocabulary>,
    ) -> Option<PendingOperation> {
        self.draw_in_round(0, id, course, io)
    }

    /// Each further round gives another operation with the same id, for the models that [have a mix](Self::has_mix).
    fn draw_in_round(
        self,
        round: u64,
        id: OperationId,
        course: &SharedWorkloadState<'_>,
        io: &Io<'_, Vocabulary>,
    ) -> Option<PendingOperation> {
        let dice = Dice::new(id, round, io);
        let draw = if round == 0 {
            Draw::of(id, io)
        } else {
            Draw::new(id, sim::mix(io.operation_draw(id, "workload"), round))
        };
        Some(match self {
            Model::Register => of_register(dice.register()),
            Model::Map => {
                let map::Operation { key, action } = enlarged(dice.map(), value_bytes(io) as usize);
                of_map(map::Operation { key: mix::key(id, io).unwrap_or(key), action })
            }
            Model::Counter => of_counter(dice.counter()),
            Model::Set => of_set(dice.set()),
            Model::Queue => of_queue(Queue::operation(id, io)),
            Model::Lock => of_lock(Lock::operation(id, io)),
            Model::ListAppend => {
                of_transaction::<Vec<u64>>(key_sets::moved(Transaction::list_append(draw), id, course, io), LISTS)
            }
            Model::Registers => {
                of_transaction::<Option<u64>>(key_sets::moved(Transaction::registers(draw), id, course, io), VALUES)
            }
            Model::Bank => of_bank(BANK.operation(draw)),
            Model::Messages => of_messages(messages::draw(id, course, io)?),
            Model::Replicated if matches!(course.ledger, Some(FinalReadTracker::Replicas(it)) if !it.has_room()) => {
                return None;
            }
            Model::Replicated => add_element(id, io),
        })
    }
}

/// The output that an operation has, with an example for a value.
enum OutputForm {
    Done,
    Held,
    Found(&'static str),
}

fn of_register(operation: register::Operation<u64>) -> PendingOperation {
    let (line, form) = match operation {
        register::Operation::Read => ("read".into(), OutputForm::Found("ok 3")),
        register::Operation::Write(value) => (format!("write {value}"), OutputForm::Done),
        register::Operation::Swap { from, to } => (format!("swap {from} {to}"), OutputForm::Held),
    };
    PendingOperation::of_form::<u64>(&operation, line, form)
}

/// Repeats the one letter of each value.
fn enlarged(mut operation: map::Operation, bytes: usize) -> map::Operation {
    match &mut operation.action {
        map::Action::Put(text) => *text = text.repeat(bytes),
        map::Action::Swap { from, to } => (*from, *to) = (from.repeat(bytes), to.repeat(bytes)),
        _ => {}
    }
    operation
}

fn of_map(operation: map::Operation) -> PendingOperation {
    let key = &operation.key;
    let (line, form) = match &operation.action {
        map::Action::Get => (format!("get {key}"), OutputForm::Found("ok \"text\"")),
        map::Action::Put(text) => (format!("put {key} {text}"), OutputForm::Done),
        map::Action::Append(text) => (format!("append {key} {text}"), OutputForm::Done),
        map::Action::Delete => (format!("delete {key}"), OutputForm::Done),
        map::Action::Swap { from, to } => (format!("swap {key} {from} {to}"), OutputForm::Held),
    };
    PendingOperation::of_form::<String>(&operation, line, form)
}

fn of_counter(operation: counter::Operation) -> PendingOperation {
    let (line, form) = match operation {
        counter::Operation::Read => ("read".into(), OutputForm::Found("ok 3")),
        counter::Operation::Add(amount) => (format!("add {amount}"), OutputForm::Done),
        counter::Operation::AddAndRead(amount) => (format!("add-and-read {amount}"), OutputForm::Found("ok 3")),
    };
    PendingOperation::of_form::<i64>(&operation, line, form)
}

fn of_set(operation: set::Operation<u64>) -> PendingOperation {
    let (line, form) = match operation {
        set::Operation::Read => ("read".into(), OutputForm::Found("ok [1, 2]")),
        set::Operation::Has(element) => (format!("has {element}"), OutputForm::Held),
        set::Operation::Add(element) => (format!("add {element}"), OutputForm::Done),
        set::Operation::Remove(element) => (format!("remove {element}"), OutputForm::Done),
    };
    PendingOperation::of_form::<BTreeSet<u64>>(&operation, line, form)
}

fn of_queue(operation: queue::Operation<u64>) -> PendingOperation {
    let (line, form) = match operation {
        queue::Operation::Push(element) => (format!("push {element}"), OutputForm::Done),
        queue::Operation::Pop => ("pop".into(), OutputForm::Found("ok 3")),
    };
    PendingOperation::of_form::<u64>(&operation, line, form)
}

fn of_lock(operation: lock::Operation<u64>) -> PendingOperation {
    let line = match operation {
        lock::Operation::Acquire(owner) => format!("acquire {owner}"),
        lock::Operation::Release(owner) => format!("release {owner}"),
    };
    PendingOperation::of_form::<u64>(&operation, line, OutputForm::Held)
}

fn of_bank(operation: bank::Operation) -> PendingOperation {
    let (line, form) = match operation {
        bank::Operation::Transfer { from, to, amount } => (format!("transfer {from} {to} {amount}"), OutputForm::Held),
        _ => ("read".into(), OutputForm::Found("ok [100, 100, 100, 100, 100]")),
    };
    PendingOperation::of_form::<Vec<i64>>(&operation, line, form)
}

fn of_messages(operation: broker::Operation) -> PendingOperation {
    match operation {
        broker::Operation::Send { key, message } => {
            PendingOperation::new(&operation, format!("send {key} {message}"), "ok", |json| {
                json.is_empty().then_some(broker::Output::Sent)
            })
        }
        broker::Operation::Receive { key } => {
            PendingOperation::new(&operation, format!("receive {key}"), "ok [100001, 200001]", |json| {
                serde_json::from_str(json).ok().map(broker::Output::Received)
            })
        }
        _ => unreachable!("the workload only sends and receives"),
    }
}

fn add_element(id: OperationId, io: &Io<'_, Vocabulary>) -> PendingOperation {
    let element = replicated::element(Draw::of(id, io));
    PendingOperation::new(&replicated::Operation::Add(element), format!("add {element}"), "ok", |json| {
        json.is_empty().then_some(replicated::Output::Added)
    })
}

pub(crate) fn read_replica(replica: NodeId, name: &str) -> PendingOperation {
    PendingOperation::new(
        &replicated::Operation::Read(replica),
        format!("read {name}"),
        "ok [100001, 200001]",
        |json| serde_json::from_str(json).ok().map(replicated::Output::Elements),
    )
}

/// `R` is the result of one read.
fn of_transaction<R>(transaction: Transaction, example: &'static str) -> PendingOperation
where
    R: DeserializeOwned + IntoIterator<Item = u64>,
{
    let words = transaction.accesses.iter().map(|access| match access {
        Access::Append { key, value } => format!("append {key} {value}"),
        Access::Write { key, value } => format!("write {key} {value}"),
        _ => format!("read {}", access.key()),
    });
    let count = transaction.accesses.iter().filter(|access| matches!(access, Access::Read { .. })).count();
    PendingOperation::new(&transaction, words.collect::<Vec<_>>().join("; "), example, move |json| {
        let reads: Vec<R> = if json.is_empty() { Vec::new() } else { serde_json::from_str(json).ok()? };
        (reads.len() == count).then(|| reads.into_iter().map(Vec::from_iter).collect::<Reads>())
    })
}

impl PendingOperation {
    fn new<O: Serialize + Debug>(
        operation: &(impl Serialize + Debug),
        line: String,
        example: &'static str,
        parse: impl Fn(&str) -> Option<O> + Send + Sync + 'static,
    ) -> PendingOperation {
        let record = move |answer: Answer<&str>| {
            Some(recorded(&match answer {
                Answer::Returned(json) => Answer::Returned(parse(json)?),
                Answer::Unknown => Answer::Unknown,
                Answer::Rejected => Answer::Rejected,
            }))
        };
        PendingOperation { line, operation: recorded(operation), example, record: Box::new(record) }
    }

    fn of_form<V>(operation: &(impl Serialize + Debug), line: String, form: OutputForm) -> PendingOperation
    where
        V: Serialize + DeserializeOwned + Debug,
    {
        let example = match form {
            OutputForm::Done => "ok",
            OutputForm::Held => "ok true",
            OutputForm::Found(example) => example,
        };
        PendingOperation::new(operation, line, example, move |json| match form {
            OutputForm::Done => json.is_empty().then_some(Output::<V>::Done),
            OutputForm::Held => serde_json::from_str(json).ok().map(Output::Held),
            OutputForm::Found(_) => serde_json::from_str(json).ok().map(Output::Found),
        })
    }

    pub(crate) fn verb(&self) -> &str {
        self.line.split(' ').next().unwrap_or_default()
    }

    pub(crate) fn is_read(&self) -> bool {
        self.line
            .split("; ")
            .all(|access| ["read", "get", "has", "receive"].iter().any(|verb| access.starts_with(verb)))
    }

    /// Returns the reply in a line of the client, or none if the line is no answer to this operation.
    pub(crate) fn reply(&self, line: &str) -> Option<Recorded> {
        let (word, rest) = line.trim().split_once(' ').unwrap_or((line.trim(), ""));
        (self.record)(match word {
            "ok" => Answer::Returned(rest.trim_start()),
            "rejected" => Answer::Rejected,
            "unknown" => Answer::Unknown,
            _ => return None,
        })
    }

    pub(crate) fn unknown(&self) -> Recorded {
        (self.record)(Answer::Unknown).expect("only an output has a form")
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn built_in_clients_know_the_keys_of_a_map() {
        assert_eq!(clients::MAP_KEYS, adapters::KEYS);
    }
}
