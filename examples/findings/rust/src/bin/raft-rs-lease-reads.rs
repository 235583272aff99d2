//! raft 0.7.0: lease reads are stale without any clock drift.

use raft::{Config, RawNode, ReadOnlyOption, StateRole, eraftpb::Message, storage::MemStorage};

type Node = RawNode<MemStorage>;

fn main() {
    let mut nodes = [start(1, 10), start(2, 12), start(3, 19)];
    nodes[0].campaign().unwrap();
    deliver(&mut nodes, |_, _| true);

    // Node 1 checks its quorum at tick 10, and gets answers to its heartbeats. Then it is cut off.
    run(&mut nodes, 11, |_, _| true);
    let partition = |from, to| from != 1 && to != 1;
    run(&mut nodes, 15, partition);

    assert_eq!(nodes[1].raft.state, StateRole::Leader);
    nodes[1].propose(vec![], b"write".to_vec()).unwrap();
    deliver(&mut nodes, partition);
    let written = nodes[1].raft.raft_log.committed;
    println!("node 2 has committed a write at index {written}");

    nodes[0].read_index(b"read".to_vec());
    for read in nodes[0].ready().read_states() {
        println!("node 1 then allows a read at index {}", read.index);
        assert!(read.index >= written, "a read sees each write that was committed before it");
    }
}

/// Starts a node. `timeout` fixes its random election timeout within the default range.
fn start(id: u64, timeout: usize) -> Node {
    let config = Config {
        id,
        heartbeat_tick: 1,
        election_tick: 10,
        min_election_tick: timeout,
        max_election_tick: timeout + 1,
        check_quorum: true,
        read_only_option: ReadOnlyOption::LeaseBased,
        ..Default::default()
    };
    let storage = MemStorage::new_with_conf_state((vec![1, 2, 3], vec![]));
    RawNode::new(&config, storage, &slog::Logger::root(slog::Discard, slog::o!())).unwrap()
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
            nodes[message.to as usize - 1].step(message).unwrap();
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
        messages.extend(node.advance_append(ready).take_messages());
        node.advance_apply();
    }
    messages
}
