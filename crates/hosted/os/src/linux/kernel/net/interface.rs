//! The two interfaces of a host. Both networks have a prefix of 8 bits.

use std::net::Ipv4Addr;

use crate::packet::BROADCAST;

/// Their names. Their indexes begin at 1.
pub const INTERFACES: [&str; 2] = ["lo", "eth0"];

pub struct Interface {
    pub index: u32,
    /// One of `ARPHRD_…`.
    pub kind: u16,
    pub flags: i32,
    pub mtu: u32,
    pub mac: [u8; 6],
    pub address: Ipv4Addr,
    pub broadcast: Ipv4Addr,
}

impl Interface {
    pub fn all(host: Ipv4Addr) -> [Interface; 2] {
        let (up, [a, b, c, d]) = (libc::IFF_UP | libc::IFF_RUNNING | libc::IFF_LOWER_UP, host.octets());
        [
            Interface {
                index: 1,
                kind: libc::ARPHRD_LOOPBACK,
                flags: up | libc::IFF_LOOPBACK,
                mtu: 65_536,
                mac: [0; 6],
                address: Ipv4Addr::LOCALHOST,
                broadcast: Ipv4Addr::UNSPECIFIED,
            },
            Interface {
                index: 2,
                kind: libc::ARPHRD_ETHER,
                flags: up | libc::IFF_BROADCAST | libc::IFF_MULTICAST,
                mtu: 1_500,
                mac: [2, 0, a, b, c, d],
                address: host,
                broadcast: BROADCAST,
            },
        ]
    }

    pub fn name(&self) -> &'static str {
        INTERFACES[self.index as usize - 1]
    }
}
