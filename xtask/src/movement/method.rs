//! Four ways to assign keys to nodes, and the share that each is expected to move.

use std::fmt;

use ring::{Member, NodeId, Position, Ring, Scheme, V1};

pub(super) const KEY_COUNT: u64 = 50_000;
pub(super) const VNODES: u32 = 256;

/// A change of the number of nodes.
#[derive(Clone, Copy)]
pub(super) struct Growth {
    pub(super) from: u64,
    pub(super) to: u64,
}

/// A part of all keys.
#[derive(Clone, Copy)]
pub(super) struct Share {
    pub(super) per_mille: u64,
}

#[derive(Clone, Copy)]
pub(super) enum Method {
    Modulo,
    Rendezvous,
    Jump,
    Ring,
}

impl Method {
    pub(super) const ALL: [Method; 4] = [Method::Modulo, Method::Rendezvous, Method::Jump, Method::Ring];

    pub(super) fn name(self) -> &'static str {
        match self {
            Method::Modulo => "modulo",
            Method::Rendezvous => "rendezvous",
            Method::Jump => "jump",
            Method::Ring => "ring",
        }
    }

    /// Returns the share that moves on average, for uniform hashes.
    pub(super) fn expected(self, Growth { from, to }: Growth) -> Share {
        match self {
            Method::Modulo => Share::of(to - gcd(from, to), to),
            Method::Rendezvous | Method::Jump | Method::Ring => Share::of(to - from, to),
        }
    }

    pub(super) fn measure(self, Growth { from, to }: Growth) -> Share {
        let (old, new) = (ring(from), ring(to));
        let moves = |hash: &u64| match self {
            Method::Modulo => hash % from != hash % to,
            Method::Rendezvous => rendezvous(*hash, from) != rendezvous(*hash, to),
            Method::Jump => jump(*hash, from) != jump(*hash, to),
            Method::Ring => old.owner_at(Position(*hash)) != new.owner_at(Position(*hash)),
        };
        let hashes = (0..KEY_COUNT).map(|key| V1::key_position(format!("key-{key}").as_bytes()).0);
        Share::of(hashes.filter(moves).count() as u64, KEY_COUNT)
    }
}

impl Share {
    fn of(part: u64, whole: u64) -> Share {
        Share { per_mille: (1000 * part + whole / 2) / whole }
    }
}

impl fmt::Display for Share {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{} %", self.per_mille / 10, self.per_mille % 10)
    }
}

impl fmt::Display for Growth {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} → {}", self.from, self.to)
    }
}

/// Thaler and Ravishankar 1998, *Using Name-Based Mappings to Increase Hit Rates*.
fn rendezvous(hash: u64, node_count: u64) -> Option<u64> {
    (0..node_count).max_by_key(|node| V1::key_position([hash, *node].map(u64::to_be_bytes).as_flattened()))
}

/// Lamping and Veach 2014, *A Fast, Minimal Memory, Consistent Hash Algorithm*, with integers in place of floats.
fn jump(mut hash: u64, node_count: u64) -> u64 {
    let mut node = 0;
    loop {
        hash = hash.wrapping_mul(2_862_933_555_777_941_757).wrapping_add(1);
        match ((node + 1) << 31) / ((hash >> 33) + 1) {
            next if next < node_count => node = next,
            _ => return node,
        }
    }
}

fn ring(node_count: u64) -> Ring {
    let member = |node| Member { id: NodeId::new(format!("node-{node}")).expect("the name is short"), vnodes: VNODES };
    Ring::new((0..node_count).map(member)).expect("the names differ")
}

fn gcd(a: u64, b: u64) -> u64 {
    if b == 0 { a } else { gcd(b, a % b) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn jump_matches_the_published_vector() {
        assert_eq!(jump(256, 1024), 520);
    }

    #[test]
    fn each_method_follows_its_law() {
        let growth = Growth { from: 6, to: 9 };
        assert_eq!(Method::ALL.map(|method| method.expected(growth).per_mille), [667, 333, 333, 333]);
        // Each tolerance is three standard deviations. The ring's is larger, because its tokens are random too.
        for (method, tolerance) in Method::ALL.into_iter().zip([7, 7, 7, 30]) {
            let (measured, expected) = (method.measure(growth), method.expected(growth));
            assert!(measured.per_mille.abs_diff(expected.per_mille) <= tolerance, "{}: {measured}", method.name());
        }
    }
}
