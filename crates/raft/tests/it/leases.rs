//! Leases, and the promises of followers on which they rest.

use std::time::Duration;

use raft::{Body, Config, Effect, Ignored, Input, NodeId, Recovered, RequestId, Term};

use crate::driver::{Driver, accepted, config, position, recovered};

/// The shortest election timeout.
const PROMISE: Duration = Duration::from_millis(150);
/// A fifth less, for the drift of the clocks.
const LEASE: Duration = Duration::from_millis(120);
const INSTANT: Duration = Duration::from_nanos(1);
const READ: Input = Input::Read { request: RequestId(1) };

fn leasing() -> Config {
    Config { check_quorum: true, lease_drift_ppm: Some(200_000), ..config(1, 3) }
}

/// Returns a leader of three nodes, with a committed no-op.
fn leader() -> Driver {
    let mut leader = Driver::new(leasing(), Recovered::default());
    let campaign = leader.fire();
    leader.persisted(&campaign);
    let elected = leader.receive(2, 1, Body::VoteReply { granted: true });
    leader.persisted(&elected);
    leader.receive(2, 1, accepted(1));
    leader
}

/// Asserts that a node of term 1 ignores candidates for the length of a promise, and votes afterwards.
fn assert_is_bound(mut node: Driver) {
    let last = position(0, 0);
    let vote = Body::VoteRequest { last, is_transfer: false };
    node.now += PROMISE - INSTANT;
    assert_eq!(node.receive(3, 1, Body::PreVoteRequest { last }).ignored(), Some(Ignored::LeaderAlive));
    assert_eq!(node.receive(3, 2, vote.clone()).ignored(), Some(Ignored::LeaderAlive));
    assert_eq!(node.raft.term(), Term(1));
    node.now += INSTANT;
    assert_eq!(node.receive(3, 2, vote).reply().0, &Body::VoteReply { granted: true });
}

#[test]
fn a_follower_that_confirms_a_leader_ignores_candidates() {
    let mut follower = Driver::new(leasing(), recovered(1, &[]));
    follower.now += 2 * PROMISE;
    assert_eq!(follower.receive(2, 1, Body::Confirm { round: 1 }).reply().0, &Body::Confirmed { round: 1 });
    assert_is_bound(follower);
}

/// The disk does not tell whether the node has confirmed a leader just before its crash.
#[test]
fn a_restarted_node_ignores_candidates_as_if_it_had_just_confirmed_a_leader() {
    assert_is_bound(Driver::new(leasing(), recovered(1, &[])));
}

#[test]
fn a_lease_begins_with_its_round_and_leaves_room_for_the_drift() {
    let mut leader = leader();
    let begun = leader.now;
    leader.input(READ);
    assert!(!leader.raft.has_lease(begun), "nobody has confirmed it yet");
    leader.now += LEASE / 2;
    leader.receive(2, 1, Body::Confirmed { round: 1 });

    leader.now = begun + LEASE - INSTANT;
    assert_eq!(leader.input(READ).effects, [Effect::Read { request: RequestId(1) }]);
    leader.now += INSTANT;
    let late = leader.input(READ);
    assert_eq!((late.sends().count(), late.effects.len()), (2, 2), "it only asks both followers: {late:?}");
}

#[test]
fn a_transfer_ends_the_lease_and_no_round_renews_it() {
    let mut leader = leader();
    leader.input(READ);
    leader.receive(2, 1, Body::Confirmed { round: 1 });
    assert!(leader.raft.has_lease(leader.now));

    leader.input(Input::Transfer { request: RequestId(2), to: NodeId(2) });
    leader.input(READ);
    let confirmed = leader.receive(2, 1, Body::Confirmed { round: 2 });
    assert_eq!(confirmed.effects, [Effect::Read { request: RequestId(1) }]);
    assert!(!leader.raft.has_lease(leader.now));
}
