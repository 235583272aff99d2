//! The bytes of the pending writes to one file, in order.

use std::collections::VecDeque;

use super::change::Change;
use super::content::{Content, SECTOR_LEN};
use super::data::Data;

/// The room in bytes that a clean file keeps for its next writes.
const ROOM_KEPT: usize = 64 << 10;

#[derive(Clone)]
pub(super) enum Cache {
    /// One buffer, so that a write of a state machine allocates nothing.
    Dense(VecDeque<u8>),
    /// Each write, and the sum of their lengths.
    Sparse(VecDeque<Data>, usize),
}

impl Cache {
    pub(super) const SPARSE: Cache = Cache::Sparse(VecDeque::new(), 0);

    pub(super) fn dense() -> Cache {
        Cache::Dense(VecDeque::with_capacity(SECTOR_LEN as usize))
    }

    pub(super) fn len(&self) -> usize {
        match self {
            Cache::Dense(bytes) => bytes.len(),
            Cache::Sparse(_, len) => *len,
        }
    }

    /// Takes the bytes of the next write.
    #[inline(always)]
    pub(super) fn push(&mut self, bytes: impl Written) {
        match self {
            Cache::Dense(all) => all.extend(bytes.as_ref()),
            Cache::Sparse(writes, len) => {
                *len += bytes.as_ref().len();
                writes.push_back(bytes.into());
            }
        }
    }

    /// Removes all bytes, and returns them in one piece.
    pub(super) fn take(&mut self) -> Vec<u8> {
        match self {
            Cache::Dense(bytes) => std::mem::take(bytes).into(),
            Cache::Sparse(writes, len) => {
                let mut all = Vec::with_capacity(std::mem::take(len));
                writes.drain(..).for_each(|data| all.extend_from_slice(&data));
                all
            }
        }
    }

    /// Applies the first pending changes. Returns the number of its own elements that they have used.
    #[inline(always)]
    pub(super) fn replay(&self, changes: impl Iterator<Item = Change>, content: &mut Content) -> usize {
        match self {
            Cache::Dense(bytes) => {
                let mut rest = bytes.as_slices();
                changes.for_each(|change| replay_dense(change, &mut rest, content));
                bytes.len() - rest.0.len() - rest.1.len()
            }
            Cache::Sparse(writes, _) => {
                let mut rest = writes.iter();
                changes.for_each(|change| match change {
                    Change::Write { at, .. } => content.write_data(at, rest.next().expect("each write has its data")),
                    _ => change.apply(content, &[]),
                });
                writes.len() - rest.len()
            }
        }
    }

    /// Removes the elements that a [replay](Self::replay) has used.
    #[inline(always)]
    pub(super) fn discard(&mut self, count: usize) {
        match self {
            // Mostly nothing is left, and `clear` is much cheaper than `drain`.
            Cache::Dense(bytes) if count == bytes.len() => bytes.clear(),
            Cache::Dense(bytes) => drop(bytes.drain(..count)),
            Cache::Sparse(writes, len) => writes.drain(..count).for_each(|data| *len -= data.len()),
        }
    }

    /// Gives the room of a large write back.
    pub(super) fn shrink_if_empty(&mut self) {
        if let Cache::Dense(bytes) = self
            && bytes.is_empty()
        {
            bytes.shrink_to(ROOM_KEPT);
        }
    }
}

/// The bytes of a write: a slice, or [`Data`].
pub(crate) trait Written: AsRef<[u8]> + Into<Data> {}

impl<T: AsRef<[u8]> + Into<Data>> Written for T {}

/// A write takes its bytes from the two halves of a queue.
#[inline(always)]
fn replay_dense(change: Change, (front, back): &mut (&[u8], &[u8]), content: &mut Content) {
    let Change::Write { at, len } = change else { return change.apply(content, &[]) };
    let first;
    (first, *front) = front.split_at(front.len().min(len as usize));
    content.write(at, first);
    if first.len() < len as usize {
        let second;
        (second, *back) = back.split_at(len as usize - first.len());
        content.write(at + first.len() as u64, second);
    }
}
