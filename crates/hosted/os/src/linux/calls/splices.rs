//! The calls that move bytes from one object to another: `sendfile`, `splice`, `tee`, `vmsplice` and `copy_file_range`.
//!
//! Linux passes references to pages. Here the bytes are copied at the call, so a later change of the source never shows.

use std::ffi::c_int;

use super::descriptors::check_flags;
use super::files::{self, regular};
use super::memory::{Buffers, Pointer, TRANSFER_MAX};
use super::signals;
use super::waiting::{Patience, holding, object};
use crate::disk::FileId;
use crate::linux::kernel::Kernel;
use crate::linux::kernel::base::{Buffer, Collected, Id};
use crate::linux::kernel::error::{
    EAGAIN, EBADF, ECONNRESET, EFBIG, EINVAL, EISDIR, EOVERFLOW, EPIPE, ESPIPE, ETIMEDOUT, EXDEV, Error,
};
use crate::linux::kernel::files::data::Write;
use crate::linux::kernel::files::{Content, DATA_MAX, LEN_MAX, OpenFile};
use crate::linux::kernel::machine::{Family, Kind, Object, Sink};
use crate::linux::kernel::pipe::{PAGE_LEN, Page};
use crate::linux::kernel::socket::{Incoming, Outgoing};
use crate::linux::kernel::unsupported::Limit;
use crate::linux::node::with;

/// The most bytes of one attempt.
const CHUNK_LEN: usize = 64 << 10;
/// All flags `SPLICE_F_…`. Only `SPLICE_F_NONBLOCK` is more than a hint.
const FLAGS: c_int = 0xf;

/// The source or the destination of a call.
#[derive(Clone, Copy)]
struct End {
    object: Id,
    flags: c_int,
    sort: Sort,
    /// Where the program keeps the position; null for that of the open file.
    offset: Pointer,
    at: i64,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Sort {
    Pipe(Id),
    /// Stdout and stderr look like pipes, and are never full.
    Output(Sink),
    Socket,
    Regular(FileId),
    Folder,
    Device,
    Other,
}

impl End {
    fn new(kernel: &Kernel, object: Id, offset: Pointer) -> Result<End, Error> {
        let Object { kind, flags, .. } = kernel.machine.object(object);
        let (sort, position) = match kind {
            Kind::Pipe(pipe, _) => (Sort::Pipe(*pipe), 0),
            Kind::Output(sink) => (Sort::Output(*sink), 0),
            Kind::Socket(Family::Tcp | Family::Udp | Family::Unix) => (Sort::Socket, 0),
            // A generated file has no length, so `copy_file_range` would copy nothing.
            Kind::File(OpenFile { content: Content::Pseudo(_, Some(_)), position, .. }) => (Sort::Device, *position),
            Kind::File(open) => (regular(kernel, object).map_or(Sort::Folder, Sort::Regular), open.position),
            Kind::Device(_) => (Sort::Device, 0),
            _ => (Sort::Other, 0),
        };
        Ok(End { object, flags: *flags, sort, offset, at: offset.read_optional()?.unwrap_or(position as i64) })
    }

    fn is_pipe(&self) -> bool {
        matches!(self.sort, Sort::Pipe(_) | Sort::Output(_))
    }

    fn is_stream(&self, kernel: &mut Kernel) -> bool {
        kernel.machine.socket(self.object).map_or(true, |socket| socket.options.kind == libc::SOCK_STREAM)
    }

    fn has(&self, flag: c_int) -> bool {
        self.flags & flag != 0
    }

    fn check_range(&self, len: usize) -> Result<(), Error> {
        let len = i64::try_from(len).or(Err(EINVAL))?;
        if self.at < 0 || self.at.checked_add(len).is_none() { Err(EINVAL) } else { Ok(()) }
    }

    fn advance(&mut self, kernel: &mut Kernel, len: usize) -> Result<(), Error> {
        self.at += len as i64;
        if let (Kind::File(open), ..) = kernel.machine.parts(self.object)
            && self.offset.is_null()
        {
            open.position = self.at as u64;
        }
        self.offset.write_optional(self.at)
    }

    /// Returns the next bytes as the pages of a pipe. Only a socket loses them by that.
    fn fetch(&self, kernel: &mut Kernel, mut len: usize, consumes: bool) -> Result<Vec<Page>, Error> {
        if len == 0 {
            return Ok(Vec::new());
        }
        if let Some((pipe, _)) = kernel.machine.pipe(self.object).filter(|_| self.is_pipe()) {
            let cut = |page: &Page| {
                let is_moved = consumes && page.unread().len() <= len;
                let piece = &page.unread()[..page.unread().len().min(len)];
                len -= piece.len();
                (!piece.is_empty()).then(|| if is_moved { page.clone() } else { Page::from(piece) })
            };
            return Ok(pipe.peek()?.map_while(cut).collect());
        }
        let mut into = Collected { bytes: Vec::new(), len };
        match self.sort {
            Sort::Socket => {
                let mut message = Incoming { into: &mut into, flags: libc::MSG_DONTWAIT, done: 0, sender: None };
                let received = kernel.machine.receive(self.object, &mut message)?;
                received.objects.into_iter().for_each(|object| kernel.machine.release(object));
            }
            Sort::Regular(_) | Sort::Device => _ = kernel.machine.read(self.object, Some(self.at as u64), &mut into)?,
            _ => return Err(EINVAL),
        }
        let (first, rest) = into.bytes.split_at(into.bytes.len().min(PAGE_LEN - self.at as usize % PAGE_LEN));
        Ok(first.chunks(PAGE_LEN).chain(rest.chunks(PAGE_LEN)).map(Page::from).collect())
    }

    /// Returns how many of the bytes it takes without a wait.
    fn accept(&self, kernel: &mut Kernel, pages: Vec<Page>) -> Result<usize, Error> {
        if let Some((pipe, base)) = kernel.machine.pipe(self.object) {
            return Ok(pipe.offer(pages.into_iter(), base));
        }
        let mut bytes = &Vec::from_iter(pages.iter().map(Page::unread)).concat()[..];
        match (self.sort, kernel.machine.parts(self.object)) {
            (Sort::Output(sink), _) => {
                kernel.print(sink, bytes.into());
                Ok(bytes.len())
            }
            (Sort::Socket, _) => {
                let (enclosures, flags) =
                    (&kernel.process.enclosures(), Patience::of(kernel, self.object, 0, true).flags(0));
                kernel.machine.send(
                    self.object,
                    &mut Outgoing { bytes: &mut bytes, to: None, controls: &[], enclosures, flags },
                    None,
                )
            }
            (_, (Kind::File(open), files, base)) => {
                let write = Write {
                    writer: kernel.process.writer(),
                    flags: self.flags,
                    at: Some(self.at as u64),
                    alignment: Ok(()),
                };
                files.write(open, write, &mut bytes, base).map(|written| (written.end - written.start) as usize)
            }
            _ => kernel.machine.write(self.object, &mut bytes),
        }
    }
}

struct Transfer {
    from: End,
    to: End,
    /// Whether the call may wait for a pipe.
    waits: bool,
    /// False for `tee`.
    consumes: bool,
}

impl Transfer {
    /// Runs a call that holds both objects.
    fn between(
        (from, from_offset): (c_int, Pointer),
        (to, to_offset): (c_int, Pointer),
        flags: c_int,
        call: impl FnOnce(Transfer) -> Result<usize, Error>,
    ) -> Result<usize, Error> {
        holding(from, |from| {
            holding(to, |to| {
                let (from, to) = (
                    with(|kernel| End::new(kernel, from, from_offset))?,
                    with(|kernel| End::new(kernel, to, to_offset))?,
                );
                let waits = flags as u32 & libc::SPLICE_F_NONBLOCK == 0
                    && ![from, to].iter().any(|end| end.is_pipe() && end.has(libc::O_NONBLOCK));
                call(Transfer { from, to, waits, consumes: true })
            })
        })
    }

    fn check_modes(&self) -> Result<(), Error> {
        with(|kernel| {
            kernel
                .machine
                .object(self.from.object)
                .check_readable()
                .and(kernel.machine.object(self.to.object).check_writable())
        })
    }

    /// Refuses a copy that no file can hold, before it fills the memory. The holes of a source cost nothing, but their copy does.
    fn check_size(&self, len: usize) -> Result<(), Error> {
        let (Sort::Regular(source), Sort::Regular(_)) = (self.from.sort, self.to.sort) else { return Ok(()) };
        with(|kernel| {
            let there = kernel.machine.files.inode(source).len().saturating_sub(self.from.at as u64);
            let room = kernel.process.writer().len_max.min(LEN_MAX).saturating_sub(self.to.at as u64);
            if there.min(room).min(len as u64) > DATA_MAX { Err(Limit::HugeFile.into()) } else { Ok(()) }
        })
    }

    /// Moves bytes without a wait, so no other thread can take them from the source meanwhile. An error comes with its end.
    fn attempt(&mut self, kernel: &mut Kernel, len: usize) -> Result<usize, (Error, End)> {
        let (from, to) = (self.from, self.to);
        // Linux waits for the pipe that it reads first.
        kernel
            .machine
            .pipe(from.object)
            .filter(|_| from.is_pipe())
            .map_or(Ok(()), |(pipe, _)| pipe.peek().map(drop))
            .map_err(|error| (error, from))?;
        let room =
            kernel.machine.pipe(to.object).map(|(pipe, _)| pipe.room()).transpose().map_err(|error| (error, to))?;
        let pages = from
            .fetch(kernel, len.min(room.map_or(CHUNK_LEN, |pages| pages * PAGE_LEN)), self.consumes)
            .map_err(|error| (error, from))?;
        if pages.is_empty() {
            return Ok(0);
        }
        let len = to.accept(kernel, pages).map_err(|error| (error, to))?;
        if let Some((pipe, base)) = kernel.machine.pipe(from.object).filter(|_| self.consumes) {
            pipe.consume(len, base);
        }
        kernel.progress();
        self.from.advance(kernel, len).and(self.to.advance(kernel, len)).map_err(|error| (error, to)).and(Ok(len))
    }

    /// Once some bytes have moved, it waits only for a socket that takes them.
    fn run(mut self, len: usize) -> Result<usize, Error> {
        self.from.check_range(len).and(self.to.check_range(len))?;
        if self.to.sort == Sort::Other || (self.to.has(libc::O_APPEND) && !self.to.is_pipe()) {
            return Err(EINVAL);
        }
        let (start, len, mut done) = (self.to.at as u64, len.min(TRANSFER_MAX), 0);
        self.check_size(len)?;
        // Even a call for no bytes waits for room in a pipe.
        while if self.to.is_pipe() { done == 0 } else { done < len } {
            let result = with(|kernel| self.attempt(kernel, len - done));
            let error = match result {
                Ok(0) => break,
                Ok(moved) => {
                    done += moved;
                    continue;
                }
                Err((EAGAIN, end)) if !end.is_pipe() || (self.waits && done == 0) => {
                    let patience = with(|kernel| Patience::of(kernel, end.object, 0, end.object == self.to.object));
                    let Err(error) = patience.wait() else { continue };
                    error
                }
                Err((error, _)) => error,
            };
            match error {
                EPIPE if with(|kernel| self.to.is_stream(kernel)) => signals::raise(libc::SIGPIPE),
                Error::FileSize if done > 0 => signals::raise(libc::SIGXFSZ),
                // It belongs to the next call.
                ECONNRESET | ETIMEDOUT if done > 0 => {
                    with(|kernel| kernel.machine.socket(self.to.object).map(|it| it.error = Some(error)))?
                }
                _ => {}
            }
            // A short count would hide a limit of the harness.
            if done == 0 || matches!(error, Error::Refused(_)) {
                return Err(error);
            }
            break;
        }
        match self.to.sort {
            Sort::Regular(_) => files::finish_write(self.to.object, self.to.flags, start..self.to.at as u64),
            _ => Ok(done),
        }
    }
}

pub fn send_file(to: c_int, from: c_int, offset: Pointer, len: usize) -> Result<usize, Error> {
    // Linux checks the source before it looks for the destination.
    with(|kernel| {
        let from = object(kernel, from).and_then(|object| End::new(kernel, object, offset))?;
        kernel.machine.object(from.object).check_readable()?;
        match from.sort {
            Sort::Pipe(_) | Sort::Socket | Sort::Other if !offset.is_null() => Err(ESPIPE),
            _ => from.check_range(len),
        }
    })?;
    Transfer::between((from, offset), (to, Pointer::NULL), 0, |transfer @ Transfer { from, to, .. }| {
        transfer.check_modes()?;
        match from.sort {
            _ if from.at as u64 >= LEN_MAX && from.at as u64 + len as u64 > LEN_MAX => Err(EOVERFLOW),
            Sort::Regular(_) | Sort::Device | Sort::Folder => transfer.run(len),
            _ if !to.is_pipe() => Err(EINVAL),
            Sort::Socket => transfer.run(len),
            // It cannot read from a pipe, but notices that only once the destination has room.
            _ => Transfer { from: End { sort: Sort::Other, ..from }, ..transfer }.run(len),
        }
    })
}

pub fn splice(from: (c_int, Pointer), to: (c_int, Pointer), len: usize, flags: c_int) -> Result<usize, Error> {
    if len == 0 {
        return Ok(0);
    }
    Transfer::between(from, to, check_flags(flags, FLAGS)?, |transfer @ Transfer { from, to, .. }| {
        let placed = || [from, to].into_iter().filter(|end| !end.offset.is_null());
        if placed().any(|end| end.is_pipe()) {
            return Err(ESPIPE);
        }
        transfer.check_modes()?;
        let has_pipe = (from.is_pipe() || to.is_pipe()) && from.sort != to.sort;
        if has_pipe && placed().all(|end| end.sort != Sort::Socket) {
            transfer.run(len.min(TRANSFER_MAX))
        } else {
            Err(EINVAL)
        }
    })
}

pub fn tee(from: c_int, to: c_int, len: usize, flags: c_int) -> Result<usize, Error> {
    check_flags(flags, FLAGS)?;
    if len == 0 {
        return Ok(0);
    }
    Transfer::between((from, Pointer::NULL), (to, Pointer::NULL), flags, |transfer @ Transfer { from, to, .. }| {
        transfer.check_modes()?;
        if !from.is_pipe() || !to.is_pipe() || from.sort == to.sort {
            return Err(EINVAL);
        }
        Transfer { consumes: false, ..transfer }.run(len.min(TRANSFER_MAX))
    })
}

/// Carries out `copy_file_range`.
pub fn copy_range(from: (c_int, Pointer), to: (c_int, Pointer), len: usize, flags: c_int) -> Result<usize, Error> {
    Transfer::between(from, to, 0, |transfer @ Transfer { from, to, .. }| {
        let (source, target) = match (check_flags(flags, 0)?, from.sort, to.sort) {
            (_, Sort::Folder, _) | (_, _, Sort::Folder) => return Err(EISDIR),
            (_, Sort::Regular(source), Sort::Regular(target)) => (source, target),
            _ => return Err(EINVAL),
        };
        transfer.check_modes().and(if to.has(libc::O_APPEND) { Err(EBADF) } else { Ok(()) })?;
        let source_len = with(|kernel| {
            let [source, target] = [source, target].map(|file| kernel.machine.files.inode(file));
            if source.seals.is_some() == target.seals.is_some() { Ok(source.len()) } else { Err(EXDEV) }
        })?;
        [from, to].iter().try_for_each(|end| (end.at as usize).checked_add(len).map(drop)).ok_or(EOVERFLOW)?;
        let len = source_len.saturating_sub(from.at as u64).min(len as u64);
        let len = match with(|kernel| kernel.process.writer().len_max).saturating_sub(to.at as u64) {
            0 if len > 0 && to.at >= 0 => return Err(Error::FileSize),
            _ if len > 0 && to.at >= LEN_MAX as i64 => return Err(EFBIG),
            room => len.min(room),
        };
        if source == target && from.at.abs_diff(to.at) < len { Err(EINVAL) } else { transfer.run(len as usize) }
    })
}

/// Carries out `vmsplice`. Unlike `writev`, it returns once the pipe is full.
pub fn splice_memory(descriptor: c_int, buffers: Result<Buffers, Error>, flags: c_int) -> Result<usize, Error> {
    let waits = check_flags(flags, FLAGS)? as u32 & libc::SPLICE_F_NONBLOCK == 0;
    holding(descriptor, |object| {
        let (mut buffers, end) = (buffers?, with(|kernel| End::new(kernel, object, Pointer::NULL))?);
        let result = Patience::new(object, waits).retry(|kernel| match kernel.machine.pipe(object) {
            _ if buffers.left() == 0 => Ok(0),
            Some((pipe, base)) if !end.has(libc::O_ACCMODE) => pipe.read(&mut buffers, base),
            Some((pipe, base)) => {
                let (room, mut pages) = (pipe.room()?, Vec::new());
                for mut part in buffers.clone().parts() {
                    let bytes = part.take(part.left().min((room - pages.len()) * PAGE_LEN))?;
                    pages.extend(bytes.chunks(PAGE_LEN).map(Page::from));
                }
                Ok(pipe.offer(pages.into_iter(), base))
            }
            None if end.is_pipe() => end.accept(kernel, vec![buffers.take(buffers.left())?[..].into()]),
            None => Err(EBADF),
        });
        result.inspect_err(|error| _ = (*error == EPIPE).then(|| signals::raise(libc::SIGPIPE)))
    })
}
