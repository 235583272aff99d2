//! `quinn`: QUIC over UDP, with a stream for each request. At `SIGTERM` the server closes its connections.

use std::net::{Ipv4Addr, SocketAddr};
use std::pin::pin;
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use quinn::crypto::rustls::{QuicClientConfig, QuicServerConfig};
use quinn::{ClientConfig, Endpoint, Incoming, RecvStream, SendStream, ServerConfig, TransportConfig, VarInt};
use squall_async::{Scenario, program};
use tokio::time::timeout;

use crate::service::{self, Connection, GRACE, PORT, Result, Store, frame, tls};

/// The service over QUIC.
pub fn texts() -> Scenario {
    let server = program("foreign-async/quinn", |_| serve((Ipv4Addr::UNSPECIFIED, PORT).into()));
    service::scenario::<Quic>(service::graceful(server), "A service saves texts over QUIC with `quinn`.")
}

async fn serve(address: SocketAddr) -> Result<()> {
    let mut terminated = pin!(service::terminated()?);
    let store = Store::open()?;
    let config = ServerConfig::with_crypto(Arc::new(QuicServerConfig::try_from(tls::server()?)?));
    let endpoint = Endpoint::server(config, address)?;
    loop {
        let incoming = tokio::select! {
            incoming = endpoint.accept() => incoming.ok_or("the socket has failed")?,
            () = &mut terminated => break,
        };
        tokio::spawn(accept_streams(store.clone(), incoming));
    }
    endpoint.close(VarInt::from_u32(0), b"terminated");
    let _ = timeout(GRACE, endpoint.wait_idle()).await;
    Ok(())
}

async fn accept_streams(store: Store, incoming: Incoming) -> Result<()> {
    let connection = incoming.await?;
    loop {
        tokio::spawn(answer(store.clone(), connection.accept_bi().await?));
    }
}

/// The end of a stream cannot replace the frame: a client that gives up also ends its stream, in the middle of a request.
async fn answer(store: Store, (mut replies, mut requests): (SendStream, RecvStream)) -> Result<()> {
    let request = frame::read(&mut requests).await?;
    frame::write(&mut replies, &store.answer_in_pool(request).await?).await?;
    Ok(replies.finish()?)
}

/// All connections of a client share one socket.
static CLIENT: LazyLock<Endpoint> = LazyLock::new(|| client().expect("a client can bind a port"));

fn client() -> Result<Endpoint> {
    let mut transport = TransportConfig::default();
    transport.keep_alive_interval(Some(Duration::from_secs(1)));
    transport.max_idle_timeout(Some(Duration::from_secs(5).try_into()?));
    let mut config = ClientConfig::new(Arc::new(QuicClientConfig::try_from(tls::client()?)?));
    config.transport_config(Arc::new(transport));
    let mut endpoint = Endpoint::client((Ipv4Addr::UNSPECIFIED, 0).into())?;
    endpoint.set_default_client_config(config);
    Ok(endpoint)
}

struct Quic(quinn::Connection);

impl Connection for Quic {
    const RECONNECTS: bool = false;

    async fn open(server: SocketAddr) -> Result<Quic> {
        Ok(Quic(CLIENT.connect(server, tls::NAME)?.await?))
    }

    async fn exchange(&mut self, request: Vec<u8>) -> Result<Vec<u8>> {
        let (mut requests, mut replies) = self.0.open_bi().await?;
        frame::write(&mut requests, &request).await?;
        requests.finish()?;
        Ok(frame::read(&mut replies).await?)
    }
}
