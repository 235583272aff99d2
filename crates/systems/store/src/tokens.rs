//! The positions of the tokens of each node.

use std::array;
use std::sync::OnceLock;

use ring::{NodeId, Position, Scheme, V1};

/// The tokens of each node on the ring.
pub(crate) const VNODES: u32 = 128;

/// [`V1`] with a table of the tokens of low node numbers. Each change of the placement needs all tokens, and so does its replay.
pub(crate) enum Tokens {}

static POSITIONS: [OnceLock<[Position; VNODES as usize]>; 256] = [const { OnceLock::new() }; 256];

impl Scheme for Tokens {
    const NAME: &'static str = V1::NAME;

    fn key_position(key: &[u8]) -> Position {
        V1::key_position(key)
    }

    fn token_position(node: &NodeId, vnode: u32) -> Position {
        let &[0, number] = node.as_bytes() else { return V1::token_position(node, vnode) };
        let all = || array::from_fn(|vnode| V1::token_position(node, vnode as u32));
        POSITIONS[usize::from(number)].get_or_init(all)[vnode as usize]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn positions_equal_those_of_v1() {
        for (number, vnode) in [(1_u16, 0), (257, 0), (1, VNODES - 1), (255, 5)] {
            let node = NodeId::new(number.to_be_bytes()).expect("a name");
            assert_eq!(Tokens::token_position(&node, vnode), V1::token_position(&node, vnode));
        }
    }
}
