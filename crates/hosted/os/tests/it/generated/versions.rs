//! Recognises the calls whose effect differs between versions of Linux since 5.15. The module `generated` lists them.

use std::collections::BTreeSet;
use std::ffi::c_int;
use std::fs;

use super::objects::{self, Kind, Object, WRITES};
use super::signals;

/// The oldest version that is known to agree in all corners.
const VERSION_MIN: [u32; 2] = [7, 3];

pub fn is_recent() -> bool {
    let release = fs::read_to_string("/proc/sys/kernel/osrelease").unwrap_or_default();
    let version: Vec<u32> = release.split(['.', '-']).take(2).filter_map(|part| part.parse().ok()).collect();
    version[..] >= VERSION_MIN[..]
}

/// What a sequence has done so far that a later call would expose.
#[derive(Default)]
pub struct Versions {
    /// The number of TCP and UDP sockets that `bind` has given a port.
    bound: usize,
    has_mapped_wildcard: bool,
    has_mapped_host: bool,
    /// Whether a TCP socket has set `SO_REUSEADDR` or `SO_REUSEPORT` when it already had a port.
    has_late_reuse: bool,
    has_empty_packet: bool,
    /// The TCP and UDP sockets that have `SO_REUSEPORT`.
    sharers: BTreeSet<usize>,
    /// Whether a socket without that option has had a port.
    has_sole_owner: bool,
    /// The TCP sockets that have tried to connect to an IPv4 host.
    ipv4_clients: BTreeSet<usize>,
    /// The Unix sockets that are shut down for sending.
    shut: BTreeSet<usize>,
    /// The POSIX timers that may have sent a signal.
    pub started: BTreeSet<i64>,
}

impl Versions {
    /// Whether a call acts alike in all versions. Its first register holds the descriptor of the object.
    pub fn agree(&self, name: &str, words: &[&str], registers: &[i64], object: Option<Object>) -> bool {
        let kind = object.map(|object| object.kind);
        match name {
            "setsockopt" if registers[4] < 0 => return kind.is_some_and(Kind::is_socket),
            "epoll_wait" if registers[2] <= 0 => return kind.is_some(),
            "timer_settime" | "timer_delete" if self.started.contains(&registers[0]) => {
                return !signals::is_any_pending();
            }
            "close" | "close_range" | "dup2" | "dup3" => return !self.has_empty_packet,
            _ => {}
        }
        let Some(Object { kind, id }) = object else { return true };
        let (descriptor, second) = (registers[0] as c_int, words.get(1).copied().unwrap_or_default());
        let is_faulty = second == "NULL" && registers.get(2) == Some(&1);
        let is_writer = || objects::flags(descriptor) & libc::O_ACCMODE == libc::O_WRONLY;
        let is_split = |record| sizes(second).next() < Some(record) && sizes(second).sum::<usize>() >= record;
        let can_overlook_owner =
            self.has_sole_owner && self.bound > 1 && self.sharers.len() > 1 && self.sharers.contains(&id);
        let differs = match (name, kind) {
            ("write" | "readv", Kind::Pipe) => is_faulty && is_writer(),
            ("writev", Kind::Pipe) => is_faulty && !is_writer(),
            ("writev", Kind::Timer | Kind::Signals) | ("readv" | "writev", Kind::Epoll) => is_faulty,
            ("write" | "writev", Kind::Events) => second.starts_with("data") && sizes(second).any(|size| size > 8),
            ("readv", Kind::Timer) => is_split(8),
            ("readv", Kind::Signals) => is_split(128),
            ("lseek", Kind::Events | Kind::Timer | Kind::Signals | Kind::Epoll) => words[2].starts_with("SEEK_"),
            ("ioctl", Kind::Epoll) => second == "FIONREAD",
            (_, Kind::UnixDatagrams) if WRITES.contains(&name) => {
                let has_destination = words.iter().any(|word| word.starts_with("to:") || word.contains('&'));
                let has_other_error = self.shut.contains(&id) || (name == "write" && is_faulty);
                has_other_error && !has_destination && !objects::has_peer(descriptor)
            }
            ("bind", Kind::Udp) => can_overlook_owner,
            ("bind", Kind::Tcp) => {
                can_overlook_owner
                    || (self.has_late_reuse && self.bound > 0)
                    || (self.has_mapped_wildcard && is_mapped_host(second))
                    || (self.has_mapped_host && is_mapped_wildcard(second))
            }
            ("listen", Kind::Tcp) => self.has_late_reuse && self.bound > 1,
            ("connect", Kind::Tcp) => self.ipv4_clients.contains(&id) && second.contains('[') && !is_mapped(second),
            _ => false,
        };
        !differs
    }

    /// Keeps track of a call that was made.
    pub fn record(&mut self, name: &str, words: &[&str], descriptor: c_int, object: Object, has_succeeded: bool) {
        let Object { kind, id } = object;
        match (name, kind) {
            ("connect", Kind::Tcp) if words[1].contains('.') => drop(self.ipv4_clients.insert(id)),
            _ if !has_succeeded => {}
            ("bind", Kind::Tcp | Kind::Udp) => {
                self.bound += 1;
                self.has_sole_owner |= !self.sharers.contains(&id);
                self.has_mapped_wildcard |= is_mapped_wildcard(words[1]);
                self.has_mapped_host |= is_mapped_host(words[1]);
            }
            ("setsockopt", Kind::Tcp | Kind::Udp) if words[2].starts_with("SO_REUSE") => {
                let has_port = objects::port(descriptor) != Some(0);
                self.has_late_reuse |= has_port && kind == Kind::Tcp;
                match (words[2], words[3].starts_with("ints:0")) {
                    ("SO_REUSEPORT", true) => self.has_sole_owner |= self.sharers.remove(&id) && has_port,
                    ("SO_REUSEPORT", false) => drop(self.sharers.insert(id)),
                    _ => {}
                }
            }
            ("shutdown", Kind::UnixDatagrams) if words[1] != "SHUT_RD" => drop(self.shut.insert(id)),
            (_, Kind::UnixPackets) if WRITES.contains(&name) => {
                self.has_empty_packet |= words[1].split('+').any(|message| sizes(message).sum::<usize>() == 0);
            }
            _ => {}
        }
    }
}

/// The sizes of the buffers in a word such as `bufs:1,100` or `message:5,3&/x`.
fn sizes(word: &str) -> impl Iterator<Item = usize> {
    word.split('&').take(1).flat_map(|list| list.split([':', ','])).filter_map(|size| size.parse().ok())
}

fn is_mapped(address: &str) -> bool {
    address.contains("[::ffff:")
}

fn is_mapped_wildcard(address: &str) -> bool {
    address.contains("[::ffff:0.0.0.0]")
}

fn is_mapped_host(address: &str) -> bool {
    is_mapped(address) && !is_mapped_wildcard(address)
}
