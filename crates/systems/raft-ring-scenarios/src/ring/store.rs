//! The state of a node, built from its records, and the decisions based on it. No I/O.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use ring::{KeyRange, MovementPlan, Position, Ring, Scheme};
use sim::{NodeId, content_hash, mix};

use super::record::Record;
use super::{Member, Members, Transfer, Versions};

/// The keys with checked preference lists.
pub(crate) const LISTED_KEYS: [u64; 4] = [0, 1, 2, 3];

/// The state of a node.
#[derive(Clone)]
pub(crate) struct Store<S: Scheme> {
    node: NodeId,
    /// The common first bytes of all member names.
    prefix: u32,
    /// The members of each epoch, from epoch 1 on.
    epochs: Vec<Members>,
    ring: Ring<S>,
    /// The movement plan from the previous epoch, as a hash.
    plan_hash: u64,
    /// The ranges on their way to this node, not accepted yet.
    awaited: Vec<Transfer>,
    /// The ranges on their way to another node, not released yet.
    leaving: Vec<Transfer>,
    /// The accepted ranges, by epoch and last position.
    accepted: BTreeSet<(u64, Position)>,
    /// The version of each key, by position and key.
    keys: BTreeMap<(Position, u64), u64>,
}

/// The responsibility for a key.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Duty {
    /// This node serves the key.
    Mine,
    /// This node will serve the key after it has accepted the range.
    Awaited,
    /// This node owns the key in the last known epoch. `None` if there are no members.
    Elsewhere(Option<NodeId>),
}

/// The state of an offer.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Offer {
    /// The node can accept the range now.
    Due,
    /// The node has accepted the range before.
    Accepted,
    /// The node must first release an overlapping range of an earlier epoch. Otherwise that release would remove the
    /// accepted keys.
    Blocked,
    /// The node does not know the epoch yet.
    Ahead,
}

impl<S: Scheme> Store<S> {
    /// Returns the state of a node without records.
    pub(crate) fn new(node: NodeId, prefix: u32) -> Store<S> {
        Store {
            node,
            prefix,
            epochs: Vec::new(),
            ring: Ring::default(),
            plan_hash: 0,
            awaited: Vec::new(),
            leaving: Vec::new(),
            accepted: BTreeSet::new(),
            keys: BTreeMap::new(),
        }
    }

    /// Applies a record.
    pub(crate) fn apply(&mut self, record: &Record) {
        match record {
            Record::Epoch(members) => {
                let named = |member: &Member| ring::Member { id: self.name(member.node), vnodes: member.vnodes };
                let members = members.iter().map(named);
                let ring = if self.derives_next() { derived(&self.ring, members) } else { Ring::with_scheme(members) };
                self.enter(ring.expect("the coordinator sends valid members"));
            }
            Record::Write { key, version } => {
                self.keys.insert((position::<S>(*key), *key), *version);
            }
            Record::Accept(transfer, versions) => {
                self.awaited.retain(|awaited| awaited != transfer);
                self.accepted.insert((transfer.epoch, transfer.range.end));
                self.keys.extend(versions.iter().map(|(key, version)| ((position::<S>(*key), *key), *version)));
            }
            Record::Release(transfer) => {
                self.leaving.retain(|leaving| leaving != transfer);
                self.keys.retain(|(position, _), _| !transfer.range.contains(*position));
            }
        }
    }

    /// Enters the next epoch, with this ring. Returns the movement plan from the previous epoch.
    pub(crate) fn enter(&mut self, ring: Ring<S>) -> MovementPlan {
        let plan = self.ring.diff(&ring);
        self.epochs.push(members_of(&ring));
        self.plan_hash = content_hash(&plan);
        self.ring = ring;
        let epoch = self.epoch();
        for movement in plan.moves() {
            // A range without an old owner has no keys to hand over.
            let (Some(from), Some(to)) = (&movement.from, &movement.to) else { continue };
            let transfer = Transfer { epoch, range: movement.range, from: node_of(from), to: node_of(to) };
            if transfer.from == self.node {
                self.leaving.push(transfer);
            }
            if transfer.to == self.node {
                self.awaited.push(transfer);
            }
        }
        plan
    }

    /// Returns the last known epoch, or 0 before the first.
    pub(crate) fn epoch(&self) -> u64 {
        self.epochs.len() as u64
    }

    /// Returns the members of up to `count_max` epochs, from `first` on.
    pub(crate) fn epochs_from(&self, first: u64, count_max: usize) -> Vec<Members> {
        let skipped = usize::try_from(first.saturating_sub(1)).unwrap_or(usize::MAX);
        self.epochs.iter().skip(skipped).take(count_max).cloned().collect()
    }

    pub(crate) fn ring(&self) -> &Ring<S> {
        &self.ring
    }

    /// Whether the next ring is derived from the current one. Otherwise it is built from its members, which takes longer.
    /// In each epoch, one node of four builds the ring, so `agreement` compares built rings with derived ones.
    fn derives_next(&self) -> bool {
        !(self.epoch() + u64::from(self.node.number())).is_multiple_of(4)
    }

    /// Returns a hash of the ring, its tokens, some lookups, and the movement plan from the previous epoch.
    pub(crate) fn digest(&self) -> u64 {
        let of_members = content_hash(&self.ring.digest());
        let token = |hash, ring::Token { position, node, vnode }: ring::Token<'_>| {
            let of_node = u64::from(node_of(node).number()) << 32 | u64::from(vnode);
            mix(mix(hash, position.0), of_node)
        };
        let of_tokens = self.ring.tokens().fold(of_members, token);
        let listed = LISTED_KEYS.map(|key| content_hash(&self.preference_list(key, usize::MAX)));
        listed.into_iter().fold(mix(of_tokens, self.plan_hash), mix)
    }

    /// Returns the nodes for this number of replicas of a key, beginning with the owner.
    pub(crate) fn preference_list(&self, key: u64, replicas: usize) -> Arc<[NodeId]> {
        self.ring.preference_list(&key.to_be_bytes(), replicas).into_iter().map(node_of).collect()
    }

    /// Returns the name of a node on the ring.
    pub(crate) fn name(&self, node: NodeId) -> ring::NodeId {
        let name = u64::from(self.prefix) << 16 | u64::from(node.number());
        ring::NodeId::new(&name.to_be_bytes()[2..]).expect("6 bytes are a valid name")
    }

    /// Returns the responsibility for a key.
    pub(crate) fn duty(&self, key: u64) -> Duty {
        let position = position::<S>(key);
        let owner = self.ring.owner_at(position).map(node_of);
        if owner != Some(self.node) {
            Duty::Elsewhere(owner)
        } else if self.awaited.iter().any(|awaited| awaited.range.contains(position)) {
            Duty::Awaited
        } else {
            Duty::Mine
        }
    }

    /// Returns the version of a key, or 0 if it was never written. This node must serve the key.
    pub(crate) fn version(&self, key: u64) -> u64 {
        self.keys.get(&(position::<S>(key), key)).copied().unwrap_or_default()
    }

    /// Returns all stored keys, with positions and versions.
    pub(crate) fn keys(&self) -> impl Iterator<Item = (Position, u64, u64)> {
        self.keys.iter().map(|((position, key), version)| (*position, *key, *version))
    }

    pub(crate) fn awaited(&self) -> &[Transfer] {
        &self.awaited
    }

    pub(crate) fn leaving(&self) -> &[Transfer] {
        &self.leaving
    }

    /// Whether this node has the whole range: it awaits no part of it from an earlier epoch.
    pub(crate) fn is_whole(&self, transfer: &Transfer) -> bool {
        !self.awaited.iter().any(|awaited| awaited.epoch < transfer.epoch && intersect(awaited.range, transfer.range))
    }

    /// Returns the stored keys in a range, with versions.
    pub(crate) fn within(&self, range: KeyRange) -> Versions {
        // Keys are in the order of their positions, so only a wrapping range needs to look at all of them.
        let KeyRange { start, end } = range;
        let (first, last) = if start < end { (start, end) } else { (Position(0), Position(u64::MAX)) };
        let held =
            self.keys.range((first, 0)..=(last, u64::MAX)).filter(|((position, _), _)| range.contains(*position));
        held.map(|((_, key), version)| (*key, *version)).collect()
    }

    /// Returns the state of an offer. `None` if no plan moves this range to this node.
    pub(crate) fn judge(&self, transfer: &Transfer) -> Option<Offer> {
        let leaves = |leaving: &Transfer| leaving.epoch < transfer.epoch && intersect(leaving.range, transfer.range);
        if transfer.epoch > self.epoch() {
            Some(Offer::Ahead)
        } else if self.accepted.contains(&(transfer.epoch, transfer.range.end)) {
            Some(Offer::Accepted)
        } else if !self.awaited.contains(transfer) {
            None
        } else if self.leaving.iter().any(leaves) {
            Some(Offer::Blocked)
        } else {
            Some(Offer::Due)
        }
    }
}

/// Returns the position of a key.
pub(crate) fn position<S: Scheme>(key: u64) -> Position {
    Ring::<S>::position_of(&key.to_be_bytes())
}

/// Returns the node with this name.
pub(crate) fn node_of(name: &ring::NodeId) -> NodeId {
    let number = name.as_bytes().last_chunk().expect("a name ends with a number");
    NodeId::node(u16::from_be_bytes(*number))
}

/// Returns the members of a ring, in the form sent to other nodes.
pub(crate) fn members_of<S: Scheme>(ring: &Ring<S>) -> Members {
    let member = |member: &ring::Member| Member { node: node_of(&member.id), vnodes: member.vnodes };
    ring.members().iter().map(member).collect::<Arc<_>>()
}

/// Returns the ring of these members, derived from an old one by leaves, joins and new weights.
fn derived<S: Scheme>(old: &Ring<S>, members: impl Iterator<Item = ring::Member>) -> Result<Ring<S>, ring::Error> {
    let members: Vec<ring::Member> = members.collect();
    let is_member = |id: &ring::NodeId| members.iter().any(|member| member.id == *id);
    let mut gone = old.members().iter().filter(|member| !is_member(&member.id));
    let rest = gone.try_fold(old.clone(), |ring, member| ring.without_node(&member.id))?;
    members.iter().try_fold(rest, |ring, member| match ring.vnodes(&member.id) {
        None => ring.with_node(member.id.clone(), member.vnodes),
        Some(vnodes) if vnodes == member.vnodes => Ok(ring),
        Some(_) => ring.with_vnodes(&member.id, member.vnodes),
    })
}

/// Whether two ranges overlap. If they do, one of them contains the end of the other.
fn intersect(one: KeyRange, other: KeyRange) -> bool {
    one.contains(other.end) || other.contains(one.end)
}

#[cfg(test)]
mod tests {
    use ring::V1;

    use super::*;

    const N2: NodeId = NodeId::node(2);
    const N3: NodeId = NodeId::node(3);

    /// Returns a node with this number of known epochs. n2 is alone in epoch 1, n3 joins in epoch 2, and leaves in
    /// epoch 3.
    fn knowing(node: NodeId, epochs: usize) -> Store<V1> {
        let [one, other] = [N2, N3].map(|node| Member { node, vnodes: 4 });
        let members: [Members; 3] = [[one].into(), [one, other].into(), [one].into()];
        let mut store = Store::new(node, 7);
        members[..epochs].iter().for_each(|members| store.apply(&Record::Epoch(members.clone())));
        store
    }

    fn hand_over(from: &mut Store<V1>, to: &mut Store<V1>, transfer: &Transfer) {
        let versions = from.within(transfer.range);
        to.apply(&Record::Accept(*transfer, versions));
        from.apply(&Record::Release(*transfer));
    }

    #[test]
    fn range_moves_away_and_back_with_all_its_keys() {
        let (mut n2, mut n3) = (knowing(N2, 1), knowing(N3, 1));
        (0..100).for_each(|key| n2.apply(&Record::Write { key, version: key + 1 }));
        let before: Vec<_> = n2.keys().collect();
        for (store, epochs) in [(&mut n2, 1..3), (&mut n3, 1..3)] {
            let all = knowing(N2, 3).epochs_from(1, 3);
            all[epochs].iter().for_each(|members| store.apply(&Record::Epoch(members.clone())));
        }
        let there = n2.leaving().to_vec();
        assert!(!there.is_empty() && there == n3.awaited(), "n3 awaits the ranges that leave n2");
        there.iter().for_each(|transfer| hand_over(&mut n2, &mut n3, transfer));
        assert_eq!(n2.keys().count() + n3.keys().count(), 100);
        assert!(n3.keys().count() > 0, "n3 got some keys");
        n3.leaving().to_vec().iter().for_each(|transfer| hand_over(&mut n3, &mut n2, transfer));
        assert_eq!(n2.keys().collect::<Vec<_>>(), before);
        assert!((0..100).all(|key| n2.duty(key) == Duty::Mine && n3.duty(key) == Duty::Elsewhere(Some(N2))));
    }

    #[test]
    fn a_derived_ring_equals_a_ring_built_from_its_members() {
        let member = |(number, vnodes)| Member { node: NodeId::node(number), vnodes };
        let epochs = [vec![(2, 4)], vec![(2, 4), (3, 9)], vec![(2, 4), (3, 5)], vec![(2, 8), (3, 5)], vec![(3, 5)]];
        let mut stores = [2, 3, 4, 5].map(|number| Store::<V1>::new(NodeId::node(number), 7));
        for members in epochs {
            let record = Record::Epoch(members.into_iter().map(member).collect());
            let ways = stores.each_ref().map(Store::derives_next);
            assert_eq!(ways.iter().filter(|derives| **derives).count(), 3, "one node builds the ring");
            stores.iter_mut().for_each(|store| store.apply(&record));
            assert!(stores.iter().all(|store| store.digest() == stores[0].digest()), "{record:?}");
        }
    }

    #[test]
    fn no_node_serves_a_moving_key() {
        let (n2, n3) = (knowing(N2, 2), knowing(N3, 2));
        for key in 0..100 {
            let duties = (n2.duty(key), n3.duty(key));
            let moving = (Duty::Elsewhere(Some(N3)), Duty::Awaited);
            assert!(duties == moving || duties == (Duty::Mine, Duty::Elsewhere(Some(N2))), "{key}: {duties:?}");
        }
    }

    #[test]
    fn judge_returns_the_state_of_an_offer() {
        let (there, back) = (knowing(N2, 3).leaving()[0], knowing(N2, 3).awaited()[0]);
        assert_eq!(knowing(N3, 1).judge(&there), Some(Offer::Ahead));
        assert_eq!(knowing(N2, 3).judge(&there), None, "n2 gives this range away");
        let mut n3 = knowing(N3, 3);
        assert_eq!(n3.judge(&there), Some(Offer::Due));
        assert!(n3.leaving().iter().all(|leaving| !n3.is_whole(leaving)), "n3 has not received the range yet");
        n3.apply(&Record::Accept(there, [].into()));
        assert_eq!(n3.judge(&there), Some(Offer::Accepted));
        let mut n2 = knowing(N2, 3);
        assert_eq!(n2.judge(&back), Some(Offer::Blocked));
        n2.leaving().to_vec().iter().for_each(|leaving| n2.apply(&Record::Release(*leaving)));
        assert_eq!(n2.judge(&back), Some(Offer::Due));
    }

    #[test]
    fn ranges_intersect_if_one_contains_the_end_of_the_other() {
        let range = |start, end| KeyRange { start: Position(start), end: Position(end) };
        for (one, other, expected) in [
            (range(10, 20), range(20, 30), false),
            (range(10, 20), range(19, 30), true),
            (range(10, 20), range(12, 14), true),
            (range(30, 5), range(5, 30), false),
            (range(30, 5), range(4, 6), true),
            (range(7, 7), range(1, 2), true),
        ] {
            assert_eq!((intersect(one, other), intersect(other, one)), (expected, expected), "{one} and {other}");
        }
    }
}
