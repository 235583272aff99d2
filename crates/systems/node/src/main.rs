//! The command line: `dev`, `serve` and `status`.

use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::{Parser, Subcommand};
use node::{Error, Founder, Node, Overview, Settings, Tuning};
use store::NodeId;
use tokio::task::JoinSet;
use tracing::{Instrument, Level, error_span};

/// A sharded, replicated key-value store.
#[derive(Parser)]
#[command(name = "squall-node", version)]
struct Arguments {
    #[command(subcommand)]
    command: Command,
    /// Detail of the log: error, warn, info, debug or trace [default: info, and warn for `dev`]
    #[arg(long, global = true, value_name = "LEVEL")]
    log: Option<Level>,
}

#[derive(Subcommand)]
enum Command {
    /// Run a cluster of three nodes in this process
    Dev {
        /// Folder for the data of all nodes
        #[arg(long, value_name = "DIR", default_value = "target/node-dev")]
        data: PathBuf,
        /// First of six ports: three for HTTP, then three between the nodes
        #[arg(long, default_value_t = 7401, value_parser = clap::value_parser!(u16).range(1..=65_530))]
        port: u16,
    },
    /// Run one node of a cluster
    Serve {
        /// Settings in TOML, as described in docs/systems/store.md
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
    },
    /// Show the members, ranges, leaders and lag of a cluster
    Status {
        /// HTTP address of any node
        #[arg(default_value = "127.0.0.1:7401")]
        address: String,
    },
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
    let Arguments { command, log } = Arguments::parse();
    let default = if let Command::Dev { .. } = command { Level::WARN } else { Level::INFO };
    tracing_subscriber::fmt()
        .with_max_level(log.unwrap_or(default))
        .with_target(false)
        // Otherwise a log on a full disk causes a panic.
        .log_internal_errors(false)
        .with_writer(io::stderr)
        .init();
    let ended = match command {
        Command::Dev { data, port } => dev(&data, port).await,
        Command::Serve { config } => serve(&config).await,
        Command::Status { address } => Overview::fetch(&address).await.map(|overview| print(&overview.to_string())),
    };
    let Err(error) = ended else { return ExitCode::SUCCESS };
    // The log may be on the disk that is full.
    _ = writeln!(io::stderr(), "squall-node: {error}");
    error.exit_code().into()
}

async fn serve(config: &Path) -> Result<(), Error> {
    let settings = Settings::read(config)?;
    let span = error_span!("node", id = settings.id.0);
    Node::start(settings).await?.run(|_| {}, interrupted()).instrument(span).await
}

async fn dev(data: &Path, port: u16) -> Result<(), Error> {
    let address = |offset: u16| format!("127.0.0.1:{}", port + offset);
    let founders =
        [1, 2, 3].map(|id| Founder { id: NodeId(id), zone: format!("zone-{id}"), peer_address: address(id + 2) });
    let mut nodes = Vec::new();
    for Founder { id, zone, peer_address } in founders.clone() {
        let settings = Settings {
            id,
            zone,
            data: data.join(id.to_string()),
            http_address: address(id.0 - 1),
            peer_address,
            peer_listen: None,
            founders: founders.to_vec(),
            contacts: Vec::new(),
            tuning: Tuning::default(),
        };
        nodes.push(Node::start(settings).await?.run(|_| {}, interrupted()).instrument(error_span!("node", id = id.0)));
    }
    print(&examples(data, [0, 1, 2].map(address)));
    let mut running = JoinSet::from_iter(nodes);
    while let Some(ended) = running.join_next().await {
        ended.expect("a node does not panic")?;
    }
    Ok(())
}

fn examples(data: &Path, [first, second, third]: [String; 3]) -> String {
    let data = data.display();
    format!(
        r#"Three nodes are running, with their data in {data}. Try these lines:

  curl -X PUT {first}/kv/fruit/apple -d red
  curl {second}/kv/fruit/apple
  curl -X PUT '{third}/kv/fruit/apple?expect=red' -d green
  curl {first}/kv/fruit -d '{{"set": {{"banana": "yellow", "cherry": "red"}}}}'
  curl -X DELETE {second}/kv/fruit/cherry
  curl {third}/kv/fruit
  cargo run -p squall-node -- status {first}

Ctrl-C stops them.
"#
    )
}

/// Prints without a panic if the reader has gone, as in `status | head`.
fn print(text: &str) {
    _ = io::stdout().write_all(text.as_bytes());
}

/// Waits for Ctrl-C, or on Unix also for `SIGTERM`.
async fn interrupted() {
    #[cfg(unix)]
    {
        use tokio::signal::unix::{SignalKind, signal};
        let mut terminate = signal(SignalKind::terminate()).expect("a process may handle this signal");
        tokio::select! {
            _ = terminate.recv() => {}
            _ = tokio::signal::ctrl_c() => {}
        }
    }
    #[cfg(not(unix))]
    drop(tokio::signal::ctrl_c().await);
}
