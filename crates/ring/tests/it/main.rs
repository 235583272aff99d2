//! Tests of the ring through its public interface.
//!
//! | module | contents |
//! |---|---|
//! | `naive` | a reference implementation: unsorted tokens and a linear scan |
//! | `schemes` | schemes with colliding tokens |
//! | `arbitrary` | random members, changes and positions to check |
//! | `laws` | properties of every ring: one owner per key, complete ranges, all tokens, no dependence on history |
//! | `movement` | properties of two rings: monotonicity, exact plans |
//! | `walks` | the clockwise order of nodes, and preference lists |
//! | `zones` | replicas in zones, and their plans |
//! | `collisions`, `edges` | hand-made cases: tokens at one position; the ends of the circle and a crowded bucket |
//! | `refusals` | errors, and a ring without members |
//! | `sha1_collision` | two strings with the same SHA-1, as keys and as names |
//! | `golden` | scheme V1 against independent test vectors |
//! | `balance` | the shares of fixed rings within statistical bounds |

mod arbitrary;
mod balance;
mod collisions;
mod edges;
mod golden;
mod laws;
mod movement;
mod naive;
mod refusals;
mod schemes;
mod sha1_collision;
mod walks;
mod zones;
