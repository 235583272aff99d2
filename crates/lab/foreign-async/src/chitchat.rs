//! `chitchat`: cluster membership by gossip over UDP.
//!
//! Version 0.10.0 panics if a reset, computed from a stale digest, arrives after newer data. Version 0.10.1 does not. To see the panic,
//! run `crates/lab/with-version chitchat 0.10.0 test -p foreign-async --test it chitchat`.

mod lists;

use std::collections::BTreeMap;
use std::time::Duration;

use chitchat::transport::UdpTransport;
use chitchat::{Chitchat, ChitchatConfig, ChitchatId, FailureDetectorConfig, spawn_chitchat};
use sim::{AllReturn, NodeId};
use squall_async::{ProgramContext, Scenario, fact, program, reached};
use tokio::time::sleep;

use self::lists::{AllListed, Change};

const PORT: u16 = 7280;

/// The size of a value. Several of them do not fit into one datagram, so a state arrives in parts.
const VALUE_LEN: usize = 15_000;

/// Each node sets and deletes keys of its own state. Deleted keys are collected after a second.
pub fn members() -> Scenario {
    program("foreign-async/chitchat", gossip)
        .nodes(3..=5)
        .survival(AllReturn)
        .liveness("accuracy", Duration::from_secs(60), AllListed::default())
        .scenario(|builder| {
            builder
                .about("Nodes gossip their states with `chitchat`, and delete keys.")
                .goals(&["saw_value", "restarted"])
        })
        .build()
}

async fn gossip(place: ProgramContext) {
    let own = place.host();
    let config = ChitchatConfig {
        chitchat_id: ChitchatId::new(own.name.clone(), place.boot().into(), own.at(PORT)),
        cluster_id: "cluster".into(),
        gossip_interval: Duration::from_millis(100),
        listen_addr: own.at(PORT),
        seed_nodes: place.peers().map(|peer| format!("{}:{PORT}", peer.name)).collect(),
        failure_detector_config: FailureDetectorConfig::default(),
        marked_for_deletion_grace_period: Duration::from_secs(1),
        catchup_callback: None,
        extra_liveness_predicate: None,
    };
    let handle = spawn_chitchat(config, Vec::new(), &UdpTransport).await.expect("the port is free");
    if place.boot() > 1 {
        reached("restarted");
    }
    fact(&Change::Joined(node_of(&own.name), place.boot().into()));
    let mut listed = BTreeMap::new();
    for round in 0u64.. {
        sleep(Duration::from_millis(150)).await;
        let others = handle
            .with_chitchat(|chitchat| {
                report_live_members(chitchat, &mut listed);
                let own = chitchat.self_node_state();
                let key = format!("key{}", round % 6);
                if round / 6 % 2 == 0 {
                    own.set(key, "x".repeat(VALUE_LEN))
                } else {
                    own.delete(&key)
                }
                let own = chitchat.self_chitchat_id().clone();
                chitchat.node_states().iter().filter(|(id, state)| **id != own && state.num_key_values() > 0).count()
            })
            .await;
        if others > 0 {
            reached("saw_value");
        }
    }
}

/// States the changes to `listed`: the other live nodes, each with its latest generation.
fn report_live_members(chitchat: &Chitchat, listed: &mut BTreeMap<NodeId, u64>) {
    let mut live = BTreeMap::new();
    for member in chitchat.live_nodes().filter(|member| member.node_id != chitchat.self_chitchat_id().node_id) {
        let generation = live.entry(node_of(&member.node_id)).or_default();
        *generation = member.generation_id.max(*generation);
    }
    for (node, generation) in listed.iter().filter(|(node, _)| !live.contains_key(node)) {
        fact(&Change::Dead(*node, *generation));
    }
    for (node, generation) in live.iter().filter(|(node, generation)| listed.get(node) != Some(generation)) {
        fact(&Change::Live(*node, *generation));
    }
    *listed = live;
}

fn node_of(name: &str) -> NodeId {
    name.parse().expect("a host has the name of its node")
}
