//! The answers of sock_diag(7), by which `ss` lists sockets.

use libc::{AF_INET, AF_INET6, AF_UNIX};

use super::Machine;
use super::sockets::tcp_info;
use crate::linux::kernel::base::{Id, MILLISECOND_NS};
use crate::linux::kernel::error::{EINVAL, ENOENT, Error};
use crate::linux::kernel::net::netlink::{Answer, Request, body};
use crate::linux::kernel::net::table::Row;
use crate::linux::kernel::options::{V6_ONLY, number_at};
use crate::linux::kernel::socket::{LISTENING, Shut, UNCONNECTED};
use crate::linux::kernel::unix;
use crate::linux::kernel::unsupported::Limit;

const SOCK_DIAG_BY_FAMILY: u16 = 20;

/// The length of an `inet_diag_req_v2`, and the attributes behind it and behind its answers.
const INET_REQUEST_LEN: usize = 56;
const INET_DIAG_REQ_BYTECODE: u16 = 1;
const INET_DIAG_REQ_PROTOCOL: u16 = 3;
const INET_DIAG_INFO: u16 = 2;
const INET_DIAG_SHUTDOWN: u16 = 8;
const INET_DIAG_SKV6ONLY: u16 = 11;

/// The length of a `unix_diag_req`, and the attributes of its answers, each with the bit that asks for it.
const UNIX_REQUEST_LEN: usize = 24;
const UNIX_DIAG_NAME: (u16, u32) = (0, 0x01);
const UNIX_DIAG_PEER: (u16, u32) = (2, 0x04);
const UNIX_DIAG_ICONS: (u16, u32) = (3, 0x08);
const UNIX_DIAG_RQLEN: (u16, u32) = (4, 0x10);
const UNIX_DIAG_UID: (u16, u32) = (7, 0x40);
const UNIX_DIAG_SHUTDOWN: u16 = 6;

impl Machine {
    /// Returns none for a request that is not simulated.
    pub(super) fn list_sockets(&self, request: &Request<'_>) -> Option<Answer> {
        let bodies = match request.body.first().map(|family| i32::from(*family)) {
            _ if request.kind != SOCK_DIAG_BY_FAMILY => return None,
            Some(AF_INET | AF_INET6) => self.list_internet(request),
            Some(AF_UNIX) => self.list_unix(request),
            // The answer of a kernel without the module for this family.
            Some(_) => Err(ENOENT),
            None => Err(EINVAL),
        };
        match bodies {
            Err(Error::Refused(_)) => None,
            Ok(bodies) if bodies.is_empty() && !request.is_dump() => Some(Err(ENOENT)),
            bodies => Some(bodies.map(|bodies| (SOCK_DIAG_BY_FAMILY, bodies))),
        }
    }

    fn list_internet(&self, request: &Request<'_>) -> Result<Vec<Vec<u8>>, Error> {
        let (asked, mut attributes) = request.body.split_first_chunk::<INET_REQUEST_LEN>().ok_or(EINVAL)?;
        let (family, states) = (i32::from(asked[0]), number_at(asked, 4)?);
        let (mut protocol, mut filter) = (i32::from(asked[1]), &[][..]);
        while !attributes.is_empty() {
            let len = usize::from(half_at(attributes, 0)?);
            let value = attributes.get(4..len).ok_or(EINVAL)?;
            match half_at(attributes, 2)? {
                INET_DIAG_REQ_BYTECODE => filter = value,
                // The number of MPTCP needs two bytes, and the lower one is that of TCP.
                INET_DIAG_REQ_PROTOCOL => protocol = number_at(value, 0)?,
                _ => return Err(Limit::NetlinkRequest.into()),
            }
            attributes = attributes.get(len.next_multiple_of(4)..).unwrap_or_default();
        }
        let rows = match protocol {
            libc::IPPROTO_TCP => self.tcp.rows(self.base.now()),
            libc::IPPROTO_UDP if request.is_dump() => self.udp.rows().collect(),
            libc::IPPROTO_UDP => return Err(Limit::NetlinkRequest.into()),
            _ => return Err(ENOENT),
        };
        let wants_info = protocol == libc::IPPROTO_TCP && asked[2] >> (INET_DIAG_INFO - 1) & 1 != 0;
        let mut bodies = Vec::new();
        for row in rows.iter().filter(|row| row.socket.options.domain == family) {
            let name = name_of(row);
            let has_port = |at: usize| asked[8 + at..][..2] == [0; 2] || asked[8 + at..][..2] == name[at..][..2];
            let is_meant = match request.is_dump() {
                true => states >> row.state & 1 != 0 && has_port(0) && has_port(2) && passes(filter, row)?,
                false => asked[8..].starts_with(&name),
            };
            bodies.extend(is_meant.then(|| self.describe_internet(row, wants_info)));
        }
        Ok(bodies)
    }

    /// Returns an `inet_diag_msg`.
    fn describe_internet(&self, row: &Row<'_>, wants_info: bool) -> Vec<u8> {
        let (options, timer) = (&row.socket.options, row.addresses.timer);
        let left_ms = timer.due_ns.saturating_sub(self.base.now()) / MILLISECOND_NS;
        let numbers = [left_ms, row.queues[0] as u64, row.queues[1] as u64, row.socket.user.into(), row.inode];
        let (shut, is_v6_only) = (shut(row.socket.shut), [options.is_on(V6_ONLY).into()]);
        let (info, mut attributes) = (tcp_info(row.state), vec![(INET_DIAG_SHUTDOWN, &shut[..])]);
        if options.domain == AF_INET6 && matches!(row.state, LISTENING | UNCONNECTED) {
            attributes.push((INET_DIAG_SKV6ONLY, &is_v6_only));
        }
        attributes.extend(wants_info.then_some((INET_DIAG_INFO, &info[..])));
        let start = [options.domain as u8, row.state, timer.kind, timer.attempts];
        // No socket is bound to an interface. The id serves as the cookie.
        body(&[&start, &name_of(row), &[0; 4], &row.id.to_ne_bytes(), &words(numbers)], &attributes)
    }

    fn list_unix(&self, request: &Request<'_>) -> Result<Vec<Vec<u8>>, Error> {
        let asked = request.body.get(..UNIX_REQUEST_LEN).ok_or(EINVAL)?;
        let (states, inode, shown) = (number_at(asked, 4)?, number_at(asked, 8)?, number_at(asked, 12)?);
        let is_meant = |row: &unix::table::Row<'_>| match request.is_dump() {
            true => states >> row.state & 1 != 0,
            false => row.inode == inode as Id,
        };
        let rows = self.unix.rows().filter(|row| row.inode != 0 && is_meant(row));
        Ok(rows.map(|row| describe_unix(&row, shown as u32)).collect())
    }
}

/// Returns a `unix_diag_msg`.
fn describe_unix(row: &unix::table::Row<'_>, shown: u32) -> Vec<u8> {
    let links = &row.addresses;
    let all = [
        (UNIX_DIAG_NAME, (!links.name.is_empty()).then(|| links.name.into())),
        (UNIX_DIAG_PEER, links.peer.map(|peer| words([peer]))),
        (UNIX_DIAG_ICONS, (row.state == LISTENING).then(|| words(links.clients.iter().copied()))),
        (UNIX_DIAG_RQLEN, Some(words(row.queues.map(|len| len as u64)))),
        (UNIX_DIAG_UID, Some(words([row.socket.user.into()]))),
    ];
    let asked = all.iter().filter(|((_, bit), _)| shown & bit != 0);
    let mut attributes = Vec::from_iter(asked.filter_map(|((kind, _), value)| Some((*kind, value.as_deref()?))));
    let shut = shut(row.socket.shut);
    attributes.push((UNIX_DIAG_SHUTDOWN, &shut));
    let start = [AF_UNIX as u8, row.socket.options.kind as u8, row.state, 0];
    body(&[&start, &words([row.inode]), &row.id.to_ne_bytes()], &attributes)
}

/// The ports and the addresses in an `inet_diag_sockid`.
fn name_of(row: &Row<'_>) -> Vec<u8> {
    let [(mut local, local_port), (mut peer, peer_port)] = row.ends();
    [&mut local, &mut peer].into_iter().for_each(|octets| octets.resize(16, 0));
    [&local_port.to_be_bytes()[..], &peer_port.to_be_bytes(), &local, &peer].concat()
}

/// Runs a filter. Each `inet_diag_bc_op` jumps forward, and a socket passes if the last jump ends exactly behind the code.
fn passes(mut code: &[u8], row: &Row<'_>) -> Result<bool, Error> {
    let (local, peer) = (row.addresses.local, row.addresses.peer);
    while let [operation, yes, ..] = *code {
        let port = || half_at(code, 6);
        let holds = match operation {
            0 => true,
            1 => false,
            2 => local.port() >= port()?,
            3 => local.port() <= port()?,
            4 => peer.port() >= port()?,
            5 => peer.port() <= port()?,
            7 | 8 => is_within(code.get(4..).ok_or(EINVAL)?, &row.ends()[usize::from(operation - 7)])?,
            11 => local.port() == port()?,
            12 => peer.port() == port()?,
            _ => return Err(Limit::NetlinkRequest.into()),
        };
        let distance = if holds { yes.into() } else { usize::from(half_at(code, 2)?) };
        match code.get(distance..) {
            _ if distance < 4 => return Err(EINVAL),
            Some(rest) => code = rest,
            None => return Ok(false),
        }
    }
    Ok(code.is_empty())
}

/// Whether an address meets an `inet_diag_hostcond`.
fn is_within(condition: &[u8], (octets, port): &(Vec<u8>, u16)) -> Result<bool, Error> {
    let (wanted_port, family, bits) = (number_at(condition, 4)?, i32::from(condition[0]), usize::from(condition[1]));
    let octets = match (family, &octets[..]) {
        _ if wanted_port != -1 && wanted_port != i32::from(*port) => return Ok(false),
        (libc::AF_UNSPEC, _) => return Ok(true),
        (AF_INET, [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff, mapped @ ..]) => mapped,
        (AF_INET, own @ [_, _, _, _]) | (AF_INET6, own @ [_, _, _, _, _, ..]) => own,
        _ => return Ok(false),
    };
    let prefix = condition.get(8..8 + octets.len()).filter(|_| bits <= 8 * octets.len()).ok_or(EINVAL)?;
    Ok((0..bits).all(|bit| (octets[bit / 8] ^ prefix[bit / 8]) & 0x80 >> (bit % 8) == 0))
}

fn half_at(bytes: &[u8], at: usize) -> Result<u16, Error> {
    bytes.get(at..).and_then(<[u8]>::first_chunk).map(|half| u16::from_ne_bytes(*half)).ok_or(EINVAL)
}

/// Writes each number as four bytes.
fn words(numbers: impl IntoIterator<Item = u64>) -> Vec<u8> {
    numbers.into_iter().flat_map(|number| (number as u32).to_ne_bytes()).collect()
}

fn shut(Shut { reads, writes }: Shut) -> [u8; 1] {
    [u8::from(reads) | u8::from(writes) << 1]
}
