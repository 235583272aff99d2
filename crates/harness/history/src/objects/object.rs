//! The operations of one object, their verdict and its explanation.

use std::fmt::Debug;

use oracle::linearizability::{Answer, Contradiction, History, Recording, Verdict};

use super::call::{Call, Refutation};
use super::recorded::Recorded;
use crate::calls::Counts;
use crate::event::Client;
use crate::page::{self, Bar, Role};
use crate::place::Place;
use crate::quote::clipped;
use crate::report::{Conclusion, SHOWN_MAX};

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

pub(super) enum Judged {
    Linearizable,
    Unjudged,
    Refuted(Refutation),
}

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

    /// Judges the answers before a place.
    pub(super) fn judge(&self, before: Place) -> Judged {
        match M::shortcut(&self.calls) {
            Some(shortcut) => (shortcut.refute)(&self.calls, before).map_or(Judged::Linearizable, Judged::Refuted),
            None if M::are_plainly_linearizable(&self.calls) || self.recording().finds_order() => Judged::Linearizable,
            None => self.search(before).1,
        }
    }

    /// Returns an order that explains the answers before a place.
    fn order(&self, before: Place) -> Option<Vec<usize>> {
        match M::shortcut(&self.calls) {
            Some(shortcut) => (shortcut.order)(&self.calls, before),
            None => Some(self.search(before).0.order()?.into_iter().map(|id| id as usize).collect()),
        }
    }

    fn recording(&self) -> Recording<M> {
        let (mut recording, mut indices) = (Recording::default(), Vec::new());
        for index in self.events.iter().copied() {
            let call = &self.calls[index];
            match (indices.get(index), &call.end) {
                (None, _) => indices.push((!call.is_rejected()).then(|| recording.invoke(call.operation.clone()))),
                (Some(Some(at)), Some((_, Answer::Returned(output)))) => recording.returned(*at, output.clone()),
                (Some(_), _) => {}
            }
        }
        recording
    }

    /// It leaves out the rejected operations. While they are open, they would explain wrong answers, and multiply the orders.
    fn search(&self, before: Place) -> (History<M, usize>, Judged) {
        let (mut history, mut judged, mut invoked) = (History::default(), Judged::Linearizable, 0);
        for index in self.events.iter().copied() {
            let (call, is_invocation) = (&self.calls[index], index == invoked);
            invoked += usize::from(is_invocation);
            match call.end.clone().filter(|_| !is_invocation) {
                _ if call.is_rejected() => {}
                None => history.invoke(index as u64, call.operation.clone(), index),
                Some((place, _)) if place >= before => break,
                Some((place, answer)) => match history.answer(index as u64, answer, index) {
                    Verdict::Linearizable => {}
                    Verdict::Unjudged => judged = Judged::Unjudged,
                    Verdict::Contradiction(found) => {
                        return (history, Judged::Refuted(refutation(place, index, found)));
                    }
                },
            }
        }
        (history, judged)
    }

    pub(super) fn explain(&self, refutation: Refutation, counts: Counts, view: bool) -> Conclusion {
        let Refutation { place, last, others, reason } = refutation;
        let (hidden, named) = others.split_at(others.len().saturating_sub(NAMED_MAX));
        let hidden = (!hidden.is_empty()).then(|| format!("{} earlier responses, and", hidden.len()));
        let named = named.iter().map(|call| (Some(*call), self.sentence(*call, counts)));
        let mut lines = Vec::from_iter(hidden.map(|line| (None, line)).into_iter().chain(named));
        lines.dedup_by(|(_, line), (_, earlier)| line == earlier);
        let reason =
            reason.map_or("no order of operations explains this response".to_owned(), |reason| plain::<M>(reason));
        lines.push((Some(last), format!("{}, but {reason}", self.sentence(last, counts))));
        let html = view.then(|| {
            let mut roles = vec![Role::Plain; self.calls.partition_point(|call| call.invoked < place)];
            others.iter().for_each(|call| roles[*call] = Role::Evidence);
            roles[last] = Role::Breaks;
            let bars: Vec<Bar> =
                roles.into_iter().enumerate().map(|(call, role)| self.bar(call, role, place, counts)).collect();
            page::timeline(&lines, &bars, self.order(place))
        });
        Conclusion::Violated { explanation: lines.into_iter().map(|(_, line)| line).collect(), html }
    }

    /// For example `lines 12 to 15: client 3 got 4 for read`.
    fn sentence(&self, call: usize, counts: Counts) -> String {
        let Call { client, operation, invoked, end } = &self.calls[call];
        let key = self.key.as_ref().map_or(String::new(), |key| format!(" on key {}", clipped(key.clone(), SHOWN_MAX)));
        let Some(client) = client else { return format!("the initial value is {}{key}", self.initial) };
        let output = match end {
            Some((_, Answer::Returned(output))) => shown::<M>(output),
            Some((_, Answer::Rejected)) => "a rejection".to_owned(),
            _ => "no response".to_owned(),
        };
        let span = counts.span(*invoked, end.as_ref().map(|(place, _)| *place));
        format!("{span}: client {client} got {output} for {}{key}", shown::<M>(operation))
    }

    /// Returns the bar of a call, as far as it is known at this place.
    fn bar(&self, call: usize, role: Role, now: Place, counts: Counts) -> Bar {
        let Call { client, operation, invoked, end } = &self.calls[call];
        Bar {
            client: client.as_ref().map_or("initial value".to_owned(), |client| format!("client {client}")),
            operation: shown::<M>(operation),
            answer: match end {
                Some((place, Answer::Returned(output))) if *place <= now => Answer::Returned(shown::<M>(output)),
                // The search knows of a later rejection too.
                Some((_, Answer::Rejected)) => Answer::Rejected,
                _ => Answer::Unknown,
            },
            began: invoked.number,
            ended: end.as_ref().filter(|(place, _)| *place <= now).map(|(place, _)| place.number),
            sentence: self.sentence(call, counts),
            role,
        }
    }
}

fn refutation<M: Recorded>(place: Place, last: usize, found: Option<Box<Contradiction<M, usize>>>) -> Refutation {
    let others = found.iter().flat_map(|found| &found.others).map(|call| call.invoked).collect();
    let possible: Vec<String> =
        found.iter().flat_map(|found| &found.possible).map(|output| format!("{output:?}")).collect();
    let reason = (!possible.is_empty()).then(|| format!("only {} was possible", possible.join(" or ")));
    Refutation { place, last, others, reason }
}

fn shown<M: Recorded>(value: &impl Debug) -> String {
    plain::<M>(format!("{value:?}"))
}

/// Removes the quotes that `Debug` puts around each value.
///
/// The values of most models are JSON texts, so their inner quotes stay: `"1"` is not `1`. A text of a map keeps its quotes if it is not
/// one word.
fn plain<M: Recorded>(text: String) -> String {
    let is_word = |value: &str| !value.is_empty() && !value.contains([' ', '\\']);
    if M::IS_MAP && !text.split('"').skip(1).step_by(2).all(is_word) {
        return clipped(text, SHOWN_MAX);
    }
    clipped(text.split("\\\"").map(|part| part.replace('"', "")).collect::<Vec<_>>().join("\""), SHOWN_MAX)
}

#[cfg(test)]
mod tests {
    use oracle::linearizability::model::register;
    use oracle::linearizability::model::set::Operation;
    use oracle::linearizability::{Model, Output, Register, Set};
    use sim::mix;

    use super::*;

    /// Returns a history of three clients. Each operation takes effect when it begins, but some reads flip an element.
    fn random_set(seed: u64) -> Object<Set<String>> {
        let mut object = Object::new(None, String::new(), Vec::new());
        let (mut state, mut open) = (Set::default(), [const { None }; 3]);
        for number in 1..24 {
            let draw = |label: u64, end: u64| mix(mix(seed, number.into()), label) % end;
            let (client, place) = (draw(0, 3), Place { number, ..Place::default() });
            if let Some((call, output)) = open[client as usize].take() {
                let answers = [Answer::Unknown, Answer::Unknown, Answer::Rejected];
                object.answer(
                    call,
                    answers.get(draw(1, 16) as usize).cloned().unwrap_or(Answer::Returned(output)),
                    place,
                );
                continue;
            }
            let element = draw(2, 5).to_string();
            let operation = if draw(3, 2) == 0 { Operation::Read } else { Operation::Add(element.clone()) };
            let mut output = state.apply(&operation);
            if let Output::Found(Some(found)) = &mut output
                && draw(4, 4) == 0
                && !found.remove(&element)
            {
                found.insert(element);
            }
            open[client as usize] = Some((object.invoke(Client::Number(client), operation, place), output));
        }
        object
    }

    /// Returns a history of four clients. Each read finds one of the last three values, even that of a later or rejected write.
    fn random_register(seed: u64) -> Object<Register<String>> {
        let write = |value: u64| register::Operation::Write(value.to_string());
        let (mut object, mut open, mut last) = (Object::new(None, String::new(), vec![write(0)]), [None; 4], 0_u64);
        for number in 1..24 {
            let draw = |label: u64, end: u64| mix(mix(seed, number.into()), label) % end;
            let (client, place) = (draw(0, 4), Place { number, ..Place::default() });
            let Some(call) = open[client as usize].take() else {
                let writes = draw(1, 2) == 0;
                last += u64::from(writes);
                let operation = if writes { write(last) } else { register::Operation::Read };
                open[client as usize] = Some(object.invoke(Client::Number(client), operation, place));
                continue;
            };
            let found = (last + u64::from(draw(2, 32) == 0)).saturating_sub(draw(3, 3));
            let answer = match (draw(4, 16), object.operation_mut(call)) {
                (0, _) => Answer::Rejected,
                (1 | 2, _) => Answer::Unknown,
                (_, register::Operation::Read) => Answer::Returned(Output::Found(Some(found.to_string()))),
                _ => Answer::Returned(Output::Done),
            };
            object.answer(call, answer, place);
        }
        object
    }

    #[test]
    fn unique_writes_have_the_verdict_of_the_search() {
        let mut valid = 0;
        for seed in 0..10_000 {
            let object = random_register(seed);
            let is_valid = matches!(object.search(Place::END).1, Judged::Linearizable);
            assert_eq!(Register::are_plainly_linearizable(&object.calls), is_valid, "seed {seed}");
            assert_eq!(object.recording().finds_order(), is_valid, "seed {seed}");
            valid += u32::from(is_valid);
        }
        assert!((2_000..8_000).contains(&valid), "{valid}");
    }

    #[test]
    fn a_growing_set_has_the_verdict_of_the_search_and_an_order_that_works() {
        let place = |judged| if let Judged::Refuted(refutation) = judged { refutation.place } else { Place::END };
        let mut refuted = 0;
        for seed in 0..3_000 {
            let object = random_set(seed);
            let end = place(object.judge(Place::END));
            assert_eq!(end, place(object.search(Place::END).1), "seed {seed}");
            refuted += u32::from(end != Place::END);

            let (order, mut state, mut now) = (object.order(end).expect("an order"), Set::default(), Place::default());
            for call in order.iter().map(|call| &object.calls[*call]) {
                let output = state.apply(&call.operation);
                now = now.max(call.invoked);
                assert!(call.returned(end).is_none_or(|(ended, got)| now < ended && *got == output), "seed {seed}");
            }
            assert!(
                (0..object.calls.len()).all(|call| object.calls[call].returned(end).is_none() || order.contains(&call))
            );
        }
        assert!((600..2_400).contains(&refuted), "{refuted}");
    }
}
