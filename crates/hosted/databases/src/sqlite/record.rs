//! The values of a record, as text.

use super::pages::word;
use crate::row::lossless;

/// No build of SQLite allows more.
pub(super) const COLUMNS_MAX: usize = 32_767;

#[derive(Clone, Copy)]
pub(super) enum Encoding {
    Utf8,
    Utf16Le,
    Utf16Be,
}

impl Encoding {
    /// Takes the header of a database.
    pub(super) fn of(header: &[u8]) -> Encoding {
        match word(header, 56) {
            Some(2) => Encoding::Utf16Le,
            Some(3) => Encoding::Utf16Be,
            _ => Encoding::Utf8,
        }
    }

    fn text(self, bytes: &[u8]) -> String {
        let unit = match self {
            Encoding::Utf8 => return lossless(bytes),
            Encoding::Utf16Le => u16::from_le_bytes,
            Encoding::Utf16Be => u16::from_be_bytes,
        };
        let text = String::from_utf16(&Vec::from_iter(bytes.as_chunks().0.iter().copied().map(unit)));
        lossless(text.as_ref().map_or(bytes, String::as_bytes))
    }
}

pub(super) fn values(payload: &[u8], encoding: Encoding) -> Option<Vec<Option<String>>> {
    let mut rest = payload;
    let header_len = usize::try_from(varint(&mut rest)?).ok()?;
    let (mut types, mut body) = (payload.get(payload.len() - rest.len()..header_len)?, payload.get(header_len..)?);
    let mut values = Vec::new();
    while !types.is_empty() && values.len() < COLUMNS_MAX {
        values.push(match usize::try_from(varint(&mut types)?).ok()? {
            0 => None,
            kind @ 1..=6 => Some(integer(body.split_off(..[1, 2, 3, 4, 6, 8][kind - 1])?).to_string()),
            // A whole real is printed as the integer that SQLite may store in its place.
            7 => Some(f64::from_bits(integer(body.split_off(..8)?).cast_unsigned()).to_string()),
            kind @ 8..=9 => Some((kind - 8).to_string()),
            10 | 11 => return None,
            kind => {
                let bytes = body.split_off(..(kind - 12) / 2)?;
                Some(if kind % 2 == 0 { lossless(bytes) } else { encoding.text(bytes) })
            }
        });
    }
    Some(values)
}

/// Takes an integer of up to nine bytes. The first eight have seven bits each.
pub(super) fn varint(rest: &mut &[u8]) -> Option<u64> {
    let mut number = 0;
    for _ in 0..8 {
        let byte = *rest.split_off_first()?;
        number = number << 7 | u64::from(byte & 0x7f);
        if byte < 0x80 {
            return Some(number);
        }
    }
    Some(number << 8 | u64::from(*rest.split_off_first()?))
}

fn integer(bytes: &[u8]) -> i64 {
    let sign = if bytes.first().is_some_and(|byte| *byte >= 0x80) { -1 } else { 0 };
    bytes.iter().fold(sign, |number, byte| number << 8 | i64::from(*byte))
}
