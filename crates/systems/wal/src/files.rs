//! The log in a directory of real files. This is the only module that does I/O.
//!
//! ```
//! use wal::Config;
//! use wal::files::FileLog;
//!
//! # let directory = std::env::temp_dir().join(format!("wal-doc-{}", std::process::id()));
//! # std::fs::create_dir_all(&directory)?;
//! let mut opened = FileLog::open(&directory, Config::default())?;
//! let before = opened.records.len();
//!
//! // Records appended together share one sync. With many clients, let one thread own the log and collect their
//! // records.
//! let last = (0..100u8).map(|number| opened.log.append(&[number])).last().expect("there are 100 records")?;
//! assert!(opened.log.durable_through() < last);
//! assert_eq!(opened.log.sync()?, last);
//!
//! drop(opened);
//! assert_eq!(FileLog::open(&directory, Config::default())?.records.len(), before + 100);
//! # std::fs::remove_dir_all(&directory)?;
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! The guarantees depend on the operating system. `fdatasync` of a file and `fsync` of a directory must return only
//! when earlier changes are on disk. Changes to a directory must become durable in order. A file that grows must
//! contain zeros or end early where it was not written. On systems that cannot sync directories (not Unix), a segment's
//! name may be lost even after an acknowledgement.
//!
//! After an error, the log does nothing more ([`Stopped`](crate::Stopped)). It may be opened again without a reboot, also after a failed
//! sync: the next instance writes all segments again that are not known to be synced.

use std::collections::BTreeMap;
use std::error;
use std::fmt;
use std::fs::{self, File, TryLockError};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use crate::effects::{Effect, Effects};
use crate::error::{Damage, Refused};
use crate::id::{SegmentNumber, Sequence, SyncId};
use crate::log::{Config, Log};
use crate::records::Records;
use crate::recovery::{Recovered, Tail, recover};

/// A log in a directory. No other process can open it at the same time.
#[derive(Debug)]
pub struct FileLog {
    log: Log,
    effects: Effects,
    disk: Disk,
}

/// An opened log and its records, all of them durable.
#[derive(Debug)]
pub struct Opened {
    /// The log, ready for appends.
    pub log: FileLog,
    /// The recovered records.
    pub records: Records,
    /// The data after the last record.
    pub tail: Tail,
}

/// An error of a log on real files.
#[derive(Debug)]
#[non_exhaustive]
pub enum FileError {
    /// The operating system reported an error.
    Io {
        /// The failed operation.
        operation: Operation,
        /// Its file or directory.
        path: PathBuf,
        /// The system's error.
        source: io::Error,
    },
    /// Another process has the log open.
    Locked {
        /// The lock file.
        path: PathBuf,
    },
    /// The files are damaged, or do not belong to a log.
    Damage {
        /// The log's directory.
        directory: PathBuf,
        /// The damage.
        damage: Damage,
    },
    /// The log has stopped after an earlier error.
    Refused(Refused),
}

/// An operation on a file or a directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Operation {
    /// List a directory.
    List,
    /// Lock a file.
    Lock,
    /// Read a file.
    Read,
    /// Create a file.
    Create,
    /// Write to a file.
    Write,
    /// Sync a file or a directory.
    Sync,
    /// Remove a file.
    Remove,
}

/// Appends are written once the buffer has this many bytes, without waiting for a sync.
const BUFFER_BYTES: usize = 256 * 1024;

impl FileLog {
    /// Opens the log in an existing directory. Without segment files, the log is new. Other files are ignored. All
    /// records are read into memory. The last segment is written again, because nothing states that it was synced. On a
    /// copy-on-write file system, that needs room for one segment.
    ///
    /// # Errors
    /// If another process has the log open, if it is damaged, or if an operation fails.
    pub fn open(directory: impl AsRef<Path>, config: Config) -> Result<Opened, FileError> {
        let directory = directory.as_ref();
        let lock = lock(directory.join("wal.lock"))?;
        let files = read_all(directory)?;
        let mut effects = Effects::new();
        let segments = files.iter().map(|(segment, bytes)| (*segment, bytes.as_slice()));
        let Recovered { records, tail, log } = recover(config, segments, &mut effects)
            .map_err(|damage| FileError::Damage { directory: directory.to_owned(), damage })?;
        let mut disk = Disk { directory: directory.to_owned(), open: Vec::new(), synced: Vec::new(), _lock: lock };
        for effect in effects.clone().drain() {
            if let Effect::SyncFile { segment, .. } = effect {
                disk.rewrite(segment, &files[&segment])?;
            }
        }
        let mut log = FileLog { log, effects, disk };
        log.sync()?;
        Ok(Opened { log, records, tail })
    }

    /// Appends a record. It is durable only after [`sync`](Self::sync) has returned; until then it may not even be
    /// written.
    ///
    /// # Errors
    /// If an operation fails, or failed earlier.
    pub fn append(&mut self, content: &[u8]) -> Result<Sequence, FileError> {
        let sequence = self.log.append(content, &mut self.effects)?;
        if self.effects.bytes_len() >= BUFFER_BYTES {
            self.carry_out()?;
        }
        Ok(sequence)
    }

    /// Makes all appended records durable, and returns the number of the last one.
    ///
    /// # Errors
    /// If an operation fails, or failed earlier.
    pub fn sync(&mut self) -> Result<Sequence, FileError> {
        self.log.sync(&mut self.effects)?;
        self.carry_out()?;
        Ok(self.log.durable_through())
    }

    /// Removes files that contain only records before `sequence`, as far as [currently possible](Log::remove_before).
    ///
    /// # Errors
    /// If an operation fails, or failed earlier.
    pub fn remove_before(&mut self, sequence: Sequence) -> Result<(), FileError> {
        self.log.remove_before(sequence, &mut self.effects)?;
        self.carry_out()
    }

    /// Returns the last appended or recovered record.
    #[must_use]
    pub fn last(&self) -> Sequence {
        self.log.last()
    }

    /// Returns the last record that is known to survive a crash, together with all before it.
    #[must_use]
    pub fn durable_through(&self) -> Sequence {
        self.log.durable_through()
    }

    fn carry_out(&mut self) -> Result<(), FileError> {
        while !self.effects.is_empty() {
            for effect in self.effects.drain() {
                if let Err(failed) = self.disk.carry_out(effect) {
                    match effect {
                        Effect::SyncFile { sync, .. } | Effect::SyncDirectory { sync } => self.log.sync_failed(sync)?,
                        Effect::Create(segment) | Effect::Write { segment, .. } | Effect::Remove(segment) => {
                            self.log.file_failed(segment)?;
                        }
                    }
                    return Err(failed);
                }
            }
            for sync in self.disk.synced.drain(..) {
                self.log.synced(sync, &mut self.effects)?;
            }
        }
        Ok(())
    }
}

/// The log's directory and its open files.
#[derive(Debug)]
struct Disk {
    directory: PathBuf,
    /// The files written since their last sync, and the newest file.
    open: Vec<(SegmentNumber, File)>,
    /// The completed syncs.
    synced: Vec<SyncId>,
    /// Held as long as the log is open.
    _lock: File,
}

impl Disk {
    fn carry_out(&mut self, effect: Effect<'_>) -> Result<(), FileError> {
        match effect {
            Effect::Create(segment) => {
                let path = self.path(segment);
                let file = File::options().write(true).create_new(true).open(&path);
                self.open.push((segment, file.map_err(on(Operation::Create, &path))?));
            }
            Effect::Write { segment, bytes, .. } => {
                // Every write begins at the end of the previous one, which is also the file's own position.
                let (_, file) = self.open.iter_mut().find(|open| open.0 == segment).expect("a written file is open");
                file.write_all(bytes).map_err(on(Operation::Write, &self.path(segment)))?;
            }
            Effect::SyncFile { sync, segment } => {
                self.sync_file(segment)?;
                self.synced.push(sync);
            }
            Effect::SyncDirectory { sync } => {
                sync_directory(&self.directory).map_err(on(Operation::Sync, &self.directory))?;
                self.synced.push(sync);
            }
            Effect::Remove(segment) => {
                let path = self.path(segment);
                self.open.retain(|open| open.0 != segment);
                fs::remove_file(&path).map_err(on(Operation::Remove, &path))?;
            }
        }
        Ok(())
    }

    /// Writes the bytes that recovery has read back to their file, so that its next sync covers them. A sync alone would not:
    ///
    /// 1. A sync fails, and the process ends. Linux keeps the unwritten pages in its cache, and marks them as clean.
    /// 2. The next instance reads their records. Its sync writes nothing and succeeds, so its appends state that they are synced.
    /// 3. After a reboot, the log has a hole in its middle.
    ///
    /// A crash during this write does no harm, because synced bytes keep their values.
    fn rewrite(&mut self, segment: SegmentNumber, bytes: &[u8]) -> Result<(), FileError> {
        let path = self.path(segment);
        let mut file = File::options().write(true).open(&path).map_err(on(Operation::Write, &path))?;
        file.write_all(bytes).map_err(on(Operation::Write, &path))?;
        self.open.push((segment, file));
        Ok(())
    }

    /// Syncs a file, and closes it unless it is the newest.
    fn sync_file(&mut self, segment: SegmentNumber) -> Result<(), FileError> {
        let at = self.open.iter().position(|open| open.0 == segment).expect("a written file is open");
        self.open[at].1.sync_data().map_err(on(Operation::Sync, &self.path(segment)))?;
        if at + 1 < self.open.len() {
            self.open.remove(at);
        }
        Ok(())
    }

    fn path(&self, segment: SegmentNumber) -> PathBuf {
        self.directory.join(segment.to_string())
    }
}

/// Creates and locks the file that marks the log as open.
fn lock(path: PathBuf) -> Result<File, FileError> {
    let file = File::options().write(true).create(true).truncate(false).open(&path);
    let file = file.map_err(on(Operation::Create, &path))?;
    match file.try_lock() {
        Ok(()) => Ok(file),
        Err(TryLockError::WouldBlock) => Err(FileError::Locked { path }),
        Err(TryLockError::Error(source)) => Err(FileError::Io { operation: Operation::Lock, path, source }),
    }
}

/// Returns the number and the bytes of every segment in a directory.
fn read_all(directory: &Path) -> Result<BTreeMap<SegmentNumber, Vec<u8>>, FileError> {
    let mut files = BTreeMap::new();
    for entry in fs::read_dir(directory).map_err(on(Operation::List, directory))? {
        let name = entry.map_err(on(Operation::List, directory))?.file_name();
        if let Some(segment) = name.to_str().and_then(SegmentNumber::named) {
            let path = directory.join(name);
            files.insert(segment, fs::read(&path).map_err(on(Operation::Read, &path))?);
        }
    }
    Ok(files)
}

#[cfg(unix)]
fn sync_directory(directory: &Path) -> io::Result<()> {
    File::open(directory)?.sync_all()
}

#[cfg(not(unix))]
fn sync_directory(_: &Path) -> io::Result<()> {
    Ok(())
}

/// Returns a function that adds operation and path to an I/O error.
fn on(operation: Operation, path: &Path) -> impl FnOnce(io::Error) -> FileError {
    move |source| FileError::Io { operation, path: path.to_owned(), source }
}

impl From<Refused> for FileError {
    fn from(refused: Refused) -> FileError {
        FileError::Refused(refused)
    }
}

impl fmt::Display for FileError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            FileError::Io { operation, path, source } => write!(f, "cannot {operation} {}: {source}", path.display()),
            FileError::Locked { path } => write!(f, "another process holds the lock {}", path.display()),
            FileError::Damage { directory, damage } => write!(f, "in {}: {damage}", directory.display()),
            FileError::Refused(refused) => refused.fmt(f),
        }
    }
}

impl fmt::Display for Operation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Operation::List => "list",
            Operation::Lock => "lock",
            Operation::Read => "read",
            Operation::Create => "create",
            Operation::Write => "write to",
            Operation::Sync => "sync",
            Operation::Remove => "remove",
        })
    }
}

impl error::Error for FileError {
    fn source(&self) -> Option<&(dyn error::Error + 'static)> {
        match self {
            FileError::Io { source, .. } => Some(source),
            FileError::Damage { damage, .. } => Some(damage),
            FileError::Refused(refused) => Some(refused),
            FileError::Locked { .. } => None,
        }
    }
}
