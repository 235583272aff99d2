//! Rejected settings, ignored messages, and state digests.

use std::error::Error as _;
use std::time::Duration;

use raft::{
    Body, Config, ConfigError, Effects, Error, Ignored, Index, Input, NodeId, Part, Position, Raft, Recovered,
    RequestId,
};

use crate::driver::{Driver, accepted, append, config, members, position, recovered};

#[test]
fn invalid_settings_are_rejected_with_expected_and_received_values() {
    let ms = Duration::from_millis;
    type Change = fn(&mut Config);
    let table: [(Change, ConfigError); 13] = [
        (|c| c.founders = vec![], ConfigError::NoVoters),
        (|c| c.founders = vec![NodeId(2), NodeId(1), NodeId(2)], ConfigError::DuplicateMember { node: NodeId(2) }),
        (
            |c| c.election_timeout_max = Duration::from_millis(149),
            ConfigError::TimeoutRangeReversed { min: ms(150), max: ms(149) },
        ),
        (
            |c| c.election_timeout_max = Duration::MAX,
            ConfigError::TimeoutTooLong { longest: Config::LONGEST_TIMEOUT, max: Duration::MAX },
        ),
        (|c| c.heartbeat_interval = Duration::ZERO, ConfigError::NoHeartbeatInterval),
        (
            |c| c.heartbeat_interval = Duration::from_millis(150),
            ConfigError::HeartbeatTooSlow { below: ms(150), received: ms(150) },
        ),
        (|c| c.max_entries_per_append = 0, ConfigError::EmptyAppends),
        (|c| c.max_entries_in_flight = 0, ConfigError::EmptyWindow),
        (|c| c.max_bytes_in_flight = 0, ConfigError::EmptyWindow),
        (|c| c.lease_drift_ppm = Some(0), ConfigError::LeaseWithoutCheckQuorum),
        (
            |c| (c.check_quorum, c.lease_drift_ppm) = (true, Some(1_000_000)),
            ConfigError::DriftTooHigh { below: 1_000_000, received: 1_000_000 },
        ),
        (|c| c.max_message_bytes = 0, ConfigError::EmptyMessages),
        (|c| c.max_uncommitted_bytes = 0, ConfigError::NoProposals),
    ];
    for (change, expected) in table {
        let mut config = config(1, 3);
        change(&mut config);
        let error = Raft::new(Duration::ZERO, config, Recovered::default()).expect_err("refused");
        let source = error.source().expect("the cause").to_string();
        assert!(source.contains("expected"), "{source}");
        assert_eq!(error, Error::Config(expected));
    }
}

#[test]
fn ignored_messages_are_counted_by_reason_and_change_nothing() {
    let impossible_term = u64::MAX;
    let table = [
        (2, 3, Body::VoteReply { granted: true }, Ignored::StaleTerm),
        (2, 4, Body::VoteReply { granted: true }, Ignored::LateVote),
        (2, 4, Body::AppendRejected { previous: Index(0), hint: Position::ZERO }, Ignored::StaleRejection),
        (2, 4, Body::PartWanted { last: position(1, 1), offset: 0 }, Ignored::StaleRequest),
        (9, 9, accepted(1), Ignored::Stranger),
        (1, 9, append(Position::ZERO, &[], 0), Ignored::Impostor),
        (2, impossible_term, append(Position::ZERO, &[], 0), Ignored::Malformed),
        (2, 9, append(position(1, 1), &[5, 4], 0), Ignored::Malformed),
        (2, 4, append(Position::ZERO, &[], 0), Ignored::SecondLeader),
        (2, 4, accepted(99), Ignored::AckBeyondLog),
    ];
    for (from, term, body, reason) in table {
        let mut leader = Driver::leader(3, recovered(3, &[1])).0;
        // Any reply shows that the follower is alive, so this must be known before.
        leader.receive(2, 4, accepted(0));
        let before = leader.raft.digest(leader.now);
        let count_before = leader.raft.ignored().get(reason);
        let output = leader.receive(from, term, body);
        assert_eq!((output.ignored(), output.effects.len()), (Some(reason), 1));
        assert_eq!(leader.raft.ignored().get(reason), count_before + 1, "{reason}");
        assert_eq!(leader.raft.digest(leader.now), before, "{reason}");
    }

    let mut follower = Driver::new(config(1, 3), recovered(4, &[]));
    assert_eq!(follower.receive(2, 4, accepted(0)).ignored(), Some(Ignored::NotLeader));
    let rejection = Body::AppendRejected { previous: Index(0), hint: Position::ZERO };
    assert_eq!(follower.receive(2, 4, rejection).ignored(), Some(Ignored::NotLeader));
}

#[test]
fn nodes_with_equal_behaviour_have_equal_digests() {
    let digest = |driver: &Driver| driver.raft.digest(driver.now);
    let history = |start: u64| {
        let mut node = Driver::new(config(1, 3), Recovered::default());
        let later = Duration::from_secs(start);
        node.raft = Raft::new(later, config(1, 3), Recovered::default()).expect("a valid node");
        node.now = later;
        let first = node.receive(2, 1, append(Position::ZERO, &[1], 0));
        node.persisted(&first);
        node
    };
    assert_eq!(digest(&history(0)), digest(&history(77)), "times are relative to now");

    let mut ignored_one = history(0);
    ignored_one.receive(9, 1, accepted(1));
    assert_eq!(digest(&history(0)), digest(&ignored_one), "counters do not influence behaviour");

    // The second node wrote more often, but both have the same state now.
    let mut once = Driver::new(config(1, 3), Recovered::default());
    let write = once.receive(2, 1, append(Position::ZERO, &[1, 1], 0));
    once.persisted(&write);
    let mut twice = Driver::new(config(1, 3), Recovered::default());
    for (previous, terms) in [(Position::ZERO, &[1]), (position(1, 1), &[1])] {
        let write = twice.receive(2, 1, append(previous, terms, 0));
        twice.persisted(&write);
    }
    assert_eq!(digest(&once), digest(&twice));
}

#[test]
fn every_state_with_different_behaviour_has_its_own_digest() {
    let digest = |driver: &Driver| driver.raft.digest(driver.now);
    let mut digests = Vec::new();
    let mut node = Driver::new(config(1, 3), recovered(1, &[1]));
    digests.push(("recovered", digest(&node)));
    node.now = Duration::from_millis(10);
    digests.push(("less time left", digest(&node)));
    let entered = node.receive(2, 2, Body::VoteRequest { last: Position::ZERO, is_transfer: false });
    digests.push(("later term", digest(&node)));
    node.persisted(&entered);
    digests.push(("term durable", digest(&node)));
    let voted = node.receive(3, 2, Body::VoteRequest { last: position(1, 1), is_transfer: false });
    digests.push(("vote", digest(&node)));
    node.persisted(&voted);
    node.receive(3, 2, append(position(1, 1), &[], 0));
    digests.push(("leader known", digest(&node)));
    let appended = node.receive(3, 2, append(position(1, 1), &[2], 0));
    digests.push(("entry", digest(&node)));
    node.persisted(&appended);
    digests.push(("entry durable", digest(&node)));
    node.receive(3, 2, append(position(1, 1), &[2], 1));
    digests.push(("commit", digest(&node)));
    let part = |last, total, bytes: &[u8]| {
        Body::SnapshotPart(Part { last, members: members(3), total, offset: 0, bytes: bytes.into() })
    };
    node.receive(3, 2, part(position(2, 9), 3, b"x"));
    digests.push(("part of a snapshot", digest(&node)));
    node.receive(3, 2, part(position(2, 8), 0, &[]));
    digests.push(("snapshot", digest(&node)));

    let (mut leader, elected) = Driver::leader(5, Recovered::default());
    digests.push(("leader", digest(&leader)));
    leader.receive(2, 1, accepted(1));
    digests.push(("acknowledged", digest(&leader)));
    leader.input(Input::Read { request: RequestId(1) });
    digests.push(("read", digest(&leader)));
    leader.receive(3, 1, accepted(1));
    leader.persisted(&elected);
    digests.push(("round of confirmations", digest(&leader)));
    leader.receive(2, 1, Body::Confirmed { round: 1 });
    digests.push(("confirmation", digest(&leader)));
    leader.input(Input::Transfer { request: RequestId(2), to: NodeId(2) });
    digests.push(("transfer", digest(&leader)));

    let steady = Config { pre_vote: true, check_quorum: true, ..config(1, 3) };
    let mut node = Driver::new(steady, Recovered::default());
    digests.push(("other settings", digest(&node)));
    node.fire();
    digests.push(("pre-vote", digest(&node)));
    node.receive(2, 1, append(Position::ZERO, &[], 0));
    digests.push(("leader alive", digest(&node)));
    node.now += Duration::from_millis(150);
    digests.push(("leader no longer known alive", digest(&node)));

    let mut values: Vec<u64> = digests.iter().map(|(_, value)| *value).collect();
    values.sort_unstable();
    values.dedup();
    assert_eq!(values.len(), digests.len(), "{digests:x?}");
}

/// The stranger can be a member by an entry that the old leader lacks. Only its replies would be unfounded.
#[test]
fn a_leader_follows_a_stranger_that_leads_a_later_term() {
    let mut leader = Driver::leader(3, recovered(3, &[1])).0;
    let answer = leader.receive(9, 5, append(position(1, 1), &[], 0));
    assert_eq!((answer.reply().0, leader.raft.leader()), (&accepted(1), Some(NodeId(9))));
}

#[test]
fn the_order_of_voters_in_the_settings_has_no_effect() {
    let mut reversed = config(1, 5);
    reversed.founders.reverse();
    let mut a = Driver::new(config(1, 5), Recovered::default());
    let mut b = Driver::new(reversed, Recovered::default());
    assert_eq!(a.fire(), b.fire());
    assert_eq!(a.raft.digest(a.now), b.raft.digest(b.now));
}

#[test]
#[should_panic(expected = "expected empty effects, received those of an earlier step")]
fn a_step_with_effects_of_an_earlier_step_panics() {
    let mut raft = Raft::new(Duration::ZERO, config(1, 3), Recovered::default()).expect("a valid node");
    let mut effects = Effects::new();
    let now = raft.next_deadline().expect("a follower waits");
    raft.step(now, Input::Deadline, &mut effects);
    raft.step(now, Input::Deadline, &mut effects);
}
