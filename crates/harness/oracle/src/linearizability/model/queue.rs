//! A queue: first in, first out.

use std::collections::VecDeque;
use std::fmt;

use serde::{Deserialize, Serialize};

use super::{Model, Output, Value};

/// A queue. It is empty at first.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Queue<V>(VecDeque<V>);

/// An operation on a queue.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Operation<V> {
    /// Adds an element to the end: [`Output::Done`].
    Push(V),
    /// Removes the first element: [`Output::Found`].
    Pop,
}

impl<V> Default for Queue<V> {
    fn default() -> Queue<V> {
        Queue(VecDeque::new())
    }
}

impl<V: Value> Model for Queue<V> {
    type Operation = Operation<V>;
    type Output = Output<V>;
    type Key = ();

    fn key(_: &Operation<V>) {}

    fn apply(&mut self, operation: &Operation<V>) -> Output<V> {
        match operation {
            Operation::Push(element) => {
                self.0.push_back(element.clone());
                Output::Done
            }
            Operation::Pop => Output::Found(self.0.pop_front()),
        }
    }

    fn writes(_: &Operation<V>, output: Option<&Output<V>>) -> bool {
        output != Some(&Output::Found(None))
    }

    fn reads(operation: &Operation<V>) -> bool {
        *operation == Operation::Pop
    }

    /// A push may wait until after a pop that finds another element.
    fn yields(operation: &Operation<V>, output: Option<&Output<V>>) -> bool {
        *operation != Operation::Pop && matches!(output, None | Some(Output::Found(Some(_))))
    }
}

impl<V: fmt::Debug> fmt::Debug for Operation<V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Operation::Push(element) => write!(f, "push {element:?}"),
            Operation::Pop => write!(f, "pop"),
        }
    }
}
