//! raft 0.7.0: candidates never learn a higher term, and a connected cluster has no leader.
//!
//! The argument `pre-vote` turns on the workaround.

use protobuf::Message as _;
use raft::eraftpb::ConfChangeType::{AddNode, RemoveNode};
use raft::eraftpb::{ConfChange, ConfChangeType, EntryType, Message};
use raft::{Config, RawNode, StateRole, storage::MemStorage};

type Node = RawNode<MemStorage>;

fn main() {
    let mut nodes = [1, 2, 3, 4, 5, 6].map(|id| start(id, MemStorage::new_with_conf_state((vec![1, 2, 3], vec![])), 0));
    nodes[1].campaign().unwrap();
    deliver(&mut nodes, |_, _| true);

    // Node 1 is cut off, and misses that the voters change from 1, 2, 3 to 4, 5, 6.
    let without_1 = |from, to| from != 1 && to != 1;
    change(&mut nodes, 2, AddNode, [4, 5, 6], without_1);
    nodes[1].transfer_leader(4);
    deliver(&mut nodes, without_1);
    change(&mut nodes, 4, RemoveNode, [1, 2, 3], without_1);

    // The old voters are cut off from the new ones, and miss that they are added again.
    let halves = |from, to| (from <= 3) == (to <= 3);
    change(&mut nodes, 4, AddNode, [1, 2, 3], halves);
    run(&mut nodes, 2_000, halves);

    // The leader restarts, and all links work for 100 election timeouts.
    nodes[3] = start(4, nodes[3].store().clone(), nodes[3].raft.raft_log.applied);
    run(&mut nodes, 2_000, |_, _| true);

    println!("terms: {:?}", nodes.each_ref().map(|node| node.raft.term));
    assert!(nodes.iter().any(|node| node.raft.state == StateRole::Leader), "a connected cluster elects a leader");
}

fn start(id: u64, storage: MemStorage, applied: u64) -> Node {
    let pre_vote = std::env::args().any(|argument| argument == "pre-vote");
    let config = Config { id, applied, pre_vote, ..Default::default() };
    RawNode::new(&config, storage, &slog::Logger::root(slog::Discard, slog::o!())).unwrap()
}

/// Adds or removes voters, one at a time.
fn change(nodes: &mut [Node], leader: usize, change_type: ConfChangeType, ids: [u64; 3], link: fn(u64, u64) -> bool) {
    for node_id in ids {
        nodes[leader - 1]
            .propose_conf_change(vec![], ConfChange { change_type, node_id, ..Default::default() })
            .unwrap();
        run(nodes, 4, link);
    }
}

fn run(nodes: &mut [Node], ticks: usize, link: impl Fn(u64, u64) -> bool) {
    for _ in 0..ticks {
        nodes.iter_mut().for_each(|node| _ = node.tick());
        deliver(nodes, &link);
    }
}

/// Delivers messages until none is left. Those for which `link(from, to)` is false are lost.
fn deliver(nodes: &mut [Node], link: impl Fn(u64, u64) -> bool) {
    loop {
        let messages: Vec<Message> = nodes.iter_mut().flat_map(process).collect();
        if messages.is_empty() {
            return;
        }
        for message in messages.into_iter().filter(|message| link(message.from, message.to)) {
            // A node refuses an answer from a node that it has removed.
            _ = nodes[message.to as usize - 1].step(message);
        }
    }
}

/// Saves and applies all that is ready, and returns the messages to send.
fn process(node: &mut Node) -> Vec<Message> {
    let mut messages = Vec::new();
    while node.has_ready() {
        let mut ready = node.ready();
        node.store().wl().append(ready.entries()).unwrap();
        if let Some(state) = ready.hs() {
            node.store().wl().set_hardstate(state.clone());
        }
        messages.extend(ready.take_messages());
        messages.extend(ready.take_persisted_messages());
        let mut committed = ready.take_committed_entries();
        let mut light = node.advance_append(ready);
        messages.extend(light.take_messages());
        committed.extend(light.take_committed_entries());
        if let Some(index) = light.commit_index() {
            node.store().wl().mut_hard_state().commit = index;
        }
        for entry in committed.iter().filter(|entry| entry.entry_type == EntryType::EntryConfChange) {
            let state = node.apply_conf_change(&ConfChange::parse_from_bytes(&entry.data).unwrap()).unwrap();
            node.store().wl().set_conf_state(state);
        }
        node.advance_apply();
    }
    messages
}
