//! Handwritten histories that the properties must refuse.

use std::sync::Arc;
use std::time::Duration;

use sim::{BrokenProperty, Checks, Event, LiveEvent, Observed, PlanEvent, ProcessEvent, Time};
use store::{ClientId, GroupId, MemberState, NodeId, Notice, Placement, Profile, ReplicaId, Roster, Span, Ticket};

use crate::store::{Noticed, Sharded};

const RANGE: GroupId = GroupId::Range(0);
const HALF: u64 = 1 << 63;
const NEW_RANGE: GroupId = GroupId::Range(HALF);

fn replica(node: u16) -> ReplicaId {
    ReplicaId { node: NodeId(node), generation: 0 }
}

fn roster(version: u64, voters: &[u16], learners: &[u16]) -> Roster {
    let ids = |nodes: &[u16]| nodes.iter().map(|node| replica(*node).into()).collect();
    Roster { version, members: Arc::new(raft::Members::new(ids(voters), ids(learners)).expect("the nodes differ")) }
}

/// Returns a placement of one range on n1, n2 and n3. n4 shares the zone of n1.
fn placed(epoch: u64, target: [u16; 3], silent: &[u16]) -> Notice {
    let founders = (1..=4).map(|node| (NodeId(node), Profile::in_zone((node % 3).to_string())));
    let mut placement = Placement::founding(founders.collect(), 3, 1).expect("there are enough founders");
    placement.epoch.number = epoch;
    placement.groups =
        [(RANGE, store::Assignment { roster: roster(1, &[1, 2, 3], &[]), target: target.map(NodeId).into() })].into();
    placement
        .members
        .iter_mut()
        .filter(|(node, _)| silent.contains(&node.0))
        .for_each(|(_, member)| member.state = MemberState::Silent);
    Notice::Placed(Arc::new(placement))
}

fn split(kept_last: u64) -> Notice {
    Notice::Split { kept: Span { first: 0, last: kept_last }, given: Span { first: HALF, last: u64::MAX } }
}

/// Boots and heals these nodes, founds the cluster, and lets n1 state the notices. Returns the violations, or else the
/// missing progress.
fn judge(nodes: &[u16], notices: &[Notice]) -> String {
    let (mut checks, mut found) = (super::all(Duration::ZERO), Vec::new());
    let mut observe = |node, event: &LiveEvent<'_, Sharded>| {
        checks.observe(&Observed::new(Time::ZERO, 1, node, 1, event), &mut found)
    };
    let core: Vec<_> = nodes.iter().copied().map(sim::NodeId::node).collect();
    core.iter().for_each(|node| observe(*node, &Event::Process(ProcessEvent::Booted { incarnation: 1 })));
    let founding =
        [placed(1, [1, 2, 3], &[])].into_iter().chain((1..=3).map(|node| Notice::Loaded(RANGE, replica(node))));
    founding.chain(notices.to_vec()).for_each(|notice| observe(sim::NodeId::node(1), &Event::Fact(&Noticed(notice))));
    observe(core[0], &Event::Plan(PlanEvent::Healed { core }));
    if found.is_empty() {
        checks.overdue(Duration::ZERO, &mut found);
    }
    found.iter().map(|BrokenProperty { property, claim, .. }| format!("{property}: {claim}")).collect()
}

#[track_caller]
fn refuses(notices: &[Notice], property: &str, reason: &str) {
    let found = judge(&[1, 2, 3, 4], notices);
    assert!(found.starts_with(property) && found.contains(reason) && found.matches(", but").count() <= 1, "{found}");
}

#[test]
fn replacement_of_a_dead_node_is_accepted_only_when_complete() {
    let notices = [
        placed(2, [4, 2, 3], &[1]),
        Notice::Loaded(RANGE, replica(4)),
        Notice::Reconfigured(RANGE, roster(2, &[2, 3, 4], &[])),
    ];
    assert!(judge(&[2, 3, 4], &[]).starts_with("repaired: the loss of n1 was not detected"));
    assert!(
        judge(&[2, 3, 4], &notices[..2]).starts_with("repaired: range 00000000 did not move from n1 n2 n3 to n4 n2 n3")
    );
    assert_eq!(judge(&[2, 3, 4], &notices), "");
    refuses(&notices, "repaired", "n1 was not admitted");
    let found = judge(&[2, 3], &notices);
    assert!(found.starts_with("live_voters") && found.ends_with("n4 died before epoch 2 chose this target"), "{found}");
}

#[test]
fn unfinished_split_and_leftover_copy_are_refused() {
    refuses(&[split(HALF - 1)], "repaired", "the split of range 80000000 did not end");
    refuses(&[Notice::Loaded(RANGE, replica(4))], "repaired", "n4 did not drop range 00000000");
}

#[test]
fn second_election_in_a_term_is_refused() {
    refuses(&[2, 3, 2].map(|term| Notice::Elected { group: RANGE, term }), "single_leader", "n1 has won that term");
}

#[test]
fn split_with_a_gap_or_an_overlap_is_refused() {
    refuses(&[split(HALF - 2)], "single_owner", "do not divide");
    refuses(&[split(HALF)], "single_owner", "do not divide");
}

#[test]
fn new_write_in_the_old_range_is_refused() {
    let write = |index| Notice::Executed {
        group: RANGE,
        index,
        position: HALF,
        ticket: Ticket { client: ClientId(1), number: 1 },
    };
    let reason = "entry 7 of range 00000000, but the partition belongs to range 80000000";
    refuses(&[write(5), split(HALF - 1), write(5), write(7)], "single_owner", reason);
}

#[test]
fn early_release_promotion_and_drop_are_refused() {
    let release = [split(HALF - 1), Notice::Loaded(NEW_RANGE, replica(1)), Notice::Released(NEW_RANGE)];
    refuses(&release, "enough_copies", "n2 n3 have no copy");
    let promotion = [placed(2, [4, 2, 3], &[1]), Notice::Reconfigured(RANGE, roster(2, &[2, 3, 4], &[]))];
    refuses(&promotion, "enough_copies", "the new voter n4 has no copy");
    refuses(&[Notice::Dropped(RANGE, replica(1))], "enough_copies", "it is on n1 n2 n3");
}

#[test]
fn reused_name_of_a_replica_is_refused() {
    let rosters = [roster(2, &[1, 2, 3], &[4]), roster(3, &[1, 2, 3], &[]), roster(4, &[1, 2, 3], &[4])];
    refuses(&rosters.map(|roster| Notice::Reconfigured(RANGE, roster)), "no_return", "the replica on n4");
}

#[test]
fn target_with_a_shared_zone_or_a_silent_node_is_refused() {
    refuses(&[placed(3, [1, 2, 4], &[])], "distinct_zones", "n1 n2 n4: expected 3 active nodes in 3 zones");
    refuses(&[placed(2, [1, 2, 3], &[1])], "distinct_zones", "n1 n2 n3: expected 3 active nodes in 3 zones");
}

#[test]
fn move_without_a_cause_is_refused() {
    refuses(
        &[placed(2, [4, 2, 3], &[])],
        "bounded_movement",
        "from n1 n2 n3 to n4 n2 n3: expected at most 0 new nodes",
    );
    refuses(
        &[Notice::Reconfigured(RANGE, roster(2, &[1, 2], &[]))],
        "moves_to_target",
        "no placement has these voters",
    );
}

#[test]
fn request_with_an_old_epoch_is_refused() {
    let request = Notice::Routed { ticket: Ticket { client: ClientId(1), number: 1 }, epoch: 1 };
    refuses(&[request.clone(), placed(2, [1, 2, 3], &[]), request], "current_epoch", "it knows epoch 2");
}
