//! The snapshot: its construction, its changes, and lookups.

use std::marker::PhantomData;
use std::ops::Range;
use std::sync::Arc;
use std::{array, fmt, iter};

use crate::digest::Digest;
use crate::id::{Error, NodeId};
use crate::member::{self, Member};
use crate::plan::MovementPlan;
use crate::position::{KeyRange, Position};
use crate::scheme::{Scheme, V1};
use crate::table::{Point, Table, Token};
use crate::walk::Walk;

/// The maximum number of tokens in a ring: 2^23, enough for 16 384 nodes with 512 virtual nodes each. A number of
/// virtual nodes may come from a configuration file, and a typing error must not exhaust the memory.
pub const MAX_TOKENS: u32 = 1 << 23;

/// The number of virtual nodes of a member that has only a name. Its share of the keys then has a standard deviation of about 9 %.
pub const DEFAULT_VNODES: u32 = 128;

/// The number of keys that [`Ring::owners`] hashes before it searches.
const BATCH_LEN: usize = 32;

/// An immutable snapshot that assigns keys to nodes. It depends only on its members.
///
/// - **Construction**: [`Ring::from_names`], [`Ring::new`], [`Ring::with_scheme`]; the [`Default`] has no members.
/// - **Changes**: [`Ring::with_name`], [`Ring::without_name`], [`Ring::with_node`], [`Ring::without_node`],
///   [`Ring::with_vnodes`]. Each returns a new snapshot, in time linear in the number of tokens.
/// - **Getters**: all other methods.
///
/// Cloning shares all data. Two rings are equal if their members are equal; then their tokens are equal too.
pub struct Ring<S: Scheme = V1> {
    /// The members, in ascending order of id.
    members: Arc<[Member]>,
    table: Arc<Table>,
    scheme: PhantomData<fn() -> S>,
}

impl Ring {
    /// Creates a ring of these members under scheme [`V1`]. Their order does not matter.
    ///
    /// # Errors
    ///
    /// See [`Ring::with_scheme`].
    pub fn new(members: impl IntoIterator<Item = Member>) -> Result<Self, Error> {
        Self::with_scheme(members)
    }

    /// Creates a ring of nodes with these names, and [`DEFAULT_VNODES`] virtual nodes for each.
    ///
    /// # Errors
    ///
    /// See [`NodeId::new`] and [`Ring::with_scheme`].
    pub fn from_names(names: impl IntoIterator<Item: AsRef<[u8]>>) -> Result<Self, Error> {
        let member = |name| Ok(Member { id: NodeId::new(name)?, vnodes: DEFAULT_VNODES });
        Self::new(names.into_iter().map(member).collect::<Result<Vec<Member>, Error>>()?)
    }
}

impl<S: Scheme> Ring<S> {
    /// Creates a ring of these members under the scheme `S`. Their order does not matter.
    ///
    /// # Errors
    ///
    /// [`Error::DuplicateNode`], [`Error::ZeroVnodes`], or [`Error::TooManyTokens`] above [`MAX_TOKENS`]. If there are
    /// several errors, the result is the first in this order, and among equal ones that of the lowest id.
    pub fn with_scheme(members: impl IntoIterator<Item = Member>) -> Result<Self, Error> {
        let members = member::checked(members)?;
        let token_count = checked_token_count(&members)?;
        let mut points = Vec::with_capacity(token_count);
        for (node, member) in (0..).zip(&members) {
            points.extend(points_of::<S>(&member.id, node, 0..member.vnodes));
        }
        Ok(Self::of(members, Table::new(&points)))
    }

    /// Returns this ring with another node, which has `vnodes` virtual nodes.
    ///
    /// # Errors
    ///
    /// [`Error::DuplicateNode`] if the node is already a member, [`Error::ZeroVnodes`], [`Error::TooManyTokens`].
    pub fn with_node(&self, id: NodeId, vnodes: u32) -> Result<Self, Error> {
        let Err(index) = member::find(&self.members, &id) else {
            return Err(Error::DuplicateNode { node: id });
        };
        let mut members = self.members.to_vec();
        members.insert(index, Member { id, vnodes });
        check_weights(&members, index)?;
        let node = node_at(index);
        let added = points_of::<S>(&members[index].id, node, 0..vnodes).collect();
        let table = self.table.with(added, |old| old + u32::from(old >= node));
        Ok(Self::of(members, table))
    }

    /// Returns this ring without a node.
    ///
    /// # Errors
    ///
    /// [`Error::UnknownNode`] if the node is not a member.
    pub fn without_node(&self, id: &NodeId) -> Result<Self, Error> {
        let index = self.index_of(id)?;
        let mut members = self.members.to_vec();
        let removed = members.remove(index);
        let node = node_at(index);
        let renumber = |old| if old < node { old } else { old - 1 };
        let table = self.table.without(removed.vnodes, |point| point.node != node, renumber);
        Ok(Self::of(members, table))
    }

    /// Returns this ring with another number of virtual nodes for a member. The virtual nodes common to both rings keep
    /// their positions.
    ///
    /// # Errors
    ///
    /// [`Error::UnknownNode`] if the node is not a member, [`Error::ZeroVnodes`], [`Error::TooManyTokens`].
    pub fn with_vnodes(&self, id: &NodeId, vnodes: u32) -> Result<Self, Error> {
        let index = self.index_of(id)?;
        let mut members = self.members.to_vec();
        let before = std::mem::replace(&mut members[index].vnodes, vnodes);
        check_weights(&members, index)?;
        let node = node_at(index);
        let table = if vnodes >= before {
            let added = points_of::<S>(id, node, before..vnodes).collect();
            self.table.with(added, |old| old)
        } else {
            self.table.without(before - vnodes, |point| point.node != node || point.vnode < vnodes, |old| old)
        };
        Ok(Self::of(members, table))
    }

    /// Returns this ring with another node, which has [`DEFAULT_VNODES`] virtual nodes.
    ///
    /// # Errors
    ///
    /// See [`NodeId::new`] and [`Ring::with_node`].
    pub fn with_name(&self, name: impl AsRef<[u8]>) -> Result<Self, Error> {
        self.with_node(NodeId::new(name)?, DEFAULT_VNODES)
    }

    /// Returns this ring without the node of this name.
    ///
    /// # Errors
    ///
    /// See [`NodeId::new`] and [`Ring::without_node`].
    pub fn without_name(&self, name: impl AsRef<[u8]>) -> Result<Self, Error> {
        self.without_node(&NodeId::new(name)?)
    }

    /// Returns the members, in ascending order of id.
    #[must_use]
    pub fn members(&self) -> &[Member] {
        &self.members
    }

    /// Returns the number of members.
    #[must_use]
    pub fn len(&self) -> usize {
        self.members.len()
    }

    /// Whether there are no members. Then no key has an owner.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.members.is_empty()
    }

    /// Returns the number of virtual nodes of a node, or `None` if it is not a member.
    #[must_use]
    pub fn vnodes(&self, id: &NodeId) -> Option<u32> {
        member::find(&self.members, id).ok().map(|index| self.members[index].vnodes)
    }

    /// Returns all tokens, in ascending order of (position, node, vnode). If several share a position, only the first
    /// of them owns keys.
    pub fn tokens(&self) -> impl ExactSizeIterator<Item = Token<'_>> + DoubleEndedIterator {
        self.table.points().iter().map(|point| Token {
            position: point.position,
            node: self.id(point),
            vnode: point.vnode,
        })
    }

    /// Returns the position of a key.
    #[must_use]
    pub fn position_of(key: &[u8]) -> Position {
        S::key_position(key)
    }

    /// Returns the node that owns a key, or `None` if there are no members.
    #[must_use]
    pub fn owner(&self, key: &[u8]) -> Option<&NodeId> {
        self.owner_at(S::key_position(key))
    }

    /// Returns the [`owner`](Self::owner) of a key of any type, such as text.
    #[must_use]
    pub fn owner_of(&self, key: impl AsRef<[u8]>) -> Option<&NodeId> {
        self.owner(key.as_ref())
    }

    /// Returns all members in clockwise order from a key of any type. The first ones are its [preference list](Self::preference_list).
    #[must_use]
    pub fn nodes_of(&self, key: impl AsRef<[u8]>) -> Walk<'_> {
        self.walk(S::key_position(key.as_ref()))
    }

    /// Returns the [`owner`](Self::owner) of each key, in order. This is faster for large rings: it hashes several keys first, so
    /// their searches wait for the memory together.
    pub fn owners(&self, keys: impl IntoIterator<Item: AsRef<[u8]>>) -> impl Iterator<Item = Option<&NodeId>> {
        let mut positions = keys.into_iter().map(|key| S::key_position(key.as_ref())).fuse();
        let batches = iter::from_fn(move || {
            let batch: [Option<Position>; BATCH_LEN] = array::from_fn(|_| positions.next());
            batch.iter().flatten().for_each(|position| self.table.prefetch(*position));
            batch[0].is_some().then(|| batch.map(|position| Some(self.owner_at(position?))))
        });
        batches.flatten().flatten()
    }

    /// Returns the node that owns a position, or `None` if there are no members. It is the node of the first token at
    /// or after the position; after the last token, the first one follows. The search takes constant time, unless many
    /// tokens are close together.
    #[must_use]
    pub fn owner_at(&self, position: Position) -> Option<&NodeId> {
        let owning = self.table.points().get(self.table.first_at_or_after(position))?;
        Some(self.id(owning))
    }

    /// Returns all members in clockwise order from a position, beginning with the owner.
    #[must_use]
    pub fn walk(&self, position: Position) -> Walk<'_> {
        Walk::new(&self.members, self.table.points(), self.table.first_at_or_after(position))
    }

    /// Returns the first `replica_count` distinct nodes clockwise from a key, beginning with the owner (Dynamo §4.3).
    /// If there are fewer members, it returns all of them.
    #[must_use]
    pub fn preference_list(&self, key: &[u8], replica_count: usize) -> Vec<&NodeId> {
        self.walk(S::key_position(key)).take(replica_count).collect()
    }

    /// Returns all ranges with their owners, in ascending order of their ends. Each range ends at a position with a
    /// token. Together they cover the circle exactly once, and the first one wraps. Adjacent ranges may have the same
    /// owner. Without members, there are no ranges.
    pub fn ranges(&self) -> impl Iterator<Item = (KeyRange, &NodeId)> {
        let points = self.table.points();
        let mut start = points.last().map(|last| last.position);
        // The first token at a position owns the range. Others at the same position own nothing.
        points.chunk_by(|a, b| a.position == b.position).filter_map(move |chunk| {
            let owning = chunk.first()?;
            let range = KeyRange { start: start.replace(owning.position)?, end: owning.position };
            Some((range, self.id(owning)))
        })
    }

    /// Returns the moves from this ring to `new`, in time linear in the tokens of both.
    #[must_use]
    pub fn diff(&self, new: &Self) -> MovementPlan {
        MovementPlan::between((&self.members, self.table.points()), (&new.members, new.table.points()))
    }

    /// Returns the fingerprint of the scheme and the members with their weights, in time linear in the number of
    /// members. Rings with equal fingerprints have equal owners for all keys.
    #[must_use]
    pub fn digest(&self) -> Digest {
        const { assert!(S::NAME.len() <= u16::MAX as usize, "a scheme's name has at most 65535 bytes") };
        Digest::of(S::NAME, &self.members)
    }

    fn of(members: Vec<Member>, table: Table) -> Self {
        let token_count = checked_token_count(&members).expect("invariant: members are checked first");
        assert_eq!(table.points().len(), token_count, "invariant: every virtual node has a token");
        Self { members: members.into(), table: Arc::new(table), scheme: PhantomData }
    }

    fn index_of(&self, id: &NodeId) -> Result<usize, Error> {
        member::find(&self.members, id).map_err(|_| Error::UnknownNode { node: id.clone() })
    }

    fn id(&self, point: &Point) -> &NodeId {
        &self.members[point.node as usize].id
    }
}

/// Creates a ring without members. No key has an owner.
impl<S: Scheme> Default for Ring<S> {
    fn default() -> Self {
        Self::of(Vec::new(), Table::new(&[]))
    }
}

// Derived traits would require the same traits of the scheme.
impl<S: Scheme> Clone for Ring<S> {
    fn clone(&self) -> Self {
        Self { members: Arc::clone(&self.members), table: Arc::clone(&self.table), scheme: PhantomData }
    }
}

impl<S: Scheme> PartialEq for Ring<S> {
    fn eq(&self, other: &Self) -> bool {
        self.members == other.members && self.table == other.table
    }
}

impl<S: Scheme> Eq for Ring<S> {}

impl<S: Scheme> fmt::Debug for Ring<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Ring").field("scheme", &S::NAME).field("members", &self.members).finish_non_exhaustive()
    }
}

fn points_of<S: Scheme>(id: &NodeId, node: u32, vnodes: Range<u32>) -> impl Iterator<Item = Point> {
    vnodes.map(move |vnode| Point { position: S::token_position(id, vnode), node, vnode })
}

/// Checks the only properties that a change can violate: the weight of the member at `index`, and the total.
fn check_weights(members: &[Member], index: usize) -> Result<(), Error> {
    let changed = &members[index];
    if changed.vnodes == 0 {
        return Err(Error::ZeroVnodes { node: changed.id.clone() });
    }
    checked_token_count(members).map(|_| ())
}

fn checked_token_count(members: &[Member]) -> Result<usize, Error> {
    let token_count: u64 = members.iter().map(|member| u64::from(member.vnodes)).sum();
    if token_count > u64::from(MAX_TOKENS) {
        return Err(Error::TooManyTokens { limit: MAX_TOKENS, received: token_count });
    }
    Ok(usize::try_from(token_count).expect("invariant: MAX_TOKENS fits"))
}

fn node_at(index: usize) -> u32 {
    u32::try_from(index).expect("invariant: no more members than tokens")
}
