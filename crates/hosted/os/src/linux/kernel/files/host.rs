//! What the file system needs from the real machine.

use std::ffi::c_int;
use std::ops::Range;

use crate::linux::kernel::error::Error;

/// The ordinary files of the real machine, for reading.
pub trait RealFiles {
    /// Returns the status of a regular file, a folder or a link. It follows no link.
    fn status(&self, path: &str) -> Option<libc::stat64>;
    fn read_link(&self, path: &str) -> Result<String, Error>;
    /// The names in a folder; none if it cannot be read.
    fn list(&self, path: &str) -> Vec<String>;
    fn open(&self, path: &str) -> Result<Box<dyn RealFile>, Error>;
}

/// A file of the real machine, open for reading.
pub trait RealFile {
    fn descriptor(&self) -> c_int;
    fn read_at(&self, at: u64, into: &mut [u8]) -> Result<usize, Error>;
}

/// Real memory that maps can share, such as the copy of a mapped file.
pub trait Mirror: RealFile {
    /// No other mirror of this boot has it, even after the end of this one.
    fn number(&self) -> u64;

    /// Gives its descriptor a copy of the memory, unless this real process has one already. Maps keep the original.
    fn unshare(&self) -> Result<(), Error>;
    fn write_at(&self, at: u64, bytes: &[u8]);
    fn resize(&self, len: u64);
    fn punch(&self, bytes: Range<u64>);

    /// Adds seals against writes. It fails while a map could write.
    fn seal(&self, seals: c_int) -> Result<(), Error>;
}
