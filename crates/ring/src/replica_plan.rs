//! The moves of replicas between two layouts.

use std::collections::BTreeSet;
use std::fmt;

use crate::id::NodeId;
use crate::layout::Layout;
use crate::position::{KeyRange, Position};
use crate::scheme::Scheme;

/// A range of keys whose replicas or owner change.
///
/// Both lists begin with the owner. The other nodes follow in ascending order of id, so a new order alone is not a move.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ReplicaMove {
    /// The keys.
    pub range: KeyRange,
    /// The old replicas. Each can be the source of a copy.
    pub from: Vec<NodeId>,
    /// The new replicas.
    pub to: Vec<NodeId>,
}

impl ReplicaMove {
    /// Returns the nodes that must copy the range.
    pub fn copies(&self) -> impl Iterator<Item = &NodeId> {
        self.to.iter().filter(|node| !self.from.contains(node))
    }

    /// Returns the nodes that may drop the range, once the copies are complete.
    pub fn drops(&self) -> impl Iterator<Item = &NodeId> {
        self.from.iter().filter(|node| !self.to.contains(node))
    }

    /// Returns the new owner, if the owner changes. It may have to copy the range first.
    #[must_use]
    pub fn promoted(&self) -> Option<&NodeId> {
        self.to.first().filter(|owner| self.from.first() != Some(owner))
    }

    fn continues(&self, earlier: &Self) -> bool {
        earlier.range.end == self.range.start && earlier.from == self.from && earlier.to == self.to
    }
}

/// Prints `(start, end] ada bob -> ada eve`.
impl fmt::Display for ReplicaMove {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let names = |nodes: &[NodeId]| match nodes {
            [] => "nobody".to_owned(),
            nodes => nodes.iter().map(NodeId::to_string).collect::<Vec<_>>().join(" "),
        };
        write!(f, "{} {} -> {}", self.range, names(&self.from), names(&self.to))
    }
}

/// The exact difference between two layouts, in the canonical form of a [`MovementPlan`](crate::MovementPlan).
///
/// A plan depends only on the members, their zones and the replica counts. So a process can compute it again, and
/// [verify](ReplicaPlan::verify) the moves that another process sent.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct ReplicaPlan {
    moves: Vec<ReplicaMove>,
}

impl ReplicaPlan {
    /// Compares the replicas of two layouts at each of their tokens.
    #[must_use]
    pub fn between<S: Scheme>(old: &Layout<S>, new: &Layout<S>) -> Self {
        let ends: BTreeSet<_> = old.ring().tokens().chain(new.ring().tokens()).map(|token| token.position).collect();
        let starts = ends.last().into_iter().chain(&ends);
        let mut plan = Self::default();
        for (&start, &end) in starts.zip(&ends) {
            plan.push(ReplicaMove {
                range: KeyRange { start, end },
                from: ordered_replicas(old, end),
                to: ordered_replicas(new, end),
            });
        }
        plan.join_across_zero();
        plan
    }

    /// Returns the moves, in ascending order of the ends of their ranges. Only the first range may wrap.
    #[must_use]
    pub fn moves(&self) -> &[ReplicaMove] {
        &self.moves
    }

    /// Checks that `received` equals the moves of this plan.
    ///
    /// # Errors
    ///
    /// Returns the first move that is different, missing or extra.
    pub fn verify(&self, received: &[ReplicaMove]) -> Result<(), WrongMove> {
        if self.moves == received {
            return Ok(());
        }
        let index = self.moves.iter().zip(received).take_while(|(ours, theirs)| ours == theirs).count();
        let differing = |moves: &[ReplicaMove]| moves.get(index).cloned().map(Box::new);
        Err(WrongMove { index, expected: differing(&self.moves), received: differing(received) })
    }

    fn push(&mut self, movement: ReplicaMove) {
        if movement.from == movement.to {
            return;
        }
        match self.moves.last_mut() {
            Some(last) if movement.continues(last) => last.range.end = movement.range.end,
            _ => self.moves.push(movement),
        }
    }

    fn join_across_zero(&mut self) {
        match self.moves.as_mut_slice() {
            [only] if only.range.start == only.range.end => only.range = KeyRange::FULL,
            [first, .., last] if first.continues(last) => {
                first.range.start = last.range.start;
                self.moves.pop();
            }
            _ => {}
        }
    }
}

/// The first difference between a plan and a received list of moves.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WrongMove {
    /// The index in both lists.
    pub index: usize,
    /// The move of the plan; `None` if the received list is too long.
    pub expected: Option<Box<ReplicaMove>>,
    /// The received move; `None` if the list is too short.
    pub received: Option<Box<ReplicaMove>>,
}

impl fmt::Display for WrongMove {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [expected, received] = [&self.expected, &self.received]
            .map(|movement| movement.as_ref().map_or_else(|| "the end of the plan".to_owned(), ToString::to_string));
        write!(f, "move {}: expected {expected}, received {received}", self.index)
    }
}

impl std::error::Error for WrongMove {}

/// Returns the replicas of a position in the order of a [`ReplicaMove`].
fn ordered_replicas<S: Scheme>(layout: &Layout<S>, position: Position) -> Vec<NodeId> {
    let mut replicas: Vec<NodeId> = layout.replicas_at(position).into_iter().cloned().collect();
    if let [_owner, others @ ..] = replicas.as_mut_slice() {
        others.sort_unstable();
    }
    replicas
}
