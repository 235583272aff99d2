//! Requests of a log to its host.

use std::vec;

use crate::id::{SegmentNumber, SyncId};

/// The buffer filled by a log and drained by its host. Reuse it: it allocates only while it grows.
///
/// Adjacent writes are merged until they are drained. A host that appends many records before it drains the buffer
/// writes only once.
#[derive(Clone, Debug, Default)]
pub struct Effects {
    list: Vec<Stored>,
    /// The content of the listed writes.
    bytes: Vec<u8>,
}

/// A request to the host. The host carries out requests in order. If one fails, it reports the failure to the log and
/// stops.
///
/// A sync covers all earlier requests. The host may carry out later ones before the sync completes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect<'a> {
    /// Create an empty file. No file with this name exists.
    Create(SegmentNumber),
    /// Append bytes to a file. `offset` is its current length.
    Write {
        /// The file.
        segment: SegmentNumber,
        /// The position of the first byte.
        offset: u64,
        /// The bytes; never empty.
        bytes: &'a [u8],
    },
    /// Make the file's content and length durable, then call [`synced`](crate::Log::synced).
    SyncFile {
        /// The id to report.
        sync: SyncId,
        /// The file.
        segment: SegmentNumber,
    },
    /// Make the directory's file names durable, then call [`synced`](crate::Log::synced).
    SyncDirectory {
        /// The id to report.
        sync: SyncId,
    },
    /// Remove the file. A crash must keep a prefix of all changes to the directory.
    Remove(SegmentNumber),
}

#[derive(Clone, Copy, Debug)]
enum Stored {
    Create(SegmentNumber),
    Write { segment: SegmentNumber, offset: u64, from: usize, to: usize },
    SyncFile { sync: SyncId, segment: SegmentNumber },
    SyncDirectory { sync: SyncId },
    Remove(SegmentNumber),
}

impl Effects {
    /// Creates an empty buffer.
    #[must_use]
    pub fn new() -> Effects {
        Effects::default()
    }

    /// Whether there are no requests.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.list.is_empty()
    }

    /// Returns the number of bytes to write.
    #[must_use]
    pub fn bytes_len(&self) -> usize {
        if self.list.is_empty() { 0 } else { self.bytes.len() }
    }

    /// Takes out all requests, in order. Dropping the iterator early discards the rest, and the log does not repeat
    /// them.
    pub fn drain(&mut self) -> Drain<'_> {
        Drain { list: self.list.drain(..), bytes: &self.bytes }
    }

    pub(crate) fn create(&mut self, segment: SegmentNumber) {
        self.list.push(Stored::Create(segment));
    }

    pub(crate) fn remove(&mut self, segment: SegmentNumber) {
        self.list.push(Stored::Remove(segment));
    }

    pub(crate) fn sync_file(&mut self, sync: SyncId, segment: SegmentNumber) {
        self.list.push(Stored::SyncFile { sync, segment });
    }

    pub(crate) fn sync_directory(&mut self, sync: SyncId) {
        self.list.push(Stored::SyncDirectory { sync });
    }

    /// Adds a write of the bytes that `fill` appends to the buffer.
    pub(crate) fn write(&mut self, segment: SegmentNumber, offset: u64, fill: impl FnOnce(&mut Vec<u8>)) {
        // The bytes of drained writes were still borrowed until now.
        if self.list.is_empty() {
            self.bytes.clear();
        }
        let from = self.bytes.len();
        fill(&mut self.bytes);
        let to = self.bytes.len();
        if let Some(Stored::Write { segment: last, offset: begun, from: start, to: end }) = self.list.last_mut()
            && *last == segment
            && *begun + (*end - *start) as u64 == offset
        {
            *end = to;
            return;
        }
        self.list.push(Stored::Write { segment, offset, from, to });
    }
}

/// An iterator over the requests.
#[derive(Debug)]
#[must_use = "dropped requests are lost, and the log waits for them forever"]
pub struct Drain<'a> {
    list: vec::Drain<'a, Stored>,
    bytes: &'a [u8],
}

impl<'a> Iterator for Drain<'a> {
    type Item = Effect<'a>;

    fn next(&mut self) -> Option<Effect<'a>> {
        Some(match self.list.next()? {
            Stored::Create(segment) => Effect::Create(segment),
            Stored::Write { segment, offset, from, to } => {
                Effect::Write { segment, offset, bytes: &self.bytes[from..to] }
            }
            Stored::SyncFile { sync, segment } => Effect::SyncFile { sync, segment },
            Stored::SyncDirectory { sync } => Effect::SyncDirectory { sync },
            Stored::Remove(segment) => Effect::Remove(segment),
        })
    }
}
