//! The operations of all models, and their results.

use std::str::FromStr;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::failure::{Failure, quoted};

/// The register is this key of a map, with numbers as its values.
pub(super) const REGISTER: &str = "register";

/// The keys that the operations of a map have.
pub const MAP_KEYS: [&str; 3] = ["x", "y", "z"];

/// The harness would split a longer line. All values of a run together are shorter.
const LINE_BYTES_MAX: usize = (1 << 20) - 1;

/// The models that some built-in client has.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Model {
    Register,
    Map,
    Counter,
    Set,
    Messages,
    Bank,
    ListAppend,
    Replicated,
}

impl Model {
    /// The keys that must be missing at the start.
    pub(super) fn keys(self) -> &'static [&'static str] {
        match self {
            Model::Register => &[REGISTER],
            Model::Map => &MAP_KEYS,
            _ => &[],
        }
    }
}

/// Each one names the [`Output`] that it must have.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Operation<'a> {
    /// `Text`.
    Get { key: &'a str },
    /// `Done`.
    Put { key: &'a str, value: &'a str },
    /// `Done`. A missing key counts as empty.
    Append { key: &'a str, value: &'a str },
    /// `Done`.
    Delete { key: &'a str },
    /// `Held`. A missing key equals no value.
    Swap { key: &'a str, from: &'a str, to: &'a str },

    /// `Number`.
    Count,
    /// `Done`.
    Increase(i64),
    /// `Number`, with the sum.
    IncreaseAndCount(i64),

    /// `Numbers`.
    Elements,
    /// `Numbers`, as the server with this name has them, whether it leads or not.
    ElementsAt(&'a str),
    /// `Held`.
    Has(u64),
    /// `Done`.
    Add(u64),
    /// `Done`.
    Remove(u64),

    /// `Done`.
    Send { key: u32, message: u64 },
    /// `Numbers`.
    Receive { key: u32 },

    /// `Numbers`, in the order of the accounts.
    Balances,
    /// `Held`.
    Transfer { from: u32, to: u32, amount: i64 },

    /// `Lists`, with one for each read.
    Transaction(Vec<Access>),
}

/// One step of a transaction.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Access {
    Read { key: u64 },
    Append { key: u64, value: u64 },
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Output {
    Done,
    Held(bool),
    Text(Option<String>),
    Number(i64),
    Numbers(Vec<i64>),
    Lists(Vec<Vec<i64>>),
}

impl<'a> Operation<'a> {
    pub(super) fn parse(model: Model, line: &'a str) -> Option<Operation<'a>> {
        if model == Model::ListAppend {
            return line.split("; ").map(Access::parse).collect::<Option<_>>().map(Operation::Transaction);
        }
        Some(match (model, &Vec::from_iter(line.split(' '))[..]) {
            (Model::Register, ["read"]) => Operation::Get { key: REGISTER },
            (Model::Register, ["write", value]) => Operation::Put { key: REGISTER, value },
            (Model::Register, ["swap", from, to]) => Operation::Swap { key: REGISTER, from, to },
            (Model::Map, ["get", key]) => Operation::Get { key },
            (Model::Map, ["put", key, value]) => Operation::Put { key, value },
            (Model::Map, ["append", key, value]) => Operation::Append { key, value },
            (Model::Map, ["delete", key]) => Operation::Delete { key },
            (Model::Map, ["swap", key, from, to]) => Operation::Swap { key, from, to },
            (Model::Counter, ["read"]) => Operation::Count,
            (Model::Counter, ["add", amount]) => Operation::Increase(number(amount)?),
            (Model::Counter, ["add-and-read", amount]) => Operation::IncreaseAndCount(number(amount)?),
            (Model::Set, ["read"]) => Operation::Elements,
            (Model::Set, ["has", element]) => Operation::Has(number(element)?),
            (Model::Set | Model::Replicated, ["add", element]) => Operation::Add(number(element)?),
            (Model::Set, ["remove", element]) => Operation::Remove(number(element)?),
            (Model::Replicated, ["read", replica]) => Operation::ElementsAt(replica),
            (Model::Messages, ["send", key, message]) => {
                Operation::Send { key: number(key)?, message: number(message)? }
            }
            (Model::Messages, ["receive", key]) => Operation::Receive { key: number(key)? },
            (Model::Bank, ["read"]) => Operation::Balances,
            (Model::Bank, ["transfer", from, to, amount]) => {
                Operation::Transfer { from: number(from)?, to: number(to)?, amount: number(amount)? }
            }
            _ => return None,
        })
    }
}

impl Access {
    fn parse(text: &str) -> Option<Access> {
        match Vec::from_iter(text.split(' '))[..] {
            ["read", key] => Some(Access::Read { key: number(key)? }),
            ["append", key, value] => Some(Access::Append { key: number(key)?, value: number(value)? }),
            _ => None,
        }
    }
}

fn number<T: FromStr>(word: &str) -> Option<T> {
    word.parse().ok()
}

impl Output {
    /// Returns the answer for the harness.
    pub(super) fn line(self, model: Model) -> Result<String, Failure> {
        let unwritten = |text: &str| {
            Failure::Garbage(format!("the service returned {}, which no client has written", quoted(text.as_bytes())))
        };
        let result = match self {
            Output::Done => return Ok("ok".into()),
            Output::Text(Some(text)) if model == Model::Register => {
                number::<u64>(&text).ok_or_else(|| unwritten(&text))?.into()
            }
            Output::Held(has_held) => has_held.into(),
            Output::Text(text) => text.map_or(Value::Null, Value::from),
            Output::Number(number) => number.into(),
            Output::Numbers(numbers) => json!(numbers),
            Output::Lists(lists) => json!(lists),
        };
        let line = format!("ok {result}");
        if line.len() > LINE_BYTES_MAX { Err(unwritten(&line["ok ".len()..])) } else { Ok(line) }
    }
}
