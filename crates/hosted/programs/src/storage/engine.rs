//! The traits that a user implements.

use std::path::Path;
use std::{slice, vec};

/// An error of an engine. `?` converts any other error into it, and also a text.
pub type Error = Box<dyn std::error::Error + Send + Sync>;

/// The result of a call to an engine.
pub type Result<T, E = Error> = std::result::Result<T, E>;

/// A storage engine, for [`test`](super::test).
///
/// Each process opens it once, and calls it from one thread. So if your engine needs `&mut self`, keep it in a
/// [`RefCell`](std::cell::RefCell). If it has no atomic batches, use [`single_writes`](super::CrashTest::single_writes).
///
/// Each method may fail or panic once a disk call of the process has failed, but not abort. After an error, some seeds go on with the same value.
/// An engine that is of no use then has to refuse these calls.
pub trait KeyValue: Sized {
    /// Opens the store in this folder, or creates it. The folder exists and is durable. At the first start it is empty.
    fn open(folder: &Path) -> Result<Self>;

    /// Applies all writes or none. `Ok` acknowledges the batch, so return only once it is durable.
    fn commit(&self, batch: Batch) -> Result<()>;

    /// Returns the value of a key. An empty value differs from none.
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>>;

    /// [Adds](Scan::add) all keys with their values, in any order. Without this method, the test cannot see keys that nobody wrote.
    fn scan(&self, scan: &mut Scan) -> Result<()> {
        scan.entries = None;
        Ok(())
    }

    /// Closes the store before the process ends in order. By default it drops the engine.
    fn close(self) -> Result<()> {
        Ok(())
    }
}

/// An async storage engine, for [`test_async`](super::test_async). Implement each method as an `async fn`.
///
/// It has the contract of [`KeyValue`]. It runs in a runtime of tokio with one thread, whose tasks also go on between two calls.
pub trait AsyncKeyValue: Sized {
    /// Opens the store in this folder, or creates it. The folder exists and is durable. At the first start it is empty.
    fn open(folder: &Path) -> impl Future<Output = Result<Self>>;

    /// Applies all writes or none. `Ok` acknowledges the batch, so return only once it is durable.
    fn commit(&self, batch: Batch) -> impl Future<Output = Result<()>>;

    /// Returns the value of a key. An empty value differs from none.
    fn get(&self, key: &[u8]) -> impl Future<Output = Result<Option<Vec<u8>>>>;

    /// [Adds](Scan::add) all keys with their values, in any order. Without this method, the test cannot see keys that nobody wrote.
    fn scan(&self, scan: &mut Scan) -> impl Future<Output = Result<()>> {
        scan.entries = None;
        async { Ok(()) }
    }

    /// Closes the store before the process ends in order. By default it drops the engine.
    fn close(self) -> impl Future<Output = Result<()>> {
        async { Ok(()) }
    }
}

/// The writes of one commit: keys with their new values, or with `None` for a delete.
///
/// It has at least one write, and no key twice. A key has 1 to 128 ASCII letters, digits and hyphens, so it is a valid file name. A
/// deleted key need not exist.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Batch(pub(super) Vec<(Vec<u8>, Option<Vec<u8>>)>);

impl Batch {
    /// Returns the writes.
    pub fn iter(&self) -> slice::Iter<'_, (Vec<u8>, Option<Vec<u8>>)> {
        self.0.iter()
    }
}

impl IntoIterator for Batch {
    type Item = (Vec<u8>, Option<Vec<u8>>);
    type IntoIter = vec::IntoIter<Self::Item>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.into_iter()
    }
}

impl<'a> IntoIterator for &'a Batch {
    type Item = &'a (Vec<u8>, Option<Vec<u8>>);
    type IntoIter = slice::Iter<'a, (Vec<u8>, Option<Vec<u8>>)>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}

/// Collects the entries of a [scan](KeyValue::scan).
#[derive(Clone, Debug)]
pub struct Scan {
    /// None, if the engine has no scan.
    pub(super) entries: Option<Vec<(Vec<u8>, Vec<u8>)>>,
}

impl Scan {
    /// Starts a scan without entries. With it, your own tool can list the files of `replay --export-disk`.
    pub fn new() -> Scan {
        Scan { entries: Some(Vec::new()) }
    }

    /// Adds a key with its value.
    pub fn add(&mut self, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) {
        self.entries.get_or_insert_default().push((key.as_ref().into(), value.as_ref().into()));
    }

    /// Returns the keys with their values, in the order of their addition.
    pub fn entries(&self) -> impl Iterator<Item = (&[u8], &[u8])> {
        self.entries.iter().flatten().map(|(key, value)| (&key[..], &value[..]))
    }
}

impl Default for Scan {
    fn default() -> Scan {
        Scan::new()
    }
}
