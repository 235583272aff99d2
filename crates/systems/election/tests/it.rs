//! The rules of an elector, one by one.

use std::time::Duration;

use election::{Advice, Config, Elector, Message, Rank};

const LOW: Rank = Rank([0, 0, 1]);
const HIGH: Rank = Rank([0, 0, 2]);

const PLAIN: Config = Config {
    nodes: 5,
    timeout_min: ms(150),
    timeout_max: ms(300),
    heartbeat_interval: ms(50),
    pre_vote: false,
    check_quorum: false,
    seed: 7,
};

const fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

fn elector(config: Config) -> Elector {
    Elector::new(Duration::ZERO, config).expect("valid settings")
}

fn expire(elector: &mut Elector) -> Option<Advice> {
    elector.on_deadline(elector.next_deadline(), LOW)
}

#[test]
fn leader_and_vote_postpone_the_election_but_a_new_epoch_does_not() {
    let mut elector = elector(PLAIN);
    let first = elector.next_deadline();
    assert_eq!(elector.on_deadline(ms(149), LOW), None);
    elector.heard_leader(ms(100));
    assert_eq!(elector.next_deadline(), first + ms(100));
    elector.voted(ms(120));
    elector.follow(ms(130), 9);
    assert_eq!(elector.next_deadline(), first + ms(120));
    assert_eq!(expire(&mut elector), Some(Advice::Campaign));
}

#[test]
fn timeouts_cover_their_range_evenly() {
    let mut thirds = [0; 3];
    let mut elector = elector(PLAIN);
    for epoch in 0..3_000 {
        elector.follow(Duration::ZERO, epoch);
        elector.voted(Duration::ZERO);
        thirds[(elector.next_deadline().as_millis() as usize - 150) / 50] += 1;
    }
    assert!(thirds.iter().all(|count| (900..1_100).contains(count)), "{thirds:?}");
}

#[test]
fn pre_vote_needs_a_majority_of_different_nodes() {
    let mut elector = elector(Config { pre_vote: true, ..PLAIN });
    assert_eq!(expire(&mut elector), Some(Advice::Broadcast(Message::Poll(LOW))));
    let advice = [2, 2, 3, 4].map(|from| elector.on_message(ms(301), from, Message::Support, LOW));
    assert_eq!(advice, [None, None, Some(Advice::Campaign), None]);
}

#[test]
fn lower_rank_gets_no_support() {
    let mut elector = elector(PLAIN);
    assert_eq!(elector.on_message(ms(1), 2, Message::Poll(LOW), HIGH), None);
    assert_eq!(elector.on_message(ms(1), 2, Message::Poll(HIGH), HIGH), Some(Advice::Reply(Message::Support)));
}

#[test]
fn check_quorum_protects_a_live_leader() {
    for (check_quorum, admits) in [(false, true), (true, false)] {
        let mut elector = elector(Config { check_quorum, ..PLAIN });
        elector.heard_leader(ms(10));
        assert_eq!(elector.admits_candidates(ms(159)), admits);
        assert!(elector.admits_candidates(ms(160)));
    }
}

#[test]
fn leader_resigns_without_answers_of_a_majority() {
    let mut elector = elector(Config { check_quorum: true, ..PLAIN });
    elector.lead(Duration::ZERO);
    for (followers, third) in [([2, 3], Advice::Heartbeat), ([2, 2], Advice::Resign)] {
        followers.into_iter().for_each(|follower| elector.heard_follower(follower));
        let advice = [(); 3].map(|()| expire(&mut elector));
        assert_eq!(advice, [Advice::Heartbeat, Advice::Heartbeat, third].map(Some));
    }
}

#[test]
fn slow_heartbeats_are_refused() {
    let error = Elector::new(Duration::ZERO, Config { heartbeat_interval: ms(150), ..PLAIN }).expect_err("too slow");
    let expected = "expected 0 < heartbeat_interval < timeout_min <= timeout_max, received 150ms, 150ms and 300ms";
    assert_eq!(error.to_string(), expected);
}

#[test]
fn leader_resigns_only_if_one_write_holds_it_back_for_the_shortest_timeout() {
    let resignation = |awaited: fn(u64) -> Option<u64>| {
        let mut elector = elector(PLAIN);
        elector.lead(Duration::ZERO);
        (0..20).find_map(|beat| {
            let now = elector.next_deadline();
            elector.awaits_write(now, awaited(beat));
            (expire(&mut elector) == Some(Advice::Resign)).then_some(now)
        })
    };
    assert_eq!(resignation(|_| Some(7)), Some(ms(200)));
    assert_eq!(resignation(|beat| (beat >= 4).then_some(7)), Some(ms(400)));
    assert_eq!(resignation(|beat| Some(beat / 3)), None);
    assert_eq!(resignation(|_| None), None);
}
