//! The log and the vote of a node, in a file with one JSON record a line.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Write};
use std::ops::RangeBounds;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use openraft::storage::{LogFlushed, RaftLogStorage};
use openraft::{Entry, LogId, LogState, OptionalSend, RaftLogReader, StorageError, StorageIOError, Vote};
use serde::{Deserialize, Serialize};

use super::Types;

#[derive(Clone)]
pub struct Journal(Arc<Mutex<Open>>);

struct Open {
    file: File,
    saved: Saved,
}

/// The meaning of all records so far.
#[derive(Default)]
struct Saved {
    vote: Option<Vote<u64>>,
    entries: BTreeMap<u64, Entry<Types>>,
}

#[derive(Serialize, Deserialize)]
enum Record {
    Vote(Vote<u64>),
    Entry(Entry<Types>),
    /// All entries from this index on are deleted.
    Truncated(u64),
}

impl Journal {
    /// Reads the journal, and copies its records to a new file.
    ///
    /// An incomplete last record would otherwise stay before the next ones.
    pub fn open(path: impl AsRef<Path>) -> io::Result<Journal> {
        let path = path.as_ref();
        let bytes = match fs::read(path) {
            Err(error) if error.kind() == ErrorKind::NotFound => Vec::new(),
            bytes => bytes?,
        };
        let mut saved = Saved::default();
        let records = bytes.split(|byte| *byte == b'\n').map_while(|line| serde_json::from_slice(line).ok());
        records.for_each(|record| saved.take(record));

        let new = path.with_extension("new");
        let mut open = Open { file: File::create(&new)?, saved: Saved::default() };
        let entries = saved.entries.into_values().map(Record::Entry);
        open.save(saved.vote.map(Record::Vote).into_iter().chain(entries))?;
        fs::rename(new, path)?;
        File::open(path.parent().unwrap_or(path))?.sync_all()?;
        Ok(Journal(Arc::new(Mutex::new(open))))
    }

    fn open_file(&self) -> MutexGuard<'_, Open> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Open {
    /// Returns as soon as the records are durable.
    fn save(&mut self, records: impl IntoIterator<Item = Record>) -> io::Result<()> {
        let mut lines = Vec::new();
        for record in records {
            serde_json::to_writer(&mut lines, &record)?;
            lines.push(b'\n');
            self.saved.take(record);
        }
        self.file.write_all(&lines)?;
        self.file.sync_data()
    }
}

impl Saved {
    fn take(&mut self, record: Record) {
        match record {
            Record::Vote(vote) => self.vote = Some(vote),
            Record::Entry(entry) => drop(self.entries.insert(entry.log_id.index, entry)),
            Record::Truncated(from) => drop(self.entries.split_off(&from)),
        }
    }
}

impl RaftLogReader<Types> for Journal {
    async fn try_get_log_entries<R: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: R,
    ) -> Result<Vec<Entry<Types>>, StorageError<u64>> {
        Ok(self.open_file().saved.entries.range(range).map(|(_, entry)| entry.clone()).collect())
    }
}

impl RaftLogStorage<Types> for Journal {
    type LogReader = Journal;

    async fn get_log_state(&mut self) -> Result<LogState<Types>, StorageError<u64>> {
        let last_log_id = self.open_file().saved.entries.values().next_back().map(|entry| entry.log_id);
        Ok(LogState { last_purged_log_id: None, last_log_id })
    }

    async fn get_log_reader(&mut self) -> Journal {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote<u64>) -> Result<(), StorageError<u64>> {
        Ok(self.open_file().save([Record::Vote(*vote)]).map_err(|error| StorageIOError::write_vote(&error))?)
    }

    async fn read_vote(&mut self) -> Result<Option<Vote<u64>>, StorageError<u64>> {
        Ok(self.open_file().saved.vote)
    }

    async fn append<I>(&mut self, entries: I, callback: LogFlushed<Types>) -> Result<(), StorageError<u64>>
    where
        I: IntoIterator<Item = Entry<Types>> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        callback.log_io_completed(self.open_file().save(entries.into_iter().map(Record::Entry)));
        Ok(())
    }

    async fn truncate(&mut self, from: LogId<u64>) -> Result<(), StorageError<u64>> {
        Ok(self
            .open_file()
            .save([Record::Truncated(from.index)])
            .map_err(|error| StorageIOError::write_logs(&error))?)
    }

    async fn purge(&mut self, _: LogId<u64>) -> Result<(), StorageError<u64>> {
        unreachable!("without snapshots the log stays complete")
    }
}
