//! Transactions that read lists and append to them.

use std::collections::BTreeMap;

use rusqlite::{Connection, TransactionBehavior};
use squall_async::oracle::isolation::{Access, Level, Reads, Transaction};
use squall_async::{AllReturn, Checks, Program, Scenario, Survival, Vocabulary, program};

use super::web::{self, Failure};

const SCHEMA: &str = "CREATE TABLE IF NOT EXISTS elements (position INTEGER PRIMARY KEY, key INTEGER, value INTEGER)";

/// The service that runs each request in one transaction.
pub fn atomic() -> Scenario {
    lists("foreign-async/sqlite/lists", run_atomically).build()
}

/// The service that reads before its transaction begins.
pub fn early_reads() -> Scenario {
    lists("foreign-async/sqlite/lists/early-reads", read_and_then_write)
        .scenario(|builder| builder.must_fail("foreign-async::isolation"))
        .build()
}

fn lists(
    name: &str,
    handle: fn(&mut Connection, Transaction) -> Result<Reads, Failure>,
) -> Program<impl Checks<Vocabulary>, impl Survival<Vocabulary>> {
    program(name, move |node| web::serve(node, SCHEMA.into(), handle))
        .nodes(1..=1)
        .clients(2..=4, |client| web::send_all::<_, Reads>(client, Transaction::list_append))
        .operations(20..=60)
        .isolation(Level::StrictSerializable)
        .survival(AllReturn)
        .scenario(|builder| builder.about("A web service runs transactions in SQLite.").goals(&["answered"]))
}

fn run_atomically(database: &mut Connection, request: Transaction) -> Result<Reads, Failure> {
    let transaction = begin(database, &request)?;
    let mut reads = Reads::new();
    for access in request.accesses {
        match access {
            Access::Append { key, value } => append(&transaction, key, value)?,
            read => reads.push(list(&transaction, read.key())?),
        }
    }
    web::commit(transaction)?;
    Ok(reads)
}

/// The bug: another request can commit between the reads and the transaction.
fn read_and_then_write(database: &mut Connection, request: Transaction) -> Result<Reads, Failure> {
    let mut lists = BTreeMap::new();
    for access in &request.accesses {
        lists.insert(access.key(), list(database, access.key())?);
    }
    let reads = request.apply(&mut lists);
    let transaction = begin(database, &request)?;
    for access in request.accesses {
        if let Access::Append { key, value } = access {
            append(&transaction, key, value)?;
        }
    }
    web::commit(transaction)?;
    Ok(reads)
}

/// A writer waits for the lock at once. A reader needs none, and runs beside the writer.
fn begin<'a>(database: &'a mut Connection, request: &Transaction) -> rusqlite::Result<rusqlite::Transaction<'a>> {
    let only_reads = request.accesses.iter().all(|access| matches!(access, Access::Read { .. }));
    let behavior = if only_reads { TransactionBehavior::Deferred } else { TransactionBehavior::Immediate };
    database.transaction_with_behavior(behavior)
}

fn list(database: &Connection, key: u64) -> rusqlite::Result<Vec<u64>> {
    let mut statement = database.prepare("SELECT value FROM elements WHERE key = ?1 ORDER BY position")?;
    statement.query_map([key.cast_signed()], |row| row.get(0).map(i64::cast_unsigned))?.collect()
}

fn append(database: &Connection, key: u64, value: u64) -> rusqlite::Result<()> {
    database.execute("INSERT INTO elements (key, value) VALUES (?1, ?2)", [key, value].map(u64::cast_signed)).map(drop)
}
