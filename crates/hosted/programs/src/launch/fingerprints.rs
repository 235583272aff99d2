//! The hashes of a scenario's executables and libraries. They are inputs of a run, like its seed.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Read;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use sim::content_hash;

use super::{nurseries, setup};

/// JavaScript and `jq` round larger numbers.
pub(super) const BITS: u32 = 48;

/// The content of files, by their relative paths.
pub type CopiedFiles = BTreeMap<String, Vec<u8>>;

/// Hashes these executables, the interpreters of scripts, and the libraries that they load at their start. It skips what it cannot read:
/// the first boot reports that. `copies` are further files with their content.
pub(crate) fn versions<'a>(
    executables: impl Iterator<Item = &'a PathBuf>,
    copies: &CopiedFiles,
) -> BTreeMap<String, u64> {
    if nurseries::program_of_copy().is_some() {
        return BTreeMap::new();
    }
    let found = |name: &Path| find(name, setup::PATH.as_ref());
    let mut files: BTreeSet<PathBuf> = executables.filter_map(|name| found(name)).collect();
    let interpreters = files.iter().filter_map(|file| found(&interpreter(&start_of(file))?));
    files.extend(interpreters.collect::<Vec<_>>());
    files.extend(files.iter().flat_map(|file| libraries(file)).collect::<Vec<_>>());
    let mut hashes = BTreeMap::<String, u64>::new();
    let mut add = |file: &Path, content: &[u8]| {
        // Two versions of a server have one name.
        let hash = hashes.entry(file.file_name().unwrap_or_default().to_string_lossy().into_owned()).or_default();
        *hash = content_hash(&(*hash, content)) >> (u64::BITS - BITS);
    };
    files.iter().for_each(|file| add(file, &fs::read(file).unwrap_or_default()));
    copies.iter().for_each(|(name, content)| add(name.as_ref(), content));
    hashes
}

/// Returns the file of a command. A name without a slash is searched in `folders`, a list like `PATH`.
pub fn find(name: &Path, folders: &std::ffi::OsStr) -> Option<PathBuf> {
    if name.components().count() > 1 {
        return name.is_file().then(|| name.to_owned());
    }
    env::split_paths(folders).map(|folder| folder.join(name)).find(|path| path.is_absolute() && path.is_file())
}

/// Returns as much of a file as Linux reads of a script, or nothing.
pub fn start_of(file: &Path) -> Vec<u8> {
    let mut start = Vec::new();
    drop(fs::File::open(file).and_then(|file| file.take(256).read_to_end(&mut start)));
    start
}

/// Returns the program that runs a script.
pub fn interpreter(script: &[u8]) -> Option<PathBuf> {
    let line = String::from_utf8_lossy(script.strip_prefix(b"#!")?.split(|byte| *byte == b'\n').next()?);
    line.split_whitespace().find(|word| !word.ends_with("/env")).map(PathBuf::from)
}

/// Returns the libraries that an executable loads at its start.
pub fn libraries(executable: &Path) -> Vec<PathBuf> {
    let listed = Command::new("ldd").env_clear().env("PATH", setup::PATH).arg(executable).output();
    let listed = listed.map(|output| String::from_utf8_lossy(&output.stdout).into_owned()).unwrap_or_default();
    // A line is `libc.so.6 => /lib/libc.so.6 (0x7f…)`, or begins with the path.
    listed.lines().filter_map(|line| Some(line[line.find('/')?..].rsplit_once(" (")?.0.into())).collect()
}
