//! Properties of Multi-Paxos. "§…" cites *Paxos Made Simple* (Lamport 2001).

mod accepted_survives;
mod one_value_per_slot;
mod promise_kept;

pub use accepted_survives::AcceptedSurvives;
pub use one_value_per_slot::OneValuePerSlot;
pub use promise_kept::PromiseKept;
