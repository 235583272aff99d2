//! A service with the usual statics: a logger, a registry of metrics and a pool of connections.
//!
//! All of them fail if one process initialises them twice. So five nodes in one process, or a restart in the same one, would panic.

use std::sync::OnceLock;
use std::time::Duration;

use axum::Router;
use axum::extract::State;
use axum::routing::get;
use prometheus::{IntCounter, TextEncoder};
use squall_async::{AllReturn, ProgramContext, program, reached};
use tokio::net::TcpListener;
use tokio::time::{sleep, timeout};
use tracing::info;

const PORT: u16 = 8080;

static CONNECTIONS: OnceLock<reqwest::Client> = OnceLock::new();

#[test]
fn service_with_statics_survives_restarts() {
    program("foreign-async/statics", serve)
        .nodes(5..=5)
        .survival(AllReturn)
        .scenario(|builder| builder.goals(&["answered", "restarted"]))
        .check();
}

async fn serve(place: ProgramContext) {
    tracing_subscriber::fmt().init();
    let requests = IntCounter::new("requests", "The number of requests.").expect("the name is valid");
    prometheus::register(Box::new(requests.clone())).expect("the registry is empty");
    CONNECTIONS.set(reqwest::Client::new()).expect("the pool is empty");
    if place.boot() > 1 {
        reached("restarted");
    }
    let service = Router::new().route("/metrics", get(metrics)).with_state(requests);
    let listener = TcpListener::bind(place.host().at(PORT)).await.expect("the port is free");
    tokio::spawn(async { axum::serve(listener, service).await });
    loop {
        for peer in place.peers() {
            let answer =
                timeout(Duration::from_millis(300), read(&format!("http://{}:{PORT}/metrics", peer.name))).await;
            if let Ok(Ok(metrics)) = answer {
                info!(peer = peer.name, metrics);
                reached("answered");
            }
        }
        sleep(Duration::from_millis(100)).await;
    }
}

async fn metrics(State(requests): State<IntCounter>) -> String {
    requests.inc();
    TextEncoder::new().encode_to_string(&prometheus::gather()).expect("metrics are text")
}

async fn read(address: &str) -> reqwest::Result<String> {
    CONNECTIONS.get().expect("the pool is initialised").get(address).send().await?.text().await
}
