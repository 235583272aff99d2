//! Runs with a known result. The scenario `zab` covers random ones.

mod cluster;

use std::sync::Arc;

use zab::Input::{Campaign, Heartbeat, Resign};
use zab::{Body, Config, Diff, Eligibility, Epoch, Input, Message, NodeId, Recovered, Refusal, Role, Start, Zab, Zxid};

use self::cluster::Cluster;

/// Returns a cluster in which n1 leads epoch 1.
fn led() -> Cluster {
    let mut cluster = Cluster::new(Eligibility::AnyNode);
    cluster.run(1, Campaign);
    cluster
}

fn arrival(from: u64, epoch: u64, body: Body) -> Input {
    Input::Message { from: NodeId(from), message: Message { epoch: Epoch(epoch), body } }
}

#[test]
fn phases_exchange_the_messages_of_the_paper() {
    let mut cluster = Cluster::new(Eligibility::AnyNode);
    cluster.connect(&[1, 2]).run(1, Campaign).propose(1, "a");
    let lines =
        cluster.sent.iter().filter(|(_, to, _)| *to != 3).map(|(from, _, message)| format!("n{from} {message}"));
    let expected = [
        "n1 wants to lead, epoch 0",
        "n2 CEPOCH, epoch 0",
        "n1 NEWEPOCH, epoch 1",
        "n2 ACK-E with the history of epoch 0 through 0.0, epoch 1",
        "n1 NEWLEADER with 0 transactions after 0.0, epoch 1",
        "n2 ACK through 0.0, epoch 1",
        "n1 proposes 0 transactions after 0.0, commits 0.0, epoch 1",
        "n2 ACK through 0.0, epoch 1",
        "n1 proposes 1 transactions after 0.0, commits 0.0, epoch 1",
        "n2 ACK through 1.1, epoch 1",
    ];
    assert_eq!(lines.collect::<Vec<_>>(), expected);
}

/// Figure 1 of the paper. Paxos delivers `cbd` here.
#[test]
fn dropped_transaction_takes_its_successors_along() {
    let mut cluster = led();
    cluster.connect(&[1]).propose(1, "ab");
    cluster.connect(&[2, 3]).run(2, Campaign).propose(2, "c");
    cluster.connect(&[1, 3]).run(3, Campaign).propose(3, "d").run(3, Heartbeat);
    assert_eq!(cluster.states(), ["cd", "c", "cd"]);
}

#[test]
fn later_epoch_wins_over_a_longer_history() {
    let mut cluster = led();
    cluster.connect(&[1]).propose(1, "ab");
    cluster.connect(&[2, 3]).run(2, Campaign);
    assert_eq!(cluster.connect(&[1, 3]).run(1, Campaign).propose(1, "c").states()[0], "c");
}

#[test]
fn snapshot_reaches_a_lagging_follower_and_a_lagging_candidate() {
    for (node, input) in [(1, Heartbeat), (3, Campaign)] {
        let mut cluster = led();
        cluster.connect(&[1, 2]).propose(1, "ab").compact(1).propose(1, "c");
        assert_eq!(cluster.connect(&[1, 3]).run(node, input).run(node, Heartbeat).states()[2], "abc");
    }
}

#[test]
fn longest_log_rule_refuses_a_lagging_candidate_without_a_new_epoch() {
    let mut cluster = Cluster::new(Eligibility::NewestHistory);
    cluster.run(1, Campaign).connect(&[1, 2]).propose(1, "a").connect(&[2, 3]).run(3, Campaign);
    assert_eq!((cluster.core(3).role(), cluster.core(3).epochs().accepted), (Role::Candidate, Epoch(1)));
    assert_eq!(cluster.run(2, Campaign).core(2).role(), Role::Leader);
}

#[test]
fn node_accepts_an_epoch_once_even_after_a_restart() {
    let mut cluster = led();
    let sent = cluster.restart(2).sent.len();
    for (epoch, answers) in [(1, 0), (2, 1), (2, 1)] {
        cluster.run(2, arrival(3, epoch, Body::NewEpoch { position: Default::default() }));
        assert_eq!(cluster.sent.len() - sent, answers, "after epoch {epoch}");
    }
}

#[test]
fn late_new_leader_removes_nothing_and_leaves_no_gap() {
    let zxid = |counter| Zxid { epoch: Epoch(1), counter };
    let after = |zxid| Body::NewLeader(Diff { start: Start::After(zxid), transactions: Arc::new([]) });
    let mut cluster = led();
    cluster.propose(1, "ab").connect(&[]).run(2, arrival(1, 1, after(Zxid::default())));
    assert_eq!(cluster.core(2).position().last, zxid(2));
    cluster.run(2, arrival(3, 2, after(zxid(5))));
    assert_eq!(cluster.sent.last().map(|(.., message)| &message.body), Some(&Body::Rejoin { last: zxid(2) }));
}

#[test]
fn leader_without_a_quorum_keeps_its_window_and_its_limit() {
    let mut cluster = led();
    cluster.connect(&[1]).propose(1, "abcde");
    let Some((.., last)) = cluster.sent.last() else { panic!("expected proposals") };
    assert!(matches!(last.body, Body::Proposal { previous: Zxid { counter: 1, .. }, .. }), "{last}");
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
fn restart_keeps_the_snapshot_and_all_later_transactions() {
    let mut cluster = led();
    cluster.propose(1, "ab").connect(&[1, 2]).propose(1, "c").compact(2);
    cluster.restart(2).restart(3).connect(&[2, 3]).run(3, Campaign);
    assert_eq!(cluster.states(), ["abc"; 3]);
}

#[test]
fn unusable_settings_are_refused() {
    let error = |member, window| {
        let (members, eligibility) = (vec![NodeId(member)], Eligibility::AnyNode);
        let config = Config { id: NodeId(1), members, eligibility, window, max_batch: 1, max_pending: 1 };
        Zab::new(config, Recovered::default()).expect_err("unusable").to_string()
    };
    assert_eq!(error(2, 1), "expected n1 among the members");
    assert_eq!(error(1, 0), "expected `window` of at least 1, received 0");
}
