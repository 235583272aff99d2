//! What the DNS server of a container knows.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use serde::{Deserialize, Serialize};

use crate::packet::v6_of;

/// The address of that server, as in Docker.
pub const SERVER: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::new(127, 0, 0, 11)), 53);

/// The server that a node without a zone asks. Nobody listens there.
pub const DEFAULT_SERVER: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 53);

/// The names that one container can resolve.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Zone {
    /// By names in lower case, without a final dot.
    pub addresses: BTreeMap<String, Vec<IpAddr>>,
    /// The answers to reverse lookups.
    pub names: BTreeMap<IpAddr, String>,
    /// The text of `/etc/resolv.conf`.
    pub resolver_file: String,
    /// The containers that do not run. Docker has no record of them.
    pub absent: Vec<Ipv4Addr>,
}

impl Zone {
    /// Whether the container with this address runs.
    pub fn is_present(&self, address: IpAddr) -> bool {
        !self.absent.iter().any(|absent| address == *absent || address == v6_of(*absent))
    }
}
