//! Names that are safe on the host. A state machine may give any text to a file, such as `../log` or `/etc/passwd`.

use std::collections::BTreeSet;
use std::fmt::Write;
use std::path::{Component, Path};

/// The longest name of the usual file systems, in bytes.
const NAME_MAX: usize = 255;

/// The longest escaped name. It leaves room for a number.
const ESCAPED_MAX: usize = 200;

/// Whether the name is that of an entry of a folder, and no path.
pub(super) fn is_plain(name: &str) -> bool {
    let is_entry = Path::new(name).components().next() == Some(Component::Normal(name.as_ref()));
    is_entry && name.len() <= NAME_MAX && !name.contains('\0')
}

/// Returns a plain name for any text, such as `%2E%2E%2Flog`, and adds it to the `taken` ones.
pub(super) fn escaped(name: &str, taken: &mut BTreeSet<String>) -> String {
    let mut text = String::new();
    for (index, byte) in name.bytes().enumerate() {
        let is_leading_dot = byte == b'.' && name.bytes().take(index).all(|before| before == b'.');
        match (byte.is_ascii_alphanumeric() || b"-_.".contains(&byte)) && !is_leading_dot {
            true => text.push(char::from(byte)),
            false => _ = write!(text, "%{byte:02X}"),
        }
    }
    text.truncate(ESCAPED_MAX);
    let numbered = (1..).map(|number: u32| format!("{text}%-{number}"));
    let mut candidates = [text.clone()].into_iter().chain(numbered);
    candidates.find(|name| is_plain(name) && taken.insert(name.clone())).expect("there are more numbers than files")
}
