//! One request and its response, in HTTP/1.1.

use std::fmt::Write;

use httparse::Status;

use crate::internal::failure::Failure;
use crate::internal::link::Link;

const HEADERS_MAX: usize = 200;
const HEAD_BYTES_MAX: usize = 256 << 10;
const VERSION: &[u8] = b"HTTP/1.";

/// Its parts are already escaped.
pub(in crate::internal) struct Request<'a> {
    pub(in crate::internal) method: &'a str,
    pub(in crate::internal) target: &'a str,
    /// They can replace `Host`.
    pub(in crate::internal) headers: &'a [(String, String)],
    pub(in crate::internal) body: &'a [u8],
}

/// The status line and the headers of a response.
pub(in crate::internal) struct Head {
    pub(in crate::internal) status: u16,
    /// Whether the connection can serve another request after the body.
    pub(in crate::internal) keeps_alive: bool,
    /// The names are in lower case.
    headers: Vec<(String, String)>,
}

impl Request<'_> {
    /// Sends the request, and waits for the head of its final response.
    pub(in crate::internal) fn send(&self, link: &mut Link) -> Result<Head, Failure> {
        let Request { method, target, headers, body } = self;
        let mut head = format!("{method} {target} HTTP/1.1\r\n");
        if !headers.iter().any(|(name, _)| name.eq_ignore_ascii_case("host")) {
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
    pub(in crate::internal) fn receive(link: &mut Link) -> Result<Head, Failure> {
        let (head, length) = loop {
            let mut headers = [httparse::EMPTY_HEADER; HEADERS_MAX];
            let (mut response, bytes) = (httparse::Response::new(&mut headers), link.unread());
            // The parser would wait for the rest of a short reply of another protocol.
            let may_be_http = bytes.iter().zip(VERSION).all(|(byte, expected)| byte == expected);
            match response.parse(bytes) {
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
            (header.name.to_ascii_lowercase(), String::from_utf8_lossy(header.value).trim().to_owned())
        };
        let status = response.code.expect("a complete head has a status");
        let head = Head { status, keeps_alive: false, headers: response.headers.iter().map(text).collect() };
        Head { keeps_alive: response.version == Some(1) && !head.lists("connection", "close"), ..head }
    }

    pub(in crate::internal) fn header(&self, name: &str) -> Option<&str> {
        self.headers.iter().find(|(other, _)| other == name).map(|(_, value)| value.as_str())
    }

    fn lists(&self, name: &str, word: &str) -> bool {
        self.header(name).is_some_and(|list| list.split(',').any(|item| item.trim().eq_ignore_ascii_case(word)))
    }

    /// Whether only the end of the connection marks that of the body. Then a crash of the server can cut it short unnoticed.
    pub(super) fn ends_by_close(&self) -> bool {
        let has_length = self.lists("transfer-encoding", "chunked") || self.header("content-length").is_some();
        !has_length && ![204, 304].contains(&self.status)
    }

    /// Waits for the body, by the rules of RFC 9112, section 6.3. The response to `HEAD` has none.
    pub(in crate::internal) fn body(&mut self, link: &mut Link) -> Result<Vec<u8>, Failure> {
        // The head has shown that the server speaks HTTP, so no failure is foreign.
        self.receive_body(link).map_err(Failure::of_operation)
    }

    fn receive_body(&mut self, link: &mut Link) -> Result<Vec<u8>, Failure> {
        if [204, 304].contains(&self.status) {
            Ok(Vec::new())
        } else if self.lists("transfer-encoding", "chunked") {
            chunks(link)
        } else if let Some(length) = self.header("content-length") {
            let length = length.parse().map_err(|_| link.garbage(length.as_bytes(), "a number as `Content-Length`"))?;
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
