//! Writes the files of one disk to the host.
//!
//! Each path is a folder that this module has just created, and one plain name. Each call fails if the name exists. So no name and no
//! symbolic link can lead outside.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};

use sim::file_system::{Kind, Stored};

use super::name::{escaped, is_plain};

/// The length of the [pages](Stored::pages).
const PAGE_LEN: u64 = 4_096;

/// Creates a folder with these files, of which the first is the root. Returns a note for each one that is not as in the simulation.
pub(super) fn write(root: &Path, files: &[Stored<'_>]) -> Result<Vec<String>, (PathBuf, io::Error)> {
    let by_file: BTreeMap<sim::File, &Stored<'_>> = files.iter().map(|stored| (stored.file, stored)).collect();
    let (mut first_paths, mut notes) = (BTreeMap::new(), Vec::new());
    let mut folders = vec![(root.to_owned(), &files[0])];
    fs::create_dir(root).map_err(|error| (root.to_owned(), error))?;
    while let Some((above, folder)) = folders.pop() {
        let mut taken: BTreeSet<String> = folder.entries.iter().map(|(name, _)| (*name).to_owned()).collect();
        for (name, file) in &folder.entries {
            let path = above.join(if is_plain(name) { (*name).to_owned() } else { escaped(name, &mut taken) });
            let (stored, shown) = (by_file[file], path.strip_prefix(root).unwrap_or(&path));
            if !is_plain(name) {
                notes.push(format!("{shown:?} has the name {name:?} in the simulation"));
            }
            let made = match stored.kind {
                Kind::Folder => fs::create_dir(&path).map(|()| folders.push((path.clone(), stored))),
                Kind::Regular => match first_paths.get(file) {
                    Some(first) => fs::hard_link(first, &path),
                    None => write_file(&path, stored).map(|()| _ = first_paths.insert(*file, path.clone())),
                },
                Kind::Link(target) => {
                    if leads_outside(shown, target) {
                        notes.push(format!(
                            "{shown:?} is a link to {target:?}, which is outside of this directory here"
                        ));
                    }
                    symlink(target, &path)
                }
                _ => {
                    notes.push(format!("{shown:?} is left out, because it is a special file"));
                    continue;
                }
            };
            made.map_err(|error| (path, error))?;
        }
    }
    Ok(notes)
}

/// Writes only the pages with data, so a hole stays one.
fn write_file(path: &Path, stored: &Stored<'_>) -> io::Result<()> {
    let mut file = File::create_new(path)?;
    for (number, bytes) in &stored.pages {
        file.seek(SeekFrom::Start(number * PAGE_LEN))?;
        file.write_all(bytes)?;
    }
    file.set_len(stored.len)
}

/// Whether the text of a link is absolute, or climbs above the root.
fn leads_outside(link: &Path, target: &str) -> bool {
    let step = |depth: usize, part| match part {
        ".." => depth.checked_sub(1),
        "" | "." => Some(depth),
        _ => Some(depth + 1),
    };
    target.starts_with('/') || target.split('/').try_fold(link.components().count() - 1, step).is_none()
}

#[cfg(unix)]
fn symlink(target: &str, path: &Path) -> io::Result<()> {
    std::os::unix::fs::symlink(target, path)
}

#[cfg(not(unix))]
fn symlink(_: &str, _: &Path) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}
