//! A small engine: a log of batches, and a map in memory. A constant plants one bug.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::Write;
use std::path::Path;
use std::thread;

use squall_async::storage::{Batch, KeyValue, Result, Scan};

pub const CORRECT: u8 = 0;
pub const NO_SYNC: u8 = 1;
pub const RECORD_PER_WRITE: u8 = 2;
pub const REPLAYS_NO_DELETE: u8 = 3;
pub const CUTS_LONG_VALUES: u8 = 4;
pub const SCANS_ITS_HEADER: u8 = 5;
pub const REFUSES_TORN_TAIL: u8 = 6;
pub const IGNORES_FAILED_SYNC: u8 = 7;
pub const CREATES_IN_PLACE: u8 = 8;
pub const NO_FOLDER_SYNC: u8 = 9;
pub const HANGS_IN_CLOSE: u8 = 10;
pub const REFUSES_DELETES: u8 = 11;
pub const PANICS_IN_THREAD: u8 = 12;
pub const IGNORES_FAILED_WRITE: u8 = 13;
/// This is no bug.
pub const PANICS_AT_FAILED_SYNC: u8 = 14;

const HEADER: &[u8] = b"log 1\n";

type Writes = Vec<(Vec<u8>, Option<Vec<u8>>)>;

pub struct Log<const BUG: u8> {
    file: File,
    values: RefCell<BTreeMap<Vec<u8>, Vec<u8>>>,
    has_failed: Cell<bool>,
}

impl<const BUG: u8> KeyValue for Log<BUG> {
    fn open(folder: &Path) -> Result<Self> {
        let path = folder.join("log");
        if !path.try_exists()? {
            let new = if BUG == CREATES_IN_PLACE { path.clone() } else { folder.join("new") };
            let mut file = File::create(&new)?;
            file.write_all(HEADER)?;
            file.sync_all()?;
            if new != path {
                fs::rename(new, &path)?;
            }
        }
        let bytes = fs::read(&path)?;
        let mut rest = bytes.strip_prefix(HEADER).ok_or("the log has no header")?;
        let file = File::options().append(true).open(path)?;
        let log = Log { file, values: RefCell::default(), has_failed: Cell::new(false) };
        while let Some((mut writes, after)) = decode(rest) {
            writes.retain(|(_, value)| value.is_some() || BUG != REPLAYS_NO_DELETE);
            log.apply(writes);
            rest = after;
        }
        if BUG == REFUSES_TORN_TAIL && !rest.is_empty() {
            return Err("the log is damaged".into());
        }
        log.file.set_len((bytes.len() - rest.len()) as u64)?;
        log.file.sync_all()?;
        if BUG != NO_FOLDER_SYNC {
            File::open(folder)?.sync_all()?;
        }
        if BUG == PANICS_IN_THREAD {
            thread::spawn(|| panic!("no compaction"));
        }
        Ok(log)
    }

    fn commit(&self, batch: Batch) -> Result<()> {
        if BUG == REFUSES_DELETES && batch.iter().any(|(_, value)| value.is_none()) {
            return Err("no deletes".into());
        }
        // An error leaves the flag set: the end of the file is then unknown.
        if self.has_failed.replace(true) {
            return Err("an earlier commit has failed".into());
        }
        let writes: Writes = batch.into_iter().collect();
        for record in writes.chunks(if BUG == RECORD_PER_WRITE { 1 } else { writes.len() }) {
            let written = (&self.file).write_all(&encode(record));
            if BUG != IGNORES_FAILED_WRITE {
                written?;
            }
        }
        match BUG {
            NO_SYNC => {}
            IGNORES_FAILED_SYNC => drop(self.file.sync_data()),
            PANICS_AT_FAILED_SYNC => self.file.sync_data().expect("the disk works"),
            _ => self.file.sync_data()?,
        }
        self.has_failed.set(false);
        self.apply(writes);
        Ok(())
    }

    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>> {
        let most = if BUG == CUTS_LONG_VALUES { 100 } else { usize::MAX };
        Ok(self.values.borrow().get(key).map(|value| value[..value.len().min(most)].to_vec()))
    }

    fn scan(&self, scan: &mut Scan) -> Result<()> {
        self.values.borrow().iter().for_each(|(key, value)| scan.add(key, value));
        if BUG == SCANS_ITS_HEADER {
            scan.add(HEADER, "");
        }
        Ok(())
    }

    fn close(self) -> Result<()> {
        if BUG == HANGS_IN_CLOSE {
            loop {
                thread::park();
            }
        }
        Ok(())
    }
}

impl<const BUG: u8> Log<BUG> {
    fn apply(&self, writes: Writes) {
        let mut values = self.values.borrow_mut();
        for (key, value) in writes {
            match value {
                Some(value) => values.insert(key, value),
                None => values.remove(&key),
            };
        }
    }
}

fn encode(writes: &[(Vec<u8>, Option<Vec<u8>>)]) -> Vec<u8> {
    let slices: Vec<_> = writes.iter().map(|(key, value)| (Slice(key), value.as_deref().map(Slice))).collect();
    let content = postcard::to_allocvec(&slices).expect("it is plain data");
    postcard::to_allocvec(&(sim::content_hash(&content[..]), Slice(&content))).expect("it is plain data")
}

/// Returns the first record and the bytes after it, unless it is torn.
fn decode(bytes: &[u8]) -> Option<(Writes, &[u8])> {
    let ((hash, content), rest) = postcard::take_from_bytes::<(u64, &[u8])>(bytes).ok()?;
    let writes: Vec<(&[u8], Option<&[u8]>)> = postcard::from_bytes(content).ok()?;
    let writes = writes.into_iter().map(|(key, value)| (key.to_vec(), value.map(<[u8]>::to_vec)));
    (hash == sim::content_hash(content)).then(|| (writes.collect(), rest))
}

/// Serialises its bytes at once, which is much faster than one by one.
struct Slice<'a>(&'a [u8]);

impl serde::Serialize for Slice<'_> {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(self.0)
    }
}
