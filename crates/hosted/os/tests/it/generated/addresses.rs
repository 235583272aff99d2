//! The addresses of sockets, with symbols for all that differs between two runs.
//!
//! | text | address |
//! |---|---|
//! | `127.0.0.1:P`, `[::1]:0` | a host, with one of the ports `P`, `Q` and `R` of the sequence, or with none |
//! | `/x`, `@x` | a path in the folder of the test, or an abstract name |
//! | `unnamed`, `unspec` | only the family `AF_UNIX`, or the family `AF_UNSPEC` |
//! | `…~8` | the same bytes with another length |

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::path::Path;

/// They replace all hosts in a network that other programs share.
pub const OWN_HOSTS: [Ipv4Addr; 2] = [Ipv4Addr::new(127, 77, 0, 1), Ipv4Addr::new(127, 77, 0, 2)];

const PORTS: [&str; 3] = ["P", "Q", "R"];

/// What the real machine offers. The simulated side keeps to it too.
#[derive(Clone, Copy)]
pub struct Network {
    /// Whether the real side has a namespace of its own.
    pub is_private: bool,
    pub has_ipv6: bool,
}

impl Network {
    /// Stands for a sequence without sockets.
    pub const UNUSED: Network = Network { is_private: false, has_ipv6: false };

    pub fn encode(self) -> String {
        format!("{} {}", self.is_private, self.has_ipv6)
    }

    pub fn decode(text: &str) -> Network {
        Network { is_private: text.starts_with("true"), has_ipv6: text.ends_with("true") }
    }
}

/// The meaning of the symbols in one sequence.
pub struct Names {
    pub network: Network,
    folder: String,
    ports: [u16; 3],
    /// The ports that the sockets of the sequence have had.
    pub seen: BTreeSet<u16>,
}

impl Names {
    pub fn new(network: Network, folder: &Path, ports: [u16; 3]) -> Names {
        Names { network, folder: folder.to_str().expect("the path is text").to_owned(), ports, seen: BTreeSet::new() }
    }

    /// The ports for a sequence of a batch, below the ephemeral ones.
    pub fn ports(index: u16) -> [u16; 3] {
        [0, 1, 2].map(|offset| 10_000 + 3 * index + offset)
    }

    pub fn is_chosen(&self, port: u16) -> bool {
        self.ports.contains(&port)
    }

    pub fn path(&self, name: &str) -> String {
        format!("{}{name}", self.folder)
    }

    /// Returns the bytes of an address, or none for a destination that another program could have.
    pub fn encode(&self, text: &str, is_destination: bool) -> Option<Vec<u8>> {
        let (text, len) = text.split_once('~').map_or((text, None), |(text, len)| (text, len.parse().ok()));
        let family = |family: i32| (family as u16).to_ne_bytes();
        let mut bytes = match text {
            "unspec" => vec![0; 28],
            "unnamed" => family(libc::AF_UNIX).to_vec(),
            _ if text.starts_with('/') => [&family(libc::AF_UNIX), self.path(text).as_bytes(), &[0]].concat(),
            _ if text.starts_with('@') => [&family(libc::AF_UNIX), &[0][..], self.path(text).as_bytes()].concat(),
            _ => {
                let (host, port) = self.host_and_port(text, is_destination)?;
                let port = port.to_be_bytes();
                match host {
                    IpAddr::V4(host) => [&family(libc::AF_INET)[..], &port, &host.octets(), &[0; 8]].concat(),
                    IpAddr::V6(host) => [&family(libc::AF_INET6)[..], &port, &[0; 4], &host.octets(), &[0; 4]].concat(),
                }
            }
        };
        bytes.resize(len.unwrap_or(bytes.len()), 0);
        Some(bytes)
    }

    fn host_and_port(&self, text: &str, is_destination: bool) -> Option<(IpAddr, u16)> {
        let (host, port) = text.rsplit_once(':').unwrap_or_else(|| panic!("`{text}` is no address"));
        let host: IpAddr = host.trim_matches(['[', ']']).parse().unwrap_or_else(|_| panic!("`{host}` is no host"));
        let port = PORTS.iter().position(|name| *name == port).map_or(0, |index| self.ports[index]);
        let is_local = host.to_canonical().is_loopback() || host.to_canonical().is_unspecified();
        assert!(is_local || !is_destination, "a sequence must not send to {host}");
        match (self.network.is_private, port) {
            (true, _) => Some((host, port)),
            (false, 0) => (!is_destination).then_some((host, port)),
            (false, _) => {
                let own = OWN_HOSTS[usize::from(host.to_canonical() == Ipv4Addr::new(127, 0, 0, 2))];
                Some((if host.is_ipv4() { own.into() } else { own.to_ipv6_mapped().into() }, port))
            }
        }
    }

    /// Describes the address that a call has returned, with the length that the call has stated.
    pub fn decode(&self, space: &[u8], len: usize) -> String {
        let Some(bytes @ [low, high, rest @ ..]) = space.get(..len) else { return format!("address~{len}") };
        let port = || match u16::from_be_bytes([rest[0], rest[1]]) {
            0 => "0",
            port => match self.ports.iter().position(|own| *own == port) {
                Some(index) => PORTS[index],
                None if self.seen.contains(&port) => "ephemeral",
                None => "unknown",
            },
        };
        match (i32::from(u16::from_ne_bytes([*low, *high])), len) {
            (libc::AF_INET, 16) => format!("{}:{}", Ipv4Addr::from_octets(bytes[4..8].try_into().unwrap()), port()),
            (libc::AF_INET6, 28) => format!("[{}]:{}", Ipv6Addr::from_octets(bytes[8..24].try_into().unwrap()), port()),
            (libc::AF_UNIX, 2) => "unnamed".into(),
            (libc::AF_UNIX, 8) if rest[0] == 0 && rest[1..].iter().all(u8::is_ascii_hexdigit) => "automatic".into(),
            (libc::AF_UNIX, _) => String::from_utf8_lossy(rest).replace(&self.folder, "").escape_debug().to_string(),
            _ => format!("{bytes:?}"),
        }
    }
}
