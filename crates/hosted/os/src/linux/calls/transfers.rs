//! Reads and writes, for objects of any kind.

use std::ffi::c_int;

use super::memory::{Argument, Buffers};
use super::waiting::{Patience, holding};
use super::{files, messages, signals};
use crate::linux::kernel::Kernel;
use crate::linux::kernel::base::{Buffer, Id};
use crate::linux::kernel::error::{EAGAIN, EINVAL, EOPNOTSUPP, EPIPE, ESPIPE, ESRCH, Error};
use crate::linux::kernel::files::data::check_end;
use crate::linux::kernel::files::{Content, OpenFile};
use crate::linux::kernel::machine::{Kind, Sink};
use crate::linux::kernel::vfs::{opened, read_page_map, setting};
use crate::linux::node::with;

pub fn position(at: Argument) -> Result<u64, Error> {
    u64::try_from(at.number() as i64).or(Err(EINVAL))
}

/// Fails for a position that this kind of object cannot have.
fn check_position(kernel: &Kernel, object: Id, at: Option<u64>) -> Result<(), Error> {
    match (at, &kernel.machine.object(object).kind) {
        (None, _) | (_, Kind::File(_) | Kind::Device(_)) => Ok(()),
        _ => Err(ESPIPE),
    }
}

/// Reads at a position, or at that of the descriptor. Linux looks at the descriptor before it reads the list of buffers.
pub fn read(
    descriptor: c_int,
    at: Option<u64>,
    into: Result<Buffers, Error>,
    is_vectored: bool,
) -> Result<usize, Error> {
    read_as(descriptor, at, into, is_vectored, 0)
}

pub fn read_as(
    descriptor: c_int,
    at: Option<u64>,
    into: Result<Buffers, Error>,
    is_vectored: bool,
    wishes: c_int,
) -> Result<usize, Error> {
    holding(descriptor, |object| {
        let (patience, is_socket, signals) = with(|kernel| {
            check_position(kernel, object, at).and(kernel.machine.object(object).check_readable())?;
            let signals = match kernel.machine.object(object).kind {
                Kind::Signals(mask) => Some(mask),
                Kind::Epoll(_) | Kind::Process(..) => return Err(EINVAL),
                _ => None,
            };
            Ok((Patience::of(kernel, object, 0, false), kernel.machine.family(object).is_ok(), signals))
        })?;
        let mut into = into?;
        check_wishes(object, at, into.left(), wishes)?;
        let len = match signals {
            _ if into.left() == 0 && (is_vectored || is_socket) => Ok(0),
            _ if is_socket => messages::receive_from(object, &mut into, 0).map(|received| received.len),
            Some(mask) => patience.retry(|kernel| signals::read(kernel, mask, &mut into)),
            None => patience.retry(|kernel| {
                files::check_direct(kernel, object, kernel.machine.object(object).flags, at, &into, false)?;
                read_page_map(kernel, object, at, &mut into)
                    .unwrap_or_else(|| kernel.machine.read(object, at, &mut into))
            }),
        }?;
        // Unlike `read`, these calls count as an access even without a byte.
        if len == 0 && is_vectored {
            with(|kernel| kernel.machine.notify(object, libc::IN_ACCESS));
        }
        Ok(len)
    })
}

/// Writes at a position, or at that of the descriptor.
pub fn write(
    descriptor: c_int,
    at: Option<u64>,
    from: Result<Buffers, Error>,
    is_vectored: bool,
) -> Result<usize, Error> {
    write_as(descriptor, at, from, is_vectored, 0)
}

/// The position of `preadv2` and `pwritev2`.
fn optional_position(at: Argument) -> Result<Option<u64>, Error> {
    (at.number() != usize::MAX).then(|| position(at)).transpose()
}

/// Checks the flags of `preadv2` or `pwritev2`, for a transfer of this length. `RWF_HIPRI` is a hint.
pub fn check_wishes(object: Id, at: Option<u64>, len: usize, wishes: c_int) -> Result<(), Error> {
    const BOTH: c_int = libc::RWF_APPEND | libc::RWF_NOAPPEND;
    if wishes & !libc::RWF_HIPRI == 0 || len == 0 {
        return Ok(());
    }
    with(|kernel| {
        if let Kind::File(open) = &kernel.machine.object(object).kind {
            check_end(at.unwrap_or(open.position), len)?;
        }
        match wishes & !(libc::RWF_HIPRI | libc::RWF_DSYNC | libc::RWF_SYNC | BOTH) {
            _ if opened(kernel, object).folder(kernel).is_ok() => Err(EOPNOTSUPP),
            0 if wishes & BOTH == BOTH => Err(EINVAL),
            0 => Ok(()),
            _ => Err(kernel.machine.base.lack("RWF_NOWAIT", EOPNOTSUPP)),
        }
    })
}

/// The flags for one write, by those of its object and those of `pwritev2`.
pub fn granted(flags: c_int, wishes: c_int) -> c_int {
    let flag = |wish: c_int, flag: c_int| if wishes & wish != 0 { flag } else { 0 };
    let added = flag(libc::RWF_APPEND, libc::O_APPEND) | flag(libc::RWF_DSYNC | libc::RWF_SYNC, libc::O_DSYNC);
    flags & !flag(libc::RWF_NOAPPEND, libc::O_APPEND) | added
}

/// Carries out `preadv2`.
pub fn read_with(descriptor: c_int, at: Argument, into: Result<Buffers, Error>, wishes: c_int) -> Result<usize, Error> {
    read_as(descriptor, optional_position(at)?, into, true, wishes)
}

/// Carries out `pwritev2`.
pub fn write_with(
    descriptor: c_int,
    at: Argument,
    from: Result<Buffers, Error>,
    wishes: c_int,
) -> Result<usize, Error> {
    write_as(descriptor, optional_position(at)?, from, true, wishes)
}

pub fn write_as(
    descriptor: c_int,
    at: Option<u64>,
    from: Result<Buffers, Error>,
    is_vectored: bool,
    wishes: c_int,
) -> Result<usize, Error> {
    enum Way {
        Output(Sink),
        Socket,
        File,
        /// A file of `/proc`, by its path.
        Setting(String),
        /// An `eventfd` takes each buffer as a write of its own.
        InParts(Patience),
        Other(Patience),
    }
    holding(descriptor, |object| {
        let (flags, way) = with(|kernel| {
            check_position(kernel, object, at).and(kernel.machine.object(object).check_writable())?;
            let way = match kernel.machine.object(object).kind {
                Kind::Output(sink) => Way::Output(sink),
                Kind::Socket(_) => Way::Socket,
                Kind::File(OpenFile { content: Content::Pseudo(ref path, _), .. }) => Way::Setting(path.clone()),
                Kind::File(_) => Way::File,
                Kind::Epoll(_) | Kind::Timer(..) | Kind::Signals(_) | Kind::Process(..) => return Err(EINVAL),
                Kind::Event(_) if is_vectored => Way::InParts(Patience::of(kernel, object, 0, true)),
                _ => Way::Other(Patience::of(kernel, object, 0, true)),
            };
            Ok((kernel.machine.object(object).flags, way))
        })?;
        let mut from = from?;
        let len = from.left();
        if len == 0 && is_vectored {
            return Ok(0);
        }
        check_wishes(object, at, len, wishes)?;
        match way {
            Way::Output(sink) => from.take(len).map(|text| with(|kernel| kernel.print(sink, text))).and(Ok(len)),
            Way::Socket => messages::send_to(object, &mut from, None, &[], 0),
            Way::File => files::write(object, granted(flags, wishes), at, &mut from),
            Way::Setting(path) => with(|kernel| {
                let (set, thread) = setting(kernel, &path).ok_or(ESRCH)?;
                set(kernel, thread, &from.take(len)?).and(Ok(len))
            }),
            Way::InParts(patience) => {
                let mut results = from.parts().map(|part| write_all(object, part, patience));
                let first = results.next().expect("there are bytes")?;
                Ok(first + results.map_while(Result::ok).sum::<usize>())
            }
            Way::Other(patience) => write_all(object, from, patience),
        }
    })
}

/// A blocking write goes on until all bytes are accepted.
fn write_all(object: Id, mut from: Buffers, patience: Patience) -> Result<usize, Error> {
    let mut done = 0;
    loop {
        let result = patience.retry(|kernel| {
            // A full `eventfd` has read the number before it refuses it.
            let before = from.clone();
            kernel.machine.write(object, &mut from).inspect_err(|error| {
                if *error == EAGAIN {
                    from = before
                }
            })
        });
        if result == Err(EPIPE) {
            signals::raise(libc::SIGPIPE);
        }
        match result {
            Ok(len) if from.left() > 0 && patience.waits => done += len,
            Err(_) if done > 0 => return Ok(done),
            result => return result.map(|len| done + len),
        }
    }
}
