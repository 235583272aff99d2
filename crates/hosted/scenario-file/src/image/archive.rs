//! The files of a `docker save` archive or an OCI layout: a folder, or a tar file.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom, Take};
use std::path::{Component, Path, PathBuf};

use programs::launch::fingerprints::start_of;

use super::cache;
use super::streams::{BYTES_MAX, decompressed, is_compressed, too_large};

/// Registries refuse a larger manifest.
const DOCUMENT_BYTES_MAX: u64 = 4 << 20;

pub(super) struct Archive {
    path: PathBuf,
    /// The position and the length of each file in a tar file.
    members: Option<BTreeMap<PathBuf, (u64, u64)>>,
}

impl Archive {
    pub(super) fn at(path: &Path) -> io::Result<Archive> {
        campaign::outputs::note_input(path);
        let path = match path.metadata()? {
            status if status.is_dir() => return Ok(Archive { path: path.into(), members: None }),
            status if !status.is_file() => return Err(io::Error::other("expected a file or a directory")),
            _ if is_compressed(&start_of(path)) => plain_copy(path)?,
            _ => path.into(),
        };
        let members = members(&File::open(&path)?).map_err(|error| match error.raw_os_error() {
            Some(_) => error,
            // The message of `tar` would quote binary data.
            None => io::Error::other("expected a tar archive; this file is none, or is cut off"),
        })?;
        Ok(Archive { path, members: Some(members) })
    }

    pub(super) fn open(&self, name: &str) -> io::Result<Take<File>> {
        let (member, missing) =
            (within(name.as_ref()), || io::Error::other(format!("the archive lacks the file {name:?}")));
        let (path, (position, len)) = match &self.members {
            Some(members) => (self.path.clone(), *members.get(&member).ok_or_else(missing)?),
            None => (Some(self.path.join(member)).filter(|path| path.is_file()).ok_or_else(missing)?, (0, u64::MAX)),
        };
        let mut file = File::open(path)?;
        file.seek(SeekFrom::Start(position))?;
        Ok(file.take(len))
    }

    /// Reads an index, a manifest or a configuration.
    pub(super) fn document(&self, name: &str) -> io::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        match self.open(name)?.take(DOCUMENT_BYTES_MAX + 1).read_to_end(&mut bytes)? as u64 > DOCUMENT_BYTES_MAX {
            true => Err(io::Error::other(format!("{name}: expected at most {} MiB", DOCUMENT_BYTES_MAX >> 20))),
            false => Ok(bytes),
        }
    }
}

/// The manifest is at the end of an archive, and a compressed one cannot seek.
fn plain_copy(path: &Path) -> io::Result<PathBuf> {
    // The time would not do as a key: a reproducible build gives each archive the same one.
    let (mut file, mut key, mut part) = (File::open(path)?, 0, Vec::new());
    while file.by_ref().take(1 << 20).read_to_end(&mut part)? > 0 {
        key = sim::content_hash(&(key, &part));
        part.clear();
    }
    cache::entry(&format!("{key:016x}.tar"), |copy| {
        let len = io::copy(&mut decompressed(File::open(path)?)?.take(BYTES_MAX + 1), &mut File::create(copy)?)?;
        if len > BYTES_MAX { Err(too_large()) } else { Ok(()) }
    })
}

fn members(file: &File) -> io::Result<BTreeMap<PathBuf, (u64, u64)>> {
    let (mut members, mut links, len) = (BTreeMap::new(), Vec::new(), file.metadata()?.len());
    for entry in tar::Archive::new(file).entries_with_seek()? {
        let entry = entry?;
        let name = within(&entry.path()?);
        match entry.link_name()? {
            _ if entry.raw_file_position().saturating_add(entry.size()) > len => {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
            // `docker save` stores a layer once, and links to it.
            Some(target) if entry.header().entry_type().is_symlink() => {
                links.push((within(&name.with_file_name(&*target)), name))
            }
            Some(target) => links.push((within(&target), name)),
            None => _ = members.insert(name, (entry.raw_file_position(), entry.size())),
        }
    }
    for (target, name) in links {
        members.extend(members.get(&target).copied().map(|place| (name, place)));
    }
    Ok(members)
}

/// Returns a relative path without `.` and `..`.
fn within(path: &Path) -> PathBuf {
    let mut within = PathBuf::new();
    for part in path.components() {
        match part {
            Component::Normal(name) => within.push(name),
            Component::ParentDir => _ = within.pop(),
            _ => {}
        }
    }
    within
}
