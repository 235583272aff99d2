//! All rows of a store at one moment.

use std::sync::Arc;

use crate::chunk::Chunk;
use crate::error::{ReadError, check_limits};
use crate::row::Row;

/// It shares its rows with its clones, and with other reads through the same cache.
#[derive(Clone, Default)]
pub struct Contents {
    /// In the order of their ids.
    pub(crate) chunks: Arc<[Arc<Chunk>]>,
}

/// Counts known and new chunks alike, so the cache does not decide whether a store is too large.
#[derive(Default)]
pub(crate) struct ContentsBuilder {
    chunks: Vec<Arc<Chunk>>,
    row_count: usize,
    size: usize,
}

impl Contents {
    /// Returns, in order, each row as many times as it has more of it than the other one.
    pub fn without(&self, other: &Contents) -> Vec<Row> {
        let rows = |own: &Contents, other: &Contents| {
            let chunks = difference(own.chunks.iter(), &other.chunks, |one, other| one.id.cmp(&other.id));
            let mut rows = Vec::from_iter(chunks.flat_map(|chunk| chunk.rows()));
            rows.sort_unstable();
            rows
        };
        difference(rows(self, other).into_iter(), &rows(other, self), Row::cmp).collect()
    }
}

impl ContentsBuilder {
    pub(crate) fn add(&mut self, chunk: Arc<Chunk>) -> Result<(), ReadError> {
        self.row_count += chunk.row_count;
        self.size += chunk.size();
        self.chunks.push(chunk);
        check_limits(self.row_count, self.size)
    }

    pub(crate) fn finish(&mut self) -> Contents {
        self.chunks.sort_unstable_by_key(|chunk| chunk.id);
        Contents { chunks: std::mem::take(&mut self.chunks).into() }
    }
}

/// Subtracts one sorted multiset from another.
fn difference<T, U>(
    own: impl Iterator<Item = T>,
    others: &[U],
    compare: impl Fn(&T, &U) -> std::cmp::Ordering,
) -> impl Iterator<Item = T> {
    let mut others = others.iter().peekable();
    own.filter(move |item| {
        while others.next_if(|other| compare(item, other).is_gt()).is_some() {}
        others.next_if(|other| compare(item, other).is_eq()).is_none()
    })
}
