//! A crash test for key-value engines. You say how to open, commit and read. The test brings the workload, the faults and the checks.
//!
//! ```no_run
//! use std::fs::{self, File};
//! use std::io::{ErrorKind, Write};
//! use std::path::{Path, PathBuf};
//!
//! use squall_async::storage::{self, Batch, KeyValue, Result};
//!
//! /// One file for each key.
//! struct Files(PathBuf);
//!
//! impl KeyValue for Files {
//!     fn open(folder: &Path) -> Result<Self> {
//!         Ok(Files(folder.into()))
//!     }
//!
//!     fn commit(&self, batch: Batch) -> Result<()> {
//!         for (key, value) in batch {
//!             let (path, new) = (self.0.join(str::from_utf8(&key)?), self.0.join("new"));
//!             if let Some(value) = value {
//!                 let mut file = File::create(&new)?;
//!                 file.write_all(&value)?;
//!                 file.sync_all()?;
//!                 fs::rename(new, path)?;
//!             } else if path.try_exists()? {
//!                 fs::remove_file(path)?;
//!             }
//!         }
//!         Ok(File::open(&self.0)?.sync_all()?)
//!     }
//!
//!     fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>> {
//!         match fs::read(self.0.join(str::from_utf8(key)?)) {
//!             Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
//!             value => Ok(Some(value?)),
//!         }
//!     }
//! }
//!
//! // In a project, put this into a `#[test]`.
//! storage::test::<Files>("files").single_writes().check();
//! ```
//!
//! `docs/tutorials/crash-test.md` finds a bug with it, and `docs/reference/crash-test.md` describes the workload and the faults.
//!
//! # Properties
//!
//! | property | demand |
//! |---|---|
//! | `opens` | `open` succeeds, unless a disk call of this process has failed. |
//! | `no_error` | So do `commit`, `get`, `scan` and `close`. |
//! | `no_panic` | No thread panics, with the same exception. |
//! | `durability` | Each write of an acknowledged batch is there, until a later batch replaces it. This includes deletes. |
//! | `atomicity` | After `open`, a batch without an acknowledgement is whole or absent. It may be either after each `open`. |
//! | `integrity` | Each value was written to its key. A scan shows no other key, and none twice. |
//! | `progress` | After the faults, the engine closes, opens, reads and commits within 60 s. |
//!
//! Most seeds begin with a durable store. In those that begin with an empty folder, each name begins with `first_start_`.

#[doc(inline)]
pub use programs::storage::{AsyncKeyValue, Batch, CrashTest, Error, KeyValue, Result, Scan, test, test_async};
