//! The text of a file, in any common encoding and with any line ends.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use encoding_rs::{DecoderResult, UTF_8};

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
    Ok(decode(&bytes))
}

/// A log can have any bytes in its messages. Each invalid byte becomes the character with its number, because one replacement character
/// for all of them would make different values equal.
pub(crate) fn decode(bytes: &[u8]) -> String {
    let (mut decoder, mut text, mut position) = (UTF_8.new_decoder(), String::with_capacity(bytes.len()), 0);
    loop {
        let (result, read) = decoder.decode_to_string_without_replacement(&bytes[position..], &mut text, true);
        position += read;
        match result {
            DecoderResult::InputEmpty => break,
            DecoderResult::OutputFull => text.reserve(bytes.len() - position + char::MAX_LEN_UTF8),
            DecoderResult::Malformed(len, read_after) => {
                let end = position - usize::from(read_after);
                text.extend(bytes[end - usize::from(len)..end].iter().copied().map(char::from));
            }
        }
    }
    if text.contains('\r') { text.replace("\r\n", "\n").replace('\r', "\n") } else { text }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_invalid_byte_is_kept() {
        // Starts and continuations of sequences, and the bytes of a byte order mark.
        const BYTES: [u8; 8] = [b'a', 0x80, 0xa9, 0xbb, 0xbf, 0xc3, 0xef, 0xf0];
        for seed in 0..2_000 {
            let bytes = sim::mix(seed, 0).to_le_bytes().map(|byte| BYTES[usize::from(byte % 8)]);
            let chunks = bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&bytes).utf8_chunks();
            let expected = chunks.flat_map(|it| it.valid().chars().chain(it.invalid().iter().copied().map(char::from)));
            assert_eq!(decode(&bytes), String::from_iter(expected), "{bytes:x?}");
        }
    }
}
