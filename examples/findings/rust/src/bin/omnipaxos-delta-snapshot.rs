//! omnipaxos 0.2.4: a delta snapshot is merged into the wrong snapshot, and decided entries are lost.

use omnipaxos::storage::{Entry, Snapshot};
use omnipaxos::{ClusterConfig, OmniPaxos, ServerConfig, messages::Message, util::LogEntry};
use omnipaxos_storage::memory_storage::MemoryStorage;

fn main() {
    let mut nodes = [1, 2, 3].map(|pid| start(pid, MemoryStorage::default()));
    nodes[0].try_become_leader();
    nodes[0].append(Command('a')).unwrap();
    nodes[0].append(Command('b')).unwrap();
    deliver(&mut nodes, |_| true);
    println!("node 3 before: {}", decided(&nodes[2]));

    nodes[0].append(Command('c')).unwrap();
    deliver(&mut nodes, without(3));
    nodes[2].reconnected(1);
    deliver(&mut nodes, |_| true);

    for node in &nodes {
        println!("node {}: {}, decided index {}", node.get_pid(), decided(node), node.get_decided_idx());
    }
    assert!(decided(&nodes[2]) == "abc", "a node keeps its decided entries, in its log or its snapshot");
}

fn decided(node: &Node) -> String {
    let letters = |entry| match entry {
        LogEntry::Decided(Command(letter)) => letter.to_string(),
        LogEntry::<Command>::Snapshotted(entry) => entry.snapshot.0,
        other => panic!("{other:?}"),
    };
    node.read_decided_suffix(0).unwrap().into_iter().map(letters).collect()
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
    type Snapshot = Letters;
}

/// The letters of all commands, in order.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
struct Letters(String);

impl Snapshot<Command> for Letters {
    fn create(entries: &[Command]) -> Self {
        Letters(entries.iter().map(|command| command.0).collect())
    }
    fn merge(&mut self, delta: Self) {
        self.0 += &delta.0;
    }
    fn use_snapshots() -> bool {
        true
    }
}
