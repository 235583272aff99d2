//! Our ring beside its floor: look-ups, construction and a join, and how evenly it spreads keys.

use std::hint::black_box;

use ring::{Member, NodeId, Position, Ring};

use crate::ring_floor::{Floor, position_of};
use crate::row::{Results, Row, Unit};
use crate::turns::{Effort, in_turns, unit_ns};

/// The number of virtual nodes for each node.
pub(crate) const VNODES: u32 = 150;

/// The measured numbers of nodes.
const NODES: [u32; 3] = [10, 100, 1_000];

/// Measures the ring, and how evenly it spreads keys.
///
/// # Panics
///
/// If the ring and the floor disagree about the owner of a key.
pub(crate) fn measure(Effort { events, rounds }: Effort) -> Results {
    let keys = keys(events);
    let pairs = NODES.map(Pair::new);
    let [.., largest] = &pairs;
    let look_ups = pairs.iter().map(|pair| pair.look_up_row(&keys, rounds));
    let others = [largest.batch_row(&keys, rounds), largest.build_row(rounds), largest.join_row(rounds)];
    look_ups.chain(others).chain(pairs.iter().map(|pair| pair.balance_row(&keys))).collect()
}

/// Returns a function that looks up positions. The hashes of keys would hide a slower search.
pub(crate) fn search_work(node_count: u32, key_count: u64) -> impl FnOnce() {
    let ring = Pair::new(node_count).ring;
    let positions: Vec<Position> = keys(key_count).iter().map(|key| Position(position_of(key))).collect();
    move || positions.into_iter().for_each(|position| _ = black_box(ring.owner_at(position)))
}

/// Returns a function that lets a node join.
pub(crate) fn join_work(node_count: u32) -> impl FnOnce() {
    let (ring, joining) = (Pair::new(node_count).ring, node_id(&name(node_count)));
    move || drop(black_box(ring.with_node(joining, VNODES)))
}

/// A ring and a floor with the same nodes.
struct Pair {
    names: Vec<String>,
    ring: Ring,
    floor: Floor,
}

impl Pair {
    fn new(node_count: u32) -> Pair {
        let names: Vec<String> = (0..node_count).map(name).collect();
        Pair { ring: ring_of(&names), floor: Floor::new(&names, VNODES), names }
    }

    fn node_count(&self) -> u32 {
        self.names.len() as u32
    }

    /// Returns the number of keys of each node. Panics if the ring and the floor disagree.
    fn loads(&self, keys: &[Key]) -> Vec<u64> {
        let mut loads = vec![0; self.names.len()];
        for key in keys {
            let node = self.floor.owner(key) as usize;
            let (ours, floors) = (self.ring.owner(key), &self.names[node]);
            let agree = ours.is_some_and(|ours| ours.as_bytes() == floors.as_bytes());
            assert!(agree, "the ring and the floor differ on {}: {ours:?}, {floors:?}", key.escape_ascii());
            loads[node] += 1;
        }
        loads
    }

    fn balance_row(&self, keys: &[Key]) -> Row {
        let mean = keys.len() as f64 / f64::from(self.node_count());
        let fullest = self.loads(keys).into_iter().max().unwrap_or(0) as f64;
        Row::exact(format!("most keys over the mean, {} nodes", self.node_count()), Unit::Count, fullest / mean)
    }

    fn look_up_row(&self, keys: &[Key], rounds: u32) -> Row {
        let name = format!("a look-up, {} nodes", self.node_count());
        in_turns(name, &["sorted points"], rounds, || {
            [key_ns(keys, |key| self.ring.owner(key)), key_ns(keys, |key| self.floor.owner(key))]
        })
    }

    fn batch_row(&self, keys: &[Key], rounds: u32) -> Row {
        let name = format!("a look-up in a batch, {} nodes", self.node_count());
        let batch = || self.ring.owners(keys).for_each(|owner| _ = black_box(owner));
        in_turns(name, &["SHA-1 alone"], rounds, || {
            [unit_ns(keys.len() as u64, batch), key_ns(keys, |key| position_of(key))]
        })
    }

    fn build_row(&self, rounds: u32) -> Row {
        in_turns(format!("a new ring, {} nodes", self.node_count()), &["sorted points"], rounds, || {
            [unit_ns(1, || ring_of(&self.names)), unit_ns(1, || Floor::new(&self.names, VNODES))]
        })
    }

    fn join_row(&self, rounds: u32) -> Row {
        const JOINS: u64 = 20;
        let joining = node_id(&name(self.node_count()));
        let join = || self.ring.with_node(joining.clone(), VNODES).expect("the name is new");
        let tokens: Vec<[u64; 2]> = self.ring.tokens().map(|token| [token.position.0, token.vnode.into()]).collect();
        in_turns(format!("a join, {} nodes", self.node_count()), &["a copy of the tokens"], rounds, || {
            [
                unit_ns(JOINS, || (0..JOINS).for_each(|_| drop(black_box(join())))),
                unit_ns(JOINS, || (0..JOINS).for_each(|_| drop(black_box(tokens.clone())))),
            ]
        })
    }
}

#[inline]
fn key_ns<T>(keys: &[Key], owner: impl Fn(&Key) -> T) -> f64 {
    unit_ns(keys.len() as u64, || keys.iter().for_each(|key| drop(black_box(owner(key)))))
}

fn name(node: u32) -> String {
    format!("node-{node:04}:7000")
}

fn node_id(name: &str) -> NodeId {
    NodeId::new(name).expect("a name of 14 bytes")
}

fn ring_of(names: &[String]) -> Ring {
    let members = names.iter().map(|name| Member { id: node_id(name), vnodes: VNODES });
    Ring::new(members).expect("names are all different, and there are few")
}

/// A key: 16 hexadecimal digits.
type Key = [u8; 16];

/// Returns different keys, from the output of SplitMix64 for seed 1 (Steele et al. 2014, *Fast Splittable Pseudorandom
/// Number Generators*).
fn keys(count: u64) -> Vec<Key> {
    let numbers = (1..=count).map(|index| splitmix64(index.wrapping_mul(0x9e37_79b9_7f4a_7c15).wrapping_add(1)));
    let key = |number: u64| format!("{number:016x}").into_bytes().try_into().expect("16 digits are 16 bytes");
    numbers.map(key).collect()
}

fn splitmix64(mut state: u64) -> u64 {
    state = (state ^ (state >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    state = (state ^ (state >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    state ^ (state >> 31)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_are_those_of_the_published_generator() {
        let [first, second, third] = keys(3).try_into().expect("three keys");
        assert_eq!([&first, &second, &third], [b"910a2dec89025cc1", b"beeb8da1658eec67", b"f893a2eefb32555e"]);
    }

    /// Checks each point and both its neighbours, because a wrong search fails there.
    #[test]
    fn the_ring_and_the_floor_agree_everywhere() {
        for node_count in [1, 2, 7, 40] {
            let pair = Pair::new(node_count);
            let points = pair.ring.tokens().map(|token| token.position.0);
            for position in points.flat_map(|at| [at - 1, at, at + 1]).chain([0, u64::MAX]) {
                let owner = pair.ring.owner_at(Position(position)).map(NodeId::as_bytes);
                let floors = &pair.names[pair.floor.owner_at(position) as usize];
                assert_eq!(owner, Some(floors.as_bytes()), "{position:x} of {node_count} nodes");
            }
        }
    }

    #[test]
    #[should_panic(expected = "the ring and the floor differ on ")]
    fn different_owners_are_refused() {
        let pair = Pair::new(7);
        let other = Pair { floor: Floor::new(&pair.names, VNODES - 1), ..pair };
        other.loads(&keys(1_000));
    }

    #[test]
    fn ten_nodes_have_similar_shares() {
        let row = Pair::new(10).balance_row(&keys(20_000));
        assert!((1.0..1.5).contains(&row.ours.median), "{row:?}");
    }
}
