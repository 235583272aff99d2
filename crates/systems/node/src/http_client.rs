//! Requests to the API.

use std::error::Error;
use std::time::Duration;
use std::{fmt, iter};

use axum::body::{self, Body};
use axum::http::Request;
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use tokio::time::timeout;

/// An HTTP client that keeps its connections open.
#[derive(Clone, Debug)]
pub struct HttpClient {
    client: Client<HttpConnector, Body>,
    patience: Duration,
}

/// The reason why a request has no response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HttpError {
    /// The server has not received the request.
    Unsent(String),
    /// The server may have received the request.
    Unanswered(String),
}

impl HttpClient {
    /// Creates a client that waits this long for each response.
    #[must_use]
    pub fn new(patience: Duration) -> Self {
        let mut connector = HttpConnector::new();
        connector.set_nodelay(true);
        connector.set_connect_timeout(Some(patience / 2));
        Self { client: Client::builder(TokioExecutor::new()).build(connector), patience }
    }

    /// Sends a request to a target such as `localhost:7001/status`. Returns the status and the body.
    ///
    /// # Errors
    ///
    /// The target is invalid, or no response arrives in time.
    pub async fn send(&self, method: &str, target: &str, body: &str) -> Result<(u16, String), HttpError> {
        let request =
            Request::builder().method(method).uri(format!("http://{target}")).body(Body::from(body.to_owned()));
        let response =
            timeout(self.patience, self.exchange(request.map_err(|error| HttpError::Unsent(cause(&error)))?));
        response.await.map_err(|_| HttpError::Unanswered(format!("no response within {:?}", self.patience)))?
    }

    async fn exchange(&self, request: Request<Body>) -> Result<(u16, String), HttpError> {
        let response = self.client.request(request).await.map_err(|error| match error.is_connect() {
            true => HttpError::Unsent(cause(&error)),
            false => HttpError::Unanswered(cause(&error)),
        })?;
        let status = response.status().as_u16();
        let bytes = body::to_bytes(Body::new(response.into_body()), usize::MAX).await;
        let bytes = bytes.map_err(|error| HttpError::Unanswered(cause(&error)))?;
        Ok((status, String::from_utf8_lossy(&bytes).into_owned()))
    }
}

/// Returns the innermost error. The outer ones say little more than "client error".
fn cause(error: &dyn Error) -> String {
    iter::successors(error.source(), |error| (*error).source()).last().map_or(error.to_string(), ToString::to_string)
}

impl fmt::Display for HttpError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (Self::Unsent(reason) | Self::Unanswered(reason)) = self;
        f.write_str(reason)
    }
}

impl Error for HttpError {}
