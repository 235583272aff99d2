//! Bounded reads and atomic writes of files.

use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};

/// The size of the largest case, in MiB.
pub(crate) const CASE_MAX_MIB: u64 = 64;
/// The size of the largest report, in MiB. It has a case for each failure.
pub(crate) const REPORT_MAX_MIB: u64 = 1_024;

/// A file that cannot be read or written, or has the wrong content.
#[derive(Debug, thiserror::Error)]
#[error("{}: {error}", path.display())]
pub struct FileError {
    path: PathBuf,
    error: io::Error,
}

impl FileError {
    /// Also takes an error of JSON, and what was [expected](crate::Expected).
    pub fn new(path: &Path, error: impl Into<io::Error>) -> FileError {
        FileError { path: path.to_owned(), error: error.into() }
    }
}

/// Reads a text of at most this size.
pub(crate) fn read(path: &Path, max_mib: u64) -> io::Result<String> {
    let invalid = |problem: String| io::Error::new(io::ErrorKind::InvalidData, problem);
    let (file, max, mut bytes) = (File::open(path)?, max_mib << 20, Vec::new());
    // A pipe or a device does not tell its size.
    if file.metadata()?.len() > max || file.take(max + 1).read_to_end(&mut bytes)? as u64 > max {
        return Err(invalid(format!("the file is too large: expected at most {max_mib} MiB")));
    }
    text(&bytes).ok_or_else(|| invalid("expected a text in UTF-8".to_owned()))
}

/// Decodes a user's file. Editors and shells of Windows add a byte order mark, or write UTF-16.
pub fn text(bytes: &[u8]) -> Option<String> {
    let (text, _, is_malformed) = encoding_rs::UTF_8.decode(bytes);
    (!is_malformed).then(|| text.into_owned())
}

/// Writes a file atomically, by renaming a draft.
///
/// # Errors
/// Returns the error of the file system.
pub fn write(path: &Path, text: &str) -> io::Result<()> {
    let draft = draft(path);
    fs::write(&draft, text)?;
    fs::rename(&draft, path).inspect_err(|_| {
        // The caller needs the error of the rename; a remaining draft is harmless.
        let _ = fs::remove_file(&draft);
    })
}

/// Creates a folder that only its owner can enter, for copies of files that may be secret. An existing one keeps its mode.
///
/// # Errors
/// Returns the error of the file system.
pub fn create_private_folder(path: &Path) -> io::Result<()> {
    path.parent().map_or(Ok(()), fs::create_dir_all)?;
    let mut builder = fs::DirBuilder::new();
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder.recursive(true).create(path)
}

/// Checks whether [`write()`] can create a file here, and removes the draft.
///
/// # Errors
/// Returns the error of the file system.
#[cfg(feature = "cli")]
pub fn probe(path: &Path) -> io::Result<()> {
    let draft = draft(path);
    fs::write(&draft, "")?;
    fs::remove_file(&draft)
}

/// The draft has the process id in its name, so two processes can write the same file.
fn draft(path: &Path) -> PathBuf {
    path.with_extension(format!("{}.draft", std::process::id()))
}
