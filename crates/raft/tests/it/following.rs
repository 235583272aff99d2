//! A follower and its log.

use raft::{Body, Ignored, Index, Input, NodeId, Outcome, Part, Position, Recovered, RequestId, Role};

use crate::driver::{Driver, accepted, append, config, members, position, recovered};

fn log_terms(driver: &Driver) -> Vec<u64> {
    driver.raft.entries().iter().map(|entry| entry.term.0).collect()
}

#[test]
fn a_stale_append_does_not_truncate_matching_entries() {
    let mut follower = Driver::new(config(1, 3), recovered(1, &[]));
    follower.receive(2, 1, append(Position::ZERO, &[1, 1, 1, 1], 0));
    let late = follower.receive(2, 1, append(Position::ZERO, &[1, 1], 0));
    assert_eq!(log_terms(&follower), [1, 1, 1, 1]);
    assert_eq!((late.write, late.reply().0), (None, &accepted(2)), "it acknowledges the verified entries");
}

#[test]
fn only_conflicting_entries_are_replaced() {
    let mut follower = Driver::new(config(1, 3), recovered(3, &[1, 1, 2, 2, 2]));
    let output = follower.receive(2, 3, append(position(1, 1), &[1, 2, 3], 0));
    assert_eq!(log_terms(&follower), [1, 1, 2, 3]);
    assert_eq!(output.records.len(), 2, "one truncation, one append: {:?}", output.records);
}

#[test]
fn a_rejected_append_changes_nothing_and_returns_a_hint() {
    let table: [(&[u64], Position, Position); 5] = [
        // The follower's log is too short. The logs may match at its last entry.
        (&[1, 1], position(3, 9), position(1, 2)),
        (&[], position(3, 9), Position::ZERO),
        // The terms at `previous` differ. Entries of a later term than the leader's cannot match.
        (&[1, 1, 4, 4], position(3, 4), position(1, 2)),
        (&[1, 1, 2, 2], position(3, 4), position(2, 4)),
        // The follower's log is too long and of a later term.
        (&[1, 4, 4, 4, 4], position(2, 3), position(1, 1)),
    ];
    for (log, previous, hint) in table {
        let mut follower = Driver::new(config(1, 3), recovered(5, log));
        let output = follower.receive(2, 5, append(previous, &[5], 9));
        let expected = Body::AppendRejected { previous: previous.index, hint };
        assert_eq!(output.reply().0, &expected, "log {log:?}, previous {previous}");
        assert_eq!(log_terms(&follower), log);
        assert_eq!(follower.raft.commit_index(), Index::ZERO);
    }
}

#[test]
fn a_follower_commits_only_verified_entries() {
    // The entries at 2 and 3 are of a deposed leader. The new leader has committed others there.
    let mut follower = Driver::new(config(1, 3), recovered(2, &[1, 1, 1]));
    let heartbeat = follower.receive(2, 2, append(position(1, 1), &[], 3));
    assert_eq!((follower.raft.commit_index(), heartbeat.applied()), (Index(1), vec![1]));

    let mut follower = Driver::new(config(1, 3), recovered(2, &[1, 1, 1]));
    follower.receive(2, 2, append(position(1, 1), &[1], 3));
    assert_eq!(follower.raft.commit_index(), Index(2));
}

#[test]
fn a_followers_commit_index_never_decreases() {
    let mut follower = Driver::new(config(1, 3), recovered(2, &[1, 1, 1]));
    follower.receive(2, 2, append(position(1, 3), &[], 3));
    assert_eq!(follower.raft.commit_index(), Index(3));
    follower.receive(2, 2, append(position(1, 1), &[], 1));
    follower.receive(3, 3, append(position(1, 3), &[], 0));
    assert_eq!(follower.raft.commit_index(), Index(3));
}

#[test]
fn every_entry_is_applied_once_and_in_order() {
    let mut follower = Driver::new(config(1, 3), recovered(1, &[1, 1, 1]));
    let mut applied = follower.receive(2, 1, append(position(1, 2), &[], 2)).applied();
    applied.extend(follower.receive(2, 1, append(position(1, 2), &[], 2)).applied());
    applied.extend(follower.receive(2, 1, append(position(1, 1), &[1, 1], 3)).applied());
    assert_eq!(applied, [1, 2, 3]);
    assert_eq!(follower.raft.applied_index(), Index(3));
}

#[test]
fn entries_and_snapshots_that_contradict_committed_entries_are_ignored() {
    let part = |last| Body::SnapshotPart(Part { last, members: members(3), total: 0, offset: 0, bytes: [].into() });
    for body in [append(position(1, 1), &[3], 0), part(position(3, 2)), part(position(1, 9))] {
        let mut follower = Driver::new(config(1, 3), recovered(3, &[1, 2, 2]));
        follower.receive(2, 3, append(position(2, 2), &[], 2));
        assert_eq!(follower.receive(2, 3, body).ignored(), Some(Ignored::ContradictsCommit));
        assert_eq!(log_terms(&follower), [1, 2, 2]);
    }
}

#[test]
fn a_learner_refuses_a_confirmed_read_whose_entry_never_arrives() {
    let mut learner = Driver::new(config(4, 3), recovered(1, &[1]));
    learner.receive(2, 1, append(position(1, 1), &[], 1));
    let asked = learner.input(Input::Read { request: RequestId(7) });
    let Body::ReadIndexRequest { question } = *asked.reply().0 else { panic!("expected a question") };
    learner.receive(2, 1, Body::ReadIndexReply { question, index: Index(2) });
    assert_eq!(learner.fire().outcome(), Outcome::NotLeader { leader: Some(NodeId(2)) });
    assert_eq!(learner.raft.next_deadline(), None);
}

#[test]
fn an_append_of_an_earlier_term_is_only_answered() {
    let mut follower = Driver::new(config(1, 3), recovered(5, &[1]));
    let deadline = follower.raft.next_deadline();
    let output = follower.receive(2, 4, append(position(1, 1), &[4], 2));
    let (_, message, _) = output.sends().next().expect("an answer");
    assert_eq!(message.term.0, 5, "its sender learns the term");
    assert!(matches!(message.body, Body::AppendRejected { .. }));
    assert_eq!((log_terms(&follower), follower.raft.commit_index()), (vec![1], Index::ZERO));
    assert_eq!((follower.raft.leader(), follower.raft.next_deadline()), (None, deadline));
}

#[test]
fn a_second_leader_of_a_term_is_ignored() {
    let mut follower = Driver::new(config(1, 3), Recovered::default());
    follower.receive(2, 1, append(Position::ZERO, &[1], 0));
    let output = follower.receive(3, 1, append(Position::ZERO, &[1, 1], 2));
    assert_eq!(output.ignored(), Some(raft::Ignored::SecondLeader));
    assert_eq!((output.sends().count(), log_terms(&follower)), (0, vec![1]));

    let mut leader = Driver::leader(3, Recovered::default()).0;
    let output = leader.receive(2, 1, append(Position::ZERO, &[], 0));
    assert_eq!(output.ignored(), Some(raft::Ignored::SecondLeader));
    assert_eq!(leader.raft.role(), Role::Leader);
}
