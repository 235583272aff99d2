//! The name of a statement of SQL, and what it writes. A name has the verb, the table, and a tag for the other words. Values do not count.

use std::collections::BTreeSet;

use super::text::{TEXT_MAX, masked, shown, tag, varies};
use super::write::{Effect, Write};

/// One query can have thousands.
const STATEMENTS_MAX: usize = 16;

/// The words that are values, or belong to one.
const VALUES: [&str; 5] = ["NULL", "TRUE", "FALSE", "E", "ARRAY"];

#[derive(Clone)]
pub(super) struct Statement {
    /// For example `INSERT entries [3fa2]`.
    pub(super) name: String,
    pub(super) text: String,
    pub(super) effect: TransactionEffect,
    /// What it writes if it affects any row.
    pub(super) writes: Vec<Write>,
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
        Statement { text: name.clone(), name, effect: TransactionEffect::None, writes: Vec::new() }
    }
}

impl Statement {
    /// Returns the first statements of a query.
    pub(super) fn all(sql: &[u8]) -> Vec<Statement> {
        let (mut all, mut words, mut start, mut rest) = (Vec::new(), Vec::new(), sql, sql);
        while all.len() < STATEMENTS_MAX {
            let token = next_token(&mut rest);
            if matches!(token, None | Some(b";")) {
                let text = &start[..start.len() - rest.len() - token.map_or(0, <[u8]>::len)];
                all.extend(Statement::of(&std::mem::take(&mut words), text));
                start = rest;
            }
            let Some(token) = token else { break };
            if token[0].is_ascii_alphabetic() || matches!(token[0], b'_' | b'"') {
                words.push(String::from_utf8_lossy(token).replace('"', ""));
            }
        }
        all
    }

    fn of(words: &[String], text: &[u8]) -> Option<Statement> {
        let upper = Vec::from_iter(words.iter().map(|word| word.to_ascii_uppercase()));
        let (verb, word) = (masked(upper.first()?.as_bytes()), |at: usize| upper.get(at).map_or("", String::as_str));
        let table = |at: usize| words.get(at).map(|table| format!(" {}", masked(table.as_bytes()))).unwrap_or_default();
        let write = (0..upper.len()).find_map(|at| match (word(at), word(at + 1)) {
            ("INSERT" | "MERGE", "INTO") | ("DELETE", "FROM") => Some(format!("{}{}", word(at), table(at + 2))),
            ("UPDATE", _) if at > 0 && ["FOR", "KEY", "DO"].contains(&word(at - 1)) => None,
            ("UPDATE" | "TRUNCATE", _) => Some(format!("{}{}", word(at), table(at + 1))),
            _ => None,
        });
        let is_setting = ["SET", "SHOW", "RESET", "DISCARD"].contains(&verb.as_str());
        let (has_write, last) = (write.is_some(), || upper.last().cloned().unwrap_or_default());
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
        Some(Statement {
            name,
            text: shown(text, TEXT_MAX),
            effect,
            writes: if has_write { writes(text) } else { Vec::new() },
        })
    }
}

/// Returns the writes of one statement. All but one of them are within its `WITH`.
fn writes(sql: &[u8]) -> Vec<Write> {
    let mut rest = sql;
    let tokens = std::iter::from_fn(|| Some((rest, next_token(&mut rest)?)));
    let lowered = |(start, token)| (start, String::from_utf8_lossy(token).replace('"', "").to_ascii_lowercase());
    let (starts, tokens): (Vec<&[u8]>, Vec<String>) =
        tokens.filter(|(_, token)| !token[0].is_ascii_whitespace()).map(lowered).unzip();
    let (mut all, mut depth) = (Vec::new(), 0);
    for (at, token) in tokens.iter().enumerate() {
        depth += nesting(token);
        let word = |offset: usize| tokens.get(at + offset).map_or("", String::as_str);
        let table = match (word(0), word(1)) {
            ("insert" | "merge", "into") | ("delete", "from") | ("update", "only") => word(2),
            ("update", _) if at > 0 && ["for", "key", "do", "on", "then"].contains(&&*tokens[at - 1]) => continue,
            ("update", table) => table,
            _ => continue,
        };
        let mut level = 0;
        let own = Vec::from_iter(tokens[at..].iter().map(String::as_str).take_while(|token| {
            level += nesting(token);
            level >= 0
        }));
        // The server reports only the rows of the main statement, so a conditional write within its `WITH` may have had none.
        let is_certain =
            depth == 0 || (own[0] == "insert" && ["conflict", "select"].iter().all(|it| !own.contains(it)));
        all.push(Write {
            verb: token.to_ascii_uppercase(),
            object: masked(table.rsplit('.').next().unwrap_or(table).as_bytes()),
            text: shown(starts[at], TEXT_MAX),
            content: sim::content_hash(sql),
            effect: if is_certain { effect_of(&own) } else { Effect::Unknown },
            rows: 1,
        });
    }
    all
}

fn nesting(token: &str) -> i32 {
    i32::from(token == "(") - i32::from(token == ")")
}

/// Takes the tokens of a write, in lower case.
fn effect_of(tokens: &[&str]) -> Effect {
    let assignments = tokens.iter().skip_while(|it| **it != "set").take_while(|it| **it != "where");
    let assignments =
        Vec::from_iter(assignments.filter(|it| **it != "(").map(|it| it.rsplit('.').next().unwrap_or(it)));
    // `json - 'key'` and `json || '{}'` may be repeated.
    let counts = assignments
        .windows(5)
        .any(|it| matches!(it, [column, "=", same, "+" | "-", by] if column == same && !by.starts_with('\'')));
    match tokens[0] {
        "insert" | "update" if counts => Effect::Adds,
        "insert" if assignments.is_empty() => Effect::Adds,
        "insert" | "update" => Effect::Sets,
        "delete" if tokens.contains(&"limit") => Effect::Takes,
        "delete" => Effect::Clears,
        _ => Effect::Unknown,
    }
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
