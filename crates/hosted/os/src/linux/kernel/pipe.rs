//! A pipe. Linux keeps its bytes in pages, and these decide when it is full.

use std::collections::VecDeque;
use std::ffi::c_int;

use super::base::events::{ANY, BROKEN, CLOSED, READABLE, WRITABLE, when};
use super::base::{Base, Buffer, Id};
use super::error::{EAGAIN, EBUSY, EINVAL, EPERM, EPIPE, Error};
use crate::disk::FileId;

pub const PAGE_LEN: usize = 4_096;

/// `pipe-max-size`.
const LEN_MAX: usize = 1 << 20;

/// The pages of a new pipe, and those of one whose user is beyond the allowance.
pub const USUAL_PAGES: usize = 16;
pub const FEWEST_PAGES: usize = 2;

pub struct Pipe {
    readers: Side,
    writers: Side,
    pages: VecDeque<Page>,
    pub pages_max: usize,
    /// The real user of its creator, who pays for those pages.
    pub user: u32,
    /// The file of a named pipe.
    pub file: Option<FileId>,
}

/// The open ends for one direction. An end with `O_RDWR` is on both sides.
#[derive(Default)]
struct Side {
    ends: Vec<Id>,
    /// Those that have never had a partner on the other side.
    lonely: Vec<Id>,
}

#[derive(Clone)]
pub struct Page {
    bytes: Vec<u8>,
    read: usize,
    /// Whether a write may add to it. One that `splice` has brought belongs to somebody else.
    is_open: bool,
}

impl From<&[u8]> for Page {
    fn from(bytes: &[u8]) -> Page {
        Page { bytes: bytes.into(), read: 0, is_open: false }
    }
}

impl Page {
    pub fn unread(&self) -> &[u8] {
        &self.bytes[self.read..]
    }
}

impl Side {
    fn wake(&self, events: u32, base: &mut Base) {
        self.ends.iter().for_each(|end| base.wake(*end, events));
    }

    fn join(&mut self, end: Id, other: &mut Side, is_named: bool, base: &mut Base) {
        self.ends.push(end);
        self.lonely.extend((is_named && other.ends.is_empty()).then_some(end));
        other.lonely.drain(..).for_each(|partner| base.wake(partner, 0));
    }
}

impl Pipe {
    pub fn new(file: Option<FileId>, user: u32, pages_max: usize) -> Pipe {
        Pipe { readers: Side::default(), writers: Side::default(), pages: VecDeque::new(), pages_max, user, file }
    }

    /// Adds an end with the access mode of these flags.
    pub fn open(&mut self, end: Id, flags: c_int, base: &mut Base) {
        if flags & libc::O_ACCMODE != libc::O_WRONLY {
            self.readers.join(end, &mut self.writers, self.file.is_some(), base);
        }
        if flags & libc::O_ACCMODE != libc::O_RDONLY {
            self.writers.join(end, &mut self.readers, self.file.is_some(), base);
        }
    }

    /// Whether an end of a named pipe still waits for its first partner.
    pub fn is_lonely(&self, end: Id) -> bool {
        self.readers.lonely.contains(&end) || self.writers.lonely.contains(&end)
    }

    pub fn has_readers(&self) -> bool {
        !self.readers.ends.is_empty()
    }

    fn is_full(&self) -> bool {
        self.pages.len() >= self.pages_max
    }

    pub fn waiting(&self) -> usize {
        self.pages.iter().map(|page| page.bytes.len() - page.read).sum()
    }

    pub fn readiness(&self, end: Id) -> u32 {
        let of_reader =
            when(!self.pages.is_empty(), READABLE) | when(self.writers.ends.is_empty() && !self.is_lonely(end), CLOSED);
        let of_writer = when(!self.is_full(), WRITABLE) | when(!self.has_readers(), BROKEN);
        when(self.readers.ends.contains(&end), of_reader) | when(self.writers.ends.contains(&end), of_writer)
    }

    /// Closes an end. Returns whether it was the last one.
    pub fn close(&mut self, end: Id, base: &mut Base) -> bool {
        for Side { ends, lonely } in [&mut self.readers, &mut self.writers] {
            ends.retain(|known| *known != end);
            lonely.retain(|known| *known != end);
        }
        match (self.readers.ends.is_empty(), self.writers.ends.is_empty()) {
            (true, true) => return true,
            (true, false) => self.writers.wake(ANY, base),
            (false, true) => self.readers.wake(ANY, base),
            (false, false) => {}
        }
        false
    }

    pub fn capacity(&self) -> usize {
        self.pages_max * PAGE_LEN
    }

    /// Returns the new capacity. It can grow by the `allowance` of pages, or without any limit if there is none.
    pub fn resize(&mut self, len: u32, allowance: Option<usize>, base: &mut Base) -> Result<usize, Error> {
        let len = len.checked_next_power_of_two().ok_or(EINVAL)? as usize;
        let pages = len.div_ceil(PAGE_LEN);
        if pages > self.pages_max && allowance.is_some_and(|left| len > LEN_MAX || pages - self.pages_max > left) {
            return Err(EPERM);
        }
        if pages < self.pages.len() {
            return Err(EBUSY);
        }
        self.pages_max = pages;
        self.writers.wake(ANY, base);
        Ok(self.capacity())
    }

    /// Fails if there is no page, and a writer could add some.
    pub fn peek(&self) -> Result<impl Iterator<Item = &Page>, Error> {
        if self.pages.is_empty() && !self.writers.ends.is_empty() {
            return Err(EAGAIN);
        }
        Ok(self.pages.iter())
    }

    pub fn read(&mut self, into: &mut dyn Buffer, base: &mut Base) -> Result<usize, Error> {
        let room = into.left();
        if room > 0 {
            self.peek()?.map(Page::unread).try_for_each(|page| into.put(&page[..page.len().min(into.left())]))?;
            self.consume(room - into.left(), base);
        }
        Ok(room - into.left())
    }

    /// Removes the first bytes.
    pub fn consume(&mut self, mut len: usize, base: &mut Base) {
        let was_full = self.is_full();
        while let Some(page) = self.pages.front_mut().filter(|_| len > 0) {
            let taken = len.min(page.bytes.len() - page.read);
            (page.read, len) = (page.read + taken, len - taken);
            self.pages.pop_front_if(|page| page.read == page.bytes.len());
        }
        if was_full && !self.is_full() {
            self.writers.wake(WRITABLE, base);
        }
    }

    /// The number of free pages. Fails if there is none, or no reader.
    pub fn room(&self) -> Result<usize, Error> {
        match self.pages_max - self.pages.len() {
            _ if !self.has_readers() => Err(EPIPE),
            0 => Err(EAGAIN),
            pages => Ok(pages),
        }
    }

    /// Adds whole pages, as far as they fit. Returns the number of their bytes.
    pub fn offer(&mut self, pages: impl Iterator<Item: Into<Page>>, base: &mut Base) -> usize {
        let (before, pages) = (self.waiting(), pages.take(self.room().unwrap_or(0)));
        self.pages.extend(pages.map(Into::into));
        self.readers.wake(READABLE, base);
        self.waiting() - before
    }

    pub fn write(&mut self, from: &mut dyn Buffer, base: &mut Base) -> Result<usize, Error> {
        let len = from.left();
        if len == 0 {
            return Ok(0);
        }
        if !self.has_readers() {
            return Err(EPIPE);
        }
        // Only the part beyond whole pages joins the last one. So a write of up to a page is atomic.
        if let Some(page) =
            self.pages.back_mut().filter(|page| page.is_open && page.bytes.len() + len % PAGE_LEN <= PAGE_LEN)
        {
            page.bytes.extend(from.take(len % PAGE_LEN)?);
        }
        while from.left() > 0 && !self.is_full() {
            self.pages.push_back(Page { bytes: from.take(from.left().min(PAGE_LEN))?, read: 0, is_open: true });
        }
        // Also after a write without room, as on Linux.
        self.readers.wake(READABLE, base);
        if from.left() == len { Err(EAGAIN) } else { Ok(len - from.left()) }
    }
}
