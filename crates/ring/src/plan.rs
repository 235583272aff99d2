//! The moves between two snapshots.

use std::fmt;

use crate::id::NodeId;
use crate::member::{self, Member};
use crate::position::{KeyRange, Position};
use crate::table::Point;

/// A range of keys with a new owner.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Move {
    /// The keys.
    pub range: KeyRange,
    /// The old owner; `None` if there were no members.
    pub from: Option<NodeId>,
    /// The new owner, always different from the old one; `None` if there are no members.
    pub to: Option<NodeId>,
}

/// The exact difference between two rings: a key changes its owner if and only if it lies in one of these ranges. It
/// covers only owners, the first nodes of preference lists, and no further replicas. [`Ring::diff`](crate::Ring::diff)
/// creates it.
///
/// Plans have a canonical form, so equal movements give equal plans:
///
/// - Ranges are disjoint and in ascending order of their ends.
/// - Adjacent ranges with the same old and new owner are merged, even across 0.
/// - The whole circle is [`KeyRange::FULL`].
///
/// The plan for the opposite direction is the same, with `from` and `to` exchanged.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct MovementPlan {
    moves: Vec<Move>,
}

impl MovementPlan {
    /// Returns the moves, in ascending order of the ends of their ranges. Only the first range may wrap.
    #[must_use]
    pub fn moves(&self) -> &[Move] {
        &self.moves
    }

    /// Whether there are no moves.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.moves.is_empty()
    }

    /// Returns the move of the keys at a position, or `None` if they stay. The search takes logarithmic time.
    #[must_use]
    pub fn move_at(&self, position: Position) -> Option<&Move> {
        let following = self.moves.partition_point(|movement| movement.range.end < position);
        // After the last end, only the wrapping range can contain the position.
        let candidate = self.moves.get(following).or_else(|| self.moves.first())?;
        candidate.range.contains(position).then_some(candidate)
    }

    /// Returns how many of the 2^64 positions change their owner.
    #[must_use]
    pub fn moved_len(&self) -> u128 {
        self.moves.iter().map(|movement| movement.range.len()).sum()
    }

    /// Compares two rings, given as their sorted members and sorted points.
    pub(crate) fn between(old: (&[Member], &[Point]), new: (&[Member], &[Point])) -> Self {
        let (old_members, old_points) = old;
        let (new_members, new_points) = new;
        // Compare names once per member, not once per arc.
        let new_of_old: Vec<Option<u32>> = old_members.iter().map(|old| index_in(new_members, &old.id)).collect();
        let mut spans: Vec<Span> = Vec::new();
        for (range, from, to) in arcs(old_points, new_points) {
            let stays = match (from, to) {
                (Some(from), Some(to)) => new_of_old[from as usize] == Some(to),
                (from, to) => from == to,
            };
            match spans.last_mut() {
                _ if stays => {}
                Some(last) if last.continues(range, from, to) => last.range.end = range.end,
                _ => spans.push(Span { range, from, to }),
            }
        }
        join_across_zero(&mut spans);
        let id = |members: &[Member], node: u32| members[node as usize].id.clone();
        let named = |span: Span| Move {
            range: span.range,
            from: span.from.map(|node| id(old_members, node)),
            to: span.to.map(|node| id(new_members, node)),
        };
        Self { moves: spans.into_iter().map(named).collect() }
    }
}

/// Prints one line per move: `(start, end] from -> to`.
impl fmt::Display for MovementPlan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = |node: &Option<NodeId>| node.as_ref().map_or_else(|| "nobody".to_owned(), NodeId::to_string);
        self.moves.iter().try_for_each(|Move { range, from, to }| writeln!(f, "{range} {} -> {}", name(from), name(to)))
    }
}

/// A move with nodes as indices: `from` in the old members, `to` in the new ones.
struct Span {
    range: KeyRange,
    from: Option<u32>,
    to: Option<u32>,
}

impl Span {
    fn continues(&self, range: KeyRange, from: Option<u32>, to: Option<u32>) -> bool {
        self.range.end == range.start && (self.from, self.to) == (from, to)
    }
}

/// Returns the arcs between adjacent positions of both rings, in ascending order of their ends, with their old and new
/// owners. No token lies inside an arc, so all its keys have the same owners.
fn arcs<'a>(
    old: &'a [Point],
    new: &'a [Point],
) -> impl Iterator<Item = (KeyRange, Option<u32>, Option<u32>)> + use<'a> {
    let last = |points: &[Point]| points.last().map(|point| point.position);
    let mut start = last(old).max(last(new));
    let (mut old_rest, mut new_rest) = (old, new);
    std::iter::from_fn(move || {
        let end = match (old_rest.first(), new_rest.first()) {
            (Some(old), Some(new)) => old.position.min(new.position),
            (old, new) => old.or(new)?.position,
        };
        // After the last token of a ring, the first one follows.
        let (from, to) = (old_rest.first().or(old.first()), new_rest.first().or(new.first()));
        let range = KeyRange { start: start.replace(end)?, end };
        old_rest = after(old_rest, end);
        new_rest = after(new_rest, end);
        Some((range, from.map(|point| point.node), to.map(|point| point.node)))
    })
}

/// Returns the points after those at the position.
fn after(points: &[Point], position: Position) -> &[Point] {
    let at_count = points.iter().take_while(|point| point.position == position).count();
    &points[at_count..]
}

/// Merges the first and the last span if they belong together, because the first arc begins where the last one ends. A
/// span that covers the whole circle gets its canonical form.
fn join_across_zero(spans: &mut Vec<Span>) {
    if let [first, .., last] = spans.as_mut_slice()
        && last.continues(first.range, first.from, first.to)
    {
        first.range.start = last.range.start;
        spans.pop();
    }
    if let [only] = spans.as_mut_slice()
        && only.range.start == only.range.end
    {
        only.range = KeyRange::FULL;
    }
}

fn index_in(members: &[Member], id: &NodeId) -> Option<u32> {
    let index = member::find(members, id).ok()?;
    Some(u32::try_from(index).expect("invariant: no more members than tokens"))
}
