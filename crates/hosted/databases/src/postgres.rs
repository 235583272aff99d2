//! The queries and the messages of PostgreSQL 12 and later.

use wire::postgres;

use crate::dialect::{Column, Dialect, Fields, Message, Table};
use crate::error::ReadError;
use crate::exchange::refused;

/// Without `row_security`, a query that a policy would filter fails. Another session may hold a lock for ever.
const PREPARATION: [&str; 2] = [
    "ROLLBACK; SET statement_timeout = 0",
    "SET client_encoding = 'UTF8'; SET search_path = pg_catalog; SET row_security = off; SET lock_timeout = '5s'; \
     SET idle_in_transaction_session_timeout = 0; SET TimeZone = 'UTC'; SET DateStyle = 'ISO'; SET IntervalStyle = 'postgres'; \
     SET extra_float_digits = 3; SET bytea_output = 'hex'; SET lc_monetary = 'C'; SET jit = off; \
     SET max_parallel_workers_per_gather = 0; SET work_mem = '16MB'; SET enable_hashagg = on; SET enable_sort = off; COMMIT; \
     BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY",
];

/// A session can take each role of which its user is a member. If only such a role can use a table, the read must fail.
/// A table without a page is empty, and planning a query for it would cost more than its catalog.
const TABLES: &str = "WITH roles AS MATERIALIZED (SELECT oid FROM pg_roles WHERE pg_has_role(session_user, oid, 'MEMBER')) \
    SELECT nspname, relname, nspname = 'public', relkind = 'p', greatest(reltuples, 0)::int8, \
        CASE relkind WHEN 'p' THEN (SELECT sum(pg_relation_size(relid)) FROM pg_partition_tree(c.oid)) ELSE pg_relation_size(c.oid) END \
    FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace \
    WHERE relkind IN ('r', 'p') AND NOT relispartition AND nspname !~ '^pg_' AND nspname <> 'information_schema' \
        AND (relkind = 'p' OR pg_relation_size(c.oid) > 0) \
        AND EXISTS (SELECT FROM roles r WHERE has_schema_privilege(r.oid, n.oid, 'USAGE') \
            AND (has_any_column_privilege(r.oid, c.oid, 'SELECT, INSERT, UPDATE') OR has_table_privilege(r.oid, c.oid, 'DELETE, TRUNCATE')))";

const COLUMNS: &str = "SELECT nspname, relname, attname, format_type(atttypid, atttypmod), coalesce(attnum = ANY (conkey), false), false \
    FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace JOIN pg_attribute ON attrelid = c.oid \
        LEFT JOIN pg_constraint ON conrelid = c.oid AND contype = 'p' \
    WHERE relkind IN ('r', 'p') AND NOT relispartition AND nspname !~ '^pg_' AND nspname <> 'information_schema' \
        AND attnum > 0 AND NOT attisdropped \
    ORDER BY attnum";

pub(crate) struct Postgres;

impl Dialect for Postgres {
    fn preparation(&self) -> &'static [&'static str] {
        &PREPARATION
    }

    fn tables(&self) -> &'static str {
        TABLES
    }

    fn columns(&self) -> &'static str {
        COLUMNS
    }

    /// A table that inherits from this one is read by itself.
    fn source(&self, Table { schema, name, has_partitions, .. }: &Table) -> String {
        format!("{}{}.{}", if *has_partitions { "" } else { "ONLY " }, quoted(schema), quoted(name))
    }

    fn value(&self, column: &Column) -> String {
        quoted(&column.name)
    }

    /// Without the outer hash, two rows could swap a value and keep their sum.
    fn strong_hash(&self, columns: &[&Column]) -> String {
        format!("hashint4extended(0, {})", self.cheap_hash(columns))
    }

    /// The usual types are hashed without their text, which halves the time.
    fn cheap_hash(&self, columns: &[&Column]) -> String {
        let term = |(place, column): (usize, &&Column)| {
            let name = quoted(&column.name);
            let hash = match column.kind.as_str() {
                // The hashes of `bigint` and `timestamp` fold a value to 32 bits, but a seed keeps all 64.
                "smallint" | "integer" | "bigint" => format!("hashint4extended({place}, {name})"),
                "timestamp with time zone" | "timestamp without time zone" => {
                    format!("hashfloat8extended(date_part('epoch', {name}), {place})")
                }
                "uuid" => format!("uuid_hash_extended({name}, {place})"),
                _ => format!("hashtextextended({name}::text COLLATE \"C\", {place})"),
            };
            format!(" # coalesce({hash}, 0)")
        };
        format!("(0::int8{})", String::from_iter((1..).zip(columns).map(term)))
    }

    fn encode(&self, query: &str) -> Vec<u8> {
        postgres::message(b'Q', &[query.as_bytes(), b"\0"].concat())
    }

    fn decode(&mut self, bytes: &mut &[u8]) -> Result<Option<Message>, ReadError> {
        let Some((kind, body)) = postgres::take(bytes)? else { return Ok(None) };
        Ok(Some(match kind {
            b'D' => Message::Row(fields(body).ok_or(ReadError::Malformed)?),
            b'Z' => Message::End,
            b'E' => return Err(postgres::field(body, b'M').map_or(ReadError::Malformed, refused)),
            // A notification, the end of a statement, a notice, a new setting, and the names of columns.
            b'A' | b'C' | b'N' | b'S' | b'T' => Message::Other,
            _ => return Err(ReadError::Malformed),
        }))
    }
}

fn quoted(name: &str) -> String {
    format!("\"{}\"", name.replace('"', "\"\""))
}

fn fields(body: &[u8]) -> Option<Fields> {
    let (count, mut rest) = body.split_first_chunk()?;
    let field = |_| match usize::try_from(i32::from_be_bytes(*rest.split_off(..4)?.first_chunk()?)) {
        Ok(len) => Some(Some(String::from_utf8_lossy(rest.split_off(..len)?).into_owned())),
        Err(_) => Some(None),
    };
    (0..u16::from_be_bytes(*count)).map(field).collect()
}
