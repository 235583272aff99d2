//! Reads the files of SQLite, by <https://www.sqlite.org/fileformat2.html>. A chunk has the rows of one page.
//!
//! | module | holds |
//! |---|---|
//! | `pages` | the committed version of each page |
//! | `tree` | the records of a table |
//! | `record` | the values of a record |
//! | `schema` | the columns of a table |

mod pages;
mod record;
mod schema;
mod tree;

use self::pages::Pages;
use self::record::Encoding;
use self::schema::Table;
use self::tree::{Record, Trees};
use crate::cache::Cache;
use crate::chunk::{Chunk, IdHasher};
use crate::contents::{Contents, ContentsBuilder};
use crate::error::ReadError::{self, Malformed};
use crate::error::check_limits;

/// The page on which the table `sqlite_schema` begins.
const SCHEMA_ROOT: u32 = 1;

/// Returns the committed data of a database, its write-ahead log and its rollback journal. An absent file is empty.
pub fn read_sqlite(database: &[u8], wal: &[u8], journal: &[u8], cache: &Cache) -> Result<Contents, ReadError> {
    check_limits(0, database.len().max(wal.len()))?;
    let pages = Pages::committed(database, wal, journal).ok_or(Malformed)?;
    let Some(header) = pages.get(SCHEMA_ROOT) else { return Ok(Contents::default()) };
    let encoding = Encoding::of(header);
    let mut trees = Trees::new(&pages).ok_or(Malformed)?;
    let mut contents = ContentsBuilder::default();
    for (name, root, sql) in tables(&mut trees, encoding)? {
        let table = Table::parse(&name, &sql).ok_or(Malformed)?;
        let mut shape = IdHasher::default();
        shape.add(name.as_bytes()).add(sql.as_bytes()).add(&[encoding as u8]);
        trees.walk(root, &mut |records| {
            let mut hasher = shape.clone();
            for Record { rowid, payload } in records {
                hasher.add(&rowid.to_le_bytes()).add(payload);
            }
            let id = hasher.id();
            if let Some(chunk) = cache.get(&id) {
                return contents.add(chunk);
            }
            let mut chunk = Chunk::new(id);
            for Record { rowid, payload } in records {
                chunk.push(&table.row(*rowid, record::values(payload, encoding).ok_or(Malformed)?))?;
            }
            contents.add(cache.insert(chunk))
        })?;
    }
    Ok(contents.finish())
}

/// Returns the name, the first page and the definition of each table of the user. A virtual one has no page.
fn tables(trees: &mut Trees<'_>, encoding: Encoding) -> Result<Vec<(String, u32, String)>, ReadError> {
    let mut tables = Vec::new();
    trees.walk(SCHEMA_ROOT, &mut |records| {
        for record in records {
            let values = record::values(&record.payload, encoding).ok_or(Malformed)?;
            if let [Some(kind), Some(name), _, Some(root), Some(sql)] = &values[..]
                && kind == "table"
                && root != "0"
                && !name.starts_with("sqlite_")
            {
                tables.push((name.clone(), root.parse().map_err(|_| Malformed)?, sql.clone()));
            }
        }
        Ok(())
    })?;
    Ok(tables)
}
