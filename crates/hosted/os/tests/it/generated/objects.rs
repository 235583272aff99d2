//! What the descriptors of a sequence refer to, and their state in the kernel.

use std::ffi::c_int;
use std::fs;
use std::path::PathBuf;

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    Tcp,
    Udp,
    UnixDatagrams,
    UnixPackets,
    UnixStream,
    Pipe,
    Events,
    Timer,
    Signals,
    Epoll,
    Memory,
    Process,
}

impl Kind {
    /// The kind that a call creates, unless it takes it from another descriptor.
    pub fn created(name: &str, words: &[&str]) -> Option<Kind> {
        Some(match name {
            "socket" | "socketpair" => match (words[0], words[1].contains("SOCK_DGRAM")) {
                ("AF_UNIX", true) => Kind::UnixDatagrams,
                ("AF_UNIX", false) if words[1].contains("SOCK_SEQPACKET") => Kind::UnixPackets,
                ("AF_UNIX", false) => Kind::UnixStream,
                (_, true) => Kind::Udp,
                (_, false) => Kind::Tcp,
            },
            "pipe" | "pipe2" => Kind::Pipe,
            "eventfd" | "eventfd2" => Kind::Events,
            "timerfd_create" => Kind::Timer,
            "signalfd4" => Kind::Signals,
            "epoll_create" | "epoll_create1" => Kind::Epoll,
            "memfd_create" => Kind::Memory,
            "pidfd_open" => Kind::Process,
            _ => return None,
        })
    }

    pub fn is_socket(self) -> bool {
        matches!(self, Kind::Tcp | Kind::Udp | Kind::UnixDatagrams | Kind::UnixPackets | Kind::UnixStream)
    }
}

/// What a descriptor refers to.
#[derive(Clone, Copy)]
pub struct Object {
    pub kind: Kind,
    /// The number of the call that has created it.
    pub id: usize,
}

pub const WRITES: [&str; 5] = ["write", "writev", "sendto", "sendmsg", "sendmmsg"];

/// The access mode and the flags of an open descriptor.
pub fn flags(descriptor: c_int) -> c_int {
    // SAFETY: the arguments are numbers.
    unsafe { libc::fcntl(descriptor, libc::F_GETFL) }.max(0)
}

/// The same for all descriptors of an object, such as `socket:[123]`.
pub fn name(descriptor: c_int) -> PathBuf {
    fs::read_link(format!("/proc/self/fd/{descriptor}")).unwrap_or_default()
}

pub fn has_peer(socket: c_int) -> bool {
    let (mut address, mut len) = ([0_u32; 32], 128);
    // SAFETY: the address lives during the call, and has this length.
    unsafe { libc::getpeername(socket, address.as_mut_ptr().cast(), &mut len) == 0 }
}

/// The local port of a TCP or UDP socket.
pub fn port(socket: c_int) -> Option<u16> {
    let (mut address, mut len) = ([0_u32; 7], 28);
    // SAFETY: the address lives during the call, and has this length.
    let result = unsafe { libc::getsockname(socket, address.as_mut_ptr().cast(), &mut len) };
    (result == 0).then_some(u16::from_be((address[0] >> 16) as u16))
}

/// Whether a TCP socket neither listens nor has a connection.
pub fn is_closed(socket: c_int) -> bool {
    let (mut state, mut len) = (0_u8, 1);
    // SAFETY: the state lives during the call, and has this length.
    unsafe { libc::getsockopt(socket, libc::IPPROTO_TCP, libc::TCP_INFO, (&raw mut state).cast(), &mut len) };
    state == 7
}
