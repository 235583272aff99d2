//! A cluster in memory, without delays.

use std::collections::BTreeMap;

use store::{
    Action, Caller, Client, ClientEffect, ClientId, Config, Effect, Input, NodeId, Notice, Operation, Output,
    Placement, Profile, SessionExpired, Store,
};

pub struct Cluster {
    pub stores: BTreeMap<NodeId, Store>,
    pub journals: BTreeMap<NodeId, BTreeMap<u64, Vec<u8>>>,
    pub client: Client,
    pub tick_count: usize,
    /// A node that receives no packets.
    pub deaf: Option<NodeId>,
    /// Senders and receivers between which no packet arrives.
    pub broken_links: Vec<(NodeId, NodeId)>,
    /// A node whose syncs never end.
    pub stalled: Option<NodeId>,
    pub notices: Vec<Notice>,
    pub packet_count: usize,
    pub sync_count: usize,
    operation_count: u64,
    results: Vec<Result<Output, SessionExpired>>,
}

/// Returns the settings of a founder. There are three zones.
pub fn config(node: u16, founder_count: u16, range_count: u16) -> Config {
    let profile = |node: u16| Profile::in_zone((node % 3).to_string());
    let founders = (1..=founder_count).map(|node| (NodeId(node), profile(node))).collect();
    let founding =
        Placement::founding(founders, if founder_count < 3 { 1 } else { 3 }, range_count).expect("the numbers fit");
    Config::new(NodeId(node), profile(node), founding)
}

impl Cluster {
    /// Starts the nodes, and lets them elect their leaders.
    pub fn new(configs: impl IntoIterator<Item = Config>) -> Cluster {
        let mut cluster = Cluster {
            stores: configs
                .into_iter()
                .map(|config| (config.id, Store::new(config, 1, []).expect("no record is damaged")))
                .collect(),
            journals: BTreeMap::new(),
            client: Client::new(ClientId(u64::MAX), vec![NodeId(1)]),
            tick_count: 0,
            deaf: None,
            broken_links: Vec::new(),
            stalled: None,
            notices: Vec::new(),
            packet_count: 0,
            sync_count: 0,
            operation_count: 0,
            results: Vec::new(),
        };
        cluster.tick(100);
        cluster
    }

    pub fn tick(&mut self, count: usize) {
        for _ in 0..count {
            self.stores.values_mut().for_each(|store| store.step(Input::Tick));
            self.client.tick();
            self.tick_count += 1;
            self.settle();
        }
    }

    pub fn run(&mut self, action: Action) -> Result<Output, SessionExpired> {
        self.run_all([Operation { partition: "p".into(), action }]).remove(0)
    }

    /// Begins all operations at once, and returns their results in any order.
    pub fn run_all(&mut self, operations: impl IntoIterator<Item = Operation>) -> Vec<Result<Output, SessionExpired>> {
        let before = self.operation_count;
        for operation in operations {
            self.operation_count += 1;
            self.client.begin(self.operation_count, operation).expect("the operation is small enough");
        }
        self.settle();
        for _ in 0..100 {
            if before + self.results.len() as u64 == self.operation_count {
                return std::mem::take(&mut self.results);
            }
            self.tick(1);
        }
        panic!("expected all answers within 100 ticks");
    }

    pub fn settle(&mut self) {
        loop {
            for effect in self.client.effects().collect::<Vec<_>>() {
                match effect {
                    ClientEffect::Send { to, request } => self.step(to, Input::Request { from: Caller(0), request }),
                    ClientEffect::Done { result, .. } => self.results.push(result),
                }
            }
            let effects: Vec<_> = self
                .stores
                .iter_mut()
                .flat_map(|(node, store)| store.effects().map(|effect| (*node, effect)))
                .collect();
            if effects.is_empty() {
                return;
            }
            effects.into_iter().for_each(|(node, effect)| self.carry_out(node, effect));
        }
    }

    fn carry_out(&mut self, node: NodeId, effect: Effect) {
        let journal = self.journals.entry(node).or_default();
        match effect {
            Effect::Append(record) => _ = journal.insert(journal.keys().next_back().map_or(1, |last| last + 1), record),
            Effect::Trim { before } => *journal = journal.split_off(&before),
            Effect::Sync { .. } if self.stalled == Some(node) => {}
            Effect::Sync { through } => {
                self.sync_count += 1;
                self.step(node, Input::Synced { through });
            }
            Effect::Send { to, .. } if self.deaf == Some(to) || self.broken_links.contains(&(node, to)) => {}
            Effect::Send { to, packet } => {
                self.packet_count += 1;
                self.step(to, Input::Packet { from: node, packet });
            }
            Effect::Respond { response, .. } => self.client.receive(node, response),
            Effect::Notice(notice) => self.notices.push(notice),
            Effect::DataLost => panic!("{node} has lost no data"),
        }
    }

    fn step(&mut self, node: NodeId, input: Input) {
        if let Some(store) = self.stores.get_mut(&node) {
            store.step(input);
        }
    }
}
