//! Gets a page as a browser on the host of Docker would: at its published address, after its redirects, and whole.

use std::time::Duration;

use super::{Answer, REDIRECTS, Site, USUAL_HEADERS, status_with_hint};
use crate::cookies::Cookies;
use crate::failure::{Failure, quoted};
use crate::http::location::Location;
use crate::http::wire::{Head, Request};
use crate::link::{Deadline, Link};

/// The limit of the Fetch standard.
pub(super) const REDIRECTS_MAX: usize = 20;

/// A longer body counts as whole, because a download or a fast stream would take most of a run's time.
const BODY_BYTES_MAX: usize = 2 << 20;

/// Also returns the body of the page.
pub(super) fn get<'a>(
    first: &'a Site,
    path: &str,
    sites: &'a [Site],
    deadline: Deadline,
) -> Result<(Answer, Vec<u8>), Failure> {
    let mut body = Vec::new();
    follow(first, path, sites, deadline, &mut body).map(|answer| (answer, body))
}

fn follow<'a>(
    first: &'a Site,
    path: &str,
    sites: &'a [Site],
    deadline: Deadline,
    body: &mut Vec<u8>,
) -> Result<Answer, Failure> {
    let (host, port) = first.addresses[0].clone();
    let (mut site, mut url) = (first, Location { host, port, target: path.to_owned() });
    // A server may redirect until it gets its cookie back.
    let mut cookies = Cookies::default();
    for _ in 0..=REDIRECTS_MAX {
        let (head, answer) = match request(site, &url, &cookies, deadline, body) {
            Err(failure) if site.server != first.server => {
                return Ok(Answer::Lost(format!("redirected, and {}", failure.text())));
            }
            result => result?,
        };
        let Some(location) = head.header("location").filter(|_| REDIRECTS.contains(&head.status)) else {
            return Ok(answer);
        };
        cookies.hear(head.headers());
        // Nothing shows what a server outside of the project would answer, such as that of a login.
        let outside =
            Answer::Unfinished(head.status, format!("led to {}, outside of the project", quoted(location.as_bytes())));
        let Some(next) = url.resolve(location) else { return Ok(outside) };
        site = match [site].into_iter().chain(sites).find(|site| site.has(&next)) {
            Some(site) => site,
            None if is_loopback(&next.host) => {
                let authority = quoted(next.authority().as_bytes());
                return Ok(Answer::Unfinished(head.status, format!("led to {authority}, where no page is published")));
            }
            None => return Ok(outside),
        };
        url = next;
    }
    Ok(Answer::Lost(format!("redirected more than {REDIRECTS_MAX} times")))
}

fn request(
    site: &Site,
    url: &Location,
    cookies: &Cookies,
    deadline: Deadline,
    last_body: &mut Vec<u8>,
) -> Result<(Head, Answer), Failure> {
    let (host, cookies) = (url.authority(), cookies.header().unwrap_or_default());
    let headers = [("Host", &*host), ("Cookie", &cookies)].into_iter().chain(USUAL_HEADERS);
    let headers = headers.filter(|(_, value)| !value.is_empty());
    let headers = Vec::from_iter(headers.map(|(name, value)| (name.to_owned(), value.to_owned())));
    let mut link = Link::open(&site.server, deadline)?.cut_off_at(BODY_BYTES_MAX);
    let mut head = Request { method: "GET", target: &url.target, headers: &headers, body: &[] }.send(&mut link)?;
    let body = if head.is_event_stream() { Ok(Vec::new()) } else { head.body(&mut link) };
    let wait_s = head.header("retry-after").and_then(|seconds| seconds.parse::<u32>().ok());
    let answer = match (head.status, wait_s, body) {
        (429, Some(seconds), _) => Answer::Later(Duration::from_secs(seconds.into())),
        (status, _, Ok(body)) => {
            *last_body = body;
            status_with_hint(status, last_body)
        }
        (status, _, Err(_)) if status >= 400 || link.is_cut_off() => Answer::Status(status, String::new()),
        (status, _, Err(failure)) if failure.is_timeout() => Answer::Unfinished(status, "did not end its body".into()),
        (status, _, Err(_)) => Answer::Lost(format!("broke off a body with the status {status}")),
    };
    Ok((head, answer))
}

impl Site {
    /// A server may also know itself by the name or the address of its container.
    fn has(&self, url: &Location) -> bool {
        let (name, address) = (&self.server.name, self.server.address);
        let is_published = |(host, port): &(String, u16)| {
            url.is_at(host, *port) || (host == "localhost" && is_loopback(&url.host) && url.port == *port)
        };
        self.addresses.iter().any(is_published)
            || url.is_at(name, address.port())
            || url.is_at(&address.ip().to_string(), address.port())
    }
}

/// RFC 6761 reserves all names below `localhost`.
fn is_loopback(host: &str) -> bool {
    let host = host.to_ascii_lowercase();
    ["localhost", "127.0.0.1", "0.0.0.0", "[::1]"].contains(&&*host) || host.ends_with(".localhost")
}
