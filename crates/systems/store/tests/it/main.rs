//! The promises that the scenario `store` does not judge: limits, costs and balance.

mod cluster;
mod repair;

use std::collections::BTreeMap;

use store::{
    Action, Client, ClientId, Config, Effect, GroupId, NodeId, Notice, Operation, Output, Placement, Profile,
    RecoveryError, SessionExpired, Store,
};

use crate::cluster::{Cluster, config};

#[test]
fn groups_share_packets_and_syncs() {
    let mut cluster = Cluster::new((1..=3).map(|node| config(node, 3, 60)));
    (cluster.packet_count, cluster.sync_count) = (0, 0);
    cluster.tick(1);
    assert_eq!((cluster.packet_count, cluster.sync_count), (12, 0), "a heartbeat and an answer on each link");

    let writes =
        || (0..100).map(|partition: u32| Operation { partition: partition.to_string(), action: Action::put("k", "v") });
    cluster.run_all(writes());
    cluster.sync_count = 0;
    cluster.run_all(writes());
    assert_eq!(cluster.sync_count, 6, "each node syncs once as a leader and once as a follower");
}

#[test]
fn growing_ranges_split_and_spread_over_the_nodes() {
    let mut cluster = Cluster::new((1..=6).map(|node| Config { range_bytes: 100, ..config(node, 6, 1) }));
    cluster.run_all(
        (1_000..3_000)
            .map(|partition: u32| Operation { partition: partition.to_string(), action: Action::put("k", "value") }),
    );
    cluster.tick(250);
    let statuses: Vec<_> = cluster.stores.values().map(Store::status).collect();
    let ranges = || statuses.iter().flat_map(|status| &status.leaderships);
    assert_eq!(ranges().map(|range| range.bytes).sum::<usize>(), 2_000 * 10);
    assert!(ranges().all(|range| range.bytes <= 100));
    for status in &statuses {
        let held = ranges().filter(|range| status.placement.groups[&range.group].roster.on(status.id).is_some());
        assert!(held.map(|range| range.bytes).sum::<usize>() <= 15_000, "half of the data is the fair share");
        assert!(status.leaderships.iter().all(|range| status.placement.groups[&range.group].target[0] == status.id));
    }
}

#[test]
fn no_node_has_half_more_than_its_share_of_replicas_or_leaderships() {
    for node_count in (3..=30).step_by(3) {
        let placement = config(1, node_count, 32 * node_count).founding;
        for places in [1, 3] {
            let mut counts = BTreeMap::<NodeId, usize>::new();
            placement
                .groups
                .values()
                .flat_map(|group| &group.target[..places])
                .for_each(|node| *counts.entry(*node).or_default() += 1);
            assert!(counts.values().all(|count| *count <= 48 * places), "{node_count} nodes: {counts:?}");
        }
    }
}

#[test]
fn large_partition_stays_whole_and_is_read_in_pages() {
    let mut cluster = Cluster::new([Config { range_bytes: 100, ..config(1, 1, 1) }]);
    for key in ["a", "b", "c"] {
        assert_eq!(cluster.run(Action::put(key, "x".repeat(200_000))), Ok(Output::Written));
    }
    cluster.tick(20);
    assert!(!cluster.notices.iter().any(|notice| matches!(notice, Notice::Split { .. })));
    let Ok(Output::Page(page)) = cluster.run(Action::Scan { from: String::new(), limit: 10 }) else {
        panic!("expected a page")
    };
    assert_eq!((page.items.len(), page.next.as_deref()), (2, Some("c")));
}

#[test]
fn idle_ranges_do_not_keep_old_records_and_a_lost_record_is_refused() {
    let settings = Config { log_bytes: 256, ..config(1, 1, 4) };
    let mut cluster = Cluster::new([settings.clone()]);
    for _ in 0..2_000 {
        assert_eq!(cluster.run(Action::put("k", "v")), Ok(Output::Written));
        cluster.tick(1);
    }
    let records = || cluster.journals[&NodeId(1)].iter().map(|(number, bytes)| (*number, bytes.as_slice()));
    assert!(records().count() < 200, "{}", records().count());
    assert!(Store::new(settings.clone(), 2, records()).is_ok());
    assert!(matches!(Store::new(settings, 2, records().skip(1)), Err(RecoveryError::MissingRecords { .. })));
}

#[test]
fn forgotten_client_learns_of_it_and_continues() {
    let mut cluster = Cluster::new([config(1, 1, 1)]);
    let mut clients: Vec<_> = (0..300).map(|id| Client::new(ClientId(id), vec![NodeId(1)])).collect();
    let mut write = |client: &mut Client| {
        std::mem::swap(&mut cluster.client, client);
        let result = cluster.run(Action::put("k", "v"));
        std::mem::swap(&mut cluster.client, client);
        result
    };
    assert!(clients.iter_mut().all(|client| write(client).is_ok()));
    assert_eq!([write(&mut clients[0]), write(&mut clients[0])], [Err(SessionExpired), Ok(Output::Written)]);
}

#[test]
fn founder_with_other_settings_is_ignored() {
    let mut cluster = Cluster::new([config(1, 3, 1), config(2, 3, 1), config(3, 3, 2)]);
    assert_eq!(cluster.run(Action::put("k", "v")), Ok(Output::Written));
    assert!(cluster.notices.iter().any(|notice| matches!(notice, Notice::Stranger(NodeId(3)))));
    assert_eq!(cluster.stores[&NodeId(1)].placement().members[&NodeId(3)].disk, None);
    assert_eq!(cluster.stores[&NodeId(3)].placement().epoch.number, 1);
}

#[test]
fn new_range_serves_without_the_directory() {
    let mut cluster = Cluster::new((1..=2).map(|node| Config { range_bytes: 10, ..config(node, 2, 8) }));
    let writes = || (0..100).map(|name: u32| Operation { partition: name.to_string(), action: Action::put("k", "v") });
    cluster.deaf = Some(cluster.stores[&NodeId(1)].placement().groups[&GroupId::Directory].target[0]);
    cluster.run_all(writes());
    cluster.tick(30);
    assert!(cluster.run_all(writes()).iter().all(Result::is_ok));
}

#[test]
fn ranges_of_an_interrupted_founding_never_return() {
    let start = |range_count, journal: &mut Vec<Vec<u8>>| {
        let records = (1..).zip(journal.iter().map(Vec::as_slice));
        let mut store = Store::new(config(1, 1, range_count), 1, records).expect("no record is damaged");
        for effect in store.effects() {
            if let Effect::Append(record) = effect {
                journal.push(record);
            }
        }
        store.status().replica_count
    };
    let mut journal = Vec::new();
    assert_eq!(start(4, &mut journal), 5);
    journal.pop();
    assert_eq!([start(1, &mut journal), start(1, &mut journal)], [2, 2]);
}

/// Writes to all ranges, and returns the ticks that this takes.
fn ticks_for_writes(cluster: &mut Cluster) -> usize {
    let before = cluster.tick_count;
    cluster.run_all((0..100).map(|it: u32| Operation { partition: it.to_string(), action: Action::put("k", "v") }));
    cluster.tick_count - before
}

fn leaderships(cluster: &Cluster, node: u16) -> usize {
    cluster.stores[&NodeId(node)].status().leaderships.len()
}

#[test]
fn stopping_node_hands_over_at_once_and_gets_nothing_back() {
    let mut cluster = Cluster::new((1..=3).map(|node| config(node, 3, 12)));
    ticks_for_writes(&mut cluster);
    assert!(leaderships(&cluster, 2) > 0);
    cluster.stores.get_mut(&NodeId(2)).expect("a founder").prepare_stop();
    cluster.tick(1);
    assert_eq!(leaderships(&cluster, 1) + leaderships(&cluster, 3), 13, "the ranges and the directory");
    assert_eq!(ticks_for_writes(&mut cluster), 0, "the node redirects its clients");
    cluster.tick(2);
    assert!(!cluster.stores[&NodeId(2)].is_preparing_stop());
    cluster.stores.remove(&NodeId(2));
    for _ in 0..3 * Config::ELECTION_TICKS {
        assert_eq!(ticks_for_writes(&mut cluster), 0, "a transfer to the stopped node would block the writes");
        cluster.tick(1);
    }
}

#[test]
fn stopping_node_does_not_choose_one_that_has_just_stopped() {
    let profile = |node: u16| Profile::in_zone(node.to_string());
    let founding = Placement::founding((1..=5).map(|node| (NodeId(node), profile(node))).collect(), 5, 40);
    let founding = founding.expect("the numbers fit");
    let mut cluster = Cluster::new((1..=5).map(|node| Config::new(NodeId(node), profile(node), founding.clone())));
    let others = leaderships(&cluster, 2);
    cluster.stores.remove(&NodeId(2));
    cluster.stores.get_mut(&NodeId(1)).expect("a founder").prepare_stop();
    cluster.tick(1);
    assert_eq!((3..=5).map(|node| leaderships(&cluster, node)).sum::<usize>(), 41 - others);
}

#[test]
fn preparation_of_a_stop_ends_if_nobody_takes_over() {
    let mut alone = Cluster::new([config(1, 1, 2)]);
    alone.stores.values_mut().for_each(Store::prepare_stop);
    assert!(!alone.stores.values().any(Store::is_preparing_stop));

    let mut cluster = Cluster::new((1..=3).map(|node| config(node, 3, 12)));
    cluster.stores.values_mut().for_each(Store::prepare_stop);
    assert!(cluster.stores.values().all(Store::is_preparing_stop));
    cluster.tick(Config::ELECTION_TICKS as usize);
    assert!(!cluster.stores.values().any(Store::is_preparing_stop));
}

#[test]
fn ranges_of_a_stalled_disk_have_new_leaders_within_one_election_timeout() {
    let mut cluster = Cluster::new((1..=3).map(|node| config(node, 3, 12)));
    ticks_for_writes(&mut cluster);
    cluster.stalled = Some(NodeId(2));
    for number in 0..100 {
        let write = Operation { partition: number.to_string(), action: Action::put("k", "w") };
        cluster.client.begin(1_000 + number, write).expect("it is small");
    }
    cluster.settle();
    let ranges = |cluster: &Cluster, node| {
        let status = cluster.stores[&NodeId(node)].status();
        status.leaderships.iter().filter(|it| it.group != GroupId::Directory).count()
    };
    assert!(ranges(&cluster, 2) > 0);
    cluster.tick(Config::ELECTION_TICKS as usize);
    assert_eq!(ranges(&cluster, 2), 0);
    assert_eq!(ranges(&cluster, 1) + ranges(&cluster, 3), 12);
}
