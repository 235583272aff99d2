//! Some rows of one store, named by their content.

use std::mem;

use sha1::{Digest, Sha1};

use crate::error::ReadError;
use crate::row::Row;

/// Equal ids mean equal rows. It is SHA-1, the only hash that a script of Redis has. Nobody searches for a collision here.
pub(crate) type ChunkId = [u8; 20];

pub(crate) struct Chunk {
    pub(crate) id: ChunkId,
    pub(crate) row_count: usize,
    /// Most rows are never looked at again, and each [`Row`] has many allocations.
    packed: Vec<u8>,
}

/// Hashes a list of byte strings.
#[derive(Clone, Default)]
pub(crate) struct IdHasher(Sha1);

impl Chunk {
    pub(crate) fn new(id: ChunkId) -> Chunk {
        Chunk { id, row_count: 0, packed: Vec::new() }
    }

    pub(crate) fn push(&mut self, row: &Row) -> Result<(), ReadError> {
        self.packed = postcard::to_extend(row, mem::take(&mut self.packed)).map_err(|_| ReadError::Malformed)?;
        self.row_count += 1;
        crate::error::check_limits(self.row_count, self.size())
    }

    pub(crate) fn size(&self) -> usize {
        self.packed.len()
    }

    pub(crate) fn shrunk(mut self) -> Chunk {
        self.packed.shrink_to_fit();
        self
    }

    pub(crate) fn rows(&self) -> impl Iterator<Item = Row> {
        let mut rest = &self.packed[..];
        std::iter::from_fn(move || {
            let row;
            (row, rest) = postcard::take_from_bytes(rest).ok()?;
            Some(row)
        })
    }
}

impl IdHasher {
    pub(crate) fn add(&mut self, part: &[u8]) -> &mut IdHasher {
        self.0.update((part.len() as u64).to_le_bytes());
        self.0.update(part);
        self
    }

    pub(crate) fn id(&self) -> ChunkId {
        self.0.clone().finalize().into()
    }
}
