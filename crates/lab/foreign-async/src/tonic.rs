//! `tonic`: gRPC over HTTP/2, with keepalive and a graceful shutdown. The server's runtime has several threads.
//!
//! The calls of `Grpc` are those that `tonic-build` generates.

use std::convert::Infallible;
use std::net::SocketAddr;
use std::time::Duration;

use bytes::{Buf, BufMut};
use hyper::http::uri::PathAndQuery;
use squall_async::{Scenario, blocking_program};
use tokio::sync::oneshot;
use tokio::time::sleep;
use tonic::body::Body;
use tonic::codec::{Codec, DecodeBuf, Decoder, EncodeBuf, Encoder};
use tonic::transport::{Channel, Endpoint, Server};
use tonic::{Request, Response, Status, client, server};
use tower::service_fn;

use crate::service::{self, Connection, GRACE, PORT, Result, Store};

const KEEPALIVE: Duration = Duration::from_secs(1);

/// The service over gRPC.
pub fn texts() -> Scenario {
    let server = blocking_program("foreign-async/tonic", |place| serve(place.host().at(PORT)));
    service::scenario::<Stub>(service::graceful(server), "A service saves texts over gRPC with `tonic`.")
}

#[tokio::main(worker_threads = 2)]
async fn serve(address: SocketAddr) -> Result<()> {
    let terminated = service::terminated()?;
    let store = Store::open()?;
    let (shut_down, shutdown) = oneshot::channel();
    let server = Server::builder()
        .tcp_keepalive(Some(KEEPALIVE))
        .http2_keepalive_interval(Some(KEEPALIVE))
        .http2_keepalive_timeout(Some(2 * KEEPALIVE))
        .serve_with_shutdown(address, service_fn(move |request| route(store.clone(), request)), async {
            terminated.await;
            let _ = shut_down.send(());
        });
    let overdue = async {
        let _ = shutdown.await;
        sleep(GRACE).await;
    };
    tokio::select! {
        result = server => Ok(result?),
        () = overdue => Ok(()),
    }
}

async fn route(store: Store, request: hyper::Request<Body>) -> std::result::Result<hyper::Response<Body>, Infallible> {
    let method = service_fn(move |request| answer(store.clone(), request));
    Ok(server::Grpc::new(Raw).unary(method, request).await)
}

async fn answer(store: Store, request: Request<Vec<u8>>) -> tonic::Result<Response<Vec<u8>>> {
    Ok(Response::new(store.answer_in_pool(request.into_inner()).await?))
}

struct Stub(client::Grpc<Channel>);

impl Connection for Stub {
    const RECONNECTS: bool = true;

    async fn open(server: SocketAddr) -> Result<Stub> {
        let endpoint = Endpoint::from_shared(format!("http://{server}"))?
            .connect_timeout(Duration::from_secs(3))
            .http2_keep_alive_interval(KEEPALIVE)
            .keep_alive_timeout(2 * KEEPALIVE)
            .keep_alive_while_idle(true);
        Ok(Stub(client::Grpc::new(endpoint.connect().await?)))
    }

    async fn exchange(&mut self, request: Vec<u8>) -> Result<Vec<u8>> {
        self.0.ready().await?;
        let method = PathAndQuery::from_static("/texts.Texts/Ask");
        Ok(self.0.unary(Request::new(request), method, Raw).await?.into_inner())
    }
}

/// A codec for plain bytes. Protocol buffers would need `protoc`.
struct Raw;

impl Codec for Raw {
    type Encode = Vec<u8>;
    type Decode = Vec<u8>;
    type Encoder = Raw;
    type Decoder = Raw;

    fn encoder(&mut self) -> Raw {
        Raw
    }

    fn decoder(&mut self) -> Raw {
        Raw
    }
}

impl Encoder for Raw {
    type Item = Vec<u8>;
    type Error = Status;

    fn encode(&mut self, message: Vec<u8>, buffer: &mut EncodeBuf<'_>) -> tonic::Result<()> {
        buffer.put_slice(&message);
        Ok(())
    }
}

impl Decoder for Raw {
    type Item = Vec<u8>;
    type Error = Status;

    fn decode(&mut self, buffer: &mut DecodeBuf<'_>) -> tonic::Result<Option<Vec<u8>>> {
        Ok(Some(buffer.copy_to_bytes(buffer.remaining()).into()))
    }
}
