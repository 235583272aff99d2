//! The calls for asynchronous I/O, such as `io_submit`.
//!
//! Reads and writes take no time, so they complete within `io_submit`. Only syncs and polls complete later.

use std::ffi::c_int;

use libc::{O_APPEND, O_DIRECT, O_DSYNC, RWF_NOWAIT};

use super::memory::{Argument, Buffers, Pointer};
use super::row::Loader;
use super::waiting::{self, masked, object};
use super::{files, signals, transfers};
use crate::disk::Scope;
use crate::linux::kernel::Kernel;
use crate::linux::kernel::aio::{EVENT_LEN, RESERVED_MAX, Submission, ring_len};
use crate::linux::kernel::base::events::{BROKEN, CLOSED, READABLE};
use crate::linux::kernel::base::{Buffer, Id, SECOND_NS};
use crate::linux::kernel::error::{EAGAIN, EFBIG, EINPROGRESS, EINTR, EINVAL, ENOSYS, ESPIPE, Error};
use crate::linux::kernel::files::data::check_end;
use crate::linux::kernel::machine::Kind;
use crate::linux::kernel::process::threads::{Awaited, Breaks, Wait};
use crate::linux::kernel::vfs::opened;
use crate::linux::node::{Prelude, begin_call, lack, wait, with};
use crate::linux::platform::mappings::active;

/// `IOCB_FLAG_RESFD`.
const HAS_COUNTER: u32 = 1;
/// The position of `aio_key` in an `iocb`.
const KEY: usize = 8;
/// Linux refuses a larger context, whatever `aio-max-nr` is.
const REQUESTS_MAX: u32 = 0x1000_0000 / EVENT_LEN as u32 / 2;

/// An `iocb`.
struct Control {
    data: u64,
    /// The flags `RWF_…`.
    wishes: c_int,
    operation: u16,
    descriptor: c_int,
    buffer: Pointer,
    len: Argument,
    at: Argument,
    counter: Option<c_int>,
}

/// A request that has passed the checks of its submission. Each later error is a completion.
enum Operation {
    Read(Buffers),
    Write(Buffers),
    Sync(Scope),
    Poll(u32),
}

/// Carries out `io_setup`.
pub fn open(loader: &dyn Loader, count: u32, out: Pointer) -> Result<(), Error> {
    begin_call(libc::SYS_io_setup, Prelude::All);
    if out.read::<u64>()? != 0 || count == 0 || count > REQUESTS_MAX {
        return Err(EINVAL);
    }
    if with(|kernel| kernel.aio.reserved()) + count > RESERVED_MAX {
        return Err(EAGAIN);
    }
    let (access, flags) = (libc::PROT_READ | libc::PROT_WRITE, libc::MAP_SHARED | libc::MAP_ANONYMOUS);
    let start = loader.map([0, ring_len(count), access as usize, flags as usize, usize::MAX, 0])?;
    let view = active().regions().from(start).next().and_then(|(_, region)| region.view.clone());
    // A process with hundreds of shared maps gets no further mirror.
    let ring = view.ok_or_else(|| lack("io_setup", ENOSYS)).and_then(|view| out.write(start).and(Ok(view.mirror)));
    let ring = ring.inspect_err(|_| unmap(loader, start, ring_len(count)))?;
    with(|kernel| kernel.open_context(start, ring, count));
    Ok(())
}

/// Carries out `io_destroy`, which waits for the disk.
pub fn close(loader: &dyn Loader, ring: Pointer) -> Result<(), Error> {
    begin_call(libc::SYS_io_destroy, Prelude::All);
    let context = find(ring)?;
    unmap(loader, ring.number(), with(|kernel| kernel.close_context(context)));
    while with(|kernel| kernel.aio.has_requests(context)) {
        wait(Wait { on: Awaited::Completion(context), until: None, breaks: Breaks::Never });
    }
    Ok(())
}

/// Linux finds a context by the first word of its ring. So no call can use one whose ring is unmapped, not even `io_destroy`.
fn find(ring: Pointer) -> Result<Id, Error> {
    let number = ring.read().or(Err(EINVAL))?;
    with(|kernel| kernel.find_context(ring.number(), number))
}

fn unmap(loader: &dyn Loader, start: usize, len: usize) {
    _ = loader.change_map(libc::SYS_munmap, [start, len, 0, 0, 0, 0]);
}

/// Carries out `io_submit`. It reports an error only for the first request.
pub fn submit(ring: Pointer, count: usize, list: Pointer) -> Result<usize, Error> {
    let context = isize::try_from(count).or(Err(EINVAL)).and_then(|_| find(ring))?;
    for index in 0..count {
        match list.at(index * size_of::<usize>()).follow().and_then(|control| submit_one(context, control)) {
            Ok(()) => {}
            Err(_) if index > 0 => return Ok(index),
            Err(error) => return Err(error),
        }
    }
    Ok(count)
}

fn submit_one(context: Id, place: Pointer) -> Result<(), Error> {
    let control = Control::read(place)?;
    let (object, counter) = with(|kernel| {
        kernel.aio.check_room(context)?;
        let find = |kernel: &mut Kernel, descriptor| {
            let counter = object(kernel, descriptor)?;
            matches!(kernel.machine.object(counter).kind, Kind::Event(_)).then_some(counter).ok_or(EINVAL)
        };
        Ok::<_, Error>((object(kernel, control.descriptor)?, control.counter.map(|it| find(kernel, it)).transpose()?))
    })?;
    place.at(KEY).write(0u32)?;
    let operation = control.check(object)?;
    let submission = Submission { context, object, counter, data: control.data, address: place.number() };
    let request = with(|kernel| kernel.begin_request(submission));
    let transferred = match operation {
        Operation::Read(into) => control.read_into(object, into).map(|len| (len, None)),
        Operation::Write(from) => control.write_from(object, from),
        Operation::Sync(scope) => Ok((0, Some(scope))),
        Operation::Poll(events) => {
            with(|kernel| kernel.complete_at_events(request, events));
            return Ok(());
        }
    };
    if transferred == Err(Error::FileSize) {
        signals::raise(libc::SIGXFSZ);
    }
    with(|kernel| {
        match transferred {
            Ok((len, Some(scope))) => kernel.complete_after_sync(request, scope, len),
            Ok((len, None)) => kernel.complete(request, Ok(len)),
            Err(Error::FileSize) => kernel.complete(request, Err(EFBIG)),
            // Other requests may be on their way already, so the call cannot begin again.
            Err(Error::Restart | Error::Resume) => kernel.complete(request, Err(EINTR)),
            Err(error @ Error::Errno(_)) => kernel.complete(request, Err(error)),
            Err(error) => {
                kernel.withdraw(request);
                return Err(error);
            }
        }
        Ok(())
    })
}

impl Control {
    fn read(place: Pointer) -> Result<Control, Error> {
        let [data, key_and_wishes, target, _, len, _, reserved, notice] = place.read::<[u64; 8]>()?;
        if reserved != 0 || i64::try_from(len).is_err() {
            return Err(EINVAL);
        }
        Ok(Control {
            data,
            wishes: (key_and_wishes >> 32) as c_int,
            operation: target as u16,
            descriptor: (target >> 32) as c_int,
            buffer: place.at(24).follow()?,
            len: place.at(32).follow()?,
            at: place.at(40).follow()?,
            counter: (notice as u32 & HAS_COUNTER != 0).then_some((notice >> 32) as c_int),
        })
    }

    fn check(&self, object: Id) -> Result<Operation, Error> {
        let is_bare = self.len.is_null() && self.at.is_null() && self.wishes == 0;
        let sync = |scope| {
            let is_file = with(|kernel| kernel.machine.file(object).is_some());
            (is_bare && self.buffer.is_null() && is_file).then_some(Operation::Sync(scope)).ok_or(EINVAL)
        };
        let (one, many) =
            (|| Ok(Buffers::one(self.buffer, self.len)), || Buffers::many(self.buffer, self.len.number()));
        // The values of `IOCB_CMD_…`.
        match self.operation {
            0 => self.check_transfer(object, false, one()).map(Operation::Read),
            1 => self.check_transfer(object, true, one()).map(Operation::Write),
            2 => sync(Scope::All),
            3 => sync(Scope::Data),
            5 if is_bare => u16::try_from(self.buffer.number()).map(|it| Operation::Poll(it.into())).or(Err(EINVAL)),
            7 => self.check_transfer(object, false, many()).map(Operation::Read),
            8 => self.check_transfer(object, true, many()).map(Operation::Write),
            _ => Err(EINVAL),
        }
    }

    fn check_transfer(&self, object: Id, writes: bool, buffers: Result<Buffers, Error>) -> Result<Buffers, Error> {
        let may_refuse = with(|kernel| {
            let is_folder = opened(kernel, object).folder(kernel).is_ok();
            let open = kernel.machine.object(object);
            if writes { open.check_writable() } else { open.check_readable() }?;
            match open.kind {
                Kind::Epoll(_) | Kind::Process(..) => Err(EINVAL),
                Kind::Event(_) | Kind::Timer(..) | Kind::Signals(_) if writes => Err(EINVAL),
                _ if is_folder => Err(EINVAL),
                _ => Ok(!writes || is_direct(kernel, object)),
            }
        })?;
        let (buffers, at) = (buffers?, transfers::position(self.at)?);
        let wishes = if may_refuse { self.wishes & !RWF_NOWAIT } else { self.wishes };
        check_end(at, buffers.left()).and(transfers::check_wishes(object, Some(at), buffers.left(), wishes))?;
        Ok(buffers)
    }

    /// The position for `preadv2` and `pwritev2`. A pipe ignores that of the request.
    fn position(&self, object: Id) -> Result<Option<u64>, Error> {
        with(|kernel| match kernel.machine.object(object).kind {
            Kind::File(_) => Ok(Some(self.at.number() as u64)),
            Kind::Socket(_) if !self.at.is_null() => Err(ESPIPE),
            _ => Ok(None),
        })
    }

    fn read_into(&self, object: Id, into: Buffers) -> Result<usize, Error> {
        let at = self.position(object)?;
        let is_empty = || with(|kernel| kernel.machine.readiness(object)) & (READABLE | BROKEN | CLOSED) == 0;
        if self.wishes & RWF_NOWAIT != 0 && into.left() > 0 && is_empty() {
            return Err(EAGAIN);
        }
        transfers::read_as(self.descriptor, at, Ok(into), true, self.wishes & !RWF_NOWAIT)
    }

    /// Returns the length, and the sync that must precede the completion. Without `O_DIRECT`, `io_submit` itself waits for that.
    fn write_from(&self, object: Id, mut from: Buffers) -> Result<(usize, Option<Scope>), Error> {
        let direct = with(|kernel| {
            let file = files::regular(kernel, object).filter(|_| is_direct(kernel, object))?;
            Some((
                transfers::granted(kernel.machine.object(object).flags, self.wishes),
                kernel.machine.files.inode(file).len(),
            ))
        });
        let Some((flags, file_len)) = direct else {
            return Ok((
                transfers::write_as(self.descriptor, self.position(object)?, Ok(from), true, self.wishes)?,
                None,
            ));
        };
        let start = if flags & O_APPEND != 0 { file_len } else { self.at.number() as u64 };
        // ext4 would wait for its journal.
        if self.wishes & RWF_NOWAIT != 0 && from.left() > 0 && start + from.left() as u64 > file_len {
            return Err(EAGAIN);
        }
        let len = files::write(object, flags & !O_DSYNC, Some(start), &mut from)?;
        Ok((len, (flags & O_DSYNC != 0 && len > 0).then_some(Scope::Write(start..start + len as u64))))
    }
}

fn is_direct(kernel: &Kernel, object: Id) -> bool {
    kernel.machine.object(object).flags & O_DIRECT != 0 && files::regular(kernel, object).is_some()
}

/// Carries out `io_cancel`. The completion goes to the ring, so a success is `EINPROGRESS`.
pub fn cancel(ring: Pointer, control: Pointer) -> Result<(), Error> {
    if control.at(KEY).read::<u32>()? != 0 {
        return Err(EINVAL);
    }
    let context = find(ring)?;
    with(|kernel| kernel.cancel(context, control.number())).and(Err(EINPROGRESS))
}

/// Carries out `io_getevents`, or `io_pgetevents` with the address of its mask and length.
pub fn take(
    ring: Pointer,
    counts: [Argument; 2],
    out: Pointer,
    timeout: Pointer,
    mask: Option<Pointer>,
) -> Result<usize, Error> {
    // Linux accepts any numbers here.
    let timeout_ns = timeout.read_optional::<[i64; 2]>()?.map(|[seconds, fraction_ns]| {
        seconds.saturating_mul(SECOND_NS as i64).saturating_add(fraction_ns).max(0) as u64
    });
    // After `SIGSTOP` and `SIGCONT`, only `io_pgetevents` goes on.
    let breaks = if mask.is_some() { Breaks::ForHandlers } else { Breaks::ForStops };
    let (signals, len) = waiting::follow_mask(mask)?;
    masked(signals, len, || {
        let (context, [least, most]) = (find(ring)?, counts.map(Argument::number));
        if least > most || isize::try_from(most).is_err() {
            return Err(EINVAL);
        }
        let (mut taken, timeout_ns) = (0, if least == 0 { Some(0) } else { timeout_ns });
        let result = waiting::poll(Awaited::Completion(context), timeout_ns, breaks, |kernel| {
            taken += kernel.aio.take(context, most - taken, |events| out.at(taken * EVENT_LEN).write_bytes(events))?;
            Ok(if taken < least { 0 } else { taken })
        });
        if taken > 0 { Ok(taken) } else { result }
    })
}
