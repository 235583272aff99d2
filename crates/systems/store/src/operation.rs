//! The operations of clients, and their outputs.

use std::collections::BTreeMap;
use std::error::Error;
use std::fmt;

use serde::{Deserialize, Serialize};

/// An action on one partition. A key consists of its partition and its sort key.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Operation {
    /// The partition. It alone decides on which nodes a key is.
    pub partition: String,
    /// The action.
    pub action: Action,
}

/// An action on the sort keys of a partition.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Action {
    /// Reads one key: [`Output::Value`].
    Get(String),
    /// Reads keys in the order of their bytes: [`Output::Page`].
    Scan {
        /// The first key, inclusive.
        from: String,
        /// The most keys to return. A page also ends after [`Operation::BYTES_MAX`].
        limit: u32,
    },
    /// Changes keys: [`Output::Written`] or [`Output::Conflict`].
    Write(Batch),
}

/// Changes that take effect together or not at all. `None` stands for a missing key.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Batch {
    /// The values that these keys must have before.
    pub expect: BTreeMap<String, Option<String>>,
    /// The values that these keys have afterwards.
    pub set: BTreeMap<String, Option<String>>,
}

/// The result of an operation.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Output {
    /// The value of the key, if it exists.
    Value(Option<String>),
    /// The result of a scan.
    Page(Page),
    /// The batch took effect.
    Written,
    /// A key did not have its expected value, so the batch changed nothing.
    Conflict,
}

/// Consecutive keys of a partition, as of one moment.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Page {
    /// The keys and their values, in order.
    pub items: Vec<(String, String)>,
    /// The key after the last item, if there is one.
    pub next: Option<String>,
}

/// An operation has more bytes than [`Operation::BYTES_MAX`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TooLarge {
    /// Its bytes.
    pub bytes: usize,
}

impl Operation {
    /// The most bytes of the partition, keys and values of one operation.
    pub const BYTES_MAX: usize = 256 << 10;

    pub(crate) fn check(&self) -> Result<(), TooLarge> {
        let len = |(key, value): (&String, &Option<String>)| key.len() + value.as_ref().map_or(0, String::len);
        let action = match &self.action {
            Action::Get(key) | Action::Scan { from: key, .. } => key.len(),
            Action::Write(Batch { expect, set }) => expect.iter().chain(set).map(len).sum(),
        };
        let bytes = self.partition.len() + action;
        if bytes > Self::BYTES_MAX { Err(TooLarge { bytes }) } else { Ok(()) }
    }
}

impl Action {
    /// Sets the value of a key.
    #[must_use]
    pub fn put(key: impl Into<String>, value: impl Into<String>) -> Self {
        Self::Write(Batch { set: [(key.into(), Some(value.into()))].into(), ..Batch::default() })
    }

    /// Removes a key.
    #[must_use]
    pub fn delete(key: impl Into<String>) -> Self {
        Self::Write(Batch { set: [(key.into(), None)].into(), ..Batch::default() })
    }

    /// Changes a key if it has the value `from`.
    #[must_use]
    pub fn compare_and_swap(key: &str, from: Option<String>, to: Option<String>) -> Self {
        Self::Write(Batch { expect: [(key.into(), from)].into(), set: [(key.into(), to)].into() })
    }
}

/// Formats the operation for traces, such as `fruit: if apple=red set apple=green`.
impl fmt::Debug for Operation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:", self.partition)?;
        match &self.action {
            Action::Get(key) => write!(f, " get {key}"),
            Action::Scan { from, limit } => write!(f, " scan {limit} from {from:?}"),
            Action::Write(Batch { expect, set }) => {
                let mut parts = expect.iter().map(|item| ("if", item)).chain(set.iter().map(|item| ("set", item)));
                parts.try_for_each(|(verb, (key, value))| {
                    write!(f, " {verb} {key}={}", value.as_deref().unwrap_or("nothing"))
                })
            }
        }
    }
}

impl fmt::Display for TooLarge {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "expected at most {} bytes of keys and values, received {}", Operation::BYTES_MAX, self.bytes)
    }
}

impl Error for TooLarge {}
