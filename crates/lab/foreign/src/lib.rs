//! Published protocol crates under the harness: unmodified, from the registry, and hosted as by their users.
//!
//! The documentation of each crate defines its promises. A violation can be a bug of the crate, of the adapter or of
//! the checker. `docs/results/findings` describes the bugs of the crates.
//!
//! The stored cases are in `sim-seeds/foreign` of the repository. Tests find them through the link
//! `crates/lab/sim-seeds`, beside the lock file.
//!
//! ```
//! let names: Vec<String> = foreign::registry().iter().map(|scenario| scenario.name().to_owned()).collect();
//! assert!(names.contains(&"foreign/omnipaxos".to_owned()));
//! ```
//!
//! # Map
//!
//! | module | scenarios |
//! |---|---|
//! | [`foca`](mod@foca) | group membership by SWIM with suspicion: correct use, the examples of the crate, and misuse |
//! | [`omnipaxos`](mod@omnipaxos) | a replicated log by Sequence Paxos and Ballot Leader Election: correct use, uses with known bugs, and misuse |
//! | [`raft_rs`] | a map of texts, replicated by `raft` |

#![forbid(unsafe_code)]
#![deny(clippy::float_arithmetic)]

#[cfg(feature = "registry")]
pub mod foca;
pub mod omnipaxos;
#[cfg(feature = "registry")]
pub mod raft_rs;

/// Returns every scenario of this crate, in the order of lists and campaigns.
#[cfg(feature = "registry")]
pub fn registry() -> Vec<campaign::Scenario> {
    let omnipaxos = omnipaxos::USAGES.into_iter().map(omnipaxos::hosted);
    omnipaxos.chain(foca::USAGES.map(foca::hosted)).chain(raft_rs::scenarios()).collect()
}
