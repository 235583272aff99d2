//! The cache of images. An entry appears whole or not at all, whichever process is killed or runs at the same time.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use crate::user_cache;

/// A new form of its entries needs a new number.
const FOLDER: &str = "images-1";

/// Returns the path of an entry. Unless that `is_whole`, `create` first makes a file or a folder at another path.
pub(super) fn entry(
    name: &str,
    is_whole: impl Fn(&Path) -> bool,
    create: impl FnOnce(&Path) -> io::Result<()>,
) -> io::Result<PathBuf> {
    let cache = user_cache::folder(FOLDER)
        .ok_or_else(|| io::Error::other("expected an absolute path for the cache in XDG_CACHE_HOME or HOME"))?;
    let [path, partial, lock] = ["", ".partial", ".lock"].map(|end| cache.join(format!("{name}{end}")));
    if is_whole(&path) {
        return Ok(path);
    }
    let lock = fs::create_dir_all(&cache).and_then(|()| File::create(lock));
    let lock = lock.map_err(|error| {
        io::Error::other(format!("the cache {cache:?}: {error}; set XDG_CACHE_HOME to another folder"))
    })?;
    lock.lock()?;
    if !is_whole(&path) {
        [&path, &partial].into_iter().for_each(|rest| remove(rest));
        create(&partial).and_then(|()| fs::rename(&partial, &path)).inspect_err(|_| remove(&partial))?;
    }
    Ok(path)
}

/// A failure shows when the path is created again.
fn remove(path: &Path) {
    drop(fs::remove_file(path).or_else(|_| fs::remove_dir_all(path)));
}
