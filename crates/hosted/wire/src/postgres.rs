//! Version 3 of PostgreSQL's protocol. A message has a type, a length and a body, but the first ones of a client have no type.

use crate::Malformed;

/// The size of a length, which counts itself.
pub const LENGTH_LEN: usize = 4;

/// A type and a length.
pub const HEADER_LEN: usize = 1 + LENGTH_LEN;

/// Returns a message of this type.
pub fn message(kind: u8, body: &[u8]) -> Vec<u8> {
    [&[kind][..], &((LENGTH_LEN + body.len()) as u32).to_be_bytes(), body].concat()
}

/// Returns the size of the body that follows this length.
pub fn body_len(length: [u8; LENGTH_LEN]) -> Result<usize, Malformed> {
    (u32::from_be_bytes(length) as usize).checked_sub(LENGTH_LEN).ok_or(Malformed)
}

/// Takes the next message, and returns its type and its body. It takes nothing until the message is whole.
pub fn take<'a>(bytes: &mut &'a [u8]) -> Result<Option<(u8, &'a [u8])>, Malformed> {
    let Some((&[kind, length @ ..], mut rest)) = bytes.split_first_chunk::<HEADER_LEN>() else { return Ok(None) };
    let Some(body) = rest.split_off(..body_len(length)?) else { return Ok(None) };
    *bytes = rest;
    Ok(Some((kind, body)))
}

/// Returns a field from the body of an error or a notice, such as `M` for its message.
pub fn field(body: &[u8], code: u8) -> Option<&[u8]> {
    body.split(|byte| *byte == 0).find_map(|field| field.strip_prefix(&[code]))
}
