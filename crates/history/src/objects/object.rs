//! The operations of one object, their verdict and its explanation.

use std::fmt::Debug;

use oracle::linearizability::{Answer, Contradiction, History, Verdict};

use super::recorded::Recorded;
use crate::calls::Counts;
use crate::event::{Client, Place, clipped};
use crate::page::{self, Bar, Role};
use crate::report::{Finding, SHOWN_MAX};

/// The most earlier answers that an explanation names.
const NAMED_MAX: usize = 12;

pub(super) struct Object<M: Recorded> {
    /// The key, unless each operation names it.
    key: Option<String>,
    /// The initial value, as text.
    initial: String,
    /// The operations that make the initial value come first.
    calls: Vec<Call<M>>,
    /// The index of a call at its invocation, and again at its answer.
    events: Vec<usize>,
}

struct Call<M: Recorded> {
    /// The initial value has none.
    client: Option<Client>,
    operation: M::Operation,
    invoked: Place,
    end: Option<(Place, Answer<M::Output>)>,
}

/// The first answer that is not explained, or else the first that is not judged.
type Trouble<M> = Option<(Place, Verdict<M, usize>)>;

impl<M: Recorded> Object<M> {
    /// Creates an object with the initial value that these operations make.
    pub(super) fn new(key: Option<String>, initial: String, operations: Vec<M::Operation>) -> Object<M> {
        let (mut object, mut state) = (Object { key, initial, calls: Vec::new(), events: Vec::new() }, M::default());
        for operation in operations {
            let end = Some((Place::default(), Answer::Returned(state.apply(&operation))));
            object.events.extend([object.calls.len(); 2]);
            object.calls.push(Call { client: None, operation, invoked: Place::default(), end });
        }
        object
    }

    /// Returns the index of the call.
    pub(super) fn invoke(&mut self, client: Client, operation: M::Operation, invoked: Place) -> usize {
        self.events.push(self.calls.len());
        self.calls.push(Call { client: Some(client), operation, invoked, end: None });
        self.calls.len() - 1
    }

    pub(super) fn operation_mut(&mut self, call: usize) -> &mut M::Operation {
        &mut self.calls[call].operation
    }

    pub(super) fn answer(&mut self, call: usize, answer: Answer<M::Output>, place: Place) {
        self.events.push(call);
        self.calls[call].end = Some((place, answer));
    }

    /// Judges the events before an answer, or all.
    ///
    /// It leaves out the rejected operations. While they are open, they would explain wrong answers, and multiply the orders.
    pub(super) fn replay(&self, before: Option<Place>) -> (History<M, usize>, Trouble<M>) {
        let (mut history, mut trouble, mut invoked) = (History::default(), None, 0);
        for index in self.events.iter().copied() {
            let Call { operation, end, .. } = &self.calls[index];
            let is_invocation = index == invoked;
            invoked += usize::from(is_invocation);
            if matches!(end, Some((_, Answer::Rejected))) {
                continue;
            }
            if is_invocation {
                history.invoke(index as u64, operation.clone(), index);
                continue;
            }
            let Some((place, answer)) = end.clone().filter(|(place, _)| before.is_none_or(|before| *place < before))
            else {
                break;
            };
            match history.answer(index as u64, answer, index) {
                Verdict::Linearizable => {}
                Verdict::Unjudged => _ = trouble.get_or_insert((place, Verdict::Unjudged)),
                contradiction => return (history, Some((place, contradiction))),
            }
        }
        (history, trouble)
    }

    /// Explains the contradiction in the answer at this place.
    pub(super) fn explain(
        &self,
        place: Place,
        found: Option<&Contradiction<M, usize>>,
        counts: Counts,
        view: bool,
    ) -> Finding {
        let last = self.calls.iter().position(|call| call.end.as_ref().is_some_and(|(end, _)| *end == place));
        let last = last.expect("the place is that of an answer");
        let others: Vec<usize> = found.iter().flat_map(|found| &found.others).map(|call| call.invoked).collect();
        let output = found.and_then(|found| found.last.output.as_ref());
        let reason = match found.map_or(&[][..], |found| &found.possible) {
            [] => "no order of operations explains this answer".to_owned(),
            possible => {
                output.and_then(|output| M::difference(output, possible)).map(|text| unquoted(&text)).unwrap_or_else(
                    || format!("only {} was possible", possible.iter().map(shown).collect::<Vec<_>>().join(" or ")),
                )
            }
        };
        let (hidden, named) = others.split_at(others.len().saturating_sub(NAMED_MAX));
        let hidden = (!hidden.is_empty()).then(|| format!("{} earlier answers, and", hidden.len()));
        let mut explanation: Vec<String> =
            hidden.into_iter().chain(named.iter().map(|call| self.sentence(*call, counts))).collect();
        explanation.dedup();
        explanation.push(format!("{}, but {reason}", self.sentence(last, counts)));
        let html = view.then(|| {
            let role = |call| match call {
                _ if call == last => Role::Breaks,
                _ if others.contains(&call) => Role::Evidence,
                _ => Role::Plain,
            };
            let begun = (0..self.calls.len()).take_while(|call| self.calls[*call].invoked < place);
            let bars: Vec<Bar> = begun.map(|call| self.bar(call, role(call), place, counts)).collect();
            let order = self.replay(Some(place)).0.order();
            page::timeline(&explanation, &bars, order.map(|order| order.into_iter().map(|id| id as usize).collect()))
        });
        Finding::Violated { explanation, html }
    }

    /// For example `lines 12 to 15: client 3 got 4 for read`.
    fn sentence(&self, call: usize, counts: Counts) -> String {
        let Call { client, operation, invoked, end } = &self.calls[call];
        let key = self.key.as_ref().map_or(String::new(), |key| format!(" on key {}", clipped(key.clone(), SHOWN_MAX)));
        let Some(client) = client else { return format!("the initial value is {}{key}", self.initial) };
        let output = match end {
            Some((_, Answer::Returned(output))) => shown(output),
            Some((_, Answer::Rejected)) => "a rejection".to_owned(),
            _ => "no answer".to_owned(),
        };
        let span = counts.span(*invoked, end.as_ref().map(|(place, _)| *place));
        format!("{span}: client {client} got {output} for {}{key}", shown(operation))
    }

    /// Returns the bar of a call, as far as it is known at this place.
    fn bar(&self, call: usize, role: Role, now: Place, counts: Counts) -> Bar {
        let Call { client, operation, invoked, end } = &self.calls[call];
        // The search knows of a later rejection too.
        let end = end.as_ref().filter(|(place, answer)| *place <= now || *answer == Answer::Rejected);
        Bar {
            client: client.as_ref().map_or("initial".to_owned(), |client| format!("client {client}")),
            operation: shown(operation),
            answer: match end.map(|(_, answer)| answer) {
                Some(Answer::Returned(output)) => Answer::Returned(shown(output)),
                Some(Answer::Rejected) => Answer::Rejected,
                _ => Answer::Unknown,
            },
            began: invoked.number,
            ended: end.map(|(place, _)| place.number).filter(|ended| *ended <= now.number),
            sentence: self.sentence(call, counts),
            role,
        }
    }
}

fn shown(value: &impl Debug) -> String {
    unquoted(&format!("{value:?}"))
}

/// Values are JSON texts. Only their inner quotes say something: `"1"` is not `1`.
fn unquoted(text: &str) -> String {
    let text = text.split("\\\"").map(|part| part.replace('"', "")).collect::<Vec<_>>().join("\"");
    if text.is_empty() { "an empty text".to_owned() } else { clipped(text, SHOWN_MAX) }
}
