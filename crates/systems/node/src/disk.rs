//! One thread owns the journal. All records that arrive during one sync share the next one.

use std::fs::{self, File};
use std::path::{self, Path};
use std::sync::mpsc;
use std::{io, iter, mem};

use tokio::sync::watch;
use tokio::task::{self, JoinHandle};
use wal::files::{FileError, FileLog, Opened};
use wal::{Records, Sequence};

use crate::error::Error;

pub(crate) struct Disk {
    next: Job,
    jobs: mpsc::Sender<Job>,
    durable: watch::Receiver<u64>,
    thread: JoinHandle<Result<(), FileError>>,
}

#[derive(Default)]
struct Job {
    records: Vec<Vec<u8>>,
    keep_from: u64,
}

impl Disk {
    /// Opens the journal in a folder, and returns its records. This blocks.
    pub(crate) fn open(folder: &Path, segment_bytes: u64) -> Result<(Self, Records), Error> {
        create_folder(folder).map_err(|error| Error::Folder(folder.to_owned(), error))?;
        let Opened { log, records, .. } =
            FileLog::open(folder, wal::Config { segment_bytes }).map_err(Error::Journal)?;
        let (jobs, queue) = mpsc::channel();
        let (progress, durable) = watch::channel(0);
        let thread = task::spawn_blocking(move || work(log, &queue, &progress));
        Ok((Self { next: Job::default(), jobs, durable, thread }, records))
    }

    pub(crate) fn append(&mut self, record: Vec<u8>) {
        self.next.records.push(record);
    }

    /// Removes older records with the next syncs.
    pub(crate) fn trim(&mut self, before: u64) {
        self.next.keep_from = before;
    }

    pub(crate) fn sync(&mut self) {
        // If the thread has failed, `synced` and `close` report it.
        _ = self.jobs.send(Job { records: mem::take(&mut self.next.records), ..self.next });
    }

    /// Waits for a sync, and returns the last durable record. Returns `None` if the disk has failed.
    pub(crate) async fn synced(&mut self) -> Option<u64> {
        self.durable.changed().await.ok()?;
        Some(*self.durable.borrow_and_update())
    }

    /// Completes the requested syncs.
    pub(crate) async fn close(self) -> Result<(), Error> {
        drop(self.jobs);
        self.thread.await.expect("the journal does not panic").map_err(Error::Journal)
    }
}

fn work(mut log: FileLog, queue: &mpsc::Receiver<Job>, progress: &watch::Sender<u64>) -> Result<(), FileError> {
    while let Ok(first) = queue.recv() {
        let jobs: Vec<Job> = iter::once(first).chain(queue.try_iter()).collect();
        for record in jobs.iter().flat_map(|job| &job.records) {
            log.append(record)?;
        }
        progress.send_replace(log.sync()?.0);
        log.remove_before(Sequence(jobs[jobs.len() - 1].keep_from))?;
    }
    Ok(())
}

/// Creates a folder with a durable name. Otherwise a power cut could remove it with all its synced files.
fn create_folder(folder: &Path) -> io::Result<()> {
    let folder = path::absolute(folder)?;
    let Some(parent) = folder.parent() else { return Ok(()) };
    if !parent.exists() {
        create_folder(parent)?;
    }
    fs::create_dir_all(&folder)?;
    if cfg!(unix) { File::open(parent)?.sync_all() } else { Ok(()) }
}
