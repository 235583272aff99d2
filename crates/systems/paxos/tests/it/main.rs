//! Runs with a known result. The scenario `paxos` covers random ones.

mod cluster;

use paxos::Input::{Campaign, Heartbeat, Resign};
use paxos::{
    Ballot, Body, Config, Effect, Effects, Eligibility, Input, Message, NodeId, Paxos, Recovered, Refusal, Role, Slot,
    Snapshot, Value,
};

use self::cluster::Cluster;

/// Returns a cluster in which n1 leads.
fn led() -> Cluster {
    let mut cluster = Cluster::new(Eligibility::AnyNode);
    cluster.run(1, Campaign);
    cluster
}

#[test]
fn followers_learn_of_chosen_values_from_the_next_request() {
    let mut cluster = led();
    assert_eq!(cluster.propose(1, "ab").states(), ["ab", "a", "a"]);
    assert_eq!(cluster.run(1, Heartbeat).states(), ["ab"; 3]);
}

#[test]
fn nodes_never_share_a_ballot_even_after_a_restart() {
    let mut cluster = Cluster::new(Eligibility::AnyNode);
    cluster.connect(&[]);
    let ballots = [1, 2, 3, 3, 1].map(|node| cluster.restart(node).run(node, Campaign).core(node).promised());
    assert_eq!(ballots, [1, 2, 3, 6, 4].map(Ballot));
}

#[test]
fn new_leader_fills_a_gap_with_a_no_op() {
    let mut cluster = led();
    cluster.connect(&[1]).propose(1, "a");
    // n2 gets slot 2. Its answer is lost, so it never gets slot 1.
    let (.., request) = cluster.propose(1, "b").sent.last().cloned().expect("an accept request");
    cluster.run(2, Input::Message { from: NodeId(1), message: request });
    cluster.connect(&[2, 3]).run(3, Campaign).propose(3, "c");
    assert_eq!(cluster.states()[2], "-bc");
}

/// Figure 1 of the Zab paper. `b` may depend on `a`, and yet it follows `c`.
#[test]
fn highest_ballot_wins_each_slot_and_breaks_primary_order() {
    let mut cluster = led();
    cluster.connect(&[1]).propose(1, "ab");
    cluster.connect(&[2, 3]).run(2, Campaign).propose(2, "c");
    cluster.connect(&[1, 3]).run(3, Campaign).propose(3, "d").run(3, Heartbeat);
    assert_eq!(cluster.states(), ["cbd", "c", "cbd"]);
}

#[test]
fn follower_replaces_its_old_value_before_it_applies_the_slot() {
    let mut cluster = led();
    cluster.connect(&[1]).propose(1, "a");
    cluster.connect(&[2, 3]).run(2, Campaign).propose(2, "bcdef");
    assert_eq!(cluster.connect(&[1, 2, 3]).run(2, Heartbeat).states(), ["bcdef"; 3]);
}

#[test]
fn snapshot_reaches_a_lagging_follower_and_a_lagging_candidate() {
    for (node, input) in [(1, Heartbeat), (3, Campaign)] {
        let mut cluster = led();
        cluster.connect(&[1, 2]).propose(1, "ab").compact(1).propose(1, "c");
        assert_eq!(cluster.connect(&[1, 3]).run(node, input).states()[2], "abc");
    }
}

#[test]
fn longest_log_rule_refuses_a_lagging_candidate() {
    let mut cluster = Cluster::new(Eligibility::LongestLog);
    cluster.run(1, Campaign).connect(&[1, 2]).propose(1, "a").connect(&[2, 3]);
    assert_eq!(cluster.run(3, Campaign).core(3).role(), Role::Candidate);
    assert_eq!(cluster.run(2, Campaign).core(2).role(), Role::Leader);
}

#[test]
fn leader_without_a_quorum_keeps_its_window_and_its_limit() {
    let mut cluster = led();
    cluster.connect(&[1]).propose(1, "abcde");
    let Some((.., last)) = cluster.sent.last() else { panic!("expected requests") };
    assert!(matches!(last.body, Body::Accept { previous: Slot(1), .. }), "{last}");
    assert_eq!(cluster.core(1).last(), Slot(2));
    assert_eq!(cluster.connect(&[1, 2]).run(1, Heartbeat).states()[0], "abcd");
    cluster.run(1, Resign).propose(1, "f");
    assert_eq!(cluster.refusals, [Refusal::Overloaded, Refusal::NotLeader]);
}

#[test]
fn rejection_deposes_an_old_leader() {
    let mut cluster = led();
    cluster.connect(&[2, 3]).run(2, Campaign).connect(&[1, 3]).propose(1, "a");
    assert_eq!((cluster.core(1).role(), cluster.states()), (Role::Follower, vec![""; 3]));
}

#[test]
fn restart_keeps_the_snapshot_and_all_later_values() {
    let mut cluster = led();
    cluster.propose(1, "ab").connect(&[1, 2]).propose(1, "c").compact(2);
    cluster.restart(2).restart(3).connect(&[2, 3]).run(3, Campaign).run(3, Heartbeat);
    assert_eq!(cluster.states(), ["abc"; 3]);
}

/// The leader would never repeat slot 2, because the node has acknowledged it.
#[test]
fn snapshot_record_alone_keeps_the_chosen_slots() {
    let mut cluster = led();
    let mut node = cluster.propose(1, "ab").run(1, Heartbeat).core(3).clone();
    let (mut effects, mut disk) = (Effects::new(), Recovered::default());
    node.step(Input::Compact(Snapshot { last: Slot(1), state: (*b"a").into() }), &mut effects);
    disk.replay(effects.drain().0.expect("a write").records[0].clone());
    assert_eq!(disk.chosen, Slot(2));
}

#[test]
fn heartbeat_is_answered_while_values_wait_for_the_disk() {
    let mut node = led().core(2).clone();
    let mut answer = |previous, values: &[Value]| {
        let body = Body::Accept { previous: Slot(previous), values: values.into(), chosen: Slot(0) };
        let mut effects = Effects::new();
        node.step(Input::Message { from: NodeId(1), message: Message { ballot: Ballot(1), body } }, &mut effects);
        match effects.drain().1.next_back() {
            Some(Effect::Send {
                message: Message { body: Body::Accepted { last, complete, .. }, .. }, after, ..
            }) => (last, complete, after.is_some()),
            other => panic!("expected an answer, received {other:?}"),
        }
    };
    assert_eq!(answer(0, &[Value::Noop]), (Slot(1), Slot(1), true));
    assert_eq!(answer(1, &[]), (Slot(0), Slot(0), false));
}

#[test]
fn unusable_settings_are_refused() {
    let error = |members: Vec<u64>, window| {
        let (members, eligibility) = (members.into_iter().map(NodeId).collect(), Eligibility::AnyNode);
        let config = Config { id: NodeId(1), members, eligibility, window, max_batch: 1, max_pending: 1 };
        Paxos::new(config, Recovered::default()).expect_err("unusable").to_string()
    };
    assert_eq!(error(vec![2, 3], 1), "expected n1 among the members");
    assert_eq!(error((1..=65).collect(), 1), "expected at most 64 members, received 65");
    assert_eq!(error(vec![1], 0), "expected `window` of at least 1, received 0");
}
