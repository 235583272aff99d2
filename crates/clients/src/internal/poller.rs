//! The program behind the default traffic of a Compose file. It sends `GET` as a browser on the host of Docker would.
//!
//! It reads one [`Poll`] a line from stdin, and prints one [`Answer`] for each. The harness decides what to ask and when, and has at most
//! one open poll for each server.

use std::io::{self, BufRead};
use std::time::Duration;
use std::{fmt, thread};

use super::Server;
use super::failure::{Failure, quoted};
use super::http::wire::{Head, Request};
use super::link::{Deadline, Link};
use super::print;

const REDIRECTS_MAX: usize = 5;
const PATH_BYTES_MAX: usize = 2_000;

/// The poller closes the connection of a longer body.
const BODY_BYTES_MAX: usize = 256 << 10;

/// It has no `Host`, which Redis would log as an attack.
const PROBE: &[u8] = b"GET / HTTP/1.0\r\n\r\n";

const NO_HTTP: &str = "does not speak HTTP";

/// One request, with the redirects that it leads to.
pub struct Poll<'a> {
    /// The name and the port of the server, such as `web:80`.
    pub server: &'a str,
    /// None only asks whether the server speaks HTTP.
    pub path: Option<&'a str>,
    pub timeout: Duration,
}

/// It prints as a sentence about the server, without its subject.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Answer {
    /// The text is empty, or has the beginning of an error's body behind a space.
    Status(u16, String),
    /// No connection came about, so the server has seen nothing.
    Unreached(String),
    /// The connection ended without a response.
    Lost(String),
    Foreign,
}

/// Whether a text can follow `GET` as it is.
pub fn is_path(text: &str) -> bool {
    text.starts_with('/') && text.len() <= PATH_BYTES_MAX && text.bytes().all(|it| it.is_ascii_graphic() && it != b'#')
}

pub(super) fn run(servers: &[Server]) -> io::Result<()> {
    thread::scope(|scope| {
        for line in io::stdin().lock().lines() {
            let line = line?;
            let answer = move || {
                let poll = Poll::parse(&line).expect("the harness writes polls");
                let server = servers.iter().find(|it| it.to_string() == poll.server).expect("it names our servers");
                print(format!("{server} {}", poll.carry_out(server).line())).expect("the harness reads stdout");
            };
            // A server that hangs must not hold up the others.
            if servers.len() > 1 { _ = scope.spawn(answer) } else { answer() }
        }
        Ok(())
    })
}

impl Poll<'_> {
    fn parse(line: &str) -> Option<Poll<'_>> {
        let (place, timeout_ms) = line.strip_prefix("GET ")?.strip_suffix("ms")?.split_once(" within ")?;
        let (server, path) = place.split_at(place.find('/').unwrap_or(place.len()));
        let timeout = Duration::from_millis(timeout_ms.parse().ok()?);
        Some(Poll { server, path: Some(path).filter(|path| !path.is_empty()), timeout })
    }

    fn carry_out(&self, server: &Server) -> Answer {
        let deadline = Deadline::after(self.timeout);
        let result = match self.path {
            Some(path) => follow(server, path, deadline),
            None => probe(server, deadline),
        };
        result.unwrap_or_else(|failure| {
            let text = failure.text().trim_start_matches(self.server).trim_start().to_owned();
            match failure {
                Failure::Rejected(_) => Answer::Unreached(text),
                Failure::Foreign(_) | Failure::Garbage(_) => Answer::Foreign,
                _ => Answer::Lost(text),
            }
        })
    }
}

impl fmt::Display for Poll<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "GET {}{} within {}ms", self.server, self.path.unwrap_or_default(), self.timeout.as_millis())
    }
}

impl Answer {
    /// Reads a line that the poller has printed, and also returns its server.
    pub fn parse(line: &str) -> Option<(&str, Answer)> {
        let (server, text) = line.split_once(' ')?;
        let answer = if let Some(rest) = text.strip_prefix("answered ") {
            let (status, body) = rest.split_at(rest.find(' ').unwrap_or(rest.len()));
            Answer::Status(status.parse().ok()?, body.to_owned())
        } else if let Some(reason) = text.strip_prefix("got no request: it ") {
            Answer::Unreached(reason.to_owned())
        } else if text == NO_HTTP {
            Answer::Foreign
        } else {
            Answer::Lost(text.to_owned())
        };
        Some((server, answer))
    }

    pub fn status(&self) -> Option<u16> {
        if let Answer::Status(status, _) = self { Some(*status) } else { None }
    }

    fn line(&self) -> String {
        if let Answer::Unreached(reason) = self { format!("got no request: it {reason}") } else { self.to_string() }
    }
}

impl fmt::Display for Answer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Answer::Status(status, body) => write!(f, "answered {status}{body}"),
            Answer::Unreached(text) | Answer::Lost(text) => f.write_str(text),
            Answer::Foreign => f.write_str(NO_HTTP),
        }
    }
}

fn probe(server: &Server, deadline: Deadline) -> Result<Answer, Failure> {
    let mut link = Link::open(server, deadline)?;
    link.send(PROBE)?;
    Ok(finish(Head::receive(&mut link)?, &mut link))
}

fn follow(server: &Server, path: &str, deadline: Deadline) -> Result<Answer, Failure> {
    // Frameworks refuse unknown names of hosts, and accept this one by default.
    let host = format!("localhost:{}", server.address.port());
    let headers = [("Host", &*host), ("User-Agent", "squall"), ("Accept", "*/*"), ("Connection", "close")];
    let headers = headers.map(|(name, value)| (name.to_owned(), value.to_owned()));
    let (mut path, mut redirects) = (path.to_owned(), 0);
    loop {
        let mut link = Link::open(server, deadline)?;
        let head = Request { method: "GET", target: &path, headers: &headers, body: &[] }.send(&mut link)?;
        let location = head.header("location").filter(|_| [301, 302, 303, 307, 308].contains(&head.status));
        let next = location.and_then(|location| own_path(server, &path, location));
        let answer = finish(head, &mut link);
        match next {
            Some(next) if redirects < REDIRECTS_MAX => (path, redirects) = (next, redirects + 1),
            _ => return Ok(answer),
        }
    }
}

/// Reads an ordinary body to its end, because an early close would give the server a broken pipe. Only the status counts, so that a stream
/// or a huge download is a good answer.
fn finish(head: Head, link: &mut Link) -> Answer {
    let is_stream = head.header("content-type").is_some_and(|kind| kind.starts_with("text/event-stream"));
    let is_chunked = head.header("transfer-encoding").is_some();
    let length = head.header("content-length").and_then(|length| length.parse().ok());
    let length = if is_stream || [204, 304].contains(&head.status) { 0 } else { length.unwrap_or(usize::MAX) };
    let is_over =
        |body: &[u8]| body.len() >= length.min(BODY_BYTES_MAX) || (is_chunked && body.ends_with(b"0\r\n\r\n"));
    while !is_over(link.unread()) && link.try_fill() == Ok(true) {}
    // The beginning of a page of HTML tells nothing.
    let body = link.unread().trim_ascii();
    let is_telling = head.status >= 400 && !is_chunked && body.first().is_some_and(|first| *first != b'<');
    Answer::Status(head.status, if is_telling { format!(" {}", quoted(body)) } else { String::new() })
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::internal::scripted::Scripted;

    #[test]
    fn loops_streams_and_endless_bodies_end_with_their_status() {
        let scripted = Scripted::start("web", |peer| {
            let request = peer.take_line()?;
            while !peer.take_line()?.is_empty() {}
            peer.note(&*request);
            peer.send(match request.split(' ').nth(1)? {
                "/moved" => "HTTP/1.1 302 Found\r\nLocation: /broken\r\nContent-Length: 0\r\n\r\n",
                "/broken" => "HTTP/1.1 500 Error\r\nContent-Length: 6\r\n\r\nno\ndb\n",
                "/loop" => "HTTP/1.1 302 Found\r\nLocation: loop\r\nContent-Length: 0\r\n\r\n",
                "/events" => "HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\n",
                "/endless" => "HTTP/1.1 200 OK\r\n\r\n",
                _ => "-ERR\r\n",
            })?;
            while request.contains("/endless") && peer.send([0; 4096]).is_some() {}
            peer.hang()
        });
        for (path, expected, requests) in [
            ("/moved", r#"answered 500 "no\ndb""#, 2),
            ("/loop", "answered 302", 1 + REDIRECTS_MAX),
            ("/events", "answered 200", 1),
            ("/endless", "answered 200", 1),
            ("/other", NO_HTTP, 1),
        ] {
            let poll = Poll { server: "web", path: Some(path), timeout: Duration::from_secs(600) };
            let answer = poll.carry_out(&scripted.server);
            assert_eq!((&*answer.to_string(), scripted.notes().len()), (expected, requests));
            assert_eq!(Answer::parse(&format!("web {}", answer.line())), Some(("web", answer)));
        }
    }

    #[test]
    fn redirects_stay_on_their_port() {
        let server = Server { name: "web".into(), address: ([10, 0, 0, 1], 80).into() };
        for (location, expected) in [
            ("/login?next=http://a/#top", Some("/login?next=http://a/")),
            ("http://localhost", Some("/")),
            ("http://web:80/b", Some("/b")),
            ("./c", Some("/a/c")),
            ("?page=2", Some("/a/b?page=2")),
            ("http://localhost:81/", None),
            ("https://localhost/", None),
            ("//db/", None),
            ("http://localhost@db/", None),
            ("/a b", None),
        ] {
            assert_eq!(own_path(&server, "/a/b?q=/", location).as_deref(), expected, "{location}");
        }
    }
}
