//! Clusters under many random schedules: loss, repetition, reordering, slow disks, and crashes that tear writes.
//!
//! [`Cluster`] checks the safety properties after every step. These tests also require that the schedules reach
//! dangerous situations, and that the cluster recovers afterwards.

use effort::effort;
use raft::{Members, NodeId, Role, Status};

use crate::cluster::{Cluster, Counts};

const STEPS: u32 = 10_000;

#[test]
fn a_cluster_survives_random_faults_and_converges_afterwards() {
    check_schedules(Cluster::new);
}

#[test]
fn a_cluster_with_pre_vote_and_check_quorum_does_too() {
    check_schedules(Cluster::steady);
}

fn check_schedules(cluster: fn(u64) -> Cluster) {
    let mut total = Counts::default();
    let seeds = effort(40, 200);
    for seed in 0..seeds {
        let voter_count = [3, 5, 1, 4][usize::try_from(seed % 4).expect("small")];
        let counts = run(seed, voter_count, cluster(voter_count)).counts;
        total.elections += counts.elections;
        total.commits += counts.commits;
        total.truncations += counts.truncations;
        total.rejections += counts.rejections;
        total.torn_writes += counts.torn_writes;
        total.restarts += counts.restarts;
        total.reads += counts.reads;
        total.transfers += counts.transfers;
        total.compactions += counts.compactions;
        total.restored += counts.restored;
        total.changes += counts.changes;
    }
    let Counts { elections, commits, truncations, rejections, torn_writes, restarts, .. } = total;
    println!("{total:?}");
    assert!(elections > 4 * seeds && commits > 100 * seeds, "{total:?}");
    assert!(truncations > seeds && rejections > 10 * seeds, "{total:?}");
    assert!(torn_writes > seeds / 4 && restarts > seeds, "{total:?}");
    assert!(total.reads > 10 * seeds && total.transfers > seeds, "{total:?}");
    assert!(total.compactions > 10 * seeds && total.restored > seeds / 2, "{total:?}");
    assert!(total.changes > 10 * seeds, "{total:?}");
}

#[test]
fn a_seed_always_gives_the_same_history() {
    for seed in 0..4 {
        assert_eq!(run(seed, 3, Cluster::new(3)).digests(), run(seed, 3, Cluster::new(3)).digests());
    }
    assert_ne!(run(0, 3, Cluster::new(3)).digests(), run(1, 3, Cluster::new(3)).digests());
}

fn run(seed: u64, voter_count: u64, mut cluster: Cluster) -> Cluster {
    let mut draws = Draws(seed);
    let mut partitioned = 0;
    for step in 0..STEPS {
        // Occasionally partition another node. 0 is no node's id, and partitions none.
        if draws.below(400) == 0 {
            partitioned = draws.below(voter_count + 1);
        }
        cluster.network.retain(|envelope| envelope.from.0 != partitioned && envelope.to.0 != partitioned);
        // A network with too many messages would deliver only old ones, and little would happen.
        while cluster.network.len() > 20 {
            with_message(&mut cluster, &mut draws, lose);
        }
        disturb(&mut cluster, &mut draws, voter_count);
        if draws.below(50) == 0 {
            cluster.read(1 + draws.below(voter_count), u64::from(step) + 1);
        }
        // In half of the schedules, nodes compact their logs.
        if (seed / 4).is_multiple_of(2) && draws.below(200) == 0 {
            cluster.compact(1 + draws.below(voter_count));
        }
        // In a third of them, the members change.
        if seed.is_multiple_of(3) && draws.below(100) == 0 {
            let voters: Vec<NodeId> = (1..=voter_count).filter(|_| draws.below(2) == 0).map(NodeId).collect();
            change_towards(&mut cluster, 1 + draws.below(voter_count), voters);
        }
    }
    recover(&mut cluster, voter_count);
    cluster
}

fn disturb(cluster: &mut Cluster, draws: &mut Draws, voter_count: u64) {
    let id = 1 + draws.below(voter_count);
    match draws.below(100) {
        0..54 => with_message(cluster, draws, |cluster, at| {
            let envelope = cluster.network.swap_remove(at);
            cluster.deliver(envelope);
        }),
        54..56 => with_message(cluster, draws, lose),
        56..59 => with_message(cluster, draws, |cluster, at| {
            let envelope = cluster.network[at].clone();
            cluster.network.push(envelope);
        }),
        59..83 => cluster.flush_one(id),
        // Any node may get the proposal, even a deposed leader that does not know it yet.
        83..92 => drop(cluster.propose(id, "command")),
        92 => cluster.propose_all(id, &["one", "two", "three"]),
        93..98 => cluster.fire(cluster.next_to_fire()),
        98 if cluster.raft(id).next_deadline().is_some() => cluster.fire(id),
        98 => {}
        _ if draws.below(4) == 0 => {
            cluster.restart(id, usize::try_from(draws.below(6)).expect("small"));
        }
        _ => cluster.transfer(id, 1 + draws.below(voter_count)),
    }
}

/// Asks a node for the next step towards these voters.
fn change_towards(cluster: &mut Cluster, id: u64, voters: Vec<NodeId>) {
    if let Ok(target) = Members::new(voters, Vec::new()) {
        cluster.change(id, cluster.raft(id).members().step_towards(&target));
    }
}

fn lose(cluster: &mut Cluster, at: usize) {
    cluster.network.swap_remove(at);
}

fn with_message(cluster: &mut Cluster, draws: &mut Draws, act: impl FnOnce(&mut Cluster, usize)) {
    let count = cluster.network.len() as u64;
    if count > 0 {
        act(cluster, usize::try_from(draws.below(count)).expect("small"));
    }
}

/// Advances the time without faults, until there is one leader and all nodes have applied the same log.
fn recover(cluster: &mut Cluster, voter_count: u64) {
    let ids: Vec<u64> = (1..=voter_count).collect();
    cluster.settle(&ids);
    for _ in 0..200 {
        let last = cluster.raft(1).last_position();
        let agrees = |id: &u64| {
            let raft = cluster.raft(*id);
            raft.last_position() == last && raft.applied_index() == last.index
        };
        let leaders: Vec<u64> = ids.iter().copied().filter(|id| cluster.raft(*id).role() == Role::Leader).collect();
        if let [leader] = leaders[..] {
            let voters: Vec<NodeId> = ids.iter().copied().map(NodeId).collect();
            if cluster.raft(leader).members().voters() != voters {
                change_towards(cluster, leader, voters);
            } else if ids.iter().all(agrees) && cluster.unanswered_reads() == 0 {
                ids.iter().for_each(|id| assert_at_rest(&cluster.raft(*id).status()));
                return;
            }
        }
        cluster.fire(cluster.next_to_fire());
        cluster.settle(&ids);
    }
    let states: Vec<_> = ids.iter().map(|id| cluster.raft(*id)).map(|raft| (raft.role(), raft.term())).collect();
    panic!("expected one leader and equal logs after the faults, received {states:?}");
}

/// Nothing is left of the load: a counter that does not return to zero would slow the node down forever.
fn assert_at_rest(status: &Status) {
    let in_flight = status.followers.iter().map(|follower| follower.bytes_in_flight).sum::<usize>();
    let left = [status.uncommitted_bytes, status.pending_writes, status.pending_reads, in_flight];
    assert_eq!(left, [0; 4], "{status:?}");
}

/// A small random generator for the schedules (`SplitMix64`).
struct Draws(u64);

impl Draws {
    fn below(&mut self, bound: u64) -> u64 {
        let mut x = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        self.0 = x;
        x = (x ^ (x >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        x = (x ^ (x >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        (x ^ (x >> 31)) % bound
    }
}
