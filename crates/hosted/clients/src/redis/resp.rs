//! RESP2, the wire format that each version of Redis and each relative speaks by default.

use std::fmt;

use wire::resp::{END, Header};

use crate::failure::{Failure, quoted};
use crate::link::Link;

/// The deepest reply, that of `ROLE`, has three levels.
const DEPTH_MAX: usize = 8;

/// An element takes four bytes on the wire, and many more in memory. No run writes so many.
const ELEMENTS_MAX: usize = 1 << 20;

#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Reply {
    /// A simple string or a bulk string.
    Text(Vec<u8>),
    Error(String),
    Integer(i64),
    Array(Vec<Reply>),
    Nil,
}

impl Reply {
    pub(super) fn read(link: &mut Link) -> Result<Reply, Failure> {
        Reply::read_nested(link, 0, &mut 0)
    }

    pub(super) fn text(&self) -> Option<&str> {
        match self {
            Reply::Text(bytes) => str::from_utf8(bytes).ok(),
            _ => None,
        }
    }

    /// `elements` counts those of all arrays of the reply.
    fn read_nested(link: &mut Link, depth: usize, elements: &mut usize) -> Result<Reply, Failure> {
        const EXPECTED: &str = "a reply of Redis";
        if link.unread().is_empty() {
            link.fill()?;
        }
        // Another protocol may never end its line.
        if !b"+-:$*".contains(&link.unread()[0]) {
            return Err(link.garbage(link.unread(), EXPECTED));
        }
        let line = link.take_line()?.to_vec();
        match Header::parse(&line) {
            Ok(Header::Simple(text)) => Ok(Reply::Text(text.to_vec())),
            Ok(Header::Error(text)) => Ok(Reply::Error(String::from_utf8_lossy(text).into_owned())),
            Ok(Header::Integer(digits)) if let Ok(number) = String::from_utf8_lossy(digits).parse() => {
                Ok(Reply::Integer(number))
            }
            Ok(Header::Nil) => Ok(Reply::Nil),
            Ok(Header::Bulk(size)) => {
                let bytes = link.take(size)?.to_vec();
                match link.take(END.len())?.to_vec() {
                    end if end == END => Ok(Reply::Text(bytes)),
                    end => Err(link.garbage(&end, "the end of a string")),
                }
            }
            Ok(Header::Array(count)) if depth == DEPTH_MAX || count > ELEMENTS_MAX - *elements => {
                Err(link.garbage(&line, &format!("at most {ELEMENTS_MAX} elements, in {DEPTH_MAX} levels")))
            }
            Ok(Header::Array(count)) => {
                *elements += count;
                let items = (0..count).map(|_| Reply::read_nested(link, depth + 1, elements));
                items.collect::<Result<_, _>>().map(Reply::Array)
            }
            _ => Err(link.garbage(&line, EXPECTED)),
        }
    }
}

impl fmt::Display for Reply {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Reply::Text(bytes) => f.write_str(&quoted(bytes)),
            Reply::Error(text) => write!(f, "the error {}", quoted(text.as_bytes())),
            Reply::Integer(number) => write!(f, "the integer {number}"),
            Reply::Array(items) => write!(f, "an array of length {}", items.len()),
            Reply::Nil => f.write_str("nil"),
        }
    }
}
