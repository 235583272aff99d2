//! omnipaxos 0.2.4: a recovered node with its own ballot is left behind.

use omnipaxos::storage::{Entry, NoSnapshot, Storage};
use omnipaxos::{ClusterConfig, OmniPaxos, ServerConfig, messages::Message};
use omnipaxos_storage::memory_storage::MemoryStorage;

fn main() {
    let mut nodes = [1, 2, 3].map(|pid| start(pid, MemoryStorage::default()));
    run(&mut nodes, 100, |_| true);
    assert_eq!(nodes[1].get_current_leader(), Some((3, true)));
    let accepted_round = nodes[1].get_promise();

    // The leader is cut off, until nodes 1 and 2 start an election in the same tick.
    while nodes[1].get_promise().pid != 2 {
        deliver(&mut nodes, without(3));
        nodes.iter_mut().for_each(Node::tick);
    }

    // Node 2 crashes before it has sent its `Prepare`. Its storage has these two ballots and an empty log.
    let mut storage = MemoryStorage::default();
    storage.set_promise(nodes[1].get_promise()).unwrap();
    storage.set_accepted_round(accepted_round).unwrap();
    run(&mut nodes, 100, without(2));
    nodes[1] = start(2, storage);

    nodes[0].append(Command('a')).unwrap();
    run(&mut nodes, 10_000, |_| true);

    for node in &nodes {
        let (pid, promise, decided) = (node.get_pid(), node.get_promise(), node.get_decided_idx());
        println!("node {pid}: promised ballot {} of node {}, decided {decided}", promise.n, promise.pid);
    }
    assert!(nodes[1].get_decided_idx() == 1, "a recovered node catches up");
}

fn run(nodes: &mut [Node], ticks: usize, passes: impl Fn(&Message<Command>) -> bool) {
    for _ in 0..ticks {
        deliver(nodes, &passes);
        nodes.iter_mut().for_each(Node::tick);
    }
}

type Node = OmniPaxos<Command, MemoryStorage<Command>>;

fn start(pid: u64, storage: MemoryStorage<Command>) -> Node {
    let cluster = ClusterConfig { configuration_id: 1, nodes: vec![1, 2, 3], flexible_quorum: None };
    cluster.build_for_server(ServerConfig { pid, ..Default::default() }, storage).unwrap()
}

/// Delivers messages until none is left. Those for which `passes` is false are lost.
fn deliver(nodes: &mut [Node], passes: impl Fn(&Message<Command>) -> bool) {
    loop {
        let mut messages = Vec::new();
        nodes.iter_mut().for_each(|node| node.take_outgoing_messages(&mut messages));
        if messages.is_empty() {
            return;
        }
        for message in messages.into_iter().filter(&passes) {
            nodes[message.get_receiver() as usize - 1].handle_incoming(message);
        }
    }
}

fn without(pid: u64) -> impl Fn(&Message<Command>) -> bool {
    move |message| message.get_sender() != pid && message.get_receiver() != pid
}

#[derive(Clone, Debug, PartialEq)]
struct Command(char);

impl Entry for Command {
    type Snapshot = NoSnapshot;
}
