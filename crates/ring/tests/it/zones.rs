//! Replicas in zones, and their plans.

use std::collections::BTreeSet;
use std::num::NonZeroUsize;

use proptest::prelude::*;
use proptest::sample::Index;
use proptest::test_runner::TestCaseResult;
use ring::{KeyRange, Layout, Member, NodeId, ReplicaMove, ReplicaPlan, Scheme, V1, Zone};

use crate::arbitrary::{self, probes, settings};
use crate::schemes::in_every_scheme;

type Nodes = [(Member, Zone)];

proptest! {
    #![proptest_config(settings())]

    #[test]
    fn replicas_take_each_zone_first_and_then_fill_up_clockwise(nodes in nodes(), count in 1..=6_usize) {
        in_every_scheme!(replicas_follow_the_rule(&nodes, count));
    }

    #[test]
    fn join_or_leave_replaces_at_most_one_replica(nodes in nodes(), count in 1..=6_usize, joiner in any::<Index>()) {
        prop_assume!(!nodes.is_empty());
        in_every_scheme!(only_the_joiner_copies(&nodes, count, joiner.index(nodes.len())));
    }

    #[test]
    fn plan_turns_old_replicas_into_new_ones(old in nodes(), new in nodes(), counts in [1..=4_usize, 1..=4]) {
        in_every_scheme!(plan_is_exact([&old, &new], counts));
        // Independent lists seldom leave a range unchanged.
        in_every_scheme!(plan_is_exact([&old, &old[old.len() / 4..]], [counts[0]; 2]));
    }

    #[test]
    fn plan_for_one_replica_equals_the_plan_of_the_ring(old in nodes(), new in nodes()) {
        in_every_scheme!(plans_agree(&old, &new));
    }
}

#[test]
fn verification_names_the_first_wrong_move() {
    let only = |name| {
        let member = Member { id: NodeId::new(name).expect("a name"), vnodes: 4 };
        layout::<V1>(&[(member, "east".into())], 3)
    };
    let plan = ReplicaPlan::between(&only("ada"), &only("bob"));
    let right = plan.moves()[0].clone();
    let wrong = ReplicaMove { to: Vec::new(), ..right.clone() };
    let refusal = |moves: &[ReplicaMove]| plan.verify(moves).expect_err("the moves differ").to_string();
    let all = KeyRange::FULL;
    assert_eq!(plan.verify(plan.moves()), Ok(()));
    assert_eq!(refusal(&[]), format!("move 0: expected {all} ada -> bob, received the end of the plan"));
    assert_eq!(refusal(&[wrong]), format!("move 0: expected {all} ada -> bob, received {all} ada -> nobody"));
    assert_eq!(
        refusal(&[right.clone(), right]),
        format!("move 1: expected the end of the plan, received {all} ada -> bob")
    );
}

/// Members in up to four zones, in any order.
fn nodes() -> impl Strategy<Value = Vec<(Member, Zone)>> {
    let zones = prop::collection::vec(prop::sample::select(&["a", "b", "c", "d"]).prop_map(Zone::from), 8);
    (arbitrary::members().prop_shuffle(), zones).prop_map(|(members, zones)| members.into_iter().zip(zones).collect())
}

fn layout<S: Scheme>(nodes: &Nodes, count: usize) -> Layout<S> {
    Layout::with_scheme(nodes.to_vec(), NonZeroUsize::new(count).expect("at least 1")).expect("valid members")
}

fn replicas_follow_the_rule<S: Scheme>(nodes: &Nodes, count: usize) -> TestCaseResult {
    let layout = layout::<S>(nodes, count);
    let zone = |id: &NodeId| nodes.iter().find(|(member, _)| member.id == *id).map(|(_, zone)| zone);
    let zone_count = |ids: &[&NodeId]| ids.iter().map(|id| zone(id)).collect::<BTreeSet<_>>().len();
    for probe in probes(&[layout.ring()]) {
        let walk: Vec<_> = layout.ring().walk(probe).collect();
        let mut expected = walk.clone();
        // A stable sort that moves the first node of each zone to the front.
        expected.sort_by_cached_key(|id| walk.iter().find(|first| zone(first) == zone(id)) != Some(id));
        expected.truncate(count);
        let replicas = layout.replicas_at(probe);
        prop_assert_eq!(zone_count(&replicas), zone_count(&walk).min(count), "at {}", probe);
        prop_assert_eq!(replicas.first().copied(), layout.ring().owner_at(probe), "at {}", probe);
        prop_assert_eq!(replicas, expected, "at {}", probe);
    }
    Ok(())
}

fn only_the_joiner_copies<S: Scheme>(nodes: &Nodes, count: usize, joiner: usize) -> TestCaseResult {
    let mut others = nodes.to_vec();
    let (joiner, _) = others.remove(joiner);
    let (small, large) = (layout::<S>(&others, count), layout::<S>(nodes, count));
    for movement in ReplicaPlan::between(&small, &large).moves() {
        prop_assert!(movement.copies().eq([&joiner.id]) && movement.drops().count() <= 1, "{}", movement);
    }
    for movement in ReplicaPlan::between(&large, &small).moves() {
        prop_assert!(movement.drops().eq([&joiner.id]) && movement.copies().count() <= 1, "{}", movement);
    }
    Ok(())
}

fn plan_is_exact<S: Scheme>(nodes: [&Nodes; 2], counts: [usize; 2]) -> TestCaseResult {
    let [old, new] = [0, 1].map(|side| layout::<S>(nodes[side], counts[side]));
    let plan = ReplicaPlan::between(&old, &new);
    for probe in probes(&[old.ring(), new.ring()]) {
        let [mut state, goal] =
            [&old, &new].map(|layout| (layout.ring().owner_at(probe), BTreeSet::from_iter(layout.replicas_at(probe))));
        let moves: Vec<_> = plan.moves().iter().filter(|movement| movement.range.contains(probe)).collect();
        prop_assert_eq!(moves.len(), usize::from(state != goal), "at {}", probe);
        if let [movement] = moves[..] {
            let (owner, replicas) = &mut state;
            prop_assert!(movement.copies().all(|node| replicas.insert(node)), "needless copy in {}", movement);
            prop_assert!(movement.drops().all(|node| replicas.remove(node)), "needless drop in {}", movement);
            prop_assert!(movement.promoted().is_none_or(|node| Some(node) != *owner), "{}", movement);
            *owner = movement.promoted().or(owner.filter(|node| replicas.contains(node)));
        }
        prop_assert_eq!(state, goal, "at {}", probe);
    }
    Ok(())
}

fn plans_agree<S: Scheme>(old: &Nodes, new: &Nodes) -> TestCaseResult {
    let (old, new) = (layout::<S>(old, 1), layout::<S>(new, 1));
    let lines: String =
        ReplicaPlan::between(&old, &new).moves().iter().map(|movement| format!("{movement}\n")).collect();
    prop_assert_eq!(lines, old.ring().diff(new.ring()).to_string());
    Ok(())
}
