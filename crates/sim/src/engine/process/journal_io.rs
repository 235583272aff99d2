//! The disk requests of a [`Journal`].

use super::Io;
use super::journal::{Found, Journal, Tail, frame, read};
use crate::engine::disk::File;
use crate::vocabulary::{Protocol, Refusal, Request};

impl Journal {
    /// Reads the journal on this node's disk: all files whose names begin with `journal-`. All records are durable when
    /// the boot ends.
    ///
    /// # Errors
    /// If `decode` returns `None` for a whole record. A crash cannot cause this.
    pub fn open<R>(
        decode: impl Fn(&[u8]) -> Option<R>,
        io: &mut Io<'_, impl Protocol>,
    ) -> Result<(Journal, Found<R>), Refusal> {
        let mut found = Found { records: Vec::new(), tail: Tail::Clean };
        for name in io.file_names().filter(|name| name.starts_with(PREFIX)) {
            let bytes = io.surviving(name);
            let tail = read(bytes, &decode, &mut found.records);
            let tail = tail.map_err(|error| Refusal(format!("{name}: {error}")))?;
            // The last crash may have kept only the name of a file.
            found.tail = if bytes.is_empty() { found.tail } else { tail };
        }
        io.sync_surviving();
        Ok((Journal::default(), found))
    }

    /// Writes a record. It becomes durable with the request, after the next [`sync`](Self::sync).
    ///
    /// # Panics
    /// If `content` is empty.
    pub fn append(&mut self, content: &[u8], io: &mut Io<'_, impl Protocol>) -> Request {
        assert!(!content.is_empty(), "a record has at least one byte");
        let file = *self.file.get_or_insert_with(|| create(io));
        frame(content, &mut self.bytes);
        let request = io.write(file, self.end, &self.bytes);
        self.end += self.bytes.len() as u64;
        request
    }

    /// Makes all written records durable. Records that are written during a sync share the next one.
    pub fn sync(&mut self, io: &mut Io<'_, impl Protocol>) {
        let Some(file) = self.file else { return };
        if self.syncing.is_some() {
            self.sync_again = true;
        } else {
            self.syncing = Some(io.sync(file));
        }
    }

    /// Takes note of a completed request. Pass every request from [`Process::on_disk`](crate::Process::on_disk).
    pub fn synced(&mut self, request: Request, io: &mut Io<'_, impl Protocol>) {
        if self.syncing == Some(request) {
            self.syncing = None;
            if std::mem::take(&mut self.sync_again) {
                self.sync(io);
            }
        }
    }
}

/// The beginning of the names of a journal's files.
const PREFIX: &str = "journal-";

/// Creates the file of this life. Its name sorts behind those of all earlier lives.
fn create(io: &mut Io<'_, impl Protocol>) -> File {
    let file = io.open(&format!("{PREFIX}{:08x}", io.incarnation()));
    // Requests are carried out in order: no sync of the file completes before its name is durable.
    io.sync_directory();
    file
}
