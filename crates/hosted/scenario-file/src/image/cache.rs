//! The cache of images. An entry appears whole or not at all, whichever process is killed or runs at the same time. A damaged one is made again.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use programs::launch::nurseries;
use programs::user_cache;

use super::seal::{self, CacheIntegrity};

/// A new form of its entries needs a new number.
const FOLDER: &str = "images-2";

/// Returns the path of an entry. If it is missing or damaged, `create` first makes a file or a folder at another path.
pub(super) fn entry(name: &str, create: impl FnOnce(&Path) -> io::Result<()>) -> io::Result<PathBuf> {
    let cache = user_cache::folder(FOLDER)
        .ok_or_else(|| io::Error::other("expected an absolute path for the cache in XDG_CACHE_HOME or HOME"))?;
    let [path, partial, lock] = ["", ".partial", ".lock"].map(|end| cache.join(format!("{name}{end}")));
    // The process that has started this copy has just checked the entry.
    if (nurseries::program_of_copy().is_some() && path.exists()) || is_intact(&path) {
        return Ok(path);
    }
    // The layer of a service's mounts has copies of its secrets, and of files that only their owner may read.
    let lock = campaign::file::create_private_folder(&cache).and_then(|()| File::create(lock)).map_err(|error| {
        io::Error::other(format!("the cache {cache:?}: {error}; set XDG_CACHE_HOME to another directory"))
    })?;
    lock.lock()?;
    let make = || {
        [&path, &seal::path_of(&path), &partial].into_iter().for_each(|rest| remove(rest));
        create(&partial).and_then(|()| fs::rename(&partial, &path)).inspect_err(|_| remove(&partial))?;
        seal::write(&path)
    };
    match seal::condition(&path) {
        CacheIntegrity::Untouched | CacheIntegrity::Touched => {}
        CacheIntegrity::Unsealed => make()?,
        CacheIntegrity::Damaged => {
            eprintln!("sim: repairing {path:?} in the cache, because its content has changed");
            make().map_err(|error| io::Error::other(format!("cannot repair {path:?} in the cache: {error}")))?;
        }
    }
    Ok(path)
}

fn is_intact(path: &Path) -> bool {
    let condition = seal::condition(path);
    if condition == CacheIntegrity::Touched {
        // After a failure, the next command only reads the entry again.
        drop(seal::renew(path));
    }
    matches!(condition, CacheIntegrity::Untouched | CacheIntegrity::Touched)
}

/// A failure shows when the path is created again.
fn remove(path: &Path) {
    drop(fs::remove_file(path).or_else(|_| fs::remove_dir_all(path)));
}
