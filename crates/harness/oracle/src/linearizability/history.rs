//! The operations of one object, judged while they happen.

use super::answer::{Answer, Interval};
use super::contradiction::{self, Contradiction};
use super::model::Model;
use super::order::Order;
use super::search::{Expected, OPEN, Present, Scope, Search, Step, Stop};
use super::trail::{self, Trail};

/// The most presents that one search visits, in addition to ten for each operation. Beyond this number the history remains
/// unjudged.
const VISITS_MAX: u64 = 200_000;

/// The same for an attempt to continue the known order.
const CONTINUED_MAX: u64 = 64;

/// The number of operations after which the history forgets older ones. Most runs are shorter.
const STEPS_MAX: usize = 4_096;

/// The most presents that replace the forgotten operations.
const PRESENTS_MAX: usize = 64;

/// The history of one object. `T` describes the moment of an event, such as a time or a line number.
#[derive(Clone, Debug)]
pub struct History<M: Model, T> {
    steps: Vec<Step<M>>,
    intervals: Vec<Interval<T>>,
    /// The number of steps at which the history forgets some.
    steps_max: usize,
    /// The number of events so far.
    now: u64,
    forgotten: Forgotten<M>,
    explained: Explained<M>,
}

/// The possible presents after the forgotten operations.
#[derive(Clone, Debug)]
struct Forgotten<M: Model> {
    presents: Vec<Present<M>>,
    /// Whether these are all. Only then is a contradiction certain.
    is_complete: bool,
}

/// The judgement about a history.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Verdict<M: Model, T> {
    /// An order of operations explains all answers so far.
    Linearizable,
    /// No order explains the last answer. The explanation is missing if it needs too long a search.
    Contradiction(Option<Box<Contradiction<M, T>>>),
    /// The search exceeded its budget, or found a contradiction before.
    Unjudged,
}

/// The explanation for the answers so far.
#[derive(Clone, Debug)]
enum Explained<M: Model> {
    /// The order known from the system.
    Ordered(Order<M>),
    /// An order found by a search.
    Searched(Found<M>),
    /// None: the history is not judged any more.
    Unjudged,
}

/// The order found by the last search.
#[derive(Clone, Debug)]
struct Found<M: Model> {
    /// The open steps that can change the state.
    open: Vec<usize>,
    /// The present, and two earlier ones in the same order.
    presents: [Present<M>; 3],
    /// The number of answers since the second present.
    age: u32,
}

impl<M: Model, T> Default for History<M, T> {
    fn default() -> History<M, T> {
        let forgotten = Forgotten { presents: vec![Present::default()], is_complete: true };
        let explained = Explained::Ordered(Order::default());
        let (steps, intervals) = (Vec::new(), Vec::new());
        History { steps, intervals, steps_max: STEPS_MAX, now: 0, forgotten, explained }
    }
}

impl<M: Model, T: Clone> History<M, T> {
    /// Begins an operation. No two operations have the same `id`.
    pub fn invoke(&mut self, id: u64, operation: M::Operation, at: T) {
        if self.steps.len() >= self.steps_max {
            self.forget();
        }
        match &mut self.explained {
            Explained::Ordered(order) => order.invoke(id, operation.clone()),
            Explained::Searched(found) if M::writes(&operation, None) => found.open.push(self.steps.len()),
            Explained::Searched(..) => {}
            Explained::Unjudged => return,
        }
        self.now += 1;
        self.steps.push(Step::new(operation, self.now));
        self.intervals.push(Interval { id, began: at, ended: None });
    }

    /// Takes note that an operation took effect now, according to the system.
    ///
    /// This is a hint. It saves the search as long as it explains all answers.
    pub fn take_effect(&mut self, id: u64) {
        if let Explained::Ordered(order) = &mut self.explained {
            order.take_effect(id);
        }
    }

    /// Ends an operation, and judges the history so far.
    pub fn answer(&mut self, id: u64, answer: Answer<M::Output>, at: T) -> Verdict<M, T> {
        if matches!(self.explained, Explained::Unjudged) {
            return Verdict::Unjudged;
        }
        let is_explained =
            if let Explained::Ordered(order) = &mut self.explained { order.explains(id, &answer) } else { false };
        let Some(last) = self.intervals.iter().rposition(|interval| interval.id == id && interval.ended.is_none())
        else {
            // The operation is forgotten, and with it the states that it could have seen.
            let is_judged = is_explained || answer == Answer::Unknown;
            return if is_judged { Verdict::Linearizable } else { Verdict::Unjudged };
        };
        self.intervals[last].ended = Some(at);
        let output = match answer {
            Answer::Returned(output) => Expected::Only(output),
            Answer::Rejected => Expected::Nothing,
            Answer::Unknown => return Verdict::Linearizable,
        };
        self.now += 1;
        self.steps[last].end(self.now, output);
        self.forgotten.presents.retain_mut(|present| present.end(last, &self.steps));
        if is_explained || self.goes_on(last) {
            return Verdict::Linearizable;
        }
        let open = self.open();
        let found = Search::new(&self.steps, &open, &self.forgotten.presents).find(OPEN, self.visits_max());
        match found {
            Ok(present) => {
                let presents = [present.clone(), present.clone(), present];
                self.explained = Explained::Searched(Found { open, presents, age: 0 });
                Verdict::Linearizable
            }
            Err(Stop::Exhausted) if self.forgotten.is_complete => {
                self.explained = Explained::Unjudged;
                let explained = contradiction::explain(&self.forgotten.presents, &self.steps, &self.intervals, last);
                Verdict::Contradiction(explained.map(Box::new))
            }
            Err(_) => {
                self.explained = Explained::Unjudged;
                Verdict::Unjudged
            }
        }
    }

    /// Returns the ids of operations in an order that explains all answers so far. It lacks the forgotten ones, and those without an
    /// answer that it does not need. Returns `None` after a contradiction, or if the search is too long.
    pub fn order(&self) -> Option<Vec<u64>> {
        if matches!(self.explained, Explained::Unjudged) {
            return None;
        }
        let mut starts = self.forgotten.presents.clone();
        starts.iter_mut().for_each(|start| start.trail = Some(Trail::default()));
        let open = self.open();
        let found = Search::new(&self.steps, &open, &starts).find(OPEN, self.visits_max()).ok()?;
        let is_left = |at: &usize| self.steps[*at].must_happen() && !found.has_taken(*at, &self.steps);
        let mut order = found.trail.as_ref()?.to_vec();
        order.extend((0..self.steps.len()).filter(is_left));
        trail::advance_lazy(
            &mut order,
            &self.steps.iter().map(|step| (step.began..step.ended, step.is_lazy)).collect::<Vec<_>>(),
        );
        Some(order.into_iter().map(|at| self.intervals[at].id).collect())
    }

    fn visits_max(&self) -> u64 {
        VISITS_MAX + 10 * self.steps.len() as u64
    }

    /// Returns the open steps that can change the state.
    fn open(&self) -> Vec<usize> {
        (0..self.steps.len()).filter(|at| self.steps[*at].may_strike()).collect()
    }

    /// Replaces the older half of the operations by the presents that are possible after them.
    fn forget(&mut self) {
        let end = self.steps[self.steps.len() / 2].began;
        // An answer that comes so late remains unjudged.
        for (interval, step) in self.intervals.iter_mut().zip(&self.steps) {
            if interval.ended.is_none() && step.began < end {
                interval.ended = Some(interval.began.clone());
            }
        }
        let awaited = self.intervals.iter().position(|interval| interval.ended.is_none());
        let awaited_from = awaited.map_or(OPEN, |at| self.steps[at].began);
        // The search omits presents that no known answer tells from others. A missing answer could.
        let is_told = self.steps.iter().any(|step| step.tells() && step.began >= end && step.ended < awaited_from);
        let scope = if is_told { Scope::Known } else { Scope::Future };
        let open = self.open();
        let mut search = Search::new(&self.steps, &open, &self.forgotten.presents).with_scope(scope);
        let mut presents = Vec::new();
        let stop = loop {
            match search.find(end, self.visits_max()) {
                Ok(_) if presents.len() == PRESENTS_MAX => break Stop::Budget,
                Ok(present) => {
                    search.add_dead_end(present.clone());
                    presents.push(present);
                }
                Err(stop) => break stop,
            }
        };
        self.forgotten.is_complete &= stop == Stop::Exhausted;
        self.forgotten.presents = presents;
        self.keep_needed();
    }

    /// Removes the steps that matter to no present.
    fn keep_needed(&mut self) {
        let current: &mut [Present<M>] =
            if let Explained::Searched(found) = &mut self.explained { &mut found.presents } else { &mut [] };
        let is_needed = |at: &usize| {
            let (step, mut presents) = (&self.steps[*at], self.forgotten.presents.iter().chain(&*current));
            let may_matter = step.must_happen() || step.may_strike();
            self.intervals[*at].ended.is_none()
                || may_matter && presents.any(|present| !present.has_taken(*at, &self.steps))
        };
        let kept: Vec<usize> = (0..self.steps.len()).filter(is_needed).collect();
        self.forgotten.presents.iter_mut().chain(current).for_each(|present| present.keep(&kept));
        self.steps = kept.iter().map(|at| self.steps[*at].clone()).collect();
        self.intervals = kept.iter().map(|at| self.intervals[*at].clone()).collect();
        let open = self.open();
        if let Explained::Searched(found) = &mut self.explained {
            found.open = open;
        }
        self.steps_max = self.steps.len() + STEPS_MAX;
    }

    /// Whether the order found by the last search can go on with the end of this step.
    fn goes_on(&mut self, last: usize) -> bool {
        let Explained::Searched(found) = &mut self.explained else { return false };
        found.goes_on(last, &self.steps)
    }
}

impl<M: Model> Found<M> {
    fn goes_on(&mut self, last: usize, steps: &[Step<M>]) -> bool {
        self.open.retain(|at| *at != last);
        let possible = self.presents.each_mut().map(|present| present.end(last, steps));
        for at in (0..self.presents.len()).filter(|at| possible[*at]) {
            let mut search = Search::new(steps, &self.open, std::slice::from_ref(&self.presents[at]));
            let Ok(next) = search.find(OPEN, CONTINUED_MAX << (2 * at)) else { continue };
            for (present, is_possible) in self.presents.iter_mut().zip(possible) {
                if !is_possible {
                    *present = next.clone();
                }
            }
            self.presents[0] = next;
            self.age += 1;
            if self.age > 16 {
                self.age = 0;
                self.presents[2] = self.presents[1].clone();
                self.presents[1] = self.presents[0].clone();
            }
            return true;
        }
        false
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::slice;

    use super::super::model::{counter, map, register, set};
    use super::super::{Counter, Map, Output, Register, Set};
    use super::*;

    /// Answers an operation at once. Returns whether the history is judged linearizable.
    fn call<M: Model>(history: &mut History<M, ()>, id: u64, operation: M::Operation, output: M::Output) -> bool {
        history.invoke(id, operation, ());
        history.answer(id, Answer::Returned(output), ()) == Verdict::Linearizable
    }

    fn get() -> map::Operation {
        map::Operation { key: "x".into(), action: map::Action::Get }
    }

    fn append(id: u64) -> map::Operation {
        map::Operation { key: "x".into(), action: map::Action::Append(format!("({id})")) }
    }

    #[test]
    fn slow_reads_do_not_end_the_search() {
        let mut history = History::<Register<u64>, ()>::default();
        (0..10).for_each(|id| history.invoke(id, register::Operation::Read, ()));
        for id in 10..500 {
            assert!(call(&mut history, id, register::Operation::Write(id), Output::Done), "write {id}");
        }
        let slow =
            |history: &mut History<_, ()>, id, value| history.answer(id, Answer::Returned(Output::Found(value)), ());
        assert_eq!(slow(&mut history, 0, Some(20)), Verdict::Linearizable);
        assert_eq!(slow(&mut history, 1, None), Verdict::Linearizable);
        assert!(matches!(slow(&mut history, 2, Some(5)), Verdict::Contradiction(_)));
    }

    #[test]
    fn a_long_history_is_judged_to_its_end() {
        for is_known in [false, true] {
            let mut history = History::<Register<u64>, ()>::default();
            for id in 0..6_000 {
                let (operation, output) = match id % 4 {
                    0 => (register::Operation::Write(id), Output::Done),
                    1 => (register::Operation::Read, Output::Found(Some(id - 1))),
                    2 => (register::Operation::Write(id % 100), Output::Done),
                    _ => (register::Operation::Read, Output::Found(Some((id - 1) % 100))),
                };
                history.invoke(id, operation, ());
                if is_known {
                    history.take_effect(id);
                }
                let is_lost = id % 1_000 == 500;
                let answer = if is_lost { Answer::Unknown } else { Answer::Returned(output) };
                assert_eq!(history.answer(id, answer, ()), Verdict::Linearizable, "{id}");
            }
            assert!(history.steps.len() < 2 * STEPS_MAX);
            history.invoke(6_000, register::Operation::Read, ());
            let stale = history.answer(6_000, Answer::Returned(Output::Found(Some(5_992))), ());
            assert!(matches!(stale, Verdict::Contradiction(Some(_))), "{stale:?}");
        }
    }

    #[test]
    fn a_stale_read_after_very_many_writes_is_explained() {
        let mut history = History::<Register<u64>, ()>::default();
        let count = effort::effort(5_000, 100_000);
        assert!((0..count).all(|id| call(&mut history, id, register::Operation::Write(id), Output::Done)));
        history.invoke(count, register::Operation::Read, ());
        let stale = history.answer(count, Answer::Returned(Output::Found(Some(5))), ());
        assert!(
            matches!(stale, Verdict::Contradiction(Some(found)) if found.possible == [Output::Found(Some(count - 1))])
        );
    }

    #[test]
    fn a_long_history_without_reads_is_no_contradiction() {
        let append = |text: &str| map::Operation { key: "x".into(), action: map::Action::Append(text.into()) };
        let mut history = History::<Map, ()>::default();
        history.invoke(0, append("lost"), ());
        history.answer(0, Answer::Unknown, ());
        assert!(call(&mut history, 1, append("known"), Output::Done));
        let count = 2 * STEPS_MAX as u64;
        assert!((2..count).all(|id| call(&mut history, id, append(""), Output::Done)));
        history.invoke(count, get(), ());
        let answer = history.answer(count, Answer::Returned(Output::Found(Some("lostknown".into()))), ());
        assert!(!matches!(answer, Verdict::Contradiction(_)), "it is linearizable");
    }

    #[test]
    fn a_few_lost_appends_do_not_hide_a_contradiction() {
        let mut history = History::<Map, ()>::default();
        for id in 0..5 {
            history.invoke(id, append(id), ());
            history.answer(id, Answer::Unknown, ());
        }
        assert!(call(&mut history, 5, append(5), Output::Done));
        history.invoke(6, get(), ());
        let never_written = Answer::Returned(Output::Found(Some("z".into())));
        assert!(matches!(history.answer(6, never_written, ()), Verdict::Contradiction(_)));
    }

    /// Loses many additions of different elements. Returns whether all of these answers to later reads are explained.
    fn reads_after_lost_additions(lost: u64, reads: &[BTreeSet<u64>]) -> Vec<Verdict<Set<u64>, ()>> {
        let mut history = History::<Set<u64>, ()>::default();
        for id in 1..=lost {
            history.invoke(id, set::Operation::Add(id), ());
            history.answer(id, Answer::Unknown, ());
        }
        assert!(call(&mut history, 1_000, set::Operation::Add(1_000), Output::Done));
        let read = |(found, id): (&BTreeSet<u64>, u64)| {
            history.invoke(id, set::Operation::Read, ());
            history.answer(id, Answer::Returned(Output::Found(Some(found.clone()))), ())
        };
        reads.iter().zip(1_001..).map(read).collect()
    }

    #[test]
    fn many_lost_additions_hide_no_lost_write() {
        let some: BTreeSet<u64> = (1..=7).map(|id| id * 2).chain([1_000]).collect();
        assert_eq!(reads_after_lost_additions(20, slice::from_ref(&some)), [Verdict::Linearizable]);
        assert!(matches!(reads_after_lost_additions(20, &[BTreeSet::new()])[..], [Verdict::Contradiction(_)]));
        let later = reads_after_lost_additions(20, &[some, BTreeSet::from([1_000])]);
        assert!(matches!(later[..], [Verdict::Linearizable, Verdict::Contradiction(_)]));
    }

    #[test]
    fn a_search_through_too_many_orders_ends_unjudged() {
        let most: BTreeSet<u64> = (1..=150).chain([1_000]).collect();
        let later = reads_after_lost_additions(200, &[most, BTreeSet::from([1_000])]);
        assert_eq!(later, [Verdict::Unjudged, Verdict::Unjudged]);
    }

    #[test]
    fn slow_read_may_see_each_state_since_it_began() {
        for (value, is_explained) in [(1, false), (2, true), (3, true), (4, true), (5, false)] {
            let mut history = History::<Register<u64>, ()>::default();
            let write = |history: &mut History<_, ()>, id| {
                history.invoke(id, register::Operation::Write(id), ());
                history.take_effect(id);
                assert_eq!(history.answer(id, Answer::Returned(Output::Done), ()), Verdict::Linearizable);
            };
            history.invoke(100, register::Operation::Read, ());
            write(&mut history, 1);
            write(&mut history, 2);
            history.invoke(101, register::Operation::Read, ());
            write(&mut history, 3);
            write(&mut history, 4);
            let Explained::Ordered(order) = &mut history.explained else { panic!("no search was necessary") };
            assert_eq!(order.explains(101, &Answer::Returned(Output::Found(Some(value)))), is_explained, "{value}");
            assert!(order.explains(100, &Answer::Returned(Output::Found(None))));
        }
    }

    #[test]
    fn an_order_of_writes_explains_reads() {
        let mut history = History::<Counter, ()>::default();
        for id in 0..100 {
            history.invoke(2 * id, counter::Operation::Read, ());
            history.invoke(2 * id + 1, counter::Operation::Add(1), ());
            history.take_effect(2 * id + 1);
            let read = (id + id % 2) as i64;
            assert_eq!(history.answer(2 * id, Answer::Returned(Output::Found(Some(read))), ()), Verdict::Linearizable);
            assert_eq!(history.answer(2 * id + 1, Answer::Returned(Output::Done), ()), Verdict::Linearizable);
        }
        assert!(matches!(history.explained, Explained::Ordered(_)), "no search was necessary");
    }
}
