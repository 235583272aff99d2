//! The packets of MySQL and MariaDB, as far as both the decoder and a reader of their data need them.

/// A packet with a payload of this length goes on in the next one.
pub const PAYLOAD_MAX: usize = 0xff_ffff;

pub const COM_QUERY: u8 = 0x03;

/// The first bytes of a server's packets.
pub const OK: u8 = 0x00;
pub const END: u8 = 0xfe;
pub const ERROR: u8 = 0xff;

/// An error with this code only reports progress.
const PROGRESS: u16 = 0xffff;

/// The options that both sides of a connection have. The upper half is MariaDB's.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Capabilities(pub u64);

impl Capabilities {
    /// MariaDB leaves it out, to announce the upper half.
    pub(super) const MYSQL: u64 = 1;
    pub(super) const PROTOCOL_41: u64 = 1 << 9;
    /// Compression with zlib, TLS, and compression with zstd.
    pub(super) const OPAQUE: u64 = 1 << 5 | 1 << 11 | 1 << 26;
    /// No packet separates the definitions of columns from the rows, and an `OK` ends the rows.
    pub const DEPRECATE_EOF: u64 = 1 << 24;
    pub const QUERY_ATTRIBUTES: u64 = 1 << 27;

    /// Whether it has any of these.
    pub fn has(self, flags: u64) -> bool {
        self.0 & flags != 0
    }
}

/// Returns the packets of a query without attributes.
pub fn query(sql: &str, has_attributes: bool) -> Vec<u8> {
    let command: &[u8] = if has_attributes { &[COM_QUERY, 0, 1] } else { &[COM_QUERY] };
    let (payload, mut packets) = ([command, sql.as_bytes()].concat(), Vec::new());
    let end = payload.len().is_multiple_of(PAYLOAD_MAX).then_some(&[][..]);
    for (number, part) in payload.chunks(PAYLOAD_MAX).chain(end).enumerate() {
        packets.extend((part.len() as u32 | (number as u32) << 24).to_le_bytes());
        packets.extend_from_slice(part);
    }
    packets
}

/// Takes an integer of this many bytes, which are at most 8.
pub fn fixed(rest: &mut &[u8], len: usize) -> Option<u64> {
    Some(rest.split_off(..len)?.iter().rfold(0, |number, byte| number << 8 | u64::from(*byte)))
}

/// Takes an integer whose first byte tells its length.
pub fn integer(rest: &mut &[u8]) -> Option<u64> {
    match *rest.split_off_first()? {
        small @ ..=0xfa => Some(small.into()),
        0xfc => fixed(rest, 2),
        0xfd => fixed(rest, 3),
        0xfe => fixed(rest, 8),
        _ => None,
    }
}

/// Takes bytes that follow their length.
pub fn string<'a>(rest: &mut &'a [u8]) -> Option<&'a [u8]> {
    let len = usize::try_from(integer(rest)?).ok()?;
    rest.split_off(..len)
}

/// Returns the code and the message of an error.
pub fn error(payload: &[u8]) -> Option<(u16, &[u8])> {
    match payload {
        [ERROR, low, high, b'#', _, _, _, _, _, message @ ..] | [ERROR, low, high, message @ ..] => {
            Some((u16::from_le_bytes([*low, *high]), message))
        }
        _ => None,
    }
}

pub fn is_progress(payload: &[u8]) -> bool {
    matches!(error(payload), Some((PROGRESS, _)))
}

/// Takes the first packet of a result set, and returns the number of packets before its rows, without an `EOF`.
pub fn definition_count(mut payload: &[u8]) -> Option<u64> {
    let count = integer(&mut payload)?;
    // Both servers can leave out definitions that the client knows, and then say so in a further byte.
    Some(if payload == [0] { 0 } else { count })
}
