//! The options of sockets: their defaults, and the values that Linux accepts.

use std::ffi::c_int;

use Values::{Buffer, Flag, OrDefault, Privileged, Within};
use libc::{IPPROTO_IP, IPPROTO_IPV6, IPPROTO_TCP, IPPROTO_UDP, SOL_SOCKET};
use serde::{Deserialize, Serialize};

use super::base::{MILLISECOND_NS, SECOND_NS};
use super::error::{EDOM, EINVAL, ENOPROTOOPT, EOPNOTSUPP, EPERM, Error};

/// The level and the name of an option.
pub type Name = (c_int, c_int);

/// `rmem_default`, `wmem_default`, and their maxima.
const BUFFER_BYTES: i32 = 212_992;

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
}

/// Defines the options whose value is a number: a constant for each, and a table with the default and the valid values.
macro_rules! numbers {
    ($($(#[$note:meta])* $constant:ident = $level:ident, $name:ident, $default:expr, $values:expr;)*) => {
        $($(#[$note])* pub const $constant: Name = ($level, libc::$name);)*

        fn row(name: Name) -> Option<(i32, Values)> {
            match name {
                $($constant => Some(($default, $values)),)*
                _ => None,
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
    RECEIVE_BUFFER = SOL_SOCKET, SO_RCVBUF, BUFFER_BYTES, Buffer(2_304);
    LOW_WATER = SOL_SOCKET, SO_RCVLOWAT, 1, Within(i32::MIN, i32::MAX);
    TIMESTAMP = SOL_SOCKET, SO_TIMESTAMP, 0, Flag;
    TIMESTAMP_NS = SOL_SOCKET, SO_TIMESTAMPNS, 0, Flag;
    /// No urgent byte ever arrives, because `MSG_OOB` is refused.
    URGENT_INLINE = SOL_SOCKET, SO_OOBINLINE, 0, Flag;
    PASS_CREDENTIALS = SOL_SOCKET, SO_PASSCRED, 0, Flag;
    MARK = SOL_SOCKET, SO_MARK, 0, Privileged;
    SEND_BUFFER_FORCED = SOL_SOCKET, SO_SNDBUFFORCE, 0, Privileged;
    RECEIVE_BUFFER_FORCED = SOL_SOCKET, SO_RCVBUFFORCE, 0, Privileged;

    CORK = IPPROTO_TCP, TCP_CORK, 0, Flag;
    DEFER_ACCEPT_S = IPPROTO_TCP, TCP_DEFER_ACCEPT, 0, Within(i32::MIN, i32::MAX);
    KEEP_IDLE_S = IPPROTO_TCP, TCP_KEEPIDLE, 7_200, Within(1, 32_767);
    KEEP_INTERVAL_S = IPPROTO_TCP, TCP_KEEPINTVL, 75, Within(1, 32_767);
    KEEP_COUNT = IPPROTO_TCP, TCP_KEEPCNT, 9, Within(1, 127);
    SYN_COUNT = IPPROTO_TCP, TCP_SYNCNT, 6, Within(1, 127);
    USER_TIMEOUT_MS = IPPROTO_TCP, TCP_USER_TIMEOUT, 0, Within(0, i32::MAX);
    UNSENT_MAX = IPPROTO_TCP, TCP_NOTSENT_LOWAT, 0, Within(i32::MIN, i32::MAX);

    TOS = IPPROTO_IP, IP_TOS, 0, Within(i32::MIN, i32::MAX);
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
    TRANSPARENT = IPPROTO_IP, IP_TRANSPARENT, 0, Privileged;

    V6_ONLY = IPPROTO_IPV6, IPV6_V6ONLY, 0, Flag;
    V6_CLASS = IPPROTO_IPV6, IPV6_TCLASS, 0, OrDefault(0, 255);
    V6_HOPS = IPPROTO_IPV6, IPV6_UNICAST_HOPS, 64, OrDefault(0, 255);
    V6_MULTICAST_HOPS = IPPROTO_IPV6, IPV6_MULTICAST_HOPS, 1, OrDefault(0, 255);
    V6_MULTICAST_LOOP = IPPROTO_IPV6, IPV6_MULTICAST_LOOP, 1, Within(0, 1);
    V6_MULTICAST_ALL = IPPROTO_IPV6, IPV6_MULTICAST_ALL, 1, Flag;
    V6_MULTICAST_INTERFACE = IPPROTO_IPV6, IPV6_MULTICAST_IF, 0, Within(0, 2);
    V6_MTU_DISCOVERY = IPPROTO_IPV6, IPV6_MTU_DISCOVER, 1, Within(0, 5);
    V6_DONT_FRAGMENT = IPPROTO_IPV6, IPV6_DONTFRAG, 0, Flag;
    V6_PACKET_INFO = IPPROTO_IPV6, IPV6_RECVPKTINFO, 0, Flag;
    V6_RECEIVE_CLASS = IPPROTO_IPV6, IPV6_RECVTCLASS, 0, Flag;
    V6_RECEIVE_HOPS = IPPROTO_IPV6, IPV6_RECVHOPLIMIT, 0, Flag;
    V6_RECEIVE_ERRORS = IPPROTO_IPV6, IPV6_RECVERR, 0, Flag;
    V6_FREE_BIND = IPPROTO_IPV6, IPV6_FREEBIND, 0, Flag;

    // Hints: they change only the timing of packets, which the case decides.
    NO_DELAY = IPPROTO_TCP, TCP_NODELAY, 0, Flag;
    QUICK_ACK = IPPROTO_TCP, TCP_QUICKACK, 1, Flag;
    SEGMENT_MAX = IPPROTO_TCP, TCP_MAXSEG, 536, Within(0, 32_767);
    PRIORITY = SOL_SOCKET, SO_PRIORITY, 0, Within(0, 6);
}

/// The options that programs only probe, and do without.
pub const ABSENT: [(Name, &str); 13] = [
    ((SOL_SOCKET, libc::SO_BUSY_POLL), "SO_BUSY_POLL"),
    ((SOL_SOCKET, libc::SO_INCOMING_CPU), "SO_INCOMING_CPU"),
    ((SOL_SOCKET, 56), "SO_INCOMING_NAPI_ID"),
    ((SOL_SOCKET, libc::SO_RXQ_OVFL), "SO_RXQ_OVFL"),
    ((SOL_SOCKET, libc::SO_TIMESTAMPING), "SO_TIMESTAMPING"),
    ((SOL_SOCKET, libc::SO_TXTIME), "SO_TXTIME"),
    ((SOL_SOCKET, 60), "SO_ZEROCOPY"),
    ((IPPROTO_TCP, libc::TCP_CONGESTION), "TCP_CONGESTION"),
    ((IPPROTO_TCP, libc::TCP_FASTOPEN), "TCP_FASTOPEN"),
    ((IPPROTO_TCP, libc::TCP_FASTOPEN_CONNECT), "TCP_FASTOPEN_CONNECT"),
    ((IPPROTO_TCP, libc::TCP_ULP), "TCP_ULP"),
    ((IPPROTO_UDP, libc::UDP_GRO), "UDP_GRO"),
    ((IPPROTO_UDP, libc::UDP_SEGMENT), "UDP_SEGMENT"),
];

pub const LINGER: Name = (SOL_SOCKET, libc::SO_LINGER);
pub const RECEIVE_TIMEOUT: Name = (SOL_SOCKET, libc::SO_RCVTIMEO);
pub const SEND_TIMEOUT: Name = (SOL_SOCKET, libc::SO_SNDTIMEO);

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
        }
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
            _ => {
                let Some((default, values)) = row(name) else { return Ok(false) };
                let number = self.fit(name, read_number(name, value)?, default, values)?;
                self.put(name, number);
            }
        }
        Ok(true)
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
        match (name, values) {
            (REUSE_PORT, _) if number != 0 && self.domain == libc::AF_UNIX => Err(EOPNOTSUPP),
            (MULTICAST_TTL, _) if is_tcp => Err(EINVAL),
            (V6_MULTICAST_HOPS | V6_MULTICAST_INTERFACE, _) if is_tcp => Err(ENOPROTOOPT),
            // The last two bits signal congestion, and belong to TCP.
            (TOS, _) => Ok(number & if is_tcp { 0xfc } else { 0xff }),
            (LOW_WATER, _) => {
                let buffer = if self.is_set(RECEIVE_BUFFER) { self.number(RECEIVE_BUFFER) } else { 6 << 20 };
                let most = if is_tcp { buffer / 2 } else { i32::MAX };
                Ok(if number < 0 { most } else { number.clamp(1, most) })
            }
            (_, Flag) => Ok((number != 0).into()),
            (_, OrDefault(..)) if number == -1 => Ok(default),
            (_, Within(least, most) | OrDefault(least, most)) if (least..=most).contains(&number) => Ok(number),
            (PRIORITY, _) | (_, Privileged) => Err(EPERM),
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
        (TTL | MULTICAST_TTL | MULTICAST_LOOP | MULTICAST_ALL | FREE_BIND, []) => Err(EINVAL),
        ((IPPROTO_IP, _), []) => Ok(0),
        ((IPPROTO_IP, _), [byte, rest @ ..]) if rest.len() < 3 => Ok((*byte).into()),
        _ => number_at(value, 0),
    }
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
