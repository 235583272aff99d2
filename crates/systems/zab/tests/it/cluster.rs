//! Three nodes in memory. Disks and links take no time, and a test decides which messages arrive.

use std::collections::VecDeque;
use std::sync::Arc;

use zab::{Config, Effect, Effects, Eligibility, Input, Message, NodeId, Recovered, Refusal, Snapshot, Zab};

pub struct Cluster {
    nodes: Vec<Node>,
    /// Messages arrive only between these nodes.
    connected: Vec<u64>,
    /// All messages so far, with sender and receiver.
    pub sent: Vec<(u64, u64, Message)>,
    pub refusals: Vec<Refusal>,
}

struct Node {
    config: Config,
    core: Zab,
    disk: Recovered,
    /// The commands so far, one letter each.
    state: String,
}

impl Cluster {
    pub fn new(eligibility: Eligibility) -> Cluster {
        let members = [1, 2, 3].map(NodeId);
        let node = |id| {
            let config = Config { id, members: members.to_vec(), eligibility, window: 2, max_batch: 2, max_pending: 4 };
            let core = Zab::new(config.clone(), Recovered::default()).expect("valid settings");
            Node { config, core, disk: Recovered::default(), state: String::new() }
        };
        Cluster { nodes: members.map(node).into(), connected: vec![1, 2, 3], sent: Vec::new(), refusals: Vec::new() }
    }

    pub fn connect(&mut self, nodes: &[u64]) -> &mut Cluster {
        self.connected = nodes.to_vec();
        self
    }

    /// Proposes each letter as a command.
    pub fn propose(&mut self, node: u64, letters: &str) -> &mut Cluster {
        letters.bytes().for_each(|letter| _ = self.run(node, Input::Propose { command: Arc::new([letter]) }));
        self
    }

    pub fn compact(&mut self, id: u64) -> &mut Cluster {
        let node = &self.nodes[id as usize - 1];
        self.run(id, Input::Compact(Snapshot { last: node.core.delivered(), state: node.state.as_bytes().into() }))
    }

    pub fn restart(&mut self, id: u64) -> &mut Cluster {
        let node = &mut self.nodes[id as usize - 1];
        node.core = Zab::new(node.config.clone(), node.disk.clone()).expect("valid settings");
        node.state = node.disk.history.snapshot.iter().map(|snapshot| text(&snapshot.state)).collect();
        self
    }

    pub fn core(&self, id: u64) -> &Zab {
        &self.nodes[id as usize - 1].core
    }

    pub fn states(&self) -> Vec<&str> {
        self.nodes.iter().map(|node| node.state.as_str()).collect()
    }

    /// Passes an input to a node, and carries out all consequences.
    pub fn run(&mut self, node: u64, input: Input) -> &mut Cluster {
        let (mut inputs, mut effects) = (VecDeque::from([(node, input)]), Effects::new());
        while let Some((id, input)) = inputs.pop_front() {
            let node = &mut self.nodes[id as usize - 1];
            node.core.step(input, &mut effects);
            let (persist, list) = effects.drain();
            if let Some(persist) = persist {
                persist.records.iter().for_each(|record| node.disk.replay(record.clone()));
                inputs.push_back((id, Input::Persisted { write: persist.write }));
            }
            for effect in list {
                match effect {
                    Effect::Send { to: NodeId(to), message, .. } => {
                        self.sent.push((id, to, message.clone()));
                        if self.connected.contains(&id) && self.connected.contains(&to) {
                            inputs.push_back((to, Input::Message { from: NodeId(id), message }));
                        }
                    }
                    Effect::Deliver(transaction) => node.state += text(&transaction.command),
                    Effect::Restore(snapshot) => node.state = text(&snapshot.state).into(),
                    Effect::Refused(refusal) => self.refusals.push(refusal),
                    Effect::RoleChanged { .. } | Effect::Heard { .. } => {}
                }
            }
        }
        self
    }
}

fn text(bytes: &[u8]) -> &str {
    str::from_utf8(bytes).expect("letters")
}
