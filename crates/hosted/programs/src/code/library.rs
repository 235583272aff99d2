//! The analysed files. All runs of a process share them, because an analysis may take seconds. Later processes find it on disk.

use std::collections::BTreeMap;
use std::fs::File;
use std::sync::{Arc, Mutex, OnceLock};

use binary::Binary;

use super::lock;
use crate::user_cache;

/// An executable or a shared library.
pub(crate) struct AnalysedBinary {
    /// The path by which a guest opened it first. Other runs may know it by other paths.
    pub name: String,
    pub binary: Binary,
    /// For each block, whether a run has entered it. It is `None` for a file that the report leaves out, and empty for
    /// one without names and lines.
    pub(super) entered: Mutex<Option<Vec<bool>>>,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum FileIdentity {
    Inode { device: u64, inode: u64, size: u64, changed: (i64, i64) },
    Content(u64),
}

/// Only the jobs that need the same file wait for its analysis.
type AnalysisSlot = Arc<OnceLock<Option<Arc<AnalysedBinary>>>>;

static FILES: Mutex<BTreeMap<FileIdentity, AnalysisSlot>> = Mutex::new(BTreeMap::new());

/// Returns the analysis of a file, unless it is no x86-64 ELF file. `name` is its path as the guest sees it.
pub(crate) fn open(name: &str, file: File) -> Option<Arc<AnalysedBinary>> {
    let folder = user_cache::folder("sites");
    if let Some(key) = inode(&file) {
        return cached(key, name, || Binary::read(file, folder.as_deref()));
    }
    // A file of the simulated disk is a new `memfd` at each boot, and its node may overwrite it.
    let (bytes, hash) = binary::content_of(file)?;
    cached(FileIdentity::Content(hash), name, || Binary::parse(bytes, folder.as_deref()))
}

/// Returns a file that [`open`] has analysed.
pub(crate) fn find(identity: u64) -> Option<Arc<AnalysedBinary>> {
    all().into_iter().find(|known| known.binary.identity() == identity)
}

pub(super) fn all() -> Vec<Arc<AnalysedBinary>> {
    lock(&FILES).values().filter_map(|slot| slot.get()?.clone()).collect()
}

fn cached(key: FileIdentity, name: &str, analyse: impl FnOnce() -> Option<Binary>) -> Option<Arc<AnalysedBinary>> {
    let slot = Arc::clone(lock(&FILES).entry(key).or_default());
    // Copies of a file share their coverage.
    let known = |binary: Binary| {
        find(binary.identity())
            .unwrap_or_else(|| Arc::new(AnalysedBinary { name: name.to_owned(), binary, entered: Mutex::default() }))
    };
    slot.get_or_init(|| analyse().map(known)).clone()
}

/// Returns the key of a real file. A `memfd` has no link.
#[cfg(unix)]
fn inode(file: &File) -> Option<FileIdentity> {
    use std::os::unix::fs::MetadataExt;

    let status = file.metadata().ok().filter(|status| status.nlink() > 0)?;
    let changed = (status.ctime(), status.ctime_nsec());
    Some(FileIdentity::Inode { device: status.dev(), inode: status.ino(), size: status.size(), changed })
}

#[cfg(not(unix))]
fn inode(_: &File) -> Option<FileIdentity> {
    None
}
