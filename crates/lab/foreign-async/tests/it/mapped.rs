//! SQLite reads a database through mapped memory, which shows the writes of other connections.

use rusqlite::{Connection, Result};
use sim::Faults;
use squall_async::{ProgramContext, program, reached};

const ROWS: u32 = 100;

#[test]
fn mapped_files_show_later_writes() {
    program("foreign-async/mapped", async |_: ProgramContext| {
        count_rows().expect("the disk works");
        reached("counted");
        std::future::pending::<()>().await;
    })
    .nodes(1..=1)
    .scenario(|builder| builder.faults(Faults::none()).goals(&["counted"]))
    .check();
}

fn count_rows() -> Result<()> {
    let writer = open()?;
    writer.execute_batch("CREATE TABLE numbers (number)")?;
    let mut reader = open()?;
    for number in 1..=ROWS {
        writer.execute("INSERT INTO numbers VALUES (?1)", [number])?;
        let count: u32 = reader.query_row("SELECT count(*) FROM numbers", [], |row| row.get(0))?;
        assert_eq!(count, number);
        if number.is_multiple_of(10) {
            // This returns the memory.
            reader = open()?;
        }
    }
    Ok(())
}

fn open() -> Result<Connection> {
    let database = Connection::open("/numbers.db")?;
    database.pragma_update(None, "mmap_size", 1 << 20)?;
    Ok(database)
}
