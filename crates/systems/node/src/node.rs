//! The start and the stop of a node.

use std::sync::Arc;
use std::time::Duration;

use hyper::server::conn::http1;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::server::graceful::GracefulShutdown;
use hyper_util::service::TowerToHyperService;
use store::{ClientId, Notice, Store};
use tokio::net::TcpListener;
use tokio::sync::mpsc;
use tokio::time::timeout;
use tracing::info;

use crate::disk::Disk;
use crate::driver::Driver;
use crate::error::Error;
use crate::http::Api;
use crate::listener::Listener;
use crate::metrics::Metrics;
use crate::network::Network;
use crate::settings::Settings;

/// A node that has its ports and its data, and is ready to run.
pub struct Node {
    settings: Settings,
    http: TcpListener,
    peers: TcpListener,
    disk: Disk,
    store: Store,
}

/// Half of the usual limit on file descriptors.
const HTTP_CONNECTIONS_MAX: usize = 512;
/// A connection without a request loses its slot after this time.
const IDLE_TIMEOUT: Duration = Duration::from_secs(10);

impl Node {
    /// Takes the ports and reads the journal. This blocks the thread while it reads.
    ///
    /// # Errors
    ///
    /// The settings cannot work, a port is in use, or the data folder is unusable.
    pub async fn start(settings: Settings) -> Result<Self, Error> {
        let config = settings.config().map_err(Error::Settings)?;
        let http = listen(&settings.http_address).await?;
        let peers = listen(settings.peer_listen.as_ref().unwrap_or(&settings.peer_address)).await?;
        let (disk, records) = Disk::open(&settings.data, settings.tuning.segment_bytes)?;
        let records = records.iter().map(|(number, bytes)| (number.0, bytes));
        let store =
            Store::new(config, random(), records).map_err(|error| Error::Recovery(settings.data.clone(), error))?;
        Ok(Self { settings, http, peers, disk, store })
    }

    /// Serves until `stop` completes. Then it answers the requests under way, hands over its leaderships, and completes its writes.
    ///
    /// # Errors
    ///
    /// The disk has failed, or the cluster knows this node with other data.
    pub async fn run(self, observe: impl Fn(&Notice), stop: impl Future<Output = ()>) -> Result<(), Error> {
        let Self { settings, http, peers, disk, store } = self;
        info!("serves clients at {} and nodes at {}", settings.http_address, settings.peer_address);
        let metrics = Arc::new(Metrics::new());
        let (network, arrivals) = Network::start(peers, &settings);
        let (sender, commands) = mpsc::channel(1_024);
        let timeout = Duration::from_millis(settings.tuning.timeout_ms.into());
        let api = Api { commands: sender, metrics: Arc::clone(&metrics), tick: settings.tick(), timeout };
        let driver = Driver::new(store, ClientId(random()), disk, network, metrics);
        driver.run(settings.tick(), arrivals, commands, observe, serve(http, api, stop)).await?;
        info!("has stopped");
        Ok(())
    }
}

async fn serve(listener: TcpListener, api: Api, stop: impl Future) {
    let (listener, connections) = (Listener::new(listener, HTTP_CONNECTIONS_MAX), GracefulShutdown::new());
    let grace = api.timeout + api.tick;
    let service = TowerToHyperService::new(api.router());
    let mut server = http1::Builder::new();
    server.timer(TokioTimer::new()).header_read_timeout(IDLE_TIMEOUT);
    tokio::pin!(stop);
    loop {
        let (stream, slot) = tokio::select! {
            accepted = listener.accept() => accepted,
            _ = &mut stop => break,
        };
        _ = stream.set_nodelay(true);
        let connection = connections.watch(server.serve_connection(TokioIo::new(stream), service.clone()));
        tokio::spawn(async {
            _ = connection.await;
            drop(slot);
        });
    }
    drop(listener);
    // A client that never reads its response must not keep the node alive.
    _ = timeout(grace, connections.shutdown()).await;
}

async fn listen(address: &str) -> Result<TcpListener, Error> {
    TcpListener::bind(address).await.map_err(|error| Error::Listen(address.to_owned(), error))
}

fn random() -> u64 {
    getrandom::u64().expect("the operating system has random numbers")
}
