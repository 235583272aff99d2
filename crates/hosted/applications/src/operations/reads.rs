//! The requests that may create what is missing, as a page draws an avatar at its first use.

use std::collections::BTreeSet;
use std::sync::Arc;

use decoders::header;
use programs::host::transcript::Call;
use sim::sweep::Purpose;

const ROUTES_MAX: usize = 12;

const OF_BODY: [&str; 4] = ["content-length:", "content-type:", "transfer-encoding:", "expect:"];

/// Returns one `GET` of each route of the load, those nearest after the request at a position first.
pub(super) fn of_load(calm: &[Call], position: usize) -> Vec<Arc<Call>> {
    let (caller, mut routes) = (calm[position].caller, BTreeSet::new());
    let all = calm[position..].iter().chain(calm[..position].iter().rev());
    let is_read = |it: &&Call| it.caller == caller && it.bytes.starts_with(b"GET ") && it.status().is_some();
    all.filter(is_read).filter(|it| routes.insert(&it.name)).take(ROUTES_MAX).cloned().map(Arc::new).collect()
}

/// Returns a `GET` with the target and the credentials of a request that writes.
pub(super) fn of_target(request: &Call) -> Option<Arc<Call>> {
    let target = request.bytes.split(|byte| *byte == b' ').nth(1).filter(|_| request.purpose == Purpose::Write)?;
    get(target, request)
}

/// Returns the `GET` by which a browser follows the redirect that a request has got.
pub(super) fn of_redirect(request: &Call) -> Option<Arc<Call>> {
    let response = &request.end.as_ref().filter(|_| matches!(request.status(), Some(301..=303)))?.bytes;
    let url = str::from_utf8(header(response, "location").next()?).ok()?;
    let path = url.split_once("://").map_or(Some(url), |(_, rest)| rest.find('/').map(|at| &rest[at..]))?;
    get(path.split('#').next().filter(|it| it.starts_with('/'))?.as_bytes(), request)
}

fn get(target: &[u8], request: &Call) -> Option<Arc<Call>> {
    let version = request.bytes.windows(6).position(|it| it == b" HTTP/")?;
    let lines = request.bytes[version..].split_inclusive(|byte| *byte == b'\n');
    let is_of_body = |line: &[u8]| OF_BODY.iter().any(|name| line.to_ascii_lowercase().starts_with(name.as_bytes()));
    let head = lines.take_while(|line| !line.trim_ascii().is_empty()).filter(|line| !is_of_body(line));
    let bytes = [&b"GET "[..], target].into_iter().chain(head).chain([&b"\r\n"[..]]).flatten().copied().collect();
    Some(Arc::new(Call { bytes, ..request.clone() }))
}
