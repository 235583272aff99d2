//! The hosted crates under `check()`, and their documented bugs.
//!
//! | module | tests |
//! |---|---|
//! | `foca`, `omnipaxos`, `raft_rs` | correct use passes, misuse is found |
//! | `findings` | documented bugs still occur |

mod findings;
mod foca;
mod omnipaxos;
mod raft_rs;
