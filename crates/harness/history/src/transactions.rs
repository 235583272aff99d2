//! The judge of isolation. A transaction has the form `[[:append 1 2] [:r 1 [2]]]`.

use std::collections::BTreeMap;

use oracle::isolation::{Access, Anomaly, History, Kind as AnomalyKind, Level, Names, Reads, Transaction, Verdict};
use oracle::linearizability::Answer;
use serde_json::Value;

use crate::calls::{Counts, Invocations, Judge, drop_key, feed, split_key};
use crate::error::{Cause, Error};
use crate::event::{Client, Event, Kind, is_word, name};
use crate::options::{Model, Options};
use crate::page::{self, Card};
use crate::place::Place;
use crate::quote::clipped;
use crate::read::Events;
use crate::report::{Conclusion, Report, SHOWN_MAX};

/// A key or value below this number stands for itself. All others get the numbers from here on.
const FIRST_NAMED: u64 = 1 << 63;

struct Analysis<'a> {
    options: &'a Options,
    has_keys: bool,
    has_read: bool,
    history: History,
    verdict: Verdict,
    calls: Vec<Call>,
    numbers: Numbers,
    /// The answers, if they wait for the last invocation.
    delayed: Option<Vec<(u64, Answer<Reads>)>>,
}

/// A transaction without an answer yet.
struct Open {
    id: u64,
    transaction: Transaction,
    /// The key in front of its accesses, with `jepsen.independent`.
    key: Option<String>,
}

struct Call {
    client: Client,
    invoked: Place,
    end: Option<(Place, Kind)>,
}

/// The numbers of the keys and values that are no small integers.
#[derive(Default)]
struct Numbers {
    by_text: BTreeMap<String, u64>,
    values: Vec<Value>,
}

pub(crate) fn judge(events: Events<'_>, has_keys: bool, options: &Options) -> Result<Report, Error> {
    let has_invocations =
        events.clone().find(|event| event.as_ref().map_or(true, |it| it.kind == Kind::Invoke)).transpose()?.is_some();
    let (invocations, level) = match (has_invocations, options.level) {
        (true, level) => (Invocations::Recorded, level.unwrap_or(Level::StrictSerializable)),
        (false, Some(Level::StrictSerializable)) => {
            return Err(Cause::NoRealTime.into());
        }
        (false, level) => (Invocations::Implied, level.unwrap_or(Level::Serializable)),
    };
    let analyse = |delays_answers: bool| {
        let mut analysis = Analysis {
            options,
            has_keys,
            history: History::new(level),
            verdict: Verdict::Holds,
            calls: Vec::new(),
            numbers: Numbers::default(),
            delayed: delays_answers.then(Vec::new),
            has_read: false,
        };
        let counts = feed(events.clone(), invocations, &mut analysis)?;
        for (id, answer) in analysis.delayed.take().unwrap_or_default() {
            analysis.judge(id, answer).map_err(|cause| cause.at(analysis.calls[id as usize].invoked))?;
        }
        Ok::<_, Error>((analysis.history.anomaly(&analysis), analysis, counts))
    };
    let (mut anomaly, mut analysis, mut counts) = analyse(!has_invocations)?;
    // The order of lines matters only for real time. If the logs of clients are concatenated, a write can follow its read.
    let is_garbage = anomaly.as_ref().is_some_and(|anomaly| anomaly.kind == AnomalyKind::GarbageRead);
    if is_garbage && has_invocations && level != Level::StrictSerializable {
        (anomaly, analysis, counts) = analyse(true)?;
    }
    let conclusion = match anomaly {
        Some(anomaly) => analysis.explain(&anomaly, counts),
        None if analysis.verdict == Verdict::Unjudged => Conclusion::Unjudged("there are too many dependencies"),
        None if options.model == Some(Model::RwRegister) => Conclusion::Holds(", as far as registers show"),
        None => Conclusion::Holds(""),
    };
    let promise = if level == Level::SnapshotIsolation { "snapshot isolated" } else { level.name() };
    Ok(Report { promise, counts, keys: 0, has_read: analysis.has_read, conclusion })
}

impl Analysis<'_> {
    fn judge(&mut self, id: u64, answer: Answer<Reads>) -> Result<(), Cause> {
        self.verdict = self.history.answer(id, answer).map_err(|misuse| Cause::Misuse(misuse.explain(self)))?;
        Ok(())
    }

    /// Returns an access, and its third part unless that is the initial value. `outer` is the key of the whole transaction.
    fn access<'v>(&mut self, access: &'v Value, outer: Option<&str>) -> Result<(Access, Option<&'v Value>), Cause> {
        let has_lists = self.options.model == Some(Model::ListAppend);
        let misfit = || {
            let write = if has_lists { "append" } else { "w" };
            Cause::unexpected(format!("[:r KEY VALUE] or [:{write} KEY VALUE]"), access)
        };
        let (action, key, value) = match access.as_array().map(Vec::as_slice) {
            Some([Value::String(action), key, value]) => (action, key, value),
            Some([Value::String(action), key]) => (action, key, &Value::Null),
            _ => return Err(misfit()),
        };
        let initial = match &self.options.initial {
            Some(Value::Object(by_key)) => by_key.get(&name(key)),
            initial => initial.as_ref(),
        };
        let is_initial = value == initial.unwrap_or(&Value::Null);
        let key = match outer {
            Some(outer) => self.numbers.of(&format!("key {outer}/{}", name(key)).into()),
            None => self.numbers.of(key),
        };
        let is = |word| is_word(action, word);
        let access = match has_lists {
            _ if is("r") || is("read") => Access::Read { key },
            _ if is_initial => {
                return Err(Cause::unexpected("a new value in each write", access));
            }
            true if is("append") => Access::Append { key, value: self.numbers.of(value) },
            false if is("w") || is("write") => Access::Write { key, value: self.numbers.of(value) },
            _ => return Err(misfit()),
        };
        Ok((access, Some(value).filter(|_| !is_initial)))
    }

    fn reads(&mut self, Open { transaction, key, .. }: &Open, event: &Event) -> Result<Reads, Cause> {
        let (mut invoked, mut reads) = (transaction.accesses.iter(), Reads::new());
        if event.value().is_null() && !invoked.clone().any(|access| matches!(access, Access::Read { .. })) {
            return Ok(reads);
        }
        let differs = || Cause::unexpected("the accesses of the invocation", event.value());
        for access in accesses(event)? {
            let (access, found) = self.access(access, key.as_deref())?;
            match found {
                _ if invoked.next() != Some(&access) => return Err(differs()),
                _ if !matches!(access, Access::Read { .. }) => {}
                None => reads.push(Vec::new()),
                Some(found) if self.options.model == Some(Model::RwRegister) => {
                    reads.push(vec![self.numbers.of(found)])
                }
                Some(Value::Array(values)) => reads.push(values.iter().map(|value| self.numbers.of(value)).collect()),
                Some(found) => {
                    return Err(Cause::unexpected("a list as the result of a read", found));
                }
            }
        }
        self.has_read |= !reads.is_empty();
        if invoked.next().is_some() { Err(differs()) } else { Ok(reads) }
    }

    fn explain(&self, anomaly: &Anomaly, counts: Counts) -> Conclusion {
        let card = |involved: &oracle::isolation::Involved| {
            let Call { client, invoked, end } = &self.calls[involved.id as usize];
            let fate = match end {
                Some((_, Kind::Ok)) => "",
                Some((_, Kind::Fail)) => ", failed",
                _ => ", without a response",
            };
            let origin = format!("{}, client {client}{fate}", counts.span(*invoked, end.map(|(place, _)| place)));
            Card { name: self.transaction(involved.id), origin, accesses: involved.accesses.clone() }
        };
        let cards: Vec<Card> = anomaly.transactions.iter().map(card).collect();
        let mut explanation = vec![format!("{}: {}", anomaly.name(), anomaly.summary)];
        for (at, edge) in anomaly.cycle.iter().enumerate() {
            let (from, to) = (&cards[at].name, &cards[(at + 1) % anomaly.cycle.len()].name);
            explanation.push(format!("  {from} -{}-> {to}: {}", edge.dependency, edge.sentence));
        }
        let line =
            |card: &Card| format!("{} ({}): {}", card.name, card.origin, clipped(card.accesses.join(", "), SHOWN_MAX));
        explanation.extend(cards.iter().map(line));
        Conclusion::Violated { explanation, html: self.options.view.then(|| page::anomaly(anomaly, &cards)) }
    }
}

fn accesses(event: &Event) -> Result<&Vec<Value>, Cause> {
    event.value().as_array().ok_or_else(|| Cause::unexpected("the accesses of a transaction", event.value()))
}

impl Judge for Analysis<'_> {
    type Open = Open;

    fn invoke(&mut self, mut event: Event) -> Result<Open, Cause> {
        let key = (self.has_keys && !event.value()[0].is_array() && split_key(&mut event))
            .then(|| event.key.take())
            .flatten();
        let accesses = accesses(&event)?.iter().map(|access| Ok(self.access(access, key.as_deref())?.0));
        let transaction = Transaction::new(accesses.collect::<Result<Vec<Access>, Cause>>()?);
        let id = self.calls.len() as u64;
        self.calls.push(Call { client: event.client, invoked: event.place, end: None });
        self.history.invoke(id, &transaction).map_err(|misuse| Cause::Misuse(misuse.explain(self)))?;
        Ok(Open { id, transaction, key })
    }

    fn answer(&mut self, open: Open, mut event: Event) -> Result<(), Cause> {
        let id = open.id;
        self.calls[id as usize].end = Some((event.place, event.kind));
        open.key.iter().try_for_each(|key| drop_key(&mut event, key))?;
        let answer = match event.kind {
            Kind::Ok => Answer::Returned(self.reads(&open, &event)?),
            Kind::Fail => Answer::Rejected,
            Kind::Info | Kind::Invoke => Answer::Unknown,
        };
        match &mut self.delayed {
            Some(delayed) => delayed.push((id, answer)),
            None => self.judge(id, answer)?,
        }
        Ok(())
    }
}

impl Names for Analysis<'_> {
    fn transaction(&self, id: u64) -> String {
        format!("T{}", id + 1)
    }

    fn key(&self, key: u64) -> String {
        match self.numbers.value(key) {
            Value::String(text) => clipped(text, SHOWN_MAX),
            other => format!("key {}", clipped(name(&other), SHOWN_MAX)),
        }
    }

    fn value(&self, value: u64) -> String {
        clipped(self.numbers.value(value).to_string(), SHOWN_MAX)
    }
}

impl Numbers {
    fn of(&mut self, value: &Value) -> u64 {
        value.as_u64().filter(|number| *number < FIRST_NAMED).unwrap_or_else(|| {
            *self.by_text.entry(value.to_string()).or_insert_with(|| {
                self.values.push(value.clone());
                FIRST_NAMED + self.values.len() as u64 - 1
            })
        })
    }

    fn value(&self, number: u64) -> Value {
        number.checked_sub(FIRST_NAMED).map_or(number.into(), |index| self.values[index as usize].clone())
    }
}
