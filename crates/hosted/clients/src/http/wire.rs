//! One request and its response, in HTTP/1.1.

use std::fmt::Write;

use httparse::{ParserConfig, Status};

use crate::failure::Failure;
use crate::link::Link;

const HEAD_BYTES_MAX: usize = 256 << 10;
const VERSION: &[u8] = b"HTTP/1.";

/// Its parts are already escaped.
pub(crate) struct Request<'a> {
    pub(crate) method: &'a str,
    pub(crate) target: &'a str,
    /// They can replace `Host`.
    pub(crate) headers: &'a [(String, String)],
    pub(crate) body: &'a [u8],
}

/// The status line and the headers of a response.
pub(crate) struct Head {
    pub(crate) status: u16,
    /// Whether the connection can serve another request after the body.
    pub(crate) keeps_alive: bool,
    /// The names are in lower case.
    headers: Vec<(String, String)>,
}

impl Request<'_> {
    pub(super) fn header(&self, name: &str) -> Option<&str> {
        self.headers.iter().find(|(other, _)| other.eq_ignore_ascii_case(name)).map(|(_, value)| value.as_str())
    }

    /// Sends the request, and waits for the head of its final response.
    pub(crate) fn send(&self, link: &mut Link) -> Result<Head, Failure> {
        let Request { method, target, headers, body } = self;
        let mut head = format!("{method} {target} HTTP/1.1\r\n");
        if self.header("host").is_none() {
            _ = write!(head, "Host: {}\r\n", link.server());
        }
        headers.iter().for_each(|(name, value)| _ = write!(head, "{name}: {value}\r\n"));
        if !body.is_empty() || !["GET", "HEAD", "DELETE"].contains(method) {
            _ = write!(head, "Content-Length: {}\r\n", body.len());
        }
        link.send(&[head.as_bytes(), b"\r\n", body].concat())?;
        loop {
            let head = Head::receive(link)?;
            if head.status >= 200 {
                return Ok(head);
            }
        }
    }
}

impl Head {
    pub(crate) fn receive(link: &mut Link) -> Result<Head, Failure> {
        // RFC 9112 demands that a user agent accepts folded lines (section 5.2), and allows the rest (sections 4 and 5.1).
        let mut parser = ParserConfig::default();
        parser
            .allow_obsolete_multiline_headers_in_responses(true)
            .allow_multiple_spaces_in_response_status_delimiters(true)
            .allow_spaces_after_header_name_in_responses(true);
        let (head, length) = loop {
            let bytes = link.unread();
            let mut headers = vec![httparse::EMPTY_HEADER; memchr::memchr_iter(b'\n', bytes).count()];
            let mut response = httparse::Response::new(&mut headers);
            // The parser would wait for the rest of a short reply of another protocol.
            let may_be_http = bytes.trim_ascii_start().iter().zip(VERSION).all(|(byte, expected)| byte == expected);
            match parser.parse_response(&mut response, bytes) {
                Ok(Status::Complete(length)) => break (Head::of(&response), length),
                Ok(Status::Partial) if may_be_http && bytes.len() <= HEAD_BYTES_MAX => link.fill()?,
                _ => return Err(link.garbage(bytes, "a response of HTTP/1")),
            }
        };
        link.take(length)?;
        Ok(head)
    }

    fn of(response: &httparse::Response<'_, '_>) -> Head {
        let text = |header: &httparse::Header<'_>| {
            let value = String::from_utf8_lossy(header.value).trim().replace(['\r', '\n'], " ");
            (header.name.to_ascii_lowercase(), value)
        };
        let status = response.code.expect("a complete head has a status");
        let head = Head { status, keeps_alive: false, headers: response.headers.iter().map(text).collect() };
        let closes = head.items("connection").any(|option| option.eq_ignore_ascii_case("close"));
        Head { keeps_alive: response.version == Some(1) && !closes, ..head }
    }

    pub(crate) fn header(&self, name: &str) -> Option<&str> {
        self.headers.iter().find(|(other, _)| other == name).map(|(_, value)| value.as_str())
    }

    pub(crate) fn headers(&self) -> impl Iterator<Item = (&str, &str)> + Clone {
        self.headers.iter().map(|(name, value)| (name.as_str(), value.as_str()))
    }

    fn all(&self, name: &str) -> impl Iterator<Item = &str> {
        self.headers.iter().filter(move |(other, _)| other == name).map(|(_, value)| value.as_str())
    }

    /// A list can span several lines, and have empty items (RFC 9110, sections 5.3 and 5.6.1).
    fn items(&self, name: &str) -> impl Iterator<Item = &str> {
        self.all(name).flat_map(|list| list.split(',')).map(str::trim).filter(|item| !item.is_empty())
    }

    fn is_chunked(&self) -> bool {
        self.items("transfer-encoding").last().is_some_and(|coding| coding.eq_ignore_ascii_case("chunked"))
    }

    pub(crate) fn is_event_stream(&self) -> bool {
        self.header("content-type").is_some_and(|kind| kind.starts_with("text/event-stream"))
    }

    /// Whether only the end of the connection marks that of the body. Then a crash of the server can cut it short unnoticed.
    pub(super) fn ends_by_close(&self) -> bool {
        let has_length = self.is_chunked() || self.header("content-length").is_some();
        !has_length && ![204, 304].contains(&self.status)
    }

    /// Waits for the body, by the rules of RFC 9112, section 6.3. The response to `HEAD` has none.
    pub(crate) fn body(&mut self, link: &mut Link) -> Result<Vec<u8>, Failure> {
        // The head has shown that the server speaks HTTP, so no failure is foreign.
        self.receive_body(link).map_err(Failure::of_operation)
    }

    fn receive_body(&mut self, link: &mut Link) -> Result<Vec<u8>, Failure> {
        if [204, 304].contains(&self.status) {
            Ok(Vec::new())
        } else if self.is_chunked() {
            chunks(link)
        } else if let Some(text) = self.header("content-length") {
            // A proxy may have repeated the length.
            let mut lengths = self.items("content-length").map(|length| length.parse::<usize>().ok());
            let length = lengths.next().flatten().filter(|first| lengths.all(|other| other == Some(*first)));
            let length = length.ok_or_else(|| link.garbage(text.as_bytes(), "a number as `Content-Length`"))?;
            link.take(length).map(<[u8]>::to_vec)
        } else {
            self.keeps_alive = false;
            while link.try_fill()? {}
            Ok(link.unread().to_vec())
        }
    }
}

fn chunks(link: &mut Link) -> Result<Vec<u8>, Failure> {
    let mut body = Vec::new();
    loop {
        let line = [link.take_line()?, b"\r\n"].concat();
        let Ok(Status::Complete((_, size))) = httparse::parse_chunk_size(&line) else {
            return Err(link.garbage(&line, "the size of a chunk"));
        };
        if size == 0 {
            while !link.take_line()?.is_empty() {}
            return Ok(body);
        }
        body.extend_from_slice(link.take(usize::try_from(size).unwrap_or(usize::MAX))?);
        let rest = link.take_line()?.to_vec();
        if !rest.is_empty() {
            return Err(link.garbage(&rest, "the end of a chunk"));
        }
    }
}
