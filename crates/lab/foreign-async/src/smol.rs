//! `smol`: TCP with the global executor and the pool of `unblock`. The server has no handler, so `SIGTERM` ends it at once.

use std::io::{self, ErrorKind};
use std::net::SocketAddr;

use smol::io::{AsyncReadExt, AsyncWriteExt};
use smol::net::{TcpListener, TcpStream};
use squall_async::{Scenario, blocking_program};

use crate::service::{self, Connection, PORT, Result, Store, frame};

/// The service over plain TCP.
pub fn texts() -> Scenario {
    let server = blocking_program("foreign-async/smol", |place| smol::block_on(serve(place.host().at(PORT))));
    service::scenario::<Stream>(server, "A service saves texts over TCP with `smol`.")
}

async fn serve(address: SocketAddr) -> io::Result<()> {
    let store = Store::open()?;
    let listener = TcpListener::bind(address).await?;
    loop {
        match listener.accept().await {
            Err(error) if error.kind() == ErrorKind::ConnectionAborted => {}
            accepted => smol::spawn(answer(store.clone(), Stream(accepted?.0))).detach(),
        }
    }
}

async fn answer(store: Store, mut stream: Stream) -> io::Result<()> {
    loop {
        let (store, request) = (store.clone(), stream.read().await?);
        stream.write(&smol::unblock(move || store.answer(&request)).await).await?;
    }
}

struct Stream(TcpStream);

impl Stream {
    async fn write(&mut self, message: &[u8]) -> io::Result<()> {
        self.0.write_all(&frame::around(message)).await
    }

    async fn read(&mut self) -> io::Result<Vec<u8>> {
        let mut header = [0; 4];
        self.0.read_exact(&mut header).await?;
        let mut message = frame::buffer(header);
        self.0.read_exact(&mut message).await?;
        Ok(message)
    }
}

/// A client runs in tokio, so the thread of `async-io` waits for its socket.
impl Connection for Stream {
    const RECONNECTS: bool = false;

    async fn open(server: SocketAddr) -> Result<Stream> {
        Ok(Stream(TcpStream::connect(server).await?))
    }

    async fn exchange(&mut self, request: Vec<u8>) -> Result<Vec<u8>> {
        self.write(&request).await?;
        Ok(self.read().await?)
    }
}
