//! A set that clients add elements to, remove them from, and read.

use std::collections::BTreeSet;
use std::fmt;

use serde::{Deserialize, Serialize};

use super::{Model, Output, Value};

/// A set. It is empty at first.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Set<V>(BTreeSet<V>);

/// An operation on a set.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Operation<V> {
    /// Returns all elements: [`Output::Found`].
    Read,
    /// Whether the set has the element: [`Output::Held`].
    Has(V),
    /// Adds an element: [`Output::Done`].
    Add(V),
    /// Removes an element: [`Output::Done`].
    Remove(V),
}

impl<V> Default for Set<V> {
    fn default() -> Set<V> {
        Set(BTreeSet::new())
    }
}

impl<V: Value> Model for Set<V> {
    type Operation = Operation<V>;
    type Output = Output<BTreeSet<V>>;
    type Key = ();

    fn key(_: &Operation<V>) {}

    fn apply(&mut self, operation: &Operation<V>) -> Output<BTreeSet<V>> {
        match operation {
            Operation::Read => return Output::Found(Some(self.0.clone())),
            Operation::Has(element) => return Output::Held(self.0.contains(element)),
            Operation::Add(element) => self.0.insert(element.clone()),
            Operation::Remove(element) => self.0.remove(element),
        };
        Output::Done
    }

    fn writes(operation: &Operation<V>, _: Option<&Output<BTreeSet<V>>>) -> bool {
        matches!(operation, Operation::Add(_) | Operation::Remove(_))
    }

    fn reads(operation: &Operation<V>) -> bool {
        matches!(operation, Operation::Read | Operation::Has(_))
    }

    /// Each element that differs was added or removed in between.
    fn leads_to(
        &self,
        operation: &Operation<V>,
        output: Option<&Output<BTreeSet<V>>>,
        between: &[&Operation<V>],
    ) -> bool {
        let is_added = |element: &V| between.iter().any(|it| matches!(it, Operation::Add(added) if added == element));
        let is_removed =
            |element: &V| between.iter().any(|it| matches!(it, Operation::Remove(gone) if gone == element));
        match (operation, output) {
            (Operation::Read, Some(Output::Found(Some(found)))) => {
                found.difference(&self.0).all(is_added) && self.0.difference(found).all(is_removed)
            }
            (Operation::Has(element), Some(Output::Held(true))) => self.0.contains(element) || is_added(element),
            (Operation::Has(element), Some(Output::Held(false))) => !self.0.contains(element) || is_removed(element),
            _ => false,
        }
    }
}

impl<V: fmt::Debug> fmt::Debug for Operation<V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Operation::Read => write!(f, "read"),
            Operation::Has(element) => write!(f, "has {element:?}"),
            Operation::Add(element) => write!(f, "add {element:?}"),
            Operation::Remove(element) => write!(f, "remove {element:?}"),
        }
    }
}
