//! Names a request of SQL by its statements. The commit of a read and that of a write are different requests.

use std::collections::BTreeSet;

use super::sql::{Statement, TransactionEffect};
use super::{DecodedMessage, OBJECTS_MAX, Purpose};

/// The statements that name a request, and the writes that name a commit.
pub(super) const NAMED_MAX: usize = 3;

/// The statements of one request.
#[derive(Default)]
pub(super) struct Batch {
    /// The names and the texts of the first different ones.
    named: Vec<(String, String)>,
    /// The foremost purpose of all.
    purpose: Option<Purpose>,
    tables: BTreeSet<String>,
}

/// The first different writes that the client has sent in its transaction, if it has begun one.
#[derive(Default)]
pub(super) struct Written(Option<Vec<String>>);

impl Batch {
    pub(super) fn is_empty(&self) -> bool {
        self.named.is_empty()
    }

    pub(super) fn add(&mut self, Statement { name, text, effect, tables, .. }: &Statement, written: &mut Written) {
        self.tables.extend(tables.iter().take(OBJECTS_MAX - self.tables.len()).cloned());
        let mut name = name.clone();
        let purpose = match effect {
            TransactionEffect::Write(_) => Purpose::Write,
            TransactionEffect::Commit if written.is_any() => Purpose::Write,
            TransactionEffect::Setting => Purpose::Handshake,
            TransactionEffect::None
            | TransactionEffect::Begin
            | TransactionEffect::Commit
            | TransactionEffect::Rollback
            | TransactionEffect::Savepoint(_)
            | TransactionEffect::RollbackTo(_) => Purpose::Other,
        };
        self.purpose = Some(self.purpose.map_or(purpose, |other| other.min(purpose)));
        match (effect, &mut written.0) {
            (TransactionEffect::Begin, writes) => *writes = Some(Vec::new()),
            (TransactionEffect::Write(write), Some(writes)) if writes.len() < NAMED_MAX && !writes.contains(write) => {
                writes.push(write.clone());
            }
            (TransactionEffect::Commit | TransactionEffect::Rollback, writes) => {
                let writes = writes.take().filter(|writes| !writes.is_empty());
                name.extend(writes.map(|writes| format!(" after {}", writes.join(", "))));
            }
            _ => {}
        }
        if self.named.len() < NAMED_MAX && self.named.iter().all(|(other, _)| *other != name) {
            self.named.push((name, text.clone()));
        }
    }

    /// Returns none without a statement.
    pub(super) fn to_request(&self) -> Option<DecodedMessage> {
        let (names, texts): (Vec<String>, Vec<String>) = self.named.iter().cloned().unzip();
        let request = DecodedMessage::of_sql(&names.join("; "), self.purpose?, texts.join("; "));
        Some(DecodedMessage { objects: self.tables.clone(), ..request })
    }

    /// Whether its first statement can be cancelled.
    pub(super) fn may_be_cancelled(&self) -> bool {
        self.named.first().is_some_and(|(name, _)| may_run_long(name))
    }

    /// Whether its first statement can be the victim of a deadlock.
    pub(super) fn may_deadlock(&self, had_written: bool) -> bool {
        self.named.first().is_some_and(|(name, _)| may_hold_lock(name, had_written))
    }
}

impl Written {
    pub(super) fn is_any(&self) -> bool {
        self.0.as_ref().is_some_and(|writes| !writes.is_empty())
    }

    pub(super) fn ensure_open(&mut self) {
        self.0.get_or_insert_default();
    }
}

/// A victim holds a lock that its rival wants. A first `INSERT` holds none, while the others can lock several rows.
pub(super) fn may_hold_lock(name: &str, had_written: bool) -> bool {
    ["UPDATE ", "DELETE ", "MERGE ", "REPLACE "].iter().any(|verb| name.starts_with(verb))
        || (name.starts_with("INSERT ") && had_written)
}

/// A cancellation needs a statement that is still running. One that only controls its transaction or its session is over at once.
pub(super) fn may_run_long(name: &str) -> bool {
    let verb = name.split([' ', ';']).next();
    matches!(verb, Some("SELECT" | "WITH" | "INSERT" | "UPDATE" | "DELETE" | "MERGE" | "REPLACE"))
}
