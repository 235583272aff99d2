//! The store replaces dead nodes and no others, and a move never costs a group its majority.

use store::{Action, Config, GroupId, Input, NodeId, Notice, Output, Placement};

use crate::cluster::{Cluster, config};

const RANGE: GroupId = GroupId::Range(0);

fn placement(cluster: &Cluster) -> &Placement {
    cluster.stores.values().next().expect("a node lives").placement()
}

#[test]
fn node_that_only_sends_is_replaced() {
    let mut cluster = Cluster::new((1..=4).map(|node| Config { silence_ticks: 10, ..config(node, 4, 2) }));
    cluster.deaf = Some(NodeId(2));
    cluster.tick(100);
    assert!(cluster.stores[&NodeId(1)].placement().groups.values().all(|group| group.roster.on(NodeId(2)).is_none()));
}

#[test]
fn no_single_broken_link_gets_a_node_replaced() {
    let links = (1..=5).flat_map(|from| (1..=5).map(move |to| (NodeId(from), NodeId(to))));
    for (from, to) in links.filter(|(from, to)| from != to) {
        for broken in [vec![(from, to)], vec![(from, to), (to, from)]] {
            let mut cluster = Cluster::new((1..=5).map(|node| Config { silence_ticks: 5, ..config(node, 5, 2) }));
            let before = placement(&cluster).epoch.number;
            cluster.broken_links = broken;
            cluster.tick(100);
            assert_eq!(placement(&cluster).epoch.number, before, "{:?}: {}", cluster.broken_links, placement(&cluster));
        }
    }
}

#[test]
fn dead_node_is_replaced_despite_a_broken_link() {
    let nodes = || (1..=5).map(NodeId);
    let mut moves = 0;
    for (one, other) in nodes().flat_map(|one| nodes().filter(move |other| one < *other).map(move |other| (one, other)))
    {
        for dead in nodes().filter(|node| ![one, other].contains(node)) {
            let mut cluster = Cluster::new((1..=5).map(|node| Config { silence_ticks: 10, ..config(node, 5, 3) }));
            let mut groups = placement(&cluster).groups.clone();
            // The others have no connected majority left.
            groups.retain(|_, group| [one, other, dead].iter().any(|node| !group.target.contains(node)));
            if !groups.contains_key(&GroupId::Directory) {
                continue;
            }
            cluster.broken_links = vec![(one, other), (other, one)];
            cluster.stores.remove(&dead);
            cluster.tick(200);
            for (group, before) in groups {
                let roster = &placement(&cluster).groups[&group].roster;
                assert!(
                    roster.on(dead).is_none(),
                    "{one}-{other} is broken and {dead} dead, but {group} is on {roster}"
                );
                moves += usize::from(before.target.contains(&dead));
            }
        }
    }
    assert!(moves > 30, "{moves}");
}

#[test]
fn one_working_relay_among_many_keeps_a_node() {
    let mut cluster = Cluster::new((1..=12).map(|node| Config { silence_ticks: 10, ..config(node, 12, 1) }));
    let directory = placement(&cluster).groups[&GroupId::Directory].target.clone();
    let mut others = (1..=12).map(NodeId).filter(|node| !directory.contains(node));
    let (suspect, relay) = others.next().zip(others.next_back()).expect("nine nodes are left");
    cluster.broken_links = (1..=12).map(NodeId).filter(|node| *node != relay).map(|node| (node, suspect)).collect();
    cluster.tick(100);
    assert_eq!(placement(&cluster).active().count(), 12);
    cluster.broken_links.push((relay, suspect));
    cluster.tick(12);
    assert!(cluster.stores[&relay].placement().active().all(|(node, _)| node != suspect));
}

/// Removes both followers of the range. Returns as soon as their successors have its data, and returns these.
fn move_until_learners_have_copies() -> (Cluster, Vec<NodeId>) {
    let mut cluster = Cluster::new((1..=12).map(|node| Config { silence_ticks: 30, ..config(node, 12, 1) }));
    assert_eq!(cluster.run(Action::put("k", "v")), Ok(Output::Written));
    let old = placement(&cluster).groups[&RANGE].target.clone();
    let leader = cluster.stores.get_mut(&old[0]).expect("a founder");
    old[1..].iter().for_each(|node| leader.step(Input::Remove(*node)));
    cluster.notices.clear();
    for _ in 0..20 {
        cluster.tick(1);
        let learner =
            |notice: &Notice| if let Notice::Loaded(RANGE, replica) = notice { Some(replica.node) } else { None };
        let learners: Vec<NodeId> = cluster.notices.iter().filter_map(learner).collect();
        if learners.len() == 2 {
            return (cluster, learners);
        }
    }
    panic!("expected two learners within 20 ticks");
}

#[test]
fn range_never_moves_onto_learners_that_have_just_died() {
    let (mut cluster, learners) = move_until_learners_have_copies();
    cluster.stores.retain(|node, _| !learners.contains(node));
    cluster.tick(100);
    assert_eq!(cluster.run(Action::put("k", "w")), Ok(Output::Written));
    let range = &placement(&cluster).groups[&RANGE];
    assert!(range.roster.replicas().all(|replica| range.target.contains(&replica.node)), "{range:?}");
    assert!(learners.iter().all(|dead| range.roster.on(*dead).is_none()), "{range:?}");
}

#[test]
fn learner_that_answers_but_cannot_write_gets_no_vote() {
    let (mut cluster, learners) = move_until_learners_have_copies();
    cluster.stalled = Some(learners[0]);
    cluster.tick(100);
    let mut rosters = cluster
        .notices
        .iter()
        .filter_map(|it| if let Notice::Reconfigured(RANGE, roster) = it { Some(roster) } else { None });
    assert_eq!(rosters.find(|roster| roster.voters().any(|voter| voter.node == learners[0])), None);
}

#[test]
fn outgoing_voter_completes_a_move_if_the_leader_cannot_reach_a_learner() {
    let (mut cluster, learners) = move_until_learners_have_copies();
    let leader = placement(&cluster).groups[&RANGE].target[0];
    cluster.broken_links = vec![(leader, learners[0]), (learners[0], leader)];
    cluster.tick(200);
    let roster = &placement(&cluster).groups[&RANGE].roster;
    assert!(!roster.is_moving() && learners.iter().all(|node| roster.on(*node).is_some()), "{roster}");
}
