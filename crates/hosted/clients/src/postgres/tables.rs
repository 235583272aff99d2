//! The SQL of the models. Except for those of `list-append`, the statements are correct at each level of isolation.

use super::report::Error;
use super::session::{Reply, Session};
use super::transaction::Transaction;
use crate::operation::{Access, Operation, Output};
use crate::{Bulk, Failure, Model, random_below};

const GET: &str = "SELECT value FROM squall_values WHERE id = $1";
const PUT: &str = "INSERT INTO squall_values VALUES ($1, $2) ON CONFLICT (id) DO UPDATE SET value = excluded.value";
const APPEND: &str = "INSERT INTO squall_values VALUES ($1, $2) \
    ON CONFLICT (id) DO UPDATE SET value = squall_values.value || excluded.value";
const DELETE: &str = "DELETE FROM squall_values WHERE id = $1";
const SWAP: &str = "UPDATE squall_values SET value = $3 WHERE id = $1 AND value = $2";

const COUNT: &str = "SELECT value FROM squall_counter WHERE id = 0";
const INCREASE: &str = "UPDATE squall_counter SET value = value + $1 WHERE id = 0 RETURNING value";

const ELEMENTS: &str = "SELECT id FROM squall_elements ORDER BY id";
const HAS: &str = "SELECT id FROM squall_elements WHERE id = $1";
const ADD: &str = "INSERT INTO squall_elements VALUES ($1) ON CONFLICT (id) DO NOTHING";
const REMOVE: &str = "DELETE FROM squall_elements WHERE id = $1";

const ACCOUNTS: usize = 5;
const BALANCES: &str = "SELECT balance FROM squall_accounts ORDER BY id";
const WITHDRAW: &str = "UPDATE squall_accounts SET balance = balance - $2 WHERE id = $1 AND balance >= $2";
const DEPOSIT: &str = "UPDATE squall_accounts SET balance = balance + $2 WHERE id = $1 RETURNING balance";

const READ_LIST: &str = "SELECT items FROM squall_lists WHERE id = $1";
const EXTEND_LIST: &str = "INSERT INTO squall_lists VALUES ($1, ARRAY[$2::bigint]) \
    ON CONFLICT (id) DO UPDATE SET items = squall_lists.items || excluded.items";

const STORE_BULK: &str = "INSERT INTO squall_bulk SELECT generate_series($1::bigint, $2::bigint), $3::text \
    ON CONFLICT (id) DO UPDATE SET value = excluded.value";

/// Bulk data overwrite one of this many ranges of rows. So the table stays bounded, and two clients seldom wait for each other.
const BULK_RANGES: usize = 8;
const BULK_RANGE_ROWS: usize = 10_000;

/// The one table of a model.
#[derive(Clone, Copy)]
pub(super) struct Table {
    pub(super) name: &'static str,
    columns: &'static str,
    first_rows: Option<&'static str>,
}

impl Table {
    pub(super) const BULK: Table =
        Table { name: "squall_bulk", columns: "id bigint PRIMARY KEY, value text", first_rows: None };

    pub(super) fn of(model: Model) -> Table {
        let (name, columns, first_rows) = match model {
            Model::Register | Model::Map => ("squall_values", "id text PRIMARY KEY, value text", None),
            Model::Counter => ("squall_counter", "id bigint PRIMARY KEY, value bigint", Some("(0, 0)")),
            Model::Set | Model::Replicated => ("squall_elements", "id bigint PRIMARY KEY", None),
            Model::Bank => (
                "squall_accounts",
                "id bigint PRIMARY KEY, balance bigint",
                Some("(0, 100), (1, 100), (2, 100), (3, 100), (4, 100)"),
            ),
            Model::ListAppend => ("squall_lists", "id bigint PRIMARY KEY, items bigint[]", None),
            Model::Messages => unreachable!("the reader of scenario files refuses this model"),
        };
        Table { name, columns, first_rows }
    }

    pub(super) fn create(self, transaction: &mut Transaction<'_>) -> Result<(), Error> {
        transaction.execute(&format!("CREATE TABLE IF NOT EXISTS {} ({})", self.name, self.columns), &[]).map(drop)
    }

    /// Leaves only the first rows. It always writes, or a correct cluster could lose the table:
    ///
    /// 1. A try creates the table, and the primary restarts before its synchronous standby has it.
    /// 2. The next try finds the table. A commit without a write waits for no standby.
    /// 3. The standby takes over.
    pub(super) fn reset(self, transaction: &mut Transaction<'_>) -> Result<(), Error> {
        let Table { name, first_rows, .. } = self;
        transaction.execute(&format!("INSERT INTO {name} (id) VALUES ('0') ON CONFLICT (id) DO NOTHING"), &[])?;
        transaction.execute(&format!("DELETE FROM {name} WHERE true"), &[])?;
        if let Some(rows) = first_rows {
            transaction.execute(&format!("INSERT INTO {name} VALUES {rows}"), &[])?;
        }
        Ok(())
    }
}

pub(super) fn carry_out(operation: &Operation<'_>, transaction: &mut Transaction<'_>) -> Result<Output, Error> {
    let mut run = |sql, values: &[&str]| transaction.execute(sql, values);
    Ok(match *operation {
        Operation::Get { key } => Output::Text(optional(run(GET, &[key])?, transaction.session())?),
        Operation::Put { key, value } => run(PUT, &[key, value]).map(|_| Output::Done)?,
        Operation::Append { key, value } => run(APPEND, &[key, value]).map(|_| Output::Done)?,
        Operation::Delete { key } => run(DELETE, &[key]).map(|_| Output::Done)?,
        Operation::Swap { key, from, to } => {
            Output::Held(has_updated(&run(SWAP, &[key, from, to])?, transaction.session())?)
        }
        Operation::Count => Output::Number(number(&run(COUNT, &[])?, transaction.session())?),
        Operation::Increase(amount) => {
            number(&run(INCREASE, &[&amount.to_string()])?, transaction.session()).map(|_| Output::Done)?
        }
        Operation::IncreaseAndCount(amount) => {
            Output::Number(number(&run(INCREASE, &[&amount.to_string()])?, transaction.session())?)
        }
        Operation::Elements => Output::Numbers(numbers(&run(ELEMENTS, &[])?.rows, transaction.session())?),
        Operation::Has(element) => {
            Output::Held(optional(run(HAS, &[&element.to_string()])?, transaction.session())?.is_some())
        }
        Operation::Add(element) => run(ADD, &[&element.to_string()]).map(|_| Output::Done)?,
        Operation::Remove(element) => run(REMOVE, &[&element.to_string()]).map(|_| Output::Done)?,
        Operation::Balances => Output::Numbers(first_rows(&run(BALANCES, &[])?, ACCOUNTS, transaction.session())?),
        Operation::Transfer { from, to, amount } => Output::Held(transfer(from, to, amount, transaction)?),
        Operation::Transaction(ref accesses) => Output::Lists(access_lists(accesses, transaction)?),
        Operation::ElementsAt(_) | Operation::Send { .. } | Operation::Receive { .. } => {
            unreachable!("no transaction on the primary carries out {operation:?}")
        }
    })
}

pub(super) fn store_bulk(bulk: Bulk, transaction: &mut Transaction<'_>) -> Result<(), Error> {
    let ((rows, value), first) = (bulk.rows(), random_below(BULK_RANGES) * BULK_RANGE_ROWS);
    transaction.execute(STORE_BULK, &[&(first + 1).to_string(), &(first + rows).to_string(), &value]).map(drop)
}

/// Reads the elements of one server, which may be a standby.
pub(super) fn read_replica(session: &mut Session) -> Result<Output, Error> {
    // A standby refuses `SERIALIZABLE`, which may be the default.
    let statements = ["BEGIN ISOLATION LEVEL REPEATABLE READ", ELEMENTS, "COMMIT"].map(|sql| (sql, &[][..]));
    let mut replies = Vec::new();
    match session.execute_all(&statements, &mut replies) {
        Ok(()) => Ok(Output::Numbers(numbers(&replies[1].rows, session)?)),
        // A standby that lags may not have the table yet.
        Err(error) if error.is_missing_table() => Ok(Output::Numbers(Vec::new())),
        Err(error) => Err(error),
    }
}

fn transfer(from: u32, to: u32, amount: i64, transaction: &mut Transaction<'_>) -> Result<bool, Error> {
    let amount = amount.to_string();
    transaction.spread(2);
    let is_covered =
        has_updated(&transaction.execute(WITHDRAW, &[&from.to_string(), &amount])?, transaction.session())?;
    if is_covered {
        number(&transaction.execute(DEPOSIT, &[&to.to_string(), &amount])?, transaction.session())?;
    }
    Ok(is_covered)
}

fn access_lists(accesses: &[Access], transaction: &mut Transaction<'_>) -> Result<Vec<Vec<i64>>, Error> {
    let mut lists = Vec::new();
    transaction.spread(accesses.len());
    for access in accesses {
        match access {
            Access::Read { key } => {
                lists.push(list(transaction.execute(READ_LIST, &[&key.to_string()])?, transaction.session())?);
            }
            Access::Append { key, value } => {
                transaction.execute(EXTEND_LIST, &[&key.to_string(), &value.to_string()])?;
            }
        }
    }
    Ok(lists)
}

fn has_updated(reply: &Reply, session: &Session) -> Result<bool, Failure> {
    match &*reply.tag {
        "UPDATE 0" => Ok(false),
        "UPDATE 1" => Ok(true),
        tag => Err(session.wrong(tag, "an update of at most one row for a primary key")),
    }
}

fn optional(mut reply: Reply, session: &Session) -> Result<Option<String>, Failure> {
    match reply.rows.len() {
        0 | 1 => Ok(reply.rows.pop()),
        count => Err(Failure::Garbage(format!("{} returned {count} rows for one primary key", session.server()))),
    }
}

/// Reads an array such as `{1,2}`. A missing row is an empty list.
fn list(reply: Reply, session: &Session) -> Result<Vec<i64>, Failure> {
    let Some(array) = optional(reply, session)? else { return Ok(Vec::new()) };
    let items = array.strip_prefix('{').and_then(|rest| rest.strip_suffix('}'));
    let items = items.and_then(|items| items.split_terminator(',').map(|item| item.parse().ok()).collect());
    items.ok_or_else(|| session.wrong(&array, "an array of numbers"))
}

fn number(reply: &Reply, session: &Session) -> Result<i64, Failure> {
    Ok(first_rows(reply, 1, session)?[0])
}

/// Reads the numbers in rows that the preparation has inserted, and that no client deletes.
fn first_rows(reply: &Reply, count: usize, session: &Session) -> Result<Vec<i64>, Failure> {
    if reply.rows.len() != count {
        let (server, found) = (session.server(), reply.rows.len());
        return Err(Failure::Garbage(format!(
            "{server} found {found} rows where the preparation had committed {count}"
        )));
    }
    numbers(&reply.rows, session)
}

fn numbers(rows: &[String], session: &Session) -> Result<Vec<i64>, Failure> {
    rows.iter().map(|row| row.parse().map_err(|_| session.wrong(row, "a number"))).collect()
}
