//! The real files on which the runs of a scenario depend.

use std::collections::{BTreeMap, BTreeSet};
use std::mem;
use std::sync::{Mutex, PoisonError};

/// The low bits of a fingerprint also depend on the modification time. Without [`CONTENT_MARK`], no other bit counts.
pub const TIMED_BITS: u32 = 24;

/// Marks a fingerprint whose bits above [`TIMED_BITS`] depend on the content alone.
pub const CONTENT_MARK: u64 = 1 << 48;

/// Lists the real files that a run reads.
#[derive(Default)]
pub struct ReadFiles(Mutex<BTreeSet<String>>);

/// Tells the versions of the real files that the runs of a scenario read.
pub struct RealInputs {
    /// By the name of the file, because another machine may have it in another folder.
    pub(crate) versions: BTreeMap<String, u64>,
    /// A campaign can judge a case several times.
    pub(crate) warned: Mutex<BTreeSet<String>>,
    pub(crate) select: Box<Select>,
    pub(crate) fingerprint: Box<Fingerprint>,
}

type Select = dyn Fn(BTreeSet<String>) -> Vec<String> + Send + Sync;
type Fingerprint = dyn Fn(&str) -> u64 + Send + Sync;

impl RealInputs {
    /// `versions` has the hashes of the executables, their libraries and the copied files.
    ///
    /// `select` turns the paths of a run into the names for its case. `fingerprint` takes such a name, and returns 0 for a missing file.
    pub fn new(
        versions: BTreeMap<String, u64>,
        select: impl Fn(BTreeSet<String>) -> Vec<String> + Send + Sync + 'static,
        fingerprint: impl Fn(&str) -> u64 + Send + Sync + 'static,
    ) -> RealInputs {
        RealInputs { versions, warned: Mutex::default(), select: Box::new(select), fingerprint: Box::new(fingerprint) }
    }
}

impl ReadFiles {
    /// Adds a path.
    pub fn add(&self, path: String) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).insert(path);
    }

    pub(crate) fn take(&self) -> BTreeSet<String> {
        mem::take(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner))
    }
}
