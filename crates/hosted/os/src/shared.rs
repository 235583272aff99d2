//! What a node and the engine tell each other about the volumes that running services share.
//!
//! Each mount of such a volume is a replica in its node. The node reports what it does there, and the engine passes that on to the others
//! before their next step. Only one node runs at a time, so each call finds all earlier changes.

use serde::{Deserialize, Serialize};

use crate::disk::DiskOutput;

/// The folder of an image with the initial content of its shared volumes. No program can see it.
pub const VOLUMES: &str = "/.squall-volumes";

/// The number of a shared volume. All nodes agree on it.
pub type VolumeId = u16;

/// The part of a shared volume that a mount shows.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Source {
    /// The volume.
    pub volume: VolumeId,
    /// The path from its [root](Self::root). It has at least one name, because a whole volume can be one file.
    pub path: String,
    /// Whether this mount is writable, and no other container has such a mount of the volume.
    pub is_only_writer: bool,
}

impl Source {
    /// The root of its volume in the image.
    pub fn root(&self) -> String {
        format!("{VOLUMES}/{}", self.volume)
    }

    /// Its own path in the image.
    pub fn in_image(&self) -> String {
        format!("{}/{}", self.root(), self.path)
    }
}

/// An action on a file of a shared volume.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Report {
    /// The volume.
    pub volume: VolumeId,
    /// The number of the mount in its node.
    pub mount: u8,
    /// The number of the file, which is the same in all nodes.
    pub inode: u64,
    /// Its path in the node that acts.
    pub path: String,
    /// The action.
    pub act: Act,
}

/// What a node does to a file of a shared volume.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Act {
    /// Changes it. The numbers of inodes take the place of the ids of files. Each replica makes its own whiteouts.
    Change(DiskOutput),
    /// Causes these events of inotify. Those of a folder can have the name of an entry.
    Event(u32, String),
    /// Watches it for these events.
    Watch(u32),
    /// Syncs it.
    Sync,
    /// Begins a use.
    Begin(Use),
    /// Has ended a use.
    End(Use),
    /// Cannot mount it, because a file is in place of a folder on the way.
    CannotMount,
}

/// A use of a file whose state stays in one kernel.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum Use {
    /// A shared lock.
    ReadLock,
    /// An exclusive lock.
    WriteLock,
    /// A shared map for reading.
    ReadMap,
    /// The same of a file that is still that of the image, so that the map would miss a write.
    ImageMap,
    /// A shared map of a file that is open for writing.
    WriteMap,
    /// An end of a named pipe.
    Pipe,
    /// A socket with this name.
    Socket,
    /// A connection or a datagram to that.
    Connection,
}

/// The events of inotify that the engine tells apart.
pub mod events {
    /// `IN_ACCESS`.
    pub const ACCESS: u32 = 0x1;
    /// `IN_CLOSE_WRITE`.
    pub const CLOSE_WRITE: u32 = 0x8;
    /// `IN_OPEN`.
    pub const OPEN: u32 = 0x20;
    /// `IN_MOVED_FROM` and `IN_MOVED_TO`.
    pub const MOVE: u32 = 0xc0;
    /// `IN_ALL_EVENTS`.
    pub const ALL: u32 = 0xfff;
}
