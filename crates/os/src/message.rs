//! The messages between the engine's process and the process of a node.
//!
//! The engine sends a [`Boot`], and then one [`Step`] after the other. The node answers each of them with a [`Pause`] once all
//! its threads wait.

use std::net::{Ipv4Addr, SocketAddrV4};

use serde::{Deserialize, Serialize};

/// The bytes that a stream's sender may be ahead of its reader.
pub const WINDOW: u32 = 64 * 1024;

/// The start of a node.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Boot {
    /// The seed of all random numbers of the process.
    pub seed: u64,
    /// The first time.
    pub time: Time,
    /// The name and the address of each host, with that of the node itself first.
    pub hosts: Vec<(String, Ipv4Addr)>,
    /// The files on the disk. The name of a directory ends with a slash.
    pub files: Vec<File>,
    /// Bytes for the program.
    #[serde(with = "serde_bytes")]
    pub argument: Vec<u8>,
}

/// A file on the disk.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct File {
    /// Its number in [`DiskOutput`], from 1 on.
    pub number: u64,
    /// The absolute path.
    pub name: String,
    /// The content.
    #[serde(with = "serde_bytes")]
    pub bytes: Vec<u8>,
}

/// The clocks of a node.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Time {
    /// The time since the boot.
    pub monotonic_ns: u64,
    /// The time since 1970.
    pub wall_ns: u64,
}

/// Lets a node continue.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Step {
    /// The current time.
    pub time: Time,
    /// The events since the last step, in order.
    pub inputs: Vec<Input>,
}

/// An event for a node.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Input {
    /// A datagram arrives at a port.
    Datagram {
        /// Its sender.
        from: SocketAddrV4,
        /// The port of its receiver.
        to: u16,
        /// Its content.
        #[serde(with = "serde_bytes")]
        bytes: Vec<u8>,
    },
    /// An event of a stream.
    Stream {
        /// The number of the stream.
        stream: u64,
        /// The event.
        event: StreamInput,
    },
    /// A sync has ended.
    Synced {
        /// The number from [`DiskOutput::Sync`].
        ticket: u64,
        /// The error, if the sync failed.
        error: Option<DiskError>,
    },
}

/// An event of a stream.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum StreamInput {
    /// A new stream for the listener of this port.
    Accepted {
        /// The port of the listener.
        port: u16,
        /// The other end.
        peer: SocketAddrV4,
    },
    /// The other side has accepted the stream.
    Connected,
    /// Bytes arrive.
    Bytes(#[serde(with = "serde_bytes")] Vec<u8>),
    /// No more bytes will arrive.
    Finished,
    /// The reader has consumed this many bytes.
    Credit(u32),
    /// The other side refuses or resets the stream.
    Reset,
}

/// An error of a disk.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum DiskError {
    /// The device reported an error.
    Io,
    /// The disk is full.
    NoSpace,
}

/// The node waits.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Pause {
    /// The time at which a thread stops waiting, on the clock of the node.
    pub deadline_ns: Option<u64>,
    /// The actions since the last pause, in order.
    pub outputs: Vec<Output>,
    /// The name and the length of the file that the program read last, if the outputs end the program.
    pub last_read: Option<(String, u64)>,
}

/// An action of a node.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Output {
    /// Sends a datagram.
    Datagram {
        /// The port of its sender.
        from: u16,
        /// Its receiver.
        to: SocketAddrV4,
        /// Its content.
        #[serde(with = "serde_bytes")]
        bytes: Vec<u8>,
    },
    /// Accepts streams at an address.
    Listen {
        /// The address. Only the node itself can reach 127.0.0.1.
        address: SocketAddrV4,
    },
    /// Accepts no more streams at a port.
    Unlisten {
        /// The port.
        port: u16,
    },
    /// An action on a stream.
    Stream {
        /// The number of the stream.
        stream: u64,
        /// The action.
        action: StreamOutput,
    },
    /// An action on the disk.
    Disk(DiskOutput),
    /// The program printed this text.
    Print(#[serde(with = "serde_bytes")] Vec<u8>),
    /// Bytes of the program for the host.
    Tell(#[serde(with = "serde_bytes")] Vec<u8>),
    /// The program panicked. It answers the next step with its [`Backtrace`](Self::Backtrace), if it has one.
    Panicked(Panic),
    /// The program ended. It does not continue after this pause.
    Exited {
        /// The reason, as part of a sentence.
        reason: String,
    },
    /// The program called a function that is not simulated. It answers the next step with its [`Backtrace`](Self::Backtrace).
    Unsupported {
        /// What the program did or needs, as a sentence without its subject.
        limit: String,
        /// What the user can do, as part of a sentence.
        way_out: String,
    },
    /// The backtrace of a program that has ended, as text.
    Backtrace(String),
}

/// An action on a stream.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum StreamOutput {
    /// Opens the stream.
    Connect {
        /// The port of this side.
        from: u16,
        /// The other end.
        to: SocketAddrV4,
    },
    /// Checks after this many idle seconds whether the other side still knows the stream; never for none.
    KeepAlive(Option<u32>),
    /// Sends bytes.
    Bytes(#[serde(with = "serde_bytes")] Vec<u8>),
    /// Sends no more bytes.
    Finish,
    /// The program has read this many bytes.
    Consumed(u32),
    /// The program neither reads nor writes any more. Unsent bytes still arrive.
    Close,
    /// Resets the stream.
    Reset,
}

/// An action on the disk. Files have numbers, because their names can change.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum DiskOutput {
    /// Creates a file.
    Create {
        /// The number of the new file.
        file: u64,
        /// Its absolute path.
        name: String,
    },
    /// Writes bytes.
    Write {
        /// The file.
        file: u64,
        /// The position of the first byte.
        at: u64,
        /// The bytes.
        #[serde(with = "serde_bytes")]
        bytes: Vec<u8>,
    },
    /// Sets the length.
    Truncate {
        /// The file.
        file: u64,
        /// The new length.
        len: u64,
    },
    /// Renames a file, and replaces another.
    Rename {
        /// The old path.
        from: String,
        /// The new path.
        to: String,
    },
    /// Removes a file.
    Remove {
        /// The path.
        name: String,
    },
    /// Makes a file durable, or the names of all files.
    Sync {
        /// The file; none for a directory.
        file: Option<u64>,
        /// The number for [`Input::Synced`].
        ticket: u64,
    },
}

/// A panic of the program.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Panic {
    /// The message.
    pub message: String,
    /// The source file; empty if it is unknown.
    pub file: String,
    /// The line in the file.
    pub line: u32,
}
