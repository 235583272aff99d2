//! The name of a statement of SQL, and what it writes. A name has the verb, the table, and a tag for the other words. Values do not count.

use std::collections::BTreeSet;
use std::mem;

use super::OBJECTS_MAX;
use super::text::{TEXT_MAX, masked, shown, tag, varies};
use super::write::Write;

/// One query can have thousands.
const STATEMENTS_MAX: usize = 16;

/// The words that are values, or belong to one.
const VALUES: [&str; 5] = ["NULL", "TRUE", "FALSE", "E", "ARRAY"];

/// MySQL's prefixes of strings, as in `x'1f'`.
const PREFIXES: [&str; 6] = ["B", "N", "X", "_BINARY", "_UTF8", "_UTF8MB4"];

/// What MySQL allows between the verb of a write and its table.
const MODIFIERS: [&str; 7] = ["LOW_PRIORITY", "HIGH_PRIORITY", "DELAYED", "QUICK", "IGNORE", "INTO", "TABLE"];

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Dialect {
    Postgres,
    Mysql,
}

#[derive(Clone)]
pub(super) struct Statement {
    /// For example `INSERT entries [3fa2]`.
    pub(super) name: String,
    pub(super) text: String,
    pub(super) effect: TransactionEffect,
    /// What it writes if it affects any row.
    pub(super) writes: Vec<Write>,
    /// The tables that it names after `FROM`, `JOIN`, `INTO` or `UPDATE`, spelt like the object of a write.
    pub(super) tables: BTreeSet<String>,
}

/// What a statement does to its transaction.
#[derive(Clone)]
pub(super) enum TransactionEffect {
    None,
    Begin,
    /// Its verb and its table.
    Write(String),
    /// The statement sets or shows a setting of its session.
    Setting,
    Commit,
    Rollback,
    /// Both have the name of a savepoint.
    Savepoint(String),
    RollbackTo(String),
}

impl Default for Statement {
    fn default() -> Statement {
        let name = "a statement".to_owned();
        Statement {
            text: name.clone(),
            name,
            effect: TransactionEffect::None,
            writes: Vec::new(),
            tables: BTreeSet::new(),
        }
    }
}

impl Statement {
    /// Returns the first statements of a query.
    pub(super) fn all(sql: &[u8], dialect: Dialect) -> Vec<Statement> {
        let (mut all, mut words, mut text, mut rest) = (Vec::new(), Vec::new(), Vec::new(), sql);
        while all.len() < STATEMENTS_MAX {
            let token = match dialect {
                Dialect::Postgres => next_token(&mut rest),
                Dialect::Mysql => next_token_of_mysql(&mut rest),
            };
            if matches!(token, None | Some(b";")) {
                all.extend(Statement::of(&mem::take(&mut words), &mem::take(&mut text), dialect));
            }
            let Some(token) = token else { break };
            // MediaWiki and Rails name the caller in a comment, which would fill the line of a report.
            text.extend_from_slice(if token == b";" || token.starts_with(b"/* ") { b" " } else { token });
            let quote = if dialect == Dialect::Mysql { b'`' } else { b'"' };
            let is_prefix = dialect == Dialect::Mysql
                && rest.starts_with(b"'")
                && PREFIXES.iter().any(|prefix| token.eq_ignore_ascii_case(prefix.as_bytes()));
            if (token[0].is_ascii_alphabetic() || [b'_', quote].contains(&token[0])) && !is_prefix {
                words.push(String::from_utf8_lossy(token).replace(char::from(quote), ""));
            }
        }
        all
    }

    fn of(words: &[String], text: &[u8], dialect: Dialect) -> Option<Statement> {
        let upper = Vec::from_iter(words.iter().map(|word| word.to_ascii_uppercase()));
        let (verb, word) = (masked(upper.first()?.as_bytes()), |at: usize| upper.get(at).map_or("", String::as_str));
        let table = |at: usize| words.get(at).map(|table| format!(" {}", masked(table.as_bytes()))).unwrap_or_default();
        // The indexes of the verb and the table.
        let place = match dialect {
            Dialect::Postgres => (0..upper.len()).find_map(|at| match (word(at), word(at + 1)) {
                ("INSERT" | "MERGE", "INTO") | ("DELETE", "FROM") => Some((at, at + 2)),
                ("UPDATE", _) if at > 0 && ["FOR", "KEY", "DO"].contains(&word(at - 1)) => None,
                ("UPDATE" | "TRUNCATE", _) => Some((at, at + 1)),
                _ => None,
            }),
            Dialect::Mysql => write_of_mysql(&upper),
        };
        let write = place.map(|(verb, at)| format!("{}{}", word(verb), table(at)));
        let writes = match (place, dialect) {
            (None, _) => Vec::new(),
            (Some(_), Dialect::Postgres) => writes_of_postgres(text),
            (Some((verb, at)), Dialect::Mysql) => {
                vec![write_to(&word(at).to_ascii_lowercase(), word(verb), text)]
            }
        };
        let is_setting = ["SET", "SHOW", "RESET", "DISCARD", "USE"].contains(&verb.as_str());
        let last = || upper.last().cloned().unwrap_or_default();
        let (name, effect) = match (verb.as_str(), write) {
            ("BEGIN" | "START", _) => (verb, TransactionEffect::Begin),
            ("ROLLBACK", _) if upper.iter().any(|word| word == "TO") => {
                ("ROLLBACK TO".to_owned(), TransactionEffect::RollbackTo(last()))
            }
            ("COMMIT" | "END", _) => (verb, TransactionEffect::Commit),
            ("ROLLBACK" | "ABORT", _) => (verb, TransactionEffect::Rollback),
            (_, write) => {
                let from = upper.iter().position(|word| word == "FROM").unwrap_or(0);
                let subject = write.clone().unwrap_or_else(|| verb + &table(from + 1));
                // A set, because a list of values can have any length.
                let others = upper.iter().filter(|word| !varies(word) && !VALUES.contains(&word.as_str()));
                let effect = match write {
                    Some(write) => TransactionEffect::Write(write),
                    None if is_setting => TransactionEffect::Setting,
                    None if word(0) == "SAVEPOINT" => TransactionEffect::Savepoint(last()),
                    None => TransactionEffect::None,
                };
                (format!("{subject} {}", tag(&BTreeSet::from_iter(others))), effect)
            }
        };
        let named = (1..words.len()).filter(|at| ["FROM", "JOIN", "INTO", "UPDATE"].contains(&word(at - 1)));
        let tables = named.take(OBJECTS_MAX).map(|at| object_of(&word(at).to_ascii_lowercase())).collect();
        Some(Statement { name, text: shown(text, TEXT_MAX), effect, writes, tables })
    }
}

/// Returns the writes of one statement. All but one of them are within its `WITH`.
fn writes_of_postgres(sql: &[u8]) -> Vec<Write> {
    let mut rest = sql;
    let tokens = std::iter::from_fn(|| Some((rest, next_token(&mut rest)?)));
    let lowered = |(start, token)| (start, String::from_utf8_lossy(token).replace('"', "").to_ascii_lowercase());
    let (starts, tokens): (Vec<&[u8]>, Vec<String>) =
        tokens.filter(|(_, token)| !token[0].is_ascii_whitespace()).map(lowered).unzip();
    let mut all = Vec::new();
    for (at, token) in tokens.iter().enumerate() {
        let word = |offset: usize| tokens.get(at + offset).map_or("", String::as_str);
        let table = match (word(0), word(1)) {
            ("insert" | "merge", "into") | ("delete", "from") | ("update", "only") => word(2),
            ("update", _) if at > 0 && ["for", "key", "do", "on", "then"].contains(&&*tokens[at - 1]) => continue,
            ("update", table) => table,
            _ => continue,
        };
        all.push(write_to(table, token, starts[at]));
    }
    all.truncate(STATEMENTS_MAX);
    all
}

fn write_to(table: &str, verb: &str, sql: &[u8]) -> Write {
    Write { verb: verb.to_ascii_uppercase(), object: object_of(table), text: shown(sql, TEXT_MAX) }
}

fn object_of(table: &str) -> String {
    masked(table.rsplit('.').next().unwrap_or(table).as_bytes())
}

/// Returns the indexes of the verb and the table. `INSERT`, `REPLACE` and `TRUNCATE` are also functions, so only a first word counts.
fn write_of_mysql(words: &[String]) -> Option<(usize, usize)> {
    let after = |from: usize, word: &str| (from..words.len()).find(|at| words[*at] == word).map(|at| at + 1);
    let verb = match words.first()?.as_str() {
        "INSERT" | "REPLACE" | "UPDATE" | "DELETE" | "TRUNCATE" | "LOAD" => 0,
        "WITH" => (1..words.len()).find(|at| ["UPDATE", "DELETE"].contains(&&*words[*at]) && words[at - 1] != "FOR")?,
        _ => return None,
    };
    let table = match words[verb].as_str() {
        "DELETE" => after(verb, "FROM")?,
        "LOAD" => after(verb, "TABLE")?,
        _ => (verb + 1..words.len()).find(|at| !MODIFIERS.contains(&words[*at].as_str()))?,
    };
    Some((verb, table))
}

/// Like [`next_token`], but backticks quote a name, and both other quotes a string with backslashes.
fn next_token_of_mysql<'a>(rest: &mut &'a [u8]) -> Option<&'a [u8]> {
    // Whether the last byte was a backslash, or the name is within its backticks.
    let mut is_escaped = false;
    let len = match **rest {
        [quote @ (b'\'' | b'"'), ..] => {
            let is_end = |byte: &u8| {
                let is_end = *byte == quote && !is_escaped;
                is_escaped = *byte == b'\\' && !is_escaped;
                is_end
            };
            rest[1..].iter().position(is_end).map_or(rest.len(), |at| at + 2)
        }
        [b'#', ..] | [b'-', b'-', ..=b' ', ..] => rest.iter().take_while(|byte| **byte != b'\n').count(),
        [] | [b'/', b'*', ..] => return next_token(rest),
        _ => {
            let is_in_name = |byte: &&u8| {
                is_escaped ^= **byte == b'`';
                is_escaped || byte.is_ascii_alphanumeric() || b"_.$`".contains(byte)
            };
            rest.iter().take_while(is_in_name).count().max(1)
        }
    };
    rest.split_off(..len)
}

/// Takes the next name, string, comment or other byte. A name can have quotes and dots.
fn next_token<'a>(rest: &mut &'a [u8]) -> Option<&'a [u8]> {
    let after = |from: usize, end: &[u8]| {
        rest[from..].windows(end.len()).position(|it| it == end).map_or(rest.len(), |at| from + at + end.len())
    };
    let is_in_name = |byte: &u8| byte.is_ascii_alphanumeric() || b"_.\"".contains(byte);
    let len = match rest {
        [] => return None,
        [b'\'', ..] => after(1, b"'"),
        [b'-', b'-', ..] => after(2, b"\n"),
        [b'/', b'*', ..] => after(2, b"*/"),
        [b'$', b'$', ..] => after(2, b"$$"),
        _ => rest.iter().take_while(|byte| is_in_name(byte)).count().max(1),
    };
    rest.split_off(..len)
}
