//! The schemes of the two scenarios.

use std::cell::RefCell;
use std::sync::LazyLock;

use ring::{NodeId, Position, Scheme, V1};

/// The highest value of the knob `keys`.
pub(super) const KEYS_MAX: u64 = 256;

/// [`V1`] with a memory of its results. Each node of a run needs the same positions, again after each restart. SHA-1 would
/// take a fifth of the run for them.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Wide {}

/// V1 reduced to the first 8 bits of each position. Most tokens share their position with other tokens and with keys.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Narrow {}

static KEYS: LazyLock<Vec<Position>> =
    LazyLock::new(|| (0..KEYS_MAX).map(|key| V1::key_position(&key.to_be_bytes())).collect());

/// A name, and the positions of its first tokens.
type Tokens = (Option<NodeId>, Vec<Position>);

thread_local! {
    /// The tokens of the last name with each last byte. The names of one run differ in this byte.
    static TOKENS: RefCell<[Tokens; 256]> = const { RefCell::new([const { (None, Vec::new()) }; 256]) };
}

impl Scheme for Wide {
    const NAME: &'static str = V1::NAME;

    fn key_position(key: &[u8]) -> Position {
        let number = key.try_into().ok().and_then(|bytes| usize::try_from(u64::from_be_bytes(bytes)).ok());
        number.and_then(|number| KEYS.get(number).copied()).unwrap_or_else(|| V1::key_position(key))
    }

    fn token_position(node: &NodeId, vnode: u32) -> Position {
        TOKENS.with_borrow_mut(|all| {
            let (name, positions) = &mut all[node.as_bytes().last().copied().map_or(0, usize::from)];
            if name.as_ref() != Some(node) {
                *name = Some(node.clone());
                positions.clear();
            }
            while positions.len() <= vnode as usize {
                positions.push(V1::token_position(node, positions.len() as u32));
            }
            positions[vnode as usize]
        })
    }
}

impl Scheme for Narrow {
    const NAME: &'static str = "narrow-8";

    fn key_position(key: &[u8]) -> Position {
        first_8_bits(Wide::key_position(key))
    }

    fn token_position(node: &NodeId, vnode: u32) -> Position {
        first_8_bits(Wide::token_position(node, vnode))
    }
}

fn first_8_bits(Position(position): Position) -> Position {
    Position(position >> 56 << 56)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn remembered_positions_equal_those_of_v1() {
        for (name, vnode) in [("a1", 3), ("b1", 1), ("a1", 0), ("a2", 7), ("a1", 9)] {
            let node = NodeId::new(name).expect("a name");
            assert_eq!(Wide::token_position(&node, vnode), V1::token_position(&node, vnode));
        }
        for key in [&3_u64.to_be_bytes()[..], &KEYS_MAX.to_be_bytes(), b"key"] {
            assert_eq!(Wide::key_position(key), V1::key_position(key));
        }
    }
}
