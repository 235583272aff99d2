//! The answers of rtnetlink, as far as a server needs them to find its address: they list interfaces, addresses and routes.

use std::net::{Ipv4Addr, Ipv6Addr};

use libc::{AF_INET, AF_INET6};

use super::address::Host;
use super::interface::{INTERFACES, Interface};
use super::netlink::{Answer, Request, body};
use crate::packet::{BROADCAST, v6_of};

/// Returns none for a request that is not simulated.
pub fn answer(host: Host, request: &Request<'_>) -> Option<Answer> {
    let family = request.body.first().copied().unwrap_or(0);
    let (kind, mut bodies) = match request.kind {
        _ if !request.is_dump() => return None,
        libc::RTM_GETLINK => (libc::RTM_NEWLINK, links(host.0)),
        libc::RTM_GETADDR => (libc::RTM_NEWADDR, addresses(host.0)),
        libc::RTM_GETROUTE => (libc::RTM_NEWROUTE, routes(host.0)),
        _ => return None,
    };
    bodies.retain(|body| kind == libc::RTM_NEWLINK || family == 0 || body[0] == family);
    Some(Ok((kind, bodies)))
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
