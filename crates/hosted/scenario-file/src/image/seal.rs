//! Tells whether an entry of the cache still has the content with which it was made.
//!
//! A seal is a file beside its entry, with a digest of the content. A large image takes seconds to read, so the seal also has a stamp of the
//! files' metadata, as the index of Git has. Only an entry with another stamp is read.

use std::fs::{self, Metadata};
use std::io;
use std::path::{Path, PathBuf};

use sha2::{Digest, Sha256};

use super::streams::{digest_of_file, finish};

/// How much of an entry is as it was.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum CacheIntegrity {
    Untouched,
    /// Its metadata has changed, for example by a copy, and its content has not.
    Touched,
    Damaged,
    /// The entry or its seal does not exist.
    Unsealed,
}

pub(super) fn path_of(entry: &Path) -> PathBuf {
    let mut path = entry.as_os_str().to_owned();
    path.push(".seal");
    path.into()
}

/// Seals the present content.
pub(super) fn write(entry: &Path) -> io::Result<()> {
    campaign::file::write(&path_of(entry), &format!("{}\n{}\n", digest(entry)?, stamp(entry)?))
}

/// Gives a [touched](CacheIntegrity::Touched) entry its new stamp.
pub(super) fn renew(entry: &Path) -> io::Result<()> {
    let seal = fs::read_to_string(path_of(entry))?;
    let digest = seal.lines().next().unwrap_or_default();
    campaign::file::write(&path_of(entry), &format!("{digest}\n{}\n", stamp(entry)?))
}

pub(super) fn condition(entry: &Path) -> CacheIntegrity {
    let (Ok(seal), true) = (fs::read(path_of(entry)), entry.exists()) else { return CacheIntegrity::Unsealed };
    let seal = String::from_utf8_lossy(&seal);
    let agrees = |line: usize, now: io::Result<String>| now.is_ok_and(|now| seal.lines().nth(line) == Some(&now));
    if agrees(1, stamp(entry)) {
        CacheIntegrity::Untouched
    } else if agrees(0, digest(entry)) {
        CacheIntegrity::Touched
    } else {
        CacheIntegrity::Damaged
    }
}

fn digest(entry: &Path) -> io::Result<String> {
    let mut hasher = Sha256::new();
    for (name, path, _) in files(entry)? {
        hasher.update(format!("{name} {}\n", digest_of_file(&path)?));
    }
    Ok(finish(hasher))
}

fn stamp(entry: &Path) -> io::Result<String> {
    // Nothing syncs the cache, so a power loss can lose the data of a file and keep its metadata.
    let mut hasher = Sha256::new_with_prefix(fs::read("/proc/sys/kernel/random/boot_id").unwrap_or_default());
    for (name, _, status) in files(entry)? {
        hasher.update(format!("{name} {} {:?}\n", status.len(), changed(&status)));
    }
    Ok(finish(hasher))
}

/// Returns the files of an entry with their names. An entry is one file, or a folder without subfolders.
fn files(entry: &Path) -> io::Result<Vec<(String, PathBuf, Metadata)>> {
    let status = entry.metadata()?;
    if !status.is_dir() {
        return Ok(vec![(String::new(), entry.to_owned(), status)]);
    }
    let mut files = Vec::new();
    for file in fs::read_dir(entry)? {
        let file = file?;
        files.push((file.file_name().to_string_lossy().into_owned(), file.path(), file.metadata()?));
    }
    files.sort_by_key(|(name, ..)| name.clone());
    Ok(files)
}

/// A program can set the time of modification back, but not this one.
#[cfg(unix)]
fn changed(status: &Metadata) -> (i64, i64) {
    use std::os::unix::fs::MetadataExt;

    (status.ctime(), status.ctime_nsec())
}

#[cfg(not(unix))]
fn changed(status: &Metadata) -> Option<std::time::SystemTime> {
    status.modified().ok()
}
