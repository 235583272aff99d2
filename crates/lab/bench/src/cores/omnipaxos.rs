//! The crate `omnipaxos`.

use omnipaxos::messages::Message;
use omnipaxos::storage::{Entry, NoSnapshot};
use omnipaxos::{ClusterConfig, OmniPaxos, OmniPaxosConfig, ServerConfig};
use omnipaxos_storage::memory_storage::MemoryStorage;

use super::{Cluster, NODES, Network};

#[derive(Clone, Debug)]
struct Command(#[expect(dead_code, reason = "no node reads the commands")] [u8; 64]);

impl Entry for Command {
    type Snapshot = NoSnapshot;
}

pub(super) struct Nodes {
    nodes: Vec<OmniPaxos<Command, MemoryStorage<Command>>>,
    /// The last applied index of each node.
    applied: Vec<usize>,
    network: Network<Message<Command>>,
    outgoing: Vec<Message<Command>>,
}

impl Cluster for Nodes {
    fn start() -> Nodes {
        let node = |pid| {
            let cluster_config =
                ClusterConfig { configuration_id: 1, nodes: (1..=NODES).collect(), ..ClusterConfig::default() };
            let server_config = ServerConfig { pid, batch_size: 1, ..ServerConfig::default() };
            let config = OmniPaxosConfig { cluster_config, server_config };
            config.build(MemoryStorage::default()).expect("valid settings")
        };
        let mut cluster = Nodes {
            nodes: (1..=NODES).map(node).collect(),
            applied: vec![0; NODES as usize],
            network: Network::new(),
            outgoing: Vec::new(),
        };
        cluster.nodes[0].try_become_leader();
        cluster.settle();
        cluster
    }

    fn propose(&mut self, commands: impl ExactSizeIterator<Item = [u8; 64]>) {
        commands.for_each(|command| self.nodes[0].append(Command(command)).expect("n1 leads"));
    }

    fn settle(&mut self) {
        self.carry_out(0);
        while let Some((to, message)) = self.network.pop_front() {
            self.nodes[to as usize].handle_incoming(message);
            self.carry_out(to as usize);
        }
    }

    fn beat(&mut self) {}

    fn applied(&self) -> u64 {
        self.applied.iter().sum::<usize>() as u64
    }
}

impl Nodes {
    fn carry_out(&mut self, at: usize) {
        let node = &mut self.nodes[at];
        node.take_outgoing_messages(&mut self.outgoing);
        self.network.extend(self.outgoing.drain(..).map(|message| (message.get_receiver() - 1, message)));
        if node.get_decided_idx() > self.applied[at] {
            let decided = node.read_decided_suffix(self.applied[at]).expect("decided entries");
            self.applied[at] += std::hint::black_box(decided).len();
        }
    }
}
