//! Follows the statements of one connection to a server of SQL, and tells which of their writes are committed.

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

    /// Takes the success of the next statement. PostgreSQL answers the `COMMIT` of a failed transaction with a rollback.
    pub(super) fn on_result(&mut self, is_rollback: bool) {
        let statement = self.running.pop_front_if(|it| it.is_some()).flatten();
        let (effect, writes) = statement.unwrap_or((TransactionEffect::None, Vec::new()));
        match (effect, is_rollback) {
            (TransactionEffect::Savepoint(name), _) if self.savepoints.len() < PENDING_MAX => {
                self.savepoints.push((name, self.open.len()));
            }
            (TransactionEffect::RollbackTo(name), _) => {
                let savepoint = self.savepoints.iter().rfind(|(other, _)| *other == name);
                self.open.truncate(savepoint.map_or(0, |(_, writes)| *writes));
            }
            (TransactionEffect::Rollback, _) | (_, true) => self.end_transaction(false),
            (TransactionEffect::Commit, _) => self.end_transaction(true),
            _ => self.open.extend(writes.into_iter().take(PENDING_MAX - self.open.len())),
        }
    }

    /// Takes the end of a response, and returns what its request has committed.
    pub(super) fn on_ready(&mut self, is_in_transaction: bool, has_error: bool) -> Vec<Write> {
        while let Some(Some(_)) = self.running.pop_front() {}
        self.is_in_transaction = is_in_transaction;
        if !is_in_transaction {
            self.end_transaction(!has_error);
        }
        mem::take(&mut self.committed)
    }

    pub(super) fn end_transaction(&mut self, commits: bool) {
        let room = if commits { PENDING_MAX - self.committed.len() } else { 0 };
        self.committed.extend(mem::take(&mut self.open).into_iter().take(room));
        self.savepoints.clear();
    }
}
