//! The folder of one sequence, which no path can leave.
//!
//! | text | path |
//! |---|---|
//! | `d/f`, `../f` | as it is |
//! | `/d/f` | an absolute path in the folder |
//! | `@a`, `@a/f` | `/proc/self/fd/N`, for the descriptor in a slot |
//! | `{255}` | a name of this length |
//! | `\xff` | a byte |
//!
//! So each path, and each target of a link, starts in the folder, and only `..` can lead out of it. Before a sequence first
//! mentions `..`, the parent of its folder becomes a wall: it loses all permissions. A path can then end at the wall, but cannot
//! pass it. The sequence owns the wall and can change its mode, so the wall closes again after each such call.

use std::env;
use std::fs::{self, Permissions};
use std::io::{self, ErrorKind};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use super::super::call::call;
use super::super::words::Words;

pub struct Scratch {
    wall: PathBuf,
    folder: String,
    is_closed: bool,
}

impl Scratch {
    /// Creates the folder, and makes it the working folder.
    pub fn enter(parent: &Path, index: u16) -> Scratch {
        call(libc::SYS_umask, &[0o022]).expect("the call cannot fail");
        let wall = parent.join(format!("{index:03}"));
        let folder = wall.join("top");
        fs::create_dir(&wall).and_then(|()| fs::create_dir(&folder)).expect("the folder is new");
        // A folder can inherit the bit for the group. And the sequence must not replace its folder.
        set_mode(&folder, 0o755).and_then(|()| set_mode(&wall, 0o500)).expect("the test owns the folders");
        env::set_current_dir(&folder).expect("the folder exists");
        Scratch { wall, folder: folder.to_str().expect("the path is text").to_owned(), is_closed: false }
    }

    pub fn path(&mut self, text: &str, words: &Words) -> Vec<u8> {
        if text.contains("..") && !self.is_closed {
            self.is_closed = true;
            self.restore_wall();
        }
        let part = |(index, part): (usize, &str)| match part.as_bytes() {
            [] if index == 0 && !text.is_empty() => self.folder.clone(),
            [b'@', ..] if index == 0 => {
                format!("/proc/self/fd/{}", words.slots[Words::slot(&part[1..]).expect("a slot follows the sign")])
            }
            [b'{', .., b'}'] => "n".repeat(words.number(&part[1..part.len() - 1]) as usize),
            _ => part.to_owned(),
        };
        let path = text.split('/').enumerate().map(part).collect::<Vec<_>>().join("/");
        let mut pieces = path.split("\\x");
        let mut bytes = Vec::from(pieces.next().unwrap_or_default());
        for piece in pieces {
            bytes.push(
                u8::from_str_radix(&piece[..2], 16)
                    .ok()
                    .filter(|byte| !byte.is_ascii())
                    .expect("the byte is no dot or slash"),
            );
            bytes.extend(piece[2..].bytes());
        }
        bytes
    }

    /// Must follow each call that can change a mode.
    pub fn restore_wall(&self) {
        if self.is_closed {
            set_mode(&self.wall, 0).expect("the test owns the wall");
            let passage = fs::metadata(self.wall.join("..")).map(drop).map_err(|error| error.kind());
            assert_eq!(passage, Err(ErrorKind::PermissionDenied), "the wall must stop this process");
        }
    }

    /// Describes a path that a call has returned.
    pub fn describe(&self, path: &[u8]) -> String {
        let text = path.escape_ascii().to_string().replace(&self.folder, "~").replace(&"n".repeat(255), "{255}");
        // The name of a file from `O_TMPFILE` is the number of its inode.
        let text = text.split_once('#').map_or(text.clone(), |(folder, _)| format!("{folder}#"));
        format!("\"{text}\"")
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        // Errors here follow from a difference that the sequence has already shown.
        let _ = env::set_current_dir(self.wall.parent().expect("the wall is in the folder of the test"));
        let _ = remove(&self.wall);
    }
}

fn set_mode(path: &Path, mode: u32) -> io::Result<()> {
    fs::set_permissions(path, Permissions::from_mode(mode))
}

/// Removes a folder, whatever the modes in it. It follows no link.
fn remove(folder: &Path) -> io::Result<()> {
    set_mode(folder, 0o700)?;
    for entry in fs::read_dir(folder)?.collect::<io::Result<Vec<_>>>()? {
        if entry.file_type()?.is_dir() { remove(&entry.path()) } else { fs::remove_file(entry.path()) }?;
    }
    fs::remove_dir(folder)
}
