//! Sending and receiving on sockets.

use std::ffi::c_int;

use libc::MSG_DONTWAIT;

use super::memory::{Buffers, Pointer, VECTORS_MAX, duration};
use super::sockets::{find, read_address, write_address};
use super::waiting::{Patience, holding};
use super::{ancillary, signals};
use crate::linux::kernel::base::{Buffer, Id};
use crate::linux::kernel::error::{
    EAGAIN, ECONNRESET, EINVAL, EIO, EMSGSIZE, ENOBUFS, ENOTCONN, EOPNOTSUPP, EPIPE, ETIMEDOUT, Error,
};
use crate::linux::kernel::machine::Family;
use crate::linux::kernel::net::tcp::State;
use crate::linux::kernel::options::LOW_WATER;
use crate::linux::kernel::socket::{Control, Incoming, Outgoing, Received};
use crate::linux::kernel::unsupported::Limit;
use crate::linux::node::{lack, spin, with};

/// The positions of the fields in a `msghdr`, and of the length behind it in an `mmsghdr`.
const NAME: usize = 0;
const NAME_LEN: usize = 8;
const VECTORS: usize = 16;
const VECTORS_LEN: usize = 24;
const CONTROL: usize = 32;
const CONTROL_LEN: usize = 40;
const FLAGS: usize = 48;
const TRANSFERRED: usize = 56;
const ENTRY_LEN: usize = 64;

/// `optmem_max`.
const CONTROL_LEN_MAX: usize = 128 << 10;

/// Sends bytes. On a blocking stream, the call goes on until all of them are accepted.
pub fn send_to(
    socket: Id,
    bytes: &mut Buffers,
    to: Option<&[u8]>,
    controls: &[Control],
    flags: c_int,
) -> Result<usize, Error> {
    let (family, kind, patience) = with(|kernel| {
        let (family, kind) = (kernel.machine.family(socket)?, kernel.machine.socket(socket)?.options.kind);
        Ok::<_, Error>((family, kind, Patience::of(kernel, socket, flags, true)))
    })?;
    if flags & libc::MSG_OOB != 0 {
        return Err(if kind == libc::SOCK_STREAM { Limit::UrgentData.into() } else { EOPNOTSUPP });
    }
    if flags & libc::MSG_FASTOPEN != 0 && family == Family::Tcp {
        return Err(lack("TCP_FASTOPEN", EOPNOTSUPP));
    }

    if family == Family::Udp && controls.iter().any(|control| control.level == libc::IPPROTO_UDP) {
        return Err(lack("UDP_SEGMENT", EIO));
    }
    if family == Family::Netlink {
        let request = bytes.take(bytes.left())?;
        let is_answered = with(|kernel| kernel.machine.ask_netlink(socket, &request));
        return if is_answered { Ok(request.len()) } else { Err(Limit::NetlinkRequest.into()) };
    }
    // Only this kind reports its error before it reads the control messages.
    if kind == libc::SOCK_SEQPACKET {
        with(|kernel| kernel.machine.socket(socket)?.take_error())?;
    }
    let place = to.filter(|_| family == Family::Unix).map(|to| find(socket, to));
    let mut enclosures = with(|kernel| ancillary::enclose(kernel, family, controls))?;
    let (mut done, held) = (0, enclosures.objects.clone());
    let result = loop {
        let result = patience.retry(|kernel| {
            // A datagram is copied before its receiver turns out to be full.
            let mut rest = bytes.clone();
            let mut message =
                Outgoing { bytes: &mut rest, to, controls, enclosures: &enclosures, flags: patience.flags(flags) };
            kernel.machine.send(socket, &mut message, place.clone()).inspect(|_| *bytes = rest)
        });
        // Only the first chunk has them.
        enclosures.objects.clear();
        match result {
            // A Unix socket takes its bytes in several chunks.
            Ok(len) if bytes.left() > 0 && (patience.waits || family == Family::Unix) => done += len,
            Ok(len) => break Ok(done + len),
            Err(error @ (ECONNRESET | ETIMEDOUT)) if done > 0 => {
                // It belongs to the next call.
                break with(|kernel| kernel.machine.socket(socket).map(|socket| socket.error = Some(error)))
                    .and(Ok(done));
            }
            Err(_) if done > 0 => break Ok(done),
            Err(error) => {
                if error == EPIPE && kind == libc::SOCK_STREAM && flags & libc::MSG_NOSIGNAL == 0 {
                    signals::raise(libc::SIGPIPE);
                }
                break Err(error);
            }
        }
    };
    held.into_iter().for_each(|object| with(|kernel| kernel.release(object)));
    result
}

/// Receives without control messages, and so closes the objects that come with the bytes.
pub fn receive_from(socket: Id, into: &mut Buffers, flags: c_int) -> Result<Received, Error> {
    let mut received = receive_with_objects(socket, into, flags)?;
    received.objects.drain(..).for_each(|object| with(|kernel| kernel.machine.release(object)));
    Ok(received)
}

/// Receives a datagram, or as many bytes of a stream as `MSG_WAITALL` and `SO_RCVLOWAT` demand.
fn receive_with_objects(socket: Id, into: &mut Buffers, flags: c_int) -> Result<Received, Error> {
    let (is_stream, low_water, patience) = with(|kernel| {
        let options = &kernel.machine.socket(socket)?.options;
        let (is_stream, low_water) = (options.kind == libc::SOCK_STREAM, options.number(LOW_WATER) as usize);
        Ok::<_, Error>((is_stream, low_water, Patience::of(kernel, socket, flags, false)))
    })?;
    let family = with(|kernel| kernel.machine.family(socket))?;
    // Such a call never waits, and only UDP has errors for this queue.
    if flags & libc::MSG_ERRQUEUE != 0 && family != Family::Unix {
        return with(|kernel| match family {
            Family::Udp => kernel.machine.udp.get_mut(socket).receive_error(socket, into, &mut kernel.machine.base),
            _ => Err(EAGAIN),
        });
    }
    // No urgent byte ever arrives, because nobody can send one. UDP ignores the flag.
    if flags & libc::MSG_OOB != 0 && family != Family::Udp {
        let listens = family == Family::Tcp && with(|kernel| kernel.machine.tcp.get(socket).state == State::Listen);
        return Err(match is_stream {
            true if listens => ENOTCONN,
            true => EINVAL,
            false => EOPNOTSUPP,
        });
    }
    // A peek at a Unix socket returns what there is.
    let wanted = match is_stream && patience.waits && (family == Family::Tcp || flags & libc::MSG_PEEK == 0) {
        true if flags & libc::MSG_WAITALL != 0 => into.left(),
        true => into.left().min(low_water),
        false => 0,
    };
    let mut message = Incoming { into, flags: patience.flags(flags), done: 0, sender: None };
    let first = patience.retry(|kernel| {
        kernel
            .machine
            .receive(socket, &mut message)
            .inspect(|received| _ = (received.len > 0).then(|| kernel.progress()))
    });
    let mut received = first.inspect_err(|error| _ = (*error == EAGAIN && !patience.waits).then(spin))?;
    while (1..wanted).contains(&received.len) && received.objects.is_empty() {
        message.done = received.len;
        match patience.retry(|kernel| kernel.machine.receive(socket, &mut message)) {
            Ok(more) if more.len > 0 => (received.len, received.objects) = (received.len + more.len, more.objects),
            _ => break,
        }
    }
    Ok(received)
}

pub fn send(descriptor: c_int, mut bytes: Buffers, flags: c_int, to: Pointer, len: c_int) -> Result<usize, Error> {
    holding(descriptor, |socket| {
        let family = with(|kernel| kernel.machine.family(socket))?;
        let to = (!to.is_null()).then(|| read_address(to, len)).transpose()?;
        send_to(socket, &mut bytes, to.as_deref().filter(|to| family != Family::Unix || !to.is_empty()), &[], flags)
    })
}

pub fn receive(
    descriptor: c_int,
    mut into: Buffers,
    flags: c_int,
    from: Pointer,
    len: Pointer,
) -> Result<usize, Error> {
    let received = holding(descriptor, |socket| receive_from(socket, &mut into, flags))?;
    if !from.is_null() {
        write_address(&received.from, from, len)?;
    }
    Ok(received.len)
}

/// Returns the address and the length of the name in a `msghdr`, and its buffers.
fn read_header(header: Pointer) -> Result<(Pointer, c_int, Result<Buffers, Error>), Error> {
    header.read::<[usize; 7]>()?;
    let name = header.at(NAME).follow()?;
    let len = if name.is_null() { 0 } else { header.at(NAME_LEN).read()? };
    let buffers = match header.at(VECTORS_LEN).read()? {
        count @ ..=VECTORS_MAX => Buffers::many(header.at(VECTORS).follow()?, count),
        _ => Err(EMSGSIZE),
    };
    if len < 0 { Err(EINVAL) } else { Ok((name, len.min(128), buffers)) }
}

/// Returns the number of sent bytes, and whether these are all.
fn send_one(socket: Id, header: Pointer, flags: c_int) -> Result<(usize, bool), Error> {
    let (name, len, buffers) = read_header(header)?;
    let to = (len > 0).then(|| read_address(name, len)).transpose()?;
    let mut buffers = buffers?;
    let len = Some(header.at(CONTROL_LEN).read()?).filter(|len| *len <= CONTROL_LEN_MAX).ok_or(ENOBUFS)?;
    let controls = ancillary::parse(&header.at(CONTROL).follow()?.bytes(len)?)?;
    Ok((send_to(socket, &mut buffers, to.as_deref(), &controls, flags)?, buffers.left() == 0))
}

fn receive_one(socket: Id, header: Pointer, flags: c_int) -> Result<usize, Error> {
    let (name, _, buffers) = read_header(header)?;
    let out = header.at(CONTROL).follow()?;
    let room = if out.is_null() { 0 } else { header.at(CONTROL_LEN).read()? };
    let received = receive_with_objects(socket, &mut buffers?, flags)?;
    let (written, is_cut) = ancillary::deliver(&received, room, flags);
    let found = flags & libc::MSG_CMSG_CLOEXEC
        | if received.is_truncated { libc::MSG_TRUNC } else { 0 }
        | if received.is_error { libc::MSG_ERRQUEUE } else { 0 }
        | if is_cut { libc::MSG_CTRUNC } else { 0 };
    out.write_bytes(&written)?;
    if !name.is_null() {
        write_address(&received.from, name, header.at(NAME_LEN))?;
    }
    header.at(FLAGS).write(found).and(header.at(CONTROL_LEN).write(written.len())).and(Ok(received.len))
}

/// Runs a call on a socket.
fn on_socket<T>(descriptor: c_int, call: impl FnOnce(Id) -> Result<T, Error>) -> Result<T, Error> {
    holding(descriptor, |socket| with(|kernel| kernel.machine.family(socket)).and_then(|_| call(socket)))
}

pub fn send_message(descriptor: c_int, header: Pointer, flags: c_int) -> Result<usize, Error> {
    on_socket(descriptor, |socket| send_one(socket, header, flags)).map(|(len, _)| len)
}

pub fn receive_message(descriptor: c_int, header: Pointer, flags: c_int) -> Result<usize, Error> {
    on_socket(descriptor, |socket| receive_one(socket, header, flags))
}

/// Returns the number of sent messages. An error after the first one is lost.
pub fn send_messages(descriptor: c_int, entries: Pointer, count: u32, flags: c_int) -> Result<usize, Error> {
    on_socket(descriptor, |socket| {
        let count = (count as usize).min(VECTORS_MAX);
        for (sent, entry) in (0..count).map(|index| (index, entries.at(index * ENTRY_LEN))) {
            let result = send_one(socket, entry, flags);
            match result.and_then(|(len, is_whole)| entry.at(TRANSFERRED).write(len as u32).and(Ok(is_whole))) {
                Ok(true) => {}
                Ok(false) => return Ok(sent + 1),
                Err(error) => return if sent == 0 { Err(error) } else { Ok(sent) },
            }
        }
        Ok(count)
    })
}

/// Returns the number of received messages. Linux looks at the timeout only after each of them.
pub fn receive_messages(
    descriptor: c_int,
    entries: Pointer,
    count: u32,
    flags: c_int,
    timeout: Pointer,
) -> Result<usize, Error> {
    let until = timeout.timeout_ns()?.map(|timeout_ns| with(|kernel| kernel.machine.base.after(timeout_ns)));
    on_socket(descriptor, |socket| {
        if flags & libc::MSG_ERRQUEUE == 0 {
            with(|kernel| kernel.machine.socket(socket)?.take_error())?;
        }
        let mut received = 0;
        while received < count as usize {
            let entry = entries.at(received * ENTRY_LEN);
            let flags = if received > 0 && flags & libc::MSG_WAITFORONE != 0 { flags | MSG_DONTWAIT } else { flags };
            match receive_one(socket, entry, flags).and_then(|len| entry.at(TRANSFERRED).write(len as u32)) {
                Ok(()) => received += 1,
                Err(error) if received == 0 => return Err(error),
                Err(EAGAIN | Error::Restart) => break,
                Err(refusal @ Error::Refused(_)) => return Err(refusal),
                Err(error) => {
                    return with(|kernel| kernel.machine.socket(socket).map(|it| it.error = Some(error)))
                        .and(Ok(received));
                }
            }
            if let Some(left_ns) = until.map(|until| with(|kernel| kernel.machine.base.until(until))) {
                timeout.write(duration(left_ns, 1))?;
                if left_ns == 0 {
                    break;
                }
            }
        }
        Ok(received)
    })
}
