//! `hyper`: HTTP/1.1, with a pool of connections and a graceful shutdown.

use std::net::SocketAddr;
use std::pin::pin;
use std::time::Duration;

use bytes::Bytes;
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, Response, Uri};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use hyper_util::server::graceful::GracefulShutdown;
use squall_async::{Scenario, program};
use tokio::net::TcpListener;
use tokio::time::timeout;

use crate::service::{self, Connection, GRACE, PORT, Result, Store};

/// The service over HTTP/1.1.
pub fn texts() -> Scenario {
    let server = program("foreign-async/hyper", |place| serve(place.host().at(PORT)));
    service::scenario::<Pool>(service::graceful(server), "A service saves texts over HTTP/1.1 with `hyper`.")
}

async fn serve(address: SocketAddr) -> Result<()> {
    let mut terminated = pin!(service::terminated()?);
    let store = Store::open()?;
    let listener = TcpListener::bind(address).await?;
    let connections = GracefulShutdown::new();
    loop {
        let stream = tokio::select! {
            stream = service::accept(&listener) => stream?,
            () = &mut terminated => break,
        };
        let store = store.clone();
        let service = service_fn(move |request| answer(store.clone(), request));
        let connection = http1::Builder::new().timer(TokioTimer::new()).serve_connection(TokioIo::new(stream), service);
        tokio::spawn(connections.watch(connection));
    }
    drop(listener);
    let _ = timeout(GRACE, connections.shutdown()).await;
    Ok(())
}

async fn answer(store: Store, request: Request<Incoming>) -> Result<Response<Full<Bytes>>> {
    let request = request.collect().await?.to_bytes();
    Ok(Response::new(store.answer_in_pool(request.into()).await?.into()))
}

struct Pool {
    client: Client<HttpConnector, Full<Bytes>>,
    server: Uri,
}

impl Connection for Pool {
    const RECONNECTS: bool = true;

    async fn open(server: SocketAddr) -> Result<Pool> {
        let mut connector = HttpConnector::new();
        connector.set_keepalive(Some(Duration::from_secs(1)));
        let client = Client::builder(TokioExecutor::new())
            .pool_timer(TokioTimer::new())
            .retry_canceled_requests(false)
            .build(connector);
        Ok(Pool { client, server: format!("http://{server}/").parse()? })
    }

    async fn exchange(&mut self, request: Vec<u8>) -> Result<Vec<u8>> {
        let response = self.client.request(Request::post(&self.server).body(request.into())?).await?;
        assert!(response.status().is_success(), "the server has received a damaged request");
        Ok(response.collect().await?.to_bytes().into())
    }
}
