//! Properties that are closures: over the facts so far, or over the states of the nodes.
//!
//! A closure only says no. So its evidence comes from asking it again with less input, as a shrinker would.

mod facts;
mod nodes;

pub use self::facts::{EachFact, Statement};
pub use self::nodes::NodeProperty;
pub(crate) use self::nodes::{Inspection, Running};
use super::panics::{self, Panicked};

/// The way in which a closure has refused its input.
enum Denial {
    False,
    /// Most likely an assertion.
    Panic(Box<Panicked>),
}

impl Denial {
    /// Calls a closure.
    fn of(holds: impl FnOnce() -> bool) -> Option<Denial> {
        panics::catch(holds)
            .map_or_else(|panicked| Some(Denial::Panic(panicked)), |holds| (!holds).then_some(Denial::False))
    }

    /// Whether a call with less input is refused in the same way. An index out of range is not the failure of an assertion.
    fn recurs(&self, holds: impl FnOnce() -> bool) -> bool {
        match (self, Denial::of(holds)) {
            (Denial::False, Some(Denial::False)) => true,
            (Denial::Panic(first), Some(Denial::Panic(again))) => {
                (&first.file, first.line) == (&again.file, again.line)
            }
            _ => false,
        }
    }

    /// Returns the end of a sentence, with the message of a panic.
    fn detail(&self) -> String {
        match self {
            Denial::False => String::new(),
            Denial::Panic(panicked) => {
                format!("; it panicked at {}:{}: {}", panicked.file, panicked.line, panicked.message)
            }
        }
    }
}

/// Removes each item without which the rest still `fails`, the first ones first.
fn minimal<T>(mut items: Vec<T>, mut fails: impl FnMut(&[T]) -> bool) -> Vec<T> {
    let mut index = 0;
    while index < items.len() {
        let item = items.remove(index);
        if !fails(&items) {
            items.insert(index, item);
            index += 1;
        }
    }
    items
}

/// Joins parts as in `a, b and c`.
fn listed(parts: &[String]) -> String {
    match parts {
        [front @ .., last] if !front.is_empty() => format!("{} and {last}", front.join(", ")),
        _ => parts.concat(),
    }
}
