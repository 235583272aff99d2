//! A leader and its followers.

use raft::{Body, Ignored, Index, Input, Mode, NodeId, Outcome, Payload, Recovered, RequestId, Term};

use crate::driver::{Driver, Output, accepted, append, config, position, recovered};

fn rejected(previous: u64, hint_term: u64, hint_index: u64) -> Body {
    Body::AppendRejected { previous: Index(previous), hint: position(hint_term, hint_index) }
}

fn mode(leader: &Driver, follower: u64) -> Mode {
    let follower = leader.raft.followers().find(|known| known.id == NodeId(follower));
    follower.expect("tracked").progress.mode()
}

fn matched(leader: &Driver, follower: u64) -> u64 {
    let follower = leader.raft.followers().find(|known| known.id == NodeId(follower));
    follower.expect("tracked").progress.matched().0
}

/// Counting replicas does not commit entries of earlier terms (Raft figure 8). Here this is entry 2, of term 2.
#[test]
fn an_entry_of_an_earlier_term_is_committed_only_with_a_newer_one() {
    let (mut leader, elected) = Driver::leader(5, recovered(3, &[1, 2]));
    assert_eq!(leader.raft.term(), Term(4));
    leader.persisted(&elected);
    for follower in [2, 3, 4] {
        leader.receive(follower, 4, accepted(2));
    }
    assert_eq!(leader.raft.commit_index(), Index(0), "four of five hold entry 2");
    leader.receive(2, 4, accepted(3));
    assert_eq!(leader.raft.commit_index(), Index(0), "two of five hold entry 3");
    let output = leader.receive(3, 4, accepted(3));
    assert_eq!((leader.raft.commit_index(), output.applied()), (Index(3), vec![1, 2, 3]));
}

fn propose_all(node: &mut Driver, lengths: &[usize]) -> Output {
    let commands = lengths.iter().map(|len| vec![7; *len].into()).collect();
    node.input(Input::ProposeAll { request: RequestId(1), commands })
}

#[test]
fn several_commands_share_one_write_and_one_append() {
    let mut leader = Driver::leader(3, Recovered::default()).0;
    leader.receive(2, 1, accepted(1));
    let output = propose_all(&mut leader, &[1, 2, 3]);
    assert_eq!(output.outcome(), Outcome::Appended { index: Index(4), term: Term(1) });
    assert_eq!((output.records.len(), output.appends_to(2).len()), (3, 1));
    let commands = [1, 2, 3].map(|len| Payload::Command(vec![7; len].into()));
    assert!(leader.raft.entries().iter().skip(1).map(|entry| &entry.payload).eq(&commands));
    leader.persisted(&output);
    assert_eq!(leader.receive(2, 1, accepted(4)).applied(), [2, 3, 4]);
    assert_eq!(propose_all(&mut leader, &[]), Output::default());
}

#[test]
fn several_commands_are_refused_together() {
    let mut follower = Driver::new(config(1, 3), Recovered::default());
    assert_eq!(propose_all(&mut follower, &[1, 1]).outcome(), Outcome::NotLeader { leader: None });
    let mut leader = Driver::leader(3, Recovered::default()).0;
    leader.propose(1);
    let half = leader.raft.config().max_uncommitted_bytes / 2;
    assert_eq!(propose_all(&mut leader, &[half, half]).outcome(), Outcome::Overloaded { bytes: 8 });
    assert_eq!(leader.raft.last_position().index, Index(2));
}

#[test]
fn only_a_leader_appends_a_proposal() {
    let mut node = Driver::new(config(1, 3), Recovered::default());
    assert_eq!(node.propose(1).outcome(), Outcome::NotLeader { leader: None });
    node.receive(2, 1, append(raft::Position::ZERO, &[1], 0));
    let refusal = node.propose(2);
    assert_eq!(refusal.outcome(), Outcome::NotLeader { leader: Some(NodeId(2)) });
    assert_eq!((refusal.write, node.raft.last_position().index), (None, Index(1)));

    let mut leader = Driver::leader(3, Recovered::default()).0;
    let outcome = leader.propose(3).outcome();
    assert_eq!(outcome, Outcome::Appended { index: Index(2), term: Term(1) });
}

#[test]
fn a_leader_sends_entries_before_they_are_durable() {
    let (mut leader, elected) = Driver::leader(3, Recovered::default());
    assert!(elected.write.is_some());
    assert!(elected.sends().all(|(_, _, after)| after.is_none()));
    leader.receive(2, 1, accepted(1));
    let proposal = leader.propose(1);
    assert_eq!(proposal.appends_to(2), [(1, vec![2])]);
    assert!(proposal.sends().all(|(_, _, after)| after.is_none()));
}

#[test]
fn a_matching_follower_receives_entries_without_waiting() {
    let mut leader = Driver::leader(3, Recovered::default()).0;
    leader.receive(2, 1, accepted(1));
    assert_eq!(mode(&leader, 2), Mode::Replicate);
    let appends: Vec<_> = (1..=3).flat_map(|id| leader.propose(id).appends_to(2)).collect();
    assert_eq!(appends, [(1, vec![2]), (2, vec![3]), (3, vec![4])]);
}

#[test]
fn a_probed_follower_receives_one_append_per_reply_or_heartbeat() {
    let mut leader = Driver::leader(3, Recovered::default()).0;
    assert_eq!(mode(&leader, 2), Mode::ProbeSent);
    let while_waiting: Vec<_> = (1..=3).flat_map(|id| leader.propose(id).appends_to(2)).collect();
    assert_eq!(while_waiting, []);
    assert_eq!(leader.fire().appends_to(2), [(0, vec![])], "the heartbeat repeats the probe");
    assert_eq!(leader.receive(2, 1, accepted(0)).appends_to(2), [(0, vec![1, 2, 3, 4])]);
}

#[test]
fn an_append_carries_at_most_the_configured_number_of_entries() {
    let mut leader = Driver::leader(3, recovered(1, &[1; 9])).0;
    // The follower is empty. The leader has 10 entries with its no-op, and sends 4 per append.
    let mut output = leader.receive(2, 2, rejected(9, 0, 0));
    let mut batches = Vec::new();
    while let [(previous, entries)] = output.appends_to(2).as_slice() {
        batches.push((*previous, entries.len()));
        output = leader.receive(2, 2, accepted(previous + entries.len() as u64));
    }
    assert_eq!(batches, [(0, 4), (4, 4), (8, 2)]);
    assert_eq!(matched(&leader, 2), 10);
}

#[test]
fn the_next_heartbeat_detects_a_lost_append() {
    let mut leader = Driver::leader(3, Recovered::default()).0;
    leader.receive(2, 1, accepted(1));
    assert_eq!(leader.propose(1).appends_to(2), [(1, vec![2])], "this one is lost");
    assert_eq!(leader.fire().appends_to(2), [(2, vec![])]);
    let output = leader.receive(2, 1, rejected(2, 1, 1));
    assert_eq!(output.appends_to(2), [(1, vec![2])]);
}

#[test]
fn the_next_heartbeat_replaces_a_lost_acknowledgement() {
    let (mut leader, elected) = Driver::leader(3, Recovered::default());
    leader.persisted(&elected);
    leader.receive(2, 1, accepted(0));
    assert_eq!(leader.raft.commit_index(), Index(0), "the answer to the no-op is lost");
    assert_eq!(leader.fire().appends_to(2), [(1, vec![])]);
    leader.receive(2, 1, accepted(1));
    assert_eq!(leader.raft.commit_index(), Index(1));
}

#[test]
fn repeated_and_reordered_acknowledgements_never_lower_the_match() {
    let mut leader = Driver::leader(3, Recovered::default()).0;
    leader.receive(2, 1, accepted(1));
    (1..=4).for_each(|id| drop(leader.propose(id)));
    for (ack, expected) in [(3, 3), (2, 3), (5, 5), (3, 5), (5, 5), (0, 5)] {
        let output = leader.receive(2, 1, accepted(ack));
        assert_eq!((matched(&leader, 2), output.appends_to(2)), (expected, vec![]), "after {ack}");
    }
}

#[test]
fn a_stale_rejection_never_moves_the_probe_back() {
    let mut leader = Driver::leader(3, recovered(1, &[1; 5])).0;
    // The follower rejects the probe at 5 and accepts the retry at 2 with its entries.
    assert_eq!(leader.receive(2, 2, rejected(5, 1, 2)).appends_to(2), [(2, vec![3, 4, 5, 6])]);
    leader.receive(2, 2, accepted(6));
    let duplicate = leader.receive(2, 2, rejected(5, 1, 2));
    assert_eq!(duplicate.ignored(), Some(raft::Ignored::StaleRejection));
    assert_eq!((matched(&leader, 2), duplicate.appends_to(2)), (6, vec![]));
    assert_eq!(mode(&leader, 2), Mode::Replicate);
}

#[test]
fn a_rejection_delivered_twice_moves_the_probe_once() {
    let mut leader = Driver::leader(3, recovered(1, &[1; 9])).0;
    assert_eq!(leader.receive(2, 2, rejected(9, 1, 6)).appends_to(2).len(), 1);
    let again = leader.receive(2, 2, rejected(9, 1, 6));
    assert_eq!(again.ignored(), Some(raft::Ignored::StaleRejection));
    assert_eq!(again.appends_to(2), []);
}

#[test]
fn followers_at_the_same_index_share_the_entries_sent() {
    let mut leader = Driver::leader(3, Recovered::default()).0;
    leader.receive(2, 1, accepted(1));
    leader.receive(3, 1, accepted(1));
    let output = leader.propose(1);
    let batches: Vec<_> = output
        .sends()
        .map(|(_, message, _)| match &message.body {
            Body::Append { entries, .. } => std::sync::Arc::as_ptr(entries).cast::<u8>(),
            other => panic!("expected an append, received {other:?}"),
        })
        .collect();
    assert_eq!(batches.len(), 2);
    assert_eq!(batches[0], batches[1]);
}

/// Replicates a leader's log to a follower until both are equal, and returns the number of rejections.
fn rejections_to_agreement(leader_log: &[u64], follower_log: &[u64]) -> usize {
    let (mut leader, mut output) = Driver::leader(3, recovered(20, leader_log));
    let mut follower = Driver::new(config(2, 3), recovered(20, follower_log));
    let mut rejection_count = 0;
    loop {
        let (_, message, _) = output.sends().find(|(to, ..)| *to == 2).expect("the leader continues");
        let answer = follower.receive(1, message.term.0, message.body.clone());
        let answer = answer.reply().0.clone();
        if matches!(answer, Body::AppendRejected { .. }) {
            rejection_count += 1;
        }
        output = leader.receive(2, 21, answer);
        if matched(&leader, 2) == leader.raft.last_position().index.0 {
            assert_eq!(Vec::from_iter(leader.raft.entries().iter()), Vec::from_iter(follower.raft.entries().iter()));
            return rejection_count;
        }
    }
}

#[test]
fn long_divergent_logs_converge_after_a_few_rejections() {
    let log = |terms: &[(u64, usize)]| -> Vec<u64> {
        terms.iter().flat_map(|(term, count)| std::iter::repeat_n(*term, *count)).collect()
    };
    let table = [
        ("equal", log(&[(1, 100)]), log(&[(1, 100)]), 0),
        ("follower short", log(&[(1, 500)]), log(&[(1, 10)]), 1),
        ("follower empty", log(&[(1, 300), (2, 300)]), log(&[]), 1),
        ("one deposed term", log(&[(1, 10), (5, 200)]), log(&[(1, 10), (3, 300)]), 1),
        ("three deposed terms", log(&[(1, 10), (5, 200)]), log(&[(1, 10), (2, 100), (3, 100), (4, 100)]), 1),
        ("later deposed term", log(&[(1, 10), (5, 200)]), log(&[(1, 10), (6, 100)]), 1),
        (
            "terms interleaved",
            log(&[(1, 10), (3, 100), (5, 100), (7, 100)]),
            log(&[(1, 10), (2, 100), (4, 100), (6, 100)]),
            3,
        ),
    ];
    for (situation, leader_log, follower_log, expected) in table {
        let rejection_count = rejections_to_agreement(&leader_log, &follower_log);
        assert_eq!(rejection_count, expected, "{situation}");
    }
}

#[test]
fn every_follower_receives_a_heartbeat_per_interval() {
    let mut leader = Driver::leader(3, Recovered::default()).0;
    let mut last = leader.now;
    for _ in 0..3 {
        let output: Output = leader.fire();
        assert_eq!(leader.now - last, leader.raft.config().heartbeat_interval);
        assert_eq!(output.sends().map(|(to, ..)| to).collect::<Vec<_>>(), [2, 3]);
        last = leader.now;
    }
}

/// This happens without any fault: two followers refuse the deposed leader, and it has stepped down before the second
/// refusal arrives.
#[test]
fn late_replies_to_a_deposed_leader_change_nothing() {
    let mut leader = Driver::leader(3, Recovered::default()).0;
    leader.receive(2, 5, rejected(0, 0, 0));
    let second = leader.receive(3, 5, rejected(0, 0, 0));
    assert_eq!((second.ignored(), second.write), (Some(Ignored::NotLeader), None));

    let mut restarted = Driver::new(config(1, 3), recovered(1, &[1]));
    let late = restarted.receive(2, 1, accepted(1));
    assert_eq!((late.ignored(), late.write), (Some(Ignored::NotLeader), None));
}
