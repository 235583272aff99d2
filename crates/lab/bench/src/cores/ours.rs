//! Our core.

use std::time::Duration;

use raft::{Config, Effect, Effects, Input, Message, NodeId, Payload, Raft, Recovered, RequestId, WriteId};

use super::{Cluster, NODES, Network};

pub(super) struct Nodes {
    nodes: Vec<Raft>,
    now: Duration,
    network: Network<(NodeId, Message)>,
    /// One buffer for each node, as on separate machines.
    effects: Vec<Effects>,
    applied: u64,
}

impl Cluster for Nodes {
    fn start() -> Nodes {
        let node = |id| Raft::new(Duration::ZERO, config(id), Recovered::default()).expect("valid settings");
        let nodes = (1..=NODES).map(NodeId).map(node).collect();
        let mut cluster = Nodes {
            nodes,
            now: Duration::ZERO,
            network: Network::new(),
            effects: vec![Effects::new(); NODES as usize],
            applied: 0,
        };
        cluster.fire();
        cluster
    }

    fn propose(&mut self, commands: impl ExactSizeIterator<Item = [u8; 64]>) {
        let (request, is_single) = (RequestId(0), commands.len() == 1);
        let mut commands = commands.map(Into::into);
        let input = match is_single.then(|| commands.next()).flatten() {
            Some(command) => Input::Propose { request, command },
            None => Input::ProposeAll { request, commands: commands.collect() },
        };
        self.step(0, input);
    }

    fn settle(&mut self) {
        while let Some((to, (from, message))) = self.network.pop_front() {
            self.step(to as usize, Input::Message { from, message });
        }
    }

    fn beat(&mut self) {
        self.fire();
    }

    fn applied(&self) -> u64 {
        self.applied
    }
}

impl Nodes {
    /// Reports the deadline of n1.
    fn fire(&mut self) {
        self.now = self.nodes[0].next_deadline().expect("a voter has a deadline");
        self.step(0, Input::Deadline);
        self.settle();
    }

    /// Passes an input to a node, and reports each of its writes as durable.
    fn step(&mut self, at: usize, input: Input) {
        self.nodes[at].step(self.now, input, &mut self.effects[at]);
        while let Some(write) = self.carry_out(self.nodes[at].id()) {
            self.nodes[at].step(self.now, Input::Persisted { write }, &mut self.effects[at]);
        }
    }

    /// Carries out the effects of a node. Returns its write.
    fn carry_out(&mut self, from: NodeId) -> Option<WriteId> {
        let (persist, effects) = self.effects[from.0 as usize - 1].drain();
        effects.for_each(|effect| match effect {
            Effect::Send { to, message, .. } => self.network.push_back((to.0 - 1, (from, message))),
            Effect::Apply(entry) => self.applied += u64::from(matches!(entry.payload, Payload::Command(_))),
            _ => {}
        });
        persist.map(|persist| persist.write)
    }
}

fn config(id: NodeId) -> Config {
    Config {
        id,
        incarnation: 1,
        founders: (1..=NODES).map(NodeId).collect(),
        election_timeout_min: Duration::from_secs(10),
        election_timeout_max: Duration::from_secs(20),
        election_delay: Duration::ZERO,
        heartbeat_interval: Duration::from_millis(1),
        max_entries_per_append: 1_024,
        max_entries_in_flight: 1_024,
        max_message_bytes: 1 << 20,
        max_bytes_in_flight: 1 << 30,
        max_uncommitted_bytes: 1 << 30,
        trailing_entries: 0,
        pre_vote: true,
        check_quorum: true,
        lease_drift_ppm: None,
        seed: 1,
    }
}
