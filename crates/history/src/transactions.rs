//! The judge of isolation. A transaction has the form `[[:append 1 2] [:r 1 [2]]]`.

use std::collections::BTreeMap;

use oracle::isolation::{Access, Anomaly, History, Kind as AnomalyKind, Level, Names, Reads, Transaction, Verdict};
use oracle::linearizability::Answer;
use serde_json::Value;

use crate::calls::{Counts, Invocations, Judge, feed};
use crate::event::{Client, Error, Event, Kind, Place, clipped, is_word, name, quoted};
use crate::options::{Model, Options};
use crate::page::{self, Card};
use crate::read::Events;
use crate::report::{Finding, Report, SHOWN_MAX};

/// A key or value below this number stands for itself. All others get the numbers from here on.
const FIRST_NAMED: u64 = 1 << 63;

struct Analysis<'a> {
    options: &'a Options,
    history: History,
    verdict: Verdict,
    calls: Vec<Call>,
    numbers: Numbers,
    /// The answers, if they wait for the last invocation.
    delayed: Option<Vec<(u64, Answer<Reads>)>>,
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

pub(crate) fn judge(events: Events<'_>, options: &Options) -> Result<Report, Error> {
    let mut level = options.level.unwrap_or(Level::StrictSerializable);
    let has_invocations = events.clone().map_while(Result::ok).any(|event| event.kind == Kind::Invoke);
    let invocations = if has_invocations { Invocations::Recorded } else { Invocations::Implied };
    if !has_invocations {
        // Nothing is known about real time.
        level = level.min(Level::Serializable);
    }
    let (mut analysis, mut counts) = Analysis::of(events.clone(), invocations, level, options, !has_invocations)?;
    let mut anomaly = analysis.history.anomaly(&analysis);
    // The order of lines matters only for real time. If the logs of clients are concatenated, a write can follow its read.
    let is_garbage = anomaly.as_ref().is_some_and(|anomaly| anomaly.kind == AnomalyKind::GarbageRead);
    if is_garbage && has_invocations && level < Level::StrictSerializable {
        (analysis, counts) = Analysis::of(events, invocations, level, options, true)?;
        anomaly = analysis.history.anomaly(&analysis);
    }
    let finding = match anomaly {
        Some(anomaly) => analysis.explain(&anomaly, counts),
        None if analysis.verdict == Verdict::Unjudged => Finding::Unjudged("there are too many dependencies"),
        None if options.model == Some(Model::RwRegister) => Finding::Holds(", as far as registers show"),
        None => Finding::Holds(""),
    };
    let promise = match level {
        Level::ReadCommitted => "read committed",
        Level::SnapshotIsolation => "snapshot isolated",
        Level::Serializable => "serializable",
        _ => "strict serializable",
    };
    Ok(Report { promise, counts, finding })
}

impl<'a> Analysis<'a> {
    fn of(
        events: Events<'_>,
        invocations: Invocations,
        level: Level,
        options: &'a Options,
        delays_answers: bool,
    ) -> Result<(Analysis<'a>, Counts), Error> {
        let mut analysis = Analysis {
            options,
            history: History::new(level),
            verdict: Verdict::Holds,
            calls: Vec::new(),
            numbers: Numbers::default(),
            delayed: delays_answers.then(Vec::new),
        };
        let counts = feed(events, invocations, &mut analysis)?;
        for (id, answer) in analysis.delayed.take().unwrap_or_default() {
            analysis.judge(id, answer).map_err(|cause| analysis.calls[id as usize].invoked.error(cause))?;
        }
        Ok((analysis, counts))
    }

    fn judge(&mut self, id: u64, answer: Answer<Reads>) -> Result<(), String> {
        self.verdict = self.history.answer(id, answer).map_err(|misuse| misuse.explain(self))?;
        Ok(())
    }

    /// Returns an access, and its third part.
    fn access<'v>(&mut self, access: &'v Value) -> Result<(Access, &'v Value), String> {
        let has_lists = self.options.model == Some(Model::ListAppend);
        let misfit = || {
            let write = if has_lists { "append" } else { "w" };
            format!("expected [:r KEY VALUE] or [:{write} KEY VALUE], received {}", quoted(access))
        };
        let (action, key, value) = match access.as_array().map(Vec::as_slice) {
            Some([Value::String(action), key, value]) => (action, key, value),
            Some([Value::String(action), key]) => (action, key, &Value::Null),
            _ => return Err(misfit()),
        };
        let (key, is) = (self.numbers.of(key), |word| is_word(action, word));
        let access = match has_lists {
            _ if is("r") || is("read") => Access::Read { key },
            _ if self.is_empty(value) => {
                return Err(format!("expected a new value in each write, received {}", quoted(access)));
            }
            true if is("append") => Access::Append { key, value: self.numbers.of(value) },
            false if is("w") || is("write") => Access::Write { key, value: self.numbers.of(value) },
            _ => return Err(misfit()),
        };
        Ok((access, value))
    }

    fn reads(&mut self, transaction: &Transaction, event: &Event) -> Result<Reads, String> {
        let (accesses, mut reads) = (accesses(event)?, Reads::new());
        let mut invoked = transaction.accesses.iter();
        let differs = || format!("expected the accesses of the invocation, received {}", quoted(event.value()));
        for access in accesses {
            let (access, found) = self.access(access)?;
            match found {
                _ if invoked.next() != Some(&access) => return Err(differs()),
                _ if !matches!(access, Access::Read { .. }) => {}
                _ if self.is_empty(found) => reads.push(Vec::new()),
                _ if self.options.model == Some(Model::RwRegister) => reads.push(vec![self.numbers.of(found)]),
                Value::Array(values) => reads.push(values.iter().map(|value| self.numbers.of(value)).collect()),
                _ => return Err(format!("expected a list as the result of a read, received {}", quoted(found))),
            }
        }
        if invoked.next().is_some() { Err(differs()) } else { Ok(reads) }
    }

    /// Whether a value is that of a key before its first write.
    fn is_empty(&self, value: &Value) -> bool {
        value.is_null() && self.options.initial.is_none() || self.options.initial.as_ref() == Some(value)
    }

    fn explain(&self, anomaly: &Anomaly, counts: Counts) -> Finding {
        let card = |involved: &oracle::isolation::Involved| {
            let Call { client, invoked, end } = &self.calls[involved.id as usize];
            let fate = match end {
                Some((_, Kind::Ok)) => "",
                Some((_, Kind::Fail)) => ", failed",
                _ => ", without an answer",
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
        Finding::Violated { explanation, html: self.options.view.then(|| page::anomaly(anomaly, &cards)) }
    }
}

fn accesses(event: &Event) -> Result<&Vec<Value>, String> {
    event
        .value()
        .as_array()
        .ok_or_else(|| format!("expected the accesses of a transaction, received {}", quoted(event.value())))
}

impl Judge for Analysis<'_> {
    type Open = (u64, Transaction);

    fn invoke(&mut self, event: Event) -> Result<(u64, Transaction), String> {
        let accesses = accesses(&event)?.iter().map(|access| Ok(self.access(access)?.0));
        let transaction = Transaction::new(accesses.collect::<Result<Vec<Access>, String>>()?);
        let id = self.calls.len() as u64;
        self.calls.push(Call { client: event.client, invoked: event.place, end: None });
        self.history.invoke(id, &transaction).map_err(|misuse| misuse.explain(self))?;
        Ok((id, transaction))
    }

    fn answer(&mut self, (id, transaction): (u64, Transaction), event: Event) -> Result<(), String> {
        self.calls[id as usize].end = Some((event.place, event.kind));
        let answer = match event.kind {
            Kind::Ok => Answer::Returned(self.reads(&transaction, &event)?),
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
