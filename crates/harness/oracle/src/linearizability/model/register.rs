//! One value that clients read, write, and compare and swap.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{Model, Output, Value};

/// A register. It is empty at first.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Register<V>(Option<V>);

/// An operation on a register.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Operation<V> {
    /// Returns the value: [`Output::Found`].
    Read,
    /// Replaces the value: [`Output::Done`].
    Write(V),
    /// Replaces the value if it equals `from`: [`Output::Held`].
    Swap {
        /// The expected value.
        from: V,
        /// The new value.
        to: V,
    },
}

impl<V> Default for Register<V> {
    fn default() -> Register<V> {
        Register(None)
    }
}

impl<V: Value> Model for Register<V> {
    type Operation = Operation<V>;
    type Output = Output<V>;
    type Key = ();

    fn key(_: &Operation<V>) {}

    fn apply(&mut self, operation: &Operation<V>) -> Output<V> {
        match operation {
            Operation::Read => Output::Found(self.0.clone()),
            Operation::Write(value) => {
                self.0 = Some(value.clone());
                Output::Done
            }
            Operation::Swap { from, to } => {
                let equal = self.0.as_ref() == Some(from);
                if equal {
                    self.0 = Some(to.clone());
                }
                Output::Held(equal)
            }
        }
    }

    fn writes(operation: &Operation<V>, output: Option<&Output<V>>) -> bool {
        !matches!((operation, output), (Operation::Read, _) | (_, Some(Output::Held(false))))
    }

    fn reads(operation: &Operation<V>) -> bool {
        !matches!(operation, Operation::Write(_))
    }

    /// No operation builds on a value.
    fn leads_to(&self, operation: &Operation<V>, output: Option<&Output<V>>, _: &[&Operation<V>]) -> bool {
        match (operation, output) {
            (Operation::Read, Some(Output::Found(value))) => self.0 == *value,
            (Operation::Swap { from, .. }, None | Some(Output::Held(true))) => self.0.as_ref() == Some(from),
            _ => false,
        }
    }
}

impl<V: fmt::Debug> fmt::Debug for Operation<V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Operation::Read => write!(f, "read"),
            Operation::Write(value) => write!(f, "write {value:?}"),
            Operation::Swap { from, to } => write!(f, "swap {from:?} for {to:?}"),
        }
    }
}
