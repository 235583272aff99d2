//! A lock with one owner at a time.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{Model, Output, Value};

/// A lock. It is free at first.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Lock<V>(Option<V>);

/// An operation on a lock. Each returns whether it succeeded: [`Output::Held`].
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Operation<V> {
    /// Acquires the lock for an owner. This fails if the lock is not free, even for its present owner.
    Acquire(V),
    /// Releases the lock. This fails for all but its present owner.
    Release(V),
}

impl<V> Default for Lock<V> {
    fn default() -> Lock<V> {
        Lock(None)
    }
}

impl<V: Value> Model for Lock<V> {
    type Operation = Operation<V>;
    type Output = Output<V>;
    type Key = ();

    fn key(_: &Operation<V>) {}

    fn apply(&mut self, operation: &Operation<V>) -> Output<V> {
        let (succeeds, next) = match operation {
            Operation::Acquire(owner) => (self.0.is_none(), Some(owner.clone())),
            Operation::Release(owner) => (self.0.as_ref() == Some(owner), None),
        };
        if succeeds {
            self.0 = next;
        }
        Output::Held(succeeds)
    }

    fn writes(_: &Operation<V>, output: Option<&Output<V>>) -> bool {
        output != Some(&Output::Held(false))
    }
}

impl<V: fmt::Debug> fmt::Debug for Operation<V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Operation::Acquire(owner) => write!(f, "acquire for {owner:?}"),
            Operation::Release(owner) => write!(f, "release for {owner:?}"),
        }
    }
}
