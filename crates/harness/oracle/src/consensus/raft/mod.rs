//! Properties that only Raft promises. They compare the terms of entries, or rely on its elections.

mod backtracking;
mod change_rule;
mod commit_rule;
mod election_safety;
mod leader_append_only;
mod leader_completeness;
mod leader_vote;
mod lease_exclusive;
mod lease_promise;
mod log_matching;
mod match_truth;
mod no_disruption;
mod progress_sanity;
mod read_quorum;
mod vote_once;
mod vote_quorum;
mod vote_up_to_date;
mod voters_in_force;

pub use backtracking::Backtracking;
pub(crate) use change_rule::ChangeRule;
pub(crate) use commit_rule::CommitRule;
pub use election_safety::ElectionSafety;
pub use leader_append_only::LeaderAppendOnly;
pub(crate) use leader_completeness::LeaderCompleteness;
pub use leader_vote::LeaderVote;
pub use lease_exclusive::LeaseExclusive;
pub use lease_promise::LeasePromise;
pub use log_matching::LogMatching;
pub use match_truth::MatchTruth;
pub use no_disruption::NoDisruption;
pub use progress_sanity::ProgressSanity;
pub use read_quorum::ReadQuorum;
pub use vote_once::VoteOnce;
pub(crate) use vote_quorum::VoteQuorum;
pub use vote_up_to_date::VoteUpToDate;
pub(crate) use voters_in_force::VotersInForce;
