//! The chunks that earlier reads have seen. It changes the cost of a read, and never its result.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use crate::chunk::{Chunk, ChunkId};
use crate::contents::Contents;
use crate::error::SIZE_MAX;

/// About what the maps and a chunk take beside its rows.
const ENTRY_SIZE: usize = 128;

/// The reads of Redis whose chunks the next one offers. Servers that have booted apart share few chunks.
const OFFERED_READS_MAX: usize = 8;

/// Holds two generations of [`SIZE_MAX`] each. A chunk leaves if no read has used it for a whole generation.
#[derive(Default)]
pub struct Cache(Mutex<Generations>);

#[derive(Default)]
struct Generations {
    young: BTreeMap<ChunkId, Arc<Chunk>>,
    young_size: usize,
    old: BTreeMap<ChunkId, Arc<Chunk>>,
    reads_of_redis: VecDeque<Vec<ChunkId>>,
}

impl Cache {
    pub(crate) fn get(&self, id: &ChunkId) -> Option<Arc<Chunk>> {
        self.lock().get(id)
    }

    pub(crate) fn insert(&self, chunk: Chunk) -> Arc<Chunk> {
        self.lock().insert(Arc::new(chunk.shrunk()))
    }

    /// Returns the chunks that a server of Redis is likely to have.
    pub(crate) fn offer_to_redis(&self) -> BTreeMap<ChunkId, Arc<Chunk>> {
        let all = self.lock();
        let chunk = |id: &ChunkId| Some((*id, all.young.get(id).or(all.old.get(id))?.clone()));
        all.reads_of_redis.iter().flatten().filter_map(chunk).collect()
    }

    pub(crate) fn note_read_of_redis(&self, contents: &Contents) {
        let reads = &mut self.lock().reads_of_redis;
        let ids = Vec::from_iter(contents.chunks.iter().map(|chunk| chunk.id));
        reads.retain(|other| *other != ids);
        reads.push_front(ids);
        reads.truncate(OFFERED_READS_MAX);
    }

    fn lock(&self) -> MutexGuard<'_, Generations> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Generations {
    fn get(&mut self, id: &ChunkId) -> Option<Arc<Chunk>> {
        self.young.get(id).cloned().or_else(|| self.old.remove(id).map(|chunk| self.insert(chunk)))
    }

    fn insert(&mut self, chunk: Arc<Chunk>) -> Arc<Chunk> {
        if let Some(known) = self.young.get(&chunk.id) {
            return known.clone();
        }
        if self.young_size + chunk.size() > SIZE_MAX {
            (self.old, self.young_size) = (std::mem::take(&mut self.young), 0);
        }
        self.young_size += chunk.size() + ENTRY_SIZE;
        self.young.insert(chunk.id, chunk.clone());
        chunk
    }
}
