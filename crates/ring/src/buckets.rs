//! An index over sorted positions. It groups them into buckets by their top bits, and stores where each bucket begins.
//!
//! There are 1 to 2 buckets per position. So a bucket has about one position, however many there are, and both a search
//! and a sort are fast.

use std::iter;

use crate::position::Position;

/// The number of positions scanned from the start of a bucket. After them, the search is binary. Uniform positions
/// hardly ever fill a bucket that far, but an attacker can choose names that do.
const SCANNED_MAX: usize = 8;

/// The index takes 1 to 3 bytes per position, because a group of buckets shares most of its start. With 4 bytes per
/// bucket, the index of 1000 nodes would exceed a core's own cache. A search would then wait twice: for its bucket, and
/// for its position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Buckets {
    /// The right shift from a position to its bucket; at most 63.
    shift: u32,
    /// The buckets in order, followed by an empty group that starts at the end of the last bucket.
    groups: Vec<Group>,
}

const GROUP_LEN: usize = 16;

/// Adjacent buckets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Group {
    /// The start of the first bucket.
    start: u32,
    /// The distance of each bucket's start from `start`, but at most 255. If many positions are close together, the
    /// search begins too early and continues as a binary search.
    ahead: [u8; GROUP_LEN],
}

impl Buckets {
    /// Creates an index over positions in any order, fewer than 2^32 of them.
    pub(crate) fn new(positions: impl ExactSizeIterator<Item = Position>) -> Self {
        let shift = shift_for(positions.len());
        Self::of(shift, &starts(shift, positions))
    }

    /// Returns this index with more positions, given in ascending order. Returns `None` if it needs more buckets then.
    pub(crate) fn with(&self, added: impl ExactSizeIterator<Item = Position>) -> Option<Self> {
        let count = self.groups.last().map_or(0, |end| end.start as usize) + added.len();
        if shift_for(count) != self.shift {
            return None;
        }
        let mut added = added.map(|position| (position.0 >> self.shift) as usize).peekable();
        let (mut groups, mut before_count) = (self.groups.clone(), 0);
        for (number, group) in groups.iter_mut().enumerate() {
            group.start += before_count;
            while let Some(bucket) = added.next_if(|bucket| bucket / GROUP_LEN == number) {
                group.ahead[bucket % GROUP_LEN + 1..].iter_mut().for_each(|ahead| *ahead = ahead.saturating_add(1));
                before_count += 1;
            }
        }
        Some(Self { shift: self.shift, groups })
    }

    /// Returns the sorted items and an index over them. The items' order must compare their positions first. Each item
    /// goes directly to its bucket and is compared only with others there. This takes linear time, unless many
    /// positions are close together.
    pub(crate) fn sort<T: Copy + Ord>(items: &[T], at: impl Fn(&T) -> Position) -> (Vec<T>, Self) {
        let shift = shift_for(items.len());
        let mut starts = starts(shift, items.iter().map(&at));
        let buckets = Self::of(shift, &starts);
        let mut sorted = items.to_vec();
        for item in items {
            let next = &mut starts[(at(item).0 >> shift) as usize];
            sorted[*next as usize] = *item;
            *next += 1;
        }
        // Each entry of `starts` is now the end of its bucket.
        let mut start = 0;
        for end in starts {
            sorted[start..end as usize].sort_unstable();
            start = end as usize;
        }
        (sorted, buckets)
    }

    /// Returns the index of the first item at or after `sought`, or the number of items if there is none. The items
    /// must be those of the index, in ascending order.
    #[inline]
    pub(crate) fn first_at_or_after<T>(&self, items: &[T], at: impl Fn(&T) -> Position, sought: Position) -> usize {
        let bucket = (sought.0 >> self.shift) as usize;
        let start = self.start(sought);
        let is_reached = |item: &T| at(item) >= sought;
        if let Some(before_count) = items[start..].iter().take(SCANNED_MAX).position(is_reached) {
            return start + before_count;
        }
        let scanned = items.len().min(start + SCANNED_MAX);
        let end = scanned.max(self.groups[bucket / GROUP_LEN + 1].start as usize);
        scanned + items[scanned..end].partition_point(|item| !is_reached(item))
    }

    /// Returns the index at which the search for a position begins.
    #[inline]
    pub(crate) fn start(&self, sought: Position) -> usize {
        let bucket = (sought.0 >> self.shift) as usize;
        let group = &self.groups[bucket / GROUP_LEN];
        group.start as usize + usize::from(group.ahead[bucket % GROUP_LEN])
    }

    /// Creates the index from the start of each bucket, followed by the end of the last one.
    fn of(shift: u32, starts: &[u32]) -> Self {
        let (end, starts) = starts.split_last().expect("invariant: there are 2 buckets at least");
        let group = |starts: &[u32]| {
            let mut ahead = [u8::MAX; GROUP_LEN];
            for (ahead, start) in ahead.iter_mut().zip(starts) {
                *ahead = u8::try_from(start - starts[0]).unwrap_or(u8::MAX);
            }
            Group { start: starts[0], ahead }
        };
        let last = Group { start: *end, ahead: [0; GROUP_LEN] };
        Self { shift, groups: starts.chunks(GROUP_LEN).map(group).chain(iter::once(last)).collect() }
    }
}

fn shift_for(position_count: usize) -> u32 {
    assert!(u32::try_from(position_count).is_ok(), "invariant: MAX_TOKENS is below 2^32");
    u64::BITS - position_count.next_power_of_two().max(2).ilog2()
}

/// Returns the start of each bucket, followed by the end of the last one.
fn starts(shift: u32, positions: impl Iterator<Item = Position>) -> Vec<u32> {
    let bucket_count = 1 << (u64::BITS - shift);
    // Count positions per bucket, then add up the counts. No branch depends on a position, so none is mispredicted.
    let mut starts = vec![0; bucket_count + 1];
    for position in positions {
        starts[(position.0 >> shift) as usize + 1] += 1;
    }
    let mut before_count = 0;
    for start in &mut starts {
        before_count += *start;
        *start = before_count;
    }
    starts
}

#[cfg(test)]
mod tests {
    use super::*;

    impl Buckets {
        /// Returns the memory allocated by the index.
        pub(crate) fn byte_count(&self) -> usize {
            self.groups.capacity() * size_of::<Group>()
        }
    }

    /// Checks the sort, and searches at, before and after every position and at the ends of the circle.
    fn check(mut positions: Vec<u64>) {
        let (sorted, buckets) = Buckets::sort(&positions, |p| Position(*p));
        positions.sort_unstable();
        assert_eq!(sorted, positions);
        assert_eq!(buckets, Buckets::new(positions.iter().copied().map(Position)));
        let around = positions.iter().flat_map(|p| [p.wrapping_sub(1), *p, p.wrapping_add(1)]);
        for sought in around.chain([0, 1, 1 << 63, (1 << 63) - 1, u64::MAX - 1, u64::MAX]) {
            let expected = positions.iter().filter(|p| **p < sought).count();
            let found = buckets.first_at_or_after(&positions, |p| Position(*p), Position(sought));
            assert_eq!(found, expected, "{sought:#x} in {positions:x?}");
        }
    }

    #[test]
    fn sort_and_search_match_simple_implementations() {
        check(vec![]);
        for seam in [0, 1, (1 << 63) - 1, 1 << 63, u64::MAX] {
            check(vec![seam]);
            check(vec![seam; 3]);
        }
        check(vec![0, u64::MAX]);
        for position_count in [2, 3, 4, 5, 31, 32, 33, 1000] {
            let spread = (0..position_count).map(|i: u64| i.wrapping_mul(0x9e37_79b9_7f4a_7c15));
            check(spread.collect());
        }
    }

    #[test]
    fn a_crowded_bucket_is_sorted_and_searched_correctly() {
        for crowd in [0, 77 << 40, u64::MAX - 100] {
            let crowded = (0..SCANNED_MAX as u64 + 2).rev().map(|i| crowd + 3 * i);
            check(crowded.clone().collect());
            check(crowded.chain([crowd; 40]).chain((1..200).map(|i| i << 56)).collect());
        }
    }

    /// 300 positions in one bucket exceed the range of a byte. Hundreds of others follow in buckets of the same group.
    #[test]
    fn buckets_after_a_crowded_one_are_searched_correctly() {
        for crowd in [0, 77 << 48, 1 << 63] {
            let crowded = (0..300).map(|i| crowd + i);
            check(crowded.chain((1..400).map(|i| crowd + (i << 50))).collect());
        }
    }
}
