//! The owners of keys, by the least code for this ring scheme.
//!
//! The floor consists of the sorted positions of scheme `ring-v1`, the node of each, and an index by their top bits. It
//! does not check its input or distinguish virtual nodes. It has no changes and no plans: other nodes need a new floor.
//! It relies on SHA-1 to spread the positions evenly.

use sha1::{Digest, Sha1};

/// The sorted points of all nodes, with an index.
pub(crate) struct Floor {
    /// The positions, followed by the end of the circle, so that each search stops.
    positions: Vec<u64>,
    /// The node of each position, followed by the node of the first position.
    nodes: Vec<u32>,
    index: Index,
}

impl Floor {
    /// Returns a floor with `vnodes` virtual nodes for each name. The names are in ascending order.
    ///
    /// # Panics
    ///
    /// If there is no point.
    pub(crate) fn new(names: &[String], vnodes: u32) -> Floor {
        let unsorted = points(names, vnodes);
        let index = Index::new(&unsorted);
        let sorted = index.sort(&unsorted);
        let mut positions: Vec<u64> = Vec::with_capacity(sorted.len() + 1);
        positions.extend(sorted.iter().map(|point| point.position));
        positions.push(u64::MAX);
        let mut nodes: Vec<u32> = Vec::with_capacity(sorted.len() + 1);
        nodes.extend(sorted.iter().map(|point| point.node));
        nodes.push(sorted[0].node);
        Floor { positions, nodes, index }
    }

    /// Returns the number of the node that owns a key.
    #[inline]
    pub(crate) fn owner(&self, key: &[u8]) -> u32 {
        self.owner_at(position_of(key))
    }

    /// Returns the number of the node that owns a position.
    #[inline]
    pub(crate) fn owner_at(&self, position: u64) -> u32 {
        let mut at = self.index.start(position);
        while self.positions[at] < position {
            at += 1;
        }
        self.nodes[at]
    }
}

#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Point {
    position: u64,
    node: u32,
}

fn points(names: &[String], vnodes: u32) -> Vec<Point> {
    let mut points = Vec::with_capacity(names.len() * vnodes as usize);
    for (node, name) in (0..).zip(names) {
        let mut preimage =
            [b"ring-v1".as_slice(), &(name.len() as u16).to_be_bytes(), name.as_bytes(), &[0; 4]].concat();
        let number_at = preimage.len() - 4;
        points.extend((0..vnodes).map(|vnode| {
            preimage[number_at..].copy_from_slice(&vnode.to_be_bytes());
            Point { position: position_of(&preimage), node }
        }));
    }
    points
}

#[inline]
pub(crate) fn position_of(bytes: &[u8]) -> u64 {
    let hash: [u8; 20] = Sha1::digest(bytes).into();
    let (first, _) = hash.split_first_chunk().expect("20 bytes are at least 8");
    u64::from_be_bytes(*first)
}

/// The first position for each value of the top bits. There are 1 to 2 buckets for each position.
struct Index {
    shift: u32,
    starts: Vec<u32>,
}

impl Index {
    fn new(points: &[Point]) -> Index {
        let bucket_count = points.len().next_power_of_two().max(2);
        let mut index = Index { shift: u64::BITS - bucket_count.ilog2(), starts: vec![0; bucket_count + 1] };
        for point in points {
            index.starts[(point.position >> index.shift) as usize + 1] += 1;
        }
        let mut before_count = 0;
        for start in &mut index.starts {
            before_count += *start;
            *start = before_count;
        }
        index
    }

    #[inline]
    fn start(&self, position: u64) -> usize {
        self.starts[(position >> self.shift) as usize] as usize
    }

    /// Sorts the points. Each point first goes into its bucket, and then before the greater ones in this bucket.
    fn sort(&self, points: &[Point]) -> Vec<Point> {
        let mut next = self.starts.clone();
        let mut sorted = vec![Point::default(); points.len()];
        for point in points {
            let next = &mut next[(point.position >> self.shift) as usize];
            sorted[*next as usize] = *point;
            *next += 1;
        }
        for end in 1..sorted.len() {
            let mut at = end;
            while at > 0 && sorted[at - 1] > sorted[at] {
                sorted.swap(at - 1, at);
                at -= 1;
            }
        }
        sorted
    }
}
