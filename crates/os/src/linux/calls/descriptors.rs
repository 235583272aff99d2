//! Calls for all kinds of descriptors.

use std::ffi::c_int;
use std::net::SocketAddrV4;

use super::files;
use crate::linux::kernel::object::{Kind, Pipe};
use crate::linux::kernel::threads::Wait;
use crate::linux::kernel::{Errno, Kernel};
use crate::linux::process::{retry, with};

/// Repeats an operation of a blocking descriptor until it succeeds. `timeout` is the option with the longest time.
pub fn blocking<T>(
    descriptor: c_int,
    timeout: c_int,
    operation: impl FnMut(&mut Kernel) -> Result<T, Errno>,
) -> Result<T, Errno> {
    let waits_on = |kernel: &mut Kernel| {
        kernel.descriptor(descriptor).ok().filter(|found| found.is_blocking).map(|found| Wait::Object(found.object))
    };
    let until = with(|kernel| {
        let object = kernel.descriptor(descriptor).ok()?.object;
        Some(kernel.monotonic_ns() + kernel.object(object).timeout_ns(timeout)?)
    });
    retry(until, operation, waits_on)
}

/// Succeeds if the descriptor is open.
pub fn check(descriptor: c_int) -> Result<usize, Errno> {
    with(|kernel| kernel.descriptor(descriptor)).map(|_| 0)
}

pub fn read(descriptor: c_int, into: &mut [u8]) -> Result<usize, Errno> {
    if descriptor == libc::STDIN_FILENO {
        // The real one belongs to the nursery.
        return Ok(0);
    }
    blocking(descriptor, libc::SO_RCVTIMEO, |kernel| match kernel.kind(descriptor)? {
        Kind::File(_) => kernel.read_file(descriptor, None, into),
        Kind::Random => {
            kernel.randomise(into);
            Ok(into.len())
        }
        Kind::Event(0) => Err(libc::EAGAIN),
        Kind::Event(count) => {
            let count = std::mem::take(count).to_ne_bytes();
            into.get_mut(..8).ok_or(libc::EINVAL)?.copy_from_slice(&count);
            Ok(8)
        }
        _ => kernel.receive(descriptor, into, false).map(|received| received.len),
    })
}

pub fn write(descriptor: c_int, parts: &[&[u8]]) -> Result<usize, Errno> {
    if matches!(descriptor, libc::STDOUT_FILENO | libc::STDERR_FILENO) {
        let text = parts.concat();
        let len = text.len();
        with(|kernel| kernel.print(text));
        return Ok(len);
    }
    if with(|kernel| kernel.file(descriptor).is_ok()) {
        return files::write(descriptor, None, parts);
    }
    match with(|kernel| add_to_event(kernel, descriptor, parts))? {
        Some(len) => Ok(len),
        None => send(descriptor, parts, None),
    }
}

/// Adds a number to the count of an `eventfd`. None if the descriptor is something else.
fn add_to_event(kernel: &mut Kernel, descriptor: c_int, parts: &[&[u8]]) -> Result<Option<usize>, Errno> {
    let object = kernel.descriptor(descriptor)?.object;
    let Kind::Event(count) = kernel.kind(descriptor)? else { return Ok(None) };
    let added = parts.concat().try_into().map_err(|_| libc::EINVAL)?;
    *count = count.saturating_add(u64::from_ne_bytes(added));
    kernel.notify(object);
    Ok(Some(8))
}

/// Sends bytes. As on Linux, a blocking descriptor waits until all of them are accepted.
pub fn send(descriptor: c_int, parts: &[&[u8]], to: Option<SocketAddrV4>) -> Result<usize, Errno> {
    let operation =
        |parts: &[&[u8]]| blocking(descriptor, libc::SO_SNDTIMEO, |kernel| kernel.send(descriptor, parts, to));
    let mut sent = operation(parts)?;
    let len = parts.iter().map(|part| part.len()).sum();
    if sent < len {
        let all = parts.concat();
        while let Some(more) = all.get(sent..).filter(|rest| !rest.is_empty()).and_then(|rest| operation(&[rest]).ok())
        {
            sent += more;
        }
    }
    Ok(sent)
}

pub fn close(descriptor: c_int) -> Result<(), Errno> {
    with(|kernel| kernel.close(descriptor))
}

pub fn fcntl(descriptor: c_int, command: c_int, argument: usize) -> Result<usize, Errno> {
    with(|kernel| {
        let found = kernel.descriptor(descriptor)?;
        let non_blocking = libc::O_NONBLOCK as usize;
        Ok(match command {
            libc::F_DUPFD | libc::F_DUPFD_CLOEXEC => {
                kernel.describe(found.object, found.is_blocking, argument as c_int) as usize
            }
            libc::F_GETFL => libc::O_RDWR as usize | if found.is_blocking { 0 } else { non_blocking },
            libc::F_SETFL => {
                kernel.set_blocking(descriptor, argument & non_blocking == 0)?;
                0
            }
            libc::F_GETFD => libc::FD_CLOEXEC as usize,
            libc::F_SETFD => 0,
            // No other process uses the files of this node.
            libc::F_SETLK | libc::F_SETLKW | libc::F_OFD_SETLK | libc::F_OFD_SETLKW => 0,
            libc::F_GETLK | libc::F_OFD_GETLK => {
                // SAFETY: the caller has promised a lock to the kernel.
                unsafe { (*(argument as *mut libc::flock)).l_type = libc::F_UNLCK as i16 };
                0
            }
            _ => return Err(libc::EINVAL),
        })
    })
}

/// # Safety
/// The argument must be valid for this request.
pub unsafe fn ioctl(descriptor: c_int, request: usize, argument: *const c_int) -> Result<usize, Errno> {
    with(|kernel| {
        kernel.descriptor(descriptor)?;
        match request as libc::Ioctl {
            libc::FIONBIO => {
                // SAFETY: the caller vouches for the pointer.
                let is_blocking = unsafe { argument.read() } == 0;
                kernel.set_blocking(descriptor, is_blocking)?;
            }
            libc::FIOCLEX | libc::FIONCLEX => {}
            _ => return Err(libc::ENOTTY),
        }
        Ok(0)
    })
}

/// Opens two connected objects. `flags` are those of a pipe or a socket.
///
/// # Safety
/// `pair` must have space for two descriptors.
pub unsafe fn open_pair(pair: *mut c_int, flags: c_int) -> Result<usize, Errno> {
    let is_blocking = flags & libc::O_NONBLOCK == 0;
    with(|kernel| {
        let first = kernel.open(Kind::Pipe(Pipe { other: None, received: Default::default() }), is_blocking);
        let first_object = kernel.descriptor(first)?.object;
        let other = Some(first_object);
        let second = kernel.open(Kind::Pipe(Pipe { other, received: Default::default() }), is_blocking);
        let second_object = kernel.descriptor(second)?.object;
        if let Kind::Pipe(pipe) = &mut kernel.object_mut(first_object).kind {
            pipe.other = Some(second_object);
        }
        // SAFETY: the caller vouches for the pointer.
        unsafe { pair.cast::<[c_int; 2]>().write([first, second]) };
        Ok(0)
    })
}
