//! The crate `raft` by TiKV, with its fastest settings.

use raft_rs::eraftpb::{Entry, EntryType, Message, MessageType};
use raft_rs::storage::MemStorage;
use raft_rs::{Config, RawNode};
use slog::{Discard, Logger, o};

use super::{Cluster, NODES, Network};

pub(super) struct Nodes {
    nodes: Vec<RawNode<MemStorage>>,
    network: Network<Message>,
    applied: u64,
}

impl Cluster for Nodes {
    fn start() -> Nodes {
        let node = |id| {
            let voters: Vec<u64> = (1..=NODES).collect();
            let config = Config {
                id,
                election_tick: 1_000_000,
                heartbeat_tick: 1,
                max_size_per_msg: 1 << 20,
                max_inflight_msgs: 1_024,
                batch_append: true,
                skip_bcast_commit: true,
                ..Config::default()
            };
            let storage = MemStorage::new_with_conf_state((voters, vec![]));
            RawNode::new(&config, storage, &Logger::root(Discard, o!())).expect("valid settings")
        };
        let mut cluster = Nodes { nodes: (1..=NODES).map(node).collect(), network: Network::new(), applied: 0 };
        cluster.nodes[0].campaign().expect("a voter may stand");
        cluster.settle();
        cluster
    }

    fn propose(&mut self, commands: impl ExactSizeIterator<Item = [u8; 64]>) {
        // `propose` builds the same message for one command.
        let entries = commands.map(|command| Entry { data: command.to_vec().into(), ..Entry::default() });
        let proposal =
            Message { msg_type: MessageType::MsgPropose, from: 1, entries: entries.collect(), ..Message::default() };
        self.nodes[0].step(proposal).expect("n1 leads");
    }

    fn settle(&mut self) {
        self.carry_out(0);
        while let Some((to, message)) = self.network.pop_front() {
            self.nodes[to as usize].step(message).expect("a message of a voter");
            self.carry_out(to as usize);
        }
    }

    fn beat(&mut self) {
        self.nodes[0].tick();
        self.settle();
    }

    fn applied(&self) -> u64 {
        self.applied
    }
}

impl Nodes {
    fn carry_out(&mut self, at: usize) {
        let node = &mut self.nodes[at];
        while node.has_ready() {
            let mut ready = node.ready();
            let mut storage = node.store().wl();
            storage.append(ready.entries()).expect("entries in order");
            if let Some(state) = ready.hs() {
                storage.set_hardstate(state.clone());
            }
            drop(storage);
            send(&mut self.network, ready.take_messages());
            send(&mut self.network, ready.take_persisted_messages());
            self.applied += commands(&ready.take_committed_entries());
            let mut rest = node.advance(ready);
            send(&mut self.network, rest.take_messages());
            self.applied += commands(&rest.take_committed_entries());
            node.advance_apply();
        }
    }
}

fn send(network: &mut Network<Message>, messages: Vec<Message>) {
    network.extend(messages.into_iter().map(|message| (message.to - 1, message)));
}

fn commands(entries: &[Entry]) -> u64 {
    let is_command = |entry: &&Entry| entry.get_entry_type() == EntryType::EntryNormal && !entry.data.is_empty();
    entries.iter().filter(is_command).count() as u64
}
