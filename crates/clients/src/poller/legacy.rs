//! The requests of a case without the recovery rules. They stay on the port of the container, and only their status counts.

use super::{Answer, REDIRECTS, USUAL_HEADERS, finish, is_path};
use crate::http::wire::Request;
use crate::link::{Deadline, Link};
use crate::{Failure, Server};

const REDIRECTS_MAX: usize = 5;

pub(super) fn get(server: &Server, path: &str, deadline: Deadline) -> Result<Answer, Failure> {
    let host = format!("localhost:{}", server.address.port());
    let headers = [("Host", &*host)].into_iter().chain(USUAL_HEADERS);
    let headers = Vec::from_iter(headers.map(|(name, value)| (name.to_owned(), value.to_owned())));
    let (mut path, mut redirects) = (path.to_owned(), 0);
    loop {
        let mut link = Link::open(server, deadline)?;
        let head = Request { method: "GET", target: &path, headers: &headers, body: &[] }.send(&mut link)?;
        let location = head.header("location").filter(|_| REDIRECTS.contains(&head.status));
        let next = location.and_then(|location| own_path(server, &path, location));
        let answer = finish(head, &mut link);
        match next {
            Some(next) if redirects < REDIRECTS_MAX => (path, redirects) = (next, redirects + 1),
            _ => return Ok(answer),
        }
    }
}

/// Returns the path of a redirect from `base`, unless it leaves this port of this server.
fn own_path(server: &Server, base: &str, location: &str) -> Option<String> {
    let location = location.split('#').next()?;
    let path = if let Some(rest) = location.strip_prefix("http://").or(location.strip_prefix("//")) {
        let (authority, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
        let (host, port) = authority.split_once(':').unwrap_or((authority, "80"));
        let is_own = ["localhost", "127.0.0.1", &server.name].iter().any(|own| own.eq_ignore_ascii_case(host));
        (is_own && port.parse() == Ok(server.address.port())).then(|| format!("/{}", path.get(1..).unwrap_or("")))?
    } else if location.starts_with('/') {
        location.to_owned()
    } else if location.split(['/', '?']).next()?.contains(':') || location.starts_with("..") {
        return None;
    } else {
        let base = base.split('?').next()?;
        let kept = if location.starts_with('?') { base } else { &base[..=base.rfind('/')?] };
        format!("{kept}{}", location.trim_start_matches("./"))
    };
    is_path(&path).then_some(path)
}
