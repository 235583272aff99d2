//! Reads a server of SQL in three rounds: the catalog, a sum of hashes for each bucket of rows, and the buckets that the cache lacks.

use std::collections::BTreeMap;
use std::mem;
use std::sync::Arc;

use crate::cache::Cache;
use crate::chunk::{Chunk, IdHasher};
use crate::contents::ContentsBuilder;
use crate::dialect::{Column, Dialect, Fields, Message, Table};
use crate::error::{ReadError, check_limits};
use crate::exchange::{Exchange, Progress};
use crate::row::{Cell, Row};

/// About the most in one bucket. Each read gets a line for each bucket, and all rows of a changed one.
const BUCKET_ROWS: usize = 512;
const BUCKET_SIZE: usize = 64 << 10;

/// A server parses a long `UNION` by recursion.
const UNION_TABLES_MAX: usize = 100;

/// An estimate of rows can be this many times too high.
const ESTIMATE_ERROR: usize = 2;

pub(crate) struct SqlExchange {
    dialect: Box<dyn Dialect>,
    cache: Arc<Cache>,
    /// What the unanswered queries ask for, the next one last.
    awaited: Vec<Query>,
    round: Round,
    tables: Vec<Table>,
    /// The index of each table, by its schema and its name.
    indexes: BTreeMap<(String, String), usize>,
    /// By the index of a table and a bucket: the rows that the server has counted, and those that it has sent.
    missing: BTreeMap<(usize, usize), (usize, Chunk)>,
    contents: ContentsBuilder,
    /// The rows and the bytes that this round has told of.
    totals: (usize, usize),
}

#[derive(Clone, Copy)]
enum Round {
    Catalog,
    Sums,
    Rows,
}

#[derive(Clone, Copy)]
enum Query {
    Preparation,
    Tables,
    Columns,
    Sums,
    Rows { table: usize },
}

impl SqlExchange {
    pub(crate) fn start(dialect: Box<dyn Dialect>, cache: Arc<Cache>) -> (SqlExchange, Vec<u8>) {
        let preparation = dialect.preparation().iter().map(|sql| (Query::Preparation, *sql));
        let queries = preparation.chain([(Query::Tables, dialect.tables()), (Query::Columns, dialect.columns())]);
        let queries = queries.map(|(query, sql)| (query, sql.to_owned())).collect();
        let mut exchange = SqlExchange {
            dialect,
            cache,
            awaited: Vec::new(),
            round: Round::Catalog,
            tables: Vec::new(),
            indexes: BTreeMap::new(),
            missing: BTreeMap::new(),
            contents: ContentsBuilder::default(),
            totals: (0, 0),
        };
        let request = exchange.ask(queries);
        (exchange, request)
    }

    /// The queries are sent together, and need no support for several statements in one.
    fn ask(&mut self, queries: Vec<(Query, String)>) -> Vec<u8> {
        self.awaited = queries.iter().rev().map(|(query, _)| *query).collect();
        queries.iter().flat_map(|(_, sql)| self.dialect.encode(sql)).collect()
    }

    fn next_round(&mut self) -> Result<Progress, ReadError> {
        self.totals = (0, 0);
        let queries;
        (self.round, queries) = match self.round {
            Round::Catalog => (Round::Sums, self.queries_for_sums()),
            Round::Sums => (Round::Rows, self.queries_for_rows()),
            Round::Rows => return self.finish(),
        };
        if queries.is_empty() { self.next_round() } else { Ok(Progress::Send(self.ask(queries))) }
    }

    fn queries_for_sums(&self) -> Vec<(Query, String)> {
        let select = |(index, table): (usize, &Table)| {
            let (bucket, source) = (self.bucket(table), self.dialect.source(table));
            let hash = self.dialect.strong_hash(&Vec::from_iter(&table.columns));
            format!("SELECT {index}, {bucket}, count(*), sum({hash}) FROM {source} GROUP BY 2")
        };
        let selects = Vec::from_iter(self.tables.iter().enumerate().map(select));
        selects.chunks(UNION_TABLES_MAX).map(|selects| (Query::Sums, selects.join(" UNION ALL "))).collect()
    }

    fn queries_for_rows(&self) -> Vec<(Query, String)> {
        let select = |(index, table): (usize, &Table)| {
            let buckets = self.missing.range((index, 0)..(index + 1, 0)).map(|((_, bucket), _)| bucket.to_string());
            let buckets = Some(Vec::from_iter(buckets)).filter(|buckets| !buckets.is_empty())?;
            let (bucket, source) = (self.bucket(table), self.dialect.source(table));
            let values = String::from_iter(table.columns.iter().map(|it| format!(", {}", self.dialect.value(it))));
            let is_all = buckets.len() == table.bucket_count;
            let filter = if is_all { String::new() } else { format!(" WHERE {bucket} IN ({})", buckets.join(",")) };
            Some((Query::Rows { table: index }, format!("SELECT {bucket}{values} FROM {source}{filter}")))
        };
        self.tables.iter().enumerate().filter_map(select).collect()
    }

    /// The key is cheaper than the row, and keeps an updated row in its bucket.
    fn bucket(&self, table: &Table) -> String {
        let has_key = table.columns.iter().any(|column| column.is_key);
        let columns = Vec::from_iter(table.columns.iter().filter(|column| column.is_key || !has_key));
        match table.bucket_count {
            1 => "0".to_owned(),
            count => format!("({} & {})", self.dialect.cheap_hash(&columns), count - 1),
        }
    }

    fn take_row(&mut self, query: Query, fields: Fields) -> Result<(), ReadError> {
        let fields = &mut fields.into_iter();
        match query {
            Query::Preparation => Err(ReadError::Malformed),
            Query::Tables => self.take_table(fields),
            Query::Columns => self.take_column(fields),
            Query::Sums => self.take_sum(fields),
            Query::Rows { table } => self.take_data(table, fields),
        }
    }

    fn take_table(&mut self, fields: &mut Cursor) -> Result<(), ReadError> {
        let (schema, name, is_default, has_partitions) = (text(fields)?, text(fields)?, flag(fields)?, flag(fields)?);
        let (row_count, size) = (number(fields)?, number(fields)?);
        self.count(row_count / ESTIMATE_ERROR, size.max(schema.len() + name.len()))?;
        let label = if is_default { name.clone() } else { format!("{schema}.{name}") };
        // Another number of buckets makes all of them new to the cache, so it changes only in large steps.
        let bucket_count = 4_usize.pow(((row_count / BUCKET_ROWS).max(size / BUCKET_SIZE) * 2).max(1).ilog(4));
        self.indexes.insert((schema.clone(), name.clone()), self.tables.len());
        self.tables.push(Table { schema, name, label, has_partitions, bucket_count, columns: Vec::new() });
        Ok(())
    }

    fn take_column(&mut self, fields: &mut Cursor) -> Result<(), ReadError> {
        // The catalog also has the columns of views, and of tables that are left out.
        let Some(&index) = self.indexes.get(&(text(fields)?, text(fields)?)) else { return Ok(()) };
        let column =
            Column { name: text(fields)?, kind: text(fields)?, is_key: flag(fields)?, is_invisible: flag(fields)? };
        self.count(0, column.name.len() + column.kind.len())?;
        self.tables[index].columns.push(column);
        Ok(())
    }

    fn take_sum(&mut self, fields: &mut Cursor) -> Result<(), ReadError> {
        let (index, bucket, row_count, sum) = (number(fields)?, number(fields)?, number(fields)?, text(fields)?);
        self.count(row_count.max(1), 0)?;
        let table = self.tables.get(index).ok_or(ReadError::Malformed)?;
        let mut hasher = IdHasher::default();
        hasher.add(table.label.as_bytes()).add(row_count.to_string().as_bytes()).add(sum.as_bytes());
        for Column { name, kind, is_key, .. } in &table.columns {
            hasher.add(name.as_bytes()).add(kind.as_bytes()).add(&[u8::from(*is_key)]);
        }
        let id = hasher.id();
        match self.cache.get(&id) {
            Some(chunk) => self.contents.add(chunk)?,
            None => _ = self.missing.insert((index, bucket), (row_count, Chunk::new(id))),
        }
        Ok(())
    }

    fn take_data(&mut self, index: usize, fields: &mut Cursor) -> Result<(), ReadError> {
        let (table, bucket) = (&self.tables[index], number(fields)?);
        let missing = self.missing.get_mut(&(index, bucket)).filter(|_| fields.len() == table.columns.len());
        let (_, chunk) = missing.ok_or(ReadError::Malformed)?;
        let cell = |(column, value): (&Column, _)| (Cell { column: column.name.clone(), value }, column.is_key);
        let size_before = chunk.size();
        chunk.push(&Row::of_sql(&table.label, table.columns.iter().zip(fields).map(cell)))?;
        let size = chunk.size() - size_before;
        self.count(1, size)
    }

    fn count(&mut self, row_count: usize, size: usize) -> Result<(), ReadError> {
        self.totals = (self.totals.0.saturating_add(row_count), self.totals.1.saturating_add(size));
        check_limits(self.totals.0, self.totals.1)
    }

    fn finish(&mut self) -> Result<Progress, ReadError> {
        // A table without snapshots may have changed between the rounds, and a wrong chunk would spoil later reads.
        if self.missing.values().any(|(row_count, chunk)| chunk.row_count != *row_count) {
            return Err(ReadError::Malformed);
        }
        for (_, chunk) in mem::take(&mut self.missing).into_values() {
            self.contents.add(self.cache.insert(chunk))?;
        }
        Ok(Progress::Done(Ok(self.contents.finish())))
    }
}

impl Exchange for SqlExchange {
    fn hear(&mut self, bytes: &mut &[u8]) -> Result<Progress, ReadError> {
        while let Some(&query) = self.awaited.last() {
            match self.dialect.decode(bytes)? {
                None => return Ok(Progress::Waiting),
                Some(Message::Row(fields)) => self.take_row(query, fields)?,
                Some(Message::End) => _ = self.awaited.pop(),
                Some(Message::Other) => {}
            }
        }
        self.next_round()
    }
}

/// The remaining fields of a row.
type Cursor = <Fields as IntoIterator>::IntoIter;

fn text(fields: &mut Cursor) -> Result<String, ReadError> {
    fields.next().flatten().ok_or(ReadError::Malformed)
}

fn number(fields: &mut Cursor) -> Result<usize, ReadError> {
    text(fields)?.parse().map_err(|_| ReadError::Malformed)
}

fn flag(fields: &mut Cursor) -> Result<bool, ReadError> {
    Ok(matches!(text(fields)?.as_str(), "t" | "1"))
}
