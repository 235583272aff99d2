//! What one run has done to the data.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::{Cell, Row};

/// The column by which a key that expires differs from one that does not.
const EXPIRY: &str = "expiry";

/// The column with the name of a key of Redis.
pub const REDIS_KEY: &str = "key";

/// A table, or the keys with one prefix.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Table {
    /// The caller's number for its store.
    pub store: usize,
    pub name: String,
}

/// The values by their columns, without NULL.
pub type Fields = BTreeMap<String, String>;

/// A row in which each member of a JSON object is a column, such as `meta.seen`. Otherwise one timestamp would hide the others.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Record {
    pub table: Table,
    pub key: Fields,
    pub values: Fields,
    pub expires: bool,
}

/// The rows that a run has added and removed, both sorted. An update does both.
#[derive(Clone, Default, Debug)]
pub struct Changes {
    pub(super) added: Vec<Record>,
    pub(super) removed: Vec<Record>,
}

impl Changes {
    /// Adds those of one store.
    pub fn extend(&mut self, store: usize, added: Vec<Row>, removed: Vec<Row>) {
        for (own, rows) in [(&mut self.added, added), (&mut self.removed, removed)] {
            own.extend(rows.into_iter().map(|row| Record::new(store, row)));
            own.sort();
        }
    }

    /// Returns the earlier row with the key of this one.
    pub(super) fn before(&self, row: &Record) -> Option<&Record> {
        with_key_of(row, &self.removed)
    }

    pub(super) fn inserted<'a>(&'a self, table: &Table) -> impl Iterator<Item = &'a Record> {
        of_table(table, &self.added).iter().filter(|row| self.before(row).is_none())
    }

    pub(super) fn removes_from(&self, table: &Table) -> bool {
        of_table(table, &self.removed).iter().any(|row| with_key_of(row, &self.added).is_none())
    }
}

pub(super) fn of_table<'a>(table: &Table, sorted: &'a [Record]) -> &'a [Record] {
    &sorted[sorted.partition_point(|row| row.table < *table)..sorted.partition_point(|row| row.table <= *table)]
}

fn with_key_of<'a>(row: &Record, sorted: &'a [Record]) -> Option<&'a Record> {
    let position = sorted.binary_search_by_key(&(&row.table, &row.key), |it| (&it.table, &it.key)).ok()?;
    (!row.key.is_empty()).then(|| &sorted[position])
}

impl Record {
    fn new(store: usize, Row { table, key, values: cells, expires }: Row) -> Record {
        let present = |cells: Vec<Cell>| cells.into_iter().filter_map(|cell| Some((cell.column, cell.value?)));
        let mut values = Fields::from_iter(expires.then(|| (EXPIRY.to_owned(), "set".to_owned())));
        for (column, text) in present(cells) {
            match text.starts_with('{').then(|| serde_json::from_str(&text)) {
                Some(Ok(object)) => flatten(column, object, &mut values),
                _ => _ = values.insert(column, text),
            }
        }
        Record { table: Table { store, name: table }, key: present(key).collect(), values, expires }
    }

    /// Returns the value of a column.
    pub fn get(&self, column: &str) -> Option<&str> {
        self.values.get(column).or_else(|| self.key.get(column)).map(String::as_str)
    }

    /// Whether it is a key of Redis or a part of one. Its table is then the beginning of that key.
    pub fn is_of_redis(&self) -> bool {
        let start = self.table.name.split('#').next().unwrap_or_default();
        self.get(REDIS_KEY).is_some_and(|key| key.contains(start))
    }

    /// Whether it has a name and one value.
    pub(super) fn is_counter(&self) -> bool {
        !self.key.is_empty() && self.values.len() == 1 && self.is_of_redis()
    }

    pub(super) fn columns(&self) -> impl Iterator<Item = &str> {
        self.key.keys().chain(self.values.keys()).map(String::as_str)
    }

    /// What tells it from the other rows of its table.
    pub(super) fn identity(&self) -> &Fields {
        if self.key.is_empty() { &self.values } else { &self.key }
    }
}

fn flatten(path: String, value: Value, fields: &mut Fields) {
    match value {
        Value::Null => {}
        Value::Object(members) => {
            members.into_iter().for_each(|(name, it)| flatten(format!("{path}.{name}"), it, fields))
        }
        Value::String(text) => _ = fields.insert(path, text),
        other => _ = fields.insert(path, other.to_string()),
    }
}
