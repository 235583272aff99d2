//! The transactions of SQLite, which show in its locks, and their faults.
//!
//! A writer first takes one byte: `RESERVED_BYTE` of the database (`os.h`), or in WAL mode `WAL_WRITE_LOCK` of its `-shm` file (`wal.c`).

use std::ops::Range;

use super::Kernel;
use super::files::locks::Lock;
use super::process::threads::ThreadId;
use crate::message::{DatabaseFiles, Output};

const RESERVED: Range<u64> = 0x4000_0001..0x4000_0002;
const WAL_WRITE: Range<u64> = 120..121;

/// The ends of the names of a database, its write-ahead log and its rollback journal.
const FILES: [&str; 3] = ["", "-wal", "-journal"];

/// The largest file that the engine gets.
const FILE_MAX: u64 = 256 << 20;

#[derive(Default)]
pub(super) struct Transactions {
    /// The database of the last one, and its thread.
    last: String,
    asker: Option<ThreadId>,
    busy: Option<Busy>,
}

/// A database whose write lock seems taken.
struct Busy {
    path: String,
    /// By the monotonic clock.
    until_ns: u64,
    /// The only thread to which it seems so, unless it does to all.
    thread: Option<ThreadId>,
}

/// The threads that do not get a write lock.
pub(super) enum Excluded {
    All,
    Asker,
}

impl Kernel {
    /// Returns the path of the database, if this is its write lock.
    fn database_of(&self, lock: &Lock) -> Option<String> {
        let path = || self.machine.files.path(lock.file);
        match lock.bytes {
            _ if !lock.is_exclusive => None,
            RESERVED => Some(path()),
            WAL_WRITE => path().strip_suffix("-shm").map(str::to_owned),
            _ => None,
        }
    }

    /// Reports a lock that would begin a transaction, and returns whether it is one. No fault strikes a project's own tests.
    pub fn begins_transaction(&mut self, lock: &Lock) -> bool {
        let Some(path) = self.database_of(lock).filter(|_| self.delays.is_none()) else { return false };
        let is_free = self.machine.files.locks.conflict(lock).is_none() && !self.is_database_busy(lock);
        if is_free {
            self.transactions.last.clone_from(&path);
            self.transactions.asker = Some(self.process.threads.running());
            // The last transaction may have had nothing to write.
            self.machine.files.full.clear();
            self.output(Output::Transaction(path));
        }
        is_free
    }

    pub fn is_database_busy(&self, lock: &Lock) -> bool {
        self.transactions.busy.as_ref().is_some_and(|Busy { path, until_ns, thread }| {
            self.machine.base.now() < *until_ns
                && thread.is_none_or(|it| it == self.process.threads.running())
                && self.database_of(lock).as_ref() == Some(path)
        })
    }

    pub(super) fn lock_database(&mut self, lasts_ns: u64, excluded: Excluded) {
        let until_ns = self.machine.base.now().saturating_add(lasts_ns);
        let thread = self.transactions.asker.filter(|_| matches!(excluded, Excluded::Asker));
        self.transactions.busy = Some(Busy { path: self.transactions.last.clone(), until_ns, thread });
    }

    pub(super) fn fill_database(&mut self) {
        self.machine.files.full = FILES.map(|end| format!("{}{end}", self.transactions.last)).into();
    }

    pub(super) fn read_database(&mut self, path: String) {
        let files = FILES.map(|end| self.machine.files.content(&format!("{path}{end}"), FILE_MAX));
        let contents = match files {
            [Some(database), Some(log), Some(journal)] => Some([database, log, journal].map(Into::into)),
            _ => None,
        };
        self.output(Output::Database(Box::new(DatabaseFiles { path, contents })));
    }
}
