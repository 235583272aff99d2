//! chitchat 0.13.0: a deleted key returns for good.
//!
//! The crate's own transport for tests cuts the links. The program runs for 13 s.

use std::{net::SocketAddr, time::Duration};

use chitchat::transport::ChannelTransport;
use chitchat::{ChitchatConfig, ChitchatHandle, ChitchatId, ProtocolVersion, spawn_chitchat};

fn address(node: u16) -> SocketAddr {
    ([127, 0, 0, 1], 7000 + node).into()
}

async fn start(node: u16, network: &ChannelTransport) -> ChitchatHandle {
    let config = ChitchatConfig {
        chitchat_id: ChitchatId::new(format!("n{node}"), 0, address(node)),
        cluster_id: "demo".into(),
        gossip_interval: Duration::from_millis(50),
        listen_addr: address(node),
        seed_nodes: vec![address(1).to_string(), address(2).to_string()],
        failure_detector_config: Default::default(),
        marked_for_deletion_grace_period: Duration::from_millis(500),
        catchup_callback: None,
        extra_liveness_predicate: None,
        protocol_version: ProtocolVersion::V0,
    };
    spawn_chitchat(config, Vec::new(), network).await.unwrap()
}

#[tokio::main(flavor = "current_thread")]
async fn main() {
    let wait = |seconds| tokio::time::sleep(Duration::from_secs(seconds));
    let network = ChannelTransport::default();
    let (n1, n2) = (start(1, &network).await, start(2, &network).await);
    n1.with_chitchat(|it| it.self_node_state().set("kept", 1)).await;
    n1.with_chitchat(|it| it.self_node_state().set("deleted", 2)).await;
    wait(1).await; // n2 learns both keys

    network.remove_link(address(1), address(2)).await;
    n1.with_chitchat(|it| it.self_node_state().delete("deleted")).await;
    wait(1).await; // n1 collects the tombstone

    network.remove_link(address(2), address(3)).await;
    let n3 = start(3, &network).await;
    while !n3.with_chitchat(|it| it.node_state(n1.chitchat_id()).is_some_and(|state| state.contains_key("kept"))).await
    {
        tokio::task::yield_now().await; // until n1 has reset n3
    }
    network.remove_link(address(1), address(3)).await;
    network.add_link(address(2), address(3)).await;
    wait(1).await; // n3 gossips with n2

    network.add_link(address(1), address(2)).await;
    network.add_link(address(1), address(3)).await;
    wait(10).await; // 200 rounds without a fault

    let mut copies = 0;
    for node in [&n1, &n2, &n3] {
        let state = node.with_chitchat(|it| it.node_state(n1.chitchat_id()).unwrap().clone()).await;
        println!("{}: {:?}", node.chitchat_id().node_id, Vec::from_iter(state.key_values()));
        copies += usize::from(state.contains_key("deleted"));
    }
    assert!(copies == 0, "a peer that has missed a deletion is reset");
}
