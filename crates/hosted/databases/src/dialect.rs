//! What differs between the servers of SQL.

use crate::error::ReadError;

/// The values of one row of a result, as text.
pub(crate) type Fields = Vec<Option<String>>;

pub(crate) struct Table {
    pub(crate) schema: String,
    pub(crate) name: String,
    /// Its name in rows.
    pub(crate) label: String,
    pub(crate) has_partitions: bool,
    /// A power of two.
    pub(crate) bucket_count: usize,
    pub(crate) columns: Vec<Column>,
}

pub(crate) struct Column {
    pub(crate) name: String,
    /// Its type, in the words of its dialect.
    pub(crate) kind: String,
    pub(crate) is_key: bool,
    /// Whether `*` leaves it out.
    pub(crate) is_invisible: bool,
}

pub(crate) enum Message {
    Row(Fields),
    /// The end of the response to one query.
    End,
    Other,
}

pub(crate) trait Dialect: Send + Sync {
    /// Returns the queries that undo the state of the session, and begin a snapshot. None of them has rows.
    fn preparation(&self) -> &'static [&'static str];

    /// Returns a query for the schema, the name, whether that schema is the default, whether it has partitions, and the estimated
    /// rows and bytes of each table.
    fn tables(&self) -> &'static str;

    /// Returns a query for the schema, the table, and the fields of [`Column`], in the order of the columns.
    fn columns(&self) -> &'static str;

    /// Returns what follows `FROM`. It fails unless the session can read all of the table.
    fn source(&self, table: &Table) -> String;

    fn value(&self, column: &Column) -> String;

    /// Returns an expression with 64 bits that depend on the place and the value of each column. Sums of them must not cancel.
    fn strong_hash(&self, columns: &[&Column]) -> String;

    /// Returns an expression that only spreads the rows.
    fn cheap_hash(&self, columns: &[&Column]) -> String;

    fn encode(&self, query: &str) -> Vec<u8>;

    /// Takes the next message if it is whole.
    fn decode(&mut self, bytes: &mut &[u8]) -> Result<Option<Message>, ReadError>;
}
