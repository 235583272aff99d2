//! The headers and the body of one recorded message of HTTP, whose end may be missing.

use std::borrow::Cow;

use httparse::Status;

/// Returns the values of all headers with this name, in any case.
pub fn header<'a>(message: &'a [u8], name: &str) -> impl Iterator<Item = &'a [u8]> {
    parts(message).0.split(|byte| *byte == b'\n').skip(1).filter_map(move |line| {
        let (own, value) = line.split_at(line.iter().position(|byte| *byte == b':')?);
        own.trim_ascii_end().eq_ignore_ascii_case(name.as_bytes()).then(|| value[1..].trim_ascii())
    })
}

/// Returns as much of the body as there is, without the frames of its chunks.
pub fn body(message: &[u8]) -> Cow<'_, [u8]> {
    let mut rest = parts(message).1;
    let coding = header(message, "transfer-encoding").last().and_then(|it| it.rsplit(|byte| *byte == b',').next());
    if !coding.is_some_and(|it| it.trim_ascii().eq_ignore_ascii_case(b"chunked")) {
        return Cow::Borrowed(rest);
    }
    let mut body = Vec::new();
    while let Ok(Status::Complete((start, size @ 1..))) = httparse::parse_chunk_size(rest) {
        let end = start.saturating_add(size.try_into().unwrap_or(usize::MAX)).min(rest.len());
        body.extend_from_slice(&rest[start..end]);
        rest = rest[end..].strip_prefix(b"\r\n").unwrap_or_default();
    }
    Cow::Owned(body)
}

/// Splits a message after its first empty line.
fn parts(message: &[u8]) -> (&[u8], &[u8]) {
    let mut len = 0;
    for line in message.split_inclusive(|byte| *byte == b'\n') {
        len += line.len();
        if matches!(line, b"\n" | b"\r\n") {
            break;
        }
    }
    message.split_at(len)
}
