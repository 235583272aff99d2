//! Events as operations and outputs of a model.

use std::collections::BTreeSet;

use oracle::linearizability::model::{counter, lock, map, queue, register, set};
use oracle::linearizability::{Answer, Counter, Lock, Map, Model, Output, Queue, Register, Set};
use serde_json::Value;

use super::call::{Call, Shortcut};
use super::multi_register::{Access, Accesses, MultiRegister, Results};
use super::{growing_set, unique_writes};
use crate::error::Cause;
use crate::event::{Dialect, Event, Kind, is_word, name};
use crate::options::{self, Options};

/// A model with names for its operations. Values are JSON texts.
pub(crate) trait Recorded: Model {
    /// Whether each operation has its key, and values are plain texts.
    const IS_MAP: bool = false;

    /// Returns the invoked operation.
    fn operation(event: &Event, options: &Options) -> Result<Self::Operation, Cause>;

    /// Returns the operations that give an object its initial value. `first` is its first event.
    fn initial(value: Option<&Value>, first: &Event) -> Result<Vec<Self::Operation>, Cause>;

    /// Returns the answer to an operation that took effect. It may drop the parts of the operation that got no result.
    fn returned(
        operation: &mut Self::Operation,
        event: &Event,
        options: &Options,
    ) -> Result<Answer<Self::Output>, Cause>;

    /// Returns the output of an operation whose condition did not hold, if it has a condition.
    fn unmet(_: &Self::Operation) -> Option<Self::Output> {
        None
    }

    /// Returns a way to judge these calls without a search.
    fn shortcut(_: &[Call<Self>]) -> Option<Shortcut<Self>> {
        None
    }

    /// Whether these calls are linearizable for a reason that is cheaper than a search. `false` is always correct.
    fn are_plainly_linearizable(_: &[Call<Self>]) -> bool {
        false
    }

    /// Returns the end of an operation.
    fn answer(
        operation: &mut Self::Operation,
        event: &Event,
        options: &Options,
    ) -> Result<Answer<Self::Output>, Cause> {
        Ok(match event.kind {
            Kind::Ok => Self::returned(operation, event, options)?,
            Kind::Fail if event.has_error || event.dialect == Dialect::Jepsen => Answer::Rejected,
            Kind::Fail => Self::unmet(operation).map_or(Answer::Rejected, Answer::Returned),
            Kind::Info | Kind::Invoke => Answer::Unknown,
        })
    }
}

/// A register that was never written holds `null`, so that `cas [nil 1]` and `write nil` need no rules of their own.
impl Recorded for Register<String> {
    fn operation(event: &Event, _: &Options) -> Result<Self::Operation, Cause> {
        Ok(match event.operation.as_str() {
            "read" => register::Operation::Read,
            "write" if event.dialect == Dialect::Jepsen => register::Operation::Write(stored(event.value())),
            "write" => register::Operation::Write(argument(event)?),
            "cas" => {
                let [from, to] = pair(event)?.map(stored);
                register::Operation::Swap { from, to }
            }
            _ => return event.unknown_operation("read, write, cas"),
        })
    }

    fn initial(value: Option<&Value>, _: &Event) -> Result<Vec<Self::Operation>, Cause> {
        Ok(vec![register::Operation::Write(stored(value.unwrap_or(&Value::Null)))])
    }

    fn returned(
        operation: &mut Self::Operation,
        event: &Event,
        options: &Options,
    ) -> Result<Answer<Output<String>>, Cause> {
        Ok(Answer::Returned(match operation {
            register::Operation::Read if options.nil_is_unknown && event.result()?.is_null() => {
                return Ok(Answer::Unknown);
            }
            register::Operation::Read => Output::Found(Some(stored(event.result()?))),
            register::Operation::Write(_) => Output::Done,
            register::Operation::Swap { .. } => held(event),
        }))
    }

    fn unmet(operation: &Self::Operation) -> Option<Output<String>> {
        matches!(operation, register::Operation::Swap { .. }).then_some(Output::Held(false))
    }

    fn are_plainly_linearizable(calls: &[Call<Self>]) -> bool {
        unique_writes::are_linearizable(calls)
    }
}

impl Recorded for MultiRegister {
    fn operation(event: &Event, _: &Options) -> Result<Accesses, Cause> {
        Ok(Accesses(accesses(event)?.into_iter().map(|(access, _)| access).collect()))
    }

    fn initial(value: Option<&Value>, _: &Event) -> Result<Vec<Accesses>, Cause> {
        let writes = value.map(|value| match value {
            Value::Object(values) => {
                values.iter().map(|(key, value)| Access::Write(Some(key.clone()), value.to_string())).collect()
            }
            _ => vec![Access::Write(None, value.to_string())],
        });
        Ok(writes.map(Accesses).into_iter().collect())
    }

    fn returned(Accesses(invoked): &mut Accesses, event: &Event, options: &Options) -> Result<Answer<Results>, Cause> {
        let (answered, mut results) = (accesses(event)?, Vec::new());
        if !answered.iter().map(|(access, _)| access).eq(&*invoked) {
            return Err(Cause::unexpected("the accesses of the invocation", event.value()));
        }
        for (invoked, (access, found)) in invoked.iter_mut().zip(answered) {
            match access {
                Access::Read(key) if options.nil_is_unknown && found.is_null() => *invoked = Access::Blind(key),
                Access::Read(_) => results.push(found.to_string()),
                _ => {}
            }
        }
        Ok(Answer::Returned(Results(results)))
    }
}

/// In Porcupine's logs a missing text is empty. So in Jepsen's dialect, the two are the same.
impl Recorded for Map {
    const IS_MAP: bool = true;

    fn operation(event: &Event, _: &Options) -> Result<map::Operation, Cause> {
        let action = match event.operation.as_str() {
            "get" => map::Action::Get,
            "put" => map::Action::Put(string(event.value(), event)?),
            "append" => map::Action::Append(string(event.value(), event)?),
            "delete" if event.dialect == Dialect::Jepsen => map::Action::Put(String::new()),
            "delete" => map::Action::Delete,
            "cas" => {
                let [from, to] = pair(event)?;
                map::Action::Swap { from: string(from, event)?, to: string(to, event)? }
            }
            _ => return event.unknown_operation("get, put, append, delete, cas"),
        };
        Ok(map::Operation { key: event.key.clone().ok_or(Cause::Missing("a field `key`"))?, action })
    }

    fn initial(value: Option<&Value>, first: &Event) -> Result<Vec<map::Operation>, Cause> {
        let text = value.map(name).or((first.dialect == Dialect::Jepsen).then(String::new));
        let put = |(key, text)| map::Operation { key, action: map::Action::Put(text) };
        Ok(first.key.clone().zip(text).map(put).into_iter().collect())
    }

    fn returned(operation: &mut map::Operation, event: &Event, _: &Options) -> Result<Answer<Output<String>>, Cause> {
        Ok(Answer::Returned(match operation.action {
            map::Action::Get => match event.result()? {
                Value::Null if event.dialect == Dialect::Ours => Output::Found(None),
                text => Output::Found(Some(string(text, event)?)),
            },
            map::Action::Swap { .. } => held(event),
            _ => Output::Done,
        }))
    }

    fn unmet(operation: &map::Operation) -> Option<Output<String>> {
        matches!(operation.action, map::Action::Swap { .. }).then_some(Output::Held(false))
    }
}

impl Recorded for Counter {
    fn operation(event: &Event, _: &Options) -> Result<counter::Operation, Cause> {
        Ok(match event.operation.as_str() {
            "read" => counter::Operation::Read,
            "add" => counter::Operation::Add(integer(event.value())?),
            "add_and_read" => counter::Operation::AddAndRead(integer(event.value())?),
            _ => return event.unknown_operation("read, add, add_and_read"),
        })
    }

    fn initial(value: Option<&Value>, _: &Event) -> Result<Vec<counter::Operation>, Cause> {
        value.into_iter().map(|value| integer(value).map(counter::Operation::Add)).collect()
    }

    fn returned(operation: &mut counter::Operation, event: &Event, _: &Options) -> Result<Answer<Output<i64>>, Cause> {
        Ok(Answer::Returned(match operation {
            counter::Operation::Add(_) => Output::Done,
            _ => Output::Found(Some(integer(event.result()?)?)),
        }))
    }
}

impl Recorded for Set<String> {
    fn operation(event: &Event, _: &Options) -> Result<set::Operation<String>, Cause> {
        Ok(match event.operation.as_str() {
            "read" => set::Operation::Read,
            "has" => set::Operation::Has(argument(event)?),
            "add" => set::Operation::Add(argument(event)?),
            "remove" => set::Operation::Remove(argument(event)?),
            _ => return event.unknown_operation("read, has, add, remove"),
        })
    }

    fn initial(value: Option<&Value>, _: &Event) -> Result<Vec<set::Operation<String>>, Cause> {
        Ok(value.map(elements).transpose()?.into_iter().flatten().map(set::Operation::Add).collect())
    }

    fn returned(
        operation: &mut set::Operation<String>,
        event: &Event,
        _: &Options,
    ) -> Result<Answer<Self::Output>, Cause> {
        Ok(Answer::Returned(match operation {
            set::Operation::Read if event.dialect == Dialect::Jepsen && event.value().is_null() => {
                Output::Found(Some(BTreeSet::new()))
            }
            set::Operation::Read => Output::Found(Some(elements(event.result()?)?.collect())),
            set::Operation::Has(_) => match event.result()? {
                Value::Bool(is_there) => Output::Held(*is_there),
                other => return Err(Cause::unexpected("true or false", other)),
            },
            _ => Output::Done,
        }))
    }

    fn shortcut(calls: &[Call<Self>]) -> Option<Shortcut<Self>> {
        let order = |calls: &[Call<Self>], before| growing_set::order(calls, before).ok();
        growing_set::only_grows(calls).then_some(Shortcut { refute: growing_set::refute, order })
    }
}

impl Recorded for Queue<String> {
    fn operation(event: &Event, _: &Options) -> Result<queue::Operation<String>, Cause> {
        Ok(match event.operation.as_str() {
            "push" | "enqueue" => queue::Operation::Push(argument(event)?),
            "pop" | "dequeue" => queue::Operation::Pop,
            _ => return event.unknown_operation("push, pop, enqueue, dequeue"),
        })
    }

    fn initial(value: Option<&Value>, _: &Event) -> Result<Vec<queue::Operation<String>>, Cause> {
        Ok(value.map(elements).transpose()?.into_iter().flatten().map(queue::Operation::Push).collect())
    }

    fn returned(
        operation: &mut queue::Operation<String>,
        event: &Event,
        _: &Options,
    ) -> Result<Answer<Output<String>>, Cause> {
        Ok(Answer::Returned(match operation {
            queue::Operation::Push(_) => Output::Done,
            queue::Operation::Pop => Output::Found(text(event.result()?)),
        }))
    }
}

impl Recorded for Lock<String> {
    fn operation(event: &Event, options: &Options) -> Result<lock::Operation<String>, Cause> {
        // The owner of a lock is the client, unless the event names another one.
        let owner = match options.model {
            Some(options::Model::Mutex) => "anyone".to_owned(),
            _ => text(event.value()).unwrap_or_else(|| event.client.to_string()),
        };
        Ok(match event.operation.as_str() {
            "acquire" => lock::Operation::Acquire(owner),
            "release" => lock::Operation::Release(owner),
            _ => return event.unknown_operation("acquire, release"),
        })
    }

    fn initial(_: Option<&Value>, _: &Event) -> Result<Vec<lock::Operation<String>>, Cause> {
        Ok(Vec::new())
    }

    fn returned(_: &mut lock::Operation<String>, event: &Event, _: &Options) -> Result<Answer<Output<String>>, Cause> {
        Ok(Answer::Returned(held(event)))
    }
}

/// Returns a value as text; none for `null`.
fn text(value: &Value) -> Option<String> {
    (!value.is_null()).then(|| value.to_string())
}

/// Returns the content of a register. No JSON text is the word `nothing`.
fn stored(value: &Value) -> String {
    text(value).unwrap_or_else(|| "nothing".to_owned())
}

fn argument(event: &Event) -> Result<String, Cause> {
    text(event.value()).ok_or_else(|| Cause::NoArgument(event.operation.clone()))
}

fn pair(event: &Event) -> Result<[&Value; 2], Cause> {
    match event.value().as_array().map(Vec::as_slice) {
        Some([from, to]) => Ok([from, to]),
        _ => Err(Cause::unexpected("a value [FROM, TO]", event.value())),
    }
}

fn elements(value: &Value) -> Result<impl Iterator<Item = String>, Cause> {
    Ok(value.as_array().ok_or_else(|| Cause::unexpected("an array", value))?.iter().filter_map(text))
}

/// Returns the accesses of a value such as `[[:read :x 1] [:write :y 2]]`, each with its third part.
fn accesses(event: &Event) -> Result<Vec<(Access, &Value)>, Cause> {
    let misfit = |value| Cause::unexpected("accesses such as [[:read KEY VALUE] [:write KEY VALUE]]", value);
    let accesses = event.value().as_array().ok_or_else(|| misfit(event.value()))?.iter().map(|access| {
        let is =
            |words: [&str; 2]| access[0].as_str().is_some_and(|action| words.iter().any(|word| is_word(action, word)));
        match access.as_array().map(Vec::as_slice) {
            Some([_, key] | [_, key, _]) if is(["read", "r"]) => Ok((Access::Read(name(key)), &access[2])),
            Some([_, key, value]) if is(["write", "w"]) => {
                Ok((Access::Write(Some(name(key)), value.to_string()), value))
            }
            _ => Err(misfit(access)),
        }
    });
    accesses.collect()
}

fn string(value: &Value, event: &Event) -> Result<String, Cause> {
    match (value, event.dialect) {
        (Value::Null, Dialect::Jepsen) => Ok(String::new()),
        (Value::String(_), _) | (_, Dialect::Jepsen) => Ok(name(value)),
        (_, Dialect::Ours) => Err(Cause::unexpected("a string", value)),
    }
}

fn integer(value: &Value) -> Result<i64, Cause> {
    value.as_i64().ok_or_else(|| Cause::unexpected("an integer", value))
}

/// The answer to an operation with a condition. Without a value it succeeded.
fn held<V>(event: &Event) -> Output<V> {
    Output::Held(event.value != Some(Value::Bool(false)))
}
