//! Reads all the data of a store as rows, without any I/O, and compares those of two runs.
//!
//! **Use `squall-async`, not this crate.** It has no stable interface.
//!
//! Rows are kept in chunks that are named by their content. So a read transfers and decodes only the chunks that its cache lacks,
//! and a comparison looks only into those that differ.
//!
//! # Map
//!
//! | module | holds |
//! |---|---|
//! | `row`, `contents` | one row, and all rows of a store |
//! | `compare` | what two runs have done otherwise to the same data |
//! | `chunk`, `cache` | rows with the hash of their content, and those that earlier reads have seen |
//! | `error` | why a read fails, and its limits |
//! | `reader`, `exchange` | the conversation with any server |
//! | `sql` | the three rounds that read a server of SQL |
//! | `dialect`, `postgres`, `mysql` | the queries and the messages of each such server |
//! | `redis` | the script that reads Redis or Valkey, and its reply |
//! | `sqlite` | the files of SQLite |
//! | `tests` | whole conversations with servers, and whole files |

#![expect(missing_docs, reason = "only other crates of Squall use these names")]

mod cache;
mod chunk;
pub mod compare;
mod contents;
mod dialect;
mod error;
mod exchange;
mod mysql;
mod postgres;
mod reader;
mod redis;
mod row;
mod sql;
mod sqlite;
#[cfg(test)]
mod tests;

pub use self::cache::Cache;
pub use self::contents::Contents;
pub use self::error::{ROWS_MAX, ReadError, SIZE_MAX};
pub use self::exchange::Progress;
pub use self::reader::Reader;
pub use self::row::{Cell, Row};
pub use self::sqlite::read_sqlite;
