//! PreVote, CheckQuorum, and refused votes while a leader is alive. They protect a working leader.

use std::collections::VecDeque;
use std::time::Duration;

use raft::{Body, Config, Ignored, Index, NodeId, Recovered, Role, Term};

use crate::cluster::Cluster;
use crate::driver::{Driver, accepted, append, config, position, recovered};

const THREE: [u64; 3] = [1, 2, 3];
const GRANTED: Body = Body::PreVoteReply { granted: true };

fn steady(voter_count: u64) -> Config {
    Config { pre_vote: true, check_quorum: true, ..config(1, voter_count) }
}

fn pre_vote(last_term: u64, last_index: u64) -> Body {
    Body::PreVoteRequest { last: position(last_term, last_index) }
}

fn vote(last_term: u64, last_index: u64) -> Body {
    Body::VoteRequest { last: position(last_term, last_index), is_transfer: false }
}

/// Returns a leader of three nodes, with a durable no-op.
fn leader() -> Driver {
    let mut leader = Driver::new(steady(3), Recovered::default());
    leader.fire();
    let campaign = leader.receive(2, 0, GRANTED);
    leader.persisted(&campaign);
    let elected = leader.receive(2, 1, Body::VoteReply { granted: true });
    leader.persisted(&elected);
    assert_eq!(leader.raft.role(), Role::Leader);
    leader
}

#[test]
fn a_pre_candidate_enters_no_term_until_a_majority_grants_pre_votes() {
    let mut node = Driver::new(steady(5), recovered(3, &[1, 3]));
    for _ in 0..3 {
        let request = node.fire();
        assert_eq!((node.raft.role(), node.raft.term(), request.write), (Role::PreCandidate, Term(3), None));
        let sends: Vec<_> = request.sends().map(|(to, message, _)| (to, message.body.clone())).collect();
        assert_eq!(sends, [2, 3, 4, 5].map(|to| (to, pre_vote(3, 2))));
    }
    node.receive(2, 3, GRANTED);
    node.receive(2, 3, GRANTED);
    assert_eq!(node.raft.role(), Role::PreCandidate, "two of five");
    let campaign = node.receive(4, 3, GRANTED);
    assert_eq!((node.raft.role(), node.raft.term()), (Role::Candidate, Term(4)));
    assert_eq!(campaign.sends().next().expect("requests").1.body, vote(3, 2));
}

#[test]
fn a_single_node_elects_itself_with_pre_vote() {
    let mut node = Driver::new(steady(1), Recovered::default());
    let campaign = node.fire();
    node.persisted(&campaign);
    assert_eq!(node.raft.role(), Role::Leader);
}

#[test]
fn a_pre_vote_changes_no_state() {
    let mut node = Driver::new(steady(3), recovered(3, &[1, 3]));
    for from in [2, 3] {
        let answer = node.receive(from, 3, pre_vote(3, 2));
        assert_eq!((answer.reply(), answer.write), ((&GRANTED, None), None));
    }
    let refused = Body::PreVoteReply { granted: false };
    assert_eq!(node.receive(2, 3, pre_vote(3, 1)).reply().0, &refused, "our log is longer");
    assert_eq!(node.receive(2, 3, pre_vote(2, 9)).reply().0, &refused, "our log is of a later term");
}

/// Without an answer, a node with a lower term would repeat its request forever.
#[test]
fn a_refused_pre_vote_reveals_a_later_term() {
    let mut ahead = Driver::new(steady(3), recovered(5, &[1]));
    let answer = ahead.receive(2, 3, pre_vote(1, 1));
    let (_, message, _) = answer.sends().next().expect("an answer");
    assert_eq!((message.term, &message.body), (Term(5), &Body::PreVoteReply { granted: false }));

    let mut behind = Driver::new(steady(3), recovered(3, &[1]));
    behind.fire();
    behind.receive(2, 5, Body::PreVoteReply { granted: false });
    assert_eq!((behind.raft.role(), behind.raft.term()), (Role::Follower, Term(5)));
}

#[test]
fn a_late_pre_vote_reply_starts_no_election() {
    let mut leader = leader();
    let late = leader.receive(3, 0, GRANTED);
    assert_eq!(late.ignored(), Some(Ignored::StaleTerm));
    assert_eq!((leader.raft.role(), leader.raft.term()), (Role::Leader, Term(1)));
}

#[test]
fn a_follower_with_a_live_leader_ignores_candidates() {
    let mut follower = Driver::new(steady(3), Recovered::default());
    follower.receive(2, 1, append(position(0, 0), &[1], 0));
    follower.now += Duration::from_millis(149);
    for request in [pre_vote(1, 1), vote(1, 1)] {
        let ignored = follower.receive(3, 2, request);
        assert_eq!((ignored.ignored(), ignored.sends().count()), (Some(Ignored::LeaderAlive), 0));
    }
    assert_eq!(follower.raft.term(), Term(1));
    follower.now += Duration::from_millis(1);
    let answer = follower.receive(3, 2, vote(1, 1));
    assert_eq!(answer.reply().0, &Body::VoteReply { granted: true });
}

/// It is not enough if the followers refuse: a returning node asks the leader too. A leader that entered the later term
/// would depose itself.
#[test]
fn a_leader_ignores_candidates() {
    let mut leader = leader();
    for request in [pre_vote(1, 1), vote(1, 1)] {
        assert_eq!(leader.receive(3, 7, request).ignored(), Some(Ignored::LeaderAlive));
    }
    assert_eq!((leader.raft.role(), leader.raft.term()), (Role::Leader, Term(1)));
}

#[test]
fn a_leader_without_a_quorum_steps_down() {
    let mut leader = leader();
    leader.receive(2, 1, accepted(1));
    let start = leader.now;
    // The reply before the first check counts for that check only.
    while leader.raft.role() == Role::Leader {
        leader.fire();
        assert!(leader.now <= start + Duration::from_millis(300), "it still leads");
    }
    assert_eq!(leader.now, start + Duration::from_millis(300), "two checks, each after the shortest election timeout");
    assert_eq!((leader.raft.role(), leader.raft.term(), leader.raft.leader()), (Role::Follower, Term(1), None));
    assert_eq!(leader.propose(1).outcome(), raft::Outcome::NotLeader { leader: None });
}

#[test]
fn a_leader_with_a_quorum_stays() {
    let mut leader = leader();
    for round in 0..20 {
        leader.fire();
        // One of two followers answers. A rejection counts as an answer.
        leader.receive(3, 1, Body::AppendRejected { previous: Index(round), hint: position(0, 0) });
    }
    assert_eq!(leader.raft.role(), Role::Leader);
}

#[test]
fn a_returning_node_does_not_depose_the_leader() {
    let mut cluster = Cluster::steady(3);
    cluster.elect(1, &THREE);
    for _ in 0..5 {
        cluster.fire(3);
        cluster.settle(&[3]);
    }
    assert_eq!(cluster.raft(3).term(), Term(1), "there was no election without pre-votes");
    cluster.fire(1);
    cluster.fire(3);
    cluster.settle(&THREE);
    assert_eq!((cluster.raft(1).role(), cluster.raft(1).term()), (Role::Leader, Term(1)));
    assert_eq!(cluster.raft(3).leader(), Some(NodeId(1)));
}

#[test]
fn entries_beyond_the_window_wait_and_are_sent_together() {
    let window = Config { max_entries_in_flight: 3, ..config(1, 3) };
    let mut leader = Driver::new(window, Recovered::default());
    let campaign = leader.fire();
    leader.persisted(&campaign);
    leader.receive(2, 1, Body::VoteReply { granted: true });
    leader.receive(2, 1, accepted(1));
    let sent: Vec<usize> = (0..6).map(|proposal| leader.propose(proposal).appends_to(2).len()).collect();
    assert_eq!(sent, [1, 1, 1, 0, 0, 0]);
    assert_eq!(leader.receive(2, 1, accepted(2)).appends_to(2), [(4, vec![5])]);
    assert_eq!(leader.receive(2, 1, accepted(5)).appends_to(2), [(5, vec![6, 7])]);
}

/// Proposes a command at each heartbeat, which these followers acknowledge. Returns the time until the leader has stepped down.
///
/// The leader's disk completes its oldest write at each heartbeat if it `works`. So it stays behind in both cases.
fn time_in_office(followers: &[u64], works: bool) -> Option<Duration> {
    let mut leader = leader();
    let start = leader.now;
    let mut writes = VecDeque::from([leader.propose(0)]);
    for proposal in 1..100 {
        writes.push_back(leader.propose(proposal));
        for follower in followers {
            leader.receive(*follower, 1, accepted(leader.raft.last_position().index.0));
        }
        if let Some(oldest) = writes.pop_front_if(|_| works) {
            leader.persisted(&oldest);
        }
        let heartbeats = leader.fire();
        if leader.raft.role() != Role::Leader {
            assert_eq!(heartbeats.sends().count(), 0, "a heartbeat would delay the election");
            return Some(leader.now - start);
        }
    }
    None
}

#[test]
fn a_leader_with_a_stalled_disk_steps_down_after_the_shortest_timeout() {
    assert_eq!(time_in_office(&[2, 3], false), Some(Duration::from_millis(50 + 150)), "from the first heartbeat on");
}

#[test]
fn a_leader_stays_if_its_disk_is_only_slow_or_if_the_quorum_needs_it() {
    assert_eq!(time_in_office(&[2, 3], true), None);
    assert_eq!(time_in_office(&[2], false), None);
}
