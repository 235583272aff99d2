//! The bytes of hosted programs, which the disk shares and does not copy.
//!
//! A run that resumes from a snapshot replays all writes before it, and a database makes tens of megabytes of them at its first start.

use std::ops::{Deref, Range};
use std::sync::Arc;

use crate::vocabulary::content_hash;

/// The bytes of one write.
#[derive(Clone)]
pub struct Data {
    bytes: Arc<Vec<u8>>,
    hash: u64,
}

/// The bytes of one page of a file. It can be short, and the rest is zeros.
#[derive(Clone, Default, Debug)]
pub struct Page {
    bytes: Arc<Vec<u8>>,
    /// Its place, if the bytes are those of a whole write.
    part: Option<Range<usize>>,
}

impl Data {
    /// Takes bytes with their [`content_hash`].
    pub fn new(bytes: Arc<Vec<u8>>, hash: u64) -> Data {
        Data { bytes, hash }
    }

    pub(crate) fn hash(&self) -> u64 {
        self.hash
    }

    /// Returns a part as a page, which keeps all its bytes alive.
    pub(super) fn page(&self, part: Range<usize>) -> Page {
        Page { bytes: Arc::clone(&self.bytes), part: Some(part) }
    }

    /// Whether somebody else keeps its bytes too.
    pub(super) fn is_shared(&self) -> bool {
        Arc::strong_count(&self.bytes) > 1
    }
}

impl<T: AsRef<[u8]> + ?Sized> From<&T> for Data {
    fn from(bytes: &T) -> Data {
        Data::new(Arc::new(bytes.as_ref().to_vec()), content_hash(bytes.as_ref()))
    }
}

impl AsRef<[u8]> for Data {
    fn as_ref(&self) -> &[u8] {
        self
    }
}

impl Deref for Data {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        &self.bytes
    }
}

impl Page {
    pub(super) fn to_mut(&mut self) -> &mut Vec<u8> {
        if self.part.is_some() {
            *self = Page::from(&**self);
        }
        Arc::make_mut(&mut self.bytes)
    }
}

impl From<&[u8]> for Page {
    fn from(bytes: &[u8]) -> Page {
        Page { bytes: Arc::new(bytes.to_vec()), part: None }
    }
}

impl Deref for Page {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        self.part.as_ref().map_or(&self.bytes, |part| &self.bytes[part.clone()])
    }
}
