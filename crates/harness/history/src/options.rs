//! The model of a history, and the other options of a judgement.

use std::fmt;

use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{Args, ValueEnum};
use oracle::isolation::Level;
use serde_json::Value;

use crate::read::whole_value;

pub(crate) const PAGE: &str = "Page of a violation";

#[derive(Args, Clone, Debug, Default)]
pub(crate) struct Options {
    /// The object that the clients used [default: the one that fits the operations]
    #[arg(long, value_enum, value_name = "MODEL", ignore_case = true)]
    pub(crate) model: Option<Model>,
    /// The isolation that transactions must have [default: strict-serializable]
    #[arg(long, value_name = "LEVEL", value_parser = level(), ignore_case = true)]
    pub(crate) level: Option<Level>,
    /// The value of each object before the first operation, in EDN or JSON; for a bank, the total [default: empty]
    #[arg(long, value_name = "VALUE", value_parser = whole_value, allow_negative_numbers = true)]
    pub(crate) initial: Option<Value>,
    /// Whether each value has the form [KEY VALUE], as with jepsen.independent [default: as the reads suggest]
    #[arg(long, value_name = "BOOL")]
    pub(crate) independent: Option<bool>,
    /// Let a read of nil match any value of a register, as Knossos does
    #[arg(long)]
    pub(crate) nil_is_unknown: bool,
    /// Draw a violation as a page, and open it
    #[arg(long, help_heading = PAGE)]
    pub(crate) view: bool,
}

/// An object with a ready-made model.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub(crate) enum Model {
    /// read, write, cas
    #[value(alias = "cas-register")]
    Register,
    /// txn: several reads and writes at one moment
    MultiRegister,
    /// get, put, append, delete, cas, each with a key
    #[value(alias = "kv")]
    Map,
    /// read, add, add_and_read
    Counter,
    /// read, has, add, remove
    Set,
    /// push, pop
    Queue,
    /// acquire, release by the owner
    Lock,
    /// acquire, release by anyone
    Mutex,
    /// txn: reads of lists, and appends of unique values
    ListAppend,
    /// txn: reads of registers, and writes of unique values
    RwRegister,
    /// read, transfer
    Bank,
}

fn level() -> impl TypedValueParser<Value = Level> {
    const NAMES: [&str; 4] = ["read-committed", "snapshot-isolation", "serializable", "strict-serializable"];
    PossibleValuesParser::new(NAMES).try_map(|name| {
        let level = Level::ALL.iter().find(|level| level.to_string().eq_ignore_ascii_case(&name.replace('-', " ")));
        level.copied().ok_or("expected a level")
    })
}

impl fmt::Display for Model {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.to_possible_value().expect("no model is hidden").get_name())
    }
}
