//! The options of sockets: their defaults, and the values that Linux accepts.

use std::ffi::c_int;

use Values::{Buffer, Fixed, Flag, OffOr, OrDefault, Privileged, Within};
use libc::{IPPROTO_IP, IPPROTO_IPV6, IPPROTO_TCP, IPPROTO_UDP, SOL_SOCKET};
use serde::{Deserialize, Serialize};

use super::base::{MILLISECOND_NS, SECOND_NS};
use super::error::{EACCES, EDOM, EINVAL, ENODEV, ENOENT, ENOPROTOOPT, EOPNOTSUPP, EPERM, Error};
use super::unsupported::Limit;

/// The level and the name of an option.
pub type Name = (c_int, c_int);

/// `rmem_default`, `wmem_default`, and their maxima.
const BUFFER_BYTES: i32 = 212_992;

/// `SOCK_MIN_RCVBUF`.
const RECEIVE_BUFFER_MIN: i32 = 2_304;

/// The algorithms of `TCP_CONGESTION`, the default first. The choice is a hint.
const ALGORITHMS: [&[u8]; 2] = [b"cubic", b"reno"];
const ALGORITHM_LEN: usize = 16;

/// The values of an option.
#[derive(Clone, Copy)]
enum Values {
    Flag,
    Within(i32, i32),
    /// As `Within`, and -1 means the default.
    OrDefault(i32, i32),
    /// A size that Linux doubles, with the least result.
    Buffer(i32),
    /// Only a privileged process may set it.
    Privileged,
    /// Only a privileged process may turn it on. Another one gets this error.
    OffOr(Error),
    /// The model lacks its effect, so it refuses each value but the default.
    Fixed,
}

const ANY: Values = Within(i32::MIN, i32::MAX);

/// Defines the options whose value is a number: a constant for each, and a table with the default and the valid values.
macro_rules! numbers {
    ($($(#[$note:meta])* $constant:ident = $level:ident, $name:ident, $default:expr, $values:expr;)*) => {
        $($(#[$note])* pub const $constant: Name = ($level, libc::$name);)*

        fn row(name: Name) -> Option<(i32, Values)> {
            match name {
                $($constant => Some(($default, $values)),)*
                _ => inert_row(name),
            }
        }
    };
}

numbers! {
    REUSE_ADDRESS = SOL_SOCKET, SO_REUSEADDR, 0, Flag;
    REUSE_PORT = SOL_SOCKET, SO_REUSEPORT, 0, Flag;
    BROADCAST = SOL_SOCKET, SO_BROADCAST, 0, Flag;
    KEEP_ALIVE = SOL_SOCKET, SO_KEEPALIVE, 0, Flag;
    SEND_BUFFER = SOL_SOCKET, SO_SNDBUF, BUFFER_BYTES, Buffer(4_608);
    RECEIVE_BUFFER = SOL_SOCKET, SO_RCVBUF, BUFFER_BYTES, Buffer(RECEIVE_BUFFER_MIN);
    LOW_WATER = SOL_SOCKET, SO_RCVLOWAT, 1, ANY;
    TIMESTAMP = SOL_SOCKET, SO_TIMESTAMP, 0, Flag;
    TIMESTAMP_NS = SOL_SOCKET, SO_TIMESTAMPNS, 0, Flag;
    PASS_CREDENTIALS = SOL_SOCKET, SO_PASSCRED, 0, Flag;
    SEND_BUFFER_FORCED = SOL_SOCKET, SO_SNDBUFFORCE, 0, Privileged;
    RECEIVE_BUFFER_FORCED = SOL_SOCKET, SO_RCVBUFFORCE, 0, Privileged;

    CORK = IPPROTO_TCP, TCP_CORK, 0, Flag;
    DEFER_ACCEPT_S = IPPROTO_TCP, TCP_DEFER_ACCEPT, 0, ANY;
    /// The time for which a closed socket waits for the peer's FIN. With -1, it resets the connection instead.
    FIN_WAIT_S = IPPROTO_TCP, TCP_LINGER2, 60, ANY;
    KEEP_IDLE_S = IPPROTO_TCP, TCP_KEEPIDLE, 7_200, Within(1, 32_767);
    KEEP_INTERVAL_S = IPPROTO_TCP, TCP_KEEPINTVL, 75, Within(1, 32_767);
    KEEP_COUNT = IPPROTO_TCP, TCP_KEEPCNT, 9, Within(1, 127);
    SYN_COUNT = IPPROTO_TCP, TCP_SYNCNT, 6, Within(1, 127);
    USER_TIMEOUT_MS = IPPROTO_TCP, TCP_USER_TIMEOUT, 0, Within(0, i32::MAX);
    UNSENT_MAX = IPPROTO_TCP, TCP_NOTSENT_LOWAT, 0, ANY;

    TOS = IPPROTO_IP, IP_TOS, 0, ANY;
    TTL = IPPROTO_IP, IP_TTL, 64, OrDefault(1, 255);
    MULTICAST_TTL = IPPROTO_IP, IP_MULTICAST_TTL, 1, OrDefault(0, 255);
    MULTICAST_LOOP = IPPROTO_IP, IP_MULTICAST_LOOP, 1, Flag;
    MULTICAST_ALL = IPPROTO_IP, IP_MULTICAST_ALL, 1, Within(0, 1);
    MTU_DISCOVERY = IPPROTO_IP, IP_MTU_DISCOVER, 1, Within(0, 5);
    PACKET_INFO = IPPROTO_IP, IP_PKTINFO, 0, Flag;
    RECEIVE_TOS = IPPROTO_IP, IP_RECVTOS, 0, Flag;
    RECEIVE_TTL = IPPROTO_IP, IP_RECVTTL, 0, Flag;
    RECEIVE_ERRORS = IPPROTO_IP, IP_RECVERR, 0, Flag;
    FREE_BIND = IPPROTO_IP, IP_FREEBIND, 0, Flag;
    BIND_NO_PORT = IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, 0, Flag;
    TRANSPARENT = IPPROTO_IP, IP_TRANSPARENT, 0, OffOr(EPERM);

    V6_ONLY = IPPROTO_IPV6, IPV6_V6ONLY, 0, Flag;
    V6_CLASS = IPPROTO_IPV6, IPV6_TCLASS, 0, OrDefault(0, 255);
    V6_HOPS = IPPROTO_IPV6, IPV6_UNICAST_HOPS, 64, OrDefault(0, 255);
    V6_MULTICAST_HOPS = IPPROTO_IPV6, IPV6_MULTICAST_HOPS, 1, OrDefault(0, 255);
    V6_MULTICAST_LOOP = IPPROTO_IPV6, IPV6_MULTICAST_LOOP, 1, Within(0, 1);
    V6_MULTICAST_ALL = IPPROTO_IPV6, IPV6_MULTICAST_ALL, 1, Flag;
    V6_MULTICAST_INTERFACE = IPPROTO_IPV6, IPV6_MULTICAST_IF, 0, Within(0, 2);
    /// A read returns the MTU of the path instead.
    V6_MTU = IPPROTO_IPV6, IPV6_MTU, 0, Within(1_280, i32::MAX);
    V6_MTU_DISCOVERY = IPPROTO_IPV6, IPV6_MTU_DISCOVER, 1, Within(0, 5);
    V6_DONT_FRAGMENT = IPPROTO_IPV6, IPV6_DONTFRAG, 0, Flag;
    V6_PACKET_INFO = IPPROTO_IPV6, IPV6_RECVPKTINFO, 0, Flag;
    V6_RECEIVE_CLASS = IPPROTO_IPV6, IPV6_RECVTCLASS, 0, Flag;
    V6_RECEIVE_HOPS = IPPROTO_IPV6, IPV6_RECVHOPLIMIT, 0, Flag;
    V6_RECEIVE_ERRORS = IPPROTO_IPV6, IPV6_RECVERR, 0, Flag;
    V6_FREE_BIND = IPPROTO_IPV6, IPV6_FREEBIND, 0, Flag;

    // Hints that other options or the connection affect.
    SEGMENT_MAX = IPPROTO_TCP, TCP_MAXSEG, 0, Within(88, 32_767);
    /// It bounds the bytes in flight, but not those that wait for the reader.
    WINDOW_MAX = IPPROTO_TCP, TCP_WINDOW_CLAMP, 0, ANY;
    PRIORITY = SOL_SOCKET, SO_PRIORITY, 0, Within(0, 6);
}

/// Returns the default and the values of an option that the model only stores.
fn inert_row(name: Name) -> Option<(i32, Values)> {
    Some(match name {
        // Hints: they change only the timing of packets, which the case decides.
        (IPPROTO_TCP, libc::TCP_NODELAY) => (0, Flag),
        (IPPROTO_TCP, libc::TCP_QUICKACK) | (IPPROTO_IPV6, libc::IPV6_AUTOFLOWLABEL) => (1, Flag),
        (IPPROTO_TCP, libc::TCP_THIN_LINEAR_TIMEOUTS | libc::TCP_THIN_DUPACK) => (0, Within(0, 1)),
        // The network has no routers, and no packet has an urgent byte, options, further headers or a security label.
        (SOL_SOCKET, libc::SO_DONTROUTE | libc::SO_OOBINLINE | libc::SO_BSDCOMPAT)
        | (IPPROTO_IP, libc::IP_RECVOPTS | libc::IP_RETOPTS | libc::IP_PASSSEC)
        | (IPPROTO_IPV6, libc::IPV6_RECVDSTOPTS | libc::IPV6_RECVHOPOPTS | libc::IPV6_RECVRTHDR) => (0, Flag),
        (SOL_SOCKET, libc::SO_MARK) => (0, Privileged),
        (SOL_SOCKET, libc::SO_DEBUG) => (0, OffOr(EACCES)),
        (IPPROTO_IPV6, libc::IPV6_TRANSPARENT) => (0, OffOr(EPERM)),
        (
            SOL_SOCKET,
            libc::SO_BINDTOIFINDEX
            | libc::SO_NO_CHECK
            | libc::SO_PASSPIDFD
            | libc::SO_PASSSEC
            | libc::SO_SELECT_ERR_QUEUE,
        )
        | (IPPROTO_TCP, libc::TCP_INQ | libc::TCP_SAVE_SYN)
        | (IPPROTO_UDP, libc::UDP_CORK | libc::UDP_NO_CHECK6_RX | libc::UDP_NO_CHECK6_TX)
        | (IPPROTO_IP, libc::IP_CHECKSUM | libc::IP_MINTTL | libc::IP_RECVORIGDSTADDR | libc::IP_UNICAST_IF)
        | (
            IPPROTO_IPV6,
            libc::IPV6_FLOWINFO | libc::IPV6_FLOWINFO_SEND | libc::IPV6_MINHOPCOUNT | libc::IPV6_RECVORIGDSTADDR,
        )
        | (IPPROTO_IPV6, libc::IPV6_RECVPATHMTU | libc::IPV6_UNICAST_IF) => (0, Fixed),
        _ => return None,
    })
}

/// The options that programs only probe, and do without.
pub const ABSENT: [(Name, &str); 12] = [
    ((SOL_SOCKET, libc::SO_BUSY_POLL), "SO_BUSY_POLL"),
    ((SOL_SOCKET, libc::SO_INCOMING_CPU), "SO_INCOMING_CPU"),
    ((SOL_SOCKET, 56), "SO_INCOMING_NAPI_ID"),
    ((SOL_SOCKET, libc::SO_RXQ_OVFL), "SO_RXQ_OVFL"),
    ((SOL_SOCKET, libc::SO_TIMESTAMPING), "SO_TIMESTAMPING"),
    ((SOL_SOCKET, libc::SO_TXTIME), "SO_TXTIME"),
    ((SOL_SOCKET, 60), "SO_ZEROCOPY"),
    ((IPPROTO_TCP, libc::TCP_FASTOPEN), "TCP_FASTOPEN"),
    ((IPPROTO_TCP, libc::TCP_FASTOPEN_CONNECT), "TCP_FASTOPEN_CONNECT"),
    ((IPPROTO_TCP, libc::TCP_ULP), "TCP_ULP"),
    ((IPPROTO_UDP, libc::UDP_GRO), "UDP_GRO"),
    ((IPPROTO_UDP, libc::UDP_SEGMENT), "UDP_SEGMENT"),
];

pub const LINGER: Name = (SOL_SOCKET, libc::SO_LINGER);
pub const RECEIVE_TIMEOUT: Name = (SOL_SOCKET, libc::SO_RCVTIMEO);
pub const SEND_TIMEOUT: Name = (SOL_SOCKET, libc::SO_SNDTIMEO);
pub const CONGESTION: Name = (IPPROTO_TCP, libc::TCP_CONGESTION);
/// Both stay empty, like a [fixed](Values::Fixed) number.
pub const DEVICE: Name = (SOL_SOCKET, libc::SO_BINDTODEVICE);
const HEADER_OPTIONS: Name = (IPPROTO_IP, libc::IP_OPTIONS);

/// The options of one socket.
#[derive(Clone, Serialize, Deserialize)]
pub struct Options {
    pub domain: c_int,
    pub kind: c_int,
    /// The numbers that the program has set.
    numbers: Vec<(Name, i32)>,
    /// The default size of the send buffer. TCP raises it once it knows the path.
    pub send_buffer: i32,
    lingers: bool,
    linger_s: i32,
    pub receive_timeout_ns: Option<u64>,
    pub send_timeout_ns: Option<u64>,
    /// An index into [`ALGORITHMS`].
    algorithm: usize,
}

impl Options {
    pub fn new(domain: c_int, kind: c_int) -> Options {
        let is_tcp = domain != libc::AF_UNIX && kind == libc::SOCK_STREAM;
        Options {
            domain,
            kind,
            numbers: Vec::new(),
            send_buffer: if is_tcp { 16_384 } else { BUFFER_BYTES },
            lingers: false,
            linger_s: 0,
            receive_timeout_ns: None,
            send_timeout_ns: None,
            algorithm: 0,
        }
    }

    /// Forgets the options of a listener that its connections do not inherit.
    pub fn leave_listener(&mut self) {
        self.numbers.retain(|(name, _)| ![DEFER_ACCEPT_S, PRIORITY].contains(name));
    }

    pub fn protocol(&self) -> c_int {
        match (self.domain, self.kind) {
            (libc::AF_UNIX | libc::AF_NETLINK, _) => 0,
            (_, libc::SOCK_STREAM) => IPPROTO_TCP,
            _ => IPPROTO_UDP,
        }
    }

    pub fn is_set(&self, name: Name) -> bool {
        self.numbers.iter().any(|(known, _)| *known == name)
    }

    pub fn number(&self, name: Name) -> i32 {
        match self.numbers.iter().find(|(known, _)| *known == name) {
            Some((_, value)) => *value,
            None if name == SEND_BUFFER => self.send_buffer,
            None if name == RECEIVE_BUFFER && self.protocol() == IPPROTO_TCP => 131_072,
            None if name == MULTICAST_ALL && self.domain == libc::AF_INET6 => 0,
            None => row(name).expect("each constant has a row").0,
        }
    }

    pub fn is_on(&self, name: Name) -> bool {
        self.number(name) != 0
    }

    pub fn put(&mut self, name: Name, value: i32) {
        self.numbers.retain(|(known, _)| *known != name);
        self.numbers.push((name, value));
    }

    /// The time for which `close` waits until the peer has all bytes.
    pub fn linger_ns(&self) -> Option<u64> {
        self.lingers.then(|| u64::from(self.linger_s as u32) * SECOND_NS)
    }

    /// Whether this socket has options of a level.
    pub fn has_level(&self, level: c_int) -> bool {
        match level {
            SOL_SOCKET => true,
            IPPROTO_IP => self.protocol() != 0,
            IPPROTO_IPV6 => self.domain == libc::AF_INET6,
            _ => level == self.protocol(),
        }
    }

    /// Returns the value of an option, or none if it is not stored here.
    pub fn get(&self, name: Name) -> Option<Vec<u8>> {
        let time = |ns: Option<u64>| {
            let ns = ns.unwrap_or(0);
            [ns / SECOND_NS, ns % SECOND_NS / 1_000].map(u64::to_ne_bytes).concat()
        };
        let number = match name {
            LINGER => return Some([self.lingers.into(), self.linger_s].map(i32::to_ne_bytes).concat()),
            RECEIVE_TIMEOUT => return Some(time(self.receive_timeout_ns)),
            SEND_TIMEOUT => return Some(time(self.send_timeout_ns)),
            CONGESTION => {
                let mut name = ALGORITHMS[self.algorithm].to_vec();
                name.resize(ALGORITHM_LEN, 0);
                return Some(name);
            }
            DEVICE | HEADER_OPTIONS => return Some(Vec::new()),
            (SOL_SOCKET, libc::SO_DOMAIN) => self.domain,
            (SOL_SOCKET, libc::SO_TYPE) => self.kind,
            (SOL_SOCKET, libc::SO_PROTOCOL) => self.protocol(),
            (SOL_SOCKET, libc::SO_SNDLOWAT) => 1,
            _ => row(name).map(|_| self.number(name))?,
        };
        Some(number.to_ne_bytes().into())
    }

    /// Sets an option. Returns false if it is not stored here.
    pub fn set(&mut self, name: Name, value: &[u8]) -> Result<bool, Error> {
        match name {
            LINGER => {
                self.lingers = number_at(value, 4).and(number_at(value, 0))? != 0;
                if self.lingers {
                    self.linger_s = number_at(value, 4)?;
                }
            }
            RECEIVE_TIMEOUT => self.receive_timeout_ns = timeout_ns(value)?,
            SEND_TIMEOUT => self.send_timeout_ns = timeout_ns(value)?,
            CONGESTION if value.is_empty() => return Err(EINVAL),
            CONGESTION => self.algorithm = ALGORITHMS.iter().position(|name| *name == text(value)).ok_or(ENOENT)?,
            DEVICE => return Ok(text(value).is_empty()),
            HEADER_OPTIONS => return Ok(value.is_empty()),
            V6_MULTICAST_HOPS | V6_MULTICAST_INTERFACE if self.protocol() == IPPROTO_TCP => return Err(ENOPROTOOPT),
            _ => {
                let Some((default, values)) = row(name) else { return Ok(false) };
                let number = self.fit(name, read_number(name, value)?, default, values)?;
                if let Some((other, number)) = self.side_effect(name, number) {
                    self.put(other, number);
                }
                self.put(name, number);
            }
        }
        Ok(true)
    }

    /// Returns another option that changes with this one, and its new value.
    fn side_effect(&self, name: Name, number: i32) -> Option<(Name, i32)> {
        Some(match name {
            TIMESTAMP => (TIMESTAMP_NS, 0),
            TIMESTAMP_NS => (TIMESTAMP, 0),
            FREE_BIND => (V6_FREE_BIND, number),
            V6_FREE_BIND => (FREE_BIND, number),
            // `ip_tos2prio` in Linux.
            TOS if number != self.number(TOS) => (PRIORITY, [0, 2, 6, 4][(number as usize >> 3) & 3]),
            _ => return None,
        })
    }

    /// Sets the size of a buffer beyond the usual limit. Returns false for any other option.
    pub fn force(&mut self, name: Name, value: &[u8]) -> Result<bool, Error> {
        let buffer = match name {
            SEND_BUFFER_FORCED => SEND_BUFFER,
            RECEIVE_BUFFER_FORCED => RECEIVE_BUFFER,
            _ => return Ok(false),
        };
        let Some((_, Buffer(least))) = row(buffer) else { unreachable!("both are buffers") };
        self.put(buffer, (number_at(value, 0)?.clamp(0, i32::MAX / 2) * 2).max(least));
        Ok(true)
    }

    /// Returns the number that Linux stores for the one that a program gives.
    fn fit(&self, name: Name, number: i32, default: i32, values: Values) -> Result<i32, Error> {
        let is_tcp = self.protocol() == IPPROTO_TCP;
        // The last two bits signal congestion, and belong to TCP.
        let class = number & if is_tcp { 0xfc } else { 0xff };
        match (name, values) {
            (REUSE_PORT, _) if number != 0 && self.domain == libc::AF_UNIX => Err(EOPNOTSUPP),
            (MULTICAST_TTL, _) if is_tcp => Err(EINVAL),
            (TIMESTAMP | TIMESTAMP_NS, _) if number != 0 && self.protocol() != IPPROTO_UDP => {
                Err(Limit::SocketOption.into())
            }
            // Linux has kept only the names of these.
            ((SOL_SOCKET, libc::SO_BSDCOMPAT), _) => Ok(0),
            ((IPPROTO_TCP, libc::TCP_THIN_DUPACK), _) if number == 1 => Ok(0),
            (TOS, _) => Ok(class),
            (V6_CLASS, _) if (0..=255).contains(&number) => Ok(class),
            (DEFER_ACCEPT_S, _) => Ok(deferral_s(number)),
            (FIN_WAIT_S, _) => Ok(if number == 0 { default } else { number.clamp(-1, 120) }),
            (WINDOW_MAX, _) if number != 0 => Ok(number.max(RECEIVE_BUFFER_MIN / 2)),
            (LOW_WATER, _) => {
                let buffer = if self.is_set(RECEIVE_BUFFER) { self.number(RECEIVE_BUFFER) } else { 6 << 20 };
                let most = if is_tcp { buffer / 2 } else { i32::MAX };
                Ok(if number < 0 { most } else { number.clamp(1, most) })
            }
            (_, Within(..) | OffOr(_) | Fixed) if number == default => Ok(number),
            (_, OffOr(error)) => Err(error),
            (_, Fixed) => Err(Limit::SocketOption.into()),
            (_, Flag) => Ok((number != 0).into()),
            (_, OrDefault(..)) if number == -1 => Ok(default),
            (_, Within(least, most) | OrDefault(least, most)) if (least..=most).contains(&number) => Ok(number),
            (PRIORITY, _) | (_, Privileged) => Err(EPERM),
            (V6_MULTICAST_INTERFACE, _) => Err(ENODEV),
            (_, Within(..) | OrDefault(..)) => Err(EINVAL),
            (_, Buffer(least)) => Ok(((number as u32).min(BUFFER_BYTES as u32) as i32 * 2).max(least)),
        }
    }
}

/// Reads the `int` at a position.
pub fn number_at(value: &[u8], at: usize) -> Result<i32, Error> {
    value.get(at..).and_then(<[u8]>::first_chunk).map(|bytes| i32::from_ne_bytes(*bytes)).ok_or(EINVAL)
}

/// The options of IPv4 may also be one byte long, and most may be empty.
fn read_number(name: Name, value: &[u8]) -> Result<i32, Error> {
    match (name, value) {
        (TTL | MULTICAST_TTL | MULTICAST_LOOP | MULTICAST_ALL | FREE_BIND | TRANSPARENT, []) => Err(EINVAL),
        (V6_DONT_FRAGMENT | (IPPROTO_IPV6, libc::IPV6_AUTOFLOWLABEL), _) => Ok(number_at(value, 0).unwrap_or(0)),
        ((IPPROTO_IP, _), []) => Ok(0),
        ((IPPROTO_IP, _), [byte, rest @ ..]) if rest.len() < 3 => Ok((*byte).into()),
        _ => number_at(value, 0),
    }
}

/// Reads a name, which may lack its zero.
fn text(value: &[u8]) -> &[u8] {
    value.split(|byte| *byte == 0).next().unwrap_or_default()
}

/// Linux counts `TCP_DEFER_ACCEPT` in repetitions of the SYN-ACK, so it rounds the time up to one of the first 255.
fn deferral_s(wanted_s: i32) -> i32 {
    let pauses = std::iter::successors(Some(1), |pause_s| Some((pause_s * 2).min(120))).take(255);
    pauses.fold(0, |sum_s, pause_s| if sum_s < wanted_s { sum_s + pause_s } else { sum_s })
}

/// Reads a `timeval`. Linux counts it in ticks, and takes 0 and huge times as no limit.
fn timeout_ns(value: &[u8]) -> Result<Option<u64>, Error> {
    let ([seconds, micros, ..], _) = value.as_chunks() else { return Err(EINVAL) };
    let (seconds, micros) = (i64::from_ne_bytes(*seconds), i64::from_ne_bytes(*micros));
    if !(0..1_000_000).contains(&micros) {
        return Err(EDOM);
    }
    let Ok(seconds) = u64::try_from(seconds) else { return Ok(Some(0)) };
    let rest_ns = (micros as u64 * 1_000).next_multiple_of(MILLISECOND_NS);
    Ok(seconds.checked_mul(SECOND_NS).and_then(|ns| ns.checked_add(rest_ns)).filter(|ns| *ns > 0))
}
