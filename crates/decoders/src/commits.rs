//! Follows the statements of one connection to PostgreSQL, and tells which of their writes are committed.

use std::collections::VecDeque;
use std::mem;

use super::PENDING_MAX;
use super::sql::{Statement, TransactionEffect};
use super::write::Write;

#[derive(Default)]
pub(super) struct Commits {
    /// The statements without a result. None ends a request.
    running: VecDeque<Option<(TransactionEffect, Vec<Write>)>>,
    /// The writes of the open transaction, and its savepoints, each with the number of writes before it.
    open: Vec<Write>,
    savepoints: Vec<(String, usize)>,
    /// What the present request has committed so far.
    committed: Vec<Write>,
    pub(super) is_in_transaction: bool,
}

impl Commits {
    pub(super) fn on_statement(&mut self, statement: &Statement) {
        if self.running.len() < PENDING_MAX {
            self.running.push_back(Some((statement.effect.clone(), statement.writes.clone())));
        }
    }

    pub(super) fn on_end_of_request(&mut self) {
        self.running.push_back(None);
    }

    /// Takes the tag of a statement, such as `INSERT 0 2`. A portal that stops at its limit of rows has none.
    pub(super) fn on_result(&mut self, tag: Option<&str>) {
        let statement = self.running.pop_front_if(|it| it.is_some()).flatten();
        let (effect, writes) = statement.unwrap_or((TransactionEffect::None, Vec::new()));
        match (effect, tag) {
            (TransactionEffect::Savepoint(name), _) if self.savepoints.len() < PENDING_MAX => {
                self.savepoints.push((name, self.open.len()));
            }
            (TransactionEffect::RollbackTo(name), _) => {
                let savepoint = self.savepoints.iter().rfind(|(other, _)| *other == name);
                self.open.truncate(savepoint.map_or(0, |(_, writes)| *writes));
            }
            // A `COMMIT` of a failed transaction has the tag `ROLLBACK`.
            (_, Some("COMMIT")) => self.end_transaction(true),
            (_, Some("ROLLBACK")) => self.end_transaction(false),
            (_, tag) => {
                let rows = tag.map_or(Some(1), |tag| tag.rsplit(' ').next()?.parse().ok()).filter(|rows| *rows > 0);
                let room = PENDING_MAX - self.open.len();
                let done = |write: Write| {
                    let is_main = tag.is_some_and(|tag| tag.starts_with(&write.verb));
                    Some(Write { rows: rows.map(|rows| if is_main { rows } else { 1 })?, ..write })
                };
                self.open.extend(writes.into_iter().filter_map(done).take(room));
            }
        }
    }

    /// Takes `ReadyForQuery`, and returns what its request has committed.
    pub(super) fn on_ready(&mut self, is_in_transaction: bool, has_error: bool) -> Vec<Write> {
        while let Some(Some(_)) = self.running.pop_front() {}
        self.is_in_transaction = is_in_transaction;
        if !is_in_transaction {
            self.end_transaction(!has_error);
        }
        mem::take(&mut self.committed)
    }

    fn end_transaction(&mut self, commits: bool) {
        self.committed.extend(mem::take(&mut self.open).into_iter().filter(|_| commits));
        self.savepoints.clear();
    }
}
