//! The files of an unpacked container image.
//!
//! An unpacked image is one real folder of numbered files. Each is the content of a regular file, or the [`Listing`] of a folder. No name
//! or link of a layer reaches the real file system, and an ordinary user can keep the owners and modes of all files.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The limit of Linux for one path.
const LINKS_MAX: usize = 40;

/// The entries of a folder, by their names. Its file has them in the format of `postcard`.
pub type Listing = BTreeMap<Vec<u8>, Entry>;

/// A file of an image.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Entry {
    /// Its kind, and where its data is.
    pub content: Content,
    /// Its mode, without the kind.
    pub permissions: u32,
    /// The ids of its user and its group.
    pub owner: [u32; 2],
    /// The time of its last change, in seconds since 1970.
    pub modified: u32,
}

/// The kind of a file, and where its data is.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Content {
    /// The number of a listing.
    Folder(u32),
    /// The number of a regular file, and its length.
    File(u32, u64),
    /// The target of a symbolic link.
    Link(Vec<u8>),
}

impl Entry {
    /// The root folder.
    pub const ROOT: Entry = Entry::folder(0);

    /// A folder that no layer describes.
    pub const fn folder(number: u32) -> Entry {
        Entry { content: Content::Folder(number), permissions: 0o755, owner: [0; 2], modified: 0 }
    }
}

/// Resolves a path from the root, which no `..` and no link can leave. It follows the last link only if a slash comes after it.
///
/// `look_up` returns the entry with a name in the listing with a number.
pub fn walk(path: &[u8], mut look_up: impl FnMut(u32, &[u8]) -> Option<Entry>) -> Option<Entry> {
    let last_first = |path: &[u8]| Vec::from_iter(path.rsplit(|byte| *byte == b'/').map(<[u8]>::to_vec));
    let (mut rest, mut trail, mut links) = (last_first(path), Vec::<Entry>::new(), 0);
    while let Some(name) = rest.pop() {
        let entry = match (&name[..], &trail.last().unwrap_or(&Entry::ROOT).content) {
            (b"" | b".", _) => continue,
            (b"..", _) => {
                trail.pop();
                continue;
            }
            (name, Content::Folder(number)) => look_up(*number, name)?,
            _ => return None,
        };
        match &entry.content {
            Content::Link(target) if !rest.is_empty() => {
                links = Some(links + 1).filter(|links| *links <= LINKS_MAX)?;
                if target.starts_with(b"/") {
                    trail.clear();
                }
                rest.extend(last_first(target));
            }
            _ => trail.push(entry),
        }
    }
    Some(trail.pop().unwrap_or(Entry::ROOT))
}
