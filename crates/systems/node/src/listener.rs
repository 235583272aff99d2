//! A listener with a limit on open connections. Without it, clients could take the file descriptors that the journal needs.

use std::sync::Arc;
use std::time::Duration;

use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::sleep;
use tracing::warn;

pub(crate) struct Listener {
    socket: TcpListener,
    slots: Arc<Semaphore>,
}

impl Listener {
    pub(crate) fn new(socket: TcpListener, connections_max: usize) -> Self {
        Self { socket, slots: Arc::new(Semaphore::new(connections_max)) }
    }

    /// Returns the next connection. It counts until its permit is dropped.
    pub(crate) async fn accept(&self) -> (TcpStream, OwnedSemaphorePermit) {
        let slot = Arc::clone(&self.slots).acquire_owned().await.expect("nothing closes the semaphore");
        loop {
            match self.socket.accept().await {
                Ok((stream, _)) => return (stream, slot),
                Err(error) => warn!("cannot accept a connection: {error}"),
            }
            sleep(Duration::from_millis(100)).await;
        }
    }
}
