//! One form for the data of all stores.

use serde::{Deserialize, Serialize};

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct Cell {
    pub column: String,
    /// None is `NULL`. Binary data are `\x` and hexadecimal digits.
    pub value: Option<String>,
}

/// A row of SQL, or one string, field, member, element or entry of Redis.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct Row {
    /// For Redis, what similar keys have in common.
    pub table: String,
    /// What identifies it in its table. It is empty if nothing does.
    pub key: Vec<Cell>,
    pub values: Vec<Cell>,
    /// Whether its key in Redis has a time to live.
    pub expires: bool,
}

impl Row {
    /// Takes the cells of a row of SQL, each with whether it belongs to the primary key.
    pub(crate) fn of_sql(table: &str, cells: impl Iterator<Item = (Cell, bool)>) -> Row {
        let mut row = Row { table: table.to_owned(), key: Vec::new(), values: Vec::new(), expires: false };
        for (cell, is_key) in cells {
            if is_key { &mut row.key } else { &mut row.values }.push(cell);
        }
        row
    }
}

/// Returns text as it is, and other bytes as PostgreSQL prints them. Different bytes never give the same result.
pub(crate) fn lossless(bytes: &[u8]) -> String {
    let is_binary = |byte: &u8| byte.is_ascii_control() && !byte.is_ascii_whitespace();
    match str::from_utf8(bytes) {
        Ok(text) if !text.starts_with("\\x") && !bytes.iter().any(is_binary) => text.to_owned(),
        _ => format!("\\x{}", hex(bytes)),
    }
}

pub(crate) fn hex(bytes: &[u8]) -> String {
    let digit = |nibble: u8| char::from(b"0123456789abcdef"[usize::from(nibble)]);
    bytes.iter().flat_map(|byte| [digit(byte >> 4), digit(byte & 15)]).collect()
}
