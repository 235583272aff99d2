//! The command line.

use std::path::PathBuf;

use clap::{Parser, ValueEnum};

/// Judge recorded operations of clients: is there an order of operations that explains all answers (linearizability)?
///
/// A file contains one event a line: JSON as described in docs/guides/client-histories.md, or the log of a Jepsen test.
#[derive(Parser, Debug)]
#[command(name = "cargo xtask history", max_term_width = 100)]
pub(super) struct Arguments {
    /// The files; `-` is standard input
    #[arg(value_name = "FILE", required = true)]
    pub(super) files: Vec<PathBuf>,
    /// The object that the clients used
    #[arg(long, value_enum, value_name = "MODEL")]
    pub(super) model: Object,
}

/// An object with a ready-made model.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub(super) enum Object {
    /// read, write, cas
    Register,
    /// get, put, append, delete, cas, each with a key
    Map,
    /// read, add
    Counter,
    /// read, has, add, remove
    Set,
    /// push, pop
    Queue,
    /// acquire, release
    Lock,
}
