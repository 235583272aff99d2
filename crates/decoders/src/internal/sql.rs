//! The name of a statement of SQL: its verb, its table, and a tag for its other words. Values do not count.

use std::collections::BTreeSet;

use super::text::{TEXT_MAX, masked, shown, tag, varies};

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
}

impl Default for Statement {
    fn default() -> Statement {
        Statement { name: "a statement".to_owned(), text: "a statement".to_owned(), effect: TransactionEffect::None }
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
        let (name, effect) = match (verb.as_str(), write) {
            ("BEGIN" | "START", _) => (verb, TransactionEffect::Begin),
            ("ROLLBACK", _) if upper.iter().any(|word| word == "TO") => {
                ("ROLLBACK TO".to_owned(), TransactionEffect::None)
            }
            ("COMMIT" | "END", _) => (verb, TransactionEffect::Commit),
            ("ROLLBACK" | "ABORT", _) => (verb, TransactionEffect::Rollback),
            (_, write) => {
                let from = upper.iter().position(|word| word == "FROM").unwrap_or(0);
                let subject = write.clone().unwrap_or_else(|| verb + &table(from + 1));
                // A set, because a list of values can have any length.
                let others = upper.iter().filter(|word| !varies(word) && !VALUES.contains(&word.as_str()));
                let effect = write.map_or(
                    if is_setting { TransactionEffect::Setting } else { TransactionEffect::None },
                    TransactionEffect::Write,
                );
                (format!("{subject} {}", tag(&BTreeSet::from_iter(others))), effect)
            }
        };
        Some(Statement { name, text: shown(text, TEXT_MAX), effect })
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
