//! Replicated logs with terms and elected leaders: Raft, Paxos, Zab and similar protocols.
//!
//! `docs/reference/raft-invariants.md` in the repository describes each property.
//!
//! | protocol | checks |
//! |---|---|
//! | any replicated log | [`log_safety`], and [`Progress`] |
//! | Raft | [`raft_safety`], and [`Progress`]; [`checks`] has both |
//! | Raft with changing voters | [`raft_safety_with_changes`], and [`Progress`] |
//! | Multi-Paxos | [`paxos_safety`], and [`Progress`] |
//! | Zab | [`zab_safety`], and [`Progress`] |
//!
//! These sets omit the properties whose facts not every adapter reports, such as [`ReadFloor`] and [`SnapshotContent`].
//! Add them one by one.
//!
//! # Map
//!
//! | module | holds |
//! |---|---|
//! | `log` | the properties of any replicated log, one in each file |
//! | `raft` | the properties that only Raft promises |
//! | `paxos`, `zab` | the same for Multi-Paxos and for Zab |
//! | `rule` | lets several properties share one model |
//! | `by_kind` | lets a fact skip the checkers that ignore its kind |
//! | `model` | disks, voters and committed entries, derived from the facts |
//! | `fact`, `voters` | the facts |
//!
//! # Reporting facts
//!
//! An adapter reports the facts of a step in this order: the new term, the vote, the new role, changes to the log,
//! match indices and the commit index, promises to others, applied entries.
//!
//! [`LogFact::Voted`] and [`LogFact::Shown`] are promises to others. Report them at the moment when the message may
//! leave. If it has to wait for a write, attach the fact to that write by [`Io::when_durable`](sim::Io::when_durable).
//!
//! At a boot, report each recovered entry, then [`LogFact::Restarted`]. The checkers expect these entries to be
//! durable, so call [`Io::sync_surviving`](sim::Io::sync_surviving).
//!
//! If the entries of a protocol have no term, as in Sequence Paxos, report term 0 for each of them. Ballots still count
//! as terms.
//!
//! The log of Multi-Paxos has gaps. Its adapter reports [`LogFact::Accepted`] in place of all other changes to the log, and the
//! proposals on disk as [`LogFact::Recovered`]. Applied entries have term 0.

mod by_kind;
mod fact;
mod log;
mod model;
mod paxos;
mod raft;
mod rule;
#[cfg(test)]
mod story;
mod voters;
mod zab;

use std::time::Duration;

use sim::{Checks, LivenessProperty, Property};

use self::by_kind::ByKind;
use self::rule::{List, Rules};

pub use fact::{Acknowledged, Entry, Limit, LogFact, Read, Replicated, Work};
pub use log::{
    AtRest, CommitBounds, CommittedPrefix, CompactionBounds, DeclaredLimits, DurableSurvives, Integrity, LogOrder,
    Progress, ReadContent, ReadFloor, ReadMonotonic, SnapshotContent, StateMachineSafety, TermMonotonic, prefix,
};
pub use paxos::{AcceptedSurvives, OneValuePerSlot, PromiseKept};
pub use raft::{
    Backtracking, ElectionSafety, LeaderAppendOnly, LeaderVote, LeaseExclusive, LeasePromise, LogMatching, MatchTruth,
    NoDisruption, ProgressSanity, ReadQuorum, VoteOnce, VoteUpToDate,
};
pub use voters::Voters;
pub use zab::PrimaryOrder;

/// Returns the safety properties of any replicated log.
///
/// If a step violates several properties, the first one is reported. Causes come before their consequences.
pub fn log_safety<P: Replicated>() -> impl Checks<P> {
    log_safety_with((), Rules::new().with::<log::AckedIsDurable>())
}

/// Returns [`raft_safety`], and demands [`Progress`] within `bound` of the heal.
pub fn checks<P: Replicated>(bound: Duration) -> impl Checks<P> {
    (raft_safety(), LivenessProperty::new("liveness", bound, Progress::default()))
}

/// Returns the safety properties of Raft, which include [`log_safety`]. All nodes of the case are voters.
pub fn raft_safety<P: Replicated>() -> impl Checks<P> {
    raft_safety_with(Rules::new())
}

/// Returns the safety properties of Raft with changing voters. The adapter reports [`LogFact::Configured`] and
/// [`LogFact::Adopted`].
pub fn raft_safety_with_changes<P: Replicated>() -> impl Checks<P> {
    raft_safety_with(Rules::new().with::<raft::VotersInForce>().with::<raft::ChangeRule>())
}

/// Returns agreement, validity and integrity: the properties of atomic broadcast. They need only [`LogFact::Proposed`] and
/// [`LogFact::Applied`].
pub fn broadcast_safety<P: Replicated>() -> impl Checks<P> {
    (
        Property::new("state_machine_safety", StateMachineSafety::default()),
        Property::new("integrity", Integrity::default()),
    )
}

/// Returns the safety properties of Multi-Paxos, which include [`broadcast_safety`].
pub fn paxos_safety<P: Replicated>() -> impl Checks<P> {
    (
        Property::new("term_monotonic", TermMonotonic::default()),
        Property::new("election_safety", ElectionSafety::default()),
        Property::new("promise_kept", PromiseKept::default()),
        Property::new("accepted_survives", AcceptedSurvives::default()),
        Property::new("one_value_per_slot", OneValuePerSlot::default()),
        broadcast_safety(),
    )
}

/// Returns the safety properties of Zab, which include [`log_safety`]. The term of an entry is its epoch. A leader reports
/// [`LogFact::Elected`] when it becomes the primary.
pub fn zab_safety<P: Replicated>() -> impl Checks<P> {
    (
        Property::new("election_safety", ElectionSafety::default()),
        Property::new("primary_order", PrimaryOrder::default()),
        log_safety(),
        Property::new("integrity", Integrity::default()),
    )
}

fn raft_safety_with<P: Replicated>(rules: Rules<impl List>) -> impl Checks<P> {
    let elections = (
        Property::new("election_safety", ElectionSafety::default()),
        Property::new("leader_vote", LeaderVote::default()),
        Property::new("vote_once", VoteOnce::default()),
        Property::new("vote_up_to_date", VoteUpToDate::default()),
    );
    let replication = (
        Property::new("leader_append_only", LeaderAppendOnly::default()),
        Property::new("log_matching", LogMatching::default()),
        Property::new("progress_sanity", ProgressSanity::default()),
        Property::new("match_truth", MatchTruth::default()),
    );
    let rules = rules
        .with::<raft::VoteQuorum>()
        .with::<raft::LeaderCompleteness>()
        .with::<log::AckedIsDurable>()
        .with::<raft::CommitRule>();
    ByKind((elections, log_safety_with(replication, rules)))
}

/// Puts the checks of a protocol's replication, and its rules, in their places among those of any log.
fn log_safety_with<P: Replicated>(replication: impl Checks<P>, rules: Rules<impl List>) -> impl Checks<P> {
    let order =
        (Property::new("term_monotonic", TermMonotonic::default()), Property::new("log_order", LogOrder::default()));
    let agreement = (
        Property::new("commit_bounds", CommitBounds::default()),
        Property::new("committed_prefix", CommittedPrefix::default()),
        Property::new("state_machine_safety", StateMachineSafety::default()),
    );
    let disks = (rules.with::<log::AppliedIsHeld>(), Property::new("durable_survives", DurableSurvives::default()));
    (order, replication, agreement, disks)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::story::survives_random_events;

    const LINES: &[&str] = &[
        "boots",
        "crashes",
        "recovered #/# a",
        "restarted #",
        "restarted # $",
        "enters #",
        "casts # $",
        "shows #",
        "voted # $",
        "elected #",
        "deposed #",
        "configures #/# $",
        "configures #/# $ $ and $",
        "appends #/# a",
        "appends #/# b",
        "truncates #",
        "durable #/# a",
        "durable #/# b",
        "accepts #/# a",
        "accepts #/# b",
        "forgets #",
        "applies #/# a",
        "applies #/# b",
        "commits #",
        "matched # $ # #",
        "c1 asks",
        "c1 answered # a",
        "uses # of #",
        "proposes a",
        "adopts $",
        "adopts at # $",
        "leased #",
        "confirms # $",
        "pre-votes # $",
        "nominates # $",
        "compacts # # #",
        "asked #",
        "serves #",
        "snapshot # a",
        "c1 shown $ # #",
        "c1 shown $ # # a",
        "c1 shown $ # # a b",
    ];

    #[test]
    fn checkers_survive_events_after_a_violation() {
        let unlisted = (
            Property::new("backtracking", Backtracking::default()),
            Property::new("compaction_bounds", CompactionBounds::default()),
            Property::new("lease_exclusive", LeaseExclusive::default()),
            Property::new("declared_limits", DeclaredLimits),
            Property::new("integrity", Integrity::default()),
            Property::new("snapshot_content", SnapshotContent::default()),
        );
        let more = (
            Property::new("read_quorum", ReadQuorum::default()),
            Property::new("lease_promise", LeasePromise::new(|_| Duration::from_millis(9))),
            Property::new("no_disruption", NoDisruption::default()),
            Property::new("read_content", ReadContent::default()),
            Property::new("read_floor", ReadFloor::default()),
            Property::new("read_monotonic", ReadMonotonic::default()),
        );
        survives_random_events::<story::History>(
            (checks(Duration::ZERO), raft_safety_with_changes(), unlisted, more, paxos_safety(), zab_safety()),
            LINES,
        );
    }
}
