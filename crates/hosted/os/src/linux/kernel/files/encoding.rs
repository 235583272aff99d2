//! A path is any bytes, but the disk and the trace keep text. A byte that is not UTF-8 becomes a character for private use.

use std::borrow::Cow;

/// The character for the byte 0. Those for the other bytes follow.
const FIRST: u32 = 0x10_fe00;

fn escape(byte: &u8) -> char {
    char::from_u32(FIRST + u32::from(*byte)).expect("the last plane has no gaps")
}

fn unescape(character: char) -> Option<u8> {
    u8::try_from(u32::from(character).checked_sub(FIRST)?).ok()
}

pub fn path_text(bytes: &[u8]) -> String {
    let mut text = String::with_capacity(bytes.len());
    for chunk in bytes.utf8_chunks() {
        for character in chunk.valid().chars() {
            match unescape(character) {
                // Otherwise two paths would have the same text.
                Some(_) => text.extend(character.encode_utf8(&mut [0; 4]).as_bytes().iter().map(escape)),
                None => text.push(character),
            }
        }
        text.extend(chunk.invalid().iter().map(escape));
    }
    text
}

pub fn path_bytes(text: &str) -> Cow<'_, [u8]> {
    if text.is_ascii() {
        return text.as_bytes().into();
    }
    text.chars().flat_map(|it| unescape(it).map_or_else(|| it.to_string().into_bytes(), |byte| vec![byte])).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_path_keeps_its_bytes() {
        for path in [&b"/data"[..], "/größe".as_bytes(), b"gr\xf6\xdfe/\xf4\x8f", "\u{10fe2f}\u{10feff}".as_bytes()] {
            assert_eq!(path_bytes(&path_text(path)), path);
        }
        assert_eq!(path_text("größe".as_bytes()), "größe");
    }
}
