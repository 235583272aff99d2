//! Replicas in different zones.

use std::collections::BTreeSet;
use std::fmt;
use std::num::NonZeroUsize;
use std::sync::Arc;

use crate::id::{Error, NodeId};
use crate::member::{self, Member};
use crate::position::Position;
use crate::ring::Ring;
use crate::scheme::{Scheme, V1};

/// A group of nodes that can fail together, such as a rack or a data centre.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Zone(Arc<str>);

impl From<&str> for Zone {
    fn from(name: &str) -> Self {
        Self(name.into())
    }
}

impl fmt::Display for Zone {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// A ring that assigns each key to several nodes, in as many zones as possible.
///
/// A node that joins replaces at most one replica of each key. When a node leaves, all other replicas stay.
///
/// ```
/// use std::num::NonZeroUsize;
/// use ring::{Error, Layout, Member, NodeId, ReplicaPlan, Zone};
///
/// let node = |id: &str, zone| Ok::<_, Error>((Member { id: NodeId::new(id)?, vnodes: 64 }, Zone::from(zone)));
/// let two = NonZeroUsize::new(2).unwrap();
/// let mut nodes = vec![node("ada", "east")?, node("bob", "east")?, node("eve", "west")?];
/// let old = Layout::new(nodes.clone(), two)?;
/// let eve = NodeId::new("eve")?;
/// assert!(old.replicas(b"apples").contains(&&eve), "the only node in the west has every key");
///
/// // A second node in the west takes keys only from eve.
/// nodes.push(node("dan", "west")?);
/// let plan = ReplicaPlan::between(&old, &Layout::new(nodes, two)?);
/// assert!(plan.moves().iter().all(|movement| movement.drops().eq([&eve])));
/// # Ok::<(), Error>(())
/// ```
pub struct Layout<S: Scheme = V1> {
    ring: Ring<S>,
    /// The zone of each member, in the order of [`Ring::members`].
    zones: Arc<[Zone]>,
    zone_count: usize,
    replica_count: NonZeroUsize,
}

impl Layout {
    /// Creates a layout of these members under scheme [`V1`]. Their order does not matter.
    ///
    /// # Errors
    ///
    /// See [`Ring::with_scheme`].
    pub fn new(members: impl IntoIterator<Item = (Member, Zone)>, replica_count: NonZeroUsize) -> Result<Self, Error> {
        Self::with_scheme(members, replica_count)
    }
}

impl<S: Scheme> Layout<S> {
    /// Creates a layout of these members under the scheme `S`. Their order does not matter.
    ///
    /// # Errors
    ///
    /// See [`Ring::with_scheme`].
    pub fn with_scheme(
        members: impl IntoIterator<Item = (Member, Zone)>,
        replica_count: NonZeroUsize,
    ) -> Result<Self, Error> {
        let mut members: Vec<_> = members.into_iter().collect();
        members.sort_unstable();
        let (members, zones): (Vec<_>, Vec<_>) = members.into_iter().unzip();
        let zone_count = zones.iter().collect::<BTreeSet<_>>().len();
        Ok(Self { ring: Ring::with_scheme(members)?, zones: zones.into(), zone_count, replica_count })
    }

    /// Returns the ring of the members. Zones do not affect its tokens, owners or digest, so layouts with equal rings
    /// can have different replicas.
    #[must_use]
    pub fn ring(&self) -> &Ring<S> {
        &self.ring
    }

    /// Returns the zone of a node, or `None` if it is not a member.
    #[must_use]
    pub fn zone(&self, id: &NodeId) -> Option<&Zone> {
        member::find(self.ring.members(), id).ok().map(|index| &self.zones[index])
    }

    /// Returns the replicas of a key. See [`Layout::replicas_at`].
    #[must_use]
    pub fn replicas(&self, key: &[u8]) -> Vec<&NodeId> {
        self.replicas_at(S::key_position(key))
    }

    /// Returns the replicas of a position, beginning with its owner.
    ///
    /// The list takes the first node of each zone, clockwise. If there are too few zones, the skipped nodes follow in the
    /// same order. If there are too few members, the list has all of them.
    #[must_use]
    pub fn replicas_at(&self, position: Position) -> Vec<&NodeId> {
        // A quota for each zone would spread replicas more evenly. But a new zone lowers the quota, so one join would
        // also move keys between old nodes.
        let replica_count = self.replica_count.get();
        let zone_count = self.zone_count.min(replica_count);
        let mut seen = BTreeSet::new();
        let firsts: Vec<_> =
            self.ring.walk(position).filter(|node| seen.insert(self.zone(node))).take(zone_count).collect();
        let skipped = self.ring.walk(position).filter(|node| !firsts.contains(node));
        firsts.iter().copied().chain(skipped).take(replica_count).collect()
    }
}

// Derived traits would require the same traits of the scheme.
impl<S: Scheme> Clone for Layout<S> {
    fn clone(&self) -> Self {
        Self { ring: self.ring.clone(), zones: Arc::clone(&self.zones), ..*self }
    }
}

impl<S: Scheme> fmt::Debug for Layout<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Layout")
            .field("ring", &self.ring)
            .field("zones", &self.zones)
            .field("replica_count", &self.replica_count)
            .finish_non_exhaustive()
    }
}
