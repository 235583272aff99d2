//! The text of a file, in any common encoding and with any line ends.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

/// The largest file. Lines, events and accesses then have numbers of 32 bits.
const FILE_MAX: u64 = 2 << 30;

/// Reads a file, or the standard input for `-`.
pub(crate) fn load(path: &Path) -> io::Result<String> {
    let too_large = || io::Error::other(format!("expected a file of at most {} GiB", FILE_MAX >> 30));
    let (source, len): (Box<dyn Read>, u64) = if path == Path::new("-") {
        (Box::new(io::stdin()), 0)
    } else {
        let file = File::open(path)?;
        let len = file.metadata()?.len();
        (Box::new(file), len)
    };
    if len > FILE_MAX {
        return Err(too_large());
    }
    let mut bytes = Vec::with_capacity(len as usize);
    if source.take(FILE_MAX + 1).read_to_end(&mut bytes)? as u64 > FILE_MAX {
        return Err(too_large());
    }
    Ok(decode(bytes))
}

pub(crate) fn decode(bytes: Vec<u8>) -> String {
    let utf16 = |bytes: &[u8], unit: fn([u8; 2]) -> u16| {
        String::from_utf16_lossy(&bytes.as_chunks().0.iter().copied().map(unit).collect::<Vec<_>>())
    };
    let mut text = match &bytes[..] {
        [0xff, 0xfe, rest @ ..] => utf16(rest, u16::from_le_bytes),
        [0xfe, 0xff, rest @ ..] => utf16(rest, u16::from_be_bytes),
        _ => String::from_utf8(bytes).unwrap_or_else(|error| with_latin1(error.as_bytes())),
    };
    if text.starts_with('\u{feff}') {
        text.remove(0);
    }
    if text.contains('\r') { text.replace("\r\n", "\n").replace('\r', "\n") } else { text }
}

/// A log can have any bytes in its messages. With one replacement character for all of them, different values would be equal.
fn with_latin1(bytes: &[u8]) -> String {
    let chunks = bytes.utf8_chunks();
    chunks.flat_map(|chunk| chunk.valid().chars().chain(chunk.invalid().iter().copied().map(char::from))).collect()
}
