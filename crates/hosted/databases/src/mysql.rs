//! The queries and the packets of MariaDB 10.3, MySQL 5.7, and later versions.

use std::mem;

use decoders::mysql_wire::{self as wire, Capabilities, END, OK, PAYLOAD_MAX};

use crate::dialect::{Column, Dialect, Fields, Message, Table};
use crate::error::{ReadError, check_limits};
use crate::exchange::refused;
use crate::row::lossless;

/// Only MariaDB runs the first comment, and only MySQL the others. Another session may hold a lock for ever.
const PREPARATION: [&str; 4] = [
    "SET NAMES utf8mb4, sql_mode = '', time_zone = '+00:00', sql_select_limit = 18446744073709551615, sql_big_selects = 1, \
     lock_wait_timeout = 5, optimizer_switch = 'derived_merge=on' /*M! , max_statement_time = 0 */ \
     /*!50708 , max_execution_time = 0 */ /*!80003 , information_schema_stats_expiry = 0 */",
    "ROLLBACK AND NO CHAIN NO RELEASE",
    "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ",
    "START TRANSACTION READ ONLY",
];

/// The catalog shows each table on which the session has any privilege. A client may select its database after the login, so the
/// name of a table must not depend on that: it is bare if there is only one database.
const TABLES: &str = "SELECT table_schema, table_name, (SELECT count(*) = 1 FROM information_schema.schemata \
            WHERE schema_name NOT IN ('information_schema', 'mysql', 'performance_schema', 'sys')), 0, \
        IFNULL(table_rows, 0), IFNULL(data_length, 0) \
    FROM information_schema.tables WHERE table_type IN ('BASE TABLE', 'SYSTEM VERSIONED') \
        AND table_schema NOT IN ('information_schema', 'mysql', 'performance_schema', 'sys')";

const COLUMNS: &str = "SELECT table_schema, table_name, column_name, data_type, column_key = 'PRI', IFNULL(extra LIKE '%INVISIBLE%', 0) \
    FROM information_schema.columns WHERE table_schema NOT IN ('information_schema', 'mysql', 'performance_schema', 'sys') \
    ORDER BY ordinal_position";

/// The first byte of a field that is `NULL`.
const NULL: u8 = 0xfb;

pub(crate) struct Mysql {
    capabilities: Capabilities,
    stage: Stage,
    /// The beginning of a payload that fills several packets.
    long: Vec<u8>,
}

#[derive(Clone, Copy)]
enum Stage {
    Start,
    Columns { left: u64 },
    Rows,
}

#[derive(Clone, Copy)]
enum Family {
    /// An addition drops the zeros of `ZEROFILL`, and makes a number of bits.
    Exact,
    /// It is printed with only six digits, unless it becomes a `DOUBLE`.
    Float,
    /// Its text has no comma, and is never `n`.
    Plain,
    Short,
    /// A concatenation beyond `max_allowed_packet` would be `NULL`.
    Long,
}

impl Mysql {
    pub(crate) fn new(capabilities: Capabilities) -> Mysql {
        Mysql { capabilities, stage: Stage::Start, long: Vec::new() }
    }

    /// Returns an expression whose bytes differ if any value does.
    fn concatenation(&self, columns: &[&Column]) -> String {
        let term = |column: &&Column| {
            let value = self.value(column);
            let (len, bytes) = (format!("IFNULL(LENGTH({value}), 'n')"), format!("CAST({value} AS BINARY)"));
            match family(column) {
                Family::Exact | Family::Float | Family::Plain => format!(", IFNULL({value}, 'n')"),
                Family::Short => format!(", {len}, {bytes}"),
                Family::Long => format!(", {len}, IF(LENGTH({value}) > 1024, SHA2({bytes}, 256), {bytes})"),
            }
        };
        format!("CONCAT_WS(',', ''{})", String::from_iter(columns.iter().map(term)))
    }

    fn take(&mut self, payload: &[u8]) -> Option<Message> {
        let message;
        (self.stage, message) = match (self.stage, *payload.first()?) {
            (Stage::Start, OK) => (Stage::Start, Message::End),
            (Stage::Start, _) => {
                let eof_count = u64::from(!self.capabilities.has(Capabilities::DEPRECATE_EOF));
                (Stage::before_rows(wire::definition_count(payload)?.checked_add(eof_count)?), Message::Other)
            }
            (Stage::Columns { left }, _) => (Stage::before_rows(left - 1), Message::Other),
            (Stage::Rows, END) if payload.len() < PAYLOAD_MAX => (Stage::Start, Message::End),
            (Stage::Rows, _) => (Stage::Rows, Message::Row(fields(payload)?)),
        };
        Some(message)
    }
}

impl Stage {
    fn before_rows(left: u64) -> Stage {
        if left == 0 { Stage::Rows } else { Stage::Columns { left } }
    }
}

impl Dialect for Mysql {
    fn preparation(&self) -> &'static [&'static str] {
        &PREPARATION
    }

    fn tables(&self) -> &'static str {
        TABLES
    }

    fn columns(&self) -> &'static str {
        COLUMNS
    }

    /// The catalog hides a column on which the session has no privilege, but `*` then fails.
    fn source(&self, Table { schema, name, columns, .. }: &Table) -> String {
        let invisible = columns.iter().filter(|it| it.is_invisible).map(|it| format!(", {}", quoted(&it.name)));
        format!("(SELECT *{} FROM {}.{}) t", String::from_iter(invisible), quoted(schema), quoted(name))
    }

    fn value(&self, column: &Column) -> String {
        quoted(&column.name)
            + match family(column) {
                Family::Exact => " + 0",
                Family::Float => " + 0e0",
                Family::Plain | Family::Short | Family::Long => "",
            }
    }

    /// `CRC32` is linear and short, and MySQL 9.6 has no `MD5`.
    fn strong_hash(&self, columns: &[&Column]) -> String {
        format!("CAST(CONV(LEFT(SHA2({}, 256), 16), 16, 10) AS UNSIGNED)", self.concatenation(columns))
    }

    fn cheap_hash(&self, columns: &[&Column]) -> String {
        format!("CRC32({})", self.concatenation(columns))
    }

    fn encode(&self, query: &str) -> Vec<u8> {
        wire::query(query, self.capabilities.has(Capabilities::QUERY_ATTRIBUTES))
    }

    fn decode(&mut self, bytes: &mut &[u8]) -> Result<Option<Message>, ReadError> {
        let Some(len) = wire::fixed(&mut &**bytes, 3) else { return Ok(None) };
        let Some(packet) = bytes.split_off(..len as usize + 4) else { return Ok(None) };
        self.long.extend_from_slice(&packet[4..]);
        check_limits(0, self.long.len())?;
        if len as usize == PAYLOAD_MAX {
            return Ok(Some(Message::Other));
        }
        let payload = mem::take(&mut self.long);
        match wire::error(&payload) {
            Some(_) if wire::is_progress(&payload) => Ok(Some(Message::Other)),
            Some((_, message)) => Err(refused(message)),
            None => self.take(&payload).map(Some).ok_or(ReadError::Malformed),
        }
    }
}

fn family(column: &Column) -> Family {
    match column.kind.as_str() {
        "tinyint" | "smallint" | "mediumint" | "int" | "bigint" | "decimal" | "bit" => Family::Exact,
        "float" => Family::Float,
        "double" | "date" | "time" | "datetime" | "timestamp" | "year" => Family::Plain,
        "char" | "varchar" | "binary" | "varbinary" | "enum" | "set" => Family::Short,
        _ => Family::Long,
    }
}

fn quoted(name: &str) -> String {
    format!("`{}`", name.replace('`', "``"))
}

fn fields(mut payload: &[u8]) -> Option<Fields> {
    /// No table has more columns.
    const COUNT_MAX: usize = 1 << 16;

    let mut fields = Vec::new();
    while let Some(first) = payload.first().filter(|_| fields.len() < COUNT_MAX) {
        fields.push(match *first {
            NULL => payload.split_off_first().and(None),
            _ => Some(lossless(wire::string(&mut payload)?)),
        });
    }
    Some(fields)
}
