//! Sockets of rtnetlink, as far as a server needs them to find its address: they list interfaces, addresses and routes.

use std::collections::VecDeque;
use std::net::{Ipv4Addr, Ipv6Addr};

use libc::{AF_INET, AF_INET6, AF_NETLINK};

use super::address::Host;
use super::interface::{INTERFACES, Interface};
use crate::linux::kernel::base::Id;
use crate::linux::kernel::base::events::{BAND, READABLE, WRITABLE, when};
use crate::linux::kernel::error::{EAGAIN, Error};
use crate::linux::kernel::socket::{Incoming, Received, Socket};
use crate::packet::{BROADCAST, v6_of};

const HEAD_LEN: usize = 16;

pub struct Netlink {
    pub socket: Socket,
    /// Its port; 0 is that of the kernel.
    pub port: u32,
    answers: VecDeque<Vec<u8>>,
}

/// Returns a `sockaddr_nl`.
fn address(port: u32) -> Vec<u8> {
    [AF_NETLINK as u32, port, 0].map(u32::to_ne_bytes).concat()
}

impl Netlink {
    pub fn new(id: Id, kind: i32) -> Netlink {
        Netlink { socket: Socket::new(AF_NETLINK, kind), port: id as u32, answers: VecDeque::new() }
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

    /// Answers a request. Returns false for one that is not simulated.
    pub fn ask(&mut self, host: Host, request: &[u8]) -> bool {
        let Some((head, body)) = request.split_first_chunk::<HEAD_LEN>() else { return false };
        let [kind, flags] = [4, 6].map(|at| u16::from_ne_bytes([head[at], head[at + 1]]));
        let family = body.first().copied().unwrap_or(0);
        let (kind, mut bodies) = match kind {
            _ if flags & libc::NLM_F_DUMP as u16 == 0 => return false,
            libc::RTM_GETLINK => (libc::RTM_NEWLINK, links(host.0)),
            libc::RTM_GETADDR => (libc::RTM_NEWADDR, addresses(host.0)),
            libc::RTM_GETROUTE => (libc::RTM_NEWROUTE, routes(host.0)),
            _ => return false,
        };
        bodies.retain(|body| kind == libc::RTM_NEWLINK || family == 0 || body[0] == family);
        let message = |kind: u16, body: &[u8]| {
            let (len, flags) = ((HEAD_LEN + body.len()) as u32, libc::NLM_F_MULTI as u16);
            [
                &len.to_ne_bytes()[..],
                &kind.to_ne_bytes(),
                &flags.to_ne_bytes(),
                &head[8..12],
                &self.port.to_ne_bytes(),
                body,
            ]
            .concat()
        };
        let listed: Vec<u8> = bodies.iter().flat_map(|body| message(kind, body)).collect();
        let answers = [listed, message(libc::NLMSG_DONE as u16, &[0; 4])];
        self.answers.extend(answers.into_iter().filter(|answer| !answer.is_empty()));
        true
    }

    pub fn receive(&mut self, message: &mut Incoming<'_>) -> Result<Received, Error> {
        let received = message.put_datagram(self.answers.front().ok_or(EAGAIN)?)?;
        self.answers.pop_front_if(|_| !message.has(libc::MSG_PEEK));
        Ok(Received { from: address(0), ..received })
    }
}

/// Returns a fixed part with its attributes.
fn body(fixed: &[&[u8]], attributes: &[(u16, &[u8])]) -> Vec<u8> {
    let mut body = fixed.concat();
    for (kind, value) in attributes {
        body.extend([&(4 + value.len() as u16).to_ne_bytes(), &kind.to_ne_bytes(), *value].concat());
        body.resize(body.len().next_multiple_of(4), 0);
    }
    body
}

fn name(interface: u32) -> Vec<u8> {
    format!("{}\0", INTERFACES[interface as usize - 1]).into_bytes()
}

fn links(host: Ipv4Addr) -> Vec<Vec<u8>> {
    let link = |Interface { index, kind, flags, mtu, mac, .. }| {
        let attributes =
            [(libc::IFLA_IFNAME, &name(index)[..]), (libc::IFLA_MTU, &mtu.to_ne_bytes()), (libc::IFLA_ADDRESS, &mac)];
        body(&[&[0; 2], &kind.to_ne_bytes(), &index.to_ne_bytes(), &flags.to_ne_bytes(), &[0; 4]], &attributes)
    };
    Interface::all(host).map(link).into()
}

fn addresses(host: Ipv4Addr) -> Vec<Vec<u8>> {
    let address = |family: i32, prefix: u8, index: u32, attributes: &[(u16, &[u8])]| {
        let scope = if index == 1 { libc::RT_SCOPE_HOST } else { libc::RT_SCOPE_UNIVERSE };
        body(&[&[family as u8, prefix, libc::IFA_F_PERMANENT as u8, scope], &index.to_ne_bytes()], attributes)
    };
    let (local, own, all) = (Ipv4Addr::LOCALHOST.octets(), host.octets(), BROADCAST.octets());
    let (peer, label) = (libc::IFA_ADDRESS, libc::IFA_LABEL);
    vec![
        address(AF_INET, 8, 1, &[(peer, &local), (libc::IFA_LOCAL, &local), (label, &name(1))]),
        address(
            AF_INET,
            8,
            2,
            &[(peer, &own), (libc::IFA_LOCAL, &own), (libc::IFA_BROADCAST, &all), (label, &name(2))],
        ),
        address(AF_INET6, 128, 1, &[(peer, &Ipv6Addr::LOCALHOST.octets())]),
        address(AF_INET6, 64, 2, &[(peer, &v6_of(host).octets())]),
    ]
}

/// Returns the main table. All hosts share one link, so no route has a gateway, and none is a default route.
fn routes(host: Ipv4Addr) -> Vec<Vec<u8>> {
    let route = |family: i32, prefix: u8, scope: u8, attributes: &[(u16, &[u8])]| {
        let fixed = [family as u8, prefix, 0, 0, libc::RT_TABLE_MAIN, libc::RTPROT_KERNEL, scope, libc::RTN_UNICAST];
        let (table, interface) = (u32::from(libc::RT_TABLE_MAIN).to_ne_bytes(), 2_u32.to_ne_bytes());
        let attributes = [&[(libc::RTA_TABLE, &table[..])], attributes, &[(libc::RTA_OIF, &interface)]].concat();
        body(&[&fixed, &[0; 4]], &attributes)
    };
    let (own, own_v6) = (host.octets(), v6_of(host).to_bits());
    vec![
        route(AF_INET, 8, libc::RT_SCOPE_LINK, &[(libc::RTA_DST, &[own[0], 0, 0, 0]), (libc::RTA_PREFSRC, &own)]),
        route(AF_INET6, 64, libc::RT_SCOPE_UNIVERSE, &[(libc::RTA_DST, &(own_v6 >> 64 << 64).to_be_bytes())]),
    ]
}
