//! A number that clients add to and read.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{Model, Output};

/// A counter. It starts at 0, and wraps around at the ends of `i64`.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Counter(i64);

/// An operation on a counter.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Operation {
    /// Returns the number: [`Output::Found`].
    Read,
    /// Adds to the number: [`Output::Done`].
    Add(i64),
    /// Adds to the number and returns the sum: [`Output::Found`].
    AddAndRead(i64),
}

impl Model for Counter {
    type Operation = Operation;
    type Output = Output<i64>;
    type Key = ();

    fn key(_: &Operation) {}

    fn apply(&mut self, operation: &Operation) -> Output<i64> {
        if let Operation::Add(amount) | Operation::AddAndRead(amount) = operation {
            self.0 = self.0.wrapping_add(*amount);
        }
        match operation {
            Operation::Add(_) => Output::Done,
            Operation::Read | Operation::AddAndRead(_) => Output::Found(Some(self.0)),
        }
    }

    fn writes(operation: &Operation, _: Option<&Output<i64>>) -> bool {
        *operation != Operation::Read
    }

    fn reads(operation: &Operation) -> bool {
        !matches!(operation, Operation::Add(_))
    }

    /// Without negative amounts, the number never falls.
    fn leads_to(&self, operation: &Operation, output: Option<&Output<i64>>, between: &[&Operation]) -> bool {
        let amount = |operation: &Operation| match operation {
            Operation::Read => 0,
            Operation::Add(amount) | Operation::AddAndRead(amount) => *amount,
        };
        let Some(Output::Found(Some(found))) = output else { return false };
        let sum = between.iter().try_fold(self.0, |sum, operation| match amount(operation) {
            0.. => sum.checked_add(amount(operation)),
            _ => None,
        });
        // The number may fall, or wrap around.
        let Some(max) = sum else { return true };
        (self.0..=max).contains(&found.wrapping_sub(amount(operation)))
    }
}

impl fmt::Debug for Operation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Operation::Read => write!(f, "read"),
            Operation::Add(amount) => write!(f, "add {amount}"),
            Operation::AddAndRead(amount) => write!(f, "add {amount} and read"),
        }
    }
}
