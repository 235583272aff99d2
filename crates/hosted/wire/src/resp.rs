//! RESP2 and RESP3, the protocols of Redis.

use crate::Malformed;

/// It ends each line and each string.
pub const END: &[u8] = b"\r\n";

/// The line with which a value begins.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Header<'a> {
    /// A simple string, such as `OK`.
    Simple(&'a [u8]),
    /// An error, with its code as the first word.
    Error(&'a [u8]),
    /// The unchecked digits of an integer.
    Integer(&'a [u8]),
    /// A missing string or array, or the null of RESP3.
    Nil,
    /// A string of this length follows, and then [`END`].
    Bulk(usize),
    /// This many values follow.
    Array(usize),
    /// A double, a boolean or a big number of RESP3.
    Scalar(&'a [u8]),
    /// A verbatim string or a bulk error of RESP3. It goes on as a bulk string does.
    Blob(usize),
    /// A set, a push or a map of RESP3. This many values follow, which are two for each entry of a map.
    Aggregate(usize),
}

impl Header<'_> {
    /// Takes a line without its end.
    pub fn parse(line: &[u8]) -> Result<Header<'_>, Malformed> {
        let (kind, rest) = line.split_first().ok_or(Malformed)?;
        let len = || str::from_utf8(rest).ok().and_then(|digits| digits.parse::<usize>().ok()).ok_or(Malformed);
        Ok(match kind {
            b'+' => Header::Simple(rest),
            b'-' => Header::Error(rest),
            b':' => Header::Integer(rest),
            b'$' | b'*' if rest == b"-1" => Header::Nil,
            b'$' => Header::Bulk(len()?),
            b'*' => Header::Array(len()?),
            b'_' => Header::Nil,
            b',' | b'#' | b'(' => Header::Scalar(rest),
            b'=' | b'!' => Header::Blob(len()?),
            b'~' | b'>' => Header::Aggregate(len()?),
            b'%' => Header::Aggregate(len()?.checked_mul(2).ok_or(Malformed)?),
            _ => return Err(Malformed),
        })
    }
}

/// Returns a command. Each word has its length before it, so it stays data.
pub fn command(words: &[impl AsRef<[u8]>]) -> Vec<u8> {
    let mut bytes = format!("*{}\r\n", words.len()).into_bytes();
    for word in words.iter().map(AsRef::as_ref) {
        bytes.extend([format!("${}\r\n", word.len()).as_bytes(), word, END].concat());
    }
    bytes
}

/// Takes the next header with the string that it announces, if any. It takes nothing until both are whole.
pub fn take<'a>(bytes: &mut &'a [u8]) -> Result<Option<(Header<'a>, &'a [u8])>, Malformed> {
    let Some(end) = bytes.iter().position(|byte| *byte == b'\n') else { return Ok(None) };
    let (line, mut rest) = (&bytes[..end], &bytes[end + 1..]);
    let header = Header::parse(line.strip_suffix(b"\r").unwrap_or(line))?;
    let string = match header {
        Header::Bulk(len) | Header::Blob(len) => match (rest.split_off(..len), rest.split_off(..END.len())) {
            (Some(string), Some(_)) => string,
            _ => return Ok(None),
        },
        _ => &[],
    };
    *bytes = rest;
    Ok(Some((header, string)))
}
