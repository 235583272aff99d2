//! Transfers between the accounts of a bank.

use rusqlite::{Connection, TransactionBehavior};
use squall_async::oracle::bank::{Bank, Operation};
use squall_async::oracle::linearizability::Output;
use squall_async::{AllReturn, Checks, Program, Scenario, Survival, Vocabulary, program};

use super::web::{self, Failure};

const BANK: Bank = Bank::new(3, 10);

type Response = Output<Vec<i64>>;

/// The service that checks the balance in the transaction of the transfer.
pub fn atomic() -> Scenario {
    bank("foreign-async/sqlite/bank", |database, request| run(database, request, Check::Inside)).build()
}

/// The service that checks the balance before the transaction begins.
pub fn early_check() -> Scenario {
    bank("foreign-async/sqlite/bank/early-check", |database, request| run(database, request, Check::Before))
        .scenario(|builder| builder.must_fail("foreign-async::bank"))
        .build()
}

/// The place where a transfer checks the balance, relative to its transaction.
#[derive(Clone, Copy)]
enum Check {
    Inside,
    Before,
}

fn bank(
    name: &str,
    handle: fn(&mut Connection, Operation) -> Result<Response, Failure>,
) -> Program<impl Checks<Vocabulary>, impl Survival<Vocabulary>> {
    program(name, move |node| web::serve(node, schema(), handle))
        .nodes(1..=1)
        .clients(2..=4, |client| web::send_all::<_, Response>(client, |draw| BANK.operation(draw)))
        .operations(20..=60)
        .bank(BANK)
        .survival(AllReturn)
        .scenario(|builder| builder.about("A web service moves money in SQLite.").goals(&["answered"]))
}

fn schema() -> String {
    let balances = BANK.initial();
    format!("CREATE TABLE IF NOT EXISTS accounts AS SELECT key AS id, value AS balance FROM json_each('{balances:?}')")
}

fn run(database: &mut Connection, request: Operation, check: Check) -> Result<Response, Failure> {
    let before = balances(database)?;
    let Operation::Transfer { from, to, amount } = request else { return Ok(Output::Found(Some(before))) };
    let transaction = database.transaction_with_behavior(TransactionBehavior::Immediate)?;
    let checked = match check {
        Check::Inside => balances(&transaction)?,
        Check::Before => before,
    };
    if checked[from as usize] < amount {
        return Ok(Output::Held(false));
    }
    for change in [(from, -amount), (to, amount)] {
        transaction.execute("UPDATE accounts SET balance = balance + ?2 WHERE id = ?1", change)?;
    }
    web::commit(transaction)?;
    Ok(Output::Held(true))
}

fn balances(database: &Connection) -> rusqlite::Result<Vec<i64>> {
    database.prepare("SELECT balance FROM accounts ORDER BY id")?.query_map((), |row| row.get(0))?.collect()
}
