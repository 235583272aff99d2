//! The reasons why a node does not start, or stops.

use std::path::PathBuf;
use std::{error, fmt, io};

use store::{NodeId, RecoveryError};
use wal::files::FileError;

/// The reason why a command failed. Its text is one line.
#[derive(Debug)]
pub enum Error {
    /// The configuration is unreadable or cannot work.
    Settings(String),
    /// The node cannot listen on this address.
    Listen(String, io::Error),
    /// The node cannot create this data folder.
    Folder(PathBuf, io::Error),
    /// The journal is locked or damaged, or the disk has failed.
    Journal(FileError),
    /// The records in this folder do not fit.
    Recovery(PathBuf, RecoveryError),
    /// The cluster knows this node with other data.
    DataLost(NodeId),
    /// No node answers at this address, for this reason.
    Unreachable(String, String),
}

impl Error {
    /// Returns the exit code, as in `sysexits.h`.
    #[must_use]
    pub fn exit_code(&self) -> u8 {
        match self {
            Self::Settings(_) | Self::Recovery(_, RecoveryError::OtherNode { .. }) => 78,
            Self::Listen(..) | Self::Unreachable(..) | Self::Journal(FileError::Locked { .. }) => 69,
            Self::Recovery(..) | Self::DataLost(_) | Self::Journal(FileError::Damage { .. }) => 65,
            Self::Folder(..) | Self::Journal(_) => 74,
        }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Settings(problem) => f.write_str(problem),
            Self::Listen(address, error) => write!(f, "cannot listen on {address}: {error}"),
            Self::Folder(path, error) => write!(f, "cannot create {}: {error}", path.display()),
            Self::Journal(error) => error.fmt(f),
            Self::Recovery(path, error) => write!(f, "in {}: {error}", path.display()),
            Self::DataLost(node) => {
                write!(f, "the cluster knows {node} with other data: join with a new id and an empty folder")
            }
            Self::Unreachable(address, reason) => write!(f, "no node answers at {address}: {reason}"),
        }
    }
}

impl error::Error for Error {}
