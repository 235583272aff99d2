//! Sockets of netlink, and the form of their messages.

use std::collections::VecDeque;
use std::ffi::c_int;

use libc::AF_NETLINK;

use crate::linux::kernel::base::Id;
use crate::linux::kernel::base::events::{BAND, READABLE, WRITABLE, when};
use crate::linux::kernel::error::{EAGAIN, Error};
use crate::linux::kernel::socket::{Incoming, Received, Socket};

const HEAD_LEN: usize = 16;
/// `NLMSG_GOODSIZE`. Programs rely on a buffer of one page.
const DATAGRAM_LEN_MAX: usize = 3_776;

pub struct Netlink {
    pub socket: Socket,
    pub protocol: c_int,
    /// Its port; 0 is that of the kernel.
    pub port: u32,
    answers: VecDeque<Vec<u8>>,
}

/// A message to the kernel.
pub struct Request<'a> {
    pub kind: u16,
    flags: c_int,
    head: &'a [u8; HEAD_LEN],
    pub body: &'a [u8],
}

/// The kind of the messages, and the body of each.
pub type Answer = Result<(u16, Vec<Vec<u8>>), Error>;

impl Request<'_> {
    pub fn read(bytes: &[u8]) -> Option<Request<'_>> {
        let (head, body) = bytes.split_first_chunk::<HEAD_LEN>()?;
        let [kind, flags] = [4, 6].map(|at| u16::from_ne_bytes([head[at], head[at + 1]]));
        let len = (u32::from_ne_bytes(*head.first_chunk()?) as usize).saturating_sub(HEAD_LEN);
        Some(Request { kind, flags: flags.into(), head, body: body.get(..len).unwrap_or(body) })
    }

    /// Whether it asks for a list, and not for one entry.
    pub fn is_dump(&self) -> bool {
        self.flags & libc::NLM_F_DUMP != 0
    }
}

/// Returns a `sockaddr_nl`.
fn address(port: u32) -> Vec<u8> {
    [AF_NETLINK as u32, port, 0].map(u32::to_ne_bytes).concat()
}

impl Netlink {
    pub fn new(id: Id, kind: c_int, protocol: c_int) -> Netlink {
        Netlink { socket: Socket::new(AF_NETLINK, kind), protocol, port: id as u32, answers: VecDeque::new() }
    }

    pub fn readiness(&self) -> u32 {
        when(!self.answers.is_empty(), READABLE) | WRITABLE | BAND
    }

    pub fn own_address(&self) -> Vec<u8> {
        address(self.port)
    }

    pub fn peer_address() -> Vec<u8> {
        address(0)
    }

    pub fn reply(&mut self, request: &Request<'_>, answer: Answer) {
        let (port, is_dump) = (self.port.to_ne_bytes(), request.is_dump());
        let message = |kind: u16, flags: c_int, body: &[u8]| {
            let (len, flags) = (((HEAD_LEN + body.len()) as u32).to_ne_bytes(), (flags as u16).to_ne_bytes());
            [&len[..], &kind.to_ne_bytes(), &flags, &request.head[8..12], &port, body].concat()
        };
        let result = |number: c_int, quote: &[u8]| {
            message(libc::NLMSG_ERROR as u16, 0, &[&(-number).to_ne_bytes()[..], request.head, quote].concat())
        };
        let (kind, bodies) = match answer {
            Ok(answer) => answer,
            Err(error) => return self.answers.push_back(result(error.number(), request.body)),
        };
        let mut datagrams: Vec<Vec<u8>> = Vec::new();
        for message in bodies.iter().map(|body| message(kind, if is_dump { libc::NLM_F_MULTI } else { 0 }, body)) {
            match datagrams.last_mut().filter(|last| last.len() + message.len() <= DATAGRAM_LEN_MAX) {
                Some(last) => last.extend(message),
                None => datagrams.push(message),
            }
        }
        if is_dump {
            datagrams.push(message(libc::NLMSG_DONE as u16, libc::NLM_F_MULTI, &[0; 4]));
        } else if request.flags & libc::NLM_F_ACK != 0 {
            datagrams.push(result(0, &[]));
        }
        self.answers.extend(datagrams);
    }

    pub fn receive(&mut self, message: &mut Incoming<'_>) -> Result<Received, Error> {
        let received = message.put_datagram(self.answers.front().ok_or(EAGAIN)?)?;
        self.answers.pop_front_if(|_| !message.has(libc::MSG_PEEK));
        Ok(Received { from: address(0), ..received })
    }
}

/// Returns a fixed part with its attributes.
pub fn body(fixed: &[&[u8]], attributes: &[(u16, &[u8])]) -> Vec<u8> {
    let mut body = fixed.concat();
    for (kind, value) in attributes {
        body.extend([&(4 + value.len() as u16).to_ne_bytes(), &kind.to_ne_bytes(), *value].concat());
        body.resize(body.len().next_multiple_of(4), 0);
    }
    body
}
