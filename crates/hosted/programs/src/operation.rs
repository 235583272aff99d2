//! The type of the answer to each ready-made operation.

use std::collections::BTreeSet;
use std::fmt::Debug;

use oracle::isolation::{Reads, Transaction};
use oracle::linearizability::Output;
use oracle::linearizability::model::{counter, lock, map, queue, register, set};
use oracle::{bank, messages, replicated};
use serde::Serialize;

/// An operation that a client can [invoke](crate::context::ClientCall::invoke). Those of all ready-made models and workloads implement it.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not the operation of a model",
    note = "use a ready-made one such as `model::counter::Operation`, or implement `ClientOperation` for your own"
)]
pub trait ClientOperation: Serialize + Debug {
    /// The value in its [`Answer::Returned`](oracle::linearizability::Answer::Returned).
    type Output: Serialize + Debug;
}

impl ClientOperation for counter::Operation {
    type Output = Output<i64>;
}

impl ClientOperation for map::Operation {
    type Output = Output<String>;
}

impl<V: Serialize + Debug> ClientOperation for register::Operation<V> {
    type Output = Output<V>;
}

impl<V: Serialize + Debug> ClientOperation for queue::Operation<V> {
    type Output = Output<V>;
}

impl<V: Serialize + Debug> ClientOperation for lock::Operation<V> {
    type Output = Output<V>;
}

impl<V: Serialize + Debug> ClientOperation for set::Operation<V> {
    type Output = Output<BTreeSet<V>>;
}

impl ClientOperation for Transaction {
    type Output = Reads;
}

impl ClientOperation for bank::Operation {
    type Output = Output<Vec<i64>>;
}

impl ClientOperation for messages::Operation {
    type Output = messages::Output;
}

impl ClientOperation for replicated::Operation {
    type Output = replicated::Output;
}
