//! RESP2, the wire format that each version of Redis and each relative speaks by default.

use std::fmt;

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

/// Appends a command. Each word has its length before it, so it stays data.
pub(super) fn encode(command: &[&str], bytes: &mut Vec<u8>) {
    bytes.extend_from_slice(format!("*{}\r\n", command.len()).as_bytes());
    for word in command {
        bytes.extend_from_slice(format!("${}\r\n{word}\r\n", word.len()).as_bytes());
    }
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
        let number = str::from_utf8(&line[1..]).ok().and_then(|digits| digits.parse::<i64>().ok());
        match (line[0], number, number.and_then(|number| usize::try_from(number).ok())) {
            (b'+', ..) => Ok(Reply::Text(line[1..].to_vec())),
            (b'-', ..) => Ok(Reply::Error(String::from_utf8_lossy(&line[1..]).into_owned())),
            (b':', Some(number), _) => Ok(Reply::Integer(number)),
            (b'$' | b'*', Some(-1), _) => Ok(Reply::Nil),
            (b'$', _, Some(size)) => {
                let bytes = link.take(size)?.to_vec();
                match link.take(2)?.to_vec() {
                    end if end == b"\r\n" => Ok(Reply::Text(bytes)),
                    end => Err(link.garbage(&end, "the end of a string")),
                }
            }
            (b'*', _, Some(count)) if depth == DEPTH_MAX || count > ELEMENTS_MAX - *elements => {
                Err(link.garbage(&line, &format!("at most {ELEMENTS_MAX} elements, in {DEPTH_MAX} levels")))
            }
            (b'*', _, Some(count)) => {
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
