//! The events on which the health of a server depends.

use std::net::SocketAddr;

use os::message::{Child, Port};

/// Something that a server has done, or that was done to it.
pub enum ServerEvent<'a> {
    Line(&'a str),
    /// The server has opened a port.
    Port(SocketAddr),
    /// These ports are open now.
    OpenPorts(Vec<Port>),
    Child(Child),
    /// A probe has ended.
    Probe(ReadinessResult),
    /// A thread has begun to spin in this place, or none spins any more.
    Spin(Option<String>),
    /// A fault asks the server to stop, or kills one of its processes.
    Signal,
    /// A disk error may be the cause of the exit that follows.
    DiskExcuse,
    /// `ending` is a sentence without its subject.
    Exit {
        code: u8,
        ending: &'a str,
    },
    /// The deadline of its health has come.
    Deadline,
}

/// The end of one try to get ready.
pub enum ReadinessResult {
    Passed,
    /// How it ended, as a sentence without its subject.
    Failed(String),
}
