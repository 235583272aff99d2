//! The table of descriptors, and the calls that control objects of any kind.

use std::ffi::c_int;

use libc::{O_CLOEXEC, O_NONBLOCK};

use super::files::{allows_direct, regular};
use super::memory::{Argument, Pointer};
use super::waiting::object;
use super::{interfaces, locks, notices};
use crate::linux::kernel::Kernel;
use crate::linux::kernel::base::Id;
use crate::linux::kernel::counters::EventCounter;
use crate::linux::kernel::device::Device;
use crate::linux::kernel::error::{EBADF, EINVAL, ENOTTY, EPERM, Error};
use crate::linux::kernel::machine::Kind;
use crate::linux::kernel::process::Descriptor;
use crate::linux::kernel::process::threads::{Awaited, Breaks, Ending, Wait};
use crate::linux::kernel::unsupported::Limit;
use crate::linux::kernel::vfs::opened;
use crate::linux::node::{wait, with};

/// The flags that `F_SETFL` changes.
const CHANGEABLE: c_int = libc::O_APPEND | O_NONBLOCK | libc::O_NOATIME | libc::O_DIRECT;
const FIOSETOWN: libc::Ioctl = 0x8901;
const SIOCSPGRP: libc::Ioctl = 0x8902;
const FIOGETOWN: libc::Ioctl = 0x8903;
const SIOCGPGRP: libc::Ioctl = 0x8904;
const SIOCATMARK: libc::Ioctl = 0x8905;
const SIOCOUTQNSD: libc::Ioctl = 0x894b;

/// Fails unless the flags are among the known ones.
pub fn check_flags(flags: c_int, known: c_int) -> Result<c_int, Error> {
    if flags & !known == 0 { Ok(flags) } else { Err(EINVAL) }
}

/// Succeeds if the descriptor is open.
pub fn check(descriptor: c_int) -> Result<(), Error> {
    with(|kernel| object(kernel, descriptor)).map(drop)
}

/// With `SO_LINGER`, the call waits until the peer has all bytes, even on a non-blocking socket.
pub fn close(descriptor: c_int) -> Result<(), Error> {
    let (object, until) = with(|kernel| {
        let object = kernel.object(descriptor)?;
        let linger_ns = kernel.machine.socket(object).ok().and_then(|socket| socket.options.linger_ns());
        kernel.close(descriptor).and(Ok((object, linger_ns.map(|linger_ns| kernel.machine.base.after(linger_ns)))))
    })?;
    while until.is_some()
        && with(|kernel| kernel.machine.tcp.is_closing(object))
        && wait(Wait { on: Awaited::Object(object), until, breaks: Breaks::ForHandlers }) == Ending::Woken
    {}
    Ok(())
}

pub fn close_range(first: u32, last: u32, flags: c_int) -> Result<(), Error> {
    check_flags(flags, (libc::CLOSE_RANGE_CLOEXEC | libc::CLOSE_RANGE_UNSHARE) as c_int)?;
    with(|kernel| {
        let range = Some(first..=last).filter(|range| !range.is_empty()).ok_or(EINVAL)?;
        let open: Vec<c_int> = kernel.process.descriptors().map(|(number, _)| number).collect();
        open.into_iter().filter(|number| range.contains(&(*number as u32))).try_for_each(|number| {
            match flags as u32 & libc::CLOSE_RANGE_CLOEXEC {
                0 => kernel.close(number),
                _ => kernel.process.descriptor(number).map(|descriptor| descriptor.closes_on_exec = true),
            }
        })
    })
}

/// Returns the lowest free descriptor from a number on, for the same object.
pub fn duplicate(descriptor: c_int, from: c_int, flags: c_int) -> Result<c_int, Error> {
    with(|kernel| {
        let object = kernel.adopted_object(descriptor)?;
        kernel.machine.hold(object);
        kernel.describe(object, flags, from)
    })
}

/// Carries out `dup3`, or `dup2` without flags.
pub fn duplicate_to(descriptor: c_int, to: c_int, flags: Option<c_int>) -> Result<c_int, Error> {
    if descriptor == to {
        return if flags.is_some() {
            Err(EINVAL)
        } else {
            with(|kernel| kernel.adopted_object(descriptor)).and(Ok(to))
        };
    }
    let closes_on_exec = check_flags(flags.unwrap_or(0), O_CLOEXEC)? != 0;
    with(|kernel| {
        if to as u32 as usize >= kernel.process.descriptors_end() {
            return Err(EBADF);
        }
        let object = kernel.adopted_object(descriptor)?;
        kernel.machine.hold(object);
        if let Some(before) = kernel.process.replace(to, Some(Descriptor { object, closes_on_exec })) {
            kernel.drop_descriptor(before.object);
        }
        Ok(to)
    })
}

/// Gives two new objects their descriptors, or closes both.
pub fn describe_pair(kernel: &mut Kernel, [one, other]: [Id; 2], flags: c_int, out: Pointer) -> Result<(), Error> {
    let pair = [one, other].map(|object| kernel.describe(object, flags, 0));
    let result = pair[0].and_then(|one| out.write([one, pair[1]?]));
    result.inspect_err(|_| pair.into_iter().flatten().for_each(|descriptor| _ = kernel.close(descriptor)))
}

pub fn open_pipe(out: Pointer, flags: c_int) -> Result<(), Error> {
    if check_flags(flags, O_CLOEXEC | O_NONBLOCK | libc::O_DIRECT)? & libc::O_DIRECT != 0 {
        return Err(Limit::PacketPipe.into());
    }
    with(|kernel| {
        let ends = kernel.machine.open_pipe(flags & O_NONBLOCK, &kernel.process.credentials);
        describe_pair(kernel, ends, flags, out)
    })
}

pub fn open_event_counter(count: u32, flags: c_int) -> Result<c_int, Error> {
    let is_semaphore = check_flags(flags, O_CLOEXEC | O_NONBLOCK | libc::EFD_SEMAPHORE)? & libc::EFD_SEMAPHORE != 0;
    let counter = EventCounter { count: count.into(), is_semaphore };
    with(|kernel| kernel.open(Kind::Event(counter), libc::O_RDWR | flags & !libc::EFD_SEMAPHORE))
}

pub fn fcntl(descriptor: c_int, command: c_int, argument: Argument) -> Result<c_int, Error> {
    if let libc::F_DUPFD | libc::F_DUPFD_CLOEXEC = command {
        with(|kernel| kernel.adopted_object(descriptor))?;
        if argument.int() as u32 as usize >= with(|kernel| kernel.process.descriptors_end()) {
            return Err(EINVAL);
        }
        return duplicate(descriptor, argument.int(), if command == libc::F_DUPFD { 0 } else { O_CLOEXEC });
    }
    if let libc::F_GETLK..=libc::F_SETLKW | libc::F_OFD_GETLK..=libc::F_OFD_SETLKW = command {
        return locks::range(descriptor, command, argument).and(Ok(0));
    }
    with(|kernel| {
        let id = match command {
            // std asks for these flags before it closes a descriptor, which may be an inherited one.
            libc::F_GETFD => kernel.object(descriptor),
            libc::F_SETFD | libc::F_GETFL => kernel.adopted_object(descriptor),
            _ => object(kernel, descriptor),
        }?;
        let (file, can_be_direct) = (regular(kernel, id), allows_direct(kernel, id));
        let entry = kernel.process.descriptor(descriptor)?;
        let object = kernel.machine.object_mut(id);
        match command {
            libc::F_GETFD => return Ok(entry.closes_on_exec.into()),
            libc::F_SETFD => entry.closes_on_exec = argument.int() & libc::FD_CLOEXEC != 0,
            libc::F_GETFL => return Ok(object.flags),
            libc::F_SETFL => {
                object.flags = match (argument.int() & libc::O_DIRECT, &object.kind) {
                    (libc::O_DIRECT, Kind::Pipe(..)) => return Err(Limit::PacketPipe.into()),
                    (libc::O_DIRECT, _) if !can_be_direct => return Err(EINVAL),
                    _ => object.flags & !CHANGEABLE | argument.int() & CHANGEABLE,
                };
                // Unlike `FIOASYNC`, this command ignores the flag where it has no meaning.
                _ = kernel.machine.set_asynchronous(id, descriptor, argument.int() & libc::O_ASYNC != 0);
            }
            libc::F_GET_SEALS => return file.and_then(|file| kernel.machine.files.inode(file).seals).ok_or(EINVAL),
            libc::F_ADD_SEALS => {
                object.check_writable().or(Err(EPERM))?;
                kernel.machine.files.seal(file.ok_or(EINVAL)?, argument.int())?;
            }
            libc::F_GETPIPE_SZ => return Ok(kernel.machine.pipe(id).ok_or(EBADF)?.0.capacity() as c_int),
            libc::F_SETPIPE_SZ => {
                let len = kernel.machine.resize_pipe(id, argument.int() as u32, &kernel.process.credentials)?;
                return Ok(len as c_int);
            }
            libc::F_SETLEASE | libc::F_GETLEASE | libc::F_NOTIFY => return Err(Limit::Lease.into()),
            _ => return notices::control(kernel, id, command, argument),
        }
        Ok(0)
    })
}

pub fn ioctl(descriptor: c_int, request: u32, argument: Pointer) -> Result<(), Error> {
    with(|kernel| {
        let id = object(kernel, descriptor)?;
        let is_folder = opened(kernel, id).folder(kernel).is_ok();
        let machine = &mut kernel.machine;
        let is_socket = machine.family(id).is_ok();
        let takes_records = matches!(machine.object(id).kind, Kind::Device(Device::Assertions));
        let count = match libc::Ioctl::from(request) {
            // The SDK for C++ never flushes, and stdio writes each line at once only to a terminal. glibc asks for the kernel's `termios`
            // or `termios2`, and musl for the `winsize`.
            libc::TCGETS if takes_records => return argument.write_bytes(&[0; 36]),
            libc::TCGETS2 if takes_records => return argument.write_bytes(&[0; 44]),
            libc::TIOCGWINSZ if takes_records => return argument.write_bytes(&[0; 8]),
            libc::FIONBIO => {
                let (flag, object) =
                    (if argument.read::<c_int>()? == 0 { 0 } else { O_NONBLOCK }, machine.object_mut(id));
                object.flags = object.flags & !O_NONBLOCK | flag;
                return Ok(());
            }
            request @ (libc::FIOCLEX | libc::FIONCLEX) => {
                return kernel
                    .process
                    .descriptor(descriptor)
                    .map(|entry| entry.closes_on_exec = request == libc::FIOCLEX);
            }
            libc::FIOASYNC => return machine.set_asynchronous(id, descriptor, argument.read::<c_int>()? != 0),
            FIOSETOWN | SIOCSPGRP if is_socket => return notices::set_owner(kernel, id, argument.read()?),
            FIOGETOWN | SIOCGPGRP if is_socket => return argument.write(notices::owner(kernel, id)),
            // No urgent byte ever arrives.
            SIOCATMARK if is_socket => machine.check_urgent_mark(id).and(Ok(0))?,
            libc::FIONREAD if is_socket => machine.queues(id)?[0]?,
            libc::TIOCOUTQ if is_socket => machine.queues(id)?[1]?,
            SIOCOUTQNSD if is_socket => machine.unsent(id)?,
            libc::FIONREAD if is_folder => return Err(ENOTTY),
            libc::FIONREAD => match machine.parts(id) {
                (Kind::File(file), files, _) => files.len(file).wrapping_sub(file.position) as usize,
                (Kind::Epoll(_), ..) => return Err(EINVAL),
                (Kind::Watcher, files, _) => files.watches.waiting(id),
                _ => machine.pipe(id).ok_or(ENOTTY)?.0.waiting(),
            },
            request @ 0x8900..=0x89ff if is_socket => {
                return interfaces::answer(machine.hosts[0].1, machine.socket(id)?.options.domain, request, argument);
            }
            _ if matches!(machine.object(id).kind, Kind::Epoll(_)) => return Err(EINVAL),
            // Nothing else is a terminal, or a file system with extensions.
            _ => return Err(ENOTTY),
        };
        argument.write(count as c_int)
    })
}
