//! The program behind the default traffic of a Compose file. It sends `GET` as a browser on the host of Docker would.
//!
//! It reads one [`Poll`] a line from stdin, and prints one [`Answer`] for each. The harness decides what to ask and when, and has at most
//! one open poll for each server.
//!
//! | module | holds |
//! |---|---|
//! | here | the program, its lines, and the probe for HTTP |
//! | `browser` | the requests for one page |
//! | `discovery` | the pages of a server that does not serve `/` |

mod browser;
mod discovery;
#[cfg(test)]
mod tests;

use std::io::{self, BufRead};
use std::time::Duration;
use std::{fmt, thread};

use serde::{Deserialize, Serialize};

use super::Server;
use super::failure::{Failure, quoted};
use super::http::wire::Head;
use super::link::{Deadline, Link};
use super::print;

const REDIRECTS: [u16; 5] = [301, 302, 303, 307, 308];
const USUAL_HEADERS: [(&str, &str); 3] = [("User-Agent", "squall"), ("Accept", "*/*"), ("Connection", "close")];
const PATH_BYTES_MAX: usize = 2_000;

/// [`finish`] closes the connection of a longer body.
const BODY_BYTES_MAX: usize = 256 << 10;

/// It has no `Host`, which Redis would log as an attack.
const PROBE: &[u8] = b"GET / HTTP/1.0\r\n\r\n";

/// A poll with this path asks for [`Answer::Pages`].
pub const DISCOVER: &str = "/ and its routes";

const NO_HTTP: &str = "does not speak HTTP";

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Poller {
    pub sites: Vec<Site>,
}

/// A published port of one container.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Site {
    pub server: Server,
    /// Each host and port at which a browser finds it. Requests begin at the first one.
    pub addresses: Vec<(String, u16)>,
    /// The path that its health check requests.
    pub health_path: Option<String>,
}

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
    /// The status 429, with the time of its `Retry-After`.
    Later(Duration),
    /// The status is below 400, but the browser still lacks the page. The text says why.
    Unfinished(u16, String),
    /// No connection came about, so the server has seen nothing.
    Unreached(String),
    /// The page did not come, or only a part of it.
    Lost(String),
    Foreign,
    /// The paths that work, beside `/`.
    Pages(Vec<String>),
}

/// Whether a text can follow `GET` as it is.
pub fn is_path(text: &str) -> bool {
    text.starts_with('/') && text.len() <= PATH_BYTES_MAX && text.bytes().all(|it| it.is_ascii_graphic() && it != b'#')
}

impl Poller {
    pub(super) fn run(&self) -> io::Result<()> {
        thread::scope(|scope| {
            for line in io::stdin().lock().lines() {
                let line = line?;
                let answer = move || {
                    let poll = Poll::parse(&line).expect("the harness writes polls");
                    let site = self.sites.iter().find(|it| it.server.to_string() == poll.server);
                    let answer = poll.carry_out(site.expect("it names our servers"), self);
                    print(format!("{} {}", poll.server, answer.line())).expect("the harness reads stdout");
                };
                // A server that hangs must not hold up the others.
                if self.sites.len() > 1 { _ = scope.spawn(answer) } else { answer() }
            }
            Ok(())
        })
    }
}

impl Poll<'_> {
    fn parse(line: &str) -> Option<Poll<'_>> {
        let (place, timeout_ms) = line.strip_prefix("GET ")?.strip_suffix("ms")?.split_once(" within ")?;
        let (server, path) = place.split_at(place.find('/').unwrap_or(place.len()));
        let timeout = Duration::from_millis(timeout_ms.parse().ok()?);
        Some(Poll { server, path: Some(path).filter(|path| !path.is_empty()), timeout })
    }

    fn carry_out(&self, site: &Site, poller: &Poller) -> Answer {
        let deadline = Deadline::after(self.timeout);
        let result = match self.path {
            Some(DISCOVER) => Ok(Answer::Pages(discovery::pages(site, &poller.sites, self.timeout))),
            Some(path) => browser::get(site, path, &poller.sites, deadline).map(|(answer, _)| answer),
            None => probe(&site.server, deadline),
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
            let (status, rest) = rest.split_at(rest.find([' ', ',']).unwrap_or(rest.len()));
            if let Some(seconds) = rest.strip_prefix(", and asked to wait ") {
                Answer::Later(Duration::from_secs(seconds.strip_suffix('s')?.parse().ok()?))
            } else if let Some(reason) = rest.strip_prefix(", but ") {
                Answer::Unfinished(status.parse().ok()?, reason.to_owned())
            } else {
                Answer::Status(status.parse().ok()?, rest.to_owned())
            }
        } else if let Some(reason) = text.strip_prefix("got no request: it ") {
            Answer::Unreached(reason.to_owned())
        } else if let Some(paths) = text.strip_prefix("serves:") {
            Answer::Pages(paths.split_whitespace().map(String::from).collect())
        } else if text == NO_HTTP {
            Answer::Foreign
        } else {
            Answer::Lost(text.to_owned())
        };
        Some((server, answer))
    }

    pub fn status(&self) -> Option<u16> {
        match self {
            Answer::Status(status, _) | Answer::Unfinished(status, _) => Some(*status),
            Answer::Later(_) => Some(429),
            Answer::Unreached(_) | Answer::Lost(_) | Answer::Foreign | Answer::Pages(_) => None,
        }
    }

    fn line(&self) -> String {
        if let Answer::Unreached(reason) = self { format!("got no request: it {reason}") } else { self.to_string() }
    }
}

impl fmt::Display for Answer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Answer::Status(status, body) => write!(f, "answered {status}{body}"),
            Answer::Later(wait) => write!(f, "answered 429, and asked to wait {}s", wait.as_secs()),
            Answer::Unfinished(status, reason) => write!(f, "answered {status}, but {reason}"),
            Answer::Unreached(text) | Answer::Lost(text) => f.write_str(text),
            Answer::Foreign => f.write_str(NO_HTTP),
            Answer::Pages(paths) => write!(f, "serves: {}", paths.join(" ")),
        }
    }
}

fn probe(server: &Server, deadline: Deadline) -> Result<Answer, Failure> {
    let mut link = Link::open(server, deadline)?;
    link.send(PROBE)?;
    Ok(finish(Head::receive(&mut link)?, &mut link))
}

/// Reads an ordinary body to its end, because an early close would give the server a broken pipe. Only the status counts.
fn finish(head: Head, link: &mut Link) -> Answer {
    let is_chunked = head.header("transfer-encoding").is_some();
    let length = head.header("content-length").and_then(|length| length.parse().ok());
    let length =
        if head.is_event_stream() || [204, 304].contains(&head.status) { 0 } else { length.unwrap_or(usize::MAX) };
    let is_over =
        |body: &[u8]| body.len() >= length.min(BODY_BYTES_MAX) || (is_chunked && body.ends_with(b"0\r\n\r\n"));
    while !is_over(link.unread()) && link.try_fill() == Ok(true) {}
    status_with_hint(head.status, if is_chunked { &[] } else { link.unread() })
}

fn status_with_hint(status: u16, body: &[u8]) -> Answer {
    // The beginning of a page of HTML tells nothing.
    let body = body.trim_ascii();
    let is_telling = status >= 400 && body.first().is_some_and(|first| *first != b'<');
    Answer::Status(status, if is_telling { format!(" {}", quoted(body)) } else { String::new() })
}
