//! `rustls`: TLS 1.3 over TCP, with resumed sessions. At `SIGTERM` the server closes each session in order.

use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::pin::pin;
use std::sync::{Arc, LazyLock};

use squall_async::{Scenario, program};
use tokio::io::AsyncWriteExt;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::time::timeout;
use tokio_rustls::client::TlsStream;
use tokio_rustls::{Accept, TlsAcceptor, TlsConnector};

use crate::service::{self, Connection, GRACE, PORT, Result, Store, frame, tls};

/// The service over TLS.
pub fn texts() -> Scenario {
    let server = program("foreign-async/rustls", |place| serve(place.host().at(PORT)));
    service::scenario::<Session>(service::graceful(server), "A service saves texts over TLS with `rustls`.")
}

async fn serve(address: SocketAddr) -> Result<()> {
    let mut terminated = pin!(service::terminated()?);
    let store = Store::open()?;
    let acceptor = TlsAcceptor::from(Arc::new(tls::server()?));
    let listener = TcpListener::bind(address).await?;
    let sessions = watch::Sender::new(());
    loop {
        let stream = tokio::select! {
            stream = service::accept(&listener) => stream?,
            () = &mut terminated => break,
        };
        stream.set_nodelay(true)?;
        let session = answer(store.clone(), acceptor.accept(stream), sessions.subscribe());
        tokio::spawn(async { session.await.inspect_err(assert_intact) });
    }
    drop(listener);
    sessions.send_replace(());
    let _ = timeout(GRACE, sessions.closed()).await;
    Ok(())
}

async fn answer(store: Store, handshake: Accept<TcpStream>, mut shutdown: watch::Receiver<()>) -> io::Result<()> {
    let mut stream = handshake.await?;
    loop {
        let request = tokio::select! {
            request = frame::read(&mut stream) => request?,
            _ = shutdown.changed() => return stream.shutdown().await,
        };
        frame::write(&mut stream, &store.answer_in_pool(request).await?).await?;
    }
}

/// TLS turns damaged bytes into an error, which would pass for a lost connection.
fn assert_intact(error: &io::Error) {
    assert_ne!(error.kind(), ErrorKind::InvalidData, "{error}");
}

/// It keeps the tickets with which a client resumes a session.
static CONNECTOR: LazyLock<TlsConnector> =
    LazyLock::new(|| Arc::new(tls::client().expect("the settings are valid")).into());

struct Session(TlsStream<TcpStream>);

impl Connection for Session {
    const RECONNECTS: bool = false;

    async fn open(server: SocketAddr) -> Result<Session> {
        let stream = TcpStream::connect(server).await?;
        stream.set_nodelay(true)?;
        Ok(Session(CONNECTOR.connect(tls::NAME.try_into()?, stream).await.inspect_err(assert_intact)?))
    }

    async fn exchange(&mut self, request: Vec<u8>) -> Result<Vec<u8>> {
        frame::write(&mut self.0, &request).await?;
        Ok(frame::read(&mut self.0).await.inspect_err(assert_intact)?)
    }
}
