//! omnipaxos 0.2.4: a trim removes entries that are still needed, and two nodes decide different entries.
//!
//! With overflow checks, `MemoryStorage::get_suffix` panics before that.

use omnipaxos::messages::sequence_paxos::PaxosMsg;
use omnipaxos::storage::{Entry, NoSnapshot};
use omnipaxos::{ClusterConfig, OmniPaxos, ServerConfig, messages::Message, util::LogEntry};
use omnipaxos_storage::memory_storage::MemoryStorage;

fn main() {
    let mut nodes = [1, 2, 3].map(|pid| start(pid, MemoryStorage::default()));
    nodes[0].try_become_leader();
    deliver(&mut nodes, |_| true);

    // All accept `a`. Node 3 is cut off before it learns of the decision.
    nodes[0].append(Command('a')).unwrap();
    deliver(
        &mut nodes,
        |message| !matches!(message, Message::SequencePaxos(it) if it.to == 3 && matches!(it.msg, PaxosMsg::Decide(_))),
    );
    nodes[0].append(Command('b')).unwrap();
    deliver(&mut nodes, without(3));
    nodes[0].trim(None).unwrap();
    println!("trimmed to {}; node 3 has decided {}", nodes[0].get_compacted_idx(), nodes[2].get_decided_idx());

    // The others go on in a new ballot.
    nodes[1].try_become_leader();
    deliver(&mut nodes, without(3));

    // Node 3 takes a higher ballot and two requests, and the partition ends.
    nodes[2].try_become_leader();
    nodes[2].append(Command('x')).unwrap();
    nodes[2].append(Command('y')).unwrap();
    deliver(&mut nodes, |_| true);

    let second = nodes.map(|node| match node.read(1) {
        Some(LogEntry::Decided(Command(letter))) => letter,
        other => panic!("{other:?}"),
    });
    println!("the second decided entry of each node: {second:?}");
    assert!(second == ['b'; 3], "all nodes decide the same entries");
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
