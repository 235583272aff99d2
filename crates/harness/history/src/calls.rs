//! The invocation of each answer.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::error::{Cause, Error};
use crate::event::{Client, Dialect, Event, Kind, name};
use crate::place::Place;
use crate::quote::quoted;
use crate::read::Events;

/// The receiver of the operations of a file.
pub(crate) trait Judge {
    /// What it needs of an invocation at its answer.
    type Open;

    fn invoke(&mut self, event: Event) -> Result<Self::Open, Cause>;

    fn answer(&mut self, open: Self::Open, event: Event) -> Result<(), Cause>;
}

/// The size of a history.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Counts {
    pub(crate) operations: u64,
    pub(crate) unanswered: u64,
    pub(crate) skipped_lines: u64,
    /// Whether a line has several events.
    pub(crate) is_crowded: bool,
}

/// The place of invocations in a file.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Invocations {
    Recorded,
    /// The file has only answers, and each of them repeats its operation.
    Implied,
}

/// Gives all operations to a judge. It reads the whole file, also after a violation: a damaged file deserves no verdict.
pub(crate) fn feed<J: Judge>(mut events: Events<'_>, invocations: Invocations, judge: &mut J) -> Result<Counts, Error> {
    let mut open: BTreeMap<Client, (Place, J::Open)> = BTreeMap::new();
    let mut counts = Counts::default();
    for event in &mut events {
        let event = event?;
        let (place, client) = (event.place, event.client.clone());
        let here = |cause: Cause| cause.at(place);
        let invoked = match (open.remove(&client), event.kind) {
            (Some((first, _)), Kind::Invoke) => {
                return Err(here(Cause::StillOpen { client: client.to_string(), invoked: first }));
            }
            (None, Kind::Invoke) => {
                counts.operations += 1;
                open.insert(client, (place, judge.invoke(event).map_err(here)?));
                continue;
            }
            (Some((_, invoked)), _) => invoked,
            // A second nemesis has a name of its own.
            (None, Kind::Info) if matches!(client, Client::Name(_)) => {
                counts.skipped_lines += 1;
                continue;
            }
            (None, _) if invocations == Invocations::Implied => {
                counts.operations += 1;
                judge.invoke(event.clone()).map_err(here)?
            }
            (None, _) => return Err(here(Cause::NotInvoked(client.to_string()))),
        };
        counts.unanswered += u64::from(event.kind == Kind::Info);
        judge.answer(invoked, event).map_err(here)?;
    }
    counts.unanswered += open.len() as u64;
    counts.skipped_lines += events.skipped;
    if counts.operations == 0 {
        return Err(Cause::NoOperation { skipped_lines: counts.skipped_lines }.into());
    }
    Ok(Counts { is_crowded: events.is_crowded, ..counts })
}

/// Moves the key of an invocation out of its value. Returns whether it had one.
pub(crate) fn split_key(invocation: &mut Event) -> bool {
    let Some(key) = key_of(invocation).map(name) else { return false };
    invocation.value = invocation.value.take().map(|mut pair| pair[1].take());
    invocation.key = Some(key);
    true
}

/// Removes the key from the value of an answer whose invocation had this one.
pub(crate) fn drop_key(answer: &mut Event, key: &str) -> Result<(), Cause> {
    if let Some(Value::Array(parts)) = &mut answer.value
        && parts.len() == 2
        && answer.kind == Kind::Ok
    {
        if name(&parts[0]) != key {
            return Err(Cause::unexpected(format!("the key {} of the invocation", quoted(key)), name(&parts[0])));
        }
        answer.value = parts.pop();
    }
    Ok(())
}

/// Returns the key of an invocation whose value may have the form `[KEY VALUE]`.
pub(crate) fn key_of(invocation: &Event) -> Option<&Value> {
    let [key, value] = &invocation.value().as_array()?[..] else { return None };
    let is_keyed = match invocation.operation.as_str() {
        "cas" => value.is_array(),
        "txn" | "" => !key.is_array(),
        _ => true,
    };
    (is_keyed && invocation.dialect == Dialect::Jepsen && invocation.key.is_none()).then_some(key)
}

impl Counts {
    /// For example `lines 12 to 15`.
    pub(crate) fn span(self, invoked: Place, answered: Option<Place>) -> String {
        let (unit, number): (_, fn(Place) -> u32) =
            if self.is_crowded { ("event", |place| place.number) } else { ("line", |place| place.line) };
        match answered.filter(|answered| *answered != invoked) {
            Some(answered) => format!("{unit}s {} to {}", number(invoked), number(answered)),
            None => format!("{unit} {}", number(invoked)),
        }
    }
}
