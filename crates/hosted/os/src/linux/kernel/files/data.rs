//! The content of regular files: reads, writes, lengths and room.

use std::ffi::c_int;
use std::ops::Range;
use std::rc::Rc;

use super::host::Mirror;
use super::inode::Inode;
use super::pages::{PAGE_LEN, Pages, pages_of, pages_within, subtract, unite};
use super::{Content, DATA_MAX, Files, LEN_MAX, Need, OpenFile, STEP_DATA_MAX};
use crate::choice::Choice;
use crate::disk::{DiskError, DiskOutput, FileId};
use crate::linux::kernel::base::events::when;
use crate::linux::kernel::base::{Base, Buffer, Collected};
use crate::linux::kernel::credentials::Credentials;
use crate::linux::kernel::error::{EBADF, EFBIG, EINVAL, EISDIR, ENOSPC, ENXIO, EOPNOTSUPP, Error};
use crate::linux::kernel::unsupported::Limit;

/// Fails if a transfer would end beyond the largest offset.
pub fn check_end(at: u64, len: usize) -> Result<(), Error> {
    if at + len as u64 > i64::MAX as u64 { Err(EINVAL) } else { Ok(()) }
}

/// The process that changes the content of a file.
#[derive(Clone, Copy)]
pub struct Writer<'a> {
    pub credentials: &'a Credentials,
    /// `RLIMIT_FSIZE`.
    pub len_max: u64,
}

/// One write.
pub struct Write<'a> {
    pub writer: Writer<'a>,
    /// Those of the open file.
    pub flags: c_int,
    /// None is the position of the open file.
    pub at: Option<u64>,
    /// The objection of `O_DIRECT`. Like the other late errors, it comes after the file has got its new time.
    pub alignment: Result<(), Error>,
}

impl Files {
    pub fn len(&self, open: &OpenFile) -> u64 {
        open.id().map_or(0, |file| self.inode(file).len())
    }

    /// Reads at a position, or at that of the open file. `flags` are those of the open file.
    pub fn read(
        &mut self,
        open: &mut OpenFile,
        flags: c_int,
        at: Option<u64>,
        into: &mut dyn Buffer,
        base: &mut Base,
    ) -> Result<usize, Error> {
        let start = at.unwrap_or(open.position);
        check_end(start, into.left())?;
        let len = match &open.content {
            Content::Own(file) => self.read_own(*file, flags, start, into, base)?,
            Content::Pseudo(_, None) => return Err(EISDIR),
            Content::Pseudo(_, Some(text)) => {
                let rest = text.get(start as usize..).unwrap_or_default();
                let len = rest.len().min(into.left());
                into.put(&rest[..len]).and(Ok(len))?
            }
        };
        open.position += if at.is_none() { len as u64 } else { 0 };
        self.notify_open(open, when(len > 0, libc::IN_ACCESS), base);
        Ok(len)
    }

    fn read_own(
        &mut self,
        file: FileId,
        flags: c_int,
        at: u64,
        into: &mut dyn Buffer,
        base: &mut Base,
    ) -> Result<usize, Error> {
        match self.inode(file) {
            inode if inode.is_folder() => Err(EISDIR),
            // These two do not count as an access.
            _ if into.left() == 0 || (at >= LEN_MAX && flags & libc::O_DIRECT == 0) => Ok(0),
            inode if let Some(real) = inode.real_content() => {
                let mut bytes = vec![0; inode.len().saturating_sub(at).min(into.left() as u64) as usize];
                let len = real.read_at(at, &mut bytes)?;
                into.put(&bytes[..len]).and(Ok(len))
            }
            inode => {
                if at < inode.len() {
                    self.attempt(file, Need::Device, base)?;
                }
                if flags & libc::O_NOATIME == 0 {
                    self.note_access(file, base);
                }
                self.read = Some(file);
                self.inode(file).pages.read(at, into)
            }
        }
    }

    /// Returns all bytes of the file at a path without links, unless they are too many. A missing file has none.
    pub fn content(&mut self, path: &str, len_max: u64) -> Option<Vec<u8>> {
        let Some(file) = self.find_file(path) else { return Some(Vec::new()) };
        let inode = self.inode(file);
        let len = Some(inode.len()).filter(|len| *len <= len_max)? as usize;
        if let Some(real) = inode.real_content() {
            let mut bytes = vec![0; len];
            return (real.read_at(0, &mut bytes).ok()? == len).then_some(bytes);
        }
        let mut all = Collected { bytes: Vec::with_capacity(len), len };
        inode.pages.read(0, &mut all).ok().map(|_| all.bytes)
    }

    /// Returns the place of the bytes.
    pub fn write(
        &mut self,
        open: &mut OpenFile,
        write: Write<'_>,
        from: &mut dyn Buffer,
        base: &mut Base,
    ) -> Result<Range<u64>, Error> {
        let Write { writer, flags, at, alignment } = write;
        let (file, asked) = (open.id().ok_or(EBADF)?, at.unwrap_or(open.position));
        check_end(asked, from.left())?;
        let start = if flags & libc::O_APPEND != 0 { self.inode(file).len() } else { asked };
        match from.left() as u64 {
            0 => return Ok(start..start),
            _ if start >= writer.len_max => return Err(Error::FileSize),
            _ if start >= LEN_MAX => return Err(EFBIG),
            len if self.inode(file).pages.count() * PAGE_LEN + len > DATA_MAX => return Err(Limit::HugeFile.into()),
            len if base.written_len + len > STEP_DATA_MAX => return Err(Limit::HugeStep.into()),
            _ => self.store(file, base)?,
        }
        self.note_write(file, writer.credentials, base);
        alignment.and(self.inode(file).check_seals(self.inode(file).len().max(start + from.left() as u64), true))?;
        let end = self.fit(file, start..LEN_MAX.min(writer.len_max).min(start + from.left() as u64))?;
        let end = self.admit(file, start..end, base)?;
        let bytes = from.take((end - start) as usize)?;
        self.inode(file).mirror.iter().for_each(|mirror| mirror.write_at(start, &bytes));
        self.put(file, start, bytes, base);
        if at.is_none() {
            open.position = end;
        }
        self.notify_open(open, libc::IN_MODIFY, base);
        Ok(start..end)
    }

    fn put(&mut self, file: FileId, at: u64, bytes: Vec<u8>, base: &mut Base) {
        let inode = self.inode_mut(file);
        if inode.seals.is_some() {
            return inode.pages.resize(inode.len().max(at + bytes.len() as u64));
        }
        inode.pages.write(at, &bytes);
        base.written_len += bytes.len() as u64;
        self.tell(file, DiskOutput::Write(file, at, bytes.into()), base);
    }

    /// The first of these bytes that needs room on the disk. ext4 takes it by the block, and POSIX allows a limit at any byte.
    fn first_new(&self, file: FileId, bytes: &Range<u64>) -> Option<u64> {
        let inode = self.inode(file);
        let first_in = |page: u64| match inode.pages.has(page) {
            _ if inode.is_reserved(page) => None,
            false => Some(page * PAGE_LEN),
            true => Some(inode.len()).filter(|len| !self.is_ext4 && *len < bytes.end && len / PAGE_LEN == page),
        };
        pages_of(bytes).find_map(first_in).map(|first| first.max(bytes.start))
    }

    /// Returns the end of the bytes that a write gets into the page cache. A disk in trouble takes only some, or none.
    fn admit(&mut self, file: FileId, bytes: Range<u64>, base: &mut Base) -> Result<u64, Error> {
        if !self.full.is_empty() && self.full.contains(&self.path(file)) {
            self.full.clear();
            return Err(self.fail(file, DiskError::NoSpace, base));
        }
        let first = match self.trouble.filter(|_| self.is_on_disk(file)) {
            None => None,
            Some(DiskError::Io) => Some(bytes.start),
            Some(DiskError::NoSpace) => self.first_new(file, &bytes),
        };
        let Some((error, first)) = self.trouble.zip(first) else { return Ok(bytes.end) };
        let Some(random) = base.choices.strikes(Choice::DiskError) else {
            // Without the choice, the disk is like a thin volume or NFS: only the write-back notices.
            self.inode_mut(file).is_starved |= error == DiskError::NoSpace && !base.choices.is_on(Choice::DiskError);
            return Ok(bytes.end);
        };
        let end = if random.below(2) == 0 { first } else { first + random.draw() % (bytes.end - first) };
        let end = if self.is_ext4 { first.max(end - end % PAGE_LEN) } else { end };
        let error = self.fail(file, error, base);
        if end > bytes.start { Ok(end) } else { Err(error) }
    }

    /// Takes the changes that the program has made to a page through a map.
    pub fn take_stores(&mut self, file: FileId, page: u64, base: &mut Base) {
        let (inode, start) = (self.inode(file), page * PAGE_LEN);
        let mut bytes = vec![0; inode.len().saturating_sub(start).min(PAGE_LEN) as usize];
        let mirror = inode.mirror.as_ref().expect("a map holds its file");
        mirror.read_at(start, &mut bytes).expect("memory can be read");
        // A store of equal bytes dirties the page too. After a failed sync, that is how a program gets it written.
        let Some(changed) = inode.pages.difference(page, &bytes).or((!bytes.is_empty()).then_some(0..1)) else {
            return;
        };
        let place = start + changed.start as u64..start + changed.end as u64;
        // A store cannot return an error.
        let is_starved = self.trouble == Some(DiskError::NoSpace) && self.first_new(file, &place).is_some();
        self.inode_mut(file).is_starved |= is_starved && self.is_on_disk(file);
        self.note_modification(file, base);
        self.put(file, place.start, bytes[changed].to_vec(), base);
    }

    /// Changes four bytes of a file without a map, by the number of its inode.
    pub fn change_word(&mut self, number: u64, at: u64, change: impl Fn(&[u8]) -> Option<[u8; 4]>, base: &mut Base) {
        let Some((file, inode)) = self.inodes.iter().find(|(_, inode)| inode.attributes.inode == number) else {
            return;
        };
        let mut word = Collected { bytes: Vec::new(), len: 4 };
        if let Some(new) = inode.pages.read(at, &mut word).ok().and_then(|_| change(&word.bytes)) {
            self.put(*file, at, new.into(), base);
        }
    }

    pub fn mirrors(&self) -> impl Iterator<Item = &dyn Mirror> {
        self.inodes.values().filter_map(|inode| inode.mirror.as_deref())
    }

    /// Returns the real descriptor that a map of a held file shows. `mirror` makes a new one.
    pub fn backing(&mut self, file: FileId, mirror: fn() -> Result<Rc<dyn Mirror>, Error>) -> Result<c_int, Error> {
        match self.inode_mut(file) {
            Inode { real: Some(real), .. } => Ok(real.descriptor()),
            Inode { mirror: Some(mirror), .. } => Ok(mirror.descriptor()),
            Inode { mirror: none, pages, .. } => {
                let mirror = none.insert(mirror()?);
                fill(&**mirror, pages);
                Ok(mirror.descriptor())
            }
        }
    }

    pub fn truncate(&mut self, file: FileId, len: u64, writer: Writer<'_>, base: &mut Base) -> Result<(), Error> {
        if len > writer.len_max.max(self.inode(file).len()) {
            return Err(Error::FileSize);
        }
        if len > LEN_MAX {
            return Err(EFBIG);
        }
        self.inode(file).check_seals(len, false)?;
        self.store(file, base)?;
        self.attempt(file, Need::Device, base)?;
        let inode = self.inode_mut(file);
        if len <= inode.len() {
            subtract(&mut inode.attributes.reserved, &(len.div_ceil(PAGE_LEN)..u64::MAX));
        }
        self.resize(file, len, base);
        self.note_write(file, writer.credentials, base);
        Ok(())
    }

    pub(super) fn resize(&mut self, file: FileId, len: u64, base: &mut Base) {
        let inode = self.inode_mut(file);
        inode.pages.resize(len);
        inode.mirror.iter().for_each(|mirror| mirror.resize(len));
        if inode.is_stored {
            inode.is_rewritten |= len == 0;
            self.tell(file, DiskOutput::Resize(file, len), base);
        }
    }

    pub(super) fn punch(&mut self, file: FileId, hole: Range<u64>, base: &mut Base) {
        let inode = self.inode_mut(file);
        inode.pages.punch(hole.clone());
        inode.mirror.iter().for_each(|mirror| mirror.punch(hole.clone()));
        if inode.is_stored {
            self.tell(file, DiskOutput::Punch(file, hole), base);
        }
    }

    /// Reserves room, or makes a hole, or both. `mode` is that of `fallocate`.
    pub fn allocate(
        &mut self,
        file: FileId,
        mode: c_int,
        bytes: Range<u64>,
        writer: Writer<'_>,
        base: &mut Base,
    ) -> Result<(), Error> {
        self.store(file, base)?;
        let (has, len) = (|flag| mode & flag != 0, self.inode(file).len());
        if has(libc::FALLOC_FL_ZERO_RANGE) && self.inode(file).seals.is_some() {
            return Err(EOPNOTSUPP);
        }
        let punches = has(libc::FALLOC_FL_PUNCH_HOLE);
        self.inode(file).check_seals(if punches { len } else { len.max(bytes.end) }, punches)?;
        // A hole that reaches the end of the file ends with the last page, even if more is reserved.
        let hole = (bytes.start < len)
            .then(|| bytes.start..if bytes.end >= len { len.next_multiple_of(PAGE_LEN) } else { bytes.end });
        match punches {
            _ if bytes.end > LEN_MAX => return Err(EFBIG),
            _ if !has(libc::FALLOC_FL_KEEP_SIZE) && bytes.end > writer.len_max.max(len) => {
                self.note_write(file, writer.credentials, base);
                return Err(Error::FileSize);
            }
            true => {
                self.attempt(file, Need::Device, base)?;
                let reserved = &mut self.inode_mut(file).attributes.reserved;
                hole.iter()
                    .map(pages_within)
                    .filter(|pages| !pages.is_empty())
                    .for_each(|pages| subtract(reserved, &pages));
            }
            false if bytes.end - bytes.start > super::DISK_PAGES / 2 * PAGE_LEN => return Err(ENOSPC),
            false if self.fit(file, bytes.clone())? < bytes.end => return Err(ENOSPC),
            false => {
                self.attempt(file, Need::Room, base)?;
                unite(&mut self.inode_mut(file).attributes.reserved, pages_of(&bytes));
            }
        }
        if let Some(hole) = hole.filter(|_| has(libc::FALLOC_FL_PUNCH_HOLE | libc::FALLOC_FL_ZERO_RANGE)) {
            self.punch(file, hole, base);
        }
        if !has(libc::FALLOC_FL_KEEP_SIZE) && bytes.end > len {
            self.resize(file, bytes.end, base);
        }
        self.note_write(file, writer.credentials, base);
        Ok(())
    }

    /// Moves the position of an open file, and returns the new one.
    pub fn seek(&self, open: &mut OpenFile, offset: i64, whence: c_int) -> Result<u64, Error> {
        let (inode, len) = (open.id().map(|file| self.inode(file)).filter(|inode| !inode.is_folder()), self.len(open));
        let from = |start: u64| {
            let end = if inode.is_some() { LEN_MAX } else { i64::MAX as u64 };
            start.checked_add_signed(offset).filter(|at| *at <= end).ok_or(EINVAL)
        };
        let (within, pages) = (
            u64::try_from(offset).ok().filter(|at| *at < len).ok_or(ENXIO),
            inode.filter(|inode| inode.is_stored).map(|inode| &inode.pages),
        );
        open.position = match (whence, pages) {
            (libc::SEEK_SET, _) => from(0)?,
            (libc::SEEK_CUR, _) => from(open.position)?,
            (libc::SEEK_END, _) => from(len)?,
            (libc::SEEK_DATA, Some(pages)) => pages.next_data(within?).ok_or(ENXIO)?,
            (libc::SEEK_DATA, None) => within?,
            (_, Some(pages)) => pages.next_hole(within?),
            (_, None) => within.and(Ok(len))?,
        };
        Ok(open.position)
    }
}

fn fill(mirror: &dyn Mirror, pages: &Pages) {
    mirror.resize(pages.len());
    pages.iter().for_each(|(at, bytes)| mirror.write_at(at, bytes));
}
