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
                    let inside = confined(shown, target);
                    if inside != *target {
                        notes.push(format!(
                            "{shown:?} is a link to {target:?} in the simulation, and to {inside:?} here"
                        ));
                    }
                    symlink(&inside, &path)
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

/// Returns a target that takes the root of the export for `/`. Otherwise a real program that recovers from these files would follow
/// a link such as `pg_wal -> /srv/wal`, and change the files of the host.
fn confined(link: &Path, target: &str) -> String {
    let mut depth = link.components().count() - 1;
    let mut parts = Vec::new();
    if target.starts_with('/') {
        parts = vec![".."; std::mem::take(&mut depth)];
    }
    for part in target.trim_start_matches('/').split('/') {
        match part {
            ".." if depth == 0 => continue,
            ".." => depth -= 1,
            "" | "." => {}
            _ => depth += 1,
        }
        parts.push(part);
    }
    let inside = parts.join("/");
    // Only empty parts can remain at the start, as of `..//a`.
    Some(inside.trim_start_matches('/')).filter(|it| !it.is_empty()).unwrap_or(".").to_owned()
}

#[cfg(unix)]
fn symlink(target: &str, path: &Path) -> io::Result<()> {
    std::os::unix::fs::symlink(target, path)
}

#[cfg(not(unix))]
fn symlink(_: &str, _: &Path) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_link_takes_the_root_of_the_export_for_that_of_its_machine() {
        for (link, target, inside) in [
            ("data/current", "table", "table"),
            ("data/current", "../logs/./a/", "../logs/./a/"),
            ("data/main/pg_wal", "/srv/wal", "../../srv/wal"),
            ("data/up", "../../../beside", "../beside"),
            ("data/up", "/srv/../../etc", "../srv/../etc"),
            ("top", "/", "."),
            ("top", "..//etc", "etc"),
        ] {
            assert_eq!(confined(Path::new(link), target), inside, "{link} -> {target}");
        }
    }
}
