//! Reads a file of the format HAR 1.2. Each browser's file of the same clicks gives the same requests.

use std::collections::BTreeMap;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde::Deserialize;

use super::fields::{BOUNDARY, encoded};
use super::place::searchable;

/// Each value of a request is sought in all earlier responses.
const REQUESTS_MAX: usize = 1_000;

const STATIC_TYPES: [&str; 6] = ["image/", "font/", "video/", "audio/", "text/css", "javascript"];
const STATIC_ENDINGS: [&str; 14] =
    ["css", "js", "mjs", "map", "png", "jpg", "jpeg", "gif", "svg", "ico", "webp", "woff", "woff2", "ttf"];

/// These belong to the connection, the cache or the browser, and so do those that begin with `:` or `sec-`.
const DROPPED: [&str; 18] = [
    "accept-encoding",
    "accept-language",
    "cache-control",
    "connection",
    "content-length",
    "cookie",
    "dnt",
    "expect",
    "host",
    "if-modified-since",
    "keep-alive",
    "pragma",
    "priority",
    "te",
    "transfer-encoding",
    "upgrade",
    "upgrade-insecure-requests",
    "user-agent",
];

#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum HarError {
    /// The parser's own message can quote a token.
    #[error("line {line}, column {column}: expected a HAR file, as a browser saves it")]
    Syntax { line: usize, column: usize },
    #[error(
        "it has no request to http://localhost, other than static files; record the application on your own machine"
    )]
    Empty,
    #[error("expected at most {REQUESTS_MAX} requests, other than static files; received {0}")]
    TooLong(usize),
}

/// A request to the application, with its response.
pub(super) struct Exchange {
    pub(super) method: String,
    pub(super) port: u16,
    pub(super) target: String,
    /// In the order of their names, which are in lower case.
    pub(super) headers: Vec<(String, String)>,
    pub(super) body: String,
    pub(super) status: u16,
    pub(super) response: String,
    /// Whether the browser may have dropped the body of the response.
    pub(super) is_unsaved: bool,
}

#[derive(Deserialize)]
struct File {
    log: Log,
}

#[derive(Deserialize)]
struct Log {
    entries: Vec<Entry>,
}

#[derive(Deserialize)]
struct Entry {
    #[serde(rename = "startedDateTime")]
    started: String,
    request: Request,
    #[serde(default)]
    response: Response,
}

#[derive(Deserialize)]
struct Request {
    method: String,
    url: String,
    headers: Vec<Pair>,
    #[serde(rename = "postData")]
    body: Option<Content>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Response {
    /// A request without a response has 0 or -1.
    status: Option<i32>,
    headers: Vec<Pair>,
    content: Content,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Content {
    #[serde(rename = "mimeType")]
    kind: Option<String>,
    text: Option<String>,
    encoding: Option<String>,
    params: Vec<Pair>,
}

#[derive(Deserialize)]
struct Pair {
    name: String,
    #[serde(default)]
    value: String,
}

pub(super) fn read(text: &str) -> Result<Vec<Exchange>, HarError> {
    let File { log: Log { mut entries } } =
        serde_json::from_str(text).map_err(|it| HarError::Syntax { line: it.line(), column: it.column() })?;
    entries.sort_by(|one, other| one.started.cmp(&other.started));
    let exchanges = Vec::from_iter(entries.iter().filter_map(Entry::exchange));
    match exchanges.len() {
        0 => Err(HarError::Empty),
        1..=REQUESTS_MAX => Ok(exchanges),
        count => Err(HarError::TooLong(count)),
    }
}

impl Exchange {
    pub(super) fn header(&self, name: &str) -> Option<&str> {
        self.headers.iter().find(|(other, _)| other == name).map(|(_, value)| value.as_str())
    }

    pub(super) fn is_write(&self) -> bool {
        !["GET", "HEAD"].contains(&&*self.method)
    }
}

impl Entry {
    /// Returns none for what a replay skips.
    fn exchange(&self) -> Option<Exchange> {
        let Entry { request: Request { method, url, headers, body }, response, .. } = self;
        let url = url.strip_prefix("http://")?.split('#').next()?;
        let (authority, target) = url.find('/').map_or((url, "/"), |at| url.split_at(at));
        let port = local_port(authority)?;
        // A replay has no cache, and opens no WebSocket.
        let status = response.status.and_then(|it| u16::try_from(it).ok()).filter(|status| *status >= 200)?;
        let kind = response.content.kind.as_deref().unwrap_or_default();
        let ending = target.split('?').next()?.rsplit_once('.').map_or("", |(_, ending)| ending);
        let is_static = STATIC_TYPES.iter().any(|it| kind.contains(it)) || STATIC_ENDINGS.contains(&ending);
        if method == "OPTIONS" || kind.contains("event-stream") || (method == "GET" && is_static) {
            return None;
        }
        let is_kept = |name: &str| {
            let is_of_cache = name == "if-none-match" && method == "GET";
            !DROPPED.contains(&name) && !name.starts_with(':') && !name.starts_with("sec-") && !is_of_cache
        };
        let lowered = headers.iter().map(|it| (it.name.to_ascii_lowercase(), it.value.replace(['\r', '\n'], " ")));
        let mut headers = BTreeMap::from_iter(lowered.filter(|(name, _)| is_kept(name)));
        headers.insert("host".into(), authority.into());
        headers
            .entry("accept".into())
            .and_modify(|it| it.truncate(if it.starts_with("text/html") { 9 } else { it.len() }));
        let mut body = body.as_ref().map(Content::text).unwrap_or_default();
        if let Some(kind) = headers.get_mut("content-type")
            && let Some((start, boundary)) = kind.split_once("boundary=").filter(|(_, it)| !it.is_empty())
        {
            (body, *kind) = (body.replace(boundary.trim_matches('"'), BOUNDARY), format!("{start}boundary={BOUNDARY}"));
        }
        let received = response.headers.iter().map(|it| (&*it.name, &*it.value));
        let text = response.content.text();
        Some(Exchange {
            method: method.clone(),
            port,
            target: target.to_owned(),
            headers: headers.into_iter().collect(),
            body,
            status: if status == 304 { 200 } else { status },
            response: searchable(received, &text),
            is_unsaved: status == 200 && text.is_empty(),
        })
    }
}

/// Returns the port, if the host is the machine of the browser.
fn local_port(authority: &str) -> Option<u16> {
    let (host, port) = authority.rsplit_once(':').filter(|(_, port)| !port.ends_with(']')).unwrap_or((authority, "80"));
    let is_local = ["localhost", "127.0.0.1", "0.0.0.0", "[::1]"].contains(&host) || host.ends_with(".localhost");
    port.parse().ok().filter(|_| is_local)
}

impl Content {
    fn text(&self) -> String {
        match self.text.as_deref().filter(|text| !text.is_empty()) {
            Some(text) if self.encoding.as_deref() == Some("base64") => {
                String::from_utf8_lossy(&BASE64_STANDARD.decode(text).unwrap_or_default()).into_owned()
            }
            Some(text) => text.to_owned(),
            None => {
                let pairs = self.params.iter().map(|it| format!("{}={}", encoded(&it.name), encoded(&it.value)));
                Vec::from_iter(pairs).join("&")
            }
        }
    }
}
