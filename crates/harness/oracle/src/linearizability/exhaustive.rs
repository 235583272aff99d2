//! Compares verdicts about random histories with a search through all orders.

use std::fmt::Debug;

use effort::effort;

use super::model::{counter, lock, map, queue, register, set};
use super::timeouts::{Draws, judges_timeouts};
use super::{Answer, Contradiction, Counter, History, Lock, Map, Model, Queue, Recording, Register, Set, Verdict};

/// The number of operations in each history.
const OPERATIONS: usize = 7;

/// An operation, with its moments as event numbers.
#[derive(Clone, Debug)]
struct Call<M: Model> {
    operation: M::Operation,
    invoked: usize,
    /// The answer and its moment, unless the operation is still open.
    end: Option<(usize, Answer<M::Output>)>,
    /// Whether the output is ignored.
    is_ignored: bool,
}

/// Whether an order of all calls explains the answers before event `now`.
fn is_explained<M: Model>(calls: &[Call<M>], now: usize) -> bool {
    let seen = calls.iter().filter(|call| call.invoked < now).cloned();
    let seen = seen.map(|call| Call { end: call.end.filter(|(at, _)| *at < now), ..call });
    let is_rejected = |call: &Call<M>| matches!(call.end, Some((_, Answer::Rejected))) && !call.is_ignored;
    is_ordered(&M::default(), &seen.filter(|call| !is_rejected(call)).collect::<Vec<_>>())
}

/// Tries each call as the next one.
fn is_ordered<M: Model>(state: &M, rest: &[Call<M>]) -> bool {
    let answered = |call: &Call<M>| match &call.end {
        Some((at, Answer::Returned(output))) => Some((*at, (!call.is_ignored).then(|| output.clone()))),
        _ => None,
    };
    let Some(first_answer) = rest.iter().filter_map(answered).map(|(at, _)| at).min() else { return true };
    (0..rest.len()).filter(|next| rest[*next].invoked < first_answer).any(|next| {
        let mut state = state.clone();
        let output = state.apply(&rest[next].operation);
        let others = [&rest[..next], &rest[next + 1..]].concat();
        answered(&rest[next]).is_none_or(|(_, expected)| expected.is_none_or(|expected| expected == output))
            && is_ordered(&state, &others)
    })
}

/// Returns a random history of three clients. Each takes effect at its invocation, except that every third output is a
/// random one.
fn random<M: Model>(draws: &mut Draws, operation: impl Fn(&mut Draws) -> M::Operation) -> Vec<Call<M>> {
    let mut state = M::default();
    let mut calls: Vec<Call<M>> = Vec::new();
    let mut outputs = Vec::new();
    let mut open: [Option<usize>; 3] = [None; 3];
    for now in 0.. {
        let client = &mut open[draws.below(3)];
        match *client {
            None if calls.len() == OPERATIONS => break,
            None => {
                *client = Some(calls.len());
                let operation = operation(draws);
                outputs.push(state.apply(&operation));
                calls.push(Call { operation, invoked: now, end: None, is_ignored: false });
            }
            Some(call) => {
                *client = None;
                let output = if draws.below(3) == 0 { draws.below(outputs.len()) } else { call };
                let answer = match draws.below(8) {
                    0 => Answer::Unknown,
                    1 => Answer::Rejected,
                    _ => Answer::Returned(outputs[output].clone()),
                };
                calls[call].end = Some((now, answer));
            }
        }
    }
    calls
}

/// Asserts that the checker refuses exactly the first answer that no order explains. Returns whether there is one.
fn compare<M: Model>(calls: &[Call<M>], draws: &mut Draws) -> bool {
    let mut history = History::<M, usize>::default();
    for now in 0..=OPERATIONS * 2 {
        if let Some(id) = calls.iter().position(|call| call.invoked == now) {
            history.invoke(id as u64, calls[id].operation.clone(), now);
        }
        // Mostly the right order, and sometimes a wrong one.
        history.take_effect(draws.below(calls.len()) as u64);
        let ends = |call: &Call<M>| call.end.as_ref().is_some_and(|(at, _)| *at == now);
        let Some(id) = calls.iter().position(ends) else { continue };
        let answer = calls[id].end.clone().map_or(Answer::Unknown, |(_, answer)| answer);
        let verdict = history.answer(id as u64, answer, now);
        assert_eq!(verdict == Verdict::Linearizable, is_explained(calls, now + 1), "{verdict:?} at {now}: {calls:#?}");
        if let Verdict::Contradiction(found) = verdict {
            assert_explains(calls, &found.expect("the history is short"), now);
            return true;
        }
        assert_is_order(calls, &history.order().expect("the history is short"), now);
    }
    false
}

/// Asserts that a recording finds an order if and only if there is one. With short segments it may miss one.
fn compare_recording<M: Model>(calls: &[Call<M>]) {
    let kept: Vec<&Call<M>> = calls.iter().filter(|call| !matches!(call.end, Some((_, Answer::Rejected)))).collect();
    let mut recording = Recording::<M>::default();
    for now in 0..=OPERATIONS * 2 {
        for (index, call) in kept.iter().enumerate() {
            match &call.end {
                _ if call.invoked == now => _ = recording.invoke(call.operation.clone()),
                Some((at, Answer::Returned(output))) if *at == now => recording.returned(index, output.clone()),
                _ => {}
            }
        }
    }
    let is_valid = is_explained(calls, usize::MAX);
    assert_eq!(recording.finds_order(), is_valid, "{calls:#?}");
    assert!(is_valid || !(1..4).any(|segment| recording.finds_order_by(segment)), "{calls:#?}");
}

/// Asserts that an order has each call that has returned, gives it its output, and respects real time.
fn assert_is_order<M: Model>(calls: &[Call<M>], order: &[u64], now: usize) {
    let end = |id: u64| calls[id as usize].end.clone().filter(|(at, answer)| *at <= now && *answer != Answer::Unknown);
    let mut state = M::default();
    for (place, id) in order.iter().enumerate() {
        let (call, output) = (&calls[*id as usize], state.apply(&calls[*id as usize].operation));
        assert!(
            end(*id).is_none_or(|(_, answer)| answer == Answer::Returned(output)),
            "{order:?} at {now}: {calls:#?}"
        );
        let is_later = |other: &u64| other != id && end(*other).is_none_or(|(at, _)| at > call.invoked);
        assert!(order[place + 1..].iter().all(is_later), "{order:?} at {now}: {calls:#?}");
    }
    let mut returned = (0..calls.len() as u64).filter(|id| matches!(end(*id), Some((_, Answer::Returned(_)))));
    assert!(returned.all(|id| order.contains(&id)), "{order:?} at {now}: {calls:#?}");
}

/// Asserts that the last answer is possible if it has one of the possible outputs instead, and that it contradicts the other
/// calls even if the outputs of all remaining calls are ignored.
fn assert_explains<M: Model>(calls: &[Call<M>], found: &Contradiction<M, usize>, now: usize) {
    let is_last = |call: &Call<M>| call.invoked == found.last.invoked;
    let is_kept = |call: &Call<M>| is_last(call) || found.others.iter().any(|it| it.invoked == call.invoked);
    let weaker = |call: &Call<M>| Call { is_ignored: !is_kept(call), ..call.clone() };
    let weaker: Vec<Call<M>> = calls.iter().map(weaker).collect();
    assert!(!is_explained(&weaker, now + 1), "no contradiction: {found:?} of {calls:#?}");
    for output in &found.possible {
        let right = |call: &Call<M>| {
            let end = if is_last(call) { Some((now, Answer::Returned(output.clone()))) } else { call.end.clone() };
            Call { end, ..call.clone() }
        };
        let right: Vec<Call<M>> = weaker.iter().map(right).collect();
        assert!(is_explained(&right, now + 1), "impossible: {output:?} in {found:?} of {calls:#?}");
    }
}

/// Compares random histories. Some must be linearizable, and some not.
fn agrees<M: Model>(operation: impl Fn(&mut Draws) -> M::Operation) {
    let seeds = effort(300, 2_000);
    let is_refused = |seed: &u64| {
        let mut draws = Draws { seed: *seed, count: 0 };
        let calls = random::<M>(&mut draws, &operation);
        compare_recording(&calls);
        compare(&calls, &mut draws)
    };
    let refused = (0..seeds).filter(is_refused).count() as u64;
    assert!((seeds / 10..seeds * 9 / 10).contains(&refused), "{refused} of {seeds} histories were refused");
    judges_timeouts::<M>(&operation);
}

#[test]
fn a_register_agrees_with_all_orders() {
    use register::Operation::{Read, Swap, Write};
    agrees::<Register<usize>>(|draws| match draws.below(4) {
        0 => Write(draws.below(3)),
        1 => Swap { from: draws.below(3), to: draws.below(3) },
        _ => Read,
    });
}

#[test]
fn a_map_agrees_with_all_orders() {
    use map::Action::{Append, Delete, Get, Put, Swap};
    let text = |draws: &mut Draws| ["a", "b"][draws.below(2)].to_owned();
    agrees::<Map>(|draws| {
        let action = match draws.below(8) {
            // Only an append leads to this text.
            7 => Swap { from: "ab".to_owned(), to: text(draws) },
            0 => Put(text(draws)),
            1 => Append(text(draws)),
            2 => Delete,
            3 => Swap { from: text(draws), to: text(draws) },
            _ => Get,
        };
        map::Operation { key: "x".into(), action }
    });
}

#[test]
fn a_counter_agrees_with_all_orders() {
    use counter::Operation::{Add, AddAndRead, Read};
    agrees::<Counter>(|draws| match draws.below(3) {
        0 => Add(1),
        1 => AddAndRead(1),
        _ => Read,
    });
}

#[test]
fn a_set_agrees_with_all_orders() {
    use set::Operation::{Add, Has, Read, Remove};
    agrees::<Set<usize>>(|draws| match draws.below(5) {
        0 => Add(draws.below(3)),
        1 => Remove(draws.below(3)),
        2 => Has(draws.below(3)),
        _ => Read,
    });
}

#[test]
fn a_queue_agrees_with_all_orders() {
    use queue::Operation::{Pop, Push};
    agrees::<Queue<usize>>(|draws| if draws.below(2) == 0 { Push(draws.below(3)) } else { Pop });
}

#[test]
fn a_lock_agrees_with_all_orders() {
    use lock::Operation::{Acquire, Release};
    agrees::<Lock<usize>>(|draws| if draws.below(2) == 0 { Acquire(draws.below(2)) } else { Release(draws.below(2)) });
}
