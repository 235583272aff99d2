//! The tokens of all members, sorted.

use crate::buckets::Buckets;
use crate::id::NodeId;
use crate::position::Position;

/// The position of one virtual node.
///
/// Tokens are ordered by (position, node, vnode). If several tokens share a position, the one with the lowest node id
/// owns the keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Token<'a> {
    /// The position. It is the first field, so it is compared first.
    pub position: Position,
    /// The node.
    pub node: &'a NodeId,
    /// The number of the virtual node, counted from 0.
    pub vnode: u32,
}

/// A stored token. The node is an index into the members, which are sorted by id. So points have the same order as
/// tokens.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Point {
    pub(crate) position: Position,
    /// The node's index among the members.
    pub(crate) node: u32,
    pub(crate) vnode: u32,
}

/// Distinct points in ascending order, with an index. A point takes 16 bytes, plus 1 to 3 bytes of index.
///
/// The fields of a point are stored together, not in separate arrays. So a search outside the cache misses only twice:
/// for the index and for the point.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Table {
    points: Vec<Point>,
    buckets: Buckets,
}

impl Table {
    /// Creates a table of distinct points, given in any order.
    pub(crate) fn new(points: &[Point]) -> Self {
        let (points, buckets) = Buckets::sort(points, |point| point.position);
        Self::checked(points, buckets)
    }

    /// Returns this table with additional points of one node. `renumber` maps old node indices to new ones and must
    /// keep their order. This takes linear time, because old points are not sorted again.
    pub(crate) fn with(&self, mut added: Vec<Point>, renumber: impl Fn(u32) -> u32) -> Self {
        added.sort_unstable();
        let buckets = self.buckets.with(added.iter().map(|point| point.position));
        let renumbered = |old: &Point| Point { node: renumber(old.node), ..*old };
        let mut merged = Vec::with_capacity(self.points.len() + added.len());
        let mut rest = self.points.as_slice();
        for point in added {
            let (before, after) = rest.split_at(rest.partition_point(|old| renumbered(old) < point));
            merged.extend(before.iter().map(renumbered));
            merged.push(point);
            rest = after;
        }
        merged.extend(rest.iter().map(renumbered));
        match buckets {
            Some(buckets) => Self::checked(merged, buckets),
            None => Self::sorted(merged),
        }
    }

    /// Returns this table with only the points accepted by `keep`, which must reject exactly `removed_count` points.
    /// For `renumber`, see [`Table::with`].
    pub(crate) fn without(
        &self,
        removed_count: u32,
        keep: impl Fn(&Point) -> bool,
        renumber: impl Fn(u32) -> u32,
    ) -> Self {
        let mut kept = Vec::with_capacity(self.points.len() - removed_count as usize);
        kept.extend(self.points.iter().filter(|old| keep(old)).map(|old| Point { node: renumber(old.node), ..*old }));
        assert_eq!(
            kept.len() + removed_count as usize,
            self.points.len(),
            "invariant: `keep` rejects exactly the removed points"
        );
        Self::sorted(kept)
    }

    pub(crate) fn points(&self) -> &[Point] {
        &self.points
    }

    /// Returns the index of the first point at or after the position, wrapping at the end. It is 0 if there are no
    /// points.
    #[inline]
    pub(crate) fn first_at_or_after(&self, position: Position) -> usize {
        let first = self.buckets.first_at_or_after(&self.points, |point| point.position, position);
        if first == self.points.len() { 0 } else { first }
    }

    /// Loads the memory for a search into the cache. No branch waits for it, so the loads of several calls overlap.
    #[inline]
    pub(crate) fn prefetch(&self, position: Position) {
        std::hint::black_box(self.points.get(self.buckets.start(position)).map(|point| point.position));
    }

    fn sorted(points: Vec<Point>) -> Self {
        let buckets = Buckets::new(points.iter().map(|point| point.position));
        Self::checked(points, buckets)
    }

    fn checked(points: Vec<Point>, buckets: Buckets) -> Self {
        // The order must be strict, because a repeated point would count a virtual node twice.
        debug_assert!(points.is_sorted_by(|a, b| a < b), "invariant: points are distinct and ascending");
        Self { points, buckets }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn point(position: u64, node: u32, vnode: u32) -> Point {
        Point { position: Position(position), node, vnode }
    }

    #[test]
    fn points_at_one_position_are_ordered_by_node_and_number() {
        let ascending = [point(4, 9, 9), point(5, 0, 7), point(5, 1, 0), point(5, 1, 2), point(6, 0, 0)];
        let mut shuffled = ascending.to_vec();
        shuffled.rotate_left(2);
        shuffled.swap(0, 3);
        assert_eq!(Table::new(&shuffled).points(), ascending);
    }

    #[test]
    fn adding_and_removing_a_node_restores_the_table() {
        let old = Table::new(&[point(5, 0, 0), point(5, 1, 0), point(7, 1, 1), point(9, 0, 1)]);
        let added = vec![point(7, 1, 1), point(5, 1, 0), point(0, 1, 2), point(u64::MAX, 1, 3)];
        let merged = old.with(added, |node| node + u32::from(node >= 1));
        let expected = [
            point(0, 1, 2),
            point(5, 0, 0),
            point(5, 1, 0),
            point(5, 2, 0),
            point(7, 1, 1),
            point(7, 2, 1),
            point(9, 0, 1),
            point(u64::MAX, 1, 3),
        ];
        assert_eq!(merged.points(), expected);
        assert_eq!(merged.without(4, |point| point.node != 1, |node| node - u32::from(node > 1)), old);
    }

    #[test]
    fn a_point_takes_at_most_19_bytes_including_its_index() {
        for point_count in [2, 3, 4, 5, 100, 1024, 1025, 4095, 4096, 4097] {
            let points: Vec<Point> = (1..point_count).map(|vnode| point(u64::from(vnode) << 50, 0, vnode)).collect();
            let one = Table::new(&points);
            let grown = one.with(vec![point(0, 1, 0)], |node| node);
            let byte_count = grown.points.capacity() * size_of::<Point>() + grown.buckets.byte_count();
            assert!(byte_count <= 19 * point_count as usize + 40, "{byte_count} bytes for {point_count} points");
        }
    }

    #[test]
    fn the_search_finds_the_first_point_at_or_after_a_position() {
        let table = Table::new(&[point(5, 0, 0), point(5, 1, 0), point(8, 0, 1)]);
        let found = [0, 4, 5, 6, 8, 9, u64::MAX].map(|position| table.first_at_or_after(Position(position)));
        assert_eq!(found, [0, 0, 0, 2, 2, 0, 0]);
        assert_eq!(Table::new(&[]).first_at_or_after(Position(3)), 0);
    }
}
